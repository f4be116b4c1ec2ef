// Makes sure that the files of a rolling `file_sink` continue those that are at its destination.
//
// Each instance keeps a marker there, .troupe/RUN-INSTANCE, with the number of rolls whose upload has begun. An empty
// marker makes no claim, so an operator can create one to accept the destination as it is.
//
//     store "destination"  "name" -> of the destination that has the marker
//                          "last" -> ROLL ' ' KEY of the file that was written last
#pragma once

#include "actors/builtin/file_sink/destination.hpp"
#include "actors/builtin/file_sink/held_files.hpp"

namespace troupe::builtin {

class destination_guard {
public:
  destination_guard(destination& to, std::string node, context& in);

  /// The beginning of the names of this instance's files.
  std::string file_stem() const;
  /// Whether the stores say that the destination has this instance's marker.
  bool is_established() const;
  /// Throws needs_operator or worker::wrong_node if writing could repeat, replace or scatter records. False while a new
  /// instance does not see the directory of instance 0.
  bool establish(std::int64_t open_roll);
  [[noreturn]] void reject_unshared_directory() const;

  /// Must have succeeded before the first file of the roll is put. Throws as establish().
  std::future<result<void>> announce(std::int64_t roll);
  void note_written(const sealed_file& file);

private:
  std::string marker_key() const;
  std::string remedy(const std::string& marker_step) const;
  void reject_former_run();
  void reject_rewinds(const std::string& marker, std::int64_t open_roll);
  [[noreturn]] void reject_missing_marker() const;

  destination& to_;
  std::string node_;
  context in_;
  key_value_store<std::string, std::string>& rows_;
};

} // namespace troupe::builtin
