// `troupe kafka-tool NAME ...`: the tools of Kafka's images that health checks and init steps call, with Kafka's flags,
// output and exit codes.
#pragma once

#include "cli/common/outcome.hpp"
#include "cli/common/session.hpp"

#include <map>

namespace troupe::command {

constexpr std::string_view kafka_tool_word = "kafka-tool";

/// `words` begin with the tool's name.
int run_kafka_tool(const std::vector<std::string>& words, const streams& to);

/// Throws std::invalid_argument for a mistake.
class tool_call {
public:
  struct syntax {
    std::string_view flags;   ///< separated by spaces
    std::string_view options; ///< those with a value, besides the ones for the connection
  };

  tool_call(const std::vector<std::string>& words, const syntax& known);

  bool has(const std::string& name) const { return given_.contains(name); }
  /// The last value. Without a fallback, the option is required.
  std::string text(const std::string& name, const std::optional<std::string>& fallback = {}) const;
  std::int64_t number(const std::string& name, std::int64_t fallback) const;
  /// The NAME=VALUE pairs of the options that match `names`. Each NAME must match `known`.
  std::map<std::string, std::string> pairs(std::string_view names, const char* known) const;
  const std::vector<std::string>& positionals() const noexcept { return positionals_; }

  connection_arguments connection() const;

private:
  std::multimap<std::string, std::string> given_;
  std::vector<std::string> positionals_;
};

result<void> run_topics_tool(const tool_call& call, session& connected, const streams& to);
result<void> run_console_producer(const tool_call& call, session& connected, const streams& to);
result<void> run_console_consumer(const tool_call& call, session& connected, const streams& to);

} // namespace troupe::command
