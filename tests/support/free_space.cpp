// Reports at least a quarter of the volume of FREE_SPACE_FOLDER as free. sandbox.py preloads it on a fuller disk, where
// `troupe status` would fail and the balancer would refuse moves. Volumes that tests mount keep their real figures.
#include <cstdlib>

#include <dlfcn.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

namespace {

bool is_on_test_volume(const char* path) {
  const char* folder = std::getenv("FREE_SPACE_FOLDER");
  struct stat asked {};
  struct stat tests {};
  return folder != nullptr && ::stat(path, &asked) == 0 && ::stat(folder, &tests) == 0 && asked.st_dev == tests.st_dev;
}

template <class Volume>
int measure(const char* function, const char* path, Volume* volume) {
  const int code = reinterpret_cast<int (*)(const char*, Volume*)>(::dlsym(RTLD_NEXT, function))(path, volume);
  if (code == 0 && volume->f_bavail < volume->f_blocks / 4 && is_on_test_volume(path))
    volume->f_bavail = volume->f_bfree = volume->f_blocks / 4;
  return code;
}

} // namespace

extern "C" int statvfs(const char* file, struct statvfs* buf) noexcept { return measure("statvfs", file, buf); }

extern "C" int statvfs64(const char* file, struct statvfs64* buf) noexcept { return measure("statvfs64", file, buf); }
