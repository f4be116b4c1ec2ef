#include "actors/application/actor_replay.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/admin_client/group_commits.hpp"
#include "actors/application/bulk_records.hpp"
#include "actors/worker/output_buffer.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/worker/crash_mark.hpp"
#include "runtime/worker/replayed_letter.hpp"
#include "runtime/worker/replies.hpp"

namespace troupe::command {

namespace {

constexpr std::int64_t counted_letters_max = 1'000;

bool is_of_letter(const message_header& header) {
  return header.key.starts_with("troupe.origin.") || header.key == "troupe.group" || header.key == "troupe.attempts"
         || header.key == "troupe.error" || header.key == worker::ask_header || header.key == worker::replay_header;
}

struct replay_target {
  const metadata::actor_definition& actor;
  std::int64_t former_name = 0; ///< as crash_mark::renamed
  std::int64_t now_ms = 0;
};

void add_replayed(const replay_target& to, const client::received_record& letter, atomic_write& write,
                  replay_report& report) {
  const auto& actor = to.actor;
  std::map<std::string_view, std::string_view> last;
  auto headers = letter.headers();
  for (const auto& header : headers)
    last[header.key] = header.value.value_or("");
  const auto author = last["troupe.group"];
  if (author != actor.name && worker::name_hash(author) != to.former_name)
    return;
  // Any producer of the dead-letter topic can write the header, so it must not lead to another topic.
  std::string topic{last["troupe.origin.topic"]};
  if (topic == metadata::repartition_topic(author))
    topic = metadata::repartition_topic(actor.name);
  if (std::ranges::count(actor.inputs, topic) == 0 && topic != metadata::repartition_topic(actor.name)) {
    report.timers += topic.empty() ? 1 : 0;
    return;
  }
  if (worker::ask_id_of(last[worker::ask_header], author)) {
    ++report.asks;
    return;
  }
  std::erase_if(headers, is_of_letter);
  const auto target = worker::replay_header_value(actor.name, topic, to.now_ms);
  headers.push_back({worker::replay_header, target});
  write.records[topic].push_back(
      worker::to_record({letter.key, letter.value, headers,
                         strings::to_number<std::int64_t>(last["troupe.origin.timestamp"]).value_or(-1),
                         strings::to_number<std::int32_t>(last["troupe.origin.partition"]).value_or(-1)}));
  ++report.records[topic];
}

result<replay_report> replay_letters(admin_client& admin, const metadata::actor_definition& actor, bool only_checks,
                                     std::int64_t records_max = INT64_MAX) {
  if (actor.is_queue() || actor.dead_letter_topic.empty())
    return fail(errc::invalid_argument, actor.is_queue() ? "it is a queue" : "it has no dead_letter_topic");
  atomic_write write{actor.name + "-replay", {}, actor.name, {}};
  auto commits = (only_checks ? result<void>{} : abort_earlier_write(admin, write.transactional_id)).and_then([&] {
    return fetch_group_commits(admin, actor.name, false);
  });
  auto ends = commits.and_then(
      [&](const auto&) { return admin.list_offsets(actor.dead_letter_topic, admin_client::latest, true); });
  auto starts =
      ends.and_then([&](const auto&) { return admin.list_offsets(actor.dead_letter_topic, admin_client::earliest); });
  if (!starts)
    return fail(std::move(starts));
  replay_report report;
  client::offset_map positions;
  for (const auto& [partition, end] : *ends) {
    const client::named_partition letters{actor.dead_letter_topic, partition};
    const replay_target to{actor, worker::parse_crash_mark((*commits)[letters].metadata).renamed, wall_ms_of(admin)};
    auto add = [&](const client::received_record& letter) { add_replayed(to, letter, write, report); };
    const auto from = std::max({(*commits)[letters].next, (*starts)[partition], offset{0}});
    const auto until = from + std::min(end.value() - from.value(), records_max);
    if (auto read = read_committed_records(admin, letters, from, until, add); !read)
      return fail(std::move(read));
    write.expected_offsets[letters] = (*commits)[letters];
    positions[letters] = {end};
  }
  if (only_checks || write.records.empty())
    return report;
  write.offsets = [positions](const auto&) { return positions; };
  return write_atomically(admin, std::move(write)).map([&] { return report; });
}

} // namespace

result<std::size_t> count_waiting_letters(admin_client& admin, const metadata::actor_definition& actor) {
  return replay_letters(admin, actor, true, counted_letters_max).map([](const replay_report& report) {
    std::size_t count = 0;
    for (const auto& [topic, records] : report.records)
      count += records;
    return count;
  });
}

result<replay_report> replay_dead_letters(admin_client& admin, const std::string& name, bool only_checks) {
  return find_actor(admin, name).and_then([&](const metadata::actor_definition& actor) {
    return replay_letters(admin, actor, only_checks).map_error([&](const error& why) {
      return error{why.code, "cannot replay the dead letters of actor '" + name + "': " + why.detail};
    });
  });
}

} // namespace troupe::command
