#include "actors/node/logging.hpp"

#include "actors/node/background_sink.hpp"
#include "actors/node/service_manager.hpp"
#include "runtime/base/text.hpp"

#include <nlohmann/json.hpp>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>

namespace troupe {

namespace {

constexpr std::string_view separator = ": ";

/// The message as two members of a JSON object: what stands before the first ": " is the component.
class json_message final : public spdlog::custom_flag_formatter {
public:
  void format(const spdlog::details::log_msg& message, const std::tm&, spdlog::memory_buf_t& out) override {
    std::string_view text{message.payload.data(), message.payload.size()};
    auto at = text.find(separator);
    auto component = at == text.npos ? std::string_view{} : text.substr(0, at);
    auto rest = at == text.npos ? text : text.substr(at + separator.size());
    auto json = R"("component":)" + quoted(component) + R"(,"message":)" + quoted(rest);
    out.append(json.data(), json.data() + json.size());
  }

  std::unique_ptr<custom_flag_formatter> clone() const override { return std::make_unique<json_message>(); }

private:
  static std::string quoted(std::string_view text) {
    return nlohmann::json(text).dump(-1, ' ', true, nlohmann::json::error_handler_t::replace);
  }
};

/// The message on one line, whatever a client has put into the names that it contains.
class text_message final : public spdlog::custom_flag_formatter {
public:
  void format(const spdlog::details::log_msg& message, const std::tm&, spdlog::memory_buf_t& out) override {
    auto text = printable({message.payload.data(), message.payload.size()});
    out.append(text.data(), text.data() + text.size());
  }

  std::unique_ptr<custom_flag_formatter> clone() const override { return std::make_unique<text_message>(); }
};

/// The level as a syslog priority.
class journal_priority final : public spdlog::custom_flag_formatter {
public:
  void format(const spdlog::details::log_msg& message, const std::tm&, spdlog::memory_buf_t& out) override {
    constexpr std::string_view from_trace_to_critical = "776432";
    out.push_back(from_trace_to_critical.at(static_cast<std::size_t>(message.level)));
  }

  std::unique_ptr<custom_flag_formatter> clone() const override { return std::make_unique<journal_priority>(); }
};

} // namespace

void set_up_logging(const config::node_options& options) {
  auto formatter = std::make_unique<spdlog::pattern_formatter>(spdlog::pattern_time_type::utc);
  formatter->add_flag<journal_priority>('K');
  const std::string prefix = logs_to_journal() ? "<%K>" : "";
  if (options.log_format == "json")
    formatter->add_flag<json_message>('J').set_pattern(
        prefix + R"({"time":"%Y-%m-%dT%H:%M:%S.%eZ","level":"%l","node":)" + std::to_string(options.node_id)
        + R"(,"name":")" + options.name + R"(",%J})");
  else
    formatter->add_flag<text_message>('V').set_pattern(prefix + "%Y-%m-%dT%H:%M:%S.%eZ %^%-8l%$ " + options.name
                                                       + "  %V");
  auto logger = spdlog::stderr_color_mt("troupe");
  logger->sinks().front() = background_sink::around(logger->sinks().front());
  logger->set_formatter(std::move(formatter));
  logger->set_level(spdlog::level::from_str(options.log_level));
  logger->flush_on(spdlog::level::trace);
  spdlog::set_default_logger(std::move(logger));
}

} // namespace troupe
