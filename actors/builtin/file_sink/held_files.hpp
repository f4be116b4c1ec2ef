// The files of a rolling `file_sink` that are not at their destination yet. They are rows of the actor's stores, so
// they commit with its input offsets.
//
// Files that are sealed together form a roll. Rolls are numbered from 0, and the last one is open.
//
//     store "parts"    ROLL ' ' FOLDER ' ' INDEX -> the next bytes of that file, which is a series of gzip members
//     store "seals"    ROLL                      -> the name of each file of that roll, within its folder
//     store "rolling"  "open"                    -> the number of the open roll
//                      "opened"                  -> when that got its first line, in milliseconds since 1970
//
// ROLL and INDEX have ten digits. A sealed file never changes its name or its bytes.
#pragma once

#include <troupe/context.hpp>

namespace troupe::builtin {

struct sealed_file {
  std::int64_t roll = 0;
  std::string folder;
  std::string key; ///< FOLDER/NAME
};

class held_files {
public:
  explicit held_files(context& in);

  /// `lines` is not empty. It stays in memory until store_lines().
  void add(const std::string& folder, std::string_view lines, std::int64_t now_ms);
  /// Appends one gzip member to each file that has new lines.
  void store_lines();
  /// Names the open files STEM-ROLL.jsonl.gz, and opens the next roll. Does nothing if there are none.
  void seal(const std::string& stem);

  std::int64_t open_roll() const { return open_roll_; }
  /// Empty while the open roll has no line.
  std::optional<std::int64_t> opened_ms() const { return opened_ms_; }
  /// Without the lines in memory. These two count what the rows take in the store, so tiny files count too.
  std::size_t open_bytes() const { return open_bytes_; }
  std::size_t sealed_bytes() const { return sealed_bytes_; }
  std::size_t unstored_bytes() const { return unstored_bytes_; }

  /// At most `count_max` files of the oldest roll, if its number is below `roll_end`.
  std::vector<sealed_file> oldest(std::int64_t roll_end, std::size_t count_max) const;
  std::string content_of(const sealed_file& file) const;
  void erase(const sealed_file& file);

private:
  key_value_store<std::string, std::string>& parts_;
  key_value_store<std::string, std::string>& seals_;
  key_value_store<std::string, std::int64_t>& numbers_;
  std::map<std::string, std::string> unstored_; ///< lines by folder
  std::int64_t open_roll_;
  std::optional<std::int64_t> opened_ms_;
  std::int64_t next_index_ = 0; ///< above that of every part of the open roll
  std::size_t open_bytes_ = 0;
  std::size_t sealed_bytes_ = 0;
  std::size_t unstored_bytes_ = 0;
};

} // namespace troupe::builtin
