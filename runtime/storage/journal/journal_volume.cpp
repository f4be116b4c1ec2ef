#include "runtime/storage/journal/journal_volume.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/directories/directory_paths.hpp"
#include "runtime/storage/journal/journal_anchor.hpp"
#include "runtime/storage/journal/journal_scan.hpp"

#include <algorithm>
#include <filesystem>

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

/// `journal/` in the data directory that has last opened the folder; empty if none has.
result<std::string> owner_of(file_system& fs, const std::string& folder) {
  auto owner = read_file(fs, owner_path(folder), owner_max_bytes);
  return !owner && owner.error() == errc::not_found ? "" : owner;
}

/// An anchor that cannot be read may name it too.
bool is_named_by(file_system& fs, const std::string& home, const std::string& folder) {
  const auto place = read_anchor(fs, home);
  return !place || name_of_folder(place->folder) == name_of_folder(folder);
}

/// What the names of all folders of one data directory begin with.
std::string own_prefix(const journal_options& options) {
  return std::string{folder_prefix} + topic_id{options.directory_id}.to_string() + '.';
}

tl::unexpected<error> refuse_volume(const journal_options& options, const std::string& folder, const std::string& why,
                                    const char* advice = "Mount the volume that has the matching ") {
  return fail(errc::invalid_argument, "the journal volume " + volume_of(folder) + " is " + why + ". " + advice + folder
                                          + "; to give up the journal's records instead, delete "
                                          + anchor_path(options.directory));
}

/// Says why the folder is not there.
tl::unexpected<error> refuse_absent(const file_system& fs, const journal_options& options, const std::string& folder) {
  auto names = fs.list(volume_of(folder));
  if (!names && names.error() != errc::not_found)
    return fail(std::move(names));
  if (!names)
    return refuse_volume(options, folder, "missing");
  auto has = [&](std::string_view prefix) {
    return std::ranges::any_of(*names, [&](const std::string& name) { return name.starts_with(prefix); });
  };
  if (const auto name = name_of_folder(folder); has(name.substr(0, name.find('.') + 1)))
    return refuse_volume(options, folder, "stale: it has only an earlier journal of this data directory");
  return refuse_volume(options, folder,
                       has(folder_prefix) ? "foreign: it has only other data directories' journals" : "empty");
}

/// Refuses a journal that is not the one that the anchor describes. A damaged one keeps its intact records instead.
result<journal_scan> scan_matching(file_system& fs, const journal_options& options, const journal_place& place) {
  auto there = options;
  if (place.folder != journal_place::inside)
    there.directory = place.folder;
  auto found = scan_journal(fs, there, [](journal_file_number, const journal_entry&) {});
  if (found && place.session != 0 && found->last_session > place.session)
    return refuse_volume(options, place.folder, "newer than the data directory, which must be an older copy",
                         "Restore the data directory that matches ");
  if (!found || found->last_sequence >= place.sequence)
    return found;
  if (found->files.empty())
    return refuse_volume(options, place.folder, "empty: the journal's files are gone");
  if (!found->report.damage.empty())
    return found;
  return refuse_volume(options, place.folder,
                       "stale: the journal ends with group " + std::to_string(found->last_sequence)
                           + ", but had reached group " + std::to_string(place.sequence));
}

result<void> copy_journal_file(file_system& fs, const std::string& from, const std::string& to) {
  auto source = fs.open(from, {});
  if (!source)
    return fail(std::move(source));
  auto target = fs.open(to, {.create = true, .write = true});
  if (!target)
    return fail(std::move(target));
  std::string buffer(journal_copy_step_bytes, '\0');
  for (std::uint64_t position = 0;;) {
    auto got = (*source)->read_at(position, buffer.data(), buffer.size());
    if (!got)
      return fail(std::move(got));
    if (*got == 0)
      return (*target)->sync();
    if (auto written = (*target)->write_at(position, {buffer.data(), *got}); !written)
      return written;
    position += *got;
  }
}

class journal_placer {
public:
  journal_placer(file_system& fs, journal_options options, const journal_wish& wish)
      : fs_(fs), options_(std::move(options)), wish_(wish),
        volume_(wish.volume.empty() ? "" : directories::normal_path(wish.volume)),
        home_(absolute_home(options_.directory)) {}

  result<placed_journal> run() {
    auto stored = read_anchor(fs_, options_.directory);
    if (!stored)
      return fail(std::move(stored));
    place_ = stored_ = std::move(*stored);
    auto done = is_inside() ? result<void>{} : follow_volume();
    if (done && !is_inside())
      done = owner_of(fs_, place_.folder).map([](const auto&) {});
    if (done && !(is_inside() && volume_.empty()))
      done = check();
    if (done && place_ != journal_place{})
      done = remove_leftover();
    if (done && (volume_ != (is_inside() ? "" : volume_of(place_.folder)) || has_other_owner(place_.folder)))
      done = move().and_then([this] { return remove_leftover(); });
    if (done && !is_inside() && owner_of(fs_, place_.folder).value_or("") != home_)
      done = write_file_atomically(fs_, owner_path(place_.folder), home_);
    if (done && !is_inside()) {
      options_.anchor = std::make_shared<journal_anchor>(fs_, options_.directory, place_);
      done = options_.anchor->begin_session(last_session_ + 1);
    }
    if (!done)
      return fail(std::move(done));
    options_.directory = path_of(place_.folder);
    return placed_journal{std::move(options_), std::move(lock_)};
  }

private:
  bool is_inside() const { return place_.folder == journal_place::inside; }
  std::string path_of(const std::string& folder) const {
    return folder == journal_place::inside ? options_.directory : folder;
  }

  /// This data directory is then a copy, which must leave the original's journal as it is.
  bool has_other_owner(const std::string& folder) const {
    const auto owner = folder == journal_place::inside ? "" : owner_of(fs_, folder);
    return !owner || (!owner->empty() && *owner != home_ && is_named_by(fs_, *owner, folder));
  }

  /// The volume may have been mounted at another path, which the option then names.
  result<void> follow_volume() {
    auto there = fs_.exists(place_.folder);
    if (there && !*there && !volume_.empty()) {
      auto moved = (std::filesystem::path{volume_} / name_of_folder(place_.folder)).string();
      there = fs_.exists(moved);
      if (there.value_or(false))
        place_.folder = std::move(moved);
    }
    if (!there)
      return fail(std::move(there));
    return *there ? lock(place_.folder) : refuse_absent(fs_, options_, place_.folder);
  }

  /// A copy of the data directory names the same folder.
  result<void> lock(const std::string& folder) {
    if (!wish_.takes_lock || folder == journal_place::inside)
      return {};
    return fs_.lock(folder + "/lock").map([this](auto held) { lock_ = std::move(held); });
  }

  result<void> check() {
    return scan_matching(fs_, options_, place_).map([this](const journal_scan& found) {
      last_session_ = found.last_session;
      place_.sequence = std::min(place_.sequence, found.last_sequence); // only if recovery will report damage
    });
  }

  result<void> store() {
    if (place_ == stored_)
      return {};
    auto path = anchor_path(options_.directory);
    auto done = place_ == journal_place{}
                    ? fs_.remove(path).and_then([this] { return fs_.sync_directory(options_.directory); })
                    : encode_anchor(place_, options_.directory_id).and_then([&](const std::string& content) {
                        return write_file_atomically(fs_, path, content);
                      });
    return done.map([this] { stored_ = place_; });
  }

  /// The files of the journal itself, without a lock or the anchor.
  result<std::vector<std::string>> files_in(const std::string& folder) const {
    return fs_.list(folder).map([&](std::vector<std::string> names) {
      std::erase_if(names, [&](const std::string& name) {
        return !parse_journal_file_name(name) && folder + '/' + name != journal_mark_path(folder);
      });
      return names;
    });
  }

  result<void> empty_home() {
    auto names = files_in(options_.directory);
    if (!names)
      return fail(std::move(names));
    for (const auto& name : *names)
      if (auto removed = fs_.remove(options_.directory + '/' + name); !removed)
        return removed;
    return fs_.sync_directory(options_.directory);
  }

  result<void> remove_leftover() {
    // A killed process may have left the anchor's name in a cache only.
    auto done = fs_.sync_directory(options_.directory);
    auto leftover = std::exchange(place_.leftover, "");
    if (done && leftover == journal_place::inside)
      done = empty_home();
    else if (done && !leftover.empty() && fs_.exists(leftover).value_or(false) && !has_other_owner(leftover))
      done = fs_.remove_all(leftover).and_then([&] { return fs_.sync_directory(volume_of(leftover)); });
    return done.and_then([this] { return store(); });
  }

  std::string new_folder() const {
    if (volume_.empty())
      return std::string{journal_place::inside};
    auto name = own_prefix(options_) + strings::hex({reinterpret_cast<const char*>(wish_.token.data()), 6});
    auto folder = (std::filesystem::path{volume_} / name).string();
    while (fs_.exists(folder).value_or(false))
      folder += '0';
    return folder;
  }

  /// The source stays whole until the anchor names the complete copy.
  result<void> move() {
    place_.leftover = new_folder();
    const auto from = path_of(place_.folder);
    const auto to = path_of(place_.leftover);
    const auto source_lock = std::move(lock_);
    auto names = fs_.make_directories(options_.directory)
                     .and_then([this] { return store(); })
                     .and_then([&] { return fs_.make_directories(to); })
                     .and_then([this] { return lock(place_.leftover); })
                     .and_then([&] { return files_in(from); });
    auto done = names.map([](const auto&) {});
    for (std::size_t i = 0; done && i < names->size(); ++i)
      done = copy_journal_file(fs_, from + '/' + (*names)[i], to + '/' + (*names)[i]);
    if (done)
      done = fs_.sync_directory(to);
    if (!done) {
      static_cast<void>(remove_leftover()); // or else the next start does
      return fail(done.error().code, "cannot move the journal from " + from + " to " + to + ": " + done.error().detail);
    }
    std::swap(place_.folder, place_.leftover);
    if (is_inside())
      place_ = {place_.folder, place_.leftover};
    return store();
  }

  file_system& fs_;
  journal_options options_;
  const journal_wish& wish_;
  const std::string volume_;
  const std::string home_;
  journal_place place_;
  journal_place stored_; ///< what the anchor says
  std::uint32_t last_session_ = 0;
  std::shared_ptr<file_lock> lock_;
};

} // namespace

result<placed_journal> place_journal(file_system& fs, journal_options options, const journal_wish& wish) {
  return journal_placer{fs, std::move(options), wish}.run();
}

result<std::string> find_journal(file_system& fs, const journal_options& options) {
  return read_anchor(fs, options.directory).and_then([&](const journal_place& place) -> result<std::string> {
    if (place.folder == journal_place::inside)
      return options.directory;
    if (!fs.exists(place.folder).value_or(true))
      return refuse_absent(fs, options, place.folder);
    return place.folder;
  });
}

result<void> check_journal_volume(file_system& fs, const journal_options& options) {
  const auto found =
      find_journal(fs, options).and_then([&](const auto&) { return read_anchor(fs, options.directory); });
  return found.and_then([&](const journal_place& place) {
    return place.folder == journal_place::inside ? result<void>{}
                                                 : scan_matching(fs, options, place).map([](const journal_scan&) {});
  });
}

std::vector<std::string> orphaned_journals(file_system& fs, const std::string& volume) {
  std::vector<std::string> orphans;
  for (const auto& name : fs.list(volume).value_or(std::vector<std::string>{})) {
    const auto folder = (std::filesystem::path{volume} / name).string();
    const auto owner = name.starts_with(folder_prefix) ? owner_of(fs, folder).value_or("") : "";
    if (!owner.empty() && !is_named_by(fs, owner, folder))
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
