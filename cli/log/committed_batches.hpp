// Tells which batches of a dumped log a read_committed consumer would get. Pure.
#pragma once

#include "runtime/storage/log/batch_facts.hpp"

#include <map>

namespace troupe::command {

class committed_batches {
public:
  /// Takes all intact batches of one partition, in order, before the first call of outcome_of().
  void add(const storage::batch_facts& batch) {
    if (batch.base > end_) // the gap may have had their markers
      open_.clear();
    end_ = batch.end();
    if (batch.part == storage::transaction_part::records)
      open_.try_emplace(batch.producer, batch.base);
    else if (batch.part != storage::transaction_part::none)
      if (auto ended = open_.extract(batch.producer))
        finished_[{batch.producer, batch.base}] = {ended.mapped(), batch.part == storage::transaction_part::commit};
  }

  /// Whether the batch's records are committed. Nothing if the log lacks the marker of their transaction.
  std::optional<bool> outcome_of(const storage::batch_facts& batch) const {
    if (batch.part != storage::transaction_part::records)
      return !batch.control;
    auto next = finished_.lower_bound({batch.producer, batch.base});
    if (next == finished_.end() || next->first.first != batch.producer || next->second.first > batch.base)
      return std::nullopt;
    return next->second.commits;
  }

private:
  struct transaction {
    offset first;
    bool commits = false;
  };

  offset end_{0};
  std::map<producer_id, offset> open_;
  std::map<std::pair<producer_id, offset>, transaction> finished_; ///< by producer and marker
};

} // namespace troupe::command
