// The built-in actor that sends the records of log files.
#pragma once

#include <troupe/context.hpp>

namespace troupe::builtin {

class log_follower;

class file_source {
public:
  /// `allowed` are the node's file_directories.
  explicit file_source(std::vector<std::string> allowed) : allowed_(std::move(allowed)) {}

  void start(context& in);

private:
  void poll(context& in);

  std::vector<std::string> allowed_;
  std::shared_ptr<log_follower> follower_;
};

} // namespace troupe::builtin
