#include "runtime/tier/id_mark.hpp"

namespace troupe::tier {

std::int64_t id_mark::due_ms() const {
  return std::min(has_work() ? pacer_.earliest_ms(0) : INT64_MAX, is_awaited() ? awaited_until_ms_ : INT64_MAX);
}

void id_mark::advance(std::int32_t committed_id, bool may_remove) {
  if (!has_work())
    awaited_until_ms_ = ports_.now_ms() + store_patience_ms;
  committed_id_ = committed_id;
  if (!pacer_.may_begin())
    return;
  if (!has_listed_) {
    ports_.store.list(schema_ids_folder(cluster_id_), pacer_.then<listing>([this](const listing& found) {
      for (const auto& one : found)
        if (auto id = schema_id_of(cluster_id_, one.key))
          stored_.insert(*id);
      has_listed_ = true;
      pacer_.clear();
    }));
  } else if (has_work()) {
    auto done = pacer_.then<void>([this, committed_id] {
      stored_.insert(committed_id);
      pacer_.clear();
    });
    ports_.store.put(schema_id_key(cluster_id_, committed_id), {bytes::copy_of("troupe\n")}, std::move(done));
  } else if (may_remove && stored_.size() > 1) {
    remove_lower();
  }
}

/// A failure must not delay the next mark. The next leader removes what is left.
void id_mark::remove_lower() {
  std::vector<std::string> keys;
  while (stored_.size() > 1)
    keys.push_back(schema_id_key(cluster_id_, stored_.extract(stored_.begin()).value()));
  ports_.store.remove(std::move(keys), [](const result<void>&) {});
}

} // namespace troupe::tier
