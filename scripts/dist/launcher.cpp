// bin/NAME of a packed folder. Runs libexec/NAME with the folder's own dynamic loader, lib/NAME.
//
// It is linked statically, so it needs neither a shell nor a C library. The library path is an argument of the loader
// rather than a variable, so child processes do not inherit it.
#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstring>
#include <string>
#include <vector>

#include <sys/auxv.h>
#include <unistd.h>

namespace {

int report_failure(const char* action, const char* path) {
  std::fprintf(stderr, "%s: cannot %s %s: %s. Keep the unpacked folder whole, and link to the program in its bin/\n",
               program_invocation_short_name, action, path, std::strerror(errno));
  return 127;
}

} // namespace

int main(int argc, char** argv) {
  const auto* invoked = reinterpret_cast<const char*>(::getauxval(AT_EXECFN));
  char resolved[PATH_MAX];
  if (!::realpath(invoked, resolved))
    return report_failure("resolve", invoked);
  const std::string self = resolved;
  const auto last_slash = self.rfind('/');
  const auto root = self.substr(0, self.rfind('/', last_slash - 1));
  const auto loader = root + "/lib" + self.substr(last_slash);
  const auto program = root + "/libexec" + self.substr(last_slash);
  // The loader splits the path at colons before it expands $ORIGIN, so the folder may have any name.
  std::vector<const char*> arguments{argv[0],   "--inhibit-cache", "--inhibit-rpath",
                                     "",        "--library-path",  "$ORIGIN/../lib",
                                     "--argv0", argv[0],           program.c_str()};
  arguments.insert(arguments.end(), argv + 1, argv + argc + 1);
  ::execv(loader.c_str(), const_cast<char* const*>(arguments.data()));
  return report_failure("run", loader.c_str());
}
