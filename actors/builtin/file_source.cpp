#include "actors/builtin/file_source.hpp"

#include "actors/builtin/log_follower.hpp"
#include "actors/builtin/log_names.hpp"
#include "actors/builtin/node_positions.hpp"
#include "actors/builtin/option_reader.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/schema_client/legacy_text.hpp"

namespace troupe::builtin {

namespace {

/// The key "path" has the options.path whose existing files have been skipped. That must happen only once, even if no
/// file has a position, or a restart would skip the files that have appeared meanwhile. The key "exclusions"
/// has the options.exclude_files of that time, one on each line.
auto& skipped_paths(context& in) { return in.store<std::string, std::string>("skipped"); }

void read_file_choice(option_reader& read, file_source_options& into) {
  read.since(metadata_level::chosen_files, {"exclude_files", "start_at", "skip_older_than"});
  into.exclude_files = read.list("exclude_files");
  if (!into.exclude_files.empty() && !has_wildcard(into.path.string()))
    read.reject("exclude_files", "needs a wildcard in options.path");
  for (const auto& pattern : into.exclude_files)
    if (pattern.starts_with('^') || pattern.ends_with('$') || pattern.find("\\.") != pattern.npos)
      read.reject("exclude_files", R"(takes patterns as in a shell, such as "*.gz", and no regular expressions)");
    else if (pattern.empty() || pattern.ends_with('/') || pattern.starts_with("./") || pattern.starts_with("../"))
      read.reject("exclude_files", R"(takes patterns for the end of a file's path, such as "*.gz" or "archive/**")");
  const auto start = strings::lower(read.text("start_at", "beginning"));
  into.starts_at_end = start == "end";
  if (!into.starts_at_end && start != "beginning")
    read.reject("start_at", R"(must be "beginning" or "end")");
  if (const auto age = read.duration("skip_older_than", {}); read.has("skip_older_than"))
    into.skip_older_than = age;
  if (into.starts_at_end && into.skip_older_than)
    read.reject("skip_older_than", "cannot be combined with start_at = \"end\", which skips files of any age");
}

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
  read_file_choice(read, *this);
}

file_source_options file_source_options::of(const metadata::actor_configs& written) {
  option_reader read{written};
  file_source_options options{read};
  read.require_valid();
  return options;
}

std::optional<std::vector<std::string>> file_source::former_exclusions(context& in) const {
  if (skipped_paths(in).get("path") != options_.path.string())
    return std::nullopt;
  const auto lines = skipped_paths(in).get("exclusions").value_or("");
  std::vector<std::string> patterns;
  for (const auto& line : strings::split(lines, '\n'))
    if (!line.empty())
      patterns.emplace_back(line);
  return patterns;
}

std::optional<std::int64_t> file_source::skip_before_ns(context& in) const {
  if ((!options_.starts_at_end && !options_.skip_older_than) || former_exclusions(in) == options_.exclude_files)
    return std::nullopt;
  if (options_.starts_at_end)
    return std::numeric_limits<std::int64_t>::max(); // the clock of a file server may be ahead
  return std::chrono::nanoseconds{std::chrono::milliseconds{in.now()} - *options_.skip_older_than}.count();
}

void file_source::start(context& in) {
  options_ = file_source_options::of(in.options());
  const auto& path = options_.path;
  auto top = path; // up to its first wildcard, unless a directory really has that name
  for (std::error_code ignored; !allowed_.empty() && has_wildcard(top.parent_path().string())
                                && !is_directory(allowed_.front() / top.parent_path(), ignored);)
    top = top.parent_path();
  follow_options options{.starts_record = options_.starts_record,
                         .warn = [in](const std::string& text) { in.warn(text); },
                         .on_progress = [in]() mutable { in.renew(); },
                         .allowed = allowed_,
                         .line_timeout_ms = options_.line_timeout.count(),
                         .exclusions = options_.exclude_files,
                         .skip_before_ns = skip_before_ns(in),
                         .former_exclusions = former_exclusions(in)};
  is_skipping_ = options.skip_before_ns.has_value();
  const auto pattern = top == path ? path.filename() : top.filename() / path.lexically_relative(top);
  const auto positions =
      take_positions(in, node_, log_listing{{allowed_, top}, pattern.string(), {.allowed = allowed_}});
  follower_ =
      std::make_shared<log_follower>(log_listing{{allowed_, top}, pattern.string(), std::move(options)}, positions);
  poll(in);
}

void file_source::poll(context& in) {
  const auto made = follower_->read(in.now());
  for (const auto& [name, records] : made.records) {
    const auto key = options_.key.value_or(name);
    outgoing_message line{.key = key.empty() ? std::nullopt : std::optional<std::string_view>{key}};
    if (!records.csv_header.empty())
      line.headers.push_back({csv_header_name, records.csv_header});
    for (const auto& value : records.values) {
      line.value = value;
      for (const auto& topic : in.outputs())
        send_line(in, topic, line);
    }
  }
  if (is_skipping_ && follower_->has_listed()) {
    skipped_paths(in).put("path", options_.path.string());
    skipped_paths(in).put("exclusions", strings::join(options_.exclude_files, "\n"));
    is_skipping_ = false;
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
