// The type `delay`, which passes each record on after a duration, or at a time that the record names.
#pragma once

#include "actors/builtin/time_parser.hpp"

#include <troupe/handler.hpp>

namespace troupe::builtin {

struct delay_options {
  explicit delay_options(option_reader& read);

  std::chrono::milliseconds after;
  std::vector<field_path> time; ///< at most one
  std::string time_header;
  time_parser times;
};

handler_type delay_type();

} // namespace troupe::builtin
