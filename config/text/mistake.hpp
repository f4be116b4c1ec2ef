// What is wrong in a configuration, in words that say where it is and what to write instead.
#pragma once

#include <algorithm>
#include <expected>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::config {

/// Where a value was written: a file with line and column, counted from 1, or an option of the command line.
struct place {
  std::string source;
  unsigned line = 0;
  unsigned column = 0;
};

struct mistake {
  place where;
  std::string what; // "unknown key 'prot'"
  std::string hint; // "did you mean 'port'?"
  /// Of a warning that does not fail `config check --strict`.
  bool is_note = false;

  /// "unknown key 'prot' at line 3, column 1 of node.toml: did you mean 'port'?"
  std::string message() const;
};

/// Never empty when it is an error.
using mistakes = std::vector<mistake>;

template <class T>
using checked = std::expected<T, mistakes>;

inline std::unexpected<mistakes> refuse(mistake only) { return std::unexpected(mistakes(1, std::move(only))); }

inline void append(mistakes& to, mistakes more) { std::move(more.begin(), more.end(), std::back_inserter(to)); }

/// Reading stops at this many errors. A server.properties with all of Kafka's keys yields fewer messages.
constexpr std::size_t errors_max = 500;

/// In the order of the file, then the command line's; none of them twice, and at most errors_max.
void put_in_order(mistakes& found);

/// The candidate that `word` was probably meant to be, or nothing if none is near.
std::string_view nearest(std::string_view word, const std::vector<std::string_view>& candidates);

/// "did you mean 'x'?", or where to find the keys there are. A key with another unit comes with `value` converted.
std::string suggestion(std::string_view word, const std::vector<std::string_view>& candidates,
                       std::string_view value = {});

} // namespace troupe::config
