#include "actors/builtin/file_tail.hpp"

#include <algorithm>
#include <tuple>

#include <fcntl.h>

namespace troupe::builtin {

namespace {

bool is_rotation_suffix(std::string_view suffix) {
  return suffix.find_first_of(".-") == 0 && suffix.find_first_not_of(".-_0123456789") == suffix.npos;
}

} // namespace

file_tail::file_tail(file_location location, std::optional<file_mark> position)
    : location_(std::move(location)), position_(position.value_or(file_mark{})) {
  if (!position)
    for (auto& one : generations())
      if (one.name != location_.name())
        position_.modified_ns = one.end.modified_ns;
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

std::vector<std::string> file_tail::read_lines(const user_file& file, file_mark from, bool is_complete) {
  auto data = file.read(from.offset, line_max_bytes);
  if (auto last = data.rfind('\n'); last != data.npos)
    data.resize(last + 1);
  else if (data.empty() || (!is_complete && std::ssize(data) < line_max_bytes))
    return {};
  auto end = file.mark(from.offset + std::ssize(data));
  if (!file.matches(from)) // truncated meanwhile
    return {};
  position_ = end;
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

std::vector<std::string> file_tail::read() {
  if (!current_ || !current_->matches(position_))
    current_ = find_current();
  // A writer may append to a renamed file until it has written to the new one.
  auto next = !current_ || is_rotated(*current_) ? find_next() : std::nullopt;
  auto lines = current_ ? read_lines(*current_, position_, next.has_value()) : std::vector<std::string>{};
  if (!lines.empty() || !next)
    return lines;
  lines = read_lines(*next, next->mark(0), is_rotated(*next));
  if (!lines.empty())
    current_ = std::move(next);
  return lines;
}

} // namespace troupe::builtin
