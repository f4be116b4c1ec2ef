// The protocol in which nodes divide the instances of an actor, in the consumer group of the actor's name.
#pragma once

namespace troupe {

constexpr const char* placement_protocol = "troupe-placement";

} // namespace troupe
