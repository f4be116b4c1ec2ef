#include "actors/http_listener/stream_sources.hpp"

#include <algorithm>

namespace troupe::http_listener {

namespace {

bool has_topic_of(const metadata::metadata_image& image, const stream_source& source) {
  const auto* topic = image.find_topic(source.name);
  return topic != nullptr && topic->id == source.topic;
}

} // namespace

std::string stream_sources::owner_of(const metadata::metadata_image& image, const security::principal& user) const {
  const auto may_depend_on_address = security_.acls() == nullptr && image.security().acl_count() > 0;
  return user.name + '\0' + user.alias + '\0' + (may_depend_on_address ? user.host : "");
}

bool stream_sources::may_read(const metadata::metadata_image& image, const security::principal& user,
                              const std::string& topic) const {
  auto is_permitted = [&](metadata::acl_operation operation) {
    return security_.authorize(image.security(), user, operation, metadata::acl_resource::topic, topic);
  };
  return is_permitted(metadata::acl_operation::read) && is_permitted(metadata::acl_operation::describe);
}

std::shared_ptr<stream_source> stream_sources::of(const metadata::metadata_image& image, const metadata::topic& topic,
                                                  const security::principal& user) {
  auto owner = owner_of(image, user);
  auto& known = sources_[{topic.id, owner}];
  auto source = known.lock();
  if (!source)
    source = std::make_shared<stream_source>(stream_source{++last_id_, topic.name, topic.id, std::move(owner), user});
  known = source;
  return renew(image, *source, user) ? source : nullptr;
}

bool stream_sources::renew(const metadata::metadata_image& image, stream_source& source,
                           const security::principal& user) {
  if (source.clients && serves(image, source, source.user) && may_read(image, source.user, source.name))
    return true;
  // Without its address if possible, so that one user has the same clients for all topics.
  auto reader = user;
  reader.host = any_address;
  const auto can_tell = security_.acls() != nullptr || image.security().acl_count() == 0;
  if (!can_tell || !may_read(image, reader, source.name))
    reader = user;
  auto clients = clients_.of(reader);
  if (!clients)
    return false;
  if (source.clients)
    renewed_.push_back(source.id);
  source.clients = std::move(clients);
  source.user = std::move(reader);
  return true;
}

bool stream_sources::serves(const metadata::metadata_image& image, const stream_source& source,
                            const security::principal& user) const {
  return has_topic_of(image, source) && owner_of(image, user) == source.owner;
}

bool stream_sources::has_lost_topic(const metadata::metadata_image& image) const {
  return std::ranges::any_of(sources_, [&](const auto& entry) {
    const auto source = entry.second.lock();
    return source && !has_topic_of(image, *source);
  });
}

void stream_sources::tick() {
  std::erase_if(sources_, [](const auto& entry) { return entry.second.expired(); });
  clients_.tick();
}

} // namespace troupe::http_listener
