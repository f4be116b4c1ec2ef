#include "actors/worker/placement/topic_setup.hpp"

#include "actors/worker/any_thread/input_progress.hpp"
#include "actors/worker/any_thread/topology_view.hpp"
#include "actors/worker/placement/required_configs.hpp"
#include "runtime/client/broker_errors.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/wire/error_code.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

constexpr std::chrono::milliseconds changelog_retry_time{500};
constexpr std::chrono::milliseconds configs_retry_time{50};
/// An obstacle that lasts this long is logged; it ends a client's job that has not started yet.
constexpr std::chrono::seconds obstacle_patience{10};
/// Obstacles that last this long are a problem, whatever they are. A failover or a start of the cluster is shorter.
constexpr std::chrono::seconds lasting_obstacle_time{30};
/// Creating both topics takes fewer attempts, unless the ACLs hide one of them or this node's metadata is stale.
constexpr int unseen_creations_max = 30;

} // namespace

void topic_setup::follow(metadata::image_ptr image) {
  image_ = std::move(image);
  check();
}

void topic_setup::check() {
  if (!follow_replay_topic())
    return;
  adopt_repartition_topic();
  if (!claims_.check(image_)) { // first, so that nothing grows or configures a topic that is not the actor's
    has_topics_ = false;
    if (claims_.obstacle() != errc::none)
      show_obstacle(claims_.obstacle());
    return owner_.checked();
  }
  auto missing = missing_changelog(actor_, *image_);
  must_rescale_ = actor_.is_keyed() && !missing && missing.error() == errc::invalid_partitions;
  if (has_topics_ && !missing && missing.error() == errc::unknown_topic_or_partition)
    spdlog::warn("actor {}: a topic that it uses is gone: {}", actor_.definition.name, missing.error().detail);
  if (configured_for_ && !configured_for_->is_zero() && *configured_for_ != changelog_id())
    deleted_changelog_ = *configured_for_;
  has_topics_ = missing && !*missing && configured_for_ == changelog_id();
  has_shared_settings_ |= has_topics_;
  if (has_topics_)
    unseen_creations_ = 0;
  if (has_topics_ && !owner_.is_finishing())
    tables_.follow(*image_);
  if (!missing || has_topics_)
    show_obstacle(missing ? tables_.obstacle() : missing.error());
  else if (!*missing)
    check_configs();
  else if ((*missing)->exists && !(*missing)->is_repartition && actor_.has_stores_by_partition())
    grow_unless_it_has_state(**missing);
  else
    create_topic(**missing);
  owner_.checked();
}

/// For a type whose keys have no homes, only a topic that a rescale has created counts, and not one of that name.
bool topic_setup::may_forward() const {
  if (actor_.is_keyed())
    return true;
  const auto catalog = actor_.actors && actor_.has_stores_by_partition() ? actor_.actors->topics() : nullptr;
  const auto* topic =
      catalog ? catalog->image->find_topic(metadata::repartition_topic(actor_.definition.name)) : nullptr;
  return topic != nullptr && metadata::is_owned(*topic);
}

void topic_setup::adopt_repartition_topic() {
  const auto topic = metadata::repartition_topic(actor_.definition.name);
  if (!may_forward() || actor_.is_singleton() || actor_.has_repartition_topic() || partition_count(*image_, topic) == 0
      || names_repartition_topic(actor_.definition))
    return;
  if (has_shared_settings_)
    return owner_.fail({errc::busy, "it restarts to read topic '" + topic + "'"});
  actor_.forwards = true;
  actor_.definition.inputs.push_back(topic);
  is_creating_ = false;
}

/// New instances would start the state of their keys from nothing. Many types that may have stores use none.
void topic_setup::grow_unless_it_has_state(const changelog_shape& shape) {
  const auto& name = actor_.definition.name;
  const auto changelog = changelog_id();
  if (examined_changelog_ && examined_changelog_->first == changelog) {
    must_rescale_ = examined_changelog_->second;
    if (must_rescale_)
      return show_obstacle(rescale_needed(actor_, shape.partitions));
    examined_changelog_.reset(); // it may have state by the next time
    return create_topic(shape);
  }
  if (is_creating_ || std::exchange(is_examining_, true))
    return;
  end_query query;
  for (std::int32_t number = 0; number < partition_count(*image_, metadata::changelog_topic(name)); ++number)
    query.partitions.insert({metadata::changelog_topic(name), partition_id{number}});
  auto examine = [this, changelog, count = query.partitions.size()](const partition_offsets& ends) {
    const auto has_records = std::ranges::any_of(ends, [](const auto& one) { return one.second > offset{0}; });
    const auto is_known = has_records || ends.size() == count;
    if (is_known)
      examined_changelog_ = {changelog, has_records};
    supervision::run_after(self_, is_known ? std::chrono::milliseconds{0} : changelog_retry_time, [this] {
      is_examining_ = false;
      check();
    });
  };
  list_ends(self_, *actor_.cluster, *image_, query, examine);
}

void topic_setup::create_topic(changelog_shape shape) {
  if (std::exchange(is_creating_, true))
    return;
  shape.is_repartition |= should_start_forwarding(actor_, shape);
  create_changelog(self_, actor_, shape, [this, shape](const std::string& why) {
    if (shape.is_repartition && why.find(wire::name(wire::error_code::topic_authorization_failed)) != std::string::npos)
      show_obstacle({errc::permission_denied,
                     why
                         + "; to keep one state for each key, its principal needs Create, Read, Write and Delete on "
                           "that topic: add the ACL, or set grant_acls"});
    else if (why.empty() && !has_topics_ && ++unseen_creations_ > unseen_creations_max)
      show_obstacle(
          {errc::unknown_topic_or_partition,
           "it has created its changelog or repartition topic, but cannot see it: it needs Read on that topic"});
    else if (!has_topics_ && !is_configuring_)
      show_obstacle({errc::invalid_config, why});
    supervision::run_after(self_, changelog_retry_time, [this] {
      is_creating_ = false;
      check();
    });
  });
}

/// False while the actor must not start, because it is not yet known whether it reads the topic.
bool topic_setup::follow_replay_topic() {
  const auto is_readable = replays_.is_readable(*image_);
  if (!is_readable)
    return has_shared_settings_;
  const auto is_read = !actor_.replay_topic.empty();
  if (*is_readable == is_read)
    return true;
  const auto topic = metadata::owned_topic(actor_.definition.name, metadata::topic_role::replay);
  auto& inputs = actor_.definition.inputs;
  if (has_shared_settings_) {
    owner_.fail(
        {errc::busy, "it restarts to " + std::string{is_read ? "stop reading" : "read"} + " topic '" + topic + "'"});
  } else if (is_read) {
    std::erase(inputs, topic);
    actor_.replay_topic.clear();
  } else {
    inputs.insert(actor_.has_repartition_topic() ? inputs.end() - 1 : inputs.end(), topic);
    actor_.replay_topic = topic;
  }
  return true;
}

std::int32_t topic_setup::homes() const {
  return actor_.is_keyed() ? partition_count(*image_, metadata::changelog_topic(actor_.definition.name)) : 0;
}

bool topic_setup::can_start() const { return has_topics_ && tables_.obstacle() == errc::none; }

void topic_setup::check_configs() {
  if (std::exchange(is_configuring_, true))
    return;
  require_configs(self_, actor_, *image_, [this, changelog = changelog_id()](const error& what) {
    auto again = [this] {
      is_configuring_ = false;
      check();
    };
    if (what == errc::none) {
      configured_for_ = changelog;
      return again();
    }
    auto is_transient = client::is_transient(what.code);
    if (!is_transient && !actor_.node)
      return owner_.fail(what);
    show_obstacle(what);
    if (what == errc::invalid_config && obstacle_) // only an operator changes the topic's configs
      obstacle_->update([](instance_status& status) { status.needs_operator = true; });
    supervision::run_after(self_, is_transient ? configs_retry_time : changelog_retry_time, again);
  });
}

void topic_setup::show_obstacle(const error& what) {
  if (what.detail == (obstacle_ ? obstacle_->get().last_error : ""))
    return;
  obstacle_ = nullptr;
  const auto is_loading_table = has_topics_ && what == errc::busy; // a large one takes its time
  time_obstacles(!what.detail.empty() && !is_loading_table);
  if (what.detail.empty())
    return;
  const auto is_known_to_last = what == errc::unknown_topic_or_partition || what == errc::invalid_partitions
                                || what == errc::permission_denied || what == errc::no_space || what == errc::in_use;
  obstacle_ = actor_.statuses->add({.actor = actor_.definition.name,
                                    .last_error = what.detail,
                                    .needs_operator = is_known_to_last || (is_lasting_ && *is_lasting_)});
  supervision::run_after(self_, obstacle_patience, [this, what, shown = std::weak_ptr{obstacle_}] {
    if (shown.expired() || (has_topics_ && what == errc::busy)) // a large table takes its time
      return;
    if (actor_.node || owner_.has_joined())
      spdlog::warn("actor {}: waiting to start: {}", actor_.definition.name, what.detail);
    else
      owner_.fail(what);
  });
}

void topic_setup::time_obstacles(bool is_obstructed) {
  if (!is_obstructed)
    is_lasting_ = nullptr;
  if (!is_obstructed || is_lasting_)
    return;
  is_lasting_ = std::make_shared<bool>(false);
  supervision::run_after(self_, lasting_obstacle_time, [this, same_obstacles = std::weak_ptr{is_lasting_}] {
    if (same_obstacles.expired())
      return;
    *is_lasting_ = true;
    obstacle_->update([](instance_status& status) { status.needs_operator = true; });
  });
}

topic_id topic_setup::changelog_id() const {
  const auto* topic =
      actor_.has_changelog() ? image_->find_topic(metadata::changelog_topic(actor_.definition.name)) : nullptr;
  return topic ? topic->id : topic_id{};
}

} // namespace troupe::worker
