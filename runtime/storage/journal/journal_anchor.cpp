#include "runtime/storage/journal/journal_anchor.hpp"

#include "runtime/base/checksum_trailer.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/storage/journal/journal_format.hpp"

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

std::string encode_slot(const journal_place& place) {
  std::string block(slot_text_at, '\0');
  store_be(block.data(), place.sequence);
  store_be(block.data() + slot_session_at, place.session);
  block += place.folder + '\0' + place.leftover;
  block.resize(block_size_bytes - checksum_trailer_bytes);
  append_checksum_trailer(block);
  return block;
}

std::optional<journal_place> decode_slot(std::string_view file, std::size_t slot) {
  auto block = file.substr(std::min(file.size(), position_of_slot(slot)));
  if (!has_checksum_trailer(block, block_size_bytes))
    return std::nullopt;
  auto paths = strings::split(block.substr(slot_text_at, slot_text_bytes), '\0');
  if (paths.size() < 3 || paths[0].empty())
    return std::nullopt;
  return journal_place{std::string{paths[0]}, std::string{paths[1]}, load_be<std::uint64_t>(block.data()),
                       load_be<std::uint32_t>(block.data() + slot_session_at)};
}

std::size_t newer_slot(std::string_view file) {
  auto first = decode_slot(file, 0);
  auto second = decode_slot(file, 1);
  return second && (!first || std::pair{second->session, second->sequence} > std::pair{first->session, first->sequence})
             ? 1
             : 0;
}

} // namespace

result<std::string> encode_anchor(const journal_place& place, const std::array<std::uint8_t, 16>& directory_id) {
  if (place.folder.size() + place.leftover.size() + 2 > slot_text_bytes)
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
    return there.map([](bool) { return journal_place{}; });
  auto file = read_file(fs, path, anchor_bytes);
  if (!file)
    return fail(std::move(file));
  if (auto place = decode_anchor(*file))
    return *place;
  return fail(errc::corrupt, path + " should say where the journal is; to give up the journal's records, delete it");
}

journal_anchor::journal_anchor(file_system& fs, std::string home, journal_place place)
    : fs_(fs), home_(std::move(home)), folder_(std::move(place.folder)), stored_(place.sequence),
      session_(place.session) {}

// In both slots, so that one corrupt slot does not make the journal look newer than its data directory.
result<void> journal_anchor::begin_session(std::uint32_t session) {
  const std::lock_guard lock{mutex_};
  session_ = std::max(session_, session);
  return write_slot(stored_).and_then([this] { return write_slot(stored_); });
}

result<void> journal_anchor::store() {
  const std::lock_guard lock{mutex_};
  const std::uint64_t sequence = noted_;
  return sequence > stored_ ? write_slot(sequence) : result<void>{};
}

// The slots take turns, so that a torn write leaves the previous content.
result<void> journal_anchor::write_slot(std::uint64_t sequence) {
  if (!next_slot_) {
    auto file = read_file(fs_, anchor_path(home_), anchor_bytes);
    if (!file)
      return fail(std::move(file));
    next_slot_ = 1 - newer_slot(*file);
  }
  auto slot = *next_slot_;
  return fs_.open(anchor_path(home_), {.write = true, .data_sync = true})
      .and_then([&](const auto& to) {
        return to->write_at(position_of_slot(slot), encode_slot({folder_, "", sequence, session_}));
      })
      .map([&] {
        stored_ = sequence;
        next_slot_ = 1 - slot;
      });
}

void journal_anchor::tend() {
  if (has_failed_)
    return;
  if (!fs_.exists(journal_mark_path(folder_)).value_or(true))
    failure_ = "the journal " + folder_ + " was removed or unmounted while the node was running";
  else if (auto stored = store(); !stored && !may_pass(stored.error()))
    failure_ = stored.error().message();
  has_failed_ = !failure_.empty();
}

} // namespace troupe::storage
