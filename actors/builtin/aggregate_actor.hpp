// The type `aggregate`, which keeps totals for each group of records, in windows or for ever.
#pragma once

#include "actors/builtin/time_parser.hpp"
#include "actors/builtin/totals.hpp"

#include <troupe/windows.hpp>

namespace troupe::builtin {

struct aggregate_options {
  aggregate_options(option_reader& read, const std::vector<std::string>& outputs);

  std::vector<field_condition> where;
  bool is_by_record_key;
  std::vector<field_path> by;
  totals figures;
  std::chrono::milliseconds window; ///< 0: running totals
  std::chrono::milliseconds advance;
  window_options closing;
  std::vector<field_path> time; ///< at most one
  time_parser times;
  null_rules nulls;
  /// A declared actor gets options.unknown_zones = "fail" where this matters. One stored by release 0.9.0 lacks it.
  bool reads_unknown_zones_as_utc = false;
};

handler_type aggregate_type();

} // namespace troupe::builtin
