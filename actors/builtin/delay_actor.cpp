#include "actors/builtin/delay_actor.hpp"

#include "actors/builtin/record_fields.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/record/builder.hpp"
#include "runtime/schema/fault.hpp"
#include "runtime/worker/asks/state_read.hpp"
#include "runtime/worker/state/binary_store.hpp"
#include <troupe/check.hpp>

namespace troupe::builtin {

namespace {

constexpr std::chrono::years delay_max{100};
/// Later windows wait this long for a delayed record, because a backlog may have reached the actor out of order.
constexpr std::chrono::minutes awaited_delay_max{1};
constexpr std::int64_t year_2001_ms = 1'000'000'000'000;
constexpr std::int64_t year_2286_ms = 10'000'000'000'000;

/// Each waiting record is a stored timer, and two entries with its key. The default store, which `troupe actor get`
/// prints, has the value. The binary store has the rest as a record batch.
class delay_actor {
public:
  static constexpr bool survives_bad_records = true;

  void start(context& in) {
    option_reader read{in.options()};
    options_.emplace(read);
    read.reject_unknown();
    read.require_valid();
  }

  void operator()(const message& input, context& in) const {
    const auto due_ms = std::max<std::int64_t>(start_ms(input, in), 0) + options_->after.count();
    // Timers of the same time fire in the order of their keys.
    auto key = std::to_string(due_ms) + ' ' + std::string{input.topic()} + '-' + std::to_string(input.partition()) + ' '
               + strings::zero_padded(std::to_string(input.offset()), 15);
    while (envelopes(in).get(key)) // offsets repeat after a replay, and in a topic that was created again
      key += '+';
    const auto copy = input.forwarded();
    record::batch_builder batch;
    CHECK(batch
              .add(timestamp_ms{0}, copy.key, copy.value ? std::optional<std::string_view>{""} : std::nullopt,
                   copy.headers)
              .has_value(),
          "it came in a batch");
    envelopes(in).put(key, batch.build().view());
    values(in).put(key, input.value());
    in.schedule(key, wall_time{due_ms});
  }

  /// The record gets a new timestamp, so that the output's retention does not count its wait.
  void expired(const timer& due, context& in) const {
    const auto stored = envelopes(in).get(due.key());
    if (!stored) // the dead letter of its timer was replayed after a reset
      return;
    const auto one = record::record_cursor{std::string_view{*stored}.substr(record::position::records)}.next().value();
    const auto value = values(in).get(due.key()).value_or("");
    for (const auto& topic : in.outputs())
      in.send(topic, {one.key, one.value ? std::optional<std::string_view>{value} : std::nullopt, one.headers()});
    envelopes(in).erase(due.key());
    values(in).erase(due.key());
  }

private:
  static key_value_store<std::string, std::string>& envelopes(context& in) {
    return in.store<std::string, std::string>(worker::binary_store);
  }

  static key_value_store<std::string, std::string>& values(context& in) {
    return in.store<std::string, std::string>(worker::default_store);
  }

  /// A number such as 20300131 or 60 is hardly meant as a time in 1970, which would release its record at once.
  result<std::int64_t> parse_time(std::string_view text, std::int64_t written_ms, const context& in) const {
    auto time_ms = options_->times.parse(text, written_ms);
    if (time_ms && (*time_ms < year_2001_ms || *time_ms >= year_2286_ms) && !in.option("time_format")
        && strings::to_number<double>(strings::trim(text)).value_or(0) != 0)
      return fail(errc::invalid_argument,
                  schema::in_quotes(text)
                      + " is not a Unix time between 2001 and 2286; set options.time_format, such as %Y%m%d");
    return time_ms;
  }

  std::int64_t start_ms(const message& input, const context& in) const {
    const auto& options = *options_;
    // The timestamp may be that of a much older cause, which an earlier actor has passed on.
    if (options.time.empty() && options.time_header.empty())
      return in.now();
    const auto written_ms = input.timestamp() < 0 ? in.now() : std::min(input.timestamp(), INT64_MAX / 2);
    if (const auto text = options.time_header.empty() ? std::nullopt : input.header(options.time_header)) {
      const auto time_ms = parse_time(*text, written_ms, in);
      if (!time_ms)
        throw decode_error{"the header " + options.time_header, *text, time_ms.error().detail};
      return *time_ms;
    }
    if (options.time.empty() || !input.has_value() || is_blank_line(input))
      return written_ms;
    record_fields fields{input};
    const auto& found = fields.get(options.time.front());
    const auto time_ms = found.is(json::kind::null) ? written_ms : parse_time(found.text, written_ms, in);
    if (!time_ms)
      fields.reject(options.time.front(), time_ms.error().detail);
    return *time_ms;
  }

  std::optional<delay_options> options_;
};

} // namespace

delay_options::delay_options(option_reader& read)
    : after(read.duration("after", {}, 0)), time(read.value_fields("time")), time_header(read.text("time_header")),
      times(read) {
  times.expect_future_times();
  if (read.has("time") && time.size() != 1)
    read.reject("time", "takes one field");
  if (after > delay_max)
    read.reject("after", "must be at most 100 years");
  if (read.has("time") || !time_header.empty())
    return;
  if (!read.has("after"))
    read.reject("after", "is required without options.time or options.time_header");
  for (const auto* key : {"time_format", "time_zone", "input_time_zone"})
    if (read.has(key))
      read.reject(key, "needs options.time or options.time_header");
}

handler_type delay_type() {
  return handler_type::from([] { return delay_actor{}; }).with_traits([](handler_traits& traits, const auto& options) {
    option_reader read{options};
    traits.delays_records = true;
    traits.ignores_event_time = true;
    traits.is_self_contained = true;
    traits.timer_lead = std::min<std::chrono::milliseconds>(read.duration("after", {}, 0), awaited_delay_max);
  });
}

} // namespace troupe::builtin
