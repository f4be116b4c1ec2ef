#include "actors/builtin/file_sink/file_sink.hpp"

#include "actors/builtin/file_sink/appending_sink.hpp"
#include "actors/builtin/file_sink/rolling_sink.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/object_store/store_url.hpp"

namespace troupe::builtin {

namespace {

constexpr std::array<std::string_view, 3> sink_target_options{"path", "directory", "url"};
constexpr std::int64_t roll_min_ms = 100;

bool is_bucket_url(const std::string& url) {
  const auto parsed = objects::parse_store_url(url);
  return parsed && std::holds_alternative<objects::bucket_url>(*parsed);
}

void check_sink_target(option_reader& read, const file_sink_options& options) {
  std::vector<std::string> given;
  for (const auto key : sink_target_options)
    if (read.has(key))
      given.emplace_back(key);
  if (given.empty())
    read.reject("path", "is required, unless directory or url is set");
  else if (given.size() > 1)
    read.reject(given[1], "cannot be combined with " + given[0]);
  else if (read.text(given[0]).empty())
    read.reject(given[0], "is required");
  if (read.has("url") && !is_bucket_url(options.url))
    read.reject("url", "must be s3://BUCKET/PREFIX, with names of letters, digits and -_. and without credentials; "
                       "for local files, set directory");
  if (options.directory.find("://") != std::string::npos)
    read.reject("directory", "takes a path; for a bucket, set url");
  if (options.directory.find("{partition}") != std::string::npos)
    read.reject("directory", "takes no placeholders; the name of each file has its instance's number");
}

/// The handler's type is chosen before its options are known.
class file_sink {
public:
  static constexpr bool ignores_event_time = true;
  static constexpr bool survives_bad_records = true;

  file_sink(node_permissions node, std::shared_ptr<bucket_pool> buckets)
      : node_(std::move(node)), buckets_(std::move(buckets)) {}

  void start(context& in) {
    configure(in);
    if (rolling_)
      rolling_->start(in);
    else
      appending_->start(in);
  }

  void operator()(const message& input, context& in) {
    if (rolling_)
      rolling_->add(input, in);
    else
      appending_->add(input);
  }

  void flush(context& in) {
    if (rolling_)
      rolling_->flush(in);
    else if (appending_)
      appending_->flush(in);
  }

  void committed(context& in) {
    if (rolling_)
      rolling_->committed(in);
  }

  bool retire(context& in) {
    if (!rolling_)
      configure(in);
    return !rolling_ || rolling_->retire(in);
  }

private:
  void configure(context& in) {
    option_reader read{in.options()};
    file_sink_options options{read};
    if (!read.problems().empty())
      throw needs_operator{read.problems().front().second};
    if (options.path.empty())
      rolling_.emplace(std::move(options), node_, *buckets_, in);
    else
      appending_.emplace(options, node_, in);
  }

  node_permissions node_;
  std::shared_ptr<bucket_pool> buckets_;
  std::optional<appending_sink> appending_;
  std::optional<rolling_sink> rolling_;
};

} // namespace

file_sink_options::file_sink_options(option_reader& read)
    : path(read.text("path")), directory(read.text("directory")), url(read.text("url")), columns(read) {
  read.since(metadata_level::rolled_files, {"directory", "url"});
  check_sink_target(read, *this);
  if (const auto separator = read.text("key_separator"); read.has("key_separator"))
    key_separator = separator;
  roll = read.duration("roll", roll, roll_min_ms);
  if (const auto period = strings::lower(read.text("folders", "hour")); period == "day")
    folders = folder_period::day;
  else if (period != "hour")
    read.reject("folders", R"(must be "hour" or "day")");

  if (path.empty() && key_separator)
    read.reject("key_separator", "needs path; with directory or url, each line has the field `key`");
  for (const auto* key : {"folders", "roll", "columns"})
    if (!path.empty() && (read.has(key) || (key == std::string_view{"columns"} && !columns.empty())))
      read.reject(key, "needs directory or url instead of path");
}

handler_type file_sink_type(const node_permissions& node) {
  auto type = handler_type::from([node, buckets = std::make_shared<bucket_pool>()] {
    return file_sink{node, buckets};
  });
  return type.with_traits([](handler_traits& traits, const auto& options) {
    const auto rolls = options.contains("directory") || options.contains("url");
    traits.writes_files = true;
    traits.acts_exactly_once = rolls;
    traits.retires = rolls;
    traits.endpoint_options = sink_target_options;
    if (rolls)
      traits.deletion_note = "it first writes the lines that it holds to their files";
  });
}

} // namespace troupe::builtin
