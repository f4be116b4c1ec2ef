// A cluster whose topics a test changes directly.
#pragma once

#include "runtime/coordinator/cluster_catalog.hpp"

#include <algorithm>
#include <map>

namespace troupe::coordinator {

class test_catalog : public cluster_catalog {
public:
  /// The first bytes of the name.
  static topic_id id_of(std::string_view name) {
    topic_id id;
    std::ranges::copy(name.substr(0, id.bytes.size()), id.bytes.begin());
    return id;
  }

  /// 0 deletes the topic.
  void resize(const std::string& name, std::int32_t partitions) {
    sizes_[name] = partitions;
    if (partitions == 0)
      sizes_.erase(name);
    ++version_;
  }

  std::int64_t version() const override { return version_; }
  std::optional<topic> find(std::string_view name) const override { return find(id_of(name)); }
  std::optional<topic> find(const topic_id& id) const override {
    for (const auto& [name, partitions] : sizes_)
      if (id_of(name) == id)
        return topic{name, id, partitions};
    return std::nullopt;
  }
  std::vector<std::string_view> topic_names() const override {
    std::vector<std::string_view> names;
    for (const auto& entry : sizes_)
      names.emplace_back(entry.first);
    return names;
  }
  group_configs configs_of(const std::string&) const override { return configs; }
  bool is_actor(const std::string&) const override { return has_actor; }
  std::optional<offset_limit> limit_of(std::string_view name, std::int32_t, const topic_id&,
                                       timestamp_ms committed_at) const override {
    if (!cut)
      return std::nullopt;
    return offset_limit{id_of(name), committed_at < cut->first ? cut->second : offset{INT64_MAX}};
  }
  timestamp_ms last_cut_time(std::string_view, std::int32_t) const override { return cut ? cut->first : no_timestamp; }
  std::optional<timestamp_ms> mirrored_since(std::string_view name) const override {
    auto found = mirrors.find(name);
    return found == mirrors.end() ? std::nullopt : std::optional{found->second};
  }
  timestamp_ms logical_time(std::string_view) const override { return logical_now; }

  group_configs configs;
  timestamp_ms logical_now = no_timestamp;
  bool has_actor = false;
  std::map<std::string, timestamp_ms, std::less<>> mirrors;
  std::optional<std::pair<timestamp_ms, offset>> cut; ///< of every partition

private:
  std::map<std::string, std::int32_t> sizes_{{"t", 4}};
  std::int64_t version_ = 0;
};

} // namespace troupe::coordinator
