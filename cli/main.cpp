// The program `troupe`.
#include "cli/command_line.hpp"

#include <iostream>

#include <fcntl.h>

namespace {

/// Where one of them is closed, a socket or file would get its number, and be read or written as if it was it. To use
/// what is put there is an error.
void occupy_standard_streams() {
  for (int stream : {0, 1, 2}) // open() takes the lowest number that is free
    if (::fcntl(stream, F_GETFD) < 0)
      ::open("/dev/null", stream == 0 ? O_WRONLY : O_RDONLY);
}

} // namespace

int main(int argc, char** argv) {
  occupy_standard_streams();
  std::ios::sync_with_stdio(false);
  return troupe::command::run_command_line({argv + 1, argv + argc}, {std::cout, std::cerr});
}
