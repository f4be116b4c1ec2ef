#include "actors/builtin/file_source.hpp"

#include "actors/builtin/log_follower.hpp"
#include "actors/builtin/log_names.hpp"

#include <re2/re2.h>

namespace troupe::builtin {

namespace {

/// By the log's name and not by its path, which has many spellings; a position also has a checksum.
auto& log_positions(context& in) { return in.store<std::string, std::string>("files"); }

record_start multiline_option(const context& in) {
  const auto text = in.option("multiline");
  if (!text)
    return {};
  auto pattern = std::make_shared<const RE2>(*text, RE2::Quiet);
  if (!pattern->ok())
    throw std::invalid_argument{"options.multiline is not a valid regular expression: " + pattern->error()};
  return [pattern](std::string_view line) { return RE2::PartialMatch({line.data(), line.size()}, *pattern); };
}

} // namespace

void file_source::start(context& in) {
  const std::filesystem::path path = in.option("path").value_or("");
  auto top = path; // up to its first wildcard, unless a directory really has that name
  for (std::error_code ignored; !allowed_.empty() && has_wildcard(top.parent_path().string())
                                && !is_directory(allowed_.front() / top.parent_path(), ignored);)
    top = top.parent_path();
  std::map<std::string, std::string> positions;
  log_positions(in).for_each([&](const std::string& name, const std::string& text) { positions[name] = text; });
  follow_options options{multiline_option(in), [in](const std::string& text) { in.warn(text); },
                         [in]() mutable { in.renew(); }};
  const auto pattern = top == path ? path.filename() : top.filename() / path.lexically_relative(top);
  follower_ =
      std::make_shared<log_follower>(log_listing{{allowed_, top}, pattern.string(), std::move(options)}, positions);
  poll(in);
}

void file_source::poll(context& in) {
  const auto made = follower_->read(in.now());
  for (const auto& [name, values] : made.records) {
    const auto key = in.option("key").value_or(name);
    for (const auto& value : values)
      for (const auto& topic : in.outputs())
        in.send(topic, {.key = key.empty() ? std::nullopt : std::optional<std::string_view>{key}, .value = value});
  }
  for (const auto& [name, position] : made.positions)
    if (position)
      log_positions(in).put(name, *position);
    else
      log_positions(in).erase(name);
  in.after(std::chrono::milliseconds{made.wait_ms}, [this](context& later) { poll(later); });
}

} // namespace troupe::builtin
