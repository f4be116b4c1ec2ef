// Where an operation reports its progress.
#pragma once

#include "actors/operations/number_text.hpp"
#include <functional>

namespace troupe::command {

/// This base shows nothing.
class progress_sink {
public:
  virtual ~progress_sink() = default;
  virtual void show(const std::function<std::string()>& /*text*/) {}
};

} // namespace troupe::command
