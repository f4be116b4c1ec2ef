// A line on standard error for what takes longer than a second: only for people, or when it is asked for.
#pragma once

#include "actors/operations/number_text.hpp"
#include "cli/common/outcome.hpp"

#include <concepts>
#include <cstdint>
#include <functional>
#include <string>

namespace troupe::command {

class progress : public operations::progress_sink {
public:
  /// Shows something if standard error is a terminal, or if `is_wanted`.
  progress(std::ostream& err, bool is_wanted);
  ~progress() override;
  progress(const progress&) = delete;
  progress& operator=(const progress&) = delete;

  /// Shows what `text` gives, once a second at the most and not in the first second.
  void show(const std::function<std::string()>& text) override;
  void warn(const std::string& text) override;

private:
  std::ostream& err_;
  bool is_shown_ = false;
  bool is_terminal_ = false;
  bool has_written_ = false;
  std::int64_t next_ms_ = 0;
};

} // namespace troupe::command
