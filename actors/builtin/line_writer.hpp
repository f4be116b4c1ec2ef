// Appends lines to a file.
//
// A file is either shared by writers that only append, or has one owner, which may truncate it. A marker beside the
// file records that owner, and so outlasts its lock. A writer that takes the file from another owner sets it aside.
#pragma once

#include "actors/builtin/user_file.hpp"

#include <troupe/handler.hpp>

#include <functional>
#include <utility>

namespace troupe::builtin {

/// What claim() does with a file that has content but no matching commit.
enum class unknown_content : std::uint8_t {
  set_aside, ///< renames it to NAME.old-N, since the content may be someone else's
  keep,
};

struct file_claim {
  std::string owner; ///< no other writer has the same
  /// The end of that file at the owner's last commit.
  std::function<std::optional<file_mark>(std::uint64_t inode)> committed;
  bool is_repeated = false; ///< this owner has made a claim before
};

class line_writer {
public:
  /// Creates the file. It may be shared with other writers and rotated, unless claim() is called.
  explicit line_writer(file_location location);

  /// Locks the file for the life of this writer and truncates it to its committed end.
  /// The claim is kept, for the file in another directory to which the path may lead later.
  void claim(const file_claim& wanted, unknown_content unknown = unknown_content::set_aside);
  /// Makes the file a shared one, if this is still its owner.
  void end_claim(const std::string& owner) const;
  /// Throws outage if the file has an owner, even one that is not running. So does every write without a claim.
  void require_unclaimed() const;
  /// The path to which a claim has renamed a file since the last call.
  std::optional<std::string> take_old_name() { return std::exchange(old_name_, {}); }
  file_mark end() const { return file_.mark(file_.status().st_size); }
  /// The lines up to the next sync() go to the file that the path names at the first of them.
  void add(std::string_view line);
  /// Makes the lines durable. Returns the end of the file if any were added since the last call.
  std::optional<file_mark> sync();

private:
  user_file open() const;
  void set_aside();
  outage claimed_error() const;
  void follow_path();
  void lock_for_append() const;
  void write_buffer();

  file_location location_;
  user_file file_;
  std::string buffer_;
  std::optional<std::string> old_name_;
  std::optional<file_claim> claim_;
  bool has_unsynced_ = false;
};

} // namespace troupe::builtin
