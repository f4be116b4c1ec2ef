#include "actors/worker/placement/failed_topic.hpp"

#include "actors/worker/any_thread/actor_topics.hpp"
#include "actors/worker/any_thread/topology_view.hpp"

namespace troupe::worker {

failed_topic::failed_topic(caf::event_based_actor* self, const placed_settings& actor)
    : self_(self), actor_(actor), access_(std::make_shared<failed_topic_access>([address = self->address()] {
        caf::anon_send(caf::actor_cast<caf::actor>(address), caf::open_atom_v);
      })) {}

void failed_topic::open(const metadata::metadata_image& image) {
  const auto& definition = actor_.definition;
  if (metadata::names_topic(definition, metadata::letter_topic(definition)))
    return access_->set("the actor's definition has another use for that topic");
  if (claim())
    return;
  const auto* model =
      image.find_topic(actor_.has_changelog() ? metadata::changelog_topic(definition.name) : definition.inputs.front());
  if (model == nullptr || model->partitions.empty())
    return access_->set(failed_topic_access::being_created);
  const auto replicas = static_cast<std::int16_t>(model->partitions.front().replication_factor());
  create_failed_topic(self_, actor_, replicas, [this](const std::string& why) {
    if (!why.empty())
      access_->set("it cannot be created: " + why);
    else if (!actor_.node) // its cluster may record no owners, so a job takes any topic of that name
      access_->set(std::nullopt);
    else if (!claim())
      access_->set(failed_topic_access::being_created);
  });
}

bool failed_topic::claim() {
  const auto catalog = actor_.actors ? actor_.actors->topics() : nullptr;
  if (!catalog || catalog->image->find_topic(metadata::letter_topic(actor_.definition)) == nullptr)
    return false;
  if (claims_.check(catalog->image, metadata::topic_role::failed))
    access_->set(std::nullopt);
  else
    access_->set(claims_.obstacle() == errc::none ? failed_topic_access::being_created : claims_.obstacle().detail);
  return true;
}

} // namespace troupe::worker
