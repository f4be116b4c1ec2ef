#include "actors/builtin/log_records.hpp"

#include "actors/builtin/file_tail.hpp"
#include "runtime/base/file_format.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>
#include <cerrno>

#include <unistd.h>

namespace troupe::builtin {

namespace {

/// Fewer NUL bytes in a row are part of their line: a program has logged them.
constexpr std::string_view unwritten_run{"\0\0\0\0", 4};

/// Whether the lines have NUL bytes inside, and not just where a power loss has left some.
bool is_binary_sample(std::string_view sample) {
  const auto is_line_end = [&](std::size_t at) {
    return at < sample.size() && (sample[at] == '\n' || sample[at] == '\r');
  };
  std::ptrdiff_t runs = 0;
  for (auto start = sample.find('\0'); start != sample.npos;) {
    const auto end = sample.find_first_not_of('\0', start);
    runs += is_line_end(start - 1) || is_line_end(end) ? 0 : 1;
    start = sample.find('\0', end);
  }
  const auto lines = std::ranges::count(sample, '\n');
  return lines == 0 ? runs > 0 : runs > std::max<std::ptrdiff_t>(lines / 2, 1);
}

bool has_data_from(const user_file& file, std::int64_t offset) {
  return !file.read(first_written_byte(file, offset), 1).empty();
}

/// Skips a byte order mark, NUL bytes, and the line end of a line that has been sent without it.
std::int64_t start_of_next_line(const user_file& file, std::int64_t offset) {
  if (offset == 0) {
    const auto start = file.read(0, 3);
    return first_written_byte(file, std::ssize(start) - std::ssize(without_byte_order_mark(start)));
  }
  const auto edge = file.read(offset - 1, 4);
  const auto next = std::string_view{edge}.substr(std::min<std::size_t>(edge.size(), 1));
  if (!edge.starts_with('\n') && (next.starts_with('\n') || next.starts_with("\r\n")))
    return first_written_byte(file, offset + static_cast<std::int64_t>(next.find('\n')) + 1);
  return next.starts_with('\0') ? first_written_byte(file, offset) : offset;
}

/// Adds the complete lines of `data`, which is at `offset`, and returns where they end.
std::int64_t add_lines(const user_file& file, std::string_view data, std::int64_t offset, bool takes_last_line,
                       record_joiner& joiner) {
  std::size_t done = 0;
  auto run = data.find(unwritten_run);
  for (std::size_t start = 0; start < data.size(); start = data.find_first_not_of('\0', done)) {
    if (run < start)
      run = data.find(unwritten_run, start);
    const auto end = std::min({data.substr(0, run).find('\n', start), run, data.size()});
    // A writer that has reserved the end of its file may still replace the NUL bytes there.
    auto is_followed = [&] {
      return data.find_first_not_of('\0', end) != data.npos || has_data_from(file, offset + std::ssize(data));
    };
    const auto has_line_end = end < data.size() && data[end] == '\n';
    if (!has_line_end && !takes_last_line && !(end == run && is_followed()))
      break;
    auto line = data.substr(start, end - start);
    line.remove_suffix(line.ends_with('\r') ? 1 : 0);
    joiner.add(line, offset + static_cast<std::int64_t>(start));
    done = has_line_end ? end + 1 : end;
  }
  return offset + static_cast<std::int64_t>(done);
}

} // namespace

std::int64_t first_written_byte(const user_file& file, std::int64_t offset) {
  constexpr std::int64_t scan_bytes = 4096;
  for (;;) {
    const auto data = file.read(offset, scan_bytes);
    if (const auto first = data.find_first_not_of('\0'); first != data.npos || data.empty())
      return offset + static_cast<std::int64_t>(std::min(first, data.size()));
    offset += std::ssize(data);
    if (file.is_unpacked())
      continue;
    const auto size = file.status().st_size; // before the search, so that later writes are not skipped
    const auto next_data = ::lseek(file.descriptor(), offset, SEEK_DATA);
    offset = std::max(offset, next_data < 0 && errno == ENXIO ? size : next_data);
  }
}

std::int64_t end_of_last_line(const user_file& file) {
  constexpr std::int64_t scan_bytes = 64 * 1024;
  if (file.is_unpacked()) { // it can only be read forward
    std::int64_t size = 0;
    while (const auto count = std::ssize(file.read(size, scan_bytes)))
      size += count;
    return size;
  }
  const auto first = first_written_byte(file);
  for (auto end = file.status().st_size; end > first; end -= scan_bytes) {
    const auto start = std::max(first, end - scan_bytes);
    if (const auto last = file.read(start, end - start).rfind('\n'); last != std::string::npos)
      return start + static_cast<std::int64_t>(last) + 1;
  }
  return 0;
}

std::string_view unreadable_format_of(std::string_view sample) {
  if (is_utf16(sample))
    return "UTF-16";
  if (const auto compressor = compressor_of(sample); !compressor.empty())
    return compressor;
  return is_binary_sample(sample) ? "binary" : "";
}

std::string describe_unreadable(const user_file& file, std::string_view format) {
  return "cannot read " + file.path() + ": its format is " + std::string{format} + "; use UTF-8 text or gzip";
}

log_records read_records(const user_file& file, std::int64_t offset, const record_start& starts_record, file_end end) {
  const auto start = start_of_next_line(file, offset);
  auto data = file.read(start, file_tail::line_max_bytes);
  if (data.empty())
    return {.end_offset = offset};
  auto header = find_csv_header(file.read(0, csv_header_max_bytes));
  const auto are_titles = header && start < header->offset;
  if (are_titles) {
    data.resize(std::min(data.size(), static_cast<std::size_t>(header->offset - start)));
    header->line.insert(0, 1, '\n');
    end = file_end::complete;
  }
  // NUL bytes that are reserved at the end of the file do not fill the buffer.
  const auto is_full = std::ssize(data) == file_tail::line_max_bytes
                       && (!data.ends_with(unwritten_run) || has_data_from(file, start + std::ssize(data)));
  const auto is_one_long_line = is_full && data.find('\n') == data.npos && data.find(unwritten_run) == data.npos;
  const auto takes_last_line = is_full ? is_one_long_line : end == file_end::complete && !file.is_damaged();
  record_joiner joiner{starts_record, header && !are_titles ? std::optional{header->separator} : std::nullopt};
  const auto lines_end = add_lines(file, data, start, takes_last_line, joiner);
  auto found = joiner.finish(lines_end, is_full ? file_end::growing : end, is_full);
  if (header)
    found.csv_header = std::move(header->line);
  return found;
}

} // namespace troupe::builtin
