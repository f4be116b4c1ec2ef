#include "runtime/tier/catalog.hpp"

#include "runtime/tier/framing.hpp"

#include <algorithm>

namespace troupe::tier {

namespace {

template <class T, class Decode>
void load_object(objects::object_store& store, const std::string& key, Decode decode, objects::completion<T> done) {
  store.get(key, std::nullopt, [key, decode, done = std::move(done)](result<bytes> data) {
    done(data ? in_object(key, decode(data->view())) : fail(std::move(data)));
  });
}

void load_pages_from(objects::object_store& store, const manifest_ptr& of, std::size_t index,
                     const std::shared_ptr<part_list>& found, objects::completion<part_list> done) {
  while (index < of->parts.size() && !of->parts[index].is_page)
    ++index;
  if (index == of->parts.size()) {
    done(std::move(*found));
    return;
  }
  load_page(store, *of, of->parts[index], [&store, of, index, found, done = std::move(done)](result<part_list> page) {
    if (!page) {
      done(std::move(page));
      return;
    }
    found->insert(found->end(), page->begin(), page->end());
    load_pages_from(store, of, index + 1, found, done);
  });
}

} // namespace

void load_newest_head(objects::object_store& store, const std::string& folder,
                      objects::completion<metadata::tier_state> done) {
  store.list(heads_folder(folder), [&store, folder, done = std::move(done)](auto heads) {
    if (!heads)
      return done(fail(std::move(heads)));
    std::erase_if(*heads, [&](const auto& one) { return !sequence_of_head(folder, one.key); });
    if (heads->empty())
      return done(metadata::tier_state{});
    load_object(store, heads->back().key, decode_head, done);
  });
}

void load_manifest(objects::object_store& store, const std::string& key, objects::completion<manifest> done) {
  load_object(store, key, decode_manifest, std::move(done));
}

void load_page(objects::object_store& store, const manifest& of, const part& page,
               objects::completion<part_list> done) {
  auto decode = [page, folders = of.folders.size()](std::string_view data) { return decode_page(data, page, folders); };
  load_object(store, of.key_of(page), decode, std::move(done));
}

void load_all_parts(objects::object_store& store, const manifest_ptr& of, objects::completion<part_list> done) {
  load_pages_from(store, of, 0, std::make_shared<part_list>(of->parts), std::move(done));
}

} // namespace troupe::tier
