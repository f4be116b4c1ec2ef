// The program that runs this command line.
#pragma once

#include <troupe/application.hpp>

namespace troupe::command {

/// Those of application::run(), without the built-in ones.
const application& program_types();

} // namespace troupe::command
