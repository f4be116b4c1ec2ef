#include "cli/try/sample_file.hpp"

#include "runtime/base/file_format.hpp"

#include <algorithm>

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

namespace troupe::command {

namespace {

constexpr std::int64_t piped_sample_max_mib = 256;

/// A pipe is copied into memory, because the reader seeks.
builtin::user_file open_sample(const std::string& path) {
  builtin::user_file input{path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC),
                           path == "-" ? "stdin" : path};
  if (S_ISREG(input.status().st_mode))
    return input;
  builtin::user_file copy{::memfd_create("sample", MFD_CLOEXEC), input.path()};
  std::vector<char> buffer(1 << 16);
  while (const auto size = ::read(input.descriptor(), buffer.data(), buffer.size())) {
    input.check(size, "read");
    copy.check(::write(copy.descriptor(), buffer.data(), static_cast<std::size_t>(size)), "buffer");
    if (copy.status().st_size > piped_sample_max_mib << 20)
      throw std::runtime_error{input.path() + " has more than " + std::to_string(piped_sample_max_mib)
                               + " MiB: shorten it with head, or name a file"};
  }
  copy.check(::lseek(copy.descriptor(), 0, SEEK_SET), "rewind"); // zlib starts at the current position
  return copy;
}

} // namespace

void read_sample(const std::string& path, const builtin::record_start& starts_record, const sample_visitor& visit) {
  constexpr std::int64_t signature_bytes = 16;
  auto file = open_sample(path);
  if (compressor_of(file.read(0, signature_bytes)) == "gzip")
    file.unpack([] {});
  const auto start = file.read(builtin::first_written_byte(file), builtin::format_sample_bytes);
  if (const auto format = builtin::unreadable_format_of(start); !format.empty())
    throw std::runtime_error{builtin::describe_unreadable(file, format)};
  std::int64_t line = 1;
  builtin::log_records records;
  do {
    records = read_records(file, records.end_offset, starts_record, builtin::file_end::complete);
    for (const auto& text : records.values) {
      if (!visit(text, file.path() + ':' + std::to_string(line), records.csv_header))
        return;
      line += 1 + std::ranges::count(text, '\n');
    }
  } while (!records.values.empty());
  if (file.is_damaged())
    throw std::runtime_error{"cannot read " + file.path() + ": the gzip file is incomplete or corrupt"};
}

} // namespace troupe::command
