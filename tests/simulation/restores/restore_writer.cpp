#include "tests/simulation/restores/restore_writer.hpp"

#include "runtime/record/builder.hpp"
#include "runtime/wire/produce.hpp"

namespace troupe::simulation::cluster {

restore_writer::restore_writer(const world_parts& world, std::string topic, std::int32_t partitions,
                               listener on_acknowledged, std::uint64_t seed)
    : sequential_client(world, "writer of " + topic, seed), topic_(std::move(topic)), partitions_(partitions),
      on_acknowledged_(std::move(on_acknowledged)) {
  write();
}

void restore_writer::write() {
  const place where{topic_, draw(partitions_)};
  const auto value = std::to_string(random_.next());
  record::batch_builder builder;
  CHECK(builder.add(world_.clock.wall(), value, value).has_value(), "a small batch can be built");
  call<wire::produce_response>(
      {where, 3, 12}, wire::produce_request{{}, -1, 2'000, {{where.topic, {}, {{where.partition, builder.build()}}}}},
      [](auto& response) { return response.responses.at(0).partition_responses.at(0).error_code; },
      [this, where, value](wire::error_code code, auto& response) {
        if (code != wire::error_code::none)
          return wrong("unexpected " + status());
        on_acknowledged_(where, response.responses[0].partition_responses[0].base_offset, value);
        after(draw(400), [this] { finishing_ ? stop() : write(); });
      });
}

} // namespace troupe::simulation::cluster
