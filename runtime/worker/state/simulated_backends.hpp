// State backends in memory, for tests and simulations. They outlive a simulated node, as its disk does.
#pragma once

#include "runtime/worker/state/state_backend.hpp"

#include <map>
#include <utility>

namespace troupe::worker {

/// For one thread.
class simulated_backends final : public state_backends {
public:
  struct contents {
    std::map<std::string, std::string, std::less<>> rows;
    std::optional<error> fault; ///< set it to make the backend fail
    std::size_t rows_written = 0;
    bool is_open = false;
    std::size_t rows_read = 0;
  };

  result<std::shared_ptr<state_backend>> open(const instance_name& name) override {
    auto& found = all[name];
    if (!found)
      found = std::make_shared<contents>();
    if (found->is_open)
      return fail(errc::in_use, "it is still open");
    if (found->fault)
      return std::unexpected{*found->fault};
    return std::make_shared<backend>(found);
  }

  void remove(const instance_name& name) override {
    if (auto found = all.find(name); found != all.end() && !found->second->is_open)
      all.erase(found);
  }

  std::vector<instance_name> list_closed() override {
    std::vector<instance_name> names;
    for (const auto& [name, one] : all)
      if (!one->is_open)
        names.push_back(name);
    return names;
  }

  /// The node has died: what it had open can no longer write.
  void disown() {
    for (auto& [name, one] : all) {
      one = std::make_shared<contents>(*one);
      one->is_open = false;
    }
  }

  std::map<instance_name, std::shared_ptr<contents>> all;

private:
  class backend final : public state_backend {
  public:
    explicit backend(std::shared_ptr<contents> data) : data_(std::move(data)) { data_->is_open = true; }
    ~backend() override { close(); }

    std::optional<std::string> get(std::string_view key) override {
      if (failure())
        return std::nullopt;
      auto found = data_->rows.find(key);
      return found == data_->rows.end() ? std::nullopt : std::optional{found->second};
    }
    std::vector<row> read(std::string_view from, std::string_view end, std::size_t count) override {
      std::vector<row> rows;
      if (!failure())
        for (auto at = data_->rows.lower_bound(from); at != data_->rows.end() && at->first < end && rows.size() < count;
             ++at)
          rows.emplace_back(*at);
      if (data_)
        data_->rows_read += rows.size();
      return rows;
    }
    void write(const std::vector<change>& changes) override {
      if (failure())
        return;
      data_->rows_written += changes.size();
      for (const auto& [key, value] : changes)
        if (value)
          data_->rows[key] = *value;
        else
          data_->rows.erase(key);
    }
    std::optional<error> failure() const override {
      return data_ ? data_->fault : error{errc::shutting_down, "it is closed"};
    }
    void close() override {
      if (auto data = std::exchange(data_, {}))
        data->is_open = false;
    }

  private:
    std::shared_ptr<contents> data_;
  };
};

} // namespace troupe::worker
