// The heads in a partition's folder that are not of its own history: those of a lost future, or of a clone.
#pragma once

#include "runtime/tier/catalog.hpp"

namespace troupe::tier {

class other_heads {
public:
  /// `state` is the partition's current one, and outlives this.
  other_heads(objects::object_store& store, std::string folder, const metadata::shared_tier_state& state)
      : store_(store), folder_(std::move(folder)), state_(state) {}

  /// Lists the heads, and loads the other ones that are new.
  void refresh(objects::completion<void> done);

  bool empty() const { return heads_.empty(); }
  std::size_t size() const { return heads_.size(); }
  /// Whether one of them leads to that object.
  bool need(const std::string& key) const;
  /// Of those that differ from the state, while no operator has chosen between the two.
  std::set<metadata::writer_token> undecided_writers(metadata::writer_token writer) const;
  bool has_undecided(metadata::writer_token writer) const { return !undecided_writers(writer).empty(); }
  /// Whether one of them follows from the first commit of the state.
  bool share_first_commit() const;
  std::uint64_t highest_sequence() const;
  std::vector<std::uint64_t> sequences() const;
  /// The key of the highest head, if that is one of the partition's own.
  const std::string& own_highest() const { return own_highest_; }
  /// Whether one of them is of another writer, and has records.
  bool has_records(metadata::writer_token writer) const;

private:
  void load_from(std::vector<std::string> keys, objects::completion<void> done);

  objects::object_store& store_;
  std::string folder_;
  const metadata::shared_tier_state& state_;
  std::map<std::string, stored_head> heads_; ///< by key
  std::set<std::string> needed_;
  std::string own_highest_;
};

} // namespace troupe::tier
