// Reserves memory for a request before its body is read. While a request waits its connection is not read, so TCP slows
// the client down.
#pragma once

#include "runtime/memory/byte_semaphore.hpp"

#include <string_view>

namespace troupe::kafka {

/// Of one node. Each size class has its own queue, so that no request waits behind much larger ones.
class request_memory {
public:
  explicit request_memory(std::size_t limit_bytes)
      : small_(limit_bytes / 4), medium_(limit_bytes / 2), large_(limit_bytes / 4) {}

  memory::byte_semaphore& queue_for(std::size_t size_bytes) noexcept;
  void set_paused(bool paused);

  std::size_t used_bytes() const noexcept { return small_.used_bytes() + medium_.used_bytes() + large_.used_bytes(); }
  std::size_t waiting() const noexcept { return small_.waiting() + medium_.waiting() + large_.waiting(); }
  std::uint64_t waits() const noexcept { return small_.waits() + medium_.waits() + large_.waits(); }

private:
  memory::byte_semaphore small_;
  memory::byte_semaphore medium_;
  memory::byte_semaphore large_;
};

/// The reservation for the request that one session is receiving.
class request_admission {
public:
  /// With a null `pool` every request is admitted. `wake` runs on any thread, and must lead to a call of resume().
  request_admission(request_memory* pool, std::function<void()> wake) : pool_(pool), wake_(std::move(wake)) {}

  /// Whether the request of that size, whose first bytes are `start`, may be read now.
  bool admit(std::size_t size_bytes, std::string_view start);
  bool is_waiting() const noexcept { return is_waiting_; }
  void resume() noexcept { is_waiting_ = false; }
  /// Hands over the reservation, if any, once the request is complete.
  memory::byte_semaphore::permit finish();

  /// A client that announces a request and hardly sends keeps a reservation only for what has arrived.
  void check_progress(std::size_t missing_bytes, std::int64_t now_ns);
  /// Whether any request of the node waits for memory.
  bool is_congested() const noexcept { return pool_ && pool_->waiting() > 0; }

private:
  request_memory* pool_;
  std::function<void()> wake_;
  memory::byte_semaphore::permit permit_;
  bool is_waiting_ = false;
  std::size_t reserved_bytes_ = 0;
  std::size_t missing_at_check_ = 0;
  std::int64_t next_check_ns_ = 0;
};

} // namespace troupe::kafka
