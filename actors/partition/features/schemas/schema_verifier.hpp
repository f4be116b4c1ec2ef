// Checks the schema ids of produced batches, for topics with confluent.{key,value}.schema.validation. A batch with an
// id that is not known yet waits for the registry, and its producer's later batches queue behind it. The sessions'
// request budget bounds their memory.
#pragma once

#include "actors/partition/leader/leader_appends.hpp"
#include "runtime/registry/id_validator.hpp"

#include <functional>

namespace troupe {

/// A partition's way to the built-in registry.
class schema_id_source {
public:
  /// Calls `done` once, on any thread.
  std::function<void(registry::request, std::function<void(registry::response)> done)> ask;
};

class schema_verifier {
public:
  static bool is_wanted(const partition_context& context) {
    return context.options.key_schema_validation || context.options.value_schema_validation;
  }

  /// `append` takes the requests that passed.
  schema_verifier(const partition_context& context, leader_appends& appends,
                  std::function<void(append_request&)> append)
      : context_(context), appends_(appends), append_(std::move(append)) {}

  /// False if the request can bypass the verifier.
  bool is_needed() const { return is_wanted(context_) || !held_.empty(); }
  /// Appends, refuses or holds it.
  void submit(append_request& request);
  /// Submits it if that is needed.
  bool takes(append_request& request);
  /// Moves all held requests to `out`.
  void resign(std::vector<append_request>& out);

private:
  struct held_append {
    append_request request;
    std::uint64_t arrival = 0;
    producer_id producer = no_producer_id;
  };

  void advance(held_append one);
  /// False if it must wait.
  bool settle(held_append& one);
  void ask(const registry::schema_claim& claim);

  const partition_context& context_;
  leader_appends& appends_;
  std::function<void(append_request&)> append_;
  registry::id_validator validator_;
  std::vector<held_append> held_;
  std::shared_ptr<schema_verifier*> self_; ///< a response may arrive after the leadership has ended
};

} // namespace troupe
