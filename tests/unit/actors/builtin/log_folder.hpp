// A directory of logs with a follower, for the tests of file_source.
#pragma once

#include "actors/builtin/log_follower.hpp"

#include <algorithm>
#include <fstream>

#include <zlib.h>

namespace troupe::builtin {

/// Real files, whose times and follower use a virtual clock.
struct log_folder {
  std::filesystem::path root;
  std::string pattern = "app.log";
  std::string base; ///< the directory of the pattern
  record_start starts_record;
  std::int64_t line_timeout_ms = 0;
  std::vector<std::string> exclusions;
  std::optional<std::int64_t> skip_before_ns;
  std::map<std::string, std::string> positions;
  std::map<std::string, std::string> records; ///< by log, each followed by '|'
  std::string csv_header;                     ///< of the last records
  std::string warnings;
  std::function<void()> on_progress = [] {};
  std::optional<log_follower> follower; ///< reset() is a restart
  std::int64_t now_ms = 1'000'000;
  std::filesystem::file_time_type written_at = std::filesystem::file_time_type::clock::now();

  log_folder() {
    std::string name = std::filesystem::temp_directory_path() / "troupe-logs-XXXXXX";
    root = ::mkdtemp(name.data());
  }
  ~log_folder() { std::filesystem::remove_all(root); }

  void touch(const std::string& name) {
    std::filesystem::last_write_time(root / name, written_at += std::chrono::milliseconds{10});
  }
  void append(const std::string& name, const std::string& text) {
    std::filesystem::create_directories((root / name).parent_path());
    std::ofstream{root / name, std::ios::app} << text;
    touch(name);
  }
  void rename(const std::string& from, const std::string& to) const { std::filesystem::rename(root / from, root / to); }
  void truncate(const std::string& name) {
    std::filesystem::resize_file(root / name, 0);
    touch(name);
  }
  user_file open(const std::string& name) const { return file_location{{root}, "x"}.open(name, 0).value(); }
  std::string content(const std::string& name) const { return open(name).read(0, INT32_MAX); }
  /// Keeps the original.
  void compress(const std::string& name) {
    auto* file = ::gzopen((root / (name + ".gz")).c_str(), "w1");
    ::gzputs(file, content(name).c_str());
    ::gzclose(file);
    std::filesystem::last_write_time(root / (name + ".gz"), std::filesystem::last_write_time(root / name));
  }

  void step() {
    if (!follower)
      follower.emplace(log_listing{{{root}, base + "x"},
                                   pattern,
                                   {starts_record,
                                    [this](const auto& text) { warnings += text + '\n'; },
                                    [this] { on_progress(); },
                                    {root},
                                    line_timeout_ms,
                                    exclusions,
                                    skip_before_ns}},
                       positions);
    const auto made = follower->read(now_ms);
    for (const auto& [name, found] : made.records) {
      for (const auto& value : found.values)
        records[name] += value + '|';
      csv_header = found.csv_header;
    }
    for (const auto& [name, position] : made.positions)
      if (position)
        positions[name] = *position;
      else
        positions.erase(name);
    now_ms += made.wait_ms;
  }
  /// Takes the records of app.log.
  std::string run(std::int64_t time_ms = 40'000) {
    for (auto end_ms = now_ms + time_ms; now_ms < end_ms;)
      step();
    auto taken = records.extract("app.log");
    return taken ? taken.mapped() : "";
  }
  void link(const std::string& name, const std::filesystem::path& target) const {
    std::filesystem::create_directories((root / name).parent_path());
    std::filesystem::remove(root / name);
    std::filesystem::create_symlink(target, root / name);
  }
  void follow(const std::string& directory, const std::string& files) {
    base = directory;
    pattern = files;
    follower.reset();
  }
  bool has_one_problem(std::string_view text) const {
    const auto problems = follower->problems(now_ms);
    return problems.size() == 1 && problems.front().find(text) != text.npos;
  }
  bool has_one_warning(std::string_view text) const {
    return std::ranges::count(warnings, '\n') == 1 && warnings.find(text) != text.npos;
  }
};

} // namespace troupe::builtin
