#include "actors/builtin/log_records.hpp"

#include "actors/builtin/file_tail.hpp"
#include "runtime/base/text.hpp"

#include <unistd.h>

namespace troupe::builtin {

std::int64_t first_written_byte(const user_file& file) {
  constexpr std::int64_t scan_bytes = 4096;
  auto offset = file.is_unpacked() ? 0 : std::max<std::int64_t>(::lseek(file.descriptor(), 0, SEEK_DATA), 0);
  for (std::string data; !(data = file.read(offset, scan_bytes)).empty(); offset += std::ssize(data))
    if (auto first = data.find_first_not_of('\0'); first != data.npos)
      return offset + static_cast<std::int64_t>(first);
  return offset;
}

std::string describe_unreadable(const user_file& file, std::string_view format) {
  return "cannot read " + file.path() + ": its format is " + std::string{format} + "; use UTF-8 text or gzip";
}

log_records read_records(const user_file& file, std::int64_t offset, const record_start& starts_record, file_end end) {
  if (offset == 0) {
    const auto start = file.read(0, 3);
    const auto mark_bytes = std::ssize(start) - std::ssize(without_byte_order_mark(start));
    offset = mark_bytes > 0 ? mark_bytes : first_written_byte(file);
  } else if (const auto edge = file.read(offset - 1, 3);
             edge.size() > 1 && edge[0] != '\n') { // that line has been sent
    offset += edge[1] == '\n' ? 1 : edge.ends_with("\r\n") ? 2 : 0;
  }
  const auto data = file.read(offset, file_tail::line_max_bytes);
  const auto is_full = std::ssize(data) == file_tail::line_max_bytes;
  std::string_view rest = data;
  if (auto lines_size = rest.rfind('\n') + 1; is_full ? lines_size > 0 : end != file_end::complete || file.is_damaged())
    rest = rest.substr(0, lines_size);
  log_records found{{}, offset + std::ssize(rest)};
  auto last_start = offset;
  while (!rest.empty()) {
    auto line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    line.remove_suffix(line.ends_with('\r') ? 1 : 0);
    if (found.values.empty() || !starts_record || starts_record(line)) {
      found.values.emplace_back(line);
      last_start = offset + (line.data() - data.data());
    } else {
      found.values.back().append("\n").append(line);
    }
  }
  if (starts_record && (is_full ? found.values.size() > 1 : end == file_end::growing && !found.values.empty())) {
    found.values.pop_back();
    found.end_offset = last_start;
  }
  return found;
}

} // namespace troupe::builtin
