// A series of StreamsGroupHeartbeat bodies, each after a byte with its size. No topology or sequence breaks the group
// or gives a task two active owners.
#include "runtime/base/cursor.hpp"
#include "runtime/coordinator/streams/streams_commands.hpp"
#include "tests/unit/runtime/coordinator/group_story.hpp"
#include <troupe/check.hpp>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe;
  using namespace troupe::coordinator;
  group_story story{{.streams = {.initial_delay_ms = 0, .standby_replicas = 1, .tags = "z"}}};
  story.cluster().resize("two", 2);
  story.cluster().resize("four", 4);
  for (read_cursor input{{reinterpret_cast<const char*>(data), size}}; input.ok() && input.remaining() > 0;) {
    auto request = wire::decode<wire::streams_group_heartbeat_request>(
        bytes::copy_of(input.take(input.number<std::uint8_t>())), 1);
    if (!request) {
      story.fail_over();
      continue;
    }
    auto beat = story.ask(std::make_shared<streams_heartbeat>(streams_heartbeat{std::move(*request)}));
    if (story.code(beat) != "none")
      continue;
    for (const auto& topic : story.reply<std::shared_ptr<streams_heartbeat_reply>>(beat)->missing_topics)
      story.cluster().resize(topic.name, std::min(topic.partitions, 64));
    auto described = story.reply<std::shared_ptr<describe_streams_group_reply>>(story.ask(describe_streams_group{}));
    std::set<std::pair<std::string, std::int32_t>> active;
    for (const auto& member : described->group.members)
      for (const auto& tasks : member.assignment.active_tasks)
        for (auto partition : tasks.partitions)
          CHECK(active.emplace(tasks.subtopology_id, partition).second);
  }
  return 0;
}
