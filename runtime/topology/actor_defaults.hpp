// The defaults of an actor that a file or a program declares.
//
// They are written into its definition. An option that a stored definition lacks always means the same, so an actor
// keeps its behavior through an upgrade until it is declared again, and a plan then shows each default that changes.
#pragma once

#include "runtime/metadata/actor_definition.hpp"
#include "runtime/metadata/metadata_version.hpp"

#include <troupe/handler_traits.hpp>

#include <optional>

namespace troupe::topology {

/// What the defaults of an actor depend on, besides its own definition.
struct defaults_context {
  /// Empty if neither this program nor a running node knows the actor's type.
  std::optional<handler_traits> traits{};
  /// The actor gets no value that a cluster at this level cannot store.
  metadata::metadata_level level = metadata::metadata_level::latest;
  /// All actors of the cluster once this one is declared, by name. Null for an actor that a program runs itself, with
  /// cluster::run(): it has no disk, and cannot wait for other actors.
  const std::map<std::string, metadata::actor_definition>* actors = nullptr;
  /// Its present definition. Null for a new actor.
  const metadata::actor_definition* stored = nullptr;
};

/// Sets the options that `declared` leaves out. Never call it for a definition that is read from a cluster.
metadata::actor_definition with_defaults(metadata::actor_definition declared, const defaults_context& context);

} // namespace troupe::topology
