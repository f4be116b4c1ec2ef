// Helpers for tests of the object store layer.
#pragma once

#include "tests/support/check_contains.hpp"
#include <troupe/error.hpp>

#include <filesystem>
#include <fstream>
#include <functional>
#include <map>

#include <cstdlib>

namespace troupe::test {

/// "ok", or the error's name and detail.
template <class T>
std::string outcome_of(const result<T>& outcome) {
  return outcome ? "ok" : std::string{name(outcome.error().code)} + ": " + outcome.error().detail;
}

/// An environment that has only these variables.
inline std::function<std::string(const char*)> environment_of(std::map<std::string, std::string> variables) {
  return [variables = std::move(variables)](const char* name) {
    return variables.contains(name) ? variables.at(name) : std::string{};
  };
}

class scratch_directory {
public:
  scratch_directory() { path = ::mkdtemp(path.data()); }
  scratch_directory(const scratch_directory&) = delete;
  scratch_directory& operator=(const scratch_directory&) = delete;
  ~scratch_directory() { std::filesystem::remove_all(path); }

  /// Replaces the file atomically, and returns its path.
  std::string write(const std::string& name, std::string_view content) const {
    auto file = std::filesystem::path{path} / name;
    std::filesystem::create_directories(file.parent_path());
    std::ofstream{file.string() + ".new"} << content;
    std::filesystem::rename(file.string() + ".new", file);
    return file;
  }

  std::string path = std::filesystem::temp_directory_path() / "troupe-objects-XXXXXX";
};

} // namespace troupe::test

#define CHECK_OK(outcome) CAF_CHECK_EQUAL(::troupe::test::outcome_of(outcome), "ok")
#define CHECK_FAILS(outcome, part) CHECK_CONTAINS(::troupe::test::outcome_of(outcome), part)
