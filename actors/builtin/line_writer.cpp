#include "actors/builtin/line_writer.hpp"

#include <troupe/handler.hpp>

#include <utility>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

namespace troupe::builtin {

namespace {

constexpr std::size_t line_buffer_max_bytes = 1 << 20;

/// Exists while a writer may truncate the file, and so outlasts that writer's lock.
std::string marker_of_claim(const file_location& location) { return ".troupe-claimed-" + location.name(); }

} // namespace

bool create_marker(const file_location& location, const std::string& name) {
  try {
    if (!location.open(name, O_RDONLY)) {
      const auto marker = location.open(name, O_RDONLY | O_CREAT).value();
      marker.check(::fsync(location.directory().descriptor()), "sync the directory of");
    }
    return true;
  } catch (const std::system_error&) {
    return false;
  }
}

line_writer::line_writer(file_location location) : location_(std::move(location)), file_(open()) {}

user_file line_writer::open() const {
  auto file = location_.open(location_.name(), O_RDWR | O_APPEND | O_CREAT).value();
  if (file.status().st_size == 0)
    file.check(::fsync(location_.directory().descriptor()), "sync the directory of");
  return file;
}

void line_writer::claim(const std::function<std::optional<file_mark>(std::uint64_t)>& committed,
                        unknown_content unknown) {
  if (::flock(file_.descriptor(), LOCK_EX | LOCK_NB) != 0)
    throw std::runtime_error{file_.path()
                             + " is in use by another instance: with exactly-once, give each actor a path of its own, "
                               "and put {partition} in it "
                               "or set placement = \"singleton\""};
  committed_ = committed;
  create_marker(location_, marker_of_claim(location_));
  if (auto end = committed(file_.status().st_ino); end && file_.matches(*end))
    return file_.check(::ftruncate(file_.descriptor(), end->offset), "truncate");
  if (file_.status().st_size == 0 || unknown == unknown_content::keep)
    return;
  auto directory = location_.directory().descriptor();
  auto old_name = location_.name();
  for (auto number = 1; location_.open(old_name, O_RDONLY); ++number)
    old_name = location_.name() + ".old-" + std::to_string(number);
  file_.check(::renameat(directory, location_.name().c_str(), directory, old_name.c_str()), "rename");
  old_name_ = location_.directory().path() + '/' + old_name;
  file_ = open();
  claim(committed);
}

void line_writer::end_claim() const {
  const auto marker = marker_of_claim(location_);
  if (location_.open(marker, O_RDONLY))
    file_.check(::unlinkat(location_.directory().descriptor(), marker.c_str(), 0), "end the claim on");
}

void line_writer::require_unclaimed() const {
  const auto marker = marker_of_claim(location_);
  if (location_.open(marker, O_RDONLY))
    throw outage{file_.path() + " belongs to a file_sink with exactly-once, which would truncate this actor's lines: "
                 + "give this actor another path. If that actor no longer uses the file, delete " + marker
                 + " beside it"};
}

void line_writer::follow_path() {
  // For a moment during a deploy, the path may name no directory at all.
  const auto has_moved = !location_.is_current() && is_directory(location_.written_directory());
  if (has_moved) {
    line_writer next{location_.reopened()}; // this writer stays as it is if the new file cannot be used
    if (committed_)
      next.claim(committed_);
    *this = std::move(next);
  } else if (!committed_) {
    file_ = open();
  }
  if (!committed_)
    require_unclaimed();
}

void line_writer::add(std::string_view line) {
  if (!has_unsynced_)
    follow_path();
  has_unsynced_ = true;
  if (buffer_.size() >= line_buffer_max_bytes)
    write_buffer();
  buffer_.append(line) += '\n';
}

void line_writer::write_buffer() {
  file_.check(::flock(file_.descriptor(), LOCK_EX), "lock");
  if (auto size = file_.status().st_size; size > 0 && file_.read(size - 1, 1) != "\n")
    buffer_.insert(0, 1, '\n'); // a writer crashed in the middle of a line
  while (!buffer_.empty()) {
    auto count = ::write(file_.descriptor(), buffer_.data(), buffer_.size());
    file_.check(count, "write");
    buffer_.erase(0, static_cast<std::size_t>(count));
  }
  if (!committed_)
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
