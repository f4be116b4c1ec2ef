// The unsent part of a Fetch response without its records, for a client that has stopped reading. The response's size
// has been sent, so exactly the same batches must follow: they are fetched again, a piece at a time. Pure.
#pragma once

#include "actors/kafka/server/outbox.hpp"
#include "runtime/base/types.hpp"
#include <troupe/error.hpp>

#include <cstddef>
#include <cstdint>
#include <list>
#include <span>
#include <string>
#include <vector>

namespace troupe::kafka {

/// Joins runs of small slices that together are large enough to be spliced. Otherwise the encoder would copy them
/// between the response's other bytes, where they cannot be parked.
void join_small_slices(std::vector<bytes>& slices);

class parked_output {
public:
  /// Whole batches of one partition.
  struct range {
    topic_partition source;
    offset from;
    std::size_t size_bytes = 0;
  };

  bool empty() const noexcept { return pieces_.empty(); }
  /// The bytes that the client has yet to get, and how many bytes are in memory.
  std::size_t size() const noexcept { return size_; }
  std::size_t held_bytes() const noexcept { return held_bytes_; }

  /// Moves the content of `from` in front of what is parked. `sources` has the partitions of its last splices, which
  /// are released, as is what add() has taken. Without such splices, `from` keeps its content.
  void park(outbox& from, std::span<const topic_partition> sources);
  /// Moves the first piece into the empty outbox `to`, and sets `sources` for it. False if batches are missing.
  bool resume(outbox& to, std::vector<topic_partition>& sources);

  /// What to fetch after resume() has returned false.
  range missing() const;
  /// Takes the result of that fetch, which may be a part. An empty result releases the earlier parts.
  /// errc::not_found: these are other batches than were parked, as after compaction.
  result<void> add(std::vector<bytes> batches);

private:
  struct piece {
    std::string prefix; ///< sent before the records
    range records = {};
    std::size_t sent_bytes = 0; ///< of the records
    std::uint32_t fingerprint = 0;
  };

  /// Of the first piece.
  struct reloaded {
    std::vector<bytes> batches;
    std::size_t size_bytes = 0;
    std::uint32_t fingerprint = 0;
    offset next;
  };

  void release_reloaded();

  std::list<piece> pieces_;
  reloaded reloaded_;
  std::size_t size_ = 0;
  std::size_t held_bytes_ = 0;
};

} // namespace troupe::kafka
