// The simulated object store as a command sees it.
#pragma once

#include "runtime/simulated/simulated_object_store.hpp"

#include <set>

namespace troupe::simulation {

/// Answers at once and without faults, since commands block on their requests. Several threads may read it.
class bucket_view final : public objects::object_store {
public:
  explicit bucket_view(objects::simulated_bucket& bucket) : bucket_(bucket) {}

  void put(std::string, std::vector<bytes>, objects::completion<void>) override {
    CHECK(false, "only brokers write objects");
  }

  void remove(std::vector<std::string>, objects::completion<void>) override {
    CHECK(false, "only brokers remove objects");
  }

  void get(std::string key, std::optional<objects::byte_range> range, objects::completion<bytes> done) override {
    auto found = bucket_.objects().find(key);
    if (found == bucket_.objects().end())
      return done(fail(errc::not_found, key));
    auto content = found->second.view();
    done(bytes::copy_of(range ? content.substr(range->position, range->size_bytes) : content));
  }

  void list(std::string folder, objects::completion<std::vector<objects::listed_object>> done) override {
    std::vector<objects::listed_object> found;
    for (const auto& [key, content] : bucket_.objects())
      if (key.starts_with(folder))
        found.push_back({key, content.size()});
    done(std::move(found));
  }

  void list_folders(std::string folder, objects::completion<std::vector<std::string>> done) override {
    std::set<std::string> names;
    for (const auto& [key, content] : bucket_.objects())
      if (auto slash = key.find('/', folder.size()); key.starts_with(folder) && slash != std::string::npos)
        names.insert(key.substr(folder.size(), slash - folder.size()));
    done(std::vector<std::string>{names.begin(), names.end()});
  }

private:
  objects::simulated_bucket& bucket_;
};

} // namespace troupe::simulation
