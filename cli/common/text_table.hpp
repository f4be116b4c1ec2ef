// Rows of text in columns, for people: each column as wide as its widest cell.
#pragma once

#include <string>
#include <vector>

namespace troupe::command {

/// The columns of the terminal on standard output; SIZE_MAX if it is a file or a pipe.
std::size_t terminal_width();

class text_table {
public:
  /// The first row is a heading if there is one. A row may be shorter than others. Control characters are escaped.
  text_table& row(std::vector<std::string> cells);

  bool empty() const noexcept { return rows_.empty(); }
  /// Two spaces between columns, nothing behind the last cell, a newline behind each row. The widest columns wrap so
  /// that the table fits `width`.
  std::string str(const std::string& indentation = {}, std::size_t width = terminal_width()) const;

private:
  std::vector<std::vector<std::string>> rows_;
};

} // namespace troupe::command
