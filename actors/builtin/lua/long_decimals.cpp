#include "actors/builtin/lua/long_decimals.hpp"

#include <limits>
#include <string_view>

namespace troupe::builtin::lua {

namespace {

/// Without the zeros at either end, which do not change the value.
bool has_more_digits_than_a_double(std::string_view number) {
  number = number.substr(0, number.find_first_of("eE"));
  const auto first = number.find_first_of("123456789");
  if (first == std::string_view::npos)
    return false;
  number = number.substr(first, number.find_last_of("123456789") - first + 1);
  const std::size_t points = number.find('.') == std::string_view::npos ? 0 : 1;
  return number.size() - points > std::numeric_limits<double>::digits10;
}

} // namespace

void long_decimals::note(double value, const std::string& digits, bool is_shortest) {
  if (is_shortest || !has_more_digits_than_a_double(digits)) {
    unsorted_short_.push_back(value);
    return;
  }
  const auto [known, is_new] = long_.try_emplace(value, written_form{digits});
  if (is_new)
    digit_bytes_ += digits.size();
  else if (known->second.digits != digits) // the longer one is the one that rounding would harm
    known->second = {digits.size() > known->second.digits.size() ? digits : known->second.digits, true};
}

const long_decimals::written_form* long_decimals::find(double value) {
  const auto known = long_.find(value);
  if (known == long_.end())
    return nullptr;
  short_.insert(unsorted_short_.begin(), unsorted_short_.end());
  unsorted_short_.clear();
  known->second.is_ambiguous |= short_.contains(value);
  return &known->second;
}

std::size_t long_decimals::size_bytes() const {
  return (unsorted_short_.size() + short_.size() + long_.size()) * sizeof(double) + digit_bytes_;
}

void long_decimals::clear() {
  long_.clear();
  unsorted_short_.clear();
  short_.clear();
  digit_bytes_ = 0;
}

} // namespace troupe::builtin::lua
