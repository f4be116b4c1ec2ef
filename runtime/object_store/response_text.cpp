#include "runtime/object_store/response_text.hpp"

#include "runtime/base/text.hpp"

#include <algorithm>
#include <array>

#include <pugixml.hpp>

namespace troupe::objects {

namespace {

constexpr std::size_t server_text_max_bytes = 240;

} // namespace

std::optional<server_error> parse_server_error(std::string_view xml) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size()))
    return std::nullopt;
  auto element = document.child("Error") ? document.child("Error") : document.child("ErrorResponse").child("Error");
  if (!element)
    return std::nullopt;
  return server_error{element.child_value("Code"), element.child_value("Message"), element.child_value("Region")};
}

std::string describe(int status, const server_error& reported, std::initializer_list<std::string_view> secrets) {
  constexpr std::string_view hidden = "(hidden)";
  auto text = reported.code + (reported.message.empty() ? "" : ": " + reported.message);
  for (auto secret : secrets)
    for (auto at = text.find(secret); !secret.empty() && at < server_text_max_bytes;
         at = text.find(secret, at + hidden.size()))
      text.replace(at, secret.size(), hidden);
  if (text.size() > server_text_max_bytes)
    text.replace(server_text_max_bytes, std::string::npos, "...");
  return "HTTP " + std::to_string(status) + (text.empty() ? "" : ' ' + printable(text));
}

bool is_transient(int status, std::string_view code) {
  constexpr std::array statuses{408, 429, 500, 502, 503, 504};
  // A wrong digest or an incomplete body means that the payload was damaged on its way.
  constexpr std::array codes{"BadDigest",
                             "IDPCommunicationError",
                             "IncompleteBody",
                             "InternalError",
                             "InvalidDigest",
                             "OperationAborted",
                             "RequestTimeout",
                             "ServiceUnavailable",
                             "SlowDown",
                             "Throttling",
                             "XAmzContentChecksumMismatch"};
  return std::ranges::count(statuses, status) > 0 || std::ranges::count(codes, code) > 0;
}

} // namespace troupe::objects
