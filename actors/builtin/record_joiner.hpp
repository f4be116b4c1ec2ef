// Joins the lines of one piece of a file into records.
//
// A line continues the last record of its stream if that ends inside a container's split line or a quoted cell, or if
// `multiline` says so. A container has two streams, whose records may interleave; any other file has one.
#pragma once

#include "actors/builtin/container_line.hpp"
#include "actors/builtin/csv_text.hpp"

#include <functional>

namespace troupe::builtin {

/// Whether a line starts a record. If it is empty, every line does.
using record_start = std::function<bool(std::string_view line)>;

/// What may still be appended to the end of a file.
enum class file_end : std::uint8_t {
  growing,  ///< more of its last record
  quiet,    ///< only the rest of an unfinished line
  complete, ///< nothing
};

struct log_records {
  std::vector<std::string> values{};
  std::int64_t end_offset = 0;
  std::string csv_header{}; ///< the value for csv_header_name; empty unless their file is a table
  bool awaits_rest = false; ///< a record is held back, because a split line or a quoted cell has not ended
};

class record_joiner {
public:
  /// `separator` is that of a CSV file.
  record_joiner(const record_start& starts_record, std::optional<char> separator)
      : starts_record_(starts_record), separator_(separator) {}

  /// `line` has no line end, is at `offset` in its file, and must outlive the joiner.
  void add(std::string_view line, std::int64_t offset);
  /// The records up to the last offset that no record spans or may yet span, in the order of their first lines.
  /// The added lines end at `end_offset`. With `must_progress`, it returns all records instead of none.
  log_records finish(std::int64_t end_offset, file_end end, bool must_progress);

private:
  struct extent {
    std::int64_t first_line = 0; ///< offsets
    std::int64_t last_line = 0;
  };
  struct stream {
    std::optional<std::size_t> record{}; ///< the one that the next line may continue
    bool is_unfinished = false;          ///< the next line continues it in any case
    bool is_json = false;                ///< its last message is a JSON object
    std::string_view time{};             ///< of its last line
  };

  void add_container_line(std::string_view line, const container_line& envelope, std::int64_t offset);
  bool starts_container_record(std::string_view line, const container_line& envelope) const;
  void append(stream& to, std::string_view line, std::int64_t offset, bool starts);

  const record_start& starts_record_;
  std::optional<char> separator_;
  std::vector<std::string> values_;
  std::vector<extent> extents_; ///< of values_
  stream plain_;
  stream out_;
  stream error_;
};

} // namespace troupe::builtin
