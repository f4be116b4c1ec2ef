#include "runtime/storage/segment/header_run.hpp"

#include <array>

namespace troupe::storage {

namespace {

constexpr auto header_bytes = limits::batch_header_size_bytes;

} // namespace

void header_run::place_headers(bytes& batches) const {
  auto* to = batches.mutable_data();
  for (std::size_t at = 0; at < headers.size(); at += header_bytes) {
    headers.copy(to, header_bytes, at);
    to += claimed_batch_size(to, size_bytes);
  }
}

header_run read_header_run(const file& log, const index_entry& start, std::size_t max_bytes, offset limit,
                           const std::vector<epoch_start>& epochs) {
  header_run run{.end = start.base};
  std::array<char, header_bytes> header{};
  auto number = [&](std::size_t at) { return load_be<std::int32_t>(header.data() + at); };
  while (run.end < limit && run.size_bytes + header_bytes <= max_bytes) {
    if (log.read_at(start.position + run.size_bytes, header.data(), header_bytes).value_or(0) < header_bytes)
      return run;
    auto size = claimed_batch_size(header.data(), SIZE_MAX);
    auto epoch = epoch_at(epochs, run.end);
    auto last_delta = number(record::position::last_offset_delta);
    if (size < header_run::batch_min_bytes || header[record::position::magic] != record::magic_v2
        || offset{load_be<std::int64_t>(header.data())} != run.end || last_delta < 0
        || number(record::position::record_count) <= 0
        || (epoch != no_leader_epoch && leader_epoch{number(record::position::leader_epoch)} != epoch))
      return run;
    if (size > max_bytes - run.size_bytes || run.end + last_delta >= limit)
      break;
    run.headers.append(header.data(), header_bytes);
    run.size_bytes += size;
    run.end = run.end + last_delta + 1;
  }
  run.is_complete = true;
  return run;
}

} // namespace troupe::storage
