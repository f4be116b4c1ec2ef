#include "tests/simulation/queues/queue_checker.hpp"

namespace troupe::simulation::cluster {

void queue_checker::wrong(log_position where, const std::string& why) {
  report_.fail(outcome::correctness, "queue: offset " + std::to_string(where.at) + " of partition "
                                         + std::to_string(where.partition) + " " + why);
}

void queue_checker::produced(log_position where, const std::string& value) {
  auto& known = jobs_[where].value;
  if (!known.empty() && known != value)
    wrong(where, "has two values");
  known = value;
}

void queue_checker::delivered(log_position where, const std::string& value, std::int16_t count,
                              std::uint64_t requested_at) {
  produced(where, value);
  if (jobs_[where].confirmed_at <= requested_at)
    wrong(where, "was delivered after its acknowledgement was confirmed");
  if (count < 1 || count > simulated_delivery_limit)
    wrong(where, "has the delivery count " + std::to_string(count));
}

void queue_checker::confirmed(log_position where) {
  auto& at = jobs_[where].confirmed_at;
  at = std::min(at, ++confirmations_);
}

void queue_checker::drained() {
  for (const auto& [where, one] : jobs_)
    if (!one.is_processed && !dead_.contains(one.value))
      return wrong(where, "is lost: it was neither accepted nor dead-lettered");
}

} // namespace troupe::simulation::cluster
