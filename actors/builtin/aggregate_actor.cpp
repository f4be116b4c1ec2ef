#include "actors/builtin/aggregate_actor.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/worker/state_read.hpp"
#include "runtime/worker/window_table.hpp"

#include <cmath>
#include <ctime>

namespace troupe::builtin {

namespace {

constexpr std::string_view only_group = "all";
/// key_of() cannot drop a record, and only it sees the original key. So it puts what `where` excludes into this group.
constexpr std::string_view excluded_group = "\xFF troupe.excluded";
constexpr std::chrono::seconds default_window_wait{5};

std::optional<std::int64_t> parse_time_ms(const std::string& text, const std::string& format) {
  if (format.empty() || format == "%s") {
    if (const auto number = strings::to_number<double>(text); number && std::abs(*number) < 1e15)
      return static_cast<std::int64_t>(format.empty() ? *number : *number * 1000);
    const auto time_ns = schema_client::parse_instant(text, 9);
    return time_ns ? std::optional{*time_ns / 1'000'000} : std::nullopt;
  }
  std::tm parts{};
  if (::strptime(text.c_str(), format.c_str(), &parts) != text.c_str() + text.size())
    return std::nullopt;
  const auto offset_s = parts.tm_gmtoff; // timegm() clears it
  return (::timegm(&parts) - offset_s) * 1000;
}

class aggregate_actor {
public:
  void start(context& in) {
    option_reader read{in.options()};
    const auto& options = options_.emplace(read, in.outputs());
    read.reject_unknown();
    read.require_valid();
    // Named by their size, so that open windows of a former size close unchanged.
    if (options.window.count() > 0)
      windows_.emplace(std::to_string(options.window.count()) + "ms", hopping{options.window, options.advance},
                       options.closing);
  }

  /// Also checks the record, so that a dead letter has its original key and offset.
  new_key key_of(const message& input) {
    auto& record = fields_of(input);
    if (!record.meets(options_->where))
      return {std::string{excluded_group}};
    options_->figures.check(record);
    time_in(record);
    if (!options_->by.empty())
      return {record.key_from(options_->by)};
    if (input.key() == excluded_group)
      throw decode_error{"the key of a group", input.key(), "it is reserved"};
    return {std::string{options_->is_by_record_key && input.has_key() ? input.key() : only_group}};
  }

  event_time time_of(const message& input) {
    try {
      return {time_in(fields_of(input))};
    } catch (const decode_error&) {
      return {-1}; // key_of() fails the record, unless `where` excludes it
    }
  }

  void operator()(const message& input, context& in) {
    const auto is_asked = is_ask(input, in); // which is not repartitioned
    const auto group = is_asked ? key_of(input).bytes : std::string{input.key()};
    if (group == excluded_group)
      return;
    if (group != input.key())
      throw decode_error{"an ask", input.value(), "its key is not that of its group"};
    auto add = [&](std::string& stored) { stored = options_->figures.add(stored, fields_of(input)); };
    if (windows_)
      return void(windows_->update(input, in, add));
    const auto updated = in.store<std::string, std::string>(worker::default_store).update(group, add);
    send_result(in, group, updated);
    if (is_asked)
      in.reply(updated);
  }

  void closed(const window& done, context& in) const {
    auto text = "{\"start\":" + std::to_string(done.start()) + ",\"end\":" + std::to_string(done.end()) + ',';
    send_result(in, done.key(), text.append(done.value().substr(1)));
  }

private:
  /// Several calls in a row get the same record. The copy pins its bytes, so their address identifies it.
  record_fields& fields_of(const message& input) {
    if (!current_ || current_->input().value().data() != input.value().data()
        || current_->input().key().data() != input.key().data() || !input.has_value())
      current_.emplace(input);
    return *current_;
  }

  std::int64_t time_in(record_fields& record) const {
    if (options_->time.empty())
      return record.input().timestamp();
    const auto& found = record.get(options_->time.front());
    const auto& format = options_->time_format;
    const auto time_ms = parse_time_ms(found.text, format).value_or(-1);
    if (time_ms < 0)
      record.reject(options_->time.front(), describe(found) + " is not a time since 1970 in "
                                                + (format.empty() ? "milliseconds or RFC 3339; set options.time_format"
                                                                  : "the format " + format));
    return time_ms;
  }

  void send_result(context& in, std::string_view group, std::string_view value) const {
    for (const auto& topic : in.outputs())
      if (topic != options_->closing.late)
        in.send(topic, group, value);
  }

  std::optional<aggregate_options> options_;
  std::optional<windows<std::string>> windows_;
  std::optional<record_fields> current_;
};

} // namespace

aggregate_options::aggregate_options(option_reader& read, const std::vector<std::string>& outputs)
    : where(read.conditions("where")), is_by_record_key(!read.has("by")), by(read.fields("by")), figures(read),
      window(read.duration("window", {})),
      advance(read.duration("advance", window)), closing{read.duration("grace", default_window_wait, 0),
                                                         read.duration("idle", default_window_wait, 0),
                                                         read.text("late")},
      time(read.value_fields("time")), time_format(read.text("time_format")) {
  for (const auto* key : {"advance", "grace", "idle", "late", "time"})
    if (read.has(key) && !read.has("window"))
      read.reject(key, "needs options.window");
  if (read.has("time") && time.size() != 1)
    read.reject("time", "takes one field");
  if (read.has("time_format") && (!read.has("time") || time_format.find('%') == time_format.npos))
    read.reject("time_format", "needs options.time, and a format of strptime such as %Y-%m-%d %H:%M:%S");
  if (advance > window || window > advance * worker::overlapping_windows_max)
    read.reject("advance",
                "must fit 1 to " + std::to_string(worker::overlapping_windows_max) + " times into the window");
  const auto late_outputs = std::ranges::count(outputs, closing.late);
  if (read.has("late") && late_outputs == 0)
    read.reject("late", "must be one of the actor's outputs");
  if (read.has("window") && std::ssize(outputs) == late_outputs)
    read.reject("window", "needs a topic in outputs for the results");
}

handler_type aggregate_type() {
  return handler_type::from([] { return aggregate_actor{}; });
}

} // namespace troupe::builtin
