#include "tests/simulation/applications/applications.hpp"

#include "actors/registry/gateway.hpp"
#include "runtime/metadata/actor_definition.hpp"
#include "runtime/wire/alter_configs.hpp"
#include "tests/simulation/cluster/driver.hpp"
#include <nlohmann/json.hpp>

#include <spdlog/fmt/fmt.h>
#include <sstream>
#include <troupe/application.hpp>

namespace troupe::simulation::cluster {

namespace {

using pending_response = std::shared_ptr<std::optional<registry::response>>;

/// Null if the node does not run.
pending_response call_registry(const member& node, registry::request what) {
  if (!node.is_ready())
    return nullptr;
  auto pending = std::make_shared<std::optional<registry::response>>();
  node.schemas()->submit(std::move(what), security::principal::internal(),
                         [pending](registry::response got) { *pending = std::move(got); });
  return pending;
}

std::string schema_prefix(const plan& drawn) { return fmt::format("S{}_", drawn.incarnation); }

class schema_writer final : public sequential_client {
public:
  schema_writer(const world_parts& world, std::uint64_t seed) : sequential_client(world, "schema writer", seed) {
    pause();
  }

private:
  void pause() {
    after(draw(2'000), [this] { finishing_ ? stop() : register_schema(); });
  }

  void register_schema() {
    auto schema = schema_prefix(world_.drawn) + std::to_string(++count_);
    const nlohmann::json body{{"schema", fmt::format(R"({{"type":"record","name":"{}","fields":[]}})", schema)}};
    auto pending = call_registry(*world_.nodes[random_.below(world_.nodes.size())],
                                 {"POST", {"subjects", schema, "versions"}, {}, body.dump()});
    if (!pending)
      return pause();
    after(0, [this, pending, schema] {
      if (*pending)
        (*pending)->status == 200 ? registered(schema, nlohmann::json::parse((*pending)->body).at("id")) : pause();
    });
  }

  void registered(const std::string& schema, std::int32_t id) {
    note(fmt::format("{} has id {}", schema, id));
    world_.features.saw(feature::registry);
    world_.records.id_given(world_.drawn.name, schema_id_kind, id, schema);
    const std::string frame{0, static_cast<char>(id >> 24), static_cast<char>(id >> 16), static_cast<char>(id >> 8),
                            static_cast<char>(id)};
    produce({world_.drawn.topic_of(workload::typed).name, 0}, {{schema, frame}}, [this](std::int64_t) { pause(); });
  }

  int count_ = 0;
};

/// Its state is the offset that it expects next. An output is "INCARNATION PARTITION OFFSET EXPECTED".
struct counting_handler {
  void operator()(const message& input, troupe::context& context) const {
    auto& state = context.store<std::string, std::int64_t>("next");
    auto expected = state.get("offset").value_or(0);
    state.put("offset", input.offset() + 1);
    context.send("outputs", input.key(),
                 fmt::format("{} {} {} {}", incarnation, input.partition(), input.offset(), expected));
    features->saw(feature::actor);
  }

  int incarnation;
  exercised* features;
};

class actor_feeder final : public sequential_client {
public:
  actor_feeder(const world_parts& world, std::uint64_t seed) : sequential_client(world, "actor feeder", seed) {
    wire::alter_configs_request request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = static_cast<std::int8_t>(metadata::resource_kind::actor);
    resource.resource_name = actor_name;
    for (const auto& [key, value] :
         to_configs(counting_actor(inputs().name, world.drawn.topic_of(workload::output).name)))
      resource.configs.push_back({key, value});
    call<wire::alter_configs_response>(
        {{inputs().name, 0}}, request, [](auto& r) { return r.responses.at(0).error_code; },
        [this](wire::error_code code, auto&) {
          code == wire::error_code::none ? feed() : wrong("unexpected " + status());
        });
  }

private:
  const topic_wish& inputs() const { return world_.drawn.topic_of(workload::input); }

  void feed() {
    if (finishing_)
      return stop();
    auto text = world_.drawn.own("input " + std::to_string(++count_));
    produce({inputs().name, draw(inputs().partitions)}, {{text, text}},
            [this](std::int64_t) { after(draw(500), [this] { feed(); }); });
  }

  int count_ = 0;
};

std::string check_outputs(driver& runs, site& at, bool has_restored_state) {
  const auto& inputs = at.drawn.topic_of(workload::input);
  auto outputs = runs.read_log(at, {at.drawn.topic_of(workload::output).name, 0});
  if (!outputs || outputs->stable < outputs->end)
    return "the outputs cannot be read to their end";
  std::map<log_position, int> counts;
  for (const auto& [offset, entry] : outputs->committed) {
    int incarnation = 0;
    log_position input;
    std::int64_t expected = 0;
    std::istringstream{entry.value.value()} >> incarnation >> input.partition >> input.at >> expected;
    auto first = at.known.facts({inputs.name, input.partition}).first_offset;
    if (incarnation != at.drawn.incarnation || (input.at < first && !has_restored_state))
      continue;
    ++counts[input];
    // The state may also have counted inputs that the disaster took, and a reset empties it. A restore may go back to
    // such a point.
    auto may_differ = incarnation > 0 && input.at == first && (expected > first || !has_restored_state);
    may_differ |= expected == 0 && runs.actor_resets.contains({input.partition, input.at});
    may_differ |= incarnation > 1 && input.at < first && !counts.contains({input.partition, input.at - 1});
    if (!may_differ && expected < input.at && input.at <= first) // `tier repair` leaves a gap for a missing object
      if (auto log = runs.read_log(at, {inputs.name, input.partition}); log && log->start <= expected)
        may_differ = log->committed.lower_bound(expected) == log->committed.lower_bound(input.at);
    if (expected != input.at && !may_differ)
      return fmt::format("input {} of partition {} met the state of offset {}", input.at, input.partition, expected);
  }
  for (place where{inputs.name, 0}; where.partition < inputs.partitions; ++where.partition) {
    auto log = runs.read_log(at, where);
    if (!log)
      return where.to_string() + " cannot be read";
    for (auto offset = at.known.facts(where).first_offset; offset < log->end; ++offset)
      if (auto count = counts[{where.partition, offset}]; count != 1)
        return fmt::format("offset {} of {} has {} outputs", offset, where.to_string(), count);
  }
  return {};
}

} // namespace

void plan_applications(plan& drawn) {
  if (drawn.has(feature::registry))
    drawn.add_topic("typed", 1, workload::typed);
  if (drawn.has(feature::actor)) {
    drawn.add_topic("inputs", 2, workload::input);
    drawn.add_topic("outputs", 1, workload::output);
  }
}

std::shared_ptr<const application> make_actor_types(const plan& drawn, exercised& features) {
  if (!drawn.has(feature::actor))
    return nullptr;
  auto types = std::make_shared<application>();
  types->add<counting_handler>(actor_name, drawn.incarnation, &features);
  return types;
}

std::unique_ptr<client> make_schema_writer(const world_parts& world, std::uint64_t seed) {
  return std::make_unique<schema_writer>(world, seed);
}

void audit_schemas(driver& runs, site& at) {
  auto left = runs.world.records.ids(at.drawn.name, schema_id_kind);
  auto look_up_next = [&]() -> std::string {
    for (; !left.empty(); left.erase(left.begin())) {
      const auto& [id, schema] = *left.begin();
      auto nodes = at.present_nodes();
      auto pending =
          call_registry(*nodes[runs.world.random.below(nodes.size())], {"GET", {"schemas", "ids", std::to_string(id)}});
      if (!pending || !runs.run_until([&] { return pending->has_value(); }, 30'000))
        return "the registry does not respond";
      const auto& [status, body] = **pending;
      if (status == 404 ? schema.starts_with(schema_prefix(at.drawn)) : body.find(schema + "\\\"") == std::string::npos)
        return fmt::format("id {} was given to {}, and is now {}", id, schema, body);
    }
    return {};
  };
  runs.await("the audit of the schemas", look_up_next, outcome::correctness);
}

metadata::actor_definition counting_actor(const std::string& input, const std::string& output) {
  metadata::actor_definition actor{actor_name, actor_name, {input}, {output}};
  actor.guarantee = metadata::actor_guarantee::exactly_once;
  actor.restart_backoff_max_ms = 1'000;
  return actor;
}

std::unique_ptr<client> make_actor_feeder(const world_parts& world, std::uint64_t seed) {
  return std::make_unique<actor_feeder>(world, seed);
}

void audit_actor(driver& runs, site& at, bool has_restored_state) {
  runs.await(
      "the audit of the actor", [&] { return check_outputs(runs, at, has_restored_state); }, outcome::correctness);
}

} // namespace troupe::simulation::cluster
