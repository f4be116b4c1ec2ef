#include "actors/builtin/user_file.hpp"

#include "runtime/base/crc32c.hpp"

#include <algorithm>
#include <sstream>

#include <fcntl.h>
#include <unistd.h>

namespace troupe::builtin {

namespace {

namespace fs = std::filesystem;

constexpr std::int64_t checksummed_bytes = 1024;

fs::path descriptor_path(const user_file& file) { return "/proc/self/fd/" + std::to_string(file.descriptor()); }

user_file open_allowed_directory(const std::vector<std::string>& allowed, const fs::path& file) {
  if (allowed.empty())
    throw std::runtime_error{"cannot use " + file.string() + ": file_directories is not set on this node"};
  auto require_allowed = [&](const fs::path& resolved) {
    auto contains = [&](const fs::path& root) {
      return (resolved / "").string().starts_with((fs::weakly_canonical(fs::absolute(root)) / "").string());
    };
    if (std::none_of(allowed.begin(), allowed.end(), contains))
      throw std::runtime_error{file.string() + " is outside this node's file_directories"};
  };
  auto path = fs::weakly_canonical(fs::absolute(allowed.front() / file).parent_path());
  require_allowed(path);
  user_file directory{::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC), path};
  require_allowed(fs::read_symlink(descriptor_path(directory))); // the path may have changed since the first check
  return directory;
}

} // namespace

std::string file_mark::to_string() const {
  return (std::ostringstream{} << inode << ' ' << offset << ' ' << checksum << ' ' << modified_ns).str();
}

file_mark file_mark::parse(const std::string& text) {
  file_mark mark;
  if (!(std::istringstream{text} >> mark.inode >> mark.offset >> mark.checksum >> mark.modified_ns) || mark.offset < 0)
    throw std::runtime_error{"the stored file position is malformed"};
  return mark;
}

user_file::user_file(int descriptor, std::string path)
    : stream_(descriptor < 0 ? nullptr : ::fdopen(descriptor, "r"), std::fclose), path_(std::move(path)) {
  check(stream_ ? 0 : -1, "open");
}

void user_file::check(std::int64_t result, const char* verb) const {
  if (result < 0)
    throw std::system_error{errno, std::generic_category(), std::string{"cannot "} + verb + ' ' + path_};
}

struct stat user_file::status() const {
  struct stat found {};
  check(::fstat(descriptor(), &found), "stat");
  return found;
}

std::int64_t user_file::modified_ns() const {
  auto time = status().st_mtim;
  return time.tv_sec * 1'000'000'000 + time.tv_nsec;
}

std::string user_file::read(std::int64_t offset, std::int64_t size) const {
  std::string data(static_cast<std::size_t>(std::clamp<std::int64_t>(status().st_size - offset, 0, size)), '\0');
  auto count = ::pread(descriptor(), data.data(), data.size(), offset);
  check(count, "read");
  data.resize(static_cast<std::size_t>(count));
  return data;
}

file_mark user_file::mark(std::int64_t offset) const {
  auto size = std::min(offset, checksummed_bytes);
  return {status().st_ino, offset, crc32c(read(0, size) + read(offset - size, size)), modified_ns()};
}

bool user_file::matches(const file_mark& earlier) const {
  return status().st_size >= earlier.offset && mark(earlier.offset).checksum == earlier.checksum;
}

file_location::file_location(const std::vector<std::string>& allowed, const fs::path& path)
    : directory_(open_allowed_directory(allowed, path)), name_(path.filename()) {
  if (name_.empty())
    throw std::runtime_error{"'" + path.string() + "' does not name a file"};
}

std::vector<std::string> file_location::list() const {
  std::vector<std::string> names;
  for (auto& entry : fs::directory_iterator{descriptor_path(directory_)})
    if (!entry.is_symlink() && entry.is_regular_file())
      names.push_back(entry.path().filename());
  return names;
}

std::optional<user_file> file_location::open(const std::string& name, int flags) const {
  auto path = directory_.path() + '/' + name;
  auto descriptor = ::openat(directory_.descriptor(), name.c_str(), flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0666);
  if (descriptor < 0 && errno == ENOENT && (flags & O_CREAT) == 0)
    return std::nullopt;
  if (descriptor < 0 && errno == ELOOP)
    throw std::runtime_error{path + " is a symbolic link: name the file itself"};
  user_file file{descriptor, path};
  if (!S_ISREG(file.status().st_mode))
    throw std::runtime_error{path + " is not a regular file"};
  return file;
}

} // namespace troupe::builtin
