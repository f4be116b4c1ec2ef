// The content of a log file. Reading it always makes progress, and gives each line that has text exactly once.
#include "actors/builtin/log_records.hpp"
#include <troupe/check.hpp>

#include <algorithm>

#include <sys/mman.h>
#include <unistd.h>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe::builtin;
  const std::string_view content{reinterpret_cast<const char*>(data), size};
  const user_file file{::memfd_create("log", 0), "log"};
  file.check(::write(file.descriptor(), data, size), "write");
  static_cast<void>(unreadable_format_of(content));
  CHECK(end_of_last_line(file) <= std::ssize(content));
  auto letters_in = [](std::string_view text) {
    return std::ranges::count_if(text, [](char c) { return c > ' ' && c <= '~'; });
  };
  for (const auto& starts_record : {record_start{}, record_start{[](auto line) { return !line.starts_with(' '); }}}) {
    std::int64_t offset = 0;
    std::ptrdiff_t letters = 0;
    for (const auto end : {file_end::growing, file_end::quiet, file_end::complete})
      for (log_records found; !(found = read_records(file, offset, starts_record, end)).values.empty();) {
        CHECK(found.end_offset > offset);
        offset = found.end_offset;
        for (const auto& value : found.values)
          letters += letters_in(value);
      }
    CHECK(letters == letters_in(content));
  }
  return 0;
}
