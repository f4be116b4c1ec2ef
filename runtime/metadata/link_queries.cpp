#include "runtime/metadata/link_queries.hpp"

#include "runtime/base/crc32c.hpp"
#include "runtime/metadata/link_state.hpp"
#include "runtime/metadata/security_image.hpp"

#include <algorithm>

namespace troupe::metadata {

std::vector<topic_ptr> topics_of_link(const metadata_image& image, std::string_view link) {
  std::vector<topic_ptr> topics;
  image.for_each_topic([&](const topic& t) {
    if (t.mirror && t.mirror->link == link)
      topics.push_back(image.share_topic(t.id));
  });
  return topics;
}

node_id coordinator_of_link(const metadata_image& image, std::string_view link) {
  // Rendezvous hashing: the role moves only when its holder fails or a better broker returns.
  std::tuple best{false, std::uint32_t{0}, no_leader};
  image.for_each_broker([&](const broker& b) {
    if (!b.fenced && !b.shutting_down)
      best = std::max(best, {!b.is_sick(), crc32c(std::to_string(b.node.value()) + std::string{link}), b.node});
  });
  return std::get<node_id>(best);
}

bool can_truncate(const topic& t, const topic_options& options) {
  auto has_committed_offsets = [](const partition& p) {
    return p.tier->is_tiered() || (p.tier->kind == tier_kind::none && p.tier->end > offset{0});
  };
  return !options.cleanup_compact && !options.remote_storage
         && std::ranges::none_of(t.partitions, has_committed_offsets);
}

bool inherits_offsets(const topic& t) {
  return std::ranges::count(t.partitions.front().mirror->cuts, leader_epoch{0}, &log_cut::epoch) > 0;
}

timestamp_ms logical_time(const metadata_image& image) {
  constexpr timestamp_ms begin{std::int64_t{1} << 62};
  return begin + image.next_producer_id().value();
}

offset highest_kept_offset(const partition& p, timestamp_ms committed_at) {
  offset highest{INT64_MAX};
  for (const auto& cut : p.mirror->cuts)
    if (committed_at < cut.time)
      highest = std::min(highest, cut.at);
  return highest;
}

bool is_copying(const cluster_link& link, const topic& t) {
  return !link.is_paused && t.mirror && t.mirror->state == mirror_state::mirroring;
}

bool follows_config(const link_settings& settings, std::string_view key) {
  return !settings.keeps_deleted
         || !(key.starts_with("retention.") || key == "cleanup.policy" || key == "min.compaction.lag.ms");
}

bool has_acl(const metadata_image& image, const acl_binding& acl) {
  const auto* principals = image.security().acls().find(security_image::acl_key{acl.resource, acl.pattern, acl.name});
  const auto* bindings = principals ? principals->find(acl.principal) : nullptr;
  return bindings && std::ranges::count(*bindings, acl) > 0;
}

error read_only_error(std::string_view topic, std::string_view link) {
  return {errc::policy_violation, "topic " + std::string{topic} + " is a read-only mirror of cluster link "
                                      + std::string{link} + "; change it at the source, or run `troupe link promote`"};
}

} // namespace troupe::metadata
