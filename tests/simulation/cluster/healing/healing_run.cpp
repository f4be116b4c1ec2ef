#include "tests/simulation/cluster/healing/healing_run.hpp"

#include "tests/simulation/cluster/driver.hpp"
#include "tests/simulation/cluster/producer.hpp"
#include "tests/simulation/links/link_checker.hpp"

#include <algorithm>
#include <map>

namespace troupe::simulation::cluster {

namespace {

constexpr std::int64_t forming_max_ms = 60'000;
constexpr std::int64_t warm_up_ms = 5'000;
constexpr std::int64_t probe_interval_ms = 1'000;
/// A client may first wait out its request timeout at a former leader.
constexpr std::int64_t probe_max_ms = 30'000;
constexpr std::int64_t creation_max_ms = 30'000;
constexpr std::int64_t settling_max_ms = 180'000;
/// The cluster counts as settled after this long without a change, and must then stay unchanged for as long again.
constexpr std::int64_t quiet_ms = 12'000;

class healing_run {
public:
  explicit healing_run(const healing_parts& parts) : parts_(parts), world_(parts.world) {
    parts_.turn = [this, turn = parts.turn] {
      auto node = turn();
      after_turn(node);
      return node;
    };
  }

  void run() {
    parts_.run_until("the cluster to form", forming_max_ms, [this] { return missing_topics() + unsettled(); });
    parts_.run_for(warm_up_ms);
    if (world_.report.failed())
      return;
    const auto& names = world_.drawn.lasting_faults;
    if (names.size() > 1 || !world_.drawn.is_calm)
      return endure_together(names);
    endure(*fault_kind(names[0]).make(parts_));
    parts_.run_until("the cluster to settle", settling_max_ms, [this] { return unsettled() + recent_change(); });
    world_.cluster_checks.on(cluster_settled{});
    parts_.run_for(quiet_ms);
  }

private:
  void endure_together(const std::vector<std::string>& names) {
    std::vector<lasting_fault_ptr> all;
    for (const auto& name : names) {
      all.emplace_back(fault_kind(name).make(parts_))->begin();
      lasting_.push_back(all.back().get());
    }
    if (!world_.drawn.is_calm)
      parts_.runs.resume_faults();
    parts_.run_for(world_.drawn.fault_time_ms / 2);
    lasting_.clear();
    world_.report.note("fault: ends");
    for (std::size_t i = 0; i < all.size(); ++i)
      if (is_sickness(names[i]))
        all[i]->end();
    parts_.runs.heal();
    if (is_sickness(names[0]))
      return;
    parts_.run_until("the cluster to react", settling_max_ms, [&] {
      elect_where_all_copies_are_lost();
      return all[0]->missing();
    });
    all[0]->end();
  }

  /// Another fault may have left the lost node as the only complete replica. The controller then advises this.
  void elect_where_all_copies_are_lost() {
    auto is_lost = [this](node_id id) { return parts_.nodes.is_away(place_of_node(parts_.at, id)); };
    admin_client::partitions_by_topic stranded;
    parts_.at.image().for_each_topic([&](const metadata::topic& topic) {
      for (partition_id id{0}; const auto* state = topic.find_partition(id); ++id)
        if (state->leader == metadata::no_leader && state->isr.size() + state->elr.size() == 1
            && world_.known.find(topic.name) && is_lost((state->isr.empty() ? state->elr : state->isr).front()))
          stranded[topic.name].push_back(id);
    });
    if (stranded.empty())
      return;
    census left;
    parts_.runs.copies.add_commits(world_.drawn.name, parts_.at.image(), left);
    parts_.runs.copies.add_disks(world_.drawn.name, parts_.at.present_nodes(), parts_.at.image(), left);
    world_.records.survive(world_.drawn.name, left, [&](const place& where) {
      auto is_stranded = stranded.contains(where.topic)
                         && std::ranges::count(stranded.at(where.topic), partition_id{where.partition}) > 0;
      return is_stranded ? std::optional{operator_choice{}} : std::nullopt;
    });
    world_.report.note("operator: unclean elections");
    parts_.runs.with_admin(parts_.at,
                           [&](admin_client& admin) { static_cast<void>(admin.elect_leaders(stranded, true)); });
  }

  void endure(lasting_fault& fault) {
    world_.cluster_checks.on(fault.begin());
    lasting_ = {&fault};
    next_probe_ms_ = world_.clock.ms();
    auto end_ms = world_.clock.ms() + world_.drawn.fault_time_ms;
    auto await_reaction = [&] {
      parts_.run_until("the cluster to react", fault.reaction_max_ms(), [&] { return fault.missing(); });
    };
    await_reaction();
    parts_.run_for((end_ms - world_.clock.ms()) / 2);
    world_.known.topics().push_back({"new", {}, 3, topic_state::asked_for});
    parts_.run_until("a new topic", creation_max_ms, [this] { return missing_topics(); });
    parts_.run_for(end_ms - world_.clock.ms());
    await_reaction();
    lasting_.clear();
    world_.report.note("fault: ends");
    fault.end();
  }

  void after_turn(std::optional<int> node) {
    for (auto* one : lasting_)
      one->after_turn(node);
    if (node)
      return;
    auto now = world_.clock.ms();
    world_.cluster_checks.on(time_passed{now});
    if (now < next_probe_ms_)
      return;
    next_probe_ms_ = now + probe_interval_ms;
    std::erase_if(parts_.clients, [this](const auto& one) { return is_finished_probe(*one); });
    auto probe = std::make_unique<producer>(world_, next_probe_++, parts_.random.next());
    probe->write_everywhere();
    probes_[probe->name()] = now;
    parts_.clients.push_back(std::move(probe));
  }

  bool is_finished_probe(const client& one) {
    auto found = probes_.find(one.name());
    if (found == probes_.end())
      return false;
    if (one.is_done())
      probes_.erase(found);
    else if (world_.clock.ms() - found->second > probe_max_ms)
      world_.report.fail(outcome::liveness,
                         one.name() + " could not write for " + std::to_string(probe_max_ms) + " ms: " + one.status());
    return one.is_done();
  }

  std::string missing_topics() const {
    std::string text;
    for (const auto& topic : world_.known.topics())
      if (topic.state != topic_state::gone
          && (topic.state != topic_state::live || !parts_.nodes.newest()->find_topic(topic.name)))
        text += " " + topic.name + " does not exist;";
    return text;
  }

  std::string unsettled() const {
    auto text = parts_.nodes.what_is_missing();
    parts_.nodes.newest()->for_each_topic([&](const metadata::topic& topic) {
      for (std::size_t i = 0; i < topic.partitions.size(); ++i)
        if (topic.partitions[i].leader != topic.partitions[i].replicas.front())
          text += " " + topic.name + "-" + std::to_string(i) + " does not have its preferred leader;";
    });
    return text;
  }

  std::string recent_change() {
    std::int64_t changes = 0;
    parts_.nodes.newest()->for_each_topic([&](const metadata::topic& topic) {
      for (const auto& partition : topic.partitions)
        changes += partition.partition_epoch.value();
    });
    auto is_any_sick = false;
    parts_.nodes.newest()->for_each_broker(
        [&](const metadata::broker& one) { is_any_sick |= !one.fenced && one.is_sick(); });
    // The balancer's wait begins only when every broker has recovered.
    if (std::exchange(changes_, changes) != changes || is_any_sick || !parts_.nodes.what_is_missing().empty())
      changed_at_ms_ = world_.clock.ms();
    if (is_any_sick)
      return " a broker is sick;";
    return world_.clock.ms() - changed_at_ms_ < quiet_ms ? " partitions keep changing;" : "";
  }

  healing_parts parts_;
  world_parts world_;
  std::vector<lasting_fault*> lasting_;
  std::map<std::string, std::int64_t> probes_; ///< when each unfinished one began, by name
  int next_probe_ = first_producer(world_.drawn) + 10'000;
  std::int64_t next_probe_ms_ = INT64_MAX;
  std::int64_t changes_ = -1;
  std::int64_t changed_at_ms_ = 0;
};

} // namespace

void run_lasting_faults(driver& runs, site& at) {
  auto turn = [&] {
    auto process = runs.turn();
    return process ? std::optional{*process - at.drawn.first_process} : std::nullopt;
  };
  at.drawn.endures = true;
  runs.heal();
  healing_run{{runs, at, at.parts(), at.faults, at.network, runs.world.blocking, at.controller, at.clients,
               runs.world.random, turn}}
      .run();
}

} // namespace troupe::simulation::cluster
