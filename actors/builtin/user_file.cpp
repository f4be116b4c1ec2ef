#include "actors/builtin/user_file.hpp"

#include "actors/builtin/gzip_reader.hpp"
#include "runtime/base/closed_directory.hpp"
#include "runtime/base/crc32c.hpp"

#include <algorithm>
#include <sstream>

#include <fcntl.h>
#include <unistd.h>

namespace troupe::builtin {

namespace {

namespace fs = std::filesystem;

constexpr std::int64_t checksummed_bytes = 1024;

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
  require_allowed(fs::read_symlink(directory.descriptor_path())); // the path may have changed since the first check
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
  if (const auto cause = errno; result < 0)
    throw std::system_error{cause, std::generic_category(),
                            std::string{"cannot "} + verb + ' ' + path_
                                + (cause == EROFS ? " (under systemd, add the directory to ReadWritePaths)" : "")};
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

void user_file::unpack(std::function<void()> on_progress) {
  gzip_ = std::make_shared<gzip_reader>(*this, std::move(on_progress));
}

bool user_file::is_damaged() const { return gzip_ && gzip_->is_damaged(); }

std::string user_file::read(std::int64_t offset, std::int64_t size) const {
  if (gzip_)
    return gzip_->read(offset, size);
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
  return (earlier.offset == 0 || !read(earlier.offset - 1, 1).empty())
         && mark(earlier.offset).checksum == earlier.checksum;
}

file_location::file_location(const std::vector<std::string>& allowed, const fs::path& path)
    : allowed_(allowed), directory_(open_allowed_directory(allowed, path)),
      written_directory_(fs::absolute(allowed.front() / path).parent_path()), name_(path.filename()) {
  if (name_.empty())
    throw std::runtime_error{"'" + path.string() + "' does not name a file"};
}

bool file_location::is_current() const {
  const auto opened = directory_.status();
  struct stat named {};
  return ::stat(written_directory_.c_str(), &named) == 0 && named.st_dev == opened.st_dev
         && named.st_ino == opened.st_ino;
}

file_location file_location::reopened() const { return {allowed_, written_directory_ / name_}; }

std::vector<std::string> file_location::list() const {
  std::vector<std::string> names;
  for (auto& entry : fs::directory_iterator{directory_.descriptor_path()})
    if (!entry.is_symlink() && entry.is_regular_file())
      names.push_back(entry.path().filename());
  return names;
}

std::optional<user_file> file_location::open(const std::string& name, int flags) const {
  auto path = directory_.path() + '/' + name;
  std::optional<user_file> parent;
  auto parent_descriptor = [&] { return (parent ? *parent : directory_).descriptor(); };
  for (const auto& part : fs::path{name}.parent_path())
    parent = user_file{::openat(parent_descriptor(), part.c_str(), O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC), path};
  const auto last = fs::path{name}.filename();
  auto descriptor =
      ::openat(parent_descriptor(), last.c_str(), flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, closed_file_mode);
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
