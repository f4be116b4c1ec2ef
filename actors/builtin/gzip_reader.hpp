// Reads a gzip file by the offsets of its content. Its first bytes and the last MiB that was read are cached.
#pragma once

#include "actors/builtin/user_file.hpp"

#include <zlib.h>

namespace troupe::builtin {

class gzip_reader {
public:
  gzip_reader(const user_file& file, std::function<void()> on_progress);

  /// Fewer bytes at the end of the content, or where the file is damaged.
  std::string read(std::int64_t offset, std::int64_t size);
  bool is_damaged() const;

private:
  std::unique_ptr<gzFile_s, int (*)(gzFile)> stream_;
  std::function<void()> on_progress_;
  std::string start_;
  std::string window_;
  std::int64_t window_offset_ = 0;
};

} // namespace troupe::builtin
