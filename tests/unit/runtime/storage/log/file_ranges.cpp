// Reads that leave batches in their segment, on the machine's file system.
#define CAF_SUITE file_ranges
#include "caf/test/unit_test.hpp"

#include "runtime/base/file_range.hpp"
#include "runtime/storage/segment/segment_files.hpp"
#include "runtime/storage/segment/segment_reader.hpp"
#include "tests/unit/runtime/storage/log/partition_log_workshop.hpp"

#include <filesystem>

#include <unistd.h>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::test;

namespace {

/// Each batch has one offset.
struct cached_segment {
  explicit cached_segment(const std::vector<std::size_t>& payload_sizes) {
    CAF_REQUIRE(::mkdtemp(directory.data()) != nullptr);
    for (auto size : payload_sizes) {
      content += make_batch({.base = std::ssize(positions) - 1, .payload_bytes = size}).data.view();
      positions.push_back(content.size());
    }
    extent = {offset{0}, offset{std::ssize(payload_sizes)}, content.size()};
    CAF_REQUIRE(posix_file_system().make_directories(partition_directory(directory, log_partition(0))));
    write();
    reader.emplace(posix_file_system(), segment_reader_options{.directory = directory, .open_segments_max = 16});
  }
  ~cached_segment() { static_cast<void>(posix_file_system().remove_all(directory)); }

  void write() const {
    auto path = segment_path(directory, log_partition(0), offset{0});
    CAF_REQUIRE(posix_file_system().open(path, {.create = true, .write = true}).value()->write_at(0, content));
  }

  result<segment_batches> read(offset from, std::size_t max_bytes, offset limit = everything, bool allows = true) {
    segment_read order{log_partition(0), from, limit, max_bytes, true, {extent}, {{leader_epoch{0}, offset{0}}}};
    order.allows_file_ranges = allows;
    return reader->read(order);
  }

  std::string directory = std::filesystem::temp_directory_path() / "troupe-test-XXXXXX";
  std::string content;
  std::vector<std::size_t> positions{0};
  segment_extent extent;
  std::optional<segment_reader> reader;
};

/// What a socket would get.
std::string sent(const std::vector<bytes>& parts) {
  std::string all;
  for (const auto& part : parts) {
    std::string data{part.view()};
    if (part.is_in_file()) {
      auto range = range_of(part);
      CAF_CHECK(std::cmp_equal(
          ::pread(range.descriptor, data.data(), range.size_bytes, static_cast<off_t>(range.position)), part.size()));
      CAF_CHECK(data.starts_with(part.view().substr(0, limits::batch_header_size_bytes)));
    }
    all += data;
  }
  return all;
}

} // namespace

CAF_TEST(a read gives the same bytes with and without file ranges) {
  std::size_t ranges = 0;
  for (std::uint64_t seed = 0; seed < 10; ++seed) {
    random_source random{seed};
    std::vector<std::size_t> sizes(100);
    for (auto& size : sizes)
      size = random.one_in(5) ? random.below(9'000) : 8'000 + random.below(60'000);
    cached_segment segment{sizes};
    for (offset from{0}; from < segment.extent.end;) {
      auto max_bytes = random.below(300'000);
      auto limit = from + 1 + static_cast<std::int64_t>(random.below(10));
      auto found = segment.read(from, max_bytes, limit).value();
      auto verified = segment.read(from, max_bytes, limit, false).value();
      CAF_REQUIRE(found.next == verified.next && found.size_bytes == verified.size_bytes);
      CAF_CHECK(sent(found.batches) == joined(verified.batches));
      CAF_CHECK(std::ranges::none_of(verified.batches, &bytes::is_in_file));
      ranges += static_cast<std::size_t>(std::ranges::count_if(found.batches, &bytes::is_in_file));
      from = found.next;
    }
  }
  CAF_CHECK_GREATER(ranges, 100u);
}

CAF_TEST(a header that does not follow from the one before is still found) {
  namespace at = record::position;
  for (auto field : {at::base_offset + 3, at::length, at::leader_epoch, at::magic, at::record_count}) {
    cached_segment segment{std::vector<std::size_t>(5, 20'000)};
    auto from = segment.read(offset{0}, 1).value().next;
    segment.content[segment.positions[3] + field] ^= '\x80';
    segment.write();
    CAF_CHECK(segment.read(from, limits::mib).value().next == offset{3});
    CAF_CHECK(segment.read(offset{3}, limits::mib).error() == errc::corrupt);
  }
}

CAF_TEST(ranges outlive their segment and hold a bounded number of descriptors) {
  cached_segment segment{std::vector<std::size_t>(20, 20'000)};
  std::vector<bytes> held;
  for (offset from{0}; from < segment.extent.end; ++from)
    held.push_back(segment.read(from, 21'000).value().batches.at(0));
  CAF_CHECK_EQUAL(std::ranges::count_if(held, &bytes::is_in_file), 4);
  segment.reader.reset();
  CAF_REQUIRE(posix_file_system().remove_all(segment.directory));
  CAF_CHECK(sent(held) == segment.content);
  CAF_CHECK_EQUAL(range_of(held[1].slice(7, 9)).position, segment.positions[1] + 7);
}
