#include "actors/builtin/followed_log.hpp"

#include "actors/builtin/file_tail.hpp"
#include "actors/builtin/log_names.hpp"
#include "runtime/base/file_format.hpp"

#include <algorithm>
#include <utility>

namespace troupe::builtin {

namespace {

/// Two files are compared by this many of their first bytes.
constexpr std::int64_t log_sample_bytes = format_sample_bytes;
/// A copy may be older than the last write to its original by this much.
constexpr std::int64_t copy_age_max_ns = 60'000'000'000;
/// A record of several lines is complete after this time without a write.
constexpr std::int64_t record_quiet_ms = 1'000;
/// A deleted file is closed after this time without a write, which frees its disk space.
constexpr std::int64_t deleted_quiet_ms = 5'000;
/// A last line without a line end is reported after this time without a write.
constexpr std::int64_t unfinished_line_quiet_ms = 10'000;
/// Other programs' files with a log's stem may change all the time, so this many listings in a row are the most to
/// repeat.
constexpr int changed_listings_max = 20;

std::string log_sample(const user_file& file) { return file.read(first_written_byte(file), log_sample_bytes); }

file_mark first_line_end(const user_file& file) {
  const auto sample = log_sample(file);
  return file.mark(first_written_byte(file) + std::ssize(sample.substr(0, sample.find('\n', 1))));
}

bool has_compressed_name(const std::string& name) { return without_compression(name) != name; }

/// While the original exists, the compression may not have finished.
bool has_plain_original(const log_listing& listing, const std::string& name) {
  return has_compressed_name(name) && listing.files().contains(std::string{without_compression(name)});
}

std::string describe_damage(const std::string& path) {
  return "lines of " + path + " may be missing: the gzip file is incomplete or corrupt";
}

} // namespace

followed_log::followed_log(log_listing& listing, std::string name, const log_position& position)
    : listing_(listing), log_name_(std::move(name)), name_(listing.file_of(log_name_)), since_ns_(position.since_ns),
      predates_gzip_(position.predates_gzip) {
  for (const auto& file : position.files)
    files_.push_back({file});
  had_latest_file_ = std::ranges::any_of(files_, &log_file::is_latest);
}

log_position followed_log::position() const { return {{files_.begin(), files_.end()}, since_ns_}; }

/// A listing during a rotation may lack a file under both of its names.
void followed_log::require_same_relatives() {
  if (changed_listings_ < changed_listings_max && listing_.have_relatives_changed(name_)) {
    ++changed_listings_;
    throw outdated_listing{};
  }
}

// --- known files ---

void followed_log::move_to(log_file& file, const std::string& name) {
  listing_.claim(name);
  file.name = name;
  // A file that returns to the log's name is recognized by its former path until it is the latest one again.
  if (auto path = listing_.linked_path_of(log_name_, name); !path.empty() || name != name_ || file.is_latest)
    file.linked_path = std::move(path);
  const auto& stamp = listing_.files().at(name);
  file.next.inode = stamp.inode;
  if (is_neighbour(file))
    file.seen = stamp;
  if (has_compressed_name(name)) { // find_by_inode() trusts these two to describe the same file
    file.next.modified_ns = stamp.modified_ns;
    file.is_drained = file.is_drained && stamp == file.seen;
  }
}

void followed_log::find_by_inode() {
  name_ = listing_.file_of(log_name_);
  new_files_.clear();
  undecided_.clear();
  for (auto& file : files_) {
    file.name.clear();
    if (listing_.names_of(file.next.inode).empty())
      listing_.add_directories_beside(name_);
    if (listing_.names_of(file.next.inode).empty())
      listing_.add_former_directories(log_name_, file.linked_path);
    for (const auto& name : listing_.names_of(file.next.inode)) {
      const auto& stamp = listing_.files().at(name);
      // A rotated file does not get the log's name back, but a link or a directory may be moved back.
      const auto is_reused_inode =
          name == log_name_ && !file.is_latest && file_name_of(file.linked_path) != file_name_of(name);
      if (!S_ISREG(stamp.mode) || !listing_.is_unclaimed(name) || is_reused_inode)
        continue;
      if (has_compressed_name(name) && stamp != file.seen) {
        if (name != name_ && has_plain_original(listing_, name)
            && file.is_in(listing_.open(std::string{without_compression(name)})))
          continue;
        // Compression frees inodes, and the next log's compressed file often gets one of them.
        const auto has_same_time = stamp.modified_ns == file.next.modified_ns;
        if (!has_same_time && name != name_ && std::ranges::count(listing_.relatives_of(name_), name) == 0)
          continue;
        if (has_same_time && file.is_drained && (file.head.offset == 0 || listing_.open(name).matches(file.head)))
          file.seen = stamp; // saves decompressing all of it after a restart
      }
      if (stamp == file.seen || (file.head.offset + file.next.offset > 0 && file.is_in(listing_.open(name)))) {
        move_to(file, name);
        break;
      }
    }
  }
}

bool followed_log::find_copy(log_file& file) {
  auto names = listing_.relatives_of(name_);
  auto age_ns = [&](const std::string& name) { return file.next.modified_ns - listing_.files().at(name).modified_ns; };
  std::erase_if(names, [&](const std::string& name) {
    return age_ns(name) > copy_age_max_ns || (name == name_ && !file.is_latest) || has_plain_original(listing_, name)
           || (!name.starts_with(name_) && !is_numbered_name(name_, name) && listing_.matches().contains(name));
  });
  std::ranges::sort(names, {}, [&](const std::string& name) {
    return std::pair{name == name_, std::abs(age_ns(name))};
  });
  auto found = std::ranges::find_if(names, [&](const std::string& name) { return file.is_in(listing_.open(name)); });
  // The lines that were written between the copy and the truncation may have been read. The copy then ends earlier.
  if (found == names.end() && (file.is_latest || file.handle) && file.head.offset > 0 && file.next.offset > 0)
    found = std::ranges::find_if(names, [&](const std::string& name) {
      auto copy = listing_.open(name);
      if (name == name_ || -age_ns(name) > copy_age_max_ns || !copy.matches(file.head)
          || !copy.read(file.next.offset - 1, 1).empty())
        return false;
      file.next = copy.is_unpacked() ? file.next : copy.mark(copy.status().st_size);
      file.seen = listing_.files().at(name);
      file.is_drained = true;
      return true;
    });
  if (found == names.end())
    return false;
  move_to(file, *found);
  file.handle.reset();
  return true;
}

bool followed_log::keeps_missing(log_file& file, std::int64_t now_ms) {
  listing_.add_directories_beside(name_);
  require_same_relatives();
  const auto is_open = file.handle && file.is_in(*file.handle);
  if (is_open && file_stamp::of(file.handle->status()) != file.seen)
    file.is_drained = false;
  if (is_open && !file.is_drained) {
    log_file start{{file.handle->mark(std::ssize(file.handle->read(0, log_sample_bytes))), file.head}};
    file.copy_name = find_copy(start) ? start.name : "";
    return true;
  }
  if (file.head.offset + file.next.offset > 0 && find_copy(file))
    return true;
  if (is_open)
    return file.handle->status().st_nlink > 0 || now_ms - file.changed_at_ms < deleted_quiet_ms;
  // It is no gap if a log that has been read to its end is deleted for good while it is watched.
  if (!file.is_drained || (file.is_latest && (file.seen == file_stamp{} || listing_.files().contains(name_))))
    listing_.report_gap(name_, "a file was truncated, deleted or moved away after " + std::to_string(file.next.offset)
                                   + " bytes were read, and no plain or gzip copy was found");
  return false;
}

void followed_log::find_copies(std::int64_t now_ms) {
  for (auto file = files_.end(); file != files_.begin();)
    if (--file; file->name.empty() && !keeps_missing(*file, now_ms))
      file = files_.erase(file);
}

// --- new files ---

/// A dated file that was skipped may be another logger's. It is remembered only so that it is never read.
bool followed_log::is_neighbour(const log_file& file) const {
  return file.head.offset == 0 && file.is_drained && !file.is_latest && is_dated_name(name_, file.name)
         && !listing_.matches().contains(file.name);
}

bool followed_log::is_rotated(const std::string& name) const {
  return is_rotated_name(name_, name) || std::ranges::any_of(files_, [&](const log_file& file) {
           return file.name != name_ && !is_neighbour(file)
                  && have_same_scheme(file.name.empty() ? file.copy_name : file.name, name);
         });
}

/// For a log without a file that shows how it is rotated. A dated file counts as rotated if it appeared while the log
/// was not watched, precedes the log's current file, and no other logger has been seen to write such a file.
bool followed_log::was_rotated_unseen(const std::string& dated) const {
  constexpr std::int64_t compression_max_ns = 600'000'000'000;
  const auto& listed = listing_.files();
  const auto rotated_ns = listed.at(dated).modified_ns - (has_compressed_name(dated) ? compression_max_ns : 0);
  return is_first_listing_ && (listed.contains(name_) ? rotated_ns <= listed.at(name_).modified_ns : had_latest_file_)
         && std::ranges::none_of(files_, [](const log_file& neighbour) {
              return !has_compressed_name(neighbour.name) && neighbour.seen.size > neighbour.next.offset;
            });
}

/// Under names such as app.log.monday, the files between the last known one and the current one cannot be recognized.
void followed_log::report_skipped_rotations() {
  const auto last = std::ranges::find_if(files_, &log_file::is_latest);
  if (last == files_.end() || last->name.empty() || is_numbered_name(name_, last->name))
    return;
  const auto& listed = listing_.files();
  const auto prefix = rotation_prefix(name_, last->name);
  for (auto file = listed.lower_bound(prefix); file != listed.end() && file->first.starts_with(prefix); ++file)
    if (const auto& [name, stamp] = *file;
        listing_.is_unclaimed(name) && stamp.size > 0 && stamp.modified_ns > listed.at(last->name).modified_ns
        && (!listed.contains(name_) || stamp.modified_ns <= listed.at(name_).modified_ns))
      listing_.report_gap(name_,
                          listing_.path_of(name)
                              + " looks like a rotated file, but was skipped; to read it, make options.path match it");
}

/// Rotation copies a file before it has its number, and compresses any plain one.
bool followed_log::is_copy(std::string_view sample, bool is_compressed) const {
  auto is_original = [&](const log_file& file) {
    if (file.name.empty())
      return file.handle && log_sample(*file.handle).starts_with(sample);
    if (is_compressed ? has_compressed_name(file.name) : file.name != name_ && is_numbered_name(name_, file.name))
      return false;
    const auto original = listing_.open(file.name);
    const auto is_same = log_sample(original).starts_with(sample);
    if (!file.is_in(original))
      throw outdated_listing{};
    return is_same;
  };
  return std::ranges::any_of(files_, is_original) || std::ranges::any_of(new_files_, is_original);
}

/// A file that neither `belongs` to this log nor is a copy is left to become a log of its own.
void followed_log::examine(const std::string& name, bool belongs) {
  if (belongs)
    listing_.claim(name);
  const auto file = listing_.open(name);
  const auto sample = log_sample(file);
  const auto head = file.mark(first_written_byte(file) + std::ssize(sample));
  auto format = unreadable_format_of(sample);
  if (!file.is_unpacked() && compressor_of(file.read(0, 3)) == "gzip") // it was still empty when it was opened
    throw outdated_listing{};
  if (format.empty() && !sample.empty() && has_compressed_name(name) && !file.is_unpacked())
    format = "unknown";
  if (!format.empty()) {
    auto problem = describe_unreadable(file, format);
    if (has_wildcard(listing_.pattern()) && listing_.matches().contains(name))
      problem += ", or list the file in options.exclude_files";
    if (name == name_)
      throw std::runtime_error{problem};
    listing_.report(problem);
  } else if (sample.empty() || (name != name_ && is_copy(sample, file.is_unpacked()))) {
    listing_.claim(name);
    undecided_[name] = listing_.files().at(name);
  } else if (belongs) {
    new_files_.push_back({{file.mark(0), head, false, name == name_, listing_.linked_path_of(log_name_, name)}, name});
  }
}

void followed_log::skip(const std::string& name) try {
  const auto& stamp = listing_.files().at(name);
  const auto end = has_compressed_name(name) ? file_mark{} : listing_.open(name).mark(stamp.size);
  new_files_.push_back({{end, {}, true}, name, stamp});
  move_to(new_files_.back(), name);
} catch (const std::system_error&) {
  if (!is_dated_name(name_, name)) // another logger's file need not be readable
    throw;
}

void followed_log::find_new_files(bool skips_rotated) {
  const auto was_rotated = std::ranges::count(files_, name_, &log_file::name) == 0;
  const auto has_own_files = !std::ranges::all_of(files_, [&](const log_file& file) { return is_neighbour(file); });
  if (listing_.is_unclaimed(name_))
    examine(name_, true);
  for (const auto& name : listing_.relatives_of(name_)) {
    const auto is_matched = listing_.matches().contains(name);
    const auto is_dated = is_dated_name(name_, name);
    const auto belongs = is_rotated(name) || (is_dated && (is_matched || (!has_own_files && was_rotated_unseen(name))));
    if (name == name_ + ".tmp") {
      listing_.claim(name); // it is about to be copied or renamed, and is read then
    } else if (is_matched) {
      if (belongs || (is_numbered_name(name_, name) && directory_of(name) == directory_of(name_)))
        examine(name, belongs);
    } else if (belongs ? skips_rotated || (predates_gzip_ && has_compressed_name(name)) : is_dated && !has_own_files) {
      skip(name);
    } else if (belongs && was_rotated && listing_.files().at(name).modified_ns >= since_ns_) {
      examine(name, true);
    }
  }
}

void followed_log::skip_new_files_before(std::int64_t time_ns) {
  for (auto& file : new_files_) {
    if (file.is_drained || file.next.modified_ns >= time_ns)
      continue;
    if (has_compressed_name(file.name)) { // finding its end would mean decompressing it
      file.seen = listing_.files().at(file.name);
      file.is_drained = true;
    } else {
      const auto content = listing_.open(file.name);
      file.next = content.mark(end_of_last_line(content));
    }
  }
}

void followed_log::confirm_new_files() {
  if (!new_files_.empty())
    require_same_relatives();
}

/// After a rollback, the log's name leads to an earlier file, which then follows all others.
void followed_log::return_to_known_file() {
  const auto current = std::ranges::find(files_, name_, &log_file::name);
  if (current == files_.end() || current->is_latest || current->linked_path.empty())
    return;
  for (auto& file : files_)
    file.is_latest = false;
  std::rotate(current, current + 1, files_.end());
}

void followed_log::accept_new_files() {
  return_to_known_file();
  changed_listings_ = 0;
  predates_gzip_ = false;
  if (std::exchange(is_first_listing_, false))
    report_skipped_rotations();
  std::ranges::sort(new_files_, [](const log_file& a, const log_file& b) { // NAME.2 is older than NAME.1
    return std::tie(a.is_latest, a.next.modified_ns, b.name) < std::tie(b.is_latest, b.next.modified_ns, a.name);
  });
  if (!new_files_.empty() && !files_.empty() && !has_compressed_name(files_.back().name)
      && !is_neighbour(files_.back()))
    files_.back().is_drained = false; // its unfinished line is now complete
  if (!new_files_.empty() && new_files_.back().is_latest)
    since_ns_ = new_files_.back().next.modified_ns;
  for (auto& file : files_)
    file.is_latest = file.name == name_ || (file.is_latest && new_files_.empty());
  std::ranges::move(std::exchange(new_files_, {}), std::back_inserter(files_));
  auto surplus = std::ssize(files_) - 1 - static_cast<std::ptrdiff_t>(file_tail::finished_max);
  std::erase_if(files_, [&](const log_file& file) {
    const auto is_unneeded =
        file.name.empty() ? undecided_.empty()
                          : file.seen == listing_.files().at(file.name) && !listing_.matches().contains(file.name);
    return file.is_drained && file.seen.modified_ns < since_ns_ && is_unneeded && surplus-- > 0;
  });
}

// --- reading ---

bool followed_log::check(bool includes_rotated) {
  for (const auto& [name, stamp] : undecided_)
    if (listing_.stamp_now(name) != stamp)
      throw outdated_listing{};
  for (auto& file : files_) {
    if (!file.is_drained || !(includes_rotated || file.is_latest) || (file.name.empty() && !file.handle)
        || is_neighbour(file))
      continue;
    const auto stamp = file.handle ? file_stamp::of(file.handle->status()) : listing_.stamp_now(file.name);
    if (stamp.inode != file.next.inode)
      throw outdated_listing{};
    file.is_drained = stamp == file.seen;
  }
  return !std::ranges::all_of(files_, &log_file::is_drained);
}

file_end followed_log::end_of(const log_file& file, std::int64_t now_ms) const {
  const auto& options = listing_.options();
  const auto quiet_ms = now_ms - file.changed_at_ms;
  if ((file.lacks_line_end || file.awaits_rest) && options.line_timeout_ms > 0)
    return quiet_ms >= options.line_timeout_ms ? file_end::complete : file_end::growing;
  return !options.starts_record || quiet_ms >= record_quiet_ms ? file_end::quiet : file_end::growing;
}

log_records followed_log::read_file(log_file& file, bool is_complete, std::int64_t now_ms) {
  const auto is_opened = !file.handle;
  const auto& content = is_opened ? file.handle.emplace(listing_.open(file.name)) : *file.handle;
  const auto status = content.status();
  const auto stamp = file_stamp::of(status);
  if (stamp != file.seen)
    file.changed_at_ms = now_ms;
  file.round_end = file.round_end.value_or(content.is_unpacked() ? INT64_MAX : stamp.size);
  file.lacks_line_end = !content.is_unpacked() && stamp.size > file.next.offset
                        && content.read(stamp.size - 1, 1) != "\n"
                        && first_written_byte(content, file.next.offset) < stamp.size;
  const auto end =
      is_complete || content.is_unpacked() || status.st_nlink == 0 ? file_end::complete : end_of(file, now_ms);
  const auto head = file.next.offset == 0 || file.head.offset == 0 ? first_line_end(content) : file.head;
  auto records = read_records(content, file.next.offset, listing_.options().starts_record, end);
  const auto next = content.mark(records.end_offset);
  // Checked last, because a plain file can be truncated at any moment.
  if ((is_opened || !content.is_unpacked()) && !file.is_in(content)) {
    file.seen = {};
    file.handle.reset();
    throw outdated_listing{};
  }
  file.seen = stamp;
  // A record that has just been found unfinished must be read again when its line_timeout is over.
  const auto may_time_out = records.awaits_rest && listing_.options().line_timeout_ms > 0;
  file.awaits_rest = records.awaits_rest;
  file.is_drained = records.values.empty() && end != file_end::growing && !may_time_out;
  if (!records.values.empty() || file.next.offset > 0)
    file.head = head;
  if (!records.values.empty()) {
    file.next = next;
    since_ns_ = file.name == name_ ? stamp.modified_ns : since_ns_;
  } else if (content.is_unpacked()) {
    if (content.is_damaged() && !file.is_damaged)
      listing_.options().warn(describe_damage(content.path()));
    file.is_damaged = content.is_damaged();
    if (!file.name.empty())
      file.handle.reset();
  }
  return records;
}

log_records followed_log::read(std::int64_t now_ms) {
  for (auto file = files_.begin(); file != files_.end(); ++file) {
    if (file->is_drained)
      continue;
    // A writer may append to a renamed file until it has written to the new one.
    const auto is_complete = !file->is_latest && file + 1 != files_.end() && file[1].next.offset == 0;
    if (auto records = read_file(*file, is_complete, now_ms); !records.values.empty())
      return records;
    if (file->is_drained && !file->name.empty() && files_.end() - file > 2)
      file->handle.reset();
  }
  return {};
}

void followed_log::start_round() {
  for (auto& file : files_)
    file.round_end = file.is_drained ? std::optional{file.next.offset} : std::nullopt;
}

bool followed_log::has_finished_round() const {
  return std::ranges::all_of(files_, [](const log_file& file) {
    return file.is_drained || file.next.offset >= file.round_end.value_or(INT64_MAX);
  });
}

void followed_log::add_problems(std::vector<std::string>& problems, std::int64_t now_ms) const {
  for (const auto& file : files_) {
    const auto& name = file.name.empty() ? name_ : file.name;
    const auto is_stalled = file.is_drained && now_ms - file.changed_at_ms >= unfinished_line_quiet_ms;
    if (file.is_damaged)
      problems.push_back(describe_damage(listing_.path_of(name)));
    else if (is_stalled && file.awaits_rest)
      problems.push_back(
          "the last lines of " + listing_.path_of(name)
          + " have not been sent, because a quoted cell or a container's line does not end; complete it, "
            "or set options.line_timeout");
    else if (is_stalled && file.lacks_line_end)
      problems.push_back("the last line of " + listing_.path_of(name)
                         + " has not been sent, because it has no line end; add one, or set options.line_timeout");
  }
}

bool followed_log::is_unpacking() const {
  return std::ranges::any_of(
      files_, [](const log_file& file) { return !file.is_drained && file.handle && file.handle->is_unpacked(); });
}

void followed_log::close_files() {
  for (auto& file : files_)
    if (!file.name.empty())
      file.handle.reset();
}

} // namespace troupe::builtin
