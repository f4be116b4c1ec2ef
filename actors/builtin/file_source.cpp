#include "actors/builtin/file_source.hpp"

#include "actors/builtin/log_follower.hpp"
#include "actors/builtin/log_names.hpp"
#include "actors/builtin/option_reader.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/schema_client/legacy_text.hpp"

namespace troupe::builtin {

namespace {

/// By the log's name and not by its path, which has many spellings; a position also has a checksum.
auto& log_positions(context& in) { return in.store<std::string, std::string>("files"); }

std::string summarize_file_problems(std::vector<std::string> problems) {
  constexpr std::size_t shown_max = 3;
  if (const auto count = problems.size(); count > shown_max) {
    problems.resize(shown_max);
    problems.push_back("and " + std::to_string(count - shown_max) + " more");
  }
  return strings::join(problems, "; ");
}

/// Without a dead-letter topic, a line that its topic refuses fails the source, so that it is not lost.
void send_line(context& in, const std::string& topic, const outgoing_message& line) {
  try {
    in.send(topic, line);
  } catch (const decode_error& refusal) {
    if (!in.has_dead_letter_topic())
      throw;
    in.dead_letter(line, refusal.what(), topic);
  }
}

} // namespace

file_source_options::file_source_options(option_reader& read)
    : path(read.required_text("path")), key(read.text("key")), line_timeout(read.duration("line_timeout", {}, 0)) {
  if (!read.has("key"))
    key.reset();
  if (const std::shared_ptr<const RE2> pattern = read.pattern("multiline"))
    starts_record = [pattern](std::string_view line) { return schema_client::contains_match(line, *pattern); };
}

file_source_options file_source_options::of(const metadata::actor_configs& written) {
  option_reader read{written};
  file_source_options options{read};
  read.require_valid();
  return options;
}

void file_source::start(context& in) {
  options_ = file_source_options::of(in.options());
  const auto& path = options_.path;
  auto top = path; // up to its first wildcard, unless a directory really has that name
  for (std::error_code ignored; !allowed_.empty() && has_wildcard(top.parent_path().string())
                                && !is_directory(allowed_.front() / top.parent_path(), ignored);)
    top = top.parent_path();
  std::map<std::string, std::string> positions;
  log_positions(in).for_each([&](const std::string& name, const std::string& text) { positions[name] = text; });
  follow_options options{options_.starts_record, [in](const std::string& text) { in.warn(text); },
                         [in]() mutable { in.renew(); }, allowed_, options_.line_timeout.count()};
  const auto pattern = top == path ? path.filename() : top.filename() / path.lexically_relative(top);
  follower_ =
      std::make_shared<log_follower>(log_listing{{allowed_, top}, pattern.string(), std::move(options)}, positions);
  poll(in);
}

void file_source::poll(context& in) {
  const auto made = follower_->read(in.now());
  for (const auto& [name, values] : made.records) {
    const auto key = options_.key.value_or(name);
    for (const auto& value : values)
      for (const auto& topic : in.outputs())
        send_line(in, topic,
                  {.key = key.empty() ? std::nullopt : std::optional<std::string_view>{key}, .value = value});
  }
  for (const auto& [name, position] : made.positions)
    if (position)
      log_positions(in).put(name, *position);
    else
      log_positions(in).erase(name);
  in.report_progress(follower_->reached_ms());
  in.report_problem(summarize_file_problems(follower_->problems(in.now())));
  in.after(std::chrono::milliseconds{made.wait_ms}, [this](context& later) { poll(later); });
}

} // namespace troupe::builtin
