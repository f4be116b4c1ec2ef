#include "actors/admin/console/error_text.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/wire/error_code.hpp"

#include <algorithm>
#include <array>

namespace troupe::admin {

namespace {

constexpr std::array kafka_error_names{
#define TROUPE_ERROR_NAME(number, name, retriable) std::string_view{#name},
    TROUPE_KAFKA_ERRORS(TROUPE_ERROR_NAME)
#undef TROUPE_ERROR_NAME
};

/// NONE is no error, but it is a compatibility level.
bool is_kafka_error_code(std::string_view word) {
  return word != "NONE" && word == strings::upper(word)
         && std::ranges::count(kafka_error_names, strings::lower(word)) > 0;
}

} // namespace

std::string with_codes_in_words(std::string_view text) {
  constexpr std::string_view separator = ": ";
  std::string out;
  while (!text.empty()) {
    const auto end = text.find(separator);
    const auto clause = text.substr(0, end == text.npos ? end : end + separator.size());
    text.remove_prefix(clause.size());
    std::string word{clause.substr(0, clause.find_first_of(":;, "))};
    if (is_kafka_error_code(word)) {
      word = strings::lower(word);
      std::ranges::replace(word, '_', ' ');
    }
    out.append(word).append(clause.substr(word.size()));
  }
  return out;
}

} // namespace troupe::admin
