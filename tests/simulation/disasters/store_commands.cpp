#include "tests/simulation/disasters/store_commands.hpp"

#include "cli/restore/restore_command.hpp"
#include "cli/tier/backup_reader.hpp"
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

command_result run_upkeep(driver& runs, site& at, const std::string& name, int (*run)(const command::upkeep&),
                          command::upkeep_arguments arguments = {}) {
  arguments.is_confirmed = true;
  return runs.run_command(at, "tier " + name, [&](const command::streams& to, admin_client& admin) {
    return run({arguments, to, open_bucket(runs, at, cluster_id_of(at)), admin});
  });
}

census own_copies(driver& runs, site& at) {
  census own;
  runs.copies.add_commits(at.drawn.name, at.image(), own);
  runs.copies.add_disks(at.drawn.name, at.present_nodes(), at.image(), own);
  return own;
}

conservation::selection printed_range(const command::json& partition, const command::json& range) {
  const place named{original_of(partition.at("topic").get<std::string>()),
                    partition.at("partition").get<std::int32_t>()};
  return [named, from = range.at("from").get<std::int64_t>(), until = range.at("until").get<std::int64_t>()](
             const place& where, std::int64_t offset) { return where == named && offset >= from && offset < until; };
}

void name_what_is_left(driver& runs, const site& at, const command::json& printed) {
  for (const auto& one : printed.value("partitions", command::json::array())) {
    if (one.at("keeps") != "disks")
      continue;
    if (!one.at("store").is_null()) // that history includes the records that it has deleted
      runs.world.records.leave_in_store(at.drawn.name,
                                        printed_range(one, {{"from", 0}, {"until", one.at("store").at("until")}}));
    for (const auto& lost : one.at("lost")) {
      runs.world.records.name_as_lost(at.drawn.name, printed_range(one, lost));
      runs.world.records.name_gap(at.drawn.name, printed_range(one, lost));
    }
  }
  for (const auto& one : printed.value("other_topics", command::json::array())) {
    const auto left = runs.copies.place_of({topic_id::parse(one.at("id").get<std::string>()).value(), {}});
    if (left && one.at("restored") == false)
      runs.world.records.name_as_lost(at.drawn.name,
                                      [&](const place& where, std::int64_t) { return where.topic == left->topic; });
  }
}

} // namespace

std::string cluster_id_of(const site& one) { return cluster_lineage::parse(one.image().cluster_id()).cluster_id; }

command_result repair_tiers(driver& runs, site& at) { return run_upkeep(runs, at, "repair", command::repair_store); }

command_result attach_tiers(driver& runs, site& at, command::kept_history keep,
                            const std::vector<std::string>& topics) {
  command::upkeep_arguments arguments;
  arguments.topics = topics;
  arguments.keep = keep;
  arguments.is_json = true;
  constexpr std::array words{"", "disks", "store", "additions"};
  return run_upkeep(runs, at, std::string{"attach "} + words.at(static_cast<std::size_t>(keep)),
                    command::attach_to_store, arguments);
}

void choose_history(driver& runs, site& at, command::kept_history keep) {
  const auto own = own_copies(runs, at);
  runs.await("`tier attach`", [&] {
    auto done = attach_tiers(runs, at, keep);
    name_what_is_left(runs, at, done.printed);
    for (const auto& one : done.printed.value("partitions", command::json::array()))
      if (one.at("blocked") == true && keep == command::kept_history::store) // as the command advises
        name_what_is_left(
            runs, at,
            attach_tiers(runs, at, command::kept_history::disks, {one.at("topic").get<std::string>()}).printed);
    return done.problem();
  });
  runs.world.records.name_left_in_store(at.drawn.name, own);
}

void name_late_uploads(driver& runs, const site& at) {
  bucket_view store{runs.world.store.bucket()};
  const command::backup_reader reader{store};
  std::map<place, std::int64_t> ends;
  at.image().for_each_topic([&](const metadata::topic& topic) {
    for (std::int32_t number = 0; std::cmp_less(number, topic.partitions.size()); ++number) {
      const auto folder = tier::partition_folder(cluster_id_of(at), {topic.id, partition_id{number}});
      auto others = reader.head(folder).and_then([&](const auto& state) { return reader.other_heads(folder, state); });
      auto& listed = ends[{original_of(topic.name), number}];
      for (const auto& [writer, end] : others ? command::history_ends_of(*others) : command::history_ends{})
        listed = std::max(listed, end.value());
    }
  });
  runs.world.records.name_late_uploads(at.drawn.name,
                                       [&](const place& where, std::int64_t offset) { return offset < ends[where]; });
}

command_result clean_tiers(driver& runs, site& at) {
  std::set<std::string> known;
  at.image().for_each_topic([&](const metadata::topic& topic) { known.insert(original_of(topic.name)); });
  // The command lists the topics that the cluster does not know.
  runs.world.records.discard(at.drawn.name,
                             [&](const place& where, std::int64_t) { return !known.contains(where.topic); });
  runs.world.records.give_up_other_histories(at.drawn.name, own_copies(runs, at));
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
