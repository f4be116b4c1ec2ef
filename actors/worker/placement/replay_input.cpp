#include "actors/worker/placement/replay_input.hpp"

#include "actors/supervision/supervisor.hpp"
#include "actors/worker/any_thread/actor_request.hpp"
#include "actors/worker/any_thread/actor_topics.hpp"
#include "actors/worker/any_thread/topology_view.hpp"
#include "runtime/metadata/security_types.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/wire/metadata.hpp"

namespace troupe::worker {

namespace {

/// The actor's metadata shows neither a new ACL nor a new owner, so it has to look for them.
constexpr std::chrono::seconds replay_access_interval{5};
/// For a node whose metadata is behind that of the actor's broker.
constexpr std::chrono::milliseconds replay_owner_interval{100};

bool allows_reading(const result<wire::metadata_response>& response) {
  if (!response || response->topics.size() != 1 || response->topics.front().error_code != 0)
    return false;
  const auto operations = response->topics.front().topic_authorized_operations; // negative: no restriction
  return operations < 0 || (operations & 1 << static_cast<int>(metadata::acl_operation::read)) != 0;
}

/// A further partition would start an instance that has no partition in the changelog.
bool exceeds_instances(const placed_settings& actor, const metadata::metadata_image& image,
                       const metadata::topic& replays) {
  auto is_as_wide = [&](const std::string& input) {
    return input != replays.name && partition_count(image, input) >= std::ssize(replays.partitions);
  };
  return !actor.is_singleton() && std::ranges::none_of(actor.definition.inputs, is_as_wide);
}

} // namespace

std::optional<bool> replay_input::is_readable(const metadata::metadata_image& image) {
  const auto& definition = actor_.definition;
  const auto name = metadata::owned_topic(definition.name, metadata::topic_role::replay);
  const auto* visible = image.find_topic(name);
  const auto catalog = actor_.actors ? actor_.actors->topics() : nullptr;
  if (visible == nullptr || !catalog || definition.is_queue() || definition.inputs.empty()
      || (actor_.replay_topic.empty() && metadata::names_topic(definition, name))
      || exceeds_instances(actor_, image, *visible))
    return false;
  if (permitted_ == visible->id)
    return true;
  const auto* recorded = catalog->image->find_topic(name);
  if (recorded == nullptr || recorded->id != visible->id) {
    check_later(replay_owner_interval);
    return false;
  }
  if (!metadata::is_owned(*recorded)) {
    check_later(replay_access_interval);
    return false;
  }
  request_permission(name, visible->id);
  return was_denied_ ? std::optional{false} : std::nullopt;
}

/// An instance that may describe the topic but not read it would fail, together with its other inputs.
void replay_input::request_permission(const std::string& topic, topic_id id) {
  if (std::exchange(is_waiting_, true))
    return;
  wire::metadata_request request{
      .topics = {}, .allow_auto_topic_creation = false, .include_topic_authorized_operations = true};
  request.topics.emplace().emplace_back().name = topic;
  auto on_response = [this, id](const result<wire::metadata_response>& response) {
    is_waiting_ = false;
    was_denied_ = !allows_reading(response);
    if (was_denied_)
      check_later(replay_access_interval);
    else
      permitted_ = id;
    check_again_();
  };
  request_in<wire::metadata_response>(self_, *actor_.cluster, client::destination::any_broker(), std::move(request), {},
                                      on_response);
}

void replay_input::check_later(std::chrono::milliseconds delay) {
  if (std::exchange(is_waiting_, true))
    return;
  supervision::run_after(self_, delay, [this] {
    is_waiting_ = false;
    check_again_();
  });
}

} // namespace troupe::worker
