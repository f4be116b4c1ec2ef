#include "actors/builtin/gzip_reader.hpp"

#include <fcntl.h>

namespace troupe::builtin {

namespace {

constexpr unsigned gzip_chunk_bytes = 64 * 1024;
constexpr std::int64_t gzip_history_bytes = 1 << 20;

} // namespace

gzip_reader::gzip_reader(const user_file& file, std::function<void()> on_progress)
    : stream_(::gzdopen(::fcntl(file.descriptor(), F_DUPFD_CLOEXEC, 0), "r"), ::gzclose),
      on_progress_(std::move(on_progress)) {
  file.check(stream_ ? 0 : -1, "decompress");
  start_ = read(0, gzip_chunk_bytes);
}

std::string gzip_reader::read(std::int64_t offset, std::int64_t size) {
  if (offset + size <= std::ssize(start_))
    return start_.substr(offset, size);
  if (offset < window_offset_) {
    ::gzrewind(stream_.get());
    window_.clear();
    window_offset_ = 0;
  }
  for (std::string chunk(gzip_chunk_bytes, '\0'); window_offset_ + std::ssize(window_) < offset + size;) {
    auto count = ::gzread(stream_.get(), chunk.data(), gzip_chunk_bytes);
    if (count <= 0)
      break;
    window_.append(chunk, 0, count);
    if (std::min<std::int64_t>(offset - window_offset_, std::ssize(window_)) > 2 * gzip_history_bytes) {
      window_.erase(0, gzip_history_bytes);
      window_offset_ += gzip_history_bytes;
      on_progress_();
    }
  }
  return window_.substr(std::min<std::size_t>(offset - window_offset_, window_.size()), size);
}

bool gzip_reader::is_damaged() const {
  int code = Z_OK;
  ::gzerror(stream_.get(), &code);
  return code != Z_OK;
}

} // namespace troupe::builtin
