// Preloaded into a node: while the file BAD_SECTOR holds "POSITION PATH", that block of that file behaves like a bad
// sector. Reads and partial writes fail with EIO. A write of the whole block heals it, and removes the order.

#include <cerrno>
#include <cstdlib>
#include <dlfcn.h>
#include <filesystem>
#include <fstream>
#include <string>
#include <sys/uio.h>
#include <unistd.h>

namespace {

constexpr off_t block_bytes = 4096;

bool hits_bad_sector(int fd, off_t at, size_t size, bool writes) {
  const char* order = std::getenv("BAD_SECTOR");
  off_t block = 0;
  std::string path;
  std::error_code ignored;
  if (!order || !(std::ifstream{order} >> block >> path)
      || std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(fd), ignored) != path)
    return false;
  const auto end = at + static_cast<off_t>(size);
  if (writes && at <= block && end >= block + block_bytes)
    return ::unlink(order) != 0;
  return at < block + block_bytes && end > block;
}

template <class Data>
ssize_t transfer(const char* name, int fd, Data* data, size_t size, off_t at) {
  if (hits_bad_sector(fd, at, size, std::is_const_v<Data>)) {
    errno = EIO;
    return -1;
  }
  return reinterpret_cast<ssize_t (*)(int, Data*, size_t, off_t)>(dlsym(RTLD_NEXT, name))(fd, data, size, at);
}

} // namespace

extern "C" ssize_t pread(int fd, void* data, size_t size, off_t at) { return transfer("pread", fd, data, size, at); }

extern "C" ssize_t pwrite(int fd, const void* data, size_t size, off_t at) {
  return transfer("pwrite", fd, data, size, at);
}

extern "C" ssize_t pwritev(int fd, const iovec* parts, int count, off_t at) {
  size_t size = 0;
  for (int i = 0; i < count; ++i)
    size += parts[i].iov_len;
  if (hits_bad_sector(fd, at, size, true)) {
    errno = EIO;
    return -1;
  }
  return reinterpret_cast<decltype(&pwritev)>(dlsym(RTLD_NEXT, "pwritev"))(fd, parts, count, at);
}
