#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

namespace re2 {
class RE2;
}

namespace troupe::schema::json_schema {

/// An ECMA-262 regular expression on RE2, compiled at its first use. Safe to share between threads.
class pattern {
public:
  explicit pattern(std::string_view source) : source_(source) {}

  std::string_view source() const noexcept { return source_; }

  /// Why the expression is invalid in ECMA-262 too.
  std::optional<std::string> syntax_error() const;

  /// Whether it matches a part of the text. Nothing if RE2 lacks a feature that it uses, such as lookahead.
  std::optional<bool> matches(std::string_view text) const;

  /// The budget steps that a match can take at worst.
  std::size_t cost(std::string_view text) const;

private:
  const re2::RE2& compiled() const;

  std::string_view source_;
  mutable std::once_flag once_;
  mutable std::shared_ptr<const re2::RE2> compiled_;
};

} // namespace troupe::schema::json_schema
