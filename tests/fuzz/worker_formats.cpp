// Commit metadata and worker reports: whatever is read can be written and read again unchanged. Any rows of
// timers and windows can be restored.
#include "runtime/worker/asks/requests.hpp"
#include "runtime/worker/asks/state_read.hpp"
#include "runtime/worker/calls/call_ids.hpp"
#include "runtime/worker/calls/call_schedule.hpp"
#include "runtime/worker/causes/cause.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/failures/replay_progress.hpp"
#include "runtime/worker/intake/record_origin.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "runtime/worker/placement/placement.hpp"
#include "runtime/worker/placement/report.hpp"
#include "runtime/worker/rescale/rescale_plan.hpp"
#include "runtime/worker/time/idleness.hpp"
#include "runtime/worker/time/window_table.hpp"
#include <troupe/check.hpp>

namespace {

/// Each line is a changelog key and a value, with a tab between them.
void restore_and_drain(std::string_view text) {
  using namespace troupe::worker;
  state_store store{0};
  while (!text.empty()) {
    auto line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    auto key = line.substr(0, line.find('\t'));
    (void)store.restore(std::string{reserved_table_prefix}.append(key),
                        line.substr(std::min(line.size(), key.size() + 1)));
  }
  for (const auto& key : store.table(request_table).sorted_keys())
    if (const auto request = find_request(store, key))
      CHECK(request->is_pending ? request->reply.empty() : request->callers.empty());
  CHECK(watermark_floor_ms(store, "key") >= 0);
  const wall_instant now{0};
  time_tables times{store};
  times.expire(now, wall_bound::unlimited());
  idleness idle{times};
  idle.start(now);
  if (const auto target = idle.target(wall_instant{INT64_MAX})) {
    times.set_watermark(*target);
    idle.store();
  }
  for (auto left = times.pending_count() + store.table(result_table).size(); auto due = times.take_due(now);) {
    CHECK(left-- > 0);
    CHECK(due->timer().key.size() + due->timer().name.size() <= due->key.size());
    CHECK(parse_window({due->key, due->value}).closes_at_ms == due->due_ms());
  }
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe;
  const std::string text{reinterpret_cast<const char*>(data), size};
  auto mark = worker::parse_input_mark(text);
  CHECK(worker::parse_input_mark(to_metadata(mark)) == mark);
  const auto progress = worker::parse_replay_progress(text);
  CHECK(worker::parse_replay_progress(to_words(progress)) == progress);
  const client::offset_map commit{{{}, {offset{0}, no_leader_epoch, text}}};
  CHECK(!worker::has_lost_changelog({}, commit) || worker::marked_changelog_end({}, commit) == offset{0});
  if (auto report = worker::decode_report(text))
    CHECK(worker::decode_report(encode_report(*report)).value() == *report);
  if (auto read = worker::decode_read_message(bytes::copy_of(text))) {
    CHECK(worker::decode_read_message(encode_read_message(*read)).value() == *read);
    worker::state_store store{1'000};
    CHECK(store.table("state").set("k", "v").has_value());
    if (auto* request = std::get_if<wire::read_actor_request>(&read->body);
        request && worker::check_read(*request, 1).empty())
      CHECK(worker::read_stores(store, *request).rows.size() <= 1);
  }
  const auto standbys = worker::parse_standby_list(text);
  CHECK(worker::parse_standby_list(to_words(standbys)) == standbys);
  record::record_view forwarded;
  forwarded.raw_headers = text;
  if (const auto origin = worker::origin_of(forwarded)) {
    const auto header = std::string{worker::origin_header} + ' ' + encode_origin(*origin);
    forwarded.raw_headers = header;
    CHECK(worker::origin_of(forwarded) == origin && origin->lane <= worker::unordered_lane);
  }
  if (const auto cause = worker::parse_cause(text))
    CHECK(worker::parse_cause(encode_cause(*cause)) == cause);
  const auto result = worker::parse_result(text);
  CHECK(result.type.size() + result.value.size() + result.cause.size() <= text.size());
  restore_and_drain(text);
  CHECK(worker::parse_call(encode_call(worker::parse_call(text))) == worker::parse_call(text));
  const auto failure = codec<call_failed>::decode(text);
  CHECK(text.ends_with(failure.error) || text.find(failure.error + '\0') != std::string::npos);
  const auto again = codec<call_failed>::decode(encoded(failure));
  CHECK(again.error == failure.error && again.reason == failure.reason && again.argument == failure.argument);
  CHECK(worker::sequence_of_call(text) == 0 || worker::is_ordered_call(text));
  CHECK(worker::split_sized(worker::sized(text, "rest")).text == text);
  if (const auto plan = worker::plan_rescale({{{"__troupe." + text, text}}}, {.instances = 3}))
    CHECK(plan->moved_rows <= 1 && plan->discarded_rows == 0);
  return 0;
}
