// The topics into which Troupe copies records by itself: those that an actor owns, and GROUP-failed. A copy is no more
// public than its original, so each records in copied.from every topic that its copies may come from.
#pragma once

#include "runtime/metadata/actor_definition.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/metadata/records.hpp"

namespace troupe::metadata {

/// The inputs of the actor that owns the topic with these configs, as views into `image`. Empty if there is no such
/// definition.
std::vector<std::string_view> inputs_copied_into(const metadata_image& image, const config_overrides& configs);

/// Its sources, their sources and so on, as views into `image`.
std::vector<std::string_view> originals_of(const metadata_image& image, const topic& copies);

/// The configs of a topic that is created or gets an owner, with the inputs of that owner as sources. One that brings
/// sources along is another actor's copy, such as a mirror, and keeps those. If a source stays out of the object store,
/// so do its letters and replays.
config_overrides with_originals(const metadata_image& image, config_overrides configs);

/// Likewise for the existing topics of an actor, whose new definition may add an input.
std::vector<record> originals_records(const metadata_image& image, const actor_definition& actor);

} // namespace troupe::metadata
