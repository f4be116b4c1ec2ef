#include "runtime/storage/journal/journal_anchor.hpp"

#include "runtime/base/checksum_trailer.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/storage/journal/journal_format.hpp"
#include <limits>
#include <tuple>

namespace troupe::storage {

namespace {

/// Releases before 0.7.0 take the anchor for a journal file of this version. So they refuse the directory, instead of
/// starting with an empty journal.
constexpr std::uint16_t anchor_version = 2;
constexpr std::size_t anchor_bytes = 3 * block_size_bytes;
constexpr std::size_t slot_session_at = sizeof(std::uint64_t);
constexpr std::size_t slot_text_at = slot_session_at + sizeof(std::uint32_t);
constexpr std::size_t slot_text_bytes = block_size_bytes - slot_text_at - checksum_trailer_bytes;

std::size_t position_of_slot(std::size_t slot) { return (1 + slot) * block_size_bytes; }

/// 0.7.0 reads only the paths.
std::string slot_text(const journal_place& place) {
  return place.folder + '\0' + place.leftover + '\0' + std::to_string(place.oldest) + '\0' + std::to_string(place.inode)
         + '\0';
}

std::string encode_slot(const journal_place& place) {
  std::string block(slot_text_at, '\0');
  store_be(block.data(), place.sequence);
  store_be(block.data() + slot_session_at, place.session);
  block += slot_text(place);
  block.resize(block_size_bytes - checksum_trailer_bytes);
  append_checksum_trailer(block);
  return block;
}

std::optional<journal_place> decode_slot(std::string_view file, std::size_t slot) {
  auto block = file.substr(std::min(file.size(), position_of_slot(slot)));
  if (!has_checksum_trailer(block, block_size_bytes))
    return std::nullopt;
  auto parts = strings::split(block.substr(slot_text_at, slot_text_bytes), '\0');
  if (parts.size() < 3 || parts[0].empty())
    return std::nullopt;
  parts.resize(4);
  return journal_place{std::string{parts[0]},
                       std::string{parts[1]},
                       load_be<std::uint64_t>(block.data()),
                       load_be<std::uint32_t>(block.data() + slot_session_at),
                       strings::to_number<std::uint64_t>(parts[2]).value_or(0),
                       strings::to_number<std::uint64_t>(parts[3]).value_or(0)};
}

std::size_t newer_slot(std::string_view file) {
  auto first = decode_slot(file, 0);
  auto second = decode_slot(file, 1);
  auto age = [](const journal_place& one) { return std::tuple{one.session, one.sequence, one.oldest}; };
  return second && (!first || age(*second) > age(*first)) ? 1 : 0;
}

} // namespace

result<std::string> encode_anchor(const journal_place& place, const std::array<std::uint8_t, 16>& directory_id) {
  if (slot_text(place).size() + std::numeric_limits<std::uint64_t>::digits10 > slot_text_bytes)
    return fail(errc::too_large, "the path of the journal is too long: " + place.folder + ' ' + place.leftover);
  std::string file(block_size_bytes, '\0');
  encode({anchor_version, directory_id, journal_anchor_number, anchor_bytes}, file.data());
  return file + encode_slot(place) + encode_slot(place);
}

std::optional<journal_place> decode_anchor(std::string_view file) { return decode_slot(file, newer_slot(file)); }

std::string anchor_path(const std::string& home) { return home + "/" + journal_file_name(journal_anchor_number); }

result<journal_place> read_anchor(file_system& fs, const std::string& home) {
  auto path = anchor_path(home);
  auto there = fs.exists(path);
  if (!there || !*there)
    return there.transform([](bool) { return journal_place{}; });
  auto file = read_file(fs, path, anchor_bytes);
  if (!file)
    return fail(std::move(file));
  if (auto place = decode_anchor(*file))
    return *place;
  return fail(errc::corrupt, path + " should say where the journal is, but is corrupt");
}

journal_anchor::journal_anchor(file_system& fs, std::string home, journal_place place, std::unique_ptr<file_lock> lock)
    : fs_(fs), home_(std::move(home)), stored_oldest_(place.oldest), stored_(std::move(place)), lock_(std::move(lock)) {
}

// In both slots, so that one corrupt slot does not make the journal look newer than its data directory.
result<void> journal_anchor::begin_session(std::uint32_t session) {
  const std::lock_guard lock{mutex_};
  auto next = stored_;
  next.session = std::max(next.session, session);
  return write_slot(next).and_then([&] { return write_slot(next); });
}

journal_file_number journal_anchor::release_below(journal_file_number oldest) noexcept {
  released_ = oldest.value();
  return journal_file_number{stored_oldest_.load()};
}

result<void> journal_anchor::store() {
  const std::lock_guard lock{mutex_};
  return store_locked();
}

result<void> journal_anchor::store_locked() {
  auto next = stored_;
  next.sequence = std::max(next.sequence, noted_.load());
  next.oldest = std::max(next.oldest, released_.load());
  return is_closed_ || next == stored_ ? result<void>{} : write_slot(next);
}

// The slots take turns, so that a torn write leaves the previous content.
result<void> journal_anchor::write_slot(const journal_place& place) {
  if (!next_slot_) {
    auto file = read_file(fs_, anchor_path(home_), anchor_bytes);
    if (!file)
      return fail(std::move(file));
    next_slot_ = 1 - newer_slot(*file);
  }
  auto slot = *next_slot_;
  return fs_.open(anchor_path(home_), {.write = true, .data_sync = true})
      .and_then([&](const auto& to) { return to->write_at(position_of_slot(slot), encode_slot(place)); })
      .transform([&] {
        stored_ = place;
        stored_oldest_ = place.oldest;
        next_slot_ = 1 - slot;
      });
}

void journal_anchor::tend() {
  const std::lock_guard lock{mutex_};
  if (has_failed_ || is_closed_)
    return;
  if (!fs_.exists(journal_mark_path(stored_.folder)).value_or(true))
    failure_ = "the journal " + stored_.folder + " was removed or unmounted while the node was running";
  else if (auto stored = store_locked(); !stored && !may_pass(stored.error()))
    failure_ = stored.error().message();
  has_failed_ = !failure_.empty();
}

result<void> journal_anchor::close() {
  const std::lock_guard lock{mutex_};
  auto stored = store_locked();
  is_closed_ = true;
  lock_.reset();
  return stored;
}

} // namespace troupe::storage
