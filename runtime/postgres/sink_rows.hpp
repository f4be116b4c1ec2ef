// What a record means for the target table.
#pragma once

#include "runtime/postgres/target_table.hpp"
#include "runtime/schema/json/value.hpp"

#include <set>

namespace troupe::postgres {

/// Why a record cannot be written.
struct sink_refusal {
  std::string summary;       ///< has no text of the record
  std::string record_text{}; ///< the details, which may quote it

  /// One printable line of limited length, for the dead letter.
  std::string to_string() const;
};

/// In JSON, column N is the member "cN", so that its name needs no quoting and takes no room.
struct sink_row {
  enum class action : std::uint8_t { none, write, erase };

  action what = action::none;
  std::string shape{};   ///< of a write: for each column of the table, '1' if the row has it and '0' if not
  std::string key{};     ///< of an upsert or a deletion: the members of the primary key, each after a comma
  std::string members{}; ///< all others, likewise
  std::optional<sink_refusal> refusal{};
};

/// Builds one row after another.
class sink_row_builder {
public:
  /// The table must outlive it.
  sink_row_builder(const target_table& table, sink_mode mode);

  /// Forgets the cells of the previous row.
  void begin();
  void set(std::size_t column, const schema::json::value& value);
  /// Sets it to the record's key. `document` is `text` as JSON.
  void set_whole_key(std::size_t column, const schema::json::value& document, std::string_view text);
  /// Sets the columns that the members name, and notes the other members in `unknown`, up to a few.
  void set_members(const schema::json::value& object, std::set<std::string>& unknown);

  /// Whether it is an upsert, and a column of the primary key is not set.
  bool lacks_key() const;
  /// Sets those columns from the record's key: the text of one column, a JSON array of all, or an object with their
  /// names. `document` is `text` as JSON.
  void set_key(const schema::json::value& document, std::string_view text);

  /// With a refusal if it lacks its key, or has no column at all.
  sink_row finish(sink_row::action what) const;

private:
  void append_member(std::string& out, std::size_t column) const;

  const target_table& table_;
  sink_mode mode_;
  std::vector<std::string> cells_; ///< JSON by column; empty: it is not set
};

} // namespace troupe::postgres
