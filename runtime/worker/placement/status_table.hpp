// The status of the instances in one node or job. Instances write it, and any thread reads it.
#pragma once

#include "runtime/worker/placement/report.hpp"

#include <memory>

namespace troupe::worker {

class status_table {
public:
  /// An entry that is listed as long as its handle lives.
  class entry {
  public:
    template <class F>
    void update(const F& change) {
      std::lock_guard lock{mutex_};
      change(status_);
    }
    void set_state(instance_state state) {
      update([state](instance_status& status) { status.state = state; });
    }
    instance_status get() const {
      std::lock_guard lock{mutex_};
      return status_;
    }

  private:
    mutable std::mutex mutex_;
    instance_status status_;
  };

  std::shared_ptr<entry> add(const instance_status& initial) {
    auto added = std::make_shared<entry>();
    added->update([&](instance_status& status) { status = initial; });
    std::lock_guard lock{mutex_};
    entries_[{initial.actor, initial.instance}] = added;
    return added;
  }

  /// By actor and instance.
  std::vector<instance_status> list() {
    std::lock_guard lock{mutex_};
    std::erase_if(entries_, [](const auto& one) { return one.second.expired(); });
    std::vector<instance_status> all;
    for (const auto& [key, weak] : entries_)
      if (auto one = weak.lock())
        all.push_back(one->get());
    return all;
  }

private:
  std::mutex mutex_;
  std::map<std::pair<std::string, std::int32_t>, std::weak_ptr<entry>> entries_;
};

using status_entry = std::shared_ptr<status_table::entry>;

} // namespace troupe::worker
