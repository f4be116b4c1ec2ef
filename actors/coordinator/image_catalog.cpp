#include "actors/coordinator/image_catalog.hpp"

#include "runtime/metadata/configs/group_config.hpp"
#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/metadata/link_queries.hpp"
#include "runtime/metadata/link_state.hpp"

#include <algorithm>

namespace troupe {

namespace {

class image_catalog final : public coordinator::cluster_catalog {
public:
  explicit image_catalog(metadata::image_ptr image) : image_(std::move(image)) {}

  std::int64_t version() const override { return static_cast<std::int64_t>(image_->version().value()); }
  std::optional<topic> find(std::string_view name) const override { return convert(image_->find_topic(name)); }
  std::optional<topic> find(const topic_id& id) const override { return convert(image_->find_topic(id)); }

  std::vector<std::string_view> topic_names() const override {
    std::vector<std::string_view> names;
    image_->for_each_topic([&](const metadata::topic& one) { names.emplace_back(one.name); });
    return names;
  }

  group_configs configs_of(const std::string& group) const override {
    const auto& own = metadata::group_overrides(*image_, group);
    auto number = [&](std::string_view key) {
      auto found = own.find(key);
      return found == own.end() ? std::nullopt : metadata::to_int64(found->second);
    };
    return {number(metadata::consumer_session_timeout_config), number(metadata::consumer_heartbeat_interval_config),
            number(metadata::share_session_timeout_config), number(metadata::share_heartbeat_interval_config)};
  }

  coordinator::streams_settings streams_settings_of(const std::string& group,
                                                    coordinator::streams_settings settings) const override {
    const auto& own = metadata::group_overrides(*image_, group);
    for (auto [key, value] : {std::pair{metadata::streams_session_timeout_config, &settings.session_timeout_ms},
                              {metadata::streams_heartbeat_interval_config, &settings.heartbeat_interval_ms},
                              {metadata::streams_initial_delay_config, &settings.initial_delay_ms},
                              {metadata::streams_standby_replicas_config, &settings.standby_replicas}})
      if (auto found = own.find(key); found != own.end())
        *value = metadata::to_int64(found->second).value_or(*value);
    if (auto found = own.find(metadata::streams_tags_config); found != own.end())
      settings.tags = found->second;
    return settings;
  }

  bool is_actor(const std::string& group) const override { return image_->actors().contains(group); }

  std::optional<timestamp_ms> mirrored_since(std::string_view name) const override {
    const auto* found = image_->find_topic(name);
    return found && found->is_mirror() ? std::optional{found->mirror->since} : std::nullopt;
  }

  timestamp_ms last_cut_time(std::string_view name, std::int32_t partition) const override {
    const auto* found = image_->find_topic(name);
    const auto* state = found && found->mirror ? found->find_partition(partition_id{partition}) : nullptr;
    if (!state || state->mirror->cuts.empty())
      return no_timestamp;
    return std::ranges::max(state->mirror->cuts, {}, &metadata::log_cut::time).time;
  }

  std::optional<offset_limit> limit_of(std::string_view name, std::int32_t partition, const topic_id& of,
                                       timestamp_ms committed_at) const override {
    const auto* found = image_->find_topic(name);
    const auto* state = found && found->mirror ? found->find_partition(partition_id{partition}) : nullptr;
    if (!state || (of != found->id && !of.is_zero() && !inherits_offsets(*found)))
      return std::nullopt;
    return offset_limit{found->id, highest_kept_offset(*state, committed_at)};
  }

  timestamp_ms logical_time(std::string_view name) const override {
    const auto* found = image_->find_topic(name);
    return !image_->links().empty() || (found && found->mirror) ? metadata::logical_time(*image_) : no_timestamp;
  }

private:
  static std::optional<topic> convert(const metadata::topic* one) {
    if (!one)
      return std::nullopt;
    return topic{one->name, one->id, static_cast<std::int32_t>(one->partitions.size())};
  }

  metadata::image_ptr image_;
};

} // namespace

coordinator::catalog_ptr catalog_of(metadata::image_ptr image) {
  return std::make_shared<image_catalog>(std::move(image));
}

bool is_outdated(const coordinator::cluster_catalog& catalog, const metadata::metadata_image& image,
                 const metadata::metadata_delta& delta) {
  return delta.everything || delta.cluster || delta.actors || !delta.removed_topics.empty()
         || std::ranges::any_of(delta.topics, [&](const auto& change) {
              auto before = catalog.find(change.id);
              const auto* after = image.find_topic(change.id);
              return !before || !after || before->partitions != std::ssize(after->partitions);
            });
}

} // namespace troupe
