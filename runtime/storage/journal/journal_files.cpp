// The journal's files: made, left, recycled, and made ready ahead of what is written to them.
#include "runtime/storage/journal/journal.hpp"

#include "runtime/storage/journal/journal_anchor.hpp"
#include "runtime/storage/journal/journal_format.hpp"
#include <troupe/check.hpp>

#include <algorithm>

namespace troupe::storage {

namespace {

constexpr std::size_t fill_step_bytes = limits::mib;
/// A write of so much takes about as long as three small ones, and saves 32 of them the way to blocks that are not
/// ready.
constexpr std::size_t fill_ahead_bytes = 128 * limits::kib;
constexpr std::size_t kept_for_cuts_max_bytes = 256 * limits::kib;

} // namespace

/// Opens a file that is there, and completes it if it is not as it should be. It is to be settled before it is written.
result<journal::journal_file> journal::adopt_file(const std::string& path, journal_file_number number,
                                                  bool header_intact) {
  auto handle = fs_.open(path, existing);
  if (!handle)
    return fail(std::move(handle));
  auto size = (*handle)->size();
  if (!size)
    return fail(std::move(size));
  auto whole = *size / block_size_bytes * block_size_bytes; // a torn end is written anew
  journal_file adopted{std::move(*handle), number, whole, whole};
  if (adopted.size_bytes < options_.file_size_bytes) {
    if (auto grown = adopted.handle->allocate(options_.file_size_bytes); !grown)
      return fail(std::move(grown));
    adopted.size_bytes = options_.file_size_bytes;
    header_intact = false;
  }
  adopted.is_durable = false;
  if (!header_intact)
    if (auto written = write_header(adopted); !written)
      return fail(std::move(written));
  return adopted;
}

/// What a killed process wrote may have been read from a cache: it counts from now on, so it must be durable.
result<void> journal::settle(journal_file& adopted) {
  if (adopted.is_durable)
    return {};
  auto synced = adopted.handle->sync();
  adopted.is_durable = synced.has_value();
  return synced;
}

result<void> journal::write_header(journal_file& target) {
  aligned_buffer block;
  encode({journal_format_version, options_.directory_id, target.number, target.size_bytes},
         block.extend(block_size_bytes));
  if (auto written = target.handle->write_at(0, block.view()); !written)
    return written;
  target.written_bytes = std::max<std::uint64_t>(target.written_bytes, block_size_bytes);
  target.is_durable = false;
  return settle(target);
}

result<journal::journal_file> journal::create_file() {
  if (files_in_all() > 1) // with fewer than two none can ever be recycled
    if (auto room = check_room(fs_, options_.directory, options_.file_size_bytes, options_.disk_reserve_bytes); !room)
      return fail(std::move(room));
  auto path = path_of(next_number_);
  auto handle = fs_.open(path, or_create);
  if (!handle)
    return fail(std::move(handle));
  journal_file made{std::move(*handle), next_number_, options_.file_size_bytes, 0};
  auto done = made.handle->allocate(made.size_bytes);
  if (done)
    done = write_header(made);
  if (done)
    done = fs_.sync_directory(options_.directory);
  if (!done) {
    // Half a file would only hold space that is short. If it cannot be removed, the next attempt takes it up.
    static_cast<void>(fs_.remove(path));
    return fail(std::move(done));
  }
  ++next_number_;
  return made;
}

/// At the end of the last file that there can be.
std::size_t journal::kept_for_cuts() const noexcept {
  auto spare = options_.file_size_bytes - options_.group_max_bytes - reserved_bytes;
  return std::min(whole_blocks(static_cast<std::size_t>(spare / 4)), kept_for_cuts_max_bytes);
}

/// Makes so many bytes fit behind the last group, in the next file if need be. Where there is no next one, `kept` bytes
/// are to be left over.
result<void> journal::ensure_room(std::size_t size, std::size_t kept) {
  if (position_ + size + kept <= current_.size_bytes)
    return {};
  if (size > limits::journal_group_max_bytes + block_size_bytes || size + block_size_bytes > options_.file_size_bytes)
    return grow_for(size + kept);
  if (auto made = make_next_file(); !made) // all are in use, or the disk is full: `kept` stays
    return made;
  return position_ + size <= current_.size_bytes ? result<void>{} : enter_next_file();
}

/// For a group that frees space. Once the kept bytes are used up, it takes the space that records leave free.
result<void> journal::ensure_room_to_free(std::size_t size) {
  auto room = ensure_room(size, 0);
  return !room && room.error() == errc::no_space ? extend(size, 0) : room;
}

/// Makes room for a large batch by extending a file that has no entries yet, so that no file grows twice.
result<void> journal::grow_for(std::size_t size) {
  if (has_entries_ || position_ >= options_.file_size_bytes)
    if (auto entered = enter_next_file(); !entered)
      return entered;
  return extend(size, options_.disk_reserve_bytes);
}

/// The file header is not rewritten: recovery uses the file's real size.
result<void> journal::extend(std::size_t size, std::uint64_t disk_reserve_bytes) {
  auto end = position_ + size;
  if (end <= current_.size_bytes)
    return {};
  auto grown = check_room(fs_, options_.directory, end - current_.size_bytes, disk_reserve_bytes)
                   .and_then([&] { return current_.handle->allocate(end); })
                   .and_then([&] { return current_.handle->sync(); });
  if (grown)
    current_.size_bytes = end;
  return grown;
}

result<void> journal::make_next_file() {
  if (!spares_.empty())
    return {};
  if (files_in_all() >= options_.files_max)
    return fail(errc::no_space, options_.directory + ": all " + std::to_string(options_.files_max)
                                    + " journal files hold records that are not yet flushed to segments");
  auto made = create_file();
  if (!made)
    return fail(std::move(made));
  spares_.push_back(std::move(*made));
  return {};
}

result<void> journal::enter_next_file() {
  if (auto made = make_next_file(); !made)
    return made;
  // A group that could not be written may be there nevertheless, and the next one will have its number.
  if (is_torn_)
    if (auto sealed = write_seal(journal_group_kind::seal); !sealed)
      return sealed;
  if (auto settled = settle(spares_.front()); !settled)
    return settled;
  if (auto& use = uses_[current_.number]; current_.number > last_to_erase_ && use.erase_end <= position_)
    use.erase_end = 0; // newer groups have overwritten it all
  current_ = std::move(spares_.front());
  spares_.pop_front();
  position_ = block_size_bytes;
  has_entries_ = false;
  ledger_.open_file(current_.number);
  return {};
}

result<void> journal::begin_next_file() {
  if (poison_)
    return std::unexpected<error>(*poison_);
  auto has_next = !spares_.empty() || files_in_all() < options_.files_max;
  // A file without an entry would not be known after a restart, and stay.
  if (!has_next || !has_entries_ || position_ + 2 * block_size_bytes > current_.size_bytes)
    return {};
  if (auto made = make_next_file(); !made)
    return broken(std::move(made).error());
  if (auto ended = write_seal(journal_group_kind::last); !ended)
    return ended;
  auto left = std::pair{current_.number, current_.written_bytes};
  if (auto entered = enter_next_file(); !entered)
    return broken(std::move(entered).error());
  left_early_.insert(left);
  return {};
}

/// A snapshot of the data directory must name every file that is recycled after it. The journal waits for the data
/// volume only when it has run out of files; otherwise the anchor is stored in the background.
result<journal_file_number> journal::oldest_anchored() {
  const auto& anchor = options_.anchor;
  if (!anchor)
    return ledger_.oldest();
  if (anchor->release_below(ledger_.oldest()) < ledger_.oldest() && spares_.empty()
      && files_in_all() >= options_.files_max)
    if (auto stored = anchor->store(); !stored)
      return fail(std::move(stored));
  return anchor->release_below(ledger_.oldest());
}

result<std::size_t> journal::release() {
  if (poison_)
    return std::unexpected<error>(*poison_);
  auto numbers = ledger_.releasable();
  for (std::size_t i = 0; i < numbers.size(); ++i)
    ledger_.release_oldest();
  // The oldest first: a gap between files that are left would look like a loss.
  strays_.insert(strays_.end(), numbers.begin(), numbers.end());
  // The journal must say that they are needed no more before they are gone. Otherwise they wait for the next call.
  auto is_named = [this](journal_file_number one) { return one >= oldest_named_ && one < ledger_.oldest(); };
  if (std::ranges::any_of(strays_, is_named)) {
    auto sealed =
        ensure_room_to_free(block_size_bytes).and_then([this] { return write_seal(journal_group_kind::seal); });
    if (!sealed && sealed.error() != errc::no_space)
      return broken(std::move(sealed).error());
  }
  const auto anchored = oldest_anchored();
  if (!anchored)
    return broken(anchored.error());
  auto is_needed = [&](journal_file_number one) {
    return is_named(one) || (one >= *anchored && one < ledger_.oldest());
  };
  numbers.assign(strays_.begin(), std::ranges::find_if(strays_, is_needed));
  strays_.erase(strays_.begin(), strays_.begin() + std::ssize(numbers));
  for (auto next = numbers.begin(); next != numbers.end(); ++next)
    if (auto recycled = recycle(*next); !recycled) {
      strays_.insert(strays_.begin(), next, numbers.end());
      return broken(std::move(recycled).error());
    }
  return numbers.size();
}

/// Gives the file its next life: under a new number, so that nothing in it counts any more. Should that fail, `which`
/// says what its name is.
result<void> journal::recycle(journal_file_number& which) {
  auto exists = fs_.exists(path_of(which));
  if (!exists)
    return fail(std::move(exists));
  if (!*exists) // an earlier call has removed it, and could not sync that
    return fs_.sync_directory(options_.directory);
  auto left = left_early_.extract(which);
  // A power cut may keep a later change of the directory and undo this one, which would leave a gap between the files.
  if (files_in_all() >= options_.files_max)
    return fs_.remove(path_of(which)).and_then([&] {
      uses_.erase(which);
      return fs_.sync_directory(options_.directory);
    });
  auto number = next_number_;
  ++next_number_;
  if (auto renamed = fs_.rename(path_of(which), path_of(number)); !renamed)
    return renamed;
  if (auto use = uses_.extract(which))
    uses_[number] = use.mapped();
  which = number;
  // The name goes first: under the old one the new header would make the old groups look damaged.
  if (auto synced = fs_.sync_directory(options_.directory); !synced)
    return synced;
  auto spare = adopt_file(path_of(which), which, false);
  if (!spare)
    return fail(std::move(spare));
  if (spare->size_bytes > options_.file_size_bytes) {
    spare->size_bytes = spare->written_bytes = options_.file_size_bytes;
    if (auto shrunk = spare->handle->truncate(spare->size_bytes).and_then([&] { return write_header(*spare); });
        !shrunk)
      return shrunk;
  }
  if (left)
    spare->written_bytes = left.mapped();
  spares_.push_back(std::move(*spare));
  return {};
}

bool journal::pressure() const noexcept { return ledger_.files() * 2 > options_.files_max; }

result<bool> journal::prepare_next_file() {
  if (poison_)
    return std::unexpected<error>(*poison_);
  result<void> done;
  if (current_.written_bytes < current_.size_bytes && position_ < current_.size_bytes) {
    done = fill(current_, std::max(current_.written_bytes, position_), fill_step_bytes);
  } else if (spares_.empty() && files_in_all() < options_.files_max) {
    auto made = create_file();
    if (made)
      spares_.push_back(std::move(*made));
    else
      done = fail(std::move(made));
  } else if (!spares_.empty() && spares_.back().written_bytes < spares_.back().size_bytes) {
    done = fill(spares_.back(), spares_.back().written_bytes, fill_step_bytes);
  } else if (!spares_.empty() && !spares_.front().is_durable) {
    done = settle(spares_.front());
  } else {
    return false;
  }
  if (done)
    return true;
  if (done.error() == errc::no_space)
    return false;
  return broken(std::move(done).error());
}

result<void> journal::fill_ahead() {
  if (poison_)
    return std::unexpected<error>(*poison_);
  if (has_block_ready())
    return {};
  if (auto filled = fill(current_, position_, fill_ahead_bytes); !filled)
    return broken(std::move(filled).error());
  return {};
}

result<void> journal::fill(journal_file& target, std::uint64_t from, std::size_t most) {
  if (zeros_.empty())
    std::memset(zeros_.extend(fill_step_bytes), 0, fill_step_bytes);
  auto size = std::min<std::uint64_t>(most, target.size_bytes - from);
  auto written = target.handle->write_at(from, zeros_.view().substr(0, static_cast<std::size_t>(size)));
  if (written)
    target.written_bytes = std::max(target.written_bytes, from + size);
  return written;
}

} // namespace troupe::storage
