// The partition that a coordinator keeps its state in: read as a whole when this node begins to lead it, appended to
// from then on, both through the partition's own actor. All of it is bound to one leader epoch: as soon as another node
// leads, or has led, nothing is taken any more.
#pragma once

#include "actors/interface/session_messages.hpp"
#include "runtime/coordinator/group_commands.hpp"
#include "runtime/record/batch_view.hpp"
#include "runtime/record/builder.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

namespace troupe {

class shard_log {
public:
  /// A record without a value is a deletion.
  using reader = std::function<void(std::string_view key, std::optional<std::string_view> value)>;
  /// Sees each batch before its records.
  using batch_observer = std::function<void(const record::batch_view&)>;
  enum class progress {
    reads,  ///< more is to come
    loaded, ///< all that may ever have been acknowledged has been read
    failed, ///< begin anew, after a while
  };

  shard_log() = default;
  shard_log(partition_actor partition, leader_epoch epoch) : partition_(std::move(partition)), epoch_(epoch) {}

  /// Begins to read from the start. Whatever was under way means nothing any more.
  void begin(partition_client self);
  progress on(const epoch_end_reply& reply);
  progress on(const fetch_reply& reply, const reader& read, const batch_observer& observe = {});
  void on(const fetch_wakeup& wakeup);

  /// The answer has `number` as its tag's request; see is_current().
  void append(std::uint64_t number, bytes batch,
              const std::optional<coordinator::offset_transaction>& transaction = {});
  /// Whether the answer concerns what was done since begin().
  bool is_current(const request_tag& tag) const noexcept { return tag.part == attempt_; }
  /// Fails an append as the partition would.
  void refuse(std::uint64_t number, errc why);

  /// Reads from position() on. An empty reply is followed by a fetch_wakeup.
  void fetch();
  offset position() const noexcept { return next_; }
  void skip_to(offset next) noexcept { next_ = std::max(next_, next); }

private:
  partition_actor partition_;
  leader_epoch epoch_;
  partition_client self_;
  std::uint32_t attempt_ = 0;
  offset next_{0};
  offset end_ = no_offset; ///< what lies below may have been acknowledged before
};

} // namespace troupe
