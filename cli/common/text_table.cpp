#include "cli/common/text_table.hpp"

#include "runtime/base/text.hpp"

#include <algorithm>
#include <cstdint>
#include <numeric>
#include <sys/ioctl.h>
#include <unistd.h>

namespace troupe::command {

namespace {

constexpr std::size_t column_gap = 2;
/// Narrower columns are not wrapped, so that numbers stay whole.
constexpr std::size_t wrapped_width_min = 13;

/// Removes up to `width` characters from the front of `cell`, ending at a space if possible.
std::string take_cell_line(std::string& cell, std::size_t width) {
  std::size_t end = 0;
  for (; width > 0 && end < cell.size(); --width)
    end += first_character(std::string_view{cell}.substr(end))->size_bytes;
  if (auto space = cell.rfind(' ', end); end < cell.size() && space != cell.npos && space > 0)
    end = space;
  auto line = cell.substr(0, end);
  cell.erase(0, cell.find_first_not_of(' ', end));
  return line;
}

void shrink_columns(std::vector<std::size_t>& widths, std::size_t indentation, std::size_t width) {
  if (widths.empty())
    return;
  for (auto total = std::accumulate(widths.begin(), widths.end(), indentation + column_gap * (widths.size() - 1));
       total > width; --total)
    if (auto widest = std::ranges::max_element(widths); *widest > wrapped_width_min)
      --*widest;
}

} // namespace

std::size_t terminal_width() {
  winsize size{};
  return ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : SIZE_MAX;
}

text_table& text_table::row(std::vector<std::string> cells) {
  for (auto& cell : cells)
    cell = printable(cell);
  rows_.push_back(std::move(cells));
  return *this;
}

std::string text_table::str(const std::string& indentation, std::size_t width) const {
  std::vector<std::size_t> widths;
  for (auto& cells : rows_) {
    widths.resize(std::max(widths.size(), cells.size()));
    for (std::size_t i = 0; i < cells.size(); ++i)
      widths[i] = std::max(widths[i], character_count(cells[i]));
  }
  shrink_columns(widths, indentation.size(), width);
  std::string text;
  auto unprinted = rows_;
  for (auto& cells : unprinted)
    do {
      auto line = indentation;
      for (std::size_t i = 0; i < cells.size(); ++i) {
        auto part = take_cell_line(cells[i], widths[i]);
        line.append(part).append(widths[i] - character_count(part) + column_gap, ' ');
      }
      line.erase(line.find_last_not_of(' ') + 1);
      text += line + '\n';
    } while (std::ranges::any_of(cells, [](auto& cell) { return !cell.empty(); }));
  return text;
}

} // namespace troupe::command
