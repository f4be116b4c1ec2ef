#include "actors/operations/tier/partition_check.hpp"

#include "actors/operations/number_text.hpp"
#include "runtime/base/io_threads.hpp"
#include "runtime/object_store/blocking_store.hpp"

#include <mutex>

namespace troupe::operations {

namespace {

constexpr int check_passes_max = 10;

class partition_checker {
public:
  partition_checker(objects::object_store& store, std::string folder, const check_options& options)
      : store_(store), reader_(store), folder_(std::move(folder)), options_(options) {}

  /// Checks the newest head. Objects that an earlier pass has found intact are not read again.
  result<partition_check> pass() {
    found_ = {};
    sizes_.clear();
    auto state = reader_.head(folder_);
    if (note(state, tier::heads_folder(folder_), no_offset, no_offset))
      found_.state = *state;
    list(folder_);
    if (found_.state.sequence > 0)
      found_.referenced = {tier::head_key(folder_, found_.state), found_.state.manifest};
    if (found_.state.has_records())
      check_manifest();
    if (auto others =
            found_.state.sequence > 0 ? reader_.other_heads(folder_, found_.state) : std::vector<tier::stored_head>{};
        note(others, tier::heads_folder(folder_), no_offset, no_offset))
      found_.other_heads = std::move(*others);
    std::ranges::sort(found_.damage, {}, &object_damage::base);
    return failure_.transform([&] { return std::move(found_); });
  }

private:
  template <class T>
  bool note(const result<T>& outcome, const std::string& key, offset base, offset end,
            std::optional<offset> object_base = {}) {
    const std::lock_guard lock{mutex_};
    if (!outcome && is_damage(outcome.error()))
      found_.damage.push_back({key, outcome.error() == errc::not_found, base, end, sentence_of(outcome.error()),
                               object_base.value_or(base)});
    else if (!outcome && failure_)
      failure_ = std::unexpected<error>{outcome.error()};
    return outcome.has_value();
  }

  void list(const std::string& folder) {
    auto listed = objects::blocking_store{store_}.list(folder);
    if (!note(listed, folder, no_offset, no_offset))
      return;
    for (const auto& one : *listed)
      sizes_[one.key] = one.size_bytes;
    if (folder == folder_)
      found_.own_objects = std::move(*listed);
  }

  void check_manifest() {
    const auto& state = found_.state;
    auto listed = reader_.manifest(state.manifest);
    if (listed && !listed->covers(state))
      listed = fail(errc::corrupt, "object " + state.manifest + " lacks offsets that its head names");
    if (!note(listed, state.manifest, state.start, state.end))
      return;
    for (const auto& folder : listed->folders)
      if (folder != folder_)
        list(folder);
    tier::part_list objects;
    for (const auto& entry : listed->parts) {
      found_.referenced.insert(listed->key_of(entry));
      auto page = entry.is_page && entry.end > state.start ? reader_.page(*listed, entry) : tier::part_list{entry};
      if (note(page, listed->key_of(entry), entry.base, entry.end))
        objects.insert(objects.end(), page->begin(), page->end());
    }
    for (const auto& object : objects)
      found_.referenced.insert(listed->key_of(object));
    auto needed = tier::parts_from(objects, state.start);
    found_.data_objects = needed.size();
    for_each_parallel(needed.size(), options_.threads,
                      [&](std::size_t index) { check_object(listed->key_of(needed[index]), needed[index]); });
  }

  void check_object(const std::string& key, const tier::part& object) {
    if (const std::lock_guard lock{mutex_}; !failure_ || intact_.contains(key))
      return;
    auto index = check_size(key, object).and_then([&] { return reader_.footer(key, object); });
    if (!note(index, key, object.base, object.end))
      return;
    auto is_intact = true;
    for (const auto& which : options_.is_full ? std::span{index->blocks} : std::span<tier::block>{}) {
      auto checked = check_block(key, which);
      is_intact &= note(checked, key, which.base, which.end, object.base);
      if (!checked && checked.error() != errc::corrupt)
        return;
    }
    if (const std::lock_guard lock{mutex_}; is_intact)
      intact_.insert(key);
  }

  result<void> check_size(const std::string& key, const tier::part& object) const {
    auto size = sizes_.find(key);
    if (size == sizes_.end())
      return fail(errc::not_found, "object " + key + " is missing");
    if (auto expected = object.data_bytes + object.footer_bytes; size->second != expected)
      return fail(errc::corrupt, "object " + key + " has " + std::to_string(size->second) + " bytes instead of "
                                     + std::to_string(expected));
    return {};
  }

  result<void> check_block(const std::string& key, const tier::block& which) const {
    auto data = reader_.block(key, which);
    if (!data)
      return fail(std::move(data));
    for (record::batch_cursor batches{data->view()}; auto batch = batches.next();)
      if (!batch->crc_ok())
        return fail(errc::corrupt, "object " + key + ": the batch at offset "
                                       + std::to_string(batch->base_offset().value()) + " has a wrong CRC");
    return {};
  }

  objects::object_store& store_;
  backup_reader reader_;
  std::string folder_;
  check_options options_;
  std::map<std::string, std::uint64_t> sizes_;
  std::mutex mutex_; ///< for the rest, while objects are checked
  partition_check found_;
  std::set<std::string> intact_;
  result<void> failure_;
};

} // namespace

result<partition_check> check_partition(objects::object_store& store, const std::string& folder,
                                        const check_options& options) {
  partition_checker checker{store, folder, options};
  std::set<std::string> missing;
  for (auto passes = 1;; ++passes) {
    auto found = checker.pass();
    if (!found)
      return found;
    // A head may also have been written between the search for it and the listing.
    auto is_in_doubt = passes == 1 && found->state.sequence == 0;
    auto is_new = [&](const object_damage& one) { return one.is_missing && missing.insert(one.key).second; };
    auto confirmed = found->damage;
    is_in_doubt |= std::erase_if(confirmed, is_new) > 0;
    if (!is_in_doubt || passes == check_passes_max) {
      found->damage = std::move(confirmed);
      return found;
    }
  }
}

} // namespace troupe::operations
