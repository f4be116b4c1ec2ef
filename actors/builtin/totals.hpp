// The result of an aggregate for one group, which is also its stored state:
//
// clang-format off
//     state    := figures [ "\n" sketches ]
//     figures  := {"count":3,"sum":{"bytes":10},"p95":{"bytes":7},"nulls":{"bytes":1}}
//     sketches := { sized(("p" | "d") field) sized(sketch) }        see sketches.hpp and sized_text.hpp
// clang-format on
#pragma once

#include "actors/builtin/record_fields.hpp"

namespace troupe::builtin {

class totals {
public:
  /// Empty for a new group.
  struct state {
    std::string_view figures{};
    std::string_view sketches{};

    static state split(std::string_view joined);
  };

  /// Reads the options sum, min, max, mean, last, distinct, and percentiles such as p95.
  explicit totals(option_reader& read);

  std::vector<field_path> fields() const;
  /// Whether a tombstone lacks what the figures need.
  bool needs_value() const;
  bool has_sketches() const;

  /// Throws decode_error for a record that cannot be added.
  void check(record_fields& record) const;
  /// Returns the new state. A figure that an existing group lacks stays out, because it would cover only some of the
  /// records. Throws std::overflow_error for a sum beyond the range of a double.
  std::string add(state before, record_fields& record);
  /// Adds null for each figure that has had only nulls. The state leaves those out, so that release 0.6.0 can read it.
  std::string result_of(std::string_view figures) const;

private:
  enum function : std::uint8_t { sum, min, max, mean, percentile, last, distinct, nulls };

  /// A field that one or more figures read.
  struct column {
    field_path field;
    std::string quoted_name{};
    bool is_numeric = false;
    // The rest is valid during add().
    bool is_null = false;
    bool has_numeric_figure = false;
    std::int64_t earlier_numbers = 0;
    std::string number{};
    std::string total{};
    std::string histogram{};
    std::string hashes{};
  };

  /// A member of the result, with one figure for each of its columns.
  struct section {
    std::string name;
    function which;
    std::int64_t rank_per_million = 0;
    std::vector<std::size_t> columns{};

    bool is_numeric() const { return which <= percentile; }
  };

  void add_section(section added, const std::vector<field_path>& fields);
  /// These return JSON, or nothing to leave the figure out.
  std::string figure(const section& part, column& of, std::string_view sketches, record_fields& record) const;
  static std::string numeric_figure(const section& part, column& of, const json::value* earlier,
                                    std::string_view sketches);

  std::vector<column> columns_;
  std::vector<section> sections_;
  json_reader reader_;
  json::value earlier_; ///< the figures before the current record
  std::int64_t earlier_count_ = 0;
};

} // namespace troupe::builtin
