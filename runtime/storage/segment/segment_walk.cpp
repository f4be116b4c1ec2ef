#include "runtime/storage/segment/segment_walk.hpp"

#include "runtime/storage/fs/aligned_buffer.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <cstring>

namespace troupe::storage {

namespace {

/// What is looked at in one go when a good batch is searched for.
constexpr std::size_t search_window_bytes = 64 * limits::kib;

/// No damaged range spans more offsets. This rules out nearly all random bytes as a header, each of which would cost a
/// read of up to the largest batch.
constexpr std::int64_t lost_offsets_max = std::int64_t{1} << 48;

} // namespace

std::size_t claimed_batch_size(const char* header, std::uint64_t left_bytes) noexcept {
  auto length = load_be<std::int32_t>(header + record::position::length);
  auto size = static_cast<std::size_t>(std::max(length, 0)) + record::length_prefix_bytes;
  return size >= limits::batch_header_size_bytes && size <= limits::large_batch_max_bytes && size <= left_bytes ? size
                                                                                                                : 0;
}

leader_epoch epoch_at(const std::vector<epoch_start>& epochs, offset o) {
  auto above = std::partition_point(epochs.begin(), epochs.end(), [&](const epoch_start& e) { return e.start <= o; });
  return above == epochs.begin() ? no_leader_epoch : std::prev(above)->epoch;
}

result<bytes> chunk_source::range(std::uint64_t position, std::size_t size) {
  CHECK(position <= this->size() && size <= this->size() - position, "nothing is read beyond a segment's end");
  auto number = position / chunk_size_;
  auto start = static_cast<std::size_t>(position % chunk_size_);
  auto first = chunk(number);
  if (!first)
    return first;
  if (start + size <= first->size())
    return first->slice(start, size);
  auto whole = bytes::allocate(size);
  std::size_t filled = 0;
  auto part = std::move(*first);
  while (true) {
    auto take = std::min(size - filled, part.size() - start);
    std::memcpy(whole.mutable_data() + filled, part.data() + start, take);
    filled += take;
    if (filled == size)
      return whole;
    auto following = chunk(++number);
    if (!following)
      return following;
    part = std::move(*following);
    start = 0;
  }
}

std::size_t segment_source::batch_size_at(std::uint64_t position) {
  if (position + limits::batch_header_size_bytes > size_)
    return 0;
  auto header = range(position, record::length_prefix_bytes);
  return header ? claimed_batch_size(header->data(), size_ - position) : 0;
}

result<bytes> read_blocks(const file& from, std::uint64_t begin, std::uint64_t end, std::uint64_t size,
                          std::string_view known) {
  auto wanted = static_cast<std::size_t>(std::min(end, size) - begin);
  auto blocks = static_cast<std::size_t>(whole_blocks(wanted));
  auto memory = bytes::allocate(blocks + block_size_bytes);
  auto address = reinterpret_cast<std::uintptr_t>(memory.data());
  auto aligned = memory.slice(static_cast<std::size_t>(whole_blocks(address) - address), blocks);
  auto copied = known.copy(aligned.mutable_data(), blocks);
  auto got = from.read_at(begin + copied, aligned.mutable_data() + copied, blocks - copied);
  if (!got)
    return fail(std::move(got));
  if (copied + *got < wanted)
    return fail(errc::corrupt, from.path() + " ends at " + std::to_string(begin + copied + *got) + ", it should have "
                                   + std::to_string(size) + " bytes");
  return aligned.slice(0, wanted);
}

result<bytes> read_chunk(const file& from, std::uint64_t number, std::size_t chunk_size, std::uint64_t size) {
  return read_blocks(from, number * chunk_size, (number + 1) * chunk_size, size);
}

result<bytes> sequential_source::chunk(std::uint64_t number) {
  if (!current_.empty() && number == number_)
    return current_;
  auto read = read_chunk(from_, number, chunk_size(), size());
  if (!read)
    return read;
  number_ = number;
  current_ = *read;
  return read;
}

segment_walk::segment_walk(segment_source& source, const std::vector<epoch_start>& epochs, std::uint64_t position,
                           offset expected, offset end)
    : source_(source), epochs_(epochs), position_(position), expected_(expected), end_(end) {}

result<std::optional<segment_walk::batch>> segment_walk::next() {
  damaged_.reset();
  if (position_ >= source_.size())
    return std::nullopt;
  auto first = check_at(position_, false);
  if (!first)
    return fail(std::move(first));
  auto found = std::move(first->good);
  if (!found) {
    auto later = search(position_ + 1);
    if (!later)
      return fail(std::move(later));
    found = std::move(*later);
    auto end_known = end_ != no_offset;
    auto padding = is_all_zero_from(position_);
    if (!padding)
      return fail(std::move(padding));
    if (!found && !end_known && *padding)
      return std::nullopt;
    damaged_ = damage{position_, found ? found->position : source_.size(), expected_, std::move(first->sentence)};
    if (!found) {
      position_ = end_known ? source_.size() : position_;
      return std::nullopt;
    }
  }
  position_ = found->position + found->data.size();
  expected_ = found->view.next_offset();
  return found;
}

result<segment_walk::checked> segment_walk::check_at(std::uint64_t position, bool after_damage) {
  auto left = source_.size() - position;
  if (left < limits::batch_header_size_bytes)
    return checked{std::nullopt, "the batch is truncated"};
  auto header = source_.range(position, limits::batch_header_size_bytes);
  if (!header)
    return fail(std::move(header));
  auto size = claimed_batch_size(header->data(), left);
  if (size == 0)
    return checked{std::nullopt, "invalid batch length"};
  auto data = source_.range(position, size);
  if (!data)
    return fail(std::move(data));
  auto view = record::batch_view::parse(data->view());
  if (!view)
    return checked{std::nullopt, "the batch header is corrupt: " + view.error().message()};
  if (!view->crc_ok())
    return checked{std::nullopt, "batch checksum mismatch"};
  auto wrong_offset = view->base_offset() < expected_ || (end_ != no_offset && view->next_offset() > end_);
  if (!wrong_offset && view->base_offset() > expected_ && !after_damage) {
    auto real = gap_is_real(*view, position);
    if (!real)
      return fail(std::move(real));
    wrong_offset = !*real;
  }
  if (wrong_offset)
    return checked{std::nullopt, "the batch's offset is " + std::to_string(view->base_offset().value()) + " instead of "
                                     + std::to_string(expected_.value())};
  auto epoch = epoch_at(epochs_, view->base_offset());
  if (epoch != no_leader_epoch && view->partition_leader_epoch() != epoch)
    return checked{std::nullopt, "the batch's leader epoch is " + std::to_string(view->partition_leader_epoch().value())
                                     + " instead of " + std::to_string(epoch.value())};
  return checked{batch{position, *view, std::move(*data)}, {}};
}

/// The base offset is not covered by the batch's checksum. If it leaves a gap to the batch before, the one behind it
/// must agree that there is one.
result<bool> segment_walk::gap_is_real(const record::batch_view& view, std::uint64_t position) {
  auto behind = position + view.size();
  if (behind + limits::batch_header_size_bytes > source_.size())
    return end_ == no_offset || view.next_offset() == end_;
  auto header = source_.range(behind, limits::batch_header_size_bytes);
  if (!header)
    return fail(std::move(header));
  if (header->data()[record::position::magic] != record::magic_v2) // padding, or damage of its own
    return end_ == no_offset || view.next_offset() <= end_;
  return offset{load_be<std::int64_t>(header->data())} >= view.next_offset();
}

result<std::optional<segment_walk::batch>> segment_walk::search(std::uint64_t position) {
  constexpr auto header_size = limits::batch_header_size_bytes;
  while (position + header_size <= source_.size()) {
    auto size = static_cast<std::size_t>(std::min<std::uint64_t>(search_window_bytes, source_.size() - position));
    auto window = source_.range(position, size);
    if (!window)
      return fail(std::move(window));
    auto* begin = window->data();
    auto* stop = begin + size - header_size + 1; // the last place where a whole header begins, plus 1
    for (auto* at = begin; at < stop; ++at) {
      auto* magic = static_cast<const char*>(
          std::memchr(at + record::position::magic, record::magic_v2, static_cast<std::size_t>(stop - at)));
      if (!magic)
        break;
      at = magic - record::position::magic;
      auto place = position + static_cast<std::uint64_t>(at - begin);
      if (!is_plausible(at, place))
        continue;
      auto found = check_at(place, true);
      if (!found)
        return fail(std::move(found));
      if (found->good)
        return std::move(found->good);
    }
    position += static_cast<std::uint64_t>(stop - begin);
  }
  return std::nullopt;
}

bool segment_walk::is_plausible(const char* header, std::uint64_t position) const noexcept {
  auto base = offset{load_be<std::int64_t>(header)};
  if (base < expected_ || base - expected_ > lost_offsets_max || (end_ != no_offset && base >= end_))
    return false;
  return claimed_batch_size(header, source_.size() - position) > 0;
}

result<bool> segment_walk::is_all_zero_from(std::uint64_t position) {
  auto is_zero = [](char c) { return c == 0; };
  while (position < source_.size()) {
    auto size = std::min<std::uint64_t>(search_window_bytes, source_.size() - position);
    auto window = source_.range(position, static_cast<std::size_t>(size));
    if (!window)
      return fail(std::move(window));
    if (!std::all_of(window->data(), window->data() + size, is_zero))
      return false;
    position += size;
  }
  return true;
}

} // namespace troupe::storage
