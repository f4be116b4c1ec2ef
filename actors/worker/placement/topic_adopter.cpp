#include "actors/worker/placement/topic_adopter.hpp"

#include "actors/supervision/supervisor.hpp"
#include "actors/worker/any_thread/actor_request.hpp"
#include "actors/worker/any_thread/input_progress.hpp"
#include "runtime/metadata/commands.hpp"
#include "runtime/metadata/configs/config_value.hpp"
#include "runtime/wire/alter_configs.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

/// A restore or a link may bring the commits after the topic, so the sweeps repeat, at doubling intervals.
constexpr std::chrono::milliseconds first_adoption_delay{250};
constexpr std::chrono::milliseconds adoption_delay_max{60'000};
constexpr client::request_options owner_request{.timeout_ms = 5'000};

/// A promotion retires the topics of an actor whose former inputs this cluster's actor does not read. That is the same
/// actor all the same if it has taken over the promoted state.
bool follows_promoted_state(const metadata::metadata_image& image, const std::string& actor, const role_topic& topic,
                            const client::offset_map& commits) {
  const auto changelog = find_role_topic(image, actor, metadata::topic_role::changelog);
  const auto owner = metadata::value_or_empty(image.find_topic(topic.id)->configs, metadata::owner_key);
  return topic.source_id && owner == metadata::retired_owner_value(actor, topic.role) && changelog
         && changelog->source_id && commits_refer_to(commits, *changelog);
}

} // namespace

void record_owner(caf::event_based_actor* self, const std::shared_ptr<const cluster_access>& cluster,
                  const std::string& actor, metadata::topic_role role, const std::function<void(bool)>& done) {
  const auto topic = metadata::owned_topic(actor, role);
  wire::incremental_alter_configs_request request{
      {{static_cast<std::int8_t>(metadata::resource_kind::topic), topic, {}}}};
  request.resources[0].configs.push_back({std::string{metadata::owner_key}, 0, metadata::owner_value(actor, role)});
  // The callback keeps the connection open.
  auto on_altered = [cluster, actor, topic, done](const result<wire::incremental_alter_configs_response>& response) {
    const auto is_stored = response && response->responses.size() == 1 && response->responses[0].error_code == 0;
    if (is_stored)
      spdlog::info("actor {}: adopted topic '{}'", actor, topic);
    done(is_stored);
  };
  request_in<wire::incremental_alter_configs_response>(self, *cluster, client::destination::any_broker(), request,
                                                       owner_request, on_altered);
}

void topic_adopter::follow(metadata::image_ptr image, const metadata::metadata_delta& delta) {
  image_ = std::move(image);
  if (image_->level() < metadata::metadata_level::recorded_owners || image_->actors().empty())
    return;
  const auto may_add_topics = delta.everything || delta.cluster || delta.actors || !delta.topics.empty();
  const auto is_due = scheduled_ && *scheduled_ == first_adoption_delay;
  if (may_add_topics && !is_due)
    sweep_after(first_adoption_delay);
}

void topic_adopter::sweep_after(std::chrono::milliseconds delay) {
  scheduled_ = std::make_shared<std::chrono::milliseconds>(delay);
  supervision::run_after(self_, delay, [this, current = std::weak_ptr{scheduled_}] {
    if (!current.expired())
      sweep();
  });
}

void topic_adopter::sweep() {
  const auto last_delay = *scheduled_;
  scheduled_ = nullptr;
  auto has_unowned_topics = false;
  for (const auto& [actor, configs] : image_->actors()) {
    const auto topics = unowned_topics(actor, configs);
    if (topics.empty())
      continue;
    has_unowned_topics = true;
    adopt(actor, topics);
  }
  if (has_unowned_topics)
    sweep_after(std::min(2 * last_delay, adoption_delay_max));
  else
    cluster_ = nullptr;
}

std::vector<role_topic> topic_adopter::unowned_topics(const std::string& actor,
                                                      const metadata::actor_configs& configs) const {
  std::vector<role_topic> topics;
  for (const auto role : metadata::topic_roles) {
    const auto* topic = image_->find_topic(metadata::owned_topic(actor, role));
    if (topic == nullptr || metadata::is_owned(*topic) || topic->is_mirror())
      continue;
    const auto definition = metadata::parse_actor(actor, configs);
    if (definition && !definition->is_queue() && !metadata::names_topic(*definition, topic->name))
      topics.push_back(*find_role_topic(*image_, actor, role));
  }
  return topics;
}

void topic_adopter::adopt(const std::string& actor, const std::vector<role_topic>& topics) {
  if (!cluster_)
    cluster_ = connect_();
  list_commits(
      self_, *cluster_, actor, true,
      [this, actor, topics, cluster = cluster_](const result<client::offset_map>& commits) {
        for (const auto& topic : topics) {
          const auto is_unchanged = image_->find_topic(topic.id) != nullptr;
          if (commits && is_unchanged
              && (commits_refer_to(*commits, topic) || follows_promoted_state(*image_, actor, topic, *commits)))
            record_owner(self_, cluster, actor, topic.role, [](bool) {}); // the next sweep tries again
        }
      });
}

} // namespace troupe::worker
