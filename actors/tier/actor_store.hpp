// An object store whose completions run in an actor.
#pragma once

#include "actors/storage/disk_messages.hpp"
#include "runtime/object_store/object_store.hpp"

namespace troupe {

/// Part of the state of an actor that runs every posted_job. Completions that arrive after its end are dropped.
class actor_store final : public objects::object_store {
public:
  /// `after_each` follows every completion.
  actor_store(objects::object_store& store, caf::actor_addr self, std::function<void()> after_each)
      : store_(store), self_(std::move(self)),
        after_each_(std::make_shared<std::function<void()>>(std::move(after_each))) {}

  /// Returns a completion for any thread. It does not keep the actor alive.
  template <class T>
  objects::completion<T> in_actor(objects::completion<T> done) const {
    return [self = self_, after = std::weak_ptr{after_each_}, done = std::move(done)](result<T> outcome) {
      if (auto actor = caf::actor_cast<caf::actor>(self))
        caf::anon_send(actor, posted_job{[after, done, outcome = std::move(outcome)]() mutable {
                         if (auto follow_up = after.lock()) {
                           done(std::move(outcome));
                           (*follow_up)();
                         }
                       }});
    };
  }

  void put(std::string key, std::vector<bytes> content, objects::completion<void> done) override {
    store_.put(std::move(key), std::move(content), in_actor(std::move(done)));
  }
  void copy_object(std::string source, std::string key, objects::completion<void> done) override {
    store_.copy_object(std::move(source), std::move(key), in_actor(std::move(done)));
  }
  void get(std::string key, std::optional<objects::byte_range> range, objects::completion<bytes> done) override {
    store_.get(std::move(key), range, in_actor(std::move(done)));
  }
  void list(std::string folder, objects::completion<std::vector<objects::listed_object>> done) override {
    store_.list(std::move(folder), in_actor(std::move(done)));
  }
  void list_matching(std::string folder, objects::key_filter matches,
                     objects::completion<std::vector<objects::listed_object>> done) override {
    store_.list_matching(std::move(folder), std::move(matches), in_actor(std::move(done)));
  }
  void list_folders(std::string folder, objects::completion<std::vector<std::string>> done) override {
    store_.list_folders(std::move(folder), in_actor(std::move(done)));
  }
  void remove(std::vector<std::string> keys, objects::completion<void> done) override {
    store_.remove(std::move(keys), in_actor(std::move(done)));
  }

private:
  objects::object_store& store_;
  caf::actor_addr self_;
  std::shared_ptr<std::function<void()>> after_each_;
};

} // namespace troupe
