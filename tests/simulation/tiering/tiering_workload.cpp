#include "tests/simulation/tiering/tiering_workload.hpp"

#include "runtime/wire/alter_configs.hpp"
#include "tests/simulation/queues/queue_workload.hpp"
#include "tests/simulation/transactions/sequential_client.hpp"
#include "tests/simulation/transactions/workload.hpp"
#include "tests/simulation/write_caching/caching_workload.hpp"

namespace troupe::simulation::cluster {

namespace {

constexpr auto deleted_topic = "to-delete";

enum class tier_mode : std::uint8_t { on, without_copies, off };

std::int64_t within(random_source& random, std::int64_t least, std::int64_t most) {
  return least + static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(most - least) + 1));
}

config_list tier_configs(const plan& drawn, tier_mode mode) {
  config_list configs{{"remote.log.copy.disable", mode == tier_mode::without_copies ? "true" : "false"}};
  if (drawn.compaction)
    return configs;
  configs.insert(configs.end(),
                 {{"remote.storage.enable", mode == tier_mode::off ? "false" : "true"},
                  {"remote.log.delete.on.disable", "true"},
                  {"local.retention.ms", std::to_string(mode == tier_mode::on ? drawn.tiering->local_ms : -2)}});
  return configs;
}

/// The plan of another mode.
plan draw_untiered_plan(std::uint64_t seed, std::int64_t fault_time_ms, random_source& random) {
  auto compacts = seed % 4 == 3;
  auto has_transactions = seed % 4 == 1 || (compacts && random.one_in(2));
  auto caches = random.one_in(5);
  for (;;) {
    auto turn = random.below(1'000'000) * 3; // see draw_caching_plan()
    auto drawn = seed % 4 == 2      ? draw_queue_plan(turn, fault_time_ms)
                 : caches           ? draw_caching_plan(turn + (has_transactions ? 0 : 1), fault_time_ms)
                 : has_transactions ? draw_transaction_plan(turn, fault_time_ms)
                                    : draw_plan(turn, fault_time_ms);
    if (drawn.compaction == compacts)
      return drawn;
  }
}

void draw_tier_nodes(plan& drawn, random_source& random) {
  auto interval_ms = within(random, 200, 2'000);
  // An object takes at most 1/64 of the budget, and the download cache holds four of those.
  auto memory_bytes = random.one_in(2) ? within(random, 100'000, 1'000'000) : 0;
  auto check_ms = within(random, 200, 2'000);
  drawn.sizes.tier_page_objects = static_cast<std::size_t>(within(random, 2, 8));
  for (auto& node : drawn.nodes) {
    node.object_store = "file:///simulated";
    node.remote_upload_interval_ms = interval_ms;
    node.remote_object_bytes = 64 * limits::kib;
    node.memory_bytes = memory_bytes;
    node.log_retention_check_interval_ms = check_ms;
  }
}

class tier_operator final : public sequential_client {
public:
  tier_operator(const world_parts& world, std::uint64_t seed)
      : sequential_client(world, "tier operator", seed), plan_(*world.drawn.tiering),
        mode_(plan_.starts_late ? tier_mode::off : tier_mode::on) {
    pause();
  }

  void finish() override {
    sequential_client::finish();
    if (is_paused_)
      after(0, [this] { next(); });
  }

private:
  void pause() {
    is_paused_ = true;
    after(finishing_ ? 0 : draw(static_cast<std::int32_t>(world_.drawn.fault_time_ms / 3)), [this] { next(); });
  }

  void next() {
    is_paused_ = false;
    if (auto* doomed = world_.known.find(deleted_topic);
        doomed && doomed->state == topic_state::live && !finishing_ && random_.one_in(2))
      doomed->state = topic_state::leaving;
    if (mode_ != tier_mode::on && (finishing_ || !random_.one_in(3)))
      change(tier_mode::on);
    else if (finishing_)
      stop();
    else if (plan_.disables && random_.one_in(2))
      change(tier_mode::off);
    else if (plan_.stops_copying && random_.one_in(2))
      change(tier_mode::without_copies);
    else
      pause();
  }

  void change(tier_mode mode) {
    mode_ = mode;
    note(mode == tier_mode::on ? "enables tiering" : mode == tier_mode::off ? "disables tiering" : "stops copying");
    for (const auto& where : world_.known.live_places())
      world_.known.facts(where).is_deleted_from |= mode == tier_mode::off;
    configure(0);
  }

  void configure(std::size_t index) {
    constexpr std::int8_t topic_resource = 2;
    const auto& topics = world_.drawn.topics;
    if (index == topics.size() || topics[index].name == deleted_topic)
      return pause();
    wire::incremental_alter_configs_request request;
    request.resources.push_back({topic_resource, topics[index].name, {}});
    for (auto& [key, value] : tier_configs(world_.drawn, mode_))
      request.resources.back().configs.push_back({key, 0, value});
    call<wire::incremental_alter_configs_response>(
        {{topics[index].name, 0}}, request, [](auto& r) { return r.responses.at(0).error_code; },
        [this, index](wire::error_code code, auto& r) {
          if (code != wire::error_code::none)
            return wrong(status() + ": " + r.responses[0].error_message.value_or(""));
          configure(index + 1);
        });
  }

  const tiering_plan& plan_;
  tier_mode mode_;
  bool is_paused_ = false;
};

} // namespace

plan draw_tiering_plan(std::uint64_t seed, std::int64_t fault_time_ms) {
  random_source random{seed ^ 0x71e4};
  auto drawn = draw_untiered_plan(seed, fault_time_ms, random);
  drawn.seed = seed;
  draw_tier_nodes(drawn, random);
  auto& tiering = drawn.tiering.emplace();
  tiering.local_ms = within(random, 0, 3'000);
  for (auto fault : {&tiering_plan::is_slow, &tiering_plan::fails, &tiering_plan::has_outages, &tiering_plan::is_late})
    tiering.*fault = random.one_in(2);
  tiering.starts_late = random.one_in(5);
  tiering.stops_copying = random.one_in(5);
  auto may_lose_records = !drawn.transactions && !drawn.queues;
  tiering.disables = may_lose_records && !drawn.compaction && random.one_in(4);
  drawn.deletions |= tiering.disables;
  if (random.one_in(3))
    drawn.reassignments = drawn.elections = true;
  if (may_lose_records && !tiering.starts_late && random.one_in(3)) {
    drawn.topics.push_back(drawn.topics.front());
    drawn.topics.back().name = deleted_topic;
  }
  auto first_mode = drawn.compaction ? tier_mode::without_copies : tier_mode::off;
  drawn.topic_configs = tier_configs(drawn, tiering.starts_late ? first_mode : tier_mode::on);
  drawn.topic_configs.emplace_back("segment.ms", std::to_string(within(random, 200, 3'000)));
  return drawn;
}

std::unique_ptr<client> make_tier_operator(const world_parts& world, std::uint64_t seed) {
  return std::make_unique<tier_operator>(world, seed);
}

} // namespace troupe::simulation::cluster
