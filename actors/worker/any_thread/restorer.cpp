#include "actors/worker/any_thread/restorer.hpp"

#include "actors/worker/any_thread/topology_view.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/worker/instance/step_effects.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

/// Divided among the partitions of merged inputs.
constexpr std::size_t merged_fetch_bytes = 4 * limits::mib;

result<void> copy_outcome(const changelog_copy& copy) {
  auto problem = copy.failure();
  return problem ? result<void>{std::unexpected{*problem}} : result<void>{};
}

/// Otherwise a copy that is left on disk could miss a deletion. An actor that asks for such copies does not start then.
bool keeps_deletions_for_copies(const placed_settings& actor) {
  const auto catalog = actor.actors->topics();
  const auto* topic = catalog ? catalog->image->find_topic(metadata::changelog_topic(actor.definition.name)) : nullptr;
  if (topic == nullptr)
    return false;
  const auto options =
      catalog->defaults->resolve(topic->configs, catalog->image->overrides_of(catalog->node), topic->name);
  return options.delete_retention_ms >= 2 * changelog_copy_max_age_ms;
}

} // namespace

client::consumer_options step_consumer_options(client::consumer_options options) {
  options.max_poll_interval_ms = std::chrono::milliseconds{std::chrono::weeks{1}}.count(); // the maximum
  // Records that arrive singly are a batch each, and must still fill the window of prepare() and share commits.
  if (options.max_unanswered_batches == client::consumer_options{}.max_unanswered_batches)
    options.max_unanswered_batches = prepare_window_factor * handler_concurrency_max;
  return options;
}

result<client::consumer_actor> spawn_reader(caf::event_based_actor* self, const cluster_access& cluster,
                                            std::vector<client::assignment> assignments, bool is_merged) {
  auto options = step_consumer_options({.assignments = std::move(assignments)});
  if (is_merged)
    options.max_partition_fetch_bytes =
        std::clamp<std::size_t>(merged_fetch_bytes / options.assignments.size(), 16 * limits::kib, limits::mib);
  options.isolation = client::isolation_level::read_committed;
  options.buffer_memory_bytes = 4 * limits::mib;
  options.max_unanswered_bytes = 2 * limits::mib;
  auto me = [self = self->address()](caf::actor_system&) { return caf::actor_cast<client::batch_handler>(self); };
  return client::spawn_consumer(self->system(), cluster, std::move(options), me);
}

void link_to_reader(caf::event_based_actor* self, const client::consumer_actor& reader) {
  self->link_to(reader);
  self->set_exit_handler([self, address = reader.address()](const caf::exit_msg& exit) {
    if (!exit.reason)
      return;
    self->send_exit(address, exit.reason);
    self->quit(exit.reason);
  });
}

result<client::assignment> restorer::open(restorer* standby) {
  const std::lock_guard lock{mutex_};
  const auto& definition = actor_->definition;
  const auto wall_ms = actor_->wall_ms();
  if (is_taken_)
    return fail(errc::shutting_down, "the instance has taken over");
  copy_ = standby ? standby->take() : nullptr;
  const auto needs_disk = is_on_disk(actor_->stores->of(instance_));
  if (copy_ && (!copy_->is_usable(changelog_, wall_ms) || copy_->is_on_disk() != needs_disk))
    copy_ = nullptr;
  if (!copy_ && needs_disk)
    if (auto opened = open_on_disk(); !opened)
      return fail(std::move(opened));
  if (!copy_)
    copy_ = std::make_unique<changelog_copy>(changelog_, wall_ms);
  client::assignment where{metadata::changelog_topic(definition.name), partition_id{instance_}};
  if (copy_->next() > offset{0})
    where = {where.topic, where.partition, client::start_point::at(copy_->next())};
  return where;
}

result<void> restorer::open_on_disk() {
  const auto& definition = actor_->definition;
  const instance_name name{definition.name, instance_};
  const auto is_automatic = definition.store == metadata::actor_store::automatic;
  if (is_automatic && !keeps_deletions_for_copies(*actor_))
    actor_->backends->remove(name);
  auto opened = changelog_copy::open(actor_->backends, name, changelog_, actor_->wall_ms());
  if (!opened && opened.error() == errc::not_found && is_automatic) {
    spdlog::warn("actor {}: instance {}: store_max_bytes limits its state: {}", definition.name, instance_,
                 opened.error().detail);
    actor_->stores->set(instance_, store_place::only_memory); // for the next start
  }
  if (!opened)
    return fail(std::move(opened));
  copy_ = std::move(*opened);
  if (const auto& why = copy_->discarded_because(); !why.empty())
    spdlog::warn("actor {}: instance {}: reading the whole changelog instead of the local state, because {}",
                 definition.name, instance_, why);
  // Only half of the size, so that a state near the limit does not move back and forth.
  const auto is_small = std::cmp_less_equal(copy_->size_bytes(), definition.store_max_bytes / 2);
  if (is_small && actor_->stores->of(instance_) == store_place::disk_if_large) {
    copy_->discard();
    copy_ = nullptr;
    actor_->stores->set(instance_, store_place::memory);
  }
  return {};
}

result<void> restorer::on_batch(const client::record_batch& records) {
  const std::lock_guard lock{mutex_};
  if (!copy_)
    return {};
  auto applied = copy_->apply(records);
  actor_->stores->note_size(instance_, copy_->size_bytes());
  return applied.and_then([this] { return copy_outcome(*copy_); });
}

result<void> restorer::on_notice(const client::partition_notice& notice) {
  using enum client::partition_notice::kind;
  const std::lock_guard lock{mutex_};
  if (!copy_)
    return {};
  const auto name = client::named_partition{notice.topic, notice.partition}.to_string();
  if (notice.what == stopped)
    return fail(notice.why.code, "cannot read " + name + " at offset " + std::to_string(notice.from.value()) + ": "
                                     + notice.why.message());
  if ((notice.what == reset || notice.what == truncated) && copy_->next() > offset{0}) {
    copy_->discard();
    return fail(errc::offset_out_of_range, name + " no longer has offset " + std::to_string(notice.from.value())
                                               + ": reading it again from its start");
  }
  if (notice.what == end_of_partition)
    copy_->reached_end(actor_->wall_ms());
  return copy_outcome(*copy_);
}

offset restorer::next() const {
  const std::lock_guard lock{mutex_};
  return copy_ ? copy_->next() : offset{0};
}

std::unique_ptr<changelog_copy> restorer::take() {
  const std::lock_guard lock{mutex_};
  is_taken_ = true;
  return std::move(copy_);
}

} // namespace troupe::worker
