#include "actors/builtin/log_position.hpp"

#include "runtime/base/strings.hpp"

#include <algorithm>
#include <sstream>

namespace troupe::builtin {

std::string log_position::to_string() const {
  std::ostringstream text;
  auto write = [&](const file_position& file) -> std::ostream& {
    return text << file.next.to_string() << ' ' << file.head.offset << ' ' << file.head.checksum << ' '
                << file.is_drained << ' ' << file.is_latest;
  };
  std::size_t index = 0;
  for (std::size_t i = 0; i < files.size(); ++i)
    index = files[i].next.offset > 0 ? i : index;
  auto write_path = [&](const file_position& file) {
    if (!file.linked_path.empty())
      text << ' ' << strings::hex(file.linked_path);
  };
  const auto first = files.empty() ? file_position{{.modified_ns = since_ns}} : files[index];
  write(first) << ' ' << since_ns << ' ' << index;
  write_path(first);
  for (std::size_t i = 0; i < files.size(); ++i) {
    if (i == index)
      continue;
    text << '\n';
    write(files[i]);
    write_path(files[i]);
  }
  return text.str();
}

log_position log_position::parse(const std::string& text) {
  log_position position;
  std::optional<file_position> first;
  auto index = SIZE_MAX;
  std::istringstream lines{text};
  for (std::string line, skipped; std::getline(lines, line);) {
    file_position file{file_mark::parse(line), {}, first.has_value(), !first};
    std::istringstream words{line};
    words >> skipped >> skipped >> skipped >> skipped >> file.head.offset >> file.head.checksum >> file.is_drained
        >> file.is_latest;
    if (!first) {
      position.since_ns = file.next.modified_ns;
      position.predates_gzip = !(words >> position.since_ns >> index) && file.next.offset == 0;
    }
    if (std::string digits; words >> digits)
      file.linked_path = strings::from_hex(digits).value_or("");
    if (!first)
      first = file;
    else if (file.next.inode != 0)
      position.files.push_back(file);
  }
  if (first && first->next.inode != 0)
    position.files.insert(position.files.begin() + static_cast<std::ptrdiff_t>(std::min(index, position.files.size())),
                          *first);
  return position;
}

} // namespace troupe::builtin
