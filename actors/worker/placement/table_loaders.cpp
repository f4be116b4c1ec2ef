#include "actors/worker/placement/table_loaders.hpp"

#include "actors/supervision/tree.hpp"
#include "actors/worker/any_thread/restorer.hpp"
#include "actors/worker/any_thread/state_actor.hpp"
#include "actors/worker/any_thread/topology_view.hpp"
#include "runtime/metadata/configs/config_value.hpp"

namespace troupe::worker {

namespace {

struct table_loader_settings {
  std::shared_ptr<const cluster_access> cluster;
  std::shared_ptr<shared_table> table;
  std::size_t partitions = 0;
  caf::actor parent;
};

class table_loader {
public:
  static constexpr const char* name = "actor_table";

  table_loader(caf::event_based_actor* self, table_loader_settings settings)
      : self_(self), settings_(std::move(settings)) {}

  caf::behavior start() {
    std::vector<client::assignment> assignments;
    for (std::size_t i = 0; i < settings_.partitions; ++i) {
      const partition_id partition{static_cast<std::int32_t>(i)};
      auto& one = assignments.emplace_back(client::assignment{settings_.table->topic(), partition});
      if (auto next = settings_.table->next(partition))
        one = {one.topic, partition, client::start_point::at(*next)};
      unread_.insert(partition);
    }
    if (auto reader = spawn_reader(self_, *settings_.cluster, std::move(assignments)))
      link_to_reader(self_, *reader);
    else
      give_up(reader.error());
    return {
        [this](const client::handed_batch& batch) {
          if (auto applied = settings_.table->apply(batch.records))
            self_->send(batch.from, client::batch_done{batch.id});
          else // a restart would not help, so it only stops reading
            report(applied.error());
        },
        [this](const client::partition_notice& notice) { on_notice(notice); },
    };
  }

private:
  void on_notice(const client::partition_notice& notice) {
    using enum client::partition_notice::kind;
    if (notice.what == end_of_partition)
      settings_.table->note_end(notice.partition, notice.next);
    if (notice.what == stopped)
      give_up({notice.why.code, "cannot read table '" + notice.topic + "': " + notice.why.message()});
    else if (notice.what == end_of_partition && unread_.erase(notice.partition) > 0 && unread_.empty())
      on_loaded();
  }

  void on_loaded() {
    settings_.table->note_loaded();
    report(settings_.table->get({}).transform([](auto&&) {}));
  }

  void report(const error& what) { self_->send(settings_.parent, table_loaded{settings_.table, what}); }
  void report(const result<void>& outcome) { report(outcome ? error{} : outcome.error()); }

  void give_up(const error& what) {
    report(what);
    self_->quit(caf::make_error(caf::sec::runtime_error, what.detail));
  }

  caf::event_based_actor* self_;
  table_loader_settings settings_;
  std::set<partition_id> unread_;
};

} // namespace

void table_loaders::follow(const metadata::metadata_image& image) {
  const auto& definition = actor_->definition;
  const auto is_compacted = [&](const std::string& name) {
    if (const auto catalog = actor_->actors ? actor_->actors->topics() : nullptr)
      return catalog->likely_limits_of(name).needs_key;
    return metadata::value_or_empty(image.find_topic(name)->configs, "cleanup.policy").contains("compact");
  };
  for (const auto& name : definition.tables) {
    const auto& topic = *image.find_topic(name);
    auto& one = loaders_[name];
    if (one.table && one.topic == topic.id && one.partitions == topic.partitions.size())
      continue;
    if (one.table)
      children_.remove(one.id);
    if (!one.table || one.topic != topic.id)
      one = {.topic = topic.id,
             .table = std::make_shared<shared_table>(name, static_cast<std::size_t>(definition.table_max_bytes),
                                                     is_compacted(name)),
             .obstacle = {errc::busy, "reading table '" + name + "'"}};
    one.partitions = topic.partitions.size();
    auto spawn = [this, &one]() -> result<caf::actor> {
      return spawn_state<table_loader>(
          self_->system(), table_loader_settings{actor_->cluster, one.table, one.partitions, caf::actor{self_}});
    };
    one.id = children_.add(supervision::tree::actor_table, {definition.name + "-" + name, spawn});
  }
}

void table_loaders::on(const table_loaded& notice) {
  if (auto& one = loaders_.at(notice.table->topic()); one.table == notice.table)
    one.obstacle = notice.what;
}

error table_loaders::obstacle() const {
  error found;
  for (const auto& [name, one] : loaders_)
    if (one.obstacle != errc::none && (found == errc::none || found == errc::busy))
      found = one.obstacle;
  return found;
}

shared_tables table_loaders::tables() const {
  shared_tables all;
  for (const auto& [name, one] : loaders_)
    all.push_back(one.table);
  return all;
}

} // namespace troupe::worker
