#include "runtime/storage/journal/journal_volume.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/directories/directory_paths.hpp"
#include "runtime/storage/journal/journal_anchor.hpp"
#include "runtime/storage/journal/journal_scan.hpp"

#include <algorithm>
#include <filesystem>
#include <set>

namespace troupe::storage {

namespace {

constexpr std::string_view folder_prefix = "journal-";
constexpr std::size_t journal_copy_step_bytes = limits::mib;
constexpr std::size_t owner_max_bytes = 8 * limits::kib;

std::string volume_of(const std::string& folder) { return std::filesystem::path{folder}.parent_path().string(); }

std::string name_of_folder(const std::string& folder) { return std::filesystem::path{folder}.filename().string(); }
std::string owner_path(const std::string& folder) { return folder + "/owner"; }

std::string absolute_home(const std::string& home) {
  std::error_code ignored;
  return directories::normal_path(std::filesystem::absolute(home, ignored).string());
}

/// `journal/` in the data directory that has created the folder; empty if that is not known.
result<std::string> owner_of(file_system& fs, const std::string& folder) {
  auto owner = read_file(fs, owner_path(folder), owner_max_bytes);
  return !owner && owner.error() == errc::not_found ? "" : owner;
}

/// What the names of all folders of one data directory begin with.
std::string own_prefix(const journal_options& options) {
  return std::string{folder_prefix} + topic_id{options.directory_id}.to_string() + '.';
}

/// A journal, and how it relates to the anchor of its data directory.
struct scanned_journal : found_journal {
  journal_scan scan{};

  std::uint64_t first_file() const {
    const auto first = std::ranges::find_if(scan.files, &journal_scan::file_state::has_groups);
    return first == scan.files.end() ? 0 : first->number.value();
  }
};

/// Empty if the journal has all that the anchor needs, and nothing of a later start. Recovery reports a damaged one.
std::string mismatch_of(const scanned_journal& found, const journal_place& place) {
  const auto& scan = found.scan;
  const auto subject = "the journal " + found.folder + " is ";
  const auto is_intact = scan.report.damage.empty();
  if (is_intact && scan.last_sequence < place.sequence)
    return subject + "older than its data directory: groups " + std::to_string(scan.last_sequence + 1) + " to "
           + std::to_string(place.sequence) + " are missing, with records that were written after it was copied";
  if (is_intact && place.oldest != 0 && found.first_file() > place.oldest)
    return subject + "newer than its data directory: files " + std::to_string(place.oldest) + " to "
           + std::to_string(found.first_file() - 1)
           + " are missing, with records from before and after that directory was copied";
  if (name_of_folder(found.folder) != name_of_folder(place.folder)
      || (place.session != 0 && scan.last_session > place.session))
    return subject + "from another start of the node than its data directory, so records may be missing";
  return {};
}

std::unexpected<error> refuse_absent(const file_system& fs, const journal_options& options, const std::string& volume) {
  const auto names = fs.list(volume);
  const auto has_journals =
      names && std::ranges::any_of(*names, [](const std::string& name) { return name.starts_with(folder_prefix); });
  const auto* state = !names ? "missing" : has_journals ? "foreign: it has no journal of this data directory" : "empty";
  return fail(errc::invalid_argument,
              "the journal volume " + volume + " is " + state
                  + ". The node did not stop in order, so its newest records are only in its journal. Mount the volume "
                    "that it last ran with, or unmount this one if it ran without. Only if that journal is lost, give "
                    "up its records: delete "
                  + anchor_path(options.directory));
}

/// The folders that may have the journal: that of the anchor where the option says, and where it was. Failing that, any
/// of this data directory, because the volume may be a snapshot from another start.
result<std::vector<std::string>> candidates_for(file_system& fs, const std::string& prefix, const journal_place& place,
                                                const std::string& volume) {
  std::vector<std::string> named;
  std::vector<std::string> others;
  for (const auto& where : std::set{volume, volume_of(place.folder)}) {
    auto names = where.empty() ? std::vector<std::string>{} : fs.list(where);
    if (!names && names.error() != errc::not_found)
      return fail(std::move(names));
    for (const auto& name : names.value_or(std::vector<std::string>{})) {
      const auto folder = (std::filesystem::path{where} / name).string();
      if (folder == place.leftover) // an unfinished copy, which is about to be removed
        continue;
      const auto is_named = name == name_of_folder(place.folder);
      auto& list = is_named ? named : others;
      if (is_named || (name.starts_with(prefix) && has_journal_files(fs, folder).value_or(true)))
        list.insert(where == volume ? list.begin() : list.end(), folder);
    }
  }
  return named.empty() ? others : named;
}

/// The first candidate that matches, or else the newest. `place` is an error if the anchor cannot be read.
result<scanned_journal> locate_journal(file_system& fs, const journal_options& options,
                                       const result<journal_place>& place, const std::string& volume) {
  const auto known = place.value_or(journal_place{});
  const auto is_inside = known.folder == journal_place::inside;
  const auto has_files = has_journal_files(fs, options.directory);
  if (!has_files || (!place && place.error() != errc::corrupt))
    return std::unexpected{has_files ? place.error() : has_files.error()};
  if (place && is_inside && *has_files)
    return scanned_journal{{options.directory}};
  const auto name = name_of_folder(known.folder);
  auto candidates =
      candidates_for(fs, is_inside ? own_prefix(options) : name.substr(0, name.find('.') + 1), known, volume);
  if (!candidates)
    return fail(std::move(candidates));
  std::optional<scanned_journal> best;
  auto progress = [](const journal_scan& one) { return std::pair{one.last_session, one.last_sequence}; };
  for (auto there = options; const auto& folder : *candidates) {
    there.directory = folder;
    auto scan = scan_journal(fs, there, [](journal_file_number, const journal_entry&) {});
    if (!scan)
      return fail(std::move(scan));
    scanned_journal found{{folder}, std::move(*scan)};
    found.mismatch = mismatch_of(found, known);
    if (found.mismatch.empty())
      return found;
    if (!best || progress(found.scan) > progress(best->scan))
      best = std::move(found);
  }
  if (best)
    return std::move(*best);
  if (!place)
    return fail(errc::corrupt, place.error().detail
                                   + ": set journal_directory to the journal's volume, or delete the "
                                     "file to give up the journal's records");
  if (is_inside)
    return scanned_journal{{options.directory}};
  return refuse_absent(fs, options, volume.empty() ? volume_of(known.folder) : volume);
}

result<void> copy_journal_file(file_system& fs, const std::string& from, const std::string& to, std::uint64_t end) {
  auto source = fs.open(from, {});
  if (!source)
    return fail(std::move(source));
  auto target = fs.open(to, {.create = true, .write = true});
  if (!target)
    return fail(std::move(target));
  std::string buffer(std::min<std::uint64_t>(journal_copy_step_bytes, end), '\0');
  for (std::uint64_t position = 0;;) {
    auto got = (*source)->read_at(position, buffer.data(), std::min<std::uint64_t>(buffer.size(), end - position));
    if (!got)
      return fail(std::move(got));
    if (*got == 0)
      return (*target)->sync();
    if (auto written = (*target)->write_at(position, {buffer.data(), *got}); !written)
      return written;
    position += *got;
  }
}

/// Copies only the groups, unless there is damage that the next recovery has to see.
result<void> copy_journal(file_system& fs, const journal_scan& scan, const std::string& from, const std::string& to) {
  const auto is_whole = !scan.report.damage.empty() || scan.last_sequence == 0;
  auto done = scan.is_marked
                  ? copy_journal_file(fs, journal_mark_path(from), journal_mark_path(to), limits::block_size_bytes)
                  : result<void>{};
  for (const auto& file : scan.files)
    if (done && (is_whole || file.has_groups))
      done = copy_journal_file(fs, file.path, to + '/' + journal_file_name(file.number),
                               is_whole ? file.size_bytes : file.groups_end);
  return done.and_then([&] { return fs.sync_directory(to); });
}

class journal_placer {
public:
  journal_placer(file_system& fs, journal_options options, const journal_wish& wish)
      : fs_(fs), options_(std::move(options)), wish_(wish),
        volume_(wish.volume.empty() ? "" : directories::normal_path(wish.volume)),
        home_(absolute_home(options_.directory)) {}

  result<journal_options> run() {
    auto done = find();
    const auto keeps_source = !is_inside() && (is_copy_ || !found_.mismatch.empty());
    if (done && !found_.mismatch.empty())
      done = wish_.on_mismatch(found_.mismatch);
    if (done && place_ != journal_place{} && found_.mismatch.empty())
      done = remove_leftover();
    if (done && (keeps_source || volume_ != (is_inside() ? "" : volume_of(found_.folder))))
      done = move(keeps_source);
    else if (done && !is_inside())
      describe_found(found_.folder); // begin_session() writes it in place, which a full disk allows
    if (done && !is_inside()) {
      options_.anchor = std::make_shared<journal_anchor>(fs_, options_.directory, place_, std::move(lock_));
      done = options_.anchor->begin_session(found_.scan.last_session + 1);
      options_.directory = place_.folder;
    }
    return done.transform([this] { return std::move(options_); });
  }

private:
  bool is_inside() const { return found_.folder == options_.directory; }

  result<void> find() {
    const auto stored = read_anchor(fs_, options_.directory);
    auto found = locate_journal(fs_, options_, stored, volume_);
    if (!found)
      return fail(std::move(found));
    found_ = std::move(*found);
    if (stored)
      stored_ = place_ = *stored;
    is_copy_ = place_.inode != 0 && place_.inode != fs_.identity(options_.directory).inode;
    if (is_inside())
      return {};
    return lock(found_.folder)
        .and_then([this] { return owner_of(fs_, found_.folder); })
        .transform([this](const auto& owner) { is_copy_ |= !owner.empty() && owner != home_; });
  }

  /// A copy of a running node's data directory names the same folder.
  result<void> lock(const std::string& folder) {
    return fs_.lock(folder + "/lock").transform([this](auto held) { lock_ = std::move(held); });
  }

  result<void> store() {
    if (place_.folder == journal_place::inside && place_.leftover.empty())
      place_ = {};
    if (place_ == stored_)
      return {};
    auto path = anchor_path(options_.directory);
    auto done = place_ == journal_place{}
                    ? fs_.remove(path).and_then([this] { return fs_.sync_directory(options_.directory); })
                    : encode_anchor(place_, options_.directory_id).and_then([&](const std::string& content) {
                        return write_file_atomically(fs_, path, content);
                      });
    return done.transform([this] { stored_ = place_; });
  }

  /// The journal that was found is now in `folder`.
  void describe_found(const std::string& folder) {
    const auto& scan = found_.scan;
    place_ = {folder,
              "",
              std::min(place_.sequence, scan.last_sequence), // lower only after damage or a mismatch
              std::max(place_.session, scan.last_session),
              found_.first_file(),
              fs_.identity(options_.directory).inode};
  }

  result<void> empty_home() {
    auto names = fs_.list(options_.directory);
    if (!names)
      return fail(std::move(names));
    for (const auto& name : *names)
      if (const auto path = options_.directory + '/' + name;
          parse_journal_file_name(name) || path == journal_mark_path(options_.directory))
        if (auto removed = fs_.remove(path); !removed)
          return removed;
    return fs_.sync_directory(options_.directory);
  }

  result<void> remove_leftover() {
    // A killed process may have left the anchor's name in a cache only.
    auto done = fs_.sync_directory(options_.directory);
    const auto leftover = std::exchange(place_.leftover, "");
    if (done && leftover == journal_place::inside) {
      done = empty_home();
    } else if (done && !leftover.empty() && !is_copy_ && fs_.exists(leftover).value_or(false)) {
      if (const auto owner = owner_of(fs_, leftover); owner && (owner->empty() || *owner == home_))
        done = fs_.remove_all(leftover).and_then([&] { return fs_.sync_directory(volume_of(leftover)); });
    }
    return done.and_then([this] { return store(); });
  }

  std::string new_folder() const {
    auto name = own_prefix(options_) + strings::hex({reinterpret_cast<const char*>(wish_.token.data()), 6});
    auto folder = (std::filesystem::path{volume_} / name).string();
    while (fs_.exists(folder).value_or(false))
      folder += '0';
    return folder;
  }

  result<void> prepare(const std::string& target) {
    if (target == options_.directory)
      return empty_home().and_then(
          [&] { return check_room(fs_, target, found_.scan.report.size_bytes, options_.disk_reserve_bytes); });
    return fs_.make_directories(target).and_then([&] { return lock(target); }).and_then([&] {
      return write_file_atomically(fs_, owner_path(target), home_);
    });
  }

  /// The source stays whole until the anchor names the complete copy.
  result<void> move(bool keeps_source) {
    const auto from = found_.folder;
    const auto to = volume_.empty() ? options_.directory : new_folder();
    auto in_anchor = [&](const std::string& folder) {
      return folder == options_.directory ? std::string{journal_place::inside} : folder;
    };
    auto scan =
        is_inside() ? scan_journal(fs_, options_, [](journal_file_number, const journal_entry&) {}) : found_.scan;
    if (!scan)
      return fail(std::move(scan));
    found_.scan = std::move(*scan);
    const auto source_lock = std::move(lock_);
    place_.folder = place_.folder == journal_place::inside ? in_anchor(from) : place_.folder;
    place_.leftover = in_anchor(to);
    auto done = fs_.make_directories(options_.directory)
                    .and_then([this] { return store(); })
                    .and_then([&] { return prepare(to); })
                    .and_then([&] { return copy_journal(fs_, found_.scan, from, to); });
    if (!done) {
      static_cast<void>(remove_leftover()); // or else the next start does
      return fail(done.error().code, "cannot move the journal from " + from + " to " + to + ": " + done.error().detail);
    }
    found_.folder = to;
    is_copy_ = false;
    describe_found(in_anchor(to));
    place_.leftover = keeps_source ? "" : in_anchor(from);
    return store().and_then([this] { return remove_leftover(); });
  }

  file_system& fs_;
  journal_options options_;
  const journal_wish& wish_;
  const std::string volume_;
  const std::string home_;
  scanned_journal found_;
  journal_place place_;
  std::optional<journal_place> stored_; ///< what the anchor says; nothing if it is corrupt
  bool is_copy_ = false;                ///< of a data directory whose original may need the same journal
  std::unique_ptr<file_lock> lock_;
};

} // namespace

result<journal_options> place_journal(file_system& fs, journal_options options, const journal_wish& wish) {
  return journal_placer{fs, std::move(options), wish}.run();
}

result<void> leave_journal_volume(file_system& fs, journal_options options) {
  const auto anchor = std::exchange(options.anchor, nullptr);
  options.directory = anchor->home();
  const journal_wish wish{
      .volume = {}, .on_mismatch = [](const std::string& why) -> result<void> { return fail(errc::corrupt, why); }};
  return anchor->close().and_then([&] { return place_journal(fs, options, wish); }).transform([](const auto&) {});
}

result<found_journal> find_journal(file_system& fs, const journal_options& options, const std::string& volume) {
  return locate_journal(fs, options, read_anchor(fs, options.directory),
                        volume.empty() ? "" : directories::normal_path(volume))
      .transform([](found_journal&& found) { return std::move(found); });
}

std::vector<std::string> orphaned_journals(file_system& fs, const std::string& volume) {
  std::vector<std::string> orphans;
  for (const auto& name : fs.list(volume).value_or(std::vector<std::string>{})) {
    const auto folder = (std::filesystem::path{volume} / name).string();
    const auto owner = name.starts_with(folder_prefix) ? owner_of(fs, folder).value_or("") : "";
    const auto place = owner.empty() ? fail(errc::not_found, folder) : read_anchor(fs, owner);
    if (place && name_of_folder(place->folder) != name && name_of_folder(place->leftover) != name)
      orphans.push_back(folder);
  }
  return orphans;
}

result<bool> has_journal_files(const file_system& fs, const std::string& folder) {
  auto names = fs.list(folder);
  if (!names)
    return names.error() == errc::not_found ? result<bool>{false} : fail(std::move(names));
  return std::ranges::any_of(*names, [](const std::string& name) { return parse_journal_file_name(name).has_value(); });
}

} // namespace troupe::storage
