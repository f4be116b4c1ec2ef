// Preloaded: stat() of a path below HUNG_MOUNT does not return while the file HUNG_WHILE exists.
#include <cstdlib>
#include <cstring>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

extern "C" int stat(const char* path, struct stat* status) noexcept {
  while (std::strstr(path, std::getenv("HUNG_MOUNT")) == path && access(std::getenv("HUNG_WHILE"), F_OK) == 0)
    usleep(50'000);
  return fstatat(AT_FDCWD, path, status, 0);
}

// A libstdc++ that was built for a C library before 2.33 calls this instead.
extern "C" int __xstat(int /*version*/, const char* path, struct stat* status) noexcept { return stat(path, status); }
