// A file with a given text that is removed at the end of its scope.
#pragma once

#include "caf/test/unit_test.hpp"

#include <cstdio>
#include <fstream>

#include <unistd.h>

class temporary_file {
public:
  explicit temporary_file(std::string_view text) {
    auto descriptor = ::mkstemp(path_.data());
    CAF_REQUIRE(descriptor >= 0);
    ::close(descriptor);
    std::ofstream{path_} << text;
  }
  ~temporary_file() { std::remove(path_.c_str()); }
  temporary_file(const temporary_file&) = delete;
  temporary_file& operator=(const temporary_file&) = delete;

  const std::string& path() const { return path_; }

private:
  std::string path_ = "/tmp/troupe-test-XXXXXX";
};
