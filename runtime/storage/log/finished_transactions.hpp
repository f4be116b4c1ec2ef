// A list of finished transactions, in the order of their markers. It is copied for checkpoints and for reads from
// disk, so all but the newest entries are kept in a list of encoded blocks that copies share.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/base/cursor.hpp"
#include "runtime/record/transaction_marker.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <vector>

namespace troupe::storage {

struct finished_transaction {
  producer_id producer;
  producer_epoch epoch; ///< of its records
  offset first;
  offset marker;
  offset oldest_open; ///< the first offset of the oldest transaction that was open just before the marker

  friend bool operator==(const finished_transaction&, const finished_transaction&) = default;
};

class finished_transactions {
public:
  void push_back(const finished_transaction& newest);
  /// Visits those with a marker at or above `from`, until `visit` returns false.
  void for_each_from(offset from, const std::function<bool(const finished_transaction&)>& visit) const;
  /// Those that span a part of [from, end), by first offset.
  std::vector<record::aborted_transaction> overlapping(offset from, offset end) const;
  /// Removes and returns those with a marker at or above `from`.
  std::vector<finished_transaction> take_from(offset from);
  /// Removes those with a marker below `end`.
  void erase_below(offset end);

  void encode(write_cursor& out) const;
  /// Fails the cursor on invalid input.
  static finished_transactions decode(read_cursor& in);

  friend bool operator==(const finished_transactions& a, const finished_transactions& b) {
    return a.newest_ == b.newest_ && (a.blocks_ == b.blocks_ || a.blocks() == b.blocks());
  }

private:
  struct block {
    offset first_marker;
    offset last_marker;
    bytes encoded;

    static block of(const std::vector<finished_transaction>& entries);
    std::vector<finished_transaction> entries() const;
    friend bool operator==(const block&, const block&) = default;
  };

  const std::vector<block>& blocks() const;
  /// Copies the list first if it is shared.
  std::vector<block>& own_blocks();

  std::shared_ptr<std::vector<block>> blocks_; ///< null: none
  std::vector<finished_transaction> newest_;
};

} // namespace troupe::storage
