#include "cli/program.hpp"

#include "cli/command_line.hpp"

#include <iostream>

#include <fcntl.h>

namespace troupe {

namespace {

application running_program;

/// Where one of them is closed, a socket or file would get its number, and be read or written as if it was it. To use
/// what is put there is an error.
void occupy_standard_streams() {
  for (int stream : {0, 1, 2}) // open() takes the lowest number that is free
    if (::fcntl(stream, F_GETFD) < 0)
      ::open("/dev/null", stream == 0 ? O_WRONLY : O_RDONLY);
}

} // namespace

const application& command::program_types() { return running_program; }

int application::run(int argc, char** argv) const {
  running_program = *this;
  occupy_standard_streams();
  if (types_.empty()) // handlers print from several threads, which only synchronized streams allow
    std::ios::sync_with_stdio(false);
  return command::run_command_line({argv + 1, argv + argc}, {std::cout, std::cerr});
}

} // namespace troupe
