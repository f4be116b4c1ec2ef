// The reader: detached, reads what is no longer in memory from segments, so that no partition ever waits for a disk.
#pragma once

#include "actors/storage/disk_messages.hpp"
#include "actors/storage/storage_metrics.hpp"
#include "runtime/record/inspect.hpp"
#include "runtime/storage/segment/segment_reader.hpp"

#include <memory>

namespace troupe {

/// What a search within one batch has found, as the answer to whoever asked for an offset.
list_offset_reply reply_of(request_tag tag, const record::batch_view& batch,
                           const result<std::optional<record::record_position>>& found);

class reader_state {
public:
  static inline const char* name = "reader";

  explicit reader_state(reader_actor::pointer self) : self_(self) {}

  void start(storage::file_system& files, storage::segment_reader_options options, reader_keeper_actor keeper,
             storage_metrics_ptr metrics);
  void read(read_order& order);
  void search(search_order& order);
  void find_stamp(const stamp_order& order);
  void verify(const check_order& order) { self_->send(order.reply_to, check_done{segments_->verify(order.check)}); }
  void forget(const partitions_forgotten& message);
  /// An order is done, well or not. Reads ahead until the next one arrives.
  void report();

private:
  /// Logs it, but not too often; what the client is told.
  errc refuse(const error& what);
  /// False, with nothing done, if the next batch is large and `may_be_large` is not set.
  bool try_read(read_order& order, bool may_be_large);
  void resume_fetch(read_order& order, offset from);
  void tell_of_rot(const partition_internal& owner);

  reader_actor::pointer self_;
  reader_keeper_actor keeper_;
  storage_metrics_ptr metrics_;
  std::unique_ptr<storage::segment_reader> segments_;
  std::string last_said_;
  caf::actor_clock::time_point last_said_at_;
};

/// `files` outlives the actor. The keeper is told of every order that is done.
reader_actor::behavior_type reader(reader_actor::stateful_pointer<reader_state> self, storage::file_system* files,
                                   storage::segment_reader_options options, reader_keeper_actor keeper,
                                   storage_metrics_ptr metrics);

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::segment_reader_options)
