#include "actors/builtin/http_endpoint.hpp"

#include "actors/builtin/user_file.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/security/http_client.hpp"

#include <fcntl.h>

namespace troupe::builtin {

namespace {

/// A call's result has 900,000 bytes, and also holds the record's key and headers.
constexpr std::size_t http_response_max_bytes = 800'000;
constexpr std::size_t quoted_response_max_bytes = 200;
constexpr std::int64_t credential_file_max_bytes = 1 << 20;
constexpr std::int64_t retry_after_max_s = 86'400;

std::string read_credential(const node_permissions& node, const std::string& path) {
  const file_location location{node.directories, path};
  const auto file = location.open(location.name(), O_RDONLY);
  const std::int64_t size_bytes = file ? file->status().st_size : 0;
  if (size_bytes == 0 || size_bytes > credential_file_max_bytes)
    throw std::runtime_error{printable(path) + " is missing, empty or larger than 1 MiB"};
  return std::string{strings::trim(file->read(0, size_bytes), " \t\r\n\xEF\xBB\xBF")};
}

/// Reads the files each time, so that a token can be replaced while the actor runs.
security::http_request permitted_request(const http_endpoint& to, const node_permissions& node) {
  if (!node.allows(to.url))
    throw std::runtime_error{"cannot call " + printable(to.url) + ": it is outside this node's allowed_urls"};
  security::http_request request{.url = to.url,
                                 .response_max_bytes = http_response_max_bytes,
                                 .method = "POST",
                                 .header_lines = {"Content-Type: " + to.content_type},
                                 .keeps_connection = true};
  if (!to.ca_file.empty())
    request.security.ca_pem = read_credential(node, to.ca_file);
  if (!to.token_file.empty()) {
    const auto token = read_credential(node, to.token_file);
    if (token.empty() || printable(token) != token)
      throw std::runtime_error{printable(to.token_file) + " must have a token on one line"};
    request.header_lines.push_back("Authorization: Bearer " + token);
  }
  return request;
}

} // namespace

node_permissions::node_permissions(const config::node_options& node) {
  for (auto directory : metadata::split_list(node.file_directories))
    if (!directory.empty())
      directories.emplace_back(directory);
  for (auto url : metadata::split_list(node.allowed_urls))
    if (auto prefix = security::comparable_url(std::string{url}))
      urls.push_back(std::move(*prefix));
}

bool node_permissions::allows(const std::string& url) const {
  const auto wanted = security::comparable_url(url);
  return wanted && std::ranges::any_of(urls, [&](const std::string& prefix) { return wanted->starts_with(prefix); });
}

http_endpoint::http_endpoint(option_reader& read)
    : url(read.required_text("url")), content_type(read.text("content_type", "application/json")),
      token_file(read.text("token_file")), ca_file(read.text("ca_file")) {
  if (const auto valid = security::comparable_url(url); !valid)
    read.reject("url", "is invalid: " + valid.error().detail);
  else if (url.find_first_of("{}") != url.npos)
    read.reject("url", "takes no placeholders; the service gets the key in the header Troupe-Key");
  else if (!token_file.empty() && !security::is_private_url(url))
    read.reject("token_file", "needs a URL with https://, or one on this machine");
  if (content_type.find('/') == content_type.npos || printable(content_type) != content_type)
    read.reject("content_type", "must be a media type, such as text/plain");
}

void http_endpoint::check_access(const node_permissions& node) const { permitted_request(*this, node); }

std::string http_endpoint::post(const node_permissions& node, std::string_view key, std::string_view body,
                                const attempt& current) const {
  auto request = permitted_request(*this, node);
  request.timeout_ms = current.timeout().count();
  request.body = body;
  request.header_lines.push_back("Idempotency-Key: " + current.id());
  if (!key.empty())
    request.header_lines.push_back("Troupe-Key: " + security::percent_encoded(key));
  auto response = security::http_fetch(request);
  if (!response && response.error() == errc::too_large)
    throw call_refused{response.error().detail};
  if (!response)
    throw std::runtime_error{response.error().detail};
  const auto status = response->status;
  if (status / 100 == 2)
    return std::move(response->body);
  const auto detail = status / 100 == 3 ? "redirects are not followed"
                                        : printable(strings::trim(response->body).substr(0, quoted_response_max_bytes));
  const auto why =
      "the service responded with status " + std::to_string(status) + (detail.empty() ? "" : ": ") + detail;
  if (status == 408 || status == 429 || status / 100 == 5)
    throw retry_later{why,
                      std::chrono::seconds{std::clamp<std::int64_t>(response->retry_after_s, 0, retry_after_max_s)}};
  throw call_refused{why};
}

} // namespace troupe::builtin
