#include "tests/simulation/tiering/tiering_workload.hpp"

#include "runtime/wire/alter_configs.hpp"
#include "tests/simulation/transactions/sequential_client.hpp"

namespace troupe::simulation::cluster {

namespace {

enum class tier_mode : std::uint8_t { on, without_copies, off };

config_list tier_configs(const plan& drawn, const topic_wish& topic, tier_mode mode) {
  config_list configs{{"remote.log.copy.disable", mode == tier_mode::without_copies ? "true" : "false"}};
  if (topic.is_compacted || drawn.tiering->only_backs_up)
    return configs;
  configs.insert(configs.end(),
                 {{"remote.storage.enable", mode == tier_mode::off ? "false" : "true"},
                  {"remote.log.delete.on.disable", "true"},
                  {"local.retention.ms", std::to_string(mode == tier_mode::on ? drawn.tiering->local_ms : -2)}});
  return configs;
}

void draw_tier_nodes(plan& drawn, random_source& random) {
  auto interval_ms = between(random, 200, 2'000);
  // An object takes at most 1/64 of the budget, and the download cache holds four of those.
  auto memory_bytes = random.one_in(2) ? between(random, 100'000, 1'000'000) : 0;
  auto check_ms = between(random, 200, 2'000);
  drawn.sizes.tier_page_objects = static_cast<std::size_t>(between(random, 2, 8));
  for (auto& node : drawn.nodes) {
    node.object_store = "file:///simulated";
    node.remote_upload_interval_ms = interval_ms;
    node.remote_object_bytes = 64 * limits::kib;
    node.remote_deletion_delay_ms = drawn.is_operated ? 40'000 : 0;
    node.memory_bytes = memory_bytes;
    node.log_retention_check_interval_ms = check_ms;
  }
}

class tier_operator final : public sequential_client {
public:
  tier_operator(const world_parts& world, std::uint64_t seed)
      : sequential_client(world, "tier operator", seed), plan_(*world.drawn.tiering),
        mode_(plan_.starts_late ? tier_mode::off : tier_mode::on) {
    if (world.drawn.incarnation > 0) // the metadata may be of any earlier mode
      change(tier_mode::on);
    else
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
    world_.known.copies_stopped_until_ms = INT64_MAX;
    note(mode == tier_mode::on ? "enables tiering" : mode == tier_mode::off ? "disables tiering" : "stops copying");
    configure(0);
  }

  void configure(std::size_t index) {
    for (const auto& where : world_.known.live_places()) // at each step, since topics may still be being created
      if (mode_ == tier_mode::off && where.topic != doomed_topic) {
        world_.known.facts(where).is_deleted_from = true;
        world_.records.deleting(world_.drawn.name, where, INT64_MAX, std::nullopt);
      }
    constexpr std::int8_t topic_resource = 2;
    const auto& topics = world_.drawn.topics;
    if (index == topics.size()) {
      for (const auto& where : world_.known.live_places())
        if (mode_ == tier_mode::on && where.topic != doomed_topic)
          world_.records.stop_deleting(where);
      if (mode_ == tier_mode::on)
        world_.known.copies_stopped_until_ms = world_.clock.ms();
      return pause();
    }
    if (topics[index].name == doomed_topic || (mode_ == tier_mode::off && topics[index].used_by != workload::plain))
      return configure(index + 1); // only the plain clients expect a deletion
    wire::incremental_alter_configs_request request;
    request.resources.push_back({topic_resource, topics[index].name, {}});
    for (auto& [key, value] : tier_configs(world_.drawn, topics[index], mode_))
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

void plan_tiering(plan& drawn, random_source& random) {
  draw_tier_nodes(drawn, random);
  auto& tiering = drawn.tiering.emplace();
  tiering.local_ms = between(random, 0, 3'000);
  for (auto fault : {&tiering_plan::is_slow, &tiering_plan::fails, &tiering_plan::has_outages, &tiering_plan::is_late})
    tiering.*fault = random.one_in(2);
  tiering.starts_late = random.one_in(5);
  tiering.stops_copying = random.one_in(5);
  // It has a generator of its own, so that the other runs keep the rest of their plans.
  tiering.only_backs_up = random_source{~drawn.seed}.one_in(3);
  tiering.disables = !drawn.has(feature::compaction) && random.one_in(3) && !tiering.only_backs_up;
  // A full disk can cost a write cache, and a lasting fault may have taken the other replicas.
  tiering.runs_short = !drawn.caching && drawn.lasting_faults.empty() && random.one_in(tiering.disables ? 2 : 4)
                       && !tiering.only_backs_up;
  drawn.full_disks |= tiering.runs_short;
  if (tiering.runs_short && tiering.disables)
    tiering.local_ms = -2; // only a shortage evicts, so replicas have records that the store has too
  if (random.one_in(3))
    drawn.reassignments = drawn.elections = true;
  auto segment_ms = std::to_string(between(random, 200, 3'000));
  for (auto& topic : drawn.topics) {
    auto late_mode = topic.is_compacted || tiering.only_backs_up ? tier_mode::without_copies : tier_mode::off;
    auto starts_late = tiering.starts_late && topic.name != doomed_topic;
    std::ranges::move(tier_configs(drawn, topic, starts_late ? late_mode : tier_mode::on),
                      std::back_inserter(topic.configs));
    topic.configs.emplace_back("segment.ms", segment_ms);
  }
}

std::unique_ptr<client> make_tier_operator(const world_parts& world, std::uint64_t seed) {
  return std::make_unique<tier_operator>(world, seed);
}

} // namespace troupe::simulation::cluster
