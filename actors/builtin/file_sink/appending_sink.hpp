// A `file_sink` with a `path`: each value becomes a line of one file.
#pragma once

#include "actors/builtin/file_sink/file_sink.hpp"
#include "actors/builtin/line_writer.hpp"

namespace troupe::builtin {

class appending_sink {
public:
  appending_sink(const file_sink_options& options, const node_permissions& node, const context& in);

  /// Throws worker::wrong_node if the earlier lines are in a directory that this node does not see.
  void start(context& in);
  void add(const message& input);
  void flush(context& in);

private:
  void require_same_directory(context& in) const;
  void claim_file(context& in);
  void report_old_file(context& in);

  const node_permissions& node_;
  std::string path_;
  std::optional<std::string> key_separator_;
  std::optional<line_writer> writer_;
  std::optional<std::uint64_t> last_inode_; ///< of the file that got the last lines
};

} // namespace troupe::builtin
