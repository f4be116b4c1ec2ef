#include "tests/simulation/disasters/store_commands.hpp"

#include "cli/restore/restore_command.hpp"
#include "cli/tier/upkeep_commands.hpp"
#include "runtime/base/cluster_lineage.hpp"

namespace troupe::simulation::cluster {

namespace {

/// Answers at once and without faults, since commands block on their requests. Several threads may read it.
class bucket_view final : public objects::object_store {
public:
  explicit bucket_view(objects::simulated_bucket& bucket) : bucket_(bucket) {}

  void put(std::string key, std::vector<bytes> content, objects::completion<void> done) override {
    std::string joined;
    for (const auto& part : content)
      joined += part.view();
    bucket_.store(key, bytes::copy_of(joined));
    done({});
  }

  void remove(std::vector<std::string> keys, objects::completion<void> done) override {
    for (const auto& key : keys)
      bucket_.erase(key);
    done({});
  }

  void get(std::string key, std::optional<objects::byte_range> range, objects::completion<bytes> done) override {
    auto found = bucket_.objects().find(key);
    if (found == bucket_.objects().end())
      return done(fail(errc::not_found, key));
    auto content = found->second.view();
    done(bytes::copy_of(range ? content.substr(range->position, range->size_bytes) : content));
  }

  void list(std::string folder, objects::completion<std::vector<objects::listed_object>> done) override {
    std::vector<objects::listed_object> found;
    for (const auto& [key, content] : bucket_.objects())
      if (key.starts_with(folder))
        found.push_back({key, content.size()});
    done(std::move(found));
  }

  void list_folders(std::string folder, objects::completion<std::vector<std::string>> done) override {
    std::set<std::string> names;
    for (const auto& [key, content] : bucket_.objects())
      if (auto slash = key.find('/', folder.size()); key.starts_with(folder) && slash != std::string::npos)
        names.insert(key.substr(folder.size(), slash - folder.size()));
    done(std::vector<std::string>{names.begin(), names.end()});
  }

private:
  objects::simulated_bucket& bucket_;
};

command::opened_store open_bucket(driver& runs, const site& at, std::string cluster_id) {
  return {std::make_shared<bucket_view>(runs.world.store.bucket()), at.drawn.nodes.front().object_store,
          std::move(cluster_id)};
}

command_result run_restore(driver& runs, site& into, const std::string& source_id,
                           const command::restore_choices& choices) {
  command::restore_arguments arguments;
  arguments.choices = choices;
  arguments.stall_timeout_ms = 10'000;
  arguments.is_confirmed = arguments.is_json = true;
  return runs.run_command(into, "restore " + choices.new_name, [&](const command::streams& to, admin_client& admin) {
    return command::restore_from_store(arguments, to, open_bucket(runs, into, source_id), admin);
  });
}

bool needs_repair(const command::json& printed) {
  return printed.contains("topics") && std::ranges::any_of(printed.at("topics"), [](const auto& topic) {
           return std::ranges::any_of(topic.at("partitions"),
                                      [](const auto& one) { return one.at("needs_repair") == true; });
         });
}

command_result restore_skipping_damage(driver& runs, site& into, const std::string& source_id,
                                       command::restore_choices choices) {
  auto done = run_restore(runs, into, source_id, choices);
  choices.skips_damaged = done.printed.is_object() && done.printed.value("damaged", false);
  if (done.code != 0 && choices.skips_damaged)
    done = run_restore(runs, into, source_id, choices);
  if (needs_repair(done.printed))
    runs.await("the repair of a restored topic", [&] { return repair_tiers(runs, into).problem(); });
  return done;
}

command_result run_upkeep(driver& runs, site& at, const std::string& name, int (*run)(const command::upkeep&)) {
  command::upkeep_arguments arguments;
  arguments.is_confirmed = true;
  return runs.run_command(at, "tier " + name, [&](const command::streams& to, admin_client& admin) {
    return run({arguments, to, open_bucket(runs, at, cluster_id_of(at)), admin});
  });
}

} // namespace

std::string cluster_id_of(const site& one) { return cluster_lineage::parse(one.image().cluster_id()).cluster_id; }

command_result repair_tiers(driver& runs, site& at) { return run_upkeep(runs, at, "repair", command::repair_store); }

void give_up_other_histories(driver& runs, site& at) {
  census own;
  runs.copies.add_commits(at.drawn.name, at.image(), own);
  runs.copies.add_disks(at.drawn.name, at.present_nodes(), at.image(), own);
  runs.world.records.give_up_other_histories(at.drawn.name, own);
}

command_result clean_tiers(driver& runs, site& at) {
  std::set<std::string> known;
  at.image().for_each_topic([&](const metadata::topic& topic) { known.insert(original_of(topic.name)); });
  // The command lists the topics that the cluster does not know.
  runs.world.records.discard(at.drawn.name,
                             [&](const place& where, std::int64_t) { return !known.contains(where.topic); });
  give_up_other_histories(runs, at);
  auto done = run_upkeep(runs, at, "clean", command::clean_store);
  if (done.errors.find("troupe tier repair") != std::string::npos)
    repair_tiers(runs, at);
  return done;
}

command_result restore_cluster(driver& runs, site& into, const std::string& source_id) {
  return restore_skipping_damage(runs, into, source_id, {});
}

command_result restore_topic(driver& runs, site& at, const std::string& topic, const std::string& new_name) {
  return restore_skipping_damage(runs, at, cluster_id_of(at), {{topic}, new_name});
}

} // namespace troupe::simulation::cluster
