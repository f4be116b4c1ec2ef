// What the recursive walks over schemas and records share: an error that learns its place while the walk unwinds,
// and a bound on their work.
#pragma once

#include <troupe/error.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace troupe::schema {

/// The start of a user's text, safe for a message.
std::string excerpt(std::string_view text);

/// The excerpt in double quotes.
std::string in_quotes(std::string_view text);

/// Joins steps, given innermost first, and leaves out the middle of a long path.
std::string join_path(std::string_view root, const std::vector<std::string>& steps);

/// The setters return false, so that a walk can write `return walk(child) || fault.in_field(name)`.
class fault {
public:
  bool set(errc code, std::string message);
  bool in_field(std::string_view name);
  bool in_item(std::size_t index);

  /// A limit ends the walk, whereas a mismatch only ends one alternative.
  bool is_limit() const noexcept { return code_ == errc::too_large; }
  std::size_t depth() const noexcept { return steps_.size(); }

  /// "root.field[3]: message".
  std::string describe(std::string_view root) const;
  std::unexpected<error> report(std::string_view root) const { return fail(code_, describe(root)); }

private:
  errc code_ = errc::none;
  std::string message_;
  std::vector<std::string> steps_;
};

/// Steps of roughly equal cost. Recursive definitions let a small input describe exponential work.
class budget {
public:
  explicit budget(std::size_t steps) noexcept : left_(steps) {}

  /// Enough to match a JSON text of this size against a schema with many alternatives.
  static budget for_record(std::size_t size_bytes) noexcept;

  /// False once the budget is exhausted.
  bool spend(std::size_t steps = 1) noexcept {
    left_ -= steps < left_ ? steps : left_;
    return left_ > 0;
  }

  bool spend_on_bytes(std::size_t size_bytes) noexcept { return spend(1 + size_bytes / 64); }
  bool is_exhausted() const noexcept { return left_ == 0; }

private:
  std::size_t left_;
};

} // namespace troupe::schema
