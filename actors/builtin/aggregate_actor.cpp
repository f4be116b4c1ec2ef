#include "actors/builtin/aggregate_actor.hpp"

#include "runtime/worker/asks/state_read.hpp"
#include "runtime/worker/state/binary_store.hpp"
#include "runtime/worker/time/time_rows.hpp"
#include "runtime/worker/time/window_table.hpp"

namespace troupe::builtin {

namespace {

constexpr std::string_view only_group = "all";
constexpr std::chrono::seconds default_window_wait{5};
/// A smaller number is likely to have another unit, as a spreadsheet's dates do.
constexpr std::int64_t plausible_time_min_ms = 1'000'000'000;

class aggregate_actor {
public:
  static constexpr bool survives_bad_records = true;

  void start(context& in) {
    option_reader read{in.options()};
    auto& options = options_.emplace(read, in.outputs());
    read.reject_unknown();
    read.require_valid();
    context_ = in;
    if (options.reads_unknown_zones_as_utc)
      options.times.tolerate_unknown_zones([this](const std::string& problem) { context_.report_problem(problem); });
    current_.emplace(message{}, options.nulls);
    needed_ = options.figures.fields();
    if (!options.time.empty() && std::ranges::count(needed_, options.time.front().steps, &field_path::steps) == 0)
      needed_.push_back(options.time.front());
    // Named by their size and zone, so that open windows of a former shape close unchanged.
    auto name = std::to_string(options.window.count()) + "ms" + options.times.zone().name();
    std::ranges::replace(name, worker::state_name_separator, '.');
    if (options.window.count() > 0)
      windows_.emplace(std::move(name), options.window, options.advance, options.closing);
    if (windows_ && !read.has("idle"))
      windows_->idle_only_when_live();
    if (windows_)
      windows_->apply_options(in);
  }

  /// Also checks the record, so that a dead letter has its original key and offset.
  new_key key_of(const message& input) {
    const auto releaser = current_->releaser();
    auto& record = fields_of(input);
    const auto lacks_value = !input.has_value() || is_blank_line(input);
    if ((lacks_value && needs_value()) || !record.meets(options_->where))
      return {std::string{detail::excluded_key}};
    options_->figures.check(record);
    if (!options_->time.empty())
      check_time(record);
    if (!options_->by.empty())
      return {record.key_from(options_->by)};
    if (input.key() == detail::excluded_key)
      throw decode_error{"the key of a group", input.key(), "it is reserved"};
    return {std::string{options_->is_by_record_key && input.has_key() ? input.key() : only_group}};
  }

  /// Only the fields that are needed after key_of(), each with its whole path as its name.
  std::optional<std::string> forwarded_value(const message& input) {
    // The retry of a request is recognized by its value.
    if (!input.has_value() || input.header(idempotency_header) || !std::ranges::all_of(needed_, is_inside_value))
      return std::nullopt;
    const auto releaser = current_->releaser();
    auto& record = fields_of(input);
    std::string text = "{";
    try {
      if (may_be_late(record))
        return std::nullopt;
      for (const auto& field : needed_)
        if (const auto* found = record.find(field)) {
          json::print_string(text.append(text.size() > 1 ? "," : ""), field.steps);
          print(text += ':', *found);
        }
    } catch (const decode_error&) {
      return std::nullopt; // `where` has excluded it by its key
    }
    text += '}';
    return text;
  }

  event_time time_of(const message& input) {
    const auto releaser = current_->releaser();
    try {
      return {time_in(fields_of(input))};
    } catch (const decode_error&) {
      return {-1}; // key_of() fails the record, unless `where` excludes it
    }
  }

  void operator()(const message& input, context& in) {
    const auto is_asked = is_ask(input, in); // which is not repartitioned
    const auto group = is_asked ? key_of(input).bytes : std::string{input.key()};
    if (group == detail::excluded_key)
      return;
    if (group != input.key())
      throw decode_error{"an ask", input.value(), "its key is not that of its group"};
    const auto releaser = current_->releaser();
    if (windows_)
      return add_to_windows(fields_of(input), in);
    const auto updated = add_to_running_totals(fields_of(input), in);
    send_result(in, group, updated);
    if (is_asked)
      in.reply(updated);
  }

  void closed(const window& done, context& in) const {
    auto text = "{\"start\":" + std::to_string(done.start()) + ",\"end\":" + std::to_string(done.end()) + ',';
    send_result(in, done.key(),
                text.append(options_->figures.result_of(totals::state::split(done.value()).figures), 1));
  }

private:
  record_fields& fields_of(const message& input) {
    current_->revisit(input);
    return *current_;
  }

  /// A late record is passed on whole. The watermark of its instance is unknown here, but it never passes the clock.
  bool may_be_late(record_fields& record) const {
    const auto& closing = options_->closing;
    return !closing.late.empty() || (windows_ && time_in(record) + closing.grace.count() <= context_.now());
  }

  bool needs_value() const {
    return !options_->time.empty() || options_->figures.needs_value()
           || std::ranges::any_of(options_->by, is_inside_value);
  }

  void add_to_windows(record_fields& record, context& in) {
    auto add = [&](const detail::byte_store&, const std::vector<std::string>& stored) {
      return options_->figures.add(stored.empty() ? totals::state{} : totals::state::split(stored.front()), record);
    };
    const auto& zone = options_->times.zone();
    windows_->add(record.input().key(), record.input(), in, add,
                  zone.name().empty() ? time_zone::spans{}
                                      : zone.windows_at(time_in(record), options_->window, options_->advance));
  }

  std::string add_to_running_totals(record_fields& record, context& in) {
    const auto group = record.input().key();
    auto& figures = in.store<std::string, std::string>(worker::default_store);
    auto* sketches =
        options_->figures.has_sketches() ? &in.store<std::string, std::string>(worker::binary_store) : nullptr;
    const auto sketches_before = sketches ? sketches->get(group).value_or("") : "";
    const auto joined = options_->figures.add({figures.get(group).value_or(""), sketches_before}, record);
    const auto after = totals::state::split(joined);
    figures.put(group, after.figures);
    if (sketches && after.sketches != sketches_before)
      sketches->put(group, after.sketches);
    return options_->figures.result_of(after.figures);
  }

  std::int64_t time_in(record_fields& record) const {
    if (options_->time.empty())
      return record.input().timestamp();
    const auto time_ms = options_->times.parse(record.get(options_->time.front()).text, record.input().timestamp());
    if (!time_ms)
      record.reject(options_->time.front(), time_ms.error().detail);
    return *time_ms;
  }

  void check_time(record_fields& record) {
    const auto& field = options_->time.front();
    const auto time_ms = time_in(record);
    if (time_ms > context_.now() + worker::event_time_ahead_max_ms)
      record.reject(field,
                    describe(record.get(field)) + " is more than an hour ahead of the clock; check options.time_zone");
    if (time_ms < plausible_time_min_ms && !std::exchange(has_seen_early_time_, true)
        && !context_.option("time_format"))
      context_.warn("the time in the field '" + field.name
                    + "' is in January 1970; if that is wrong, set options.time_format");
  }

  void send_result(context& in, std::string_view group, std::string_view value) const {
    for (const auto& topic : in.outputs())
      if (topic != options_->closing.late)
        in.send(topic, group, value);
  }

  std::optional<aggregate_options> options_;
  context context_;
  std::vector<field_path> needed_;
  std::optional<detail::byte_windows> windows_;
  std::optional<record_fields> current_;
  bool has_seen_early_time_ = false;
};

} // namespace

aggregate_options::aggregate_options(option_reader& read, const std::vector<std::string>& outputs)
    : where(read.conditions("where")), is_by_record_key(!read.has("by")), by(read.fields("by")), figures(read),
      window(read.duration("window", {})),
      advance(read.duration("advance", window)), closing{read.duration("grace", default_window_wait, 0),
                                                         read.duration("idle", default_window_wait, 0),
                                                         read.text("late")},
      time(read.value_fields("time")), times(read), nulls(read) {
  for (const auto* key : {"advance", "grace", "idle", "late", "time", "time_zone"})
    if (read.has(key) && !read.has("window"))
      read.reject(key, "needs options.window");
  const auto unknown_zones = read.text("unknown_zones", "utc");
  if (unknown_zones != "utc" && unknown_zones != "fail")
    read.reject("unknown_zones", "must be fail or utc");
  read.since(metadata_level::unknown_zones, {"unknown_zones"});
  reads_unknown_zones_as_utc = unknown_zones == "utc";
  if (read.has("time") && time.size() != 1)
    read.reject("time", "takes one field");
  for (const auto* key : {"time_format", "input_time_zone"})
    if (read.has(key) && !read.has("time"))
      read.reject(key, "needs options.time");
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
  return handler_type::from([] { return aggregate_actor{}; })
      .with_traits([](handler_traits& traits, const auto& options) {
        static constexpr std::string_view tuning_options[] = {"grace", "idle", "late", "optional", "unknown_zones"};
        traits.closes_in_rounds = true;
        traits.is_self_contained = true;
        traits.state_depends_on_options = true;
        traits.tuning_options = tuning_options;
        traits.has_windows = options.contains("window");
        traits.has_late_output = options.contains("late");
        traits.windows_show_results = traits.has_windows;
        traits.ignores_event_time = !traits.has_windows;
        traits.has_time_of = options.contains("time");
        traits.ignores_order = options.contains("window") && !options.contains("last"); // running totals show each step
      })
      .for_options({}); // for a test_handler
}

} // namespace troupe::builtin
