// Files of the file actors, confined to the node's file_directories. Errors are thrown, which fails the actor.
#pragma once

#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <sys/stat.h>

namespace troupe::builtin {

/// A position in a file, with a checksum of the file's first bytes and of those before the position. The checksum
/// recognizes a copy of the file, a truncation and a reused inode.
struct file_mark {
  std::uint64_t inode = 0;
  std::int64_t offset = 0;
  std::uint32_t checksum = 0;
  std::int64_t modified_ns = 0;

  std::string to_string() const;
  static file_mark parse(const std::string& text);
  friend bool operator==(const file_mark&, const file_mark&) = default;
};

class gzip_reader;

class user_file {
public:
  /// Takes ownership of the descriptor. `path` is for messages.
  user_file(int descriptor, std::string path);

  int descriptor() const { return ::fileno(stream_.get()); }
  const std::string& path() const { return path_; }
  /// Leads to this file even after a rename.
  std::filesystem::path descriptor_path() const { return "/proc/self/fd/" + std::to_string(descriptor()); }
  struct stat status() const;
  std::int64_t modified_ns() const;
  /// Fewer bytes only at the end of the file.
  std::string read(std::int64_t offset, std::int64_t size) const;
  file_mark mark(std::int64_t offset) const;
  /// Whether the file has the content that the mark was made of.
  bool matches(const file_mark& earlier) const;
  /// Throws with errno if a system call returned -1.
  void check(std::int64_t result, const char* verb) const;

  /// For a gzip file: reads and marks now refer to its content. `on_progress` is called for each MiB.
  void unpack(std::function<void()> on_progress);
  bool is_unpacked() const { return gzip_ != nullptr; }
  /// Whether a read has ended early, because the gzip file is incomplete or corrupt.
  bool is_damaged() const;

private:
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> stream_;
  std::string path_;
  std::shared_ptr<gzip_reader> gzip_;
};

/// The place of a file. Its directory stays open, so that a symbolic link added later leads nowhere else.
class file_location {
public:
  /// A relative path is below the first of the `allowed` directories. The file's directory must exist.
  file_location(const std::vector<std::string>& allowed, const std::filesystem::path& path);

  /// Whether the path still names the open directory, which a moved link or a rename changes.
  bool is_current() const;
  /// The location that the path names now. Throws if its directory is missing or not allowed.
  file_location reopened() const;

  const std::string& name() const { return name_; }
  /// The absolute path of the directory as it was written, with its links.
  const std::filesystem::path& written_directory() const { return written_directory_; }
  const user_file& directory() const { return directory_; }
  /// The regular files in the directory.
  std::vector<std::string> list() const;
  /// Nothing if it does not exist. Refuses a symbolic link anywhere in `name`, and whatever is not a regular file.
  std::optional<user_file> open(const std::string& name, int flags) const;

private:
  std::vector<std::string> allowed_;
  user_file directory_;
  std::filesystem::path written_directory_;
  std::string name_;
};

} // namespace troupe::builtin
