// Checks the schema ids of produced batches, for topics with confluent.{key,value}.schema.validation. A batch with an
// id that is not known yet waits for the registry, and its producer's later batches queue behind it. The sessions'
// request budget bounds their memory.
#pragma once

#include "actors/partition/partition_feature.hpp"
#include "runtime/registry/id_validator.hpp"

#include <functional>

namespace troupe {

/// A partition's way to the built-in registry.
class schema_id_source {
public:
  /// Calls `done` once, on any thread.
  std::function<void(registry::request, std::function<void(registry::response)> done)> ask;
};

class schema_verifier final : public partition_feature {
public:
  static bool is_wanted(const partition_context& context) {
    return context.options.key_schema_validation || context.options.value_schema_validation;
  }
  using partition_feature::partition_feature;

  bool takes_append(append_request& request) override;
  void resign(std::vector<append_request>& held) override;

private:
  struct held_append {
    append_request request;
    std::uint64_t arrival = 0;
    producer_id producer = no_producer_id;
  };

  /// If not, it is refused, or moved to held_.
  bool passes(held_append& one);
  void ask(const registry::schema_claim& claim);
  void on_answer(const registry::schema_claim& claim, const registry::response& answer);

  const partition_context& context_ = parts_.context;
  registry::id_validator validator_;
  std::vector<held_append> held_;
  std::shared_ptr<schema_verifier*> self_; ///< a response may arrive after the leadership has ended
};

} // namespace troupe
