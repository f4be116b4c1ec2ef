#include "runtime/tier/source_manifest.hpp"

#include "runtime/tier/history.hpp"

#include <algorithm>
#include <utility>

namespace troupe::tier {

namespace {

/// One call of load_source_manifest(). Each completion keeps it alive.
class source_follower : public std::enable_shared_from_this<source_follower> {
public:
  source_follower(objects::object_store& store, metadata::tier_state restored, objects::completion<manifest> done)
      : store_(store), restored_(std::move(restored)), folder_(folder_of_key(restored_.manifest)),
        removed_id_(id_of(folder_, restored_.manifest).value_or(object_id{})), done_(std::move(done)) {}

  void start() {
    store_.list(heads_folder(folder_), then<listing>([this](const listing& found) {
                  for (const auto& one : found)
                    if (head_name_of(folder_, one.key))
                      heads_.push_back(one.key);
                  try_newest_head();
                }));
  }

private:
  template <class T>
  objects::completion<T> then(std::function<void(T)> next) {
    return [self = shared_from_this(), next = std::move(next)](result<T> outcome) {
      if (outcome)
        next(std::move(*outcome));
      else if (is_damage(outcome.error()))
        self->try_newest_head();
      else
        self->done_(fail(std::move(outcome)));
    };
  }

  void try_newest_head() {
    if (heads_.empty()) {
      done_(fail(errc::not_found, "object " + restored_.manifest
                                      + " is missing or damaged, and no newer manifest of the source has its records"));
      return;
    }
    const auto key = std::move(heads_.back());
    heads_.pop_back();
    load_state(store_, key, then<metadata::tier_state>([this](const metadata::tier_state& head) {
                 if (is_successor(head))
                   load_manifest(store_, head.manifest, then<manifest>(std::bind_front(&source_follower::cut, this)));
                 else
                   try_newest_head();
               }));
  }

  /// Another history of the source can have other records at the same offsets.
  bool is_successor(const metadata::tier_state& head) const {
    return head.manifest != restored_.manifest && head.has_records() && head.end >= restored_.end
           && is_own(head, removed_id_);
  }

  void cut(manifest newest) {
    newest_ = std::move(newest);
    auto& parts = newest_.parts;
    std::erase_if(parts, [this](const part& one) { return one.base >= restored_.end; });
    if (parts.empty() || !parts.back().is_page || parts.back().end == restored_.end) {
      finish();
      return;
    }
    load_page(store_, newest_, parts.back(), then<part_list>([this](const part_list& objects) {
                newest_.parts.pop_back();
                newest_.parts.insert(newest_.parts.end(), objects.begin(), objects.end());
                cut(std::move(newest_));
              }));
  }

  void finish() {
    storage::epoch_cache epochs{std::move(newest_.epochs)};
    epochs.truncate_back(restored_.end);
    newest_.epochs = epochs.starts();
    std::erase_if(newest_.unfinished, [this](const auto& one) { return one.first >= restored_.end; });
    if (newest_.parts.empty() || epochs.last() != restored_.last_epoch || !has_restored_records()) {
      try_newest_head();
      return;
    }
    if (newest_.parts.front().base > restored_.start)
      newest_.parts.insert(newest_.parts.begin(), deleted_front());
    done_(std::move(newest_));
  }

  bool has_restored_records() const {
    // A tiered partition's next upload begins at its end, so an object must end there.
    if (restored_.is_tiered())
      return newest_.parts.back().end == restored_.end;
    // Compaction beyond the end has removed keys in favour of records that the restore does not include.
    return newest_.covers(restored_) && newest_.compacted_end <= restored_.end;
  }

  /// No data object has the id of the removed manifest.
  part deleted_front() const {
    const auto& first = newest_.parts.front();
    return {.folder = first.folder,
            .id = removed_id_,
            .base = restored_.start,
            .end = first.base,
            .max_timestamp = first.max_timestamp,
            .uploaded_at = first.uploaded_at,
            .footer_bytes = 1};
  }

  objects::object_store& store_;
  metadata::tier_state restored_;
  std::string folder_; ///< of the source
  object_id removed_id_;
  objects::completion<manifest> done_;
  std::vector<std::string> heads_; ///< not tried yet, oldest first
  manifest newest_;
};

} // namespace

void load_source_manifest(objects::object_store& store, const metadata::tier_state& restored,
                          objects::completion<manifest> done) {
  std::make_shared<source_follower>(store, restored, std::move(done))->start();
}

} // namespace troupe::tier
