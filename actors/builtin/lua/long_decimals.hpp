// The decimals that a call of a script has read, and that have more digits than a Lua number holds.
//
// Rule: within a call, different decimals are different Lua numbers. A long decimal gets the nearest double that stands
// for nothing else, and that double is written with its digits wherever the script has moved it. A double with a short
// form, such as 0.1, always stands for that form, because the script may have it as a constant.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::builtin::lua {

class long_decimals {
public:
  /// The Lua number for a JSON number with a point or an exponent. `nearest` is its double, and `is_shortest` says that
  /// this prints as `digits`. Nothing if all the doubles around it stand for other decimals.
  std::optional<double> number_for(const std::string& digits, double nearest, bool is_shortest);
  /// Null unless the value stands for a long decimal.
  const std::string* digits_of(double value) const;
  /// An estimate.
  std::size_t size_bytes() const;
  void clear();

private:
  void take(double value, std::string digits);
  /// Nothing if the double is free.
  std::optional<std::string> meaning_of(double value) const;

  std::map<double, std::string> taken_;
  /// Long decimals that are the shortest form of their double. Most calls read no other kind, so these join `taken_`
  /// only when it gets its first entry.
  std::vector<double> shortest_forms_;
  std::size_t digit_bytes_ = 0;
};

} // namespace troupe::builtin::lua
