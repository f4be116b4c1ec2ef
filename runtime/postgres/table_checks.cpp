#include "runtime/postgres/table_checks.hpp"

#include "runtime/base/strings.hpp"

#include <algorithm>

namespace troupe::postgres {

namespace {

class table_checker {
public:
  table_checker(const source_catalog& catalog, const table_definition& table, const table_state* known,
                table_problems& found)
      : publication_(catalog.publication), table_(table), known_(known), found_(found),
        name_(table.wanted.name.quoted()), role_(quoted_name(catalog.role)),
        alter_publication_("ALTER PUBLICATION " + quoted_name(publication_.name)) {}

  void check() {
    if (!check_kind() || !check_continuity() || !check_key())
      return;
    check_dropped_columns();
    check_replica_identity();
    check_publication();
    if (!known_ || !known_->copied.is_complete())
      check_privileges();
  }

private:
  void wait(const std::string& why) { found_.messages.push_back("table " + name_ + ' ' + why); }

  void stop(const std::string& why) {
    wait(why);
    found_.needs_operator = true;
  }

  bool check_kind() {
    using enum table_kind;
    if (table_.kind == missing)
      wait("does not exist; create it, or correct options.tables");
    else if (table_.kind == partition)
      stop("is a partition; name the partitioned table in options.tables");
    else if (table_.kind == unlogged)
      stop("is unlogged; run: ALTER TABLE " + name_ + " SET LOGGED");
    else if (table_.kind == other)
      stop("is a view or another relation without changes of its own; name a table in options.tables");
    return table_.kind == plain || table_.kind == partitioned;
  }

  /// Empty if the stream still continues what was copied.
  std::string discontinuity() const {
    if (known_->id != table_.id)
      return "is not the table that was copied";
    if (known_->key_signature != table_.key_signature())
      return "has another primary key than when it was copied";
    if (known_->membership != table_.membership)
      return "has left its publication since it was copied, or its entry there was replaced";
    if (known_->has_gap || leaves_out_changes())
      return "has had changes that its publication left out";
    return {};
  }

  bool leaves_out_changes() const {
    return !publication_.has_all_operations
           || (table_.kind == table_kind::partitioned && !publication_.publishes_via_root);
  }

  bool check_continuity() {
    const auto why = known_ ? discontinuity() : "";
    if (why.empty())
      return true;
    if (known_->membership == table_.membership && leaves_out_changes())
      found_.gaps.push_back(table_.wanted.topic);
    stop(why + "; to copy it again, reset the actor, or remove the table from options.tables and add it again");
    return false;
  }

  bool check_key() {
    const auto is_generated = [](const column_definition& column) { return column.generated != generation::none; };
    if (table_.key.empty())
      stop("has no primary key; run: ALTER TABLE " + name_ + " ADD PRIMARY KEY (...)");
    else if (table_.is_key_deferrable)
      stop("has a deferrable primary key, which two rows may share for a while; run: ALTER TABLE " + name_
           + " DROP CONSTRAINT ..., ADD PRIMARY KEY (...)");
    else if (std::ranges::any_of(table_.key, is_generated))
      stop("has a generated column in its primary key, which the stream lacks; run: ALTER TABLE " + name_
           + " ALTER COLUMN ... DROP EXPRESSION");
    else
      return true;
    return false;
  }

  /// A mistyped or renamed column would be sent.
  void check_dropped_columns() {
    for (const auto& column : table_.wanted.dropped_columns)
      if (!table_.find_column(column))
        stop("has no column " + quoted_name(column) + "; correct options.drop");
      else if (std::ranges::count(table_.key, column, &column_definition::name) > 0)
        stop("has the column " + quoted_name(column) + " in its primary key; remove it from options.drop");
  }

  bool has_column(generation how) const {
    return std::ranges::count(table_.columns, how, &column_definition::generated) > 0;
  }

  bool needs_full_identity() const {
    const auto can_be_left_out = [&](const auto& column) { return column.can_be_toasted && table_.is_sent(column); };
    return std::ranges::any_of(table_.parts, &table_part::has_toast_table)
           && std::ranges::any_of(table_.columns, can_be_left_out);
  }

  void check_replica_identity() {
    const auto needs_full = needs_full_identity();
    // With FULL, PostgreSQL 18 refuses to update a table unless all its generated columns are published.
    if (needs_full && has_column(generation::on_read))
      return stop("has both a virtual generated column and columns that TOAST can move; make that column STORED, or "
                  "list those in options.drop");
    if (needs_full && has_column(generation::stored) && publication_.publishes_generated_columns == false)
      stop("has a generated column; first run: " + alter_publication_ + " SET (publish_generated_columns = stored)");
    std::string statements;
    for (const auto& part : table_.parts)
      if (part.identity != replica_identity::full && (needs_full || part.identity != replica_identity::primary_key))
        statements += std::string{statements.empty() ? "" : "; "} + "ALTER TABLE " + part.quoted_name
                      + (needs_full ? " REPLICA IDENTITY FULL" : " REPLICA IDENTITY DEFAULT");
    if (!statements.empty() && needs_full)
      stop("has columns that TOAST can move, whose values an update may leave out; run: " + statements);
    else if (!statements.empty())
      stop("does not log its primary key in updates and deletes; run: " + statements);
  }

  void check_publication() {
    if (!publication_.exists)
      return;
    if (table_.membership.empty())
      wait("is not in the publication; run: " + alter_publication_ + " ADD TABLE " + name_);
    if (table_.is_filtered)
      stop("has a row filter or a column list in the publication; run: " + alter_publication_ + " DROP TABLE " + name_
           + "; " + alter_publication_ + " ADD TABLE " + name_);
    if (table_.kind == table_kind::partitioned && !publication_.publishes_via_root)
      stop("is partitioned; run: " + alter_publication_ + " SET (publish_via_partition_root = true)");
  }

  /// Only the copy needs them.
  void check_privileges() {
    const auto is_hidden = [&](const auto& column) { return table_.is_sent(column) && !column.is_readable; };
    if (!table_.can_use_schema)
      wait("cannot be reached; run: GRANT USAGE ON SCHEMA " + quoted_name(table_.wanted.name.schema) + " TO " + role_);
    if (std::ranges::any_of(table_.columns, is_hidden))
      wait("cannot be read; run: GRANT SELECT ON " + name_ + " TO " + role_);
    if (table_.has_row_security)
      wait("has row-level security, which would hide rows from the copy; run: ALTER ROLE " + role_ + " BYPASSRLS");
  }

  const publication_definition& publication_;
  const table_definition& table_;
  const table_state* known_; ///< null before its first snapshot
  table_problems& found_;
  std::string name_;
  std::string role_;
  std::string alter_publication_;
};

std::string create_publication(const source_catalog& catalog) {
  return "CREATE PUBLICATION " + quoted_name(catalog.publication.name) + " FOR TABLE "
         + strings::join(catalog.tables, ", ", [](const auto& table) { return table.wanted.name.quoted(); })
         + " WITH (publish_via_partition_root = true)";
}

} // namespace

table_problems check_tables(const source_catalog& catalog, const table_states& known) {
  table_problems found;
  for (const auto& table : catalog.tables) {
    const auto state = known.find(table.wanted.topic);
    table_checker{catalog, table, state == known.end() ? nullptr : &state->second, found}.check();
  }
  // Last, because a table without a key refuses updates once it is in a publication.
  const auto name = quoted_name(catalog.publication.name);
  if (!catalog.publication.exists) {
    found.messages.push_back("publication " + name + " does not exist; run: " + create_publication(catalog));
  } else if (!catalog.publication.has_all_operations) {
    found.messages.push_back("publication " + name + " lacks an operation; run: ALTER PUBLICATION " + name
                             + " SET (publish = 'insert, update, delete, truncate')");
    found.needs_operator = true;
  }
  return found;
}

} // namespace troupe::postgres
