// The result of an aggregate for one group, which is also its stored state:
//
//     {"count":3,"sum":{"bytes":10},"max":{"bytes":7}}
#pragma once

#include "actors/builtin/record_fields.hpp"

namespace troupe::builtin {

class totals {
public:
  /// Reads the options sum, min, max, mean and last.
  explicit totals(option_reader& read);

  /// Throws decode_error for a record that cannot be added.
  void check(record_fields& record) const;
  /// `stored` is empty for a new group. A figure that an existing group lacks stays out, because it would cover only
  /// some of the records. Throws std::overflow_error for a sum beyond the range of a double.
  std::string add(const std::string& stored, record_fields& record) const;

private:
  enum function : std::uint8_t { sum, min, max, mean, last };
  static constexpr std::array function_names{"sum", "min", "max", "mean", "last"};

  std::array<std::vector<field_path>, function_names.size()> fields_;
};

} // namespace troupe::builtin
