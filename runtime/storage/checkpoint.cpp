#include "runtime/storage/checkpoint.hpp"

#include "runtime/base/crc32c.hpp"
#include "runtime/base/cursor.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/storage/checkpoint_entries.hpp"
#include "runtime/storage/checkpoint_fields.hpp"

#include <algorithm>

namespace troupe::storage {

using namespace checkpoint_fields;

namespace {

constexpr std::string_view checkpoint_magic = "TRPCKPT1";
constexpr std::uint32_t checkpoint_version = 4;
/// Written as long as no partition has seen a transaction, so that the first release can still read the file.
constexpr std::uint32_t before_transactions = 3;
/// Set in the partition number of an entry that ends with its transactions.
constexpr std::int32_t transactions_flag = std::numeric_limits<std::int32_t>::min();
constexpr std::uint32_t before_settled = 2;             // it does not know what is committed
constexpr std::uint32_t before_compaction = 1;          // nor revisions of segments, and no compaction
constexpr std::size_t checkpoint_size_position = 8 + 4; // behind magic and version
constexpr std::size_t checkpoint_checksum_position = checkpoint_size_position + 8; // it covers all but itself
constexpr std::size_t checkpoint_max_bytes = 64 * limits::gib;                     // whatever was written can be read

/// A count of elements that have at least `element_size` bytes each: never more than there can be.
std::size_t get_count(read_cursor& in, std::size_t element_size) {
  auto count = in.number<std::uint32_t>();
  if (count > in.remaining() / element_size)
    in.fail();
  return in.ok() ? count : 0;
}

std::uint32_t get_revision(read_cursor& in, std::uint32_t version) {
  return version == before_compaction ? 0 : in.number<std::uint32_t>();
}

} // namespace

namespace checkpoint_fields {

// The checksum takes the body first, so that an append can continue it.
std::string incremental_header(std::uint64_t body_bytes, std::uint32_t body_checksum) {
  std::vector<char> raw;
  write_cursor out{raw};
  out.put(checkpoint_magic);
  out.number(incremental_version);
  out.number(body_bytes);
  out.number(crc32c({raw.data(), raw.size()}, body_checksum));
  return {raw.begin(), raw.end()};
}

bool is_incremental(std::string_view file) {
  read_cursor in{file};
  return in.take(checkpoint_magic.size()) == checkpoint_magic && in.number<std::uint32_t>() == incremental_version;
}

void put_name(write_cursor& out, const topic_partition& name) {
  out.put({reinterpret_cast<const char*>(name.topic.bytes.data()), name.topic.bytes.size()});
  put(out, name.partition);
}

topic_partition get_name(read_cursor& in) {
  topic_partition name;
  auto id = in.take(name.topic.bytes.size());
  std::copy(id.begin(), id.end(), name.topic.bytes.begin());
  name.partition = get<partition_id>(in);
  return name;
}

void put_segments(write_cursor& out, const std::vector<segment_info>& segments) {
  out.number(static_cast<std::uint32_t>(segments.size()));
  for (auto& s : segments) {
    put(out, s.base);
    out.number(s.size_bytes);
    put(out, s.first_timestamp);
    put(out, s.max_timestamp.timestamp);
    put(out, s.max_timestamp.batch);
    out.number(s.revision);
  }
}

std::vector<segment_info> get_segments(read_cursor& in, std::uint32_t version) {
  std::vector<segment_info> segments(get_count(in, 40));
  for (auto& s : segments) {
    s.base = get<offset>(in);
    s.size_bytes = in.number<std::uint64_t>();
    s.first_timestamp = get<timestamp_ms>(in);
    s.max_timestamp.timestamp = get<timestamp_ms>(in);
    s.max_timestamp.batch = get<offset>(in);
    s.revision = get_revision(in, version);
  }
  return segments;
}

void put_epochs(write_cursor& out, const std::vector<epoch_start>& epochs) {
  out.number(static_cast<std::uint32_t>(epochs.size()));
  for (auto& e : epochs) {
    put(out, e.epoch);
    put(out, e.start);
  }
}

std::vector<epoch_start> get_epochs(read_cursor& in) {
  std::vector<epoch_start> epochs(get_count(in, 12));
  for (auto& e : epochs) {
    e.epoch = get<leader_epoch>(in);
    e.start = get<offset>(in);
  }
  return epochs;
}

void put_compacted(write_cursor& out, const std::vector<compaction_mark>& marks) {
  out.number(static_cast<std::uint32_t>(marks.size()));
  for (auto& mark : marks) {
    put(out, mark.end);
    put(out, mark.at);
  }
}

std::vector<compaction_mark> get_compacted(read_cursor& in) {
  std::vector<compaction_mark> marks(get_count(in, 16));
  for (auto& mark : marks) {
    mark.end = get<offset>(in);
    mark.at = get<timestamp_ms>(in);
  }
  return marks;
}

} // namespace checkpoint_fields

namespace {

void put_producers(write_cursor& out, const std::vector<producer_memory>& producers) {
  out.number(static_cast<std::uint32_t>(producers.size()));
  for (auto& p : producers) {
    put(out, p.id);
    put(out, p.epoch);
    put(out, p.last_used);
    out.number(static_cast<std::uint32_t>(p.batches.size()));
    for (auto& b : p.batches) {
      put(out, b.base);
      put(out, b.last);
      out.number(b.base_sequence);
      out.number(b.last_sequence);
      put(out, b.timestamp);
    }
  }
}

std::vector<producer_memory> get_producers(read_cursor& in) {
  std::vector<producer_memory> producers(get_count(in, 22));
  for (auto& p : producers) {
    p.id = get<producer_id>(in);
    p.epoch = get<producer_epoch>(in);
    p.last_used = get<timestamp_ms>(in);
    p.batches.resize(get_count(in, 32));
    for (auto& b : p.batches) {
      b.base = get<offset>(in);
      b.last = get<offset>(in);
      b.base_sequence = in.number<std::int32_t>();
      b.last_sequence = in.number<std::int32_t>();
      b.timestamp = get<timestamp_ms>(in);
    }
  }
  return producers;
}

void get_partition(read_cursor& in, std::uint32_t version, checkpoint& out) {
  auto name = get_name(in);
  auto has_transactions = (name.partition.value() & transactions_flag) != 0;
  name.partition = partition_id{name.partition.value() & ~transactions_flag};
  partition_checkpoint state;
  state.log_start = get<offset>(in);
  state.flushed_end = get<offset>(in);
  state.settled = version <= before_settled ? state.log_start : get<offset>(in);
  state.segments = get_segments(in, version);
  state.epochs = get_epochs(in);
  state.producers = get_producers(in);
  if (version != before_compaction)
    state.compacted = get_compacted(in);
  if (has_transactions) {
    for (auto& producer : state.producers)
      producer.coordinator_epoch = in.number<std::int32_t>();
    state.transactions = transaction_index::decode(in);
  }
  if (in.ok())
    out.partitions.insert_or_assign(out.partitions.end(), name, std::move(state));
}

std::uint32_t checksum_of_checkpoint(std::string_view file) {
  return crc32c(file.substr(checkpoint_header_size), crc32c(file.substr(0, checkpoint_checksum_position)));
}

/// What follows the body is an append that did not complete.
result<checkpoint> decode_incremental(std::string_view file, const topic_partition* only) {
  read_cursor in{file.substr(checkpoint_size_position)};
  auto size = in.number<std::uint64_t>();
  in.take(sizeof(std::uint32_t));
  auto body = in.take(size);
  if (!in.ok())
    return fail(errc::corrupt, "the file is shorter than the size at " + std::to_string(checkpoint_size_position));
  if (!file.starts_with(incremental_header(size, crc32c(body))))
    return fail(errc::corrupt, "checksum mismatch at " + std::to_string(checkpoint_checksum_position));
  return decode_checkpoint_entries(body, only);
}

/// Reads the header before it asks for the size, because the flusher may be appending.
result<std::string> read_checkpoint_bytes(file_system& fs, const std::string& path) {
  auto opened = fs.open(path, {});
  if (!opened)
    return fail(std::move(opened));
  std::string content;
  auto read_up_to = [&](std::uint64_t end) {
    auto from = content.size();
    content.resize(std::clamp<std::size_t>(end, from, checkpoint_max_bytes));
    return (*opened)->read_at(from, content.data() + from, content.size() - from).transform([&](std::size_t got) {
      content.resize(from + got);
    });
  };
  return read_up_to(checkpoint_header_size)
      .and_then([&] { return (*opened)->size(); })
      .and_then(read_up_to)
      .transform([&] { return std::move(content); });
}

result<loaded_checkpoint> load_checkpoint_file(file_system& fs, const std::string& path, const topic_partition* only) {
  auto content = read_checkpoint_bytes(fs, path);
  if (!content)
    return fail(std::move(content));
  auto decoded = is_incremental(*content) ? decode_incremental(*content, only) : decode_checkpoint(*content);
  if (!decoded)
    return fail(decoded.error().code, path + ": " + decoded.error().detail);
  return loaded_checkpoint{std::move(*decoded), path, content->substr(0, checkpoint_header_size)};
}

void put_partition(write_cursor& out, const topic_partition& name, const partition_checkpoint& state) {
  auto has_transactions = state.transactions.is_used();
  put_name(out, {name.topic, partition_id{name.partition.value() | (has_transactions ? transactions_flag : 0)}});
  put(out, state.log_start);
  put(out, state.flushed_end);
  put(out, state.settled);
  put_segments(out, state.segments);
  put_epochs(out, state.epochs);
  put_producers(out, state.producers);
  put_compacted(out, state.compacted);
  if (has_transactions) {
    for (auto& producer : state.producers)
      out.number(producer.coordinator_epoch);
    state.transactions.encode(out);
  }
}

} // namespace

std::string encode_checkpoint(const checkpoint& state) {
  const auto& [partitions, removed, garbage] = state;
  std::vector<char> raw;
  write_cursor out{raw};
  out.put(checkpoint_magic);
  auto has_transactions = std::ranges::any_of(partitions, [](auto& one) { return one.second.transactions.is_used(); });
  out.number(has_transactions ? checkpoint_version : before_transactions);
  out.number(std::uint64_t{0});
  out.number(std::uint32_t{0});
  out.number(static_cast<std::uint32_t>(partitions.size()));
  for (auto& [name, partition] : partitions)
    put_partition(out, name, partition);
  out.number(static_cast<std::uint32_t>(removed.size()));
  for (auto& name : removed)
    put_name(out, name);
  out.number(static_cast<std::uint32_t>(garbage.size()));
  for (auto& g : garbage) {
    put_name(out, g.partition);
    put(out, g.segment.base);
    out.number(g.segment.revision);
  }
  out.number_at(checkpoint_size_position, static_cast<std::uint64_t>(raw.size() - checkpoint_header_size));
  out.number_at(checkpoint_checksum_position, checksum_of_checkpoint({raw.data(), raw.size()}));
  return {raw.begin(), raw.end()};
}

result<checkpoint> decode_checkpoint(std::string_view file) {
  if (is_incremental(file))
    return decode_incremental(file, nullptr);
  read_cursor in{file};
  auto magic = in.take(checkpoint_magic.size());
  auto version = in.number<std::uint32_t>();
  auto size = in.number<std::uint64_t>();
  auto checksum = in.number<std::uint32_t>();
  if (!in.ok() || magic != checkpoint_magic || size != in.remaining())
    return fail(errc::corrupt, "corrupt header at 0");
  if (checksum_of_checkpoint(file) != checksum)
    return fail(errc::corrupt, "checksum mismatch at " + std::to_string(checkpoint_checksum_position));
  if (version < before_compaction || version > checkpoint_version)
    return fail(errc::wrong_format, "it has format " + std::to_string(version) + ", this program knows "
                                        + std::to_string(incremental_version));
  checkpoint out;
  for (auto count = get_count(in, 48); count > 0 && in.ok(); --count)
    get_partition(in, version, out);
  for (auto count = get_count(in, 20); count > 0 && in.ok(); --count)
    out.removed.insert(get_name(in));
  for (auto count = get_count(in, 28); count > 0 && in.ok(); --count) {
    auto name = get_name(in);
    auto base = get<offset>(in);
    out.garbage.insert({name, {base, get_revision(in, version)}});
  }
  if (!in.ok() || in.remaining() != 0)
    return fail(errc::corrupt, "invalid content at " + std::to_string(in.position()));
  return out;
}

std::string checkpoint_path(const std::string& directory) { return directory + "/checkpoint"; }
std::string old_checkpoint_path(const std::string& directory) { return directory + "/checkpoint.old"; }

result<void> write_checkpoint_file(file_system& fs, const std::string& directory, std::string_view content) {
  auto path = checkpoint_path(directory);
  auto renamed = fs.rename(path, old_checkpoint_path(directory));
  if (!renamed && renamed.error().code != errc::not_found)
    return renamed;
  return write_file_atomically(fs, path, content);
}

result<checkpoint> read_checkpoint_file(file_system& fs, const std::string& path) {
  return load_checkpoint_file(fs, path, nullptr).transform([](loaded_checkpoint&& found) {
    return std::move(found.state);
  });
}

result<loaded_checkpoint> load_checkpoint(file_system& fs, const std::string& directory, const topic_partition* only) {
  auto first = load_checkpoint_file(fs, checkpoint_path(directory), only);
  auto is_missing = !first && first.error() == errc::not_found;
  if (first || !(is_missing || first.error() == errc::corrupt || first.error() == errc::io_error))
    return first;
  auto second = load_checkpoint_file(fs, old_checkpoint_path(directory), only);
  if (!second && second.error() == errc::not_found && is_missing) // the flusher replaces one after the other
    return load_checkpoint_file(fs, checkpoint_path(directory), only);
  if (is_missing || (!second && second.error() != errc::not_found && second.error() != errc::corrupt))
    return second;
  if (!second || !is_incremental(second->header)) // in the older formats it is the previous checkpoint
    return first;
  second->damage = first.error().message();
  return second;
}

} // namespace troupe::storage
