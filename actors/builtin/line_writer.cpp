#include "actors/builtin/line_writer.hpp"

#include <thread>
#include <utility>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

namespace troupe::builtin {

namespace {

constexpr std::size_t line_buffer_max_bytes = 1 << 20;

constexpr std::int64_t owner_max_bytes = 1'024;
constexpr std::chrono::milliseconds lock_pause{1};

std::string marker_of_claim(const file_location& location) { return ".troupe-claimed-" + location.name(); }

std::optional<std::string> recorded_owner(const file_location& location) {
  return location.open(marker_of_claim(location), O_RDONLY).transform([](const user_file& marker) {
    return marker.read(0, owner_max_bytes);
  });
}

/// False if only the file itself is writable.
bool takes_markers(const file_location& location) {
  return ::faccessat(location.directory().descriptor(), ".", W_OK, 0) == 0;
}

void record_owner(const file_location& location, const std::string& owner) {
  const auto marker = location.open(marker_of_claim(location), O_RDWR | O_CREAT | O_TRUNC).value();
  marker.check(::write(marker.descriptor(), owner.data(), owner.size()), "write");
  marker.check(::fsync(marker.descriptor()), "sync");
  marker.check(::fsync(location.directory().descriptor()), "sync the directory of");
}

} // namespace

line_writer::line_writer(file_location location) : location_(std::move(location)), file_(open()) {}

user_file line_writer::open() const {
  auto file = location_.open(location_.name(), O_RDWR | O_APPEND | O_CREAT).value();
  if (file.status().st_size == 0)
    file.check(::fsync(location_.directory().descriptor()), "sync the directory of");
  return file;
}

void line_writer::claim(const file_claim& wanted, unknown_content unknown) {
  if (::flock(file_.descriptor(), LOCK_EX | LOCK_NB) != 0)
    throw std::runtime_error{file_.path()
                             + " is in use by another instance: with exactly-once, give each actor a path of its own, "
                               "and put {partition} in it "
                               "or set placement = \"singleton\""};
  claim_ = wanted;
  const auto owner = recorded_owner(location_);
  // Without its marker, the file may have been shared since the last commit.
  const auto is_foreign = owner ? *owner != wanted.owner : wanted.is_repeated && takes_markers(location_);
  const auto size = file_.status().st_size;
  const auto end = wanted.committed(file_.status().st_ino);
  if (end && file_.matches(*end) && (!is_foreign || end->offset == size)) {
    file_.check(::ftruncate(file_.descriptor(), end->offset), "truncate");
  } else if (size > 0 && (is_foreign || unknown == unknown_content::set_aside)) {
    set_aside();
    return claim(wanted);
  }
  if (owner != wanted.owner && takes_markers(location_))
    record_owner(location_, wanted.owner);
}

void line_writer::set_aside() {
  auto directory = location_.directory().descriptor();
  auto old_name = location_.name();
  for (auto number = 1; location_.open(old_name, O_RDONLY); ++number)
    old_name = location_.name() + ".old-" + std::to_string(number);
  file_.check(::renameat(directory, location_.name().c_str(), directory, old_name.c_str()), "rename");
  old_name_ = location_.directory().path() + '/' + old_name;
  file_ = open();
}

void line_writer::end_claim(const std::string& owner) const {
  if (recorded_owner(location_) == owner)
    file_.check(::unlinkat(location_.directory().descriptor(), marker_of_claim(location_).c_str(), 0),
                "end the claim on");
}

outage line_writer::claimed_error() const {
  return outage{file_.path() + " belongs to a file_sink with exactly-once, which would truncate this actor's lines: "
                + "give this actor another path. If that actor no longer uses the file, delete "
                + marker_of_claim(location_) + " beside it"};
}

void line_writer::require_unclaimed() const {
  if (recorded_owner(location_))
    throw claimed_error();
}

void line_writer::follow_path() {
  // For a moment during a deploy, the path may name no directory at all.
  const auto has_moved = !location_.is_current() && is_directory(location_.written_directory());
  if (has_moved) {
    line_writer next{location_.reopened()}; // this writer stays as it is if the new file cannot be used
    if (claim_)
      next.claim(*claim_);
    *this = std::move(next);
  } else if (!claim_) {
    file_ = open();
  }
}

void line_writer::add(std::string_view line) {
  if (!has_unsynced_)
    follow_path();
  has_unsynced_ = true;
  if (buffer_.size() >= line_buffer_max_bytes)
    write_buffer();
  buffer_.append(line) += '\n';
}

// An owner keeps its lock for as long as it runs, so a blocking call might never return.
void line_writer::lock_for_append() const {
  while (::flock(file_.descriptor(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK)
      file_.check(-1, "lock");
    require_unclaimed();
    std::this_thread::sleep_for(lock_pause);
  }
  if (recorded_owner(location_)) {
    file_.check(::flock(file_.descriptor(), LOCK_UN), "unlock");
    throw claimed_error();
  }
}

void line_writer::write_buffer() {
  if (!claim_)
    lock_for_append();
  if (auto size = file_.status().st_size; size > 0 && file_.read(size - 1, 1) != "\n")
    buffer_.insert(0, 1, '\n'); // a writer crashed in the middle of a line
  while (!buffer_.empty()) {
    auto count = ::write(file_.descriptor(), buffer_.data(), buffer_.size());
    file_.check(count, "write");
    buffer_.erase(0, static_cast<std::size_t>(count));
  }
  if (!claim_)
    file_.check(::flock(file_.descriptor(), LOCK_UN), "unlock");
}

std::optional<file_mark> line_writer::sync() {
  if (!std::exchange(has_unsynced_, false))
    return std::nullopt;
  write_buffer();
  file_.check(::fdatasync(file_.descriptor()), "sync");
  return end();
}

} // namespace troupe::builtin
