#include "runtime/tier/catalog.hpp"

#include "runtime/tier/framing.hpp"

#include <algorithm>

namespace troupe::tier {

namespace {

template <class T, class Decode>
void load_object(objects::object_store& store, const std::string& key, Decode decode, objects::completion<T> done,
                 std::optional<objects::byte_range> range = {}) {
  store.get(key, range, [key, decode, done = std::move(done)](result<bytes> data) {
    if (!data && data.error() == errc::not_found) // a store gives only a path, or no name at all
      data = fail(errc::not_found, "object " + key + " is missing");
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

/// Loads one stored_head. Each completion keeps it alive.
class head_loader : public std::enable_shared_from_this<head_loader> {
public:
  head_loader(objects::object_store& store, const std::string& key, objects::completion<stored_head> done)
      : store_(store), found_{key}, done_(std::move(done)) {}

  void start() {
    load_state(store_, found_.key, then<metadata::tier_state>([this](metadata::tier_state state) {
                 found_.state = std::move(state);
                 if (found_.state.has_records())
                   load_manifest(store_, found_.state.manifest,
                                 then<manifest>(std::bind_front(&head_loader::take, this)));
                 else
                   done_(std::move(found_));
               }));
  }

private:
  template <class T>
  objects::completion<T> then(std::function<void(T)> next) {
    return [self = shared_from_this(), next = std::move(next)](result<T> outcome) {
      if (outcome)
        next(std::move(*outcome));
      else if (is_damage(outcome.error()))
        self->give_up(outcome.error().detail);
      else
        self->done_(fail(std::move(outcome)));
    };
  }

  void give_up(std::string damage) {
    found_.damage = std::move(damage);
    done_(std::move(found_));
  }

  void take(manifest listed) {
    if (!listed.covers(found_.state))
      return give_up("object " + found_.state.manifest + " lacks offsets that its head names");
    found_.listed = std::make_shared<const manifest>(std::move(listed));
    found_.parts = found_.listed->parts;
    load_all_parts(store_, found_.listed, then<part_list>([this](part_list parts) {
                     found_.parts = std::move(parts);
                     list_from(0);
                   }));
  }

  void list_from(std::size_t index) {
    if (index == found_.listed->folders.size())
      return look_for_objects();
    store_.list(found_.listed->folders[index], then<listing>([this, index](listing found) {
                  for (auto& one : found)
                    present_.insert(std::move(one.key));
                  list_from(index + 1);
                }));
  }

  void look_for_objects() {
    const part* first = nullptr;
    for (const auto& one : found_.parts)
      if (one.end > found_.state.start && !present_.contains(found_.listed->key_of(one))
          && (!first || one.base < first->base))
        first = &one;
    if (!first)
      return done_(std::move(found_));
    found_.missing_from = first->base;
    give_up("object " + found_.listed->key_of(*first) + " is missing");
  }

  objects::object_store& store_;
  stored_head found_;
  objects::completion<stored_head> done_;
  std::set<std::string> present_;
};

} // namespace

std::set<std::string> stored_head::keys() const {
  std::set<std::string> all{key, state.manifest};
  for (const auto& one : parts)
    all.insert(listed->key_of(one));
  return all;
}

void load_head(objects::object_store& store, const std::string& key, objects::completion<stored_head> done) {
  std::make_shared<head_loader>(store, key, std::move(done))->start();
}

void load_state(objects::object_store& store, const std::string& head_key,
                objects::completion<metadata::tier_state> done) {
  load_object(store, head_key, decode_head, std::move(done));
}

void load_manifest(objects::object_store& store, const std::string& key, objects::completion<manifest> done) {
  load_object(store, key, decode_manifest, std::move(done));
}

void load_page(objects::object_store& store, const manifest& of, const part& page,
               objects::completion<part_list> done) {
  auto decode = [page, folders = of.folders.size()](std::string_view data) { return decode_page(data, page, folders); };
  load_object(store, of.key_of(page), decode, std::move(done));
}

void load_footer(objects::object_store& store, const std::string& key, const part& object,
                 objects::completion<footer> done) {
  auto decode = [object](std::string_view data) { return decode_footer(data, object); };
  load_object(store, key, decode, std::move(done), footer_range(object));
}

void load_all_parts(objects::object_store& store, const manifest_ptr& of, objects::completion<part_list> done) {
  load_pages_from(store, of, 0, std::make_shared<part_list>(of->parts), std::move(done));
}

} // namespace troupe::tier
