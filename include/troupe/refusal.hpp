// Refusing an ask with an HTTP status, for an outcome that is expected and is no failure of the handler.
//
//     if (balance < amount)
//       troupe::refuse(409, R"({"error": "the balance is too low"})");
//
// The call is undone, and the handler is kept. There is no dead letter, log line or warning. A caller over HTTP gets
// this status and body. A record that is no ask fails as with any other exception.
#pragma once

#include <troupe/error.hpp>

#include <charconv>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>

namespace troupe {

class ask_refused : public std::runtime_error {
public:
  static constexpr int status_min = 400;
  static constexpr int status_max = 499;
  static constexpr std::size_t body_max_bytes = 65'536;

  /// Throws std::invalid_argument if the status or the size of the body is beyond the limits above.
  ask_refused(int status, std::string body)
      : std::runtime_error(text_of(status, body)), status_(status), body_(std::move(body)) {
    if (status < status_min || status > status_max)
      throw std::invalid_argument{"the status of a refusal must be from " + std::to_string(status_min) + " to "
                                  + std::to_string(status_max) + ", not " + std::to_string(status)};
    if (body_.size() > body_max_bytes)
      throw std::invalid_argument{"the body of a refusal has at most " + std::to_string(body_max_bytes) + " bytes"};
  }

  int status() const noexcept { return status_; }
  const std::string& body() const noexcept { return body_; }
  /// "refused with status 409: BODY". Pass it to context::fail_reply() to refuse an ask whose reply was deferred.
  std::string text() const { return text_of(status_, body_); }

  /// The reverse of text(). Nothing for any other text.
  static std::optional<ask_refused> parse(std::string_view text) {
    constexpr std::size_t digits = 3;
    constexpr auto body_at = prefix.size() + digits + separator.size();
    if (text.size() < body_at || text.size() - body_at > body_max_bytes)
      return std::nullopt;
    int status = 0;
    std::from_chars(text.data() + prefix.size(), text.data() + prefix.size() + digits, status);
    if (status < status_min || status > status_max || !text.starts_with(text_of(status, {})))
      return std::nullopt;
    return ask_refused{status, std::string{text.substr(body_at)}};
  }

private:
  static constexpr std::string_view prefix = "refused with status ";
  static constexpr std::string_view separator = ": ";

  static std::string text_of(int status, std::string_view body) {
    return std::string{prefix}.append(std::to_string(status)).append(separator).append(body);
  }

  int status_;
  std::string body_;
};

[[noreturn]] inline void refuse(int status, std::string body) { throw ask_refused{status, std::move(body)}; }

/// For the caller: the refusal behind the error of an ask. Nothing if the ask has failed for another reason.
inline std::optional<ask_refused> refusal_in(const error& failed) {
  constexpr std::string_view after_actor = "': "; // the detail starts with "actor 'NAME': "
  const auto at = failed.detail.find(after_actor);
  if (failed.code != errc::invalid_record || at == std::string::npos)
    return std::nullopt;
  return ask_refused::parse(std::string_view{failed.detail}.substr(at + after_actor.size()));
}

} // namespace troupe
