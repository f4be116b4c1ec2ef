#include "runtime/storage/journal/journal.hpp"

#include "runtime/base/crc32c.hpp"
#include "runtime/storage/journal/journal_anchor.hpp"
#include "runtime/storage/journal/journal_format.hpp"
#include "runtime/storage/journal/journal_scan.hpp"
#include <troupe/check.hpp>

#include <algorithm>

namespace troupe::storage {

namespace {

/// The mark is ahead of the groups by so much: a start searches it in vain, and one small write is due for each. So it
/// is further ahead of large groups, but never by more than this part of a file.
constexpr std::uint64_t marked_ahead_bytes = limits::mib;
constexpr std::uint64_t marked_ahead_groups = 16;
constexpr std::uint64_t marked_ahead_part = 8;

/// Also those without an entry, such as one that many starts have filled with seals. If it stayed while later files are
/// recycled, the next start would take the gap for a loss.
result<void> open_files_up_to(journal_file_number last, const file_system& fs, const std::string& directory,
                              journal_ledger& ledger) {
  for (auto number = ledger.files() == 0 ? last : ledger.newest() + 1; number <= last; ++number) {
    auto exists = number == last ? result<bool>{true} : fs.exists(directory + '/' + journal_file_name(number));
    if (!exists)
      return fail(std::move(exists));
    if (*exists)
      ledger.open_file(number);
  }
  return {};
}

} // namespace

journal::journal(file_system& fs, journal_options options) : fs_(fs), options_(std::move(options)) {
  CHECK(is_whole_blocks(options_.file_size_bytes) && is_whole_blocks(options_.group_max_bytes));
  CHECK(options_.group_max_bytes + reserved_bytes <= options_.file_size_bytes, "a group fits into a file");
  CHECK(options_.files_max >= 2, "one file is written while another waits for its release");
  CHECK(options_.directory_id != directory_identity{}, "the data directory has an identity");
  begin_group();
}

journal::~journal() = default;

std::string journal::path_of(journal_file_number number) const {
  return options_.directory + "/" + journal_file_name(number);
}

std::unexpected<error> journal::broken(error why) {
  if (!may_pass(why))
    poison_ = why;
  return std::unexpected<error>(std::move(why));
}

// --- opening ---

result<journal_report> journal::inspect(file_system& fs, const journal_options& options, const journal_replay& replay) {
  auto found = scan_journal(fs, options, [&](journal_file_number, const journal_entry& entry) { replay(entry); });
  if (!found)
    return fail(std::move(found));
  return std::move(found->report);
}

result<journal::opened> journal::open(file_system& fs, journal_options options, const journal_replay& replay) {
  std::unique_ptr<journal> log{new journal(fs, std::move(options))};
  if (auto made = make_directories_of(fs, journal_mark_path(log->options_.directory)); !made)
    return fail(std::move(made));
  result<void> listed;
  auto found = scan_journal(fs, log->options_, [&](journal_file_number file, const journal_entry& entry) {
    if (listed)
      listed = open_files_up_to(file, fs, log->options_.directory, log->ledger_);
    if (!listed)
      return;
    log->note_entry(entry.partition, entry.base_offset, entry.next_offset);
    log->last_with_entries_ = file;
    replay(entry);
  });
  if (!found)
    return fail(std::move(found));
  if (auto adopted = listed.and_then([&] { return log->adopt(*found); }); !adopted)
    return fail(std::move(adopted));
  found->report.direct = log->direct_;
  return opened{std::move(log), std::move(found->report)};
}

result<void> journal::adopt(const journal_scan& found) {
  next_sequence_ = found.last_sequence + (found.end_unreadable ? 2 : 1);
  session_ = found.last_session + 1;
  oldest_named_ = found.oldest_needed;
  if (!found.files.empty())
    next_number_ = found.files.back().number + 1;
  auto mark = fs_.open(journal_mark_path(options_.directory), or_create);
  if (!mark)
    return fail(std::move(mark));
  mark_ = std::move(*mark);
  // So that a full disk does not stop the journal later. If it is full now, nothing is written until there is room.
  if (auto reserved = mark_->allocate(block_size_bytes); !reserved && reserved.error() != errc::no_space)
    return reserved;
  if (!found.is_marked)
    if (auto synced = fs_.sync_directory(options_.directory); !synced)
      return synced;
  if (auto begun = begin(found); !begun)
    return begun;
  for (auto& state : found.files) {
    uses_[state.number].end = state.size_bytes;
    if (state.number < ledger_.oldest())
      strays_.push_back(state.number);
    if (state.number <= current_.number)
      continue;
    auto spare = files_in_all() < options_.files_max ? adopt_file(state.path, state.number, state.header_intact)
                                                     : result<journal_file>{};
    if (spare && spare->handle) {
      spares_.push_back(std::move(*spare));
      continue;
    }
    if (!spare && spare.error() != errc::no_space)
      return fail(std::move(spare));
    uses_.erase(state.number);
    if (auto removed = fs_.remove(state.path); !removed)
      return removed;
  }
  // What is lost must be noted before the mark is written anew.
  if (found.end_lost)
    return {};
  // From here on the last group counts as written to its end, and what a torn one has left is overwritten.
  if (auto ended = seal(); !ended && ended.error() != errc::no_space)
    return ended;
  return {};
}

/// Goes on behind the last group, or begins the first file.
result<void> journal::begin(const journal_scan& found) {
  if (found.files.empty()) {
    auto made = create_file();
    if (!made)
      return fail(std::move(made));
    current_ = std::move(*made);
    position_ = block_size_bytes;
  } else {
    auto number = found.last_file.value() > 0 ? found.last_file : found.files.front().number;
    auto at = std::find_if(found.files.begin(), found.files.end(), [&](auto& f) { return f.number == number; });
    auto adopted = adopt_file(at->path, number, at->header_intact);
    if (!adopted)
      return fail(std::move(adopted));
    if (auto settled = settle(*adopted); !settled)
      return settled;
    current_ = std::move(*adopted);
    position_ = found.last_file.value() == 0 ? block_size_bytes : found.end_position;
    if (found.end_unreadable || found.is_file_left) // whoever reads does not look behind such an end
      position_ = current_.size_bytes;
  }
  direct_ = current_.handle->is_direct();
  return open_files_up_to(current_.number, fs_, options_.directory, ledger_);
}

// --- groups ---

void journal::begin_group() {
  if (group_.size() > limits::journal_group_max_bytes) // frees the copy of a large batch
    group_ = aligned_buffer{};
  group_.clear();
  group_.extend(journal_group_header_size_bytes);
  group_crc_ = 0;
  batch_bytes_ = 0;
  notes_.clear();
}

bool journal::fits(std::size_t batch_size) const noexcept {
  if (notes_.empty() && batch_size <= limits::large_batch_max_bytes)
    return true;
  auto size = whole_blocks(group_.size() + journal_entry_header_size_bytes + batch_size);
  return size <= (notes_.empty() ? options_.file_size_bytes - reserved_bytes : options_.group_max_bytes);
}

void journal::append(const topic_partition& partition, offset base_offset, offset next_offset, std::string_view batch) {
  CHECK(!batch.empty() && next_offset > base_offset, "a batch holds a record");
  add({journal_entry_kind::batch, static_cast<std::uint32_t>(batch.size()), partition, base_offset, next_offset},
      batch);
}

void journal::truncate(const topic_partition& partition, offset end) {
  add({journal_entry_kind::truncation, 0, partition, end, end}, {});
}

void journal::flushed(const topic_partition& partition, offset base, offset end, segments_end where) {
  CHECK(end > base, "there is something that was flushed");
  std::array<char, journal_flushed_size_bytes> body;
  encode(where, body.data());
  add({journal_entry_kind::flushed, body.size(), partition, base, end}, {body.data(), body.size()});
}

void journal::add(const journal_entry_header& header, std::string_view body) {
  CHECK(fits(body.size()), "the caller commits before the group is full");
  CHECK(header.base_offset.value() >= 0, "offsets are not negative");
  auto size = journal_entry_header_size_bytes + body.size();
  auto* to = group_.extend(size);
  encode(header, to);
  std::copy(body.begin(), body.end(), to + journal_entry_header_size_bytes);
  group_crc_ = crc32c({to, size}, group_crc_);
  if (header.kind == journal_entry_kind::batch)
    batch_bytes_ += body.size();
  notes_.push_back({header.partition, header.base_offset, header.next_offset, false});
}

void journal::note_entry(const topic_partition& partition, offset base, offset end) {
  if (base == end)
    ledger_.truncated(partition, end);
  else
    ledger_.note(partition, base, end);
}

void journal::forget(const topic_partition& partition) {
  for (auto& n : notes_)
    n.is_void |= n.partition == partition;
  ledger_.forget(partition);
}

/// Before a group that ends there is written.
result<void> journal::mark_up_to(std::uint64_t end) {
  if (marked_file_ == current_.number && end <= marked_limit_)
    return {};
  auto wanted = std::max(marked_ahead_bytes, marked_ahead_groups * (end - position_));
  auto ahead = whole_blocks(static_cast<std::size_t>(std::min(wanted, options_.file_size_bytes / marked_ahead_part)));
  journal_mark next{current_.number, position_, std::min(current_.size_bytes, end + ahead)};
  aligned_buffer block;
  encode(next, block.extend(block_size_bytes));
  marked_file_ = journal_file_number{0};
  if (auto written = mark_->write_at(0, block.view()); !written)
    return broken(std::move(written).error());
  marked_file_ = next.file;
  marked_limit_ = next.limit_bytes;
  return {};
}

result<void> journal::write_group(aligned_buffer& group, journal_group_kind kind, std::uint32_t entries,
                                  std::uint32_t crc) {
  if (auto healthy = options_.anchor ? options_.anchor->health() : result<void>{}; !healthy)
    return broken(std::move(healthy).error());
  if (auto marked = mark_up_to(position_ + whole_blocks(group.size())); !marked)
    return marked;
  auto size = group.size();
  group.pad();
  journal_group_header header;
  header.kind = kind;
  header.directory_tag = directory_tag(options_.directory_id);
  header.file = current_.number;
  header.sequence = next_sequence_;
  header.oldest_file = ledger_.oldest();
  header.session = session_;
  header.length_bytes = static_cast<std::uint32_t>(group.size());
  header.entry_count = entries;
  header.body_crc = crc32c(group.view().substr(size), crc);
  encode(header, group.data());
  if (kind == journal_group_kind::entries) {
    auto& use = uses_[current_.number];
    use.end = std::max<std::uint64_t>(use.end, position_ + group.size());
  }
  auto written = current_.handle->write_at(position_, group.view());
  if (!written) {
    group.shrink_to(size);
    is_torn_ = true;
    oldest_named_ = std::min(oldest_named_, header.oldest_file);
    return broken(std::move(written).error());
  }
  position_ += group.size();
  current_.written_bytes = std::max(current_.written_bytes, position_);
  ++next_sequence_;
  oldest_named_ = header.oldest_file;
  is_torn_ = false;
  sealed_ = kind != journal_group_kind::entries;
  has_entries_ |= !sealed_;
  if (!sealed_)
    last_with_entries_ = current_.number;
  // Not a seal's own number: nothing is lost with a seal, so one that rots must not make the journal stale.
  if (options_.anchor)
    options_.anchor->note(journal_sequence{header.sequence - (sealed_ ? 1 : 0)});
  return {};
}

result<journal_sequence> journal::commit() {
  if (poison_)
    return std::unexpected<error>(*poison_);
  if (notes_.empty())
    return last_sequence();
  if (auto room = ensure_room(pending_bytes() + block_size_bytes, kept_for_cuts()); !room)
    return broken(std::move(room).error());
  if (auto written =
          write_group(group_, journal_group_kind::entries, static_cast<std::uint32_t>(notes_.size()), group_crc_);
      !written)
    return fail(std::move(written));
  for (auto& n : notes_)
    if (!n.is_void)
      note_entry(n.partition, n.base, n.end);
  begin_group();
  return last_sequence();
}

bool journal::has_pending(const topic_partition& partition) const {
  return std::any_of(notes_.begin(), notes_.end(), [&](auto& n) { return n.partition == partition; });
}

void journal::withdraw(const topic_partition& partition, offset keep_from, offset keep_end) {
  std::string entries{group_.view().substr(journal_group_header_size_bytes)};
  auto notes = std::exchange(notes_, {});
  begin_group();
  std::string_view rest{entries};
  for (auto& entry : notes) {
    auto header = decode_journal_entry_header(rest);
    CHECK(header.has_value(), "the pending group has an entry for each note");
    auto body = rest.substr(journal_entry_header_size_bytes, header->body_size_bytes);
    rest.remove_prefix(journal_entry_header_size_bytes + body.size());
    if (entry.partition != partition
        || (header->kind == journal_entry_kind::batch && entry.end > keep_from && entry.end <= keep_end)) {
      add(*header, body);
      notes_.back() = entry;
    }
  }
}

result<void> journal::cut(const std::vector<std::pair<topic_partition, offset>>& ends) {
  if (poison_)
    return std::unexpected<error>(*poison_);
  aligned_buffer group;
  group.extend(journal_group_header_size_bytes);
  std::uint32_t crc = 0;
  for (auto& [partition, end] : ends) {
    CHECK(!has_pending(partition), "what is pending would come after the cut");
    auto* to = group.extend(journal_entry_header_size_bytes);
    encode(journal_entry_header{journal_entry_kind::truncation, 0, partition, end, end}, to);
    crc = crc32c({to, journal_entry_header_size_bytes}, crc);
  }
  if (auto room = ensure_room_to_free(whole_blocks(group.size()) + block_size_bytes); !room) // see reserved_bytes
    return broken(std::move(room).error());
  if (auto written = write_group(group, journal_group_kind::entries, static_cast<std::uint32_t>(ends.size()), crc);
      !written)
    return written;
  for (auto& [partition, end] : ends)
    ledger_.truncated(partition, end);
  return {};
}

result<void> journal::seal() {
  if (poison_)
    return std::unexpected<error>(*poison_);
  if (sealed_)
    return {};
  if (auto room = ensure_room(2 * block_size_bytes, kept_for_cuts()); !room)
    return broken(std::move(room).error());
  return write_seal(journal_group_kind::seal);
}

result<void> journal::write_seal(journal_group_kind kind) {
  aligned_buffer group;
  group.extend(journal_group_header_size_bytes);
  return write_group(group, kind, 0, 0);
}

} // namespace troupe::storage
