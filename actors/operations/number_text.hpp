// The parts of an operation's messages: counts, sizes, errors and progress.
#pragma once

#include <troupe/error.hpp>

#include <concepts>
#include <cstdint>
#include <functional>
#include <string>

namespace troupe::operations {

/// 1234567 -> "1,234,567"
std::string with_commas(std::uint64_t number);
/// "1 topic", "1,234 topics"
std::string counted(std::integral auto count, const std::string& noun) {
  return with_commas(static_cast<std::uint64_t>(count)) + ' ' + noun + (count == 1 ? "" : "s");
}
/// Three digits and a unit of powers of 1000: "12.3 MB".
std::string bytes_for_people(double size);

/// The error's detail, or else what its code says.
inline std::string sentence_of(const error& problem) {
  return problem.detail.empty() ? problem.message() : problem.detail;
}

/// Where an operation reports its progress. This base shows nothing.
class progress_sink {
public:
  virtual ~progress_sink() = default;
  virtual void show(const std::function<std::string()>& /*text*/) {}
  /// For what the user must read even if a later step fails.
  virtual void warn(const std::string& /*text*/) {}
};

} // namespace troupe::operations
