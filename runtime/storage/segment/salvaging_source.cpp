#include "runtime/storage/segment/salvaging_source.hpp"

#include "runtime/storage/fs/aligned_buffer.hpp"

#include <algorithm>
#include <cstring>

namespace troupe::storage {

bool salvaging_source::has_unreadable(std::uint64_t begin, std::uint64_t end) const {
  auto first = unreadable_.lower_bound(begin - begin % block_size_bytes);
  return first != unreadable_.end() && *first < end;
}

result<bytes> salvaging_source::chunk(std::uint64_t number) {
  if (!current_.empty() && number == number_)
    return current_;
  auto begin = number * chunk_size();
  auto end = std::min<std::uint64_t>(begin + chunk_size(), size());
  result<bytes> read = fail(errc::io_error);
  if (from_ && !has_unreadable(begin, end))
    read = read_chunk(*from_, number, chunk_size(), size());
  has_read_ = has_read_ || read.has_value();
  if (!read && (read.error() == errc::io_error || read.error() == errc::corrupt))
    read = read_by_blocks(begin, end);
  if (!read)
    return read;
  read_bytes_ += end - begin;
  number_ = number;
  current_ = *read;
  return read;
}

result<bytes> salvaging_source::read_by_blocks(std::uint64_t begin, std::uint64_t end) {
  auto out = bytes::allocate(static_cast<std::size_t>(end - begin));
  aligned_buffer block{block_size_bytes};
  for (auto position = begin; position < end; position += block_size_bytes) {
    auto wanted = static_cast<std::size_t>(std::min<std::uint64_t>(block_size_bytes, end - position));
    std::size_t filled = 0;
    if (from_ && !unreadable_.contains(position)) {
      auto got = from_->read_at(position, block.data(), block_size_bytes);
      if (!got && got.error() != errc::io_error)
        return fail(std::move(got));
      if (!got)
        unreadable_.insert(position);
      has_read_ = has_read_ || got.has_value();
      filled = std::min(got.value_or(0), wanted);
    }
    auto* to = out.mutable_data() + (position - begin);
    std::memcpy(to, block.data(), filled);
    for (auto i = filled; i < wanted; ++i)
      to[i] = lost_byte(position + i);
  }
  return out;
}

} // namespace troupe::storage
