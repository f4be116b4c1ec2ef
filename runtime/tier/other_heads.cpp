#include "runtime/tier/other_heads.hpp"

#include "runtime/tier/history.hpp"

#include <algorithm>
#include <ranges>

namespace troupe::tier {

void other_heads::refresh(objects::completion<void> done) {
  store_.list(heads_folder(folder_), [this, done = std::move(done)](const auto& listed) {
    if (!listed)
      return done(tl::unexpected<error>{listed.error()});
    std::vector<std::string> others;
    own_highest_.clear();
    for (const auto& one : *listed)
      if (auto name = head_name_of(folder_, one.key)) {
        own_highest_ = is_own(*state_, *name) ? one.key : "";
        if (own_highest_.empty())
          others.push_back(one.key);
      }
    std::erase_if(heads_, [&](const auto& known) { return !std::ranges::binary_search(others, known.first); });
    std::erase_if(others, [this](const std::string& key) { return heads_.contains(key); });
    load_from(std::move(others), done);
  });
}

void other_heads::load_from(std::vector<std::string> keys, objects::completion<void> done) {
  if (keys.empty()) {
    needed_.clear();
    for (const auto& [key, head] : heads_)
      needed_.merge(head.keys());
    return successor() || has_disabled_tiering() ? load_markers(std::move(done)) : done({});
  }
  auto key = std::move(keys.back());
  keys.pop_back();
  load_head(store_, key, [this, keys = std::move(keys), done = std::move(done)](result<stored_head> head) {
    if (!head)
      return done(fail(std::move(head)));
    auto loaded_key = head->key;
    heads_.insert_or_assign(std::move(loaded_key), std::move(*head));
    load_from(keys, done);
  });
}

void other_heads::load_markers(objects::completion<void> done) {
  auto cluster = folder_.substr(0, folder_.find('/'));
  store_.list(writers_folder(cluster), [this, cluster, done = std::move(done)](const auto& listed) {
    if (!listed)
      return done(tl::unexpected<error>{listed.error()});
    std::vector<writer_marker> markers;
    for (const auto& one : *listed)
      if (auto marker = writer_marker_of(cluster, one.key))
        markers.push_back(*marker);
    meetings_ = meetings_among(markers);
    done({});
  });
}

// The head of a clone descends from the state of a partition that the original has left idle.
bool other_heads::is_of_rival(const stored_head& head) const {
  const auto& own = state_->history.writers;
  return std::ranges::any_of(head.state.history.writers, [&](const metadata::tier_writer& theirs) {
    return std::ranges::count(own, theirs.token, &metadata::tier_writer::token) == 0
           && std::ranges::any_of(own, [&](const auto& ours) {
                return meetings_.contains({ours.token, theirs.token});
              });
  });
}

bool other_heads::need(const std::string& key) const { return needed_.contains(key); }

const stored_head* other_heads::successor() const {
  for (const auto& [key, head] : std::views::reverse(heads_))
    if (head.damage.empty() && head.state.kind == state_->kind && descends_from(head.state, *state_)
        && !is_of_rival(head))
      return &head;
  return nullptr;
}

bool other_heads::has_disabled_tiering() const {
  auto id = id_of(folder_, state_->manifest);
  if (!id || heads_.empty())
    return false;
  const auto& newest = heads_.rbegin()->second;
  return newest.damage.empty() && !newest.state.is_tiered() && is_own(newest.state, *id) && !is_of_rival(newest);
}

std::uint64_t other_heads::highest_sequence() const {
  return heads_.empty() ? 0 : sequence_of_head(folder_, heads_.rbegin()->first).value_or(0);
}

std::string other_heads::problem() const {
  for (const auto& [key, head] : std::views::reverse(heads_)) {
    if (auto writer = state_->history.writer(); writer != no_writer && head_name_of(folder_, key)->writer == writer)
      continue; // a later leader has written it, of which this one has not heard yet
    auto base = offset{INT64_MAX};
    for (const auto& one : head.parts)
      if (!one.is_page && head.listed->key_of(one).starts_with(folder_) && writer_at(state_->history, one.id.sequence)
          && !is_own(*state_, one.id))
        base = std::min(base, one.base);
    if (base < head.state.end)
      return "the object store has another history of offsets " + std::to_string(base.value()) + " to "
             + std::to_string(head.state.end.value() - 1) + ", which is kept: `troupe restore` with --topic, --as and "
             + "--writer " + std::to_string(head.state.history.writer().value())
             + " reads it, and `troupe tier clean` removes it";
    if (!head.damage.empty() && head.state.end > state_->start && !head.listed)
      return "the object store has a head of another history, up to offset "
             + std::to_string(head.state.end.value() - 1) + ", which cannot be used: " + head.damage
             + "; `troupe tier clean` removes it";
  }
  return {};
}

} // namespace troupe::tier
