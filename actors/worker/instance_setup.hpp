// Derives the settings of an instance's processor and handler from those of the instance.
#pragma once

#include "actors/worker/instance.hpp"
#include "actors/worker/processor.hpp"

namespace troupe::worker {

processor_settings instance_processor_settings(const instance_settings& instance, progress_tracker& progress,
                                               std::shared_ptr<const input_marks> marks);

} // namespace troupe::worker
