#include "runtime/tier/borrowed_folders.hpp"

#include "runtime/metadata/restored_origin.hpp"
#include "runtime/tier/history.hpp"

#include <algorithm>

namespace troupe::tier {

namespace {

/// One call of load_borrowed_folders(). Each completion keeps it alive.
class borrowed_folder_loader : public std::enable_shared_from_this<borrowed_folder_loader> {
public:
  borrowed_folder_loader(objects::object_store& store, manifest listed, const metadata::tier_state& state,
                         const std::string& own_folder, objects::completion<folder_set> done)
      : store_(store), listed_(std::move(listed)), start_(state.start),
        found_(visibly_borrowed_folders(listed_, state, own_folder)),
        possible_(possibly_borrowed_folders(listed_, state, own_folder)), done_(std::move(done)) {}

  void read_pages_from(offset from) {
    const auto rest = parts_from(listed_.parts, from);
    const auto page = std::ranges::find_if(rest, &part::is_page);
    if (page == rest.end() || found_ == possible_) {
      done_(std::move(found_));
      return;
    }
    load_page(store_, listed_, *page, [self = shared_from_this(), end = page->end](result<part_list> objects) {
      self->take(std::move(objects), end);
    });
  }

private:
  void take(result<part_list> objects, offset page_end) {
    if (!objects && is_damage(objects.error())) {
      done_(std::move(possible_));
      return;
    }
    if (!objects) {
      done_(fail(std::move(objects)));
      return;
    }
    for (const auto& one : parts_from(*objects, start_))
      if (const auto& folder = listed_.folders[one.folder]; possible_.contains(folder))
        found_.insert(folder);
    read_pages_from(page_end);
  }

  objects::object_store& store_;
  manifest listed_;
  offset start_;
  folder_set found_; ///< a subset of `possible_`
  folder_set possible_;
  objects::completion<folder_set> done_;
};

} // namespace

std::string source_folder_of(const metadata::topic& restored) {
  const auto origin = restored.configs.find(metadata::restored_from_key);
  if (origin == restored.configs.end() || !is_partition_folder(origin->second + "/0/"))
    return {};
  return origin->second + '/';
}

bool may_borrow(const metadata::tier_state& state, const std::string& folder) {
  if (!state.has_records())
    return false;
  // A backup is written again as a whole, so its first own manifest lists only its own objects.
  if (!state.is_tiered())
    return !state.manifest.starts_with(folder);
  // A restore creates the first state without a writer. Once old writers are merged or forgotten, that no longer shows.
  const auto first_writer = writer_at(state.history, 1);
  return !first_writer || *first_writer == no_writer;
}

folder_set visibly_borrowed_folders(const manifest& listed, const metadata::tier_state& state,
                                    const std::string& own_folder) {
  if (!state.has_records())
    return {};
  folder_set found{folder_of_key(state.manifest)};
  for (const auto& one : parts_from(listed.parts, state.start))
    found.insert(listed.folders[one.folder]);
  found.erase(own_folder);
  return found;
}

folder_set possibly_borrowed_folders(const manifest& listed, const metadata::tier_state& state,
                                     const std::string& own_folder) {
  auto found = visibly_borrowed_folders(listed, state, own_folder);
  if (state.has_records() && std::ranges::any_of(parts_from(listed.parts, state.start), &part::is_page))
    found.insert(listed.folders.begin(), listed.folders.end());
  found.erase(own_folder);
  return found;
}

void load_borrowed_folders(objects::object_store& store, const metadata::tier_state& state,
                           const std::string& own_folder, objects::completion<folder_set> done) {
  load_manifest(store, state.manifest, [&store, state, own_folder, done = std::move(done)](result<manifest> listed) {
    if (!listed) {
      done(fail(std::move(listed)));
      return;
    }
    std::make_shared<borrowed_folder_loader>(store, std::move(*listed), state, own_folder, done)
        ->read_pages_from(state.start);
  });
}

} // namespace troupe::tier
