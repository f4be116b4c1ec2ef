#include "runtime/tier/other_heads.hpp"

#include "runtime/tier/history.hpp"

#include <algorithm>

namespace troupe::tier {

void other_heads::refresh(objects::completion<void> done) {
  store_.list(heads_folder(folder_), [this, done = std::move(done)](const auto& listed) {
    if (!listed)
      return done(std::unexpected<error>{listed.error()});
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
    return done({});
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

bool other_heads::need(const std::string& key) const { return needed_.contains(key); }

std::set<metadata::writer_token> other_heads::undecided_writers(metadata::writer_token writer) const {
  std::set<metadata::writer_token> all;
  for (const auto& [key, head] : heads_)
    if (auto name = *head_name_of(folder_, key);
        is_undecided(*state_, name, writer) && !has_same_content(head.state, *state_))
      all.insert(name.writer);
  return all;
}

bool other_heads::share_first_commit() const {
  auto own = writer_at(state_->history, 1);
  return std::ranges::any_of(heads_, [&](const auto& one) { return writer_at(one.second.state.history, 1) == own; });
}

std::uint64_t other_heads::highest_sequence() const {
  return heads_.empty() ? 0 : sequence_of_head(folder_, heads_.rbegin()->first).value_or(0);
}

std::vector<std::uint64_t> other_heads::sequences() const {
  std::vector<std::uint64_t> all;
  for (const auto& [key, head] : heads_)
    all.push_back(head_name_of(folder_, key)->sequence);
  return all;
}

bool other_heads::has_records(metadata::writer_token writer) const {
  return std::ranges::any_of(heads_, [&](const auto& one) {
    const auto name = *head_name_of(folder_, one.first);
    return name.writer != writer && !is_own(*state_, name) && one.second.state.has_records();
  });
}

} // namespace troupe::tier
