#include "runtime/object_store/response_text.hpp"

#include "runtime/base/text.hpp"

#include <algorithm>
#include <array>

#include <pugixml.hpp>

namespace troupe::objects {

namespace {

/// A long text loses its middle, because S3 ends a denial with the kind of policy that caused it.
constexpr std::size_t server_text_start_bytes = 200;
constexpr std::size_t server_text_end_bytes = 160;

} // namespace

std::optional<server_error> parse_server_error(std::string_view xml) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size()))
    return std::nullopt;
  auto element = document.child("Error") ? document.child("Error") : document.child("ErrorResponse").child("Error");
  if (!element)
    return std::nullopt;
  std::string message = element.child_value("Message");
  if (std::string details = element.child_value("Details"); !details.empty()) // Google Cloud Storage
    message += (message.empty() ? "" : " ") + details;
  return server_error{element.child_value("Code"), message, element.child_value("Region")};
}

std::string describe(int status, const server_error& reported, std::initializer_list<std::string_view> secrets) {
  constexpr std::string_view hidden = "(hidden)";
  auto text = reported.code + (reported.message.empty() ? "" : ": " + reported.message);
  for (auto secret : secrets)
    for (auto at = text.find(secret); !secret.empty() && at != std::string::npos;
         at = text.find(secret, at + hidden.size()))
      text.replace(at, secret.size(), hidden);
  if (auto kept = server_text_start_bytes + server_text_end_bytes; text.size() > kept)
    text.replace(server_text_start_bytes, text.size() - kept, "...");
  return "HTTP " + std::to_string(status) + (text.empty() ? "" : ' ' + printable(text));
}

bool is_throttled(int status, std::string_view code) {
  constexpr std::array parts{"SlowDown",
                             "Throttl",
                             "TooManyRequests",
                             "RequestLimitExceeded",
                             "BandwidthLimitExceeded",
                             "LimitExceededException"};
  return status == 429 || std::ranges::any_of(parts, [&](auto part) { return code.find(part) != code.npos; });
}

bool is_transient(int status, std::string_view code) {
  constexpr std::array statuses{408, 499, 500, 502, 503, 504};
  // A wrong digest or an incomplete body means that the payload was damaged on its way.
  constexpr std::array codes{"BadDigest",
                             "ClientDisconnect",
                             "ConditionalRequestConflict",
                             "IDPCommunicationError",
                             "IncompleteBody",
                             "InternalError",
                             "InvalidDigest",
                             "KMS.KMSInternalException",
                             "OperationAborted",
                             "PriorRequestNotComplete",
                             "RequestTimeout",
                             "RequestTimeoutException",
                             "ServiceUnavailable",
                             "XAmzContentChecksumMismatch"};
  return is_throttled(status, code) || std::ranges::count(statuses, status) > 0 || std::ranges::count(codes, code) > 0;
}

} // namespace troupe::objects
