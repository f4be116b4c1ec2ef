// The built-in actor that sends the records of log files.
#pragma once

#include "actors/builtin/log_records.hpp"
#include "runtime/metadata/actor_definition.hpp"

#include <troupe/context.hpp>

namespace troupe::builtin {

class log_follower;
class option_reader;

struct file_source_options {
  file_source_options() = default;
  explicit file_source_options(option_reader& read);
  /// Throws std::invalid_argument.
  static file_source_options of(const metadata::actor_configs& written);

  std::filesystem::path path;
  std::optional<std::string> key;
  record_start starts_record;
  std::chrono::milliseconds line_timeout{};
  std::vector<std::string> exclude_files;
  bool starts_at_end = false;
  std::optional<std::chrono::milliseconds> skip_older_than;
};

class file_source {
public:
  /// `allowed` are the node's file_directories.
  file_source(std::string node, std::vector<std::string> allowed)
      : node_(std::move(node)), allowed_(std::move(allowed)) {}

  void start(context& in);

private:
  std::optional<std::int64_t> skip_before_ns(context& in) const;
  /// Those with which the files of options.path were last skipped, if they were.
  std::optional<std::vector<std::string>> former_exclusions(context& in) const;
  void poll(context& in);

  std::string node_;
  std::vector<std::string> allowed_;
  file_source_options options_;
  std::shared_ptr<log_follower> follower_;
  bool is_skipping_ = false; ///< until the positions at the ends of the existing files are stored
};

} // namespace troupe::builtin
