#include "runtime/topology/line_diff.hpp"

#include "runtime/base/strings.hpp"

#include <algorithm>

namespace troupe::topology {

namespace {

/// Lines after these count as changed, which bounds the size of the table.
constexpr std::size_t compared_lines_max = 2'000;

std::vector<std::string_view> lines_to_compare(std::string_view text) {
  auto lines = strings::split(text, '\n');
  if (lines.back().empty())
    lines.pop_back();
  return lines;
}

std::string diff_line(char mark, std::size_t index, std::string_view text) {
  auto number = std::to_string(index + 1);
  number.insert(0, 4 - std::min<std::size_t>(number.size(), 4), ' ');
  return mark + number + "  " + strings::join(strings::split(text, '\t'), "  ");
}

} // namespace

std::vector<std::string> line_diff(std::string_view before, std::string_view after) {
  const auto from = lines_to_compare(before);
  const auto to = lines_to_compare(after);
  const auto rows = std::min(from.size(), compared_lines_max);
  const auto columns = std::min(to.size(), compared_lines_max);
  // The length of the longest common subsequence from each pair of lines on.
  std::vector common(rows + 1, std::vector<int>(columns + 1));
  for (auto i = rows; i-- > 0;)
    for (auto j = columns; j-- > 0;)
      common[i][j] = from[i] == to[j] ? common[i + 1][j + 1] + 1 : std::max(common[i + 1][j], common[i][j + 1]);
  std::vector<std::string> all;
  for (std::size_t i = 0, j = 0; i < from.size() || j < to.size();) {
    const auto is_compared = i < rows && j < columns;
    const auto is_kept = is_compared && from[i] == to[j];
    const auto is_removed = !is_kept && (is_compared ? common[i + 1][j] >= common[i][j + 1] : i < from.size());
    all.push_back(is_removed ? diff_line('-', i, from[i]) : diff_line(is_kept ? ' ' : '+', j, to[j]));
    i += is_kept || is_removed ? 1 : 0;
    j += is_removed ? 0 : 1;
  }
  auto is_changed = [&](std::size_t at) { return at < all.size() && !all[at].starts_with(' '); };
  std::vector<std::string> shown;
  for (std::size_t at = 0; at < all.size(); ++at)
    if ((at > 0 && is_changed(at - 1)) || is_changed(at) || is_changed(at + 1))
      shown.push_back(all[at]);
  return shown;
}

} // namespace troupe::topology
