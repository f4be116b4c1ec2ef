// The digits of the decimals that a call of a script has read, and that a Lua number cannot hold. A script computes
// with the nearest double, and that double is written with these digits wherever the script has moved it.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

namespace troupe::builtin::lua {

class long_decimals {
public:
  struct written_form {
    std::string digits;
    bool is_ambiguous = false; ///< the call has read another number with the same double
  };

  /// For each decimal that is read. `is_shortest` says that `value` prints as `digits`.
  void note(double value, const std::string& digits, bool is_shortest);
  /// Null unless a long decimal has this value.
  const written_form* find(double value);
  /// An estimate.
  std::size_t size_bytes() const;
  void clear();

private:
  std::map<double, written_form> long_;
  /// The other decimals. Few calls read a long one, so they are sorted only when find() needs them.
  std::vector<double> unsorted_short_;
  std::set<double> short_;
  std::size_t digit_bytes_ = 0;
};

} // namespace troupe::builtin::lua
