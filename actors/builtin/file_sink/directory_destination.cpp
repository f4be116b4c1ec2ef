#include "actors/builtin/file_sink/destination.hpp"
#include "actors/builtin/user_file.hpp"
#include "runtime/base/closed_directory.hpp"

#include <fcntl.h>
#include <unistd.h>

namespace troupe::builtin {

namespace {

namespace fs = std::filesystem;

constexpr std::int64_t small_file_max_bytes = 4 << 10;

/// Resolves its path anew for each call, so it follows a file system that is mounted later.
class directory_destination final : public destination {
public:
  directory_destination(const std::string& path, std::vector<std::string> allowed, context in)
      : name_((fs::path{path} / "").lexically_normal().parent_path()), allowed_(std::move(allowed)),
        in_(std::move(in)) {
    if (name_.empty())
      name_ = ".";
  }

  const std::string& name() const override { return name_; }
  bool is_local() const override { return true; }

  std::future<result<void>> put(const std::string& key, std::string content) override {
    std::promise<result<void>> outcome;
    try {
      write(key, content);
      outcome.set_value({});
    } catch (const std::runtime_error& thrown) {
      outcome.set_value(fail(errc::io_error, thrown.what()));
    }
    in_.renew();
    return outcome.get_future();
  }

  std::optional<std::string> read(const std::string& key) override try {
    const auto location = locate(fs::path{name_} / key);
    const auto file = location ? location->open(location->name(), O_RDONLY) : std::nullopt;
    return file ? std::optional{file->read(0, small_file_max_bytes)} : std::nullopt;
  } catch (const std::runtime_error& thrown) {
    throw outage{thrown.what()};
  }

  std::optional<std::string> find(const std::string& folder, const objects::key_filter& matches) override try {
    const auto inside = locate(fs::path{name_} / folder / "any");
    if (!inside)
      return std::nullopt;
    const auto root = inside->directory().descriptor_path();
    for (const auto& entry : fs::recursive_directory_iterator{root, fs::directory_options::skip_permission_denied}) {
      in_.renew();
      if (auto key = folder + entry.path().lexically_relative(root).string(); matches(key))
        return key;
    }
    return std::nullopt;
  } catch (const std::runtime_error& thrown) {
    throw outage{thrown.what()};
  }

private:
  /// Nothing if the directory of `file` does not exist.
  std::optional<file_location> locate(const fs::path& file) const {
    try {
      return file_location{allowed_, file};
    } catch (const std::system_error& thrown) {
      if (thrown.code() != std::errc::no_such_file_or_directory)
        throw;
      return std::nullopt;
    }
  }

  /// Creates the directories above `file`, but none of file_directories itself, which may be a mount point.
  file_location create_location(const fs::path& file) const {
    if (auto found = locate(file))
      return std::move(*found);
    const auto folder = fs::weakly_canonical(fs::absolute(allowed_.front() / file).parent_path());
    for (const auto& root : allowed_)
      if (fs::weakly_canonical(fs::absolute(root) / ".") / "" == folder / "")
        throw std::runtime_error{folder.string() + ", which is one of this node's file_directories, does not exist"};
    const auto above = create_location(folder);
    const auto& parent = above.directory();
    if (::mkdirat(parent.descriptor(), above.name().c_str(), closed_directory_mode) != 0 && errno != EEXIST)
      parent.check(-1, "create a directory in");
    parent.check(::fsync(parent.descriptor()), "sync");
    return {allowed_, file};
  }

  /// The temporary name is always the same, so the next attempt takes over what a crash has left. The file is not
  /// truncated first, because a zombie may be about to rename it.
  void write(const std::string& key, std::string_view content) const {
    const auto location = create_location(fs::path{name_} / key);
    const auto temporary = '.' + location.name() + ".tmp";
    const auto file = location.open(temporary, O_RDWR | O_CREAT).value();
    for (auto rest = content; !rest.empty();) {
      const auto count = ::write(file.descriptor(), rest.data(), rest.size());
      file.check(count, "write");
      rest.remove_prefix(static_cast<std::size_t>(count));
    }
    file.check(::ftruncate(file.descriptor(), std::ssize(content)), "truncate");
    file.check(::fsync(file.descriptor()), "sync");
    const auto& folder = location.directory();
    file.check(::renameat(folder.descriptor(), temporary.c_str(), folder.descriptor(), location.name().c_str()),
               "rename");
    folder.check(::fsync(folder.descriptor()), "sync");
  }

  std::string name_;
  std::vector<std::string> allowed_;
  context in_;
};

} // namespace

std::unique_ptr<destination> open_directory(const std::string& path, const node_permissions& node, const context& in) {
  return std::make_unique<directory_destination>(path, node.directories, in);
}

} // namespace troupe::builtin
