// The workloads of the schema registry and of a placed actor.
#pragma once

#include "runtime/metadata/actor_definition.hpp"
#include "tests/simulation/cluster/client.hpp"

namespace troupe::simulation::cluster {

class driver;
class site;

constexpr auto actor_name = "counter";
constexpr auto schema_id_kind = "schema id";

/// Adds the topics of those that the plan has.
void plan_applications(plan& drawn);
/// Null without the actor.
std::shared_ptr<const application> make_actor_types(const plan& drawn, exercised& features);

/// Registers a new schema again and again, and writes a record with its id.
std::unique_ptr<client> make_schema_writer(const world_parts& world, std::uint64_t seed);
/// No id stands for another schema than it was given to. Those given since the last disaster all exist.
void audit_schemas(driver& runs, site& at);

/// The definition of the actor.
metadata::actor_definition counting_actor(const std::string& input, const std::string& output);
/// Defines the actor, and writes its input.
std::unique_ptr<client> make_actor_feeder(const world_parts& world, std::uint64_t seed);
/// Every input since the last disaster has one output, and met the state that the input before it had left.
/// `has_restored_state`: the same state must also have counted every restored input once.
void audit_actor(driver& runs, site& at, bool has_restored_state);

} // namespace troupe::simulation::cluster
