// Derives the settings of an instance's intake and handler from those of the instance.
#pragma once

#include "actors/worker/any_thread/placed_settings.hpp"
#include "actors/worker/instance/handler_slot.hpp"
#include "runtime/worker/intake/intake.hpp"

namespace troupe::worker {

/// In milliseconds.
std::int64_t transaction_timeout_of(const placed_settings& actor);

/// Null if batches are handled as they arrive.
std::shared_ptr<intake> make_intake(const instance_settings& instance);

handler_settings stream_handler_settings(const instance_settings& instance, progress_tracker& progress,
                                         std::shared_ptr<const input_marks> marks);

} // namespace troupe::worker
