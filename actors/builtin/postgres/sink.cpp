#include "actors/builtin/postgres/sink.hpp"

#include "actors/builtin/http_endpoint.hpp"
#include "actors/builtin/postgres/sink_database.hpp"
#include "actors/builtin/postgres/sink_records.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/postgres/sink_batch.hpp"

namespace troupe::builtin {

namespace {

// Of one transaction. They bound the memory of an instance, and how long it holds its locks.
constexpr std::size_t sink_batch_records_max = 4 * postgres::sink_statement_rows_max;
constexpr std::size_t sink_batch_max_bytes = 16 * limits::mib;
/// An idle instance notices this soon that its database is gone or was restored.
constexpr std::chrono::seconds sink_check_interval{10};

constexpr std::array<std::string_view, 2> sink_endpoint_options{"url", "table"};

/// No error of the database is the fault of a record, except those that sink_database::attempt() returns.
template <class Action>
void waiting_for_database(const Action& action) {
  try {
    action();
  } catch (const postgres_error& thrown) {
    if (postgres::may_quote_row(thrown.sqlstate()))
      throw outage{"PostgreSQL has refused a write with SQLSTATE " + thrown.sqlstate(), thrown.what()};
    throw outage{thrown.what()};
  }
}

class postgres_sink {
public:
  static constexpr bool acts_exactly_once = true;
  static constexpr bool ignores_event_time = true;

  explicit postgres_sink(node_permissions node) : node_(std::move(node)) {}

  void start(context& in) {
    option_reader read{in.options()};
    options_.emplace(read);
    read.reject_unknown();
    if (!read.problems().empty())
      throw needs_operator{read.problems().front().second};
    waiting_for_database([&] {
      database_.emplace(options_->access, node_, options_->target, in);
      positions_ = database_->claim();
    });
    check_positions(in);
    in.every(sink_check_interval, [this](context&) { waiting_for_database([this] { database_->check_claim(); }); });
  }

  void operator()(const message& input, context& in) {
    batch_.push_back({input, in.stored_input()});
    batch_bytes_ += input.key().size() + input.value().size();
    if (batch_.size() >= sink_batch_records_max || batch_bytes_ >= sink_batch_max_bytes)
      in.commit_now();
  }

  void flush(context& in) {
    batch_bytes_ = 0;
    auto records = std::exchange(batch_, {});
    if (records.empty())
      return;
    std::erase_if(records, [&](const batch_record& record) { return skip_if_written(record.stored, in); });
    if (!records.empty())
      waiting_for_database([&] { write(records, in); });
    for (const auto& [input, position] : positions_)
      note_written(input, position.next, in);
  }

private:
  struct batch_record {
    message handled;
    message stored; ///< has the position
  };

  static postgres::sink_partition partition_of(const message& stored) {
    return {std::string{stored.topic()}, stored.partition()};
  }

  /// By partition, what the database had at Troupe's last commit.
  static key_value_store<std::string, std::int64_t>& written(context& in) {
    return in.store<std::string, std::int64_t>("written");
  }

  static void note_written(const postgres::sink_partition& input, std::int64_t next, context& in) {
    if (const auto key = input.to_string(); written(in).get(key) != next)
      written(in).put(key, next);
  }

  void check_positions(context& in) {
    written(in).for_each([this](const std::string& key, std::int64_t) { // a restored database may lack some altogether
      const auto dash = key.rfind('-');
      positions_.try_emplace({key.substr(0, dash), strings::to_number<std::int32_t>(key.substr(dash + 1)).value_or(0)});
    });
    std::map<postgres::sink_partition, postgres::sink_commit> commits;
    for (const auto& [input, position] : positions_)
      if (const auto offset = in.committed_offset(input.topic, input.partition))
        commits[input] = {*offset, written(in).get(input.to_string()).value_or(0)};
    if (const auto problem = postgres::sink_position_problem(positions_, commits, in.name()))
      throw needs_operator{*problem};
    for (const auto& [input, committed] : commits) // lower than before, if the offsets were moved back after a restore
      note_written(input, positions_.at(input).next, in);
  }

  /// The dead letter of a record that comes again was not committed either, so it is sent again.
  bool skip_if_written(const message& stored, context& in) const {
    const auto found = positions_.find(partition_of(stored));
    if (found == positions_.end() || !found->second.covers(stored.offset()))
      return false;
    const auto& [input, position] = *found;
    if (position.is_contradicted_by(stored.timestamp()))
      throw needs_operator{postgres::rewound_input_problem(input, position, in.name())};
    if (const auto refused = position.refused.find(stored.offset()); refused != position.refused.end())
      give_up(stored, {"an earlier attempt has refused it", refused->second}, refused->second, in);
    return true;
  }

  void give_up(const message& stored, const postgres::sink_refusal& why, const std::string& error, context& in) const {
    if (in.has_dead_letter_topic())
      return in.dead_letter(stored, error);
    throw needs_operator{"cannot write " + partition_of(stored).to_string() + " offset "
                             + std::to_string(stored.offset()) + " to table " + database_->table().name().quoted()
                             + "; change the table, or set the actor's dead_letter_topic. The cause: " + why.summary,
                         why.record_text};
  }

  std::vector<postgres::sink_row> rows_of(const std::vector<batch_record>& records, context& in) {
    std::vector<postgres::sink_row> rows;
    rows.reserve(records.size());
    for (const auto& record : records) {
      rows.push_back(reader_->row_of(record.handled));
      in.renew(); // the schema registry may be slow
    }
    const auto& unknown = reader_->unknown_fields();
    const auto table = database_->table().name().quoted();
    in.report_problem(unknown.empty() ? ""
                                      : "table " + table + " has no column for some fields, which are not written: "
                                            + strings::join(unknown, ", ") + "; run: ALTER TABLE " + table
                                            + " ADD COLUMN NAME TYPE, or choose the fields with options.columns");
    return rows;
  }

  void write(const std::vector<batch_record>& records, context& in) {
    if (database_->begin())
      reader_.emplace(database_->table(), options_->target.mode, options_->columns);
    const auto goes_on = in.has_dead_letter_topic();
    const auto refused = postgres::write_sink_rows(rows_of(records, in),
                                                   goes_on ? postgres::on_refusal::go_on : postgres::on_refusal::stop,
                                                   [this](auto rows) { return database_->attempt(rows); });
    const auto end = goes_on || refused.empty() ? records.size() : refused.begin()->first;
    for (std::size_t index = 0; index < end; ++index) {
      const auto& stored = records[index].stored;
      auto& position = positions_[partition_of(stored)];
      position.add(stored.offset(), stored.timestamp());
      if (const auto found = refused.find(index); found != refused.end())
        position.refused.emplace(stored.offset(), found->second.to_string());
    }
    for (auto& [input, position] : positions_)
      position.note_commit(in.committed_offset(input.topic, input.partition).value_or(position.first));
    database_->commit(positions_);
    for (const auto& [index, why] : refused)
      give_up(records[index].stored, why, why.to_string(), in);
  }

  node_permissions node_;
  std::optional<postgres_sink_options> options_;
  std::optional<sink_database> database_;
  std::optional<sink_record_reader> reader_; ///< for the table's current columns
  postgres::sink_positions positions_;       ///< as the database has them
  std::vector<batch_record> batch_;
  std::size_t batch_bytes_ = 0;
};

} // namespace

postgres_sink_options::postgres_sink_options(option_reader& read) : access(read), columns(read) {
  target.role = access.address.user;
  for (const auto& column : columns.columns())
    target.columns.push_back(column.name);
  if (auto name = postgres::parse_table_name(read.required_text("table")))
    target.name = std::move(*name);
  else
    read.reject("table", "is invalid: " + name.error().detail);
  const auto mode = strings::lower(read.text("mode", "upsert"));
  if (mode == "append")
    target.mode = postgres::sink_mode::append;
  else if (mode != "upsert")
    read.reject("mode", "must be upsert or append");
}

handler_type postgres_sink_type(const node_permissions& node) {
  const auto type = handler_type::from([node] { return postgres_sink{node}; });
  return type.with_traits([](handler_traits& traits, const auto&) { traits.endpoint_options = sink_endpoint_options; });
}

} // namespace troupe::builtin
