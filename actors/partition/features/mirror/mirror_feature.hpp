// A partition that is, or was, the mirror of a cluster link. While it is one, only the link's fetcher writes to it.
#pragma once

#include "actors/partition/features/mirror/mirror_appends.hpp"
#include "actors/partition/partition_feature.hpp"

namespace troupe {

class mirror_feature final : public partition_feature {
public:
  static bool is_wanted(const partition_context& context) {
    return !context.options.mirror_link.empty() || context.role.state.mirror;
  }
  explicit mirror_feature(const partition_parts& parts) : parts_(parts) {}

  void append(mirror_request& request);

  void on_assignment(bool is_new_role) override;
  void resign(std::vector<append_request>& /*held*/) override { appends_.reset(); }
  void on_options() override;
  void on_truncated() override;
  void on_high_watermark() override;
  bool refuses_append(const append_request& request) override;
  bool refuses_deletion(const delete_records_request& request) override;

private:
  /// Begins to remove the records that a failback, a repair or a promotion has discarded, if there are any.
  void apply_cuts();
  bool is_read_only() const { return !parts_.context.options.mirror_link.empty(); }

  const partition_parts parts_;
  std::optional<mirror_appends> appends_; ///< of this leadership
};

} // namespace troupe
