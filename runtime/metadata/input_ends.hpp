// Where each input of an actor ended when it was added. The actor may begin after older records have expired, but a
// newer record that is deleted before its first read is a gap. Pure.
//
//     input.ends = entry { ',' entry }        entry = topic { ':' the end of a partition, from 0 on }
//
// An entry has the topic's name, not its id, so it still applies once the topic is restored or created again.
#pragma once

#include "runtime/base/types.hpp"

#include <map>
#include <string>
#include <vector>

namespace troupe::metadata {

class input_ends {
public:
  /// Leaves out what is malformed.
  static input_ends parse(std::string_view text);
  /// Leaves out the topics that do not fit into actor_input_ends_max_bytes.
  std::string to_string() const;

  void add(const std::string& topic, const std::map<partition_id, offset>& ends);
  /// Copies that topic's entry. False if `other` has none.
  bool add_from(const input_ends& other, const std::string& topic);

  /// Whether a partition that now begins at `start` is known to have lost a record that is newer than its entry.
  bool has_lost_newer(const std::string& topic, partition_id partition, offset start) const;

private:
  std::map<std::string, std::vector<std::int64_t>> ends_; ///< a partition beyond these ended at 0
};

} // namespace troupe::metadata
