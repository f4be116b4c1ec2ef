// A producer that writes to one topic until it is told to finish, and retries every refusal that Kafka's clients retry.
#pragma once

#include "tests/simulation/transactions/sequential_client.hpp"

namespace troupe::simulation::cluster {

class restore_writer final : public sequential_client {
public:
  using listener = std::function<void(const place& where, std::int64_t offset, const std::string& value)>;

  restore_writer(const world_parts& world, std::string topic, std::int32_t partitions, listener on_acknowledged,
                 std::uint64_t seed);

private:
  void write();

  std::string topic_;
  std::int32_t partitions_;
  listener on_acknowledged_;
};

} // namespace troupe::simulation::cluster
