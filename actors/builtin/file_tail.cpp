#include "actors/builtin/file_tail.hpp"

#include <algorithm>
#include <sstream>
#include <tuple>

#include <fcntl.h>
#include <unistd.h>

namespace troupe::builtin {

namespace {

constexpr std::int64_t zero_scan_bytes = 4096;

bool is_rotation_suffix(std::string_view suffix) {
  return suffix.find_first_of(".-") == 0 && suffix.find_first_not_of(".-_0123456789") == suffix.npos;
}

/// A writer without O_APPEND continues at its old offset after a truncation, which leaves zeros in front.
std::int64_t first_written_byte(const user_file& file) {
  auto offset = std::max<std::int64_t>(::lseek(file.descriptor(), 0, SEEK_DATA), 0);
  for (std::string data; !(data = file.read(offset, zero_scan_bytes)).empty(); offset += std::ssize(data))
    if (auto first = data.find_first_not_of('\0'); first != data.npos)
      return offset + static_cast<std::int64_t>(first);
  return offset;
}

/// Moves `position` past the lines.
std::vector<std::string> read_lines(const user_file& file, file_mark& position, bool is_complete) {
  constexpr auto line_max_bytes = file_tail::line_max_bytes;
  auto from = position.offset == 0 ? file.mark(first_written_byte(file)) : position;
  auto data = file.read(from.offset, line_max_bytes);
  if (auto last = data.rfind('\n'); last != data.npos)
    data.resize(last + 1);
  else if (data.empty() || (!is_complete && std::ssize(data) < line_max_bytes))
    return {};
  auto end = file.mark(from.offset + std::ssize(data));
  if (!file.matches(from)) // truncated meanwhile
    return {};
  position = end;
  std::string_view rest = data;
  if (constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
      from.offset == 0 && rest.starts_with(byte_order_mark))
    rest.remove_prefix(byte_order_mark.size());
  std::vector<std::string> lines;
  do {
    auto line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    lines.emplace_back(line.substr(0, line.size() - (line.ends_with('\r') ? 1 : 0)));
  } while (!rest.empty());
  return lines;
}

} // namespace

file_tail::file_tail(file_location location, const std::optional<std::string>& position)
    : location_(std::move(location)) {
  std::istringstream marks{position.value_or("")};
  std::vector<file_mark> ends;
  if (std::string line; std::getline(marks, line))
    for (position_ = file_mark::parse(line); std::getline(marks, line);)
      ends.push_back(file_mark::parse(line));
  for (auto& one : generations()) {
    auto file = one.name == location_.name() ? std::nullopt : location_.open(one.name, O_RDONLY);
    auto known = std::ranges::find(ends, one.end.inode, &file_mark::inode);
    if (file && !position)
      position_.modified_ns = one.end.modified_ns;
    if (file && (!position || (known != ends.end() && file->matches(*known))))
      finish(std::move(*file), position ? *known : one.end);
  }
}

std::vector<file_tail::generation> file_tail::generations() const {
  std::vector<generation> found;
  auto add = [&](const std::string& name) {
    if (auto file = location_.open(name, O_RDONLY); file && file->status().st_size > 0)
      found.push_back({name, file->mark(file->status().st_size)});
  };
  for (auto& name : location_.list())
    if (name.starts_with(location_.name()) && is_rotation_suffix(name.substr(location_.name().size())))
      add(name);
  std::sort(found.begin(), found.end(), [](auto& a, auto& b) {
    return std::tie(a.end.modified_ns, b.name) < std::tie(b.end.modified_ns, a.name); // NAME.2 is older than NAME.1
  });
  add(location_.name());
  return found;
}

std::optional<user_file> file_tail::find_current() const {
  std::optional<user_file> copy;
  if (position_.offset > 0)
    for (auto& one : generations())
      if (auto file = location_.open(one.name, O_RDONLY); file && file->matches(position_)) {
        if (one.end.inode == position_.inode)
          return file;
        if (!copy && one.end.modified_ns >= position_.modified_ns)
          copy = std::move(file);
      }
  return copy;
}

std::optional<user_file> file_tail::find_next() const {
  auto listed_at_ns = location_.directory().modified_ns();
  auto all = generations();
  std::erase_if(all, [this](const generation& one) { return is_finished(one); });
  auto next = std::find_if(all.begin(), all.end(),
                           [&](auto& one) { return current_ && one.end.inode == current_->status().st_ino; });
  if (next != all.end())
    ++next;
  else
    next = std::find_if(all.begin(), all.end(), [&](auto& one) {
      return one.name == location_.name() || one.end.modified_ns > position_.modified_ns;
    });
  auto file = next == all.end() ? std::nullopt : location_.open(next->name, O_RDONLY);
  // A rename during the listing could hide a file; the next read tries again.
  if (location_.directory().modified_ns() != listed_at_ns)
    return std::nullopt;
  return file;
}

bool file_tail::is_rotated(const user_file& file) const {
  auto live = location_.open(location_.name(), O_RDONLY);
  return !live || live->status().st_ino != file.status().st_ino;
}

bool file_tail::is_finished(const generation& one) const {
  return std::ranges::any_of(finished_, [&](const finished_file& done) { return done.end.inode == one.end.inode; });
}

void file_tail::finish(user_file file, file_mark end) {
  if (finished_.size() == finished_max)
    finished_.erase(finished_.begin());
  finished_.push_back({std::move(file), end});
}

std::vector<std::string> file_tail::read_late_lines() {
  // An open descriptor would keep a deleted file's disk space.
  std::erase_if(finished_, [](const finished_file& done) {
    return done.file.status().st_nlink == 0 || !done.file.matches(done.end);
  });
  for (auto& [file, end] : finished_)
    if (auto lines = read_lines(file, end, false); !lines.empty())
      return lines;
  return {};
}

std::string file_tail::position() const {
  auto text = position_.to_string();
  for (const auto& done : finished_)
    text += '\n' + done.end.to_string();
  return text;
}

std::vector<std::string> file_tail::read() {
  if (auto late = read_late_lines(); !late.empty())
    return late;
  if (!current_ || !current_->matches(position_))
    current_ = find_current();
  // A writer may append to a renamed file until it has written to the new one.
  auto next = !current_ || is_rotated(*current_) ? find_next() : std::nullopt;
  auto lines = current_ ? read_lines(*current_, position_, next.has_value()) : std::vector<std::string>{};
  if (!lines.empty() || !next)
    return lines;
  auto start = next->mark(0);
  lines = read_lines(*next, start, is_rotated(*next));
  if (lines.empty())
    return lines;
  if (current_) {
    auto end = current_->mark(position_.offset);
    finish(std::move(*current_), end);
  }
  current_ = std::move(next);
  position_ = start;
  return lines;
}

} // namespace troupe::builtin
