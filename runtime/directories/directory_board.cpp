#include "runtime/directories/directory_board.hpp"

#include "runtime/directories/replica_refill.hpp"

namespace troupe {

void directory_board::on_change(std::function<void()> wake) {
  const std::lock_guard lock{mutex_};
  wake_ = std::move(wake);
}

bool directory_board::fail(std::size_t index, std::string why) {
  const std::lock_guard lock{mutex_};
  auto is_new = locations_.fail(index, std::move(why));
  wake_();
  return is_new;
}

void directory_board::request_move(const topic_partition& name, std::size_t target) {
  const std::lock_guard lock{mutex_};
  locations_.set_target(name, target);
  requests_.insert(name);
  if (requests_.size() == 1)
    wake_();
}

std::shared_ptr<replica_refill> directory_board::request_refill(const topic_partition& name) {
  const std::lock_guard lock{mutex_};
  if (auto running = refill_of(name))
    return running;
  requests_.insert(name);
  wake_();
  return refills_[name] = std::make_shared<replica_refill>();
}

std::shared_ptr<replica_refill> directory_board::refill_of(const topic_partition& name) {
  const std::lock_guard lock{mutex_};
  std::erase_if(refills_, [](const auto& one) { return one.second->outcome().has_value(); });
  const auto found = refills_.find(name);
  return found == refills_.end() ? nullptr : found->second;
}

std::shared_ptr<const metadata::metadata_image> directory_board::image() const {
  const std::lock_guard lock{mutex_};
  return image_;
}

void directory_board::set_image(std::shared_ptr<const metadata::metadata_image> image) {
  const std::lock_guard lock{mutex_};
  image_.swap(image);
}

std::set<topic_partition> directory_board::take_requests() {
  const std::lock_guard lock{mutex_};
  return std::exchange(requests_, {});
}

std::vector<directory_board::summary> directory_board::summaries() const {
  const std::lock_guard lock{mutex_};
  std::vector<summary> all;
  std::size_t shown = 0;
  for (const auto& one : locations_.directories()) {
    all.push_back({one.path, one.is_online(), one.failure, one.replicas, one.futures, one.condition});
    if (one.state != directories::directory_state::removed || one.replicas > 0)
      shown = all.size();
  }
  all.resize(shown);
  return all;
}

} // namespace troupe
