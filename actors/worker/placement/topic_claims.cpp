#include "actors/worker/placement/topic_claims.hpp"

#include "actors/supervision/supervisor.hpp"
#include "actors/worker/any_thread/input_progress.hpp"
#include "actors/worker/any_thread/topology_view.hpp"
#include "actors/worker/placement/required_configs.hpp"
#include "actors/worker/placement/topic_adopter.hpp"
#include "runtime/metadata/declarations.hpp"
#include "runtime/metadata/link_state.hpp"

namespace troupe::worker {

namespace {

constexpr std::chrono::milliseconds quick_claim_retry_time{100};
constexpr std::chrono::milliseconds claim_retry_time{1'000};
/// These are not reported: a new topic may have no leader yet, and its first records precede their commit.
constexpr int quick_claim_retries = 10;

bool can_record_owners(const metadata::metadata_image& image) {
  return image.level() >= metadata::metadata_level::recorded_owners;
}

/// Empty if there is none, and in a job.
std::string claimant_in(const metadata::image_ptr& image, const std::string& actor, const role_topic& topic) {
  if (!image)
    return {};
  auto files_of = [&](std::string_view kind, const std::string& name) {
    const auto* owners = image->declarations().find(metadata::declared_entry(kind, name));
    return owners != nullptr ? *owners : metadata::owner_set{};
  };
  metadata::topic_users users{.files_of_actor = files_of("actor", actor),
                              .files_of_topic = files_of("topic", topic.name)};
  for (const auto& [name, configs] : image->actors())
    if (auto other = metadata::parse_actor(name, configs))
      users.actors.push_back(std::move(*other));
  return metadata::find_claimant(actor, topic.role, users).value_or("");
}

} // namespace

bool topic_claims::check(const metadata::image_ptr& image) {
  image_ = image;
  const auto may_start = (!actor_.has_changelog() || may_use(metadata::topic_role::changelog))
                         && (!actor_.has_repartition_topic() || may_use(metadata::topic_role::repartition));
  if (!may_start)
    return false;
  obstacle_ = {};
  failures_ = 0;
  record_used_topics();
  return true;
}

/// Null in a job.
metadata::image_ptr topic_claims::node_image() const {
  const auto catalog = actor_.actors ? actor_.actors->topics() : nullptr;
  return catalog ? catalog->image : nullptr;
}

bool topic_claims::may_use(metadata::topic_role role) {
  const auto topic = find_role_topic(*image_, actor_.definition.name, role);
  if (!topic || (usable_.contains(role) && usable_.at(role) == topic->id))
    return true;
  const auto of_node = node_image();
  const auto* stored = of_node ? of_node->find_topic(topic->id) : nullptr;
  if (stored != nullptr && metadata::is_owned(*stored)) {
    usable_[role] = topic->id;
    return true;
  }
  if (std::exchange(is_checking_, true))
    return false;
  if (!of_node)
    read_owner(*topic);
  else if (stored == nullptr)
    retry({errc::busy, "this node has no metadata of topic '" + topic->name + "' yet"});
  else if (stored->is_mirror())
    retry({errc::busy, "topic '" + topic->name + "' is a read-only mirror of link " + stored->mirror->link});
  else
    read_ends(*find_role_topic(*of_node, actor_.definition.name, role));
  return false;
}

/// A job that may not describe the configs relies on its commits.
void topic_claims::read_owner(const role_topic& topic) {
  read_topic_config(self_, actor_, topic.name, metadata::owner_key, [this, topic](const std::string& owner) {
    if (metadata::is_current_owner(owner))
      accept(topic);
    else
      read_ends(topic);
  });
}

void topic_claims::read_ends(const role_topic& topic) {
  const auto partitions = all_partitions_of(*image_, std::span{&topic.name, 1});
  list_ends(
      self_, *actor_.cluster, *image_, {partitions},
      [this, topic, count = partitions.size()](const partition_offsets& ends) {
        const auto has_records = std::ranges::any_of(ends, [](const auto& end) { return end.second > offset{0}; });
        if (!has_records && ends.size() == count && claimant_in(node_image(), actor_.definition.name, topic).empty())
          take(topic);
        else
          read_commits(topic, has_records);
      });
}

/// Without `has_records`, a partition has not responded, or the topic is claimed by another actor or file.
void topic_claims::read_commits(const role_topic& topic, bool has_records) {
  const auto& name = actor_.definition.name;
  list_commits(self_, *actor_.cluster, name, true, [this, name, topic, has_records](const auto& commits) {
    if (!commits)
      return retry({commits.error().code, "cannot check the owner of topic '" + topic.name + "': group '" + name
                                              + "': " + commits.error().message()});
    if (commits_refer_to(*commits, topic) || has_forwarding_offset(*commits, topic))
      return take(topic);
    // Until the upgrade is finalized, an actor that has run keeps its topics, also after a reset of its offsets.
    if (const auto of_node = node_image(); of_node && !can_record_owners(*of_node) && !commits->empty())
      return accept(topic);
    if (has_records)
      return retry(metadata::unowned_topic_error(name, topic.role));
    if (const auto claimant = claimant_in(node_image(), name, topic); !claimant.empty())
      return retry(
          {errc::in_use, "topic '" + topic.name + "' is used by " + claimant + ", and does not belong to actor '" + name
                             + "': give the actor another name, or hand the topic over with `troupe actor adopt " + name
                             + " " + topic.name + "`"});
    retry({errc::busy, "cannot list the offsets of topic '" + topic.name + "'"});
  });
}

/// The actor also runs if the owner cannot be recorded. Its commits then refer to the topic.
void topic_claims::take(const role_topic& topic) {
  const auto of_node = node_image();
  if (of_node && !can_record_owners(*of_node))
    return accept(topic);
  record_owner(self_, actor_.connect_as_node ? actor_.connect_as_node() : actor_.cluster, actor_.definition.name,
               topic.role, [this, topic](bool) { accept(topic); });
}

void topic_claims::accept(const role_topic& topic) {
  usable_[topic.role] = topic.id;
  is_checking_ = false;
  failures_ = 0;
  obstacle_ = {};
  on_change_();
}

void topic_claims::retry(const error& why) {
  const auto is_lasting = ++failures_ > quick_claim_retries;
  // An obstacle ends a job, which should wait for a slow coordinator or leader.
  const auto is_final = why == errc::in_use || why == errc::permission_denied;
  if (is_lasting && (actor_.node || is_final))
    obstacle_ = why;
  supervision::run_after(self_, is_lasting ? claim_retry_time : quick_claim_retry_time, [this] {
    is_checking_ = false;
    on_change_();
  });
}

bool topic_claims::has_running_instance() const {
  return std::ranges::any_of(actor_.statuses->list(), [this](const instance_status& one) {
    return one.actor == actor_.definition.name && one.state == instance_state::running;
  });
}

/// An idle actor that runs while the upgrade is finalized may have no commit that refers to its topics, and must be
/// able to restart. The finalization does not change a client's metadata, so this polls until the owners are recorded.
void topic_claims::record_used_topics() {
  const auto of_node = node_image();
  if (!of_node || is_recording_)
    return;
  for (const auto& [role, id] : usable_) {
    const auto* stored = of_node->find_topic(id);
    if (stored == nullptr || metadata::is_owned(*stored) || stored->is_mirror())
      continue;
    is_recording_ = true;
    if (can_record_owners(*of_node) && actor_.connect_as_node && has_running_instance())
      record_owner(self_, actor_.connect_as_node(), actor_.definition.name, role, [](bool) {});
  }
  if (is_recording_)
    supervision::run_after(self_, claim_retry_time, [this] {
      is_recording_ = false;
      record_used_topics();
    });
}

} // namespace troupe::worker
