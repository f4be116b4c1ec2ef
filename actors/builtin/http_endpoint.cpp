#include "actors/builtin/http_endpoint.hpp"

#include "actors/builtin/credential_file.hpp"
#include "actors/builtin/webhook_signature.hpp"
#include "config/node/allowed_url.hpp"
#include "config/node/store_settings.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/base/secrets.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/http_client.hpp"

namespace troupe::builtin {

namespace {

/// A call's result has 900,000 bytes, and also holds the record's key and headers.
constexpr std::size_t http_response_max_bytes = 800'000;
constexpr std::size_t quoted_response_max_bytes = 200;
constexpr std::int64_t retry_after_max_s = 86'400;

/// A request without what comes from its record.
struct permitted_request {
  /// Reads the files each time, so that a secret can be replaced while the actor runs.
  permitted_request(const http_endpoint& to, const node_permissions& node) {
    const auto& url = request.url = to.url_file.empty() ? to.url.fixed_part() : read_secret(node, to.url_file);
    if (const auto problem = url_problem(to, node); !problem.empty())
      throw std::runtime_error{"cannot call "
                               + printable(to.url_file.empty() ? without_credentials(url) : "the URL in " + to.url_file)
                               + ": " + problem};
    request.method = to.method;
    note_secrets_of_options(to);
    if (!to.ca_file.empty())
      request.security.ca_pem = read_credential(node.directories, to.ca_file);
    if (!to.token_file.empty()) {
      const auto token = read_secret(node, to.token_file);
      if (token.empty() || printable(token) != token)
        throw std::runtime_error{printable(to.token_file) + " must have a token on one line"};
      headers.emplace_back("Authorization", "Bearer " + token);
    }
    if (!to.headers_file.empty())
      read_headers(node, to.headers_file);
    if (!to.signing_secret_file.empty())
      read_signing_keys(node, to.signing_secret_file);
  }

  /// A service may repeat them in an error. Hiding a short value, such as "1", would only garble that.
  void note_secrets_of_options(const http_endpoint& to) {
    constexpr std::size_t secret_min_bytes = 6;
    std::vector<std::string_view> values;
    for (const auto& [name, value] : to.headers.fixed())
      values.emplace_back(value);
    const std::string_view url = to.url.written();
    if (const auto query = url.find('?'); query != url.npos)
      for (const auto parameter : strings::split(url.substr(query + 1), '&'))
        values.push_back(parameter.substr(parameter.find('=') + 1));
    for (const auto value : values)
      if (value.size() >= secret_min_bytes)
        secrets.emplace_back(value);
  }

  std::string read_secret(const node_permissions& node, const std::string& path) {
    return secrets.emplace_back(read_credential(node.directories, path));
  }

  std::string url_problem(const http_endpoint& to, const node_permissions& node) const {
    if (!node.allows(request.url)) {
      const auto valid = security::comparable_url(request.url);
      return valid ? "it is outside this node's allowed_urls" : valid.error().detail;
    }
    return to.url_file.empty() || security::is_private_url(request.url) ? ""
                                                                        : "it must use https://, or be on this machine";
  }

  void read_headers(const node_permissions& node, const std::string& path) {
    const auto parsed = parse_header_lines(read_credential(node.directories, path));
    if (!parsed)
      throw std::runtime_error{printable(path) + ": " + parsed.error().detail};
    for (const auto& header : *parsed)
      secrets.push_back(headers.emplace_back(header).second);
  }

  void read_signing_keys(const node_permissions& node, const std::string& path) {
    const auto text = read_secret(node, path);
    for (auto line : strings::split(text, '\n')) {
      line = strings::trim(line);
      if (const auto key = standard_webhook_key(line))
        signing_keys.push_back(*key);
      else if (!line.empty() || text.empty())
        throw std::runtime_error{printable(path) + " must have one secret on each line: whsec_ and a key in base64"};
    }
  }

  /// As in the Standard Webhooks specification.
  void sign(const std::string& id) {
    const auto time = std::to_string(system_clock{}.wall().value() / 1'000);
    const auto content = id + '.' + time + '.' + request.body;
    headers.emplace_back("webhook-id", id);
    headers.emplace_back("webhook-timestamp", time);
    headers.emplace_back("webhook-signature", strings::join(signing_keys, " ", [&](const std::string& key) {
                           return "v1,"
                                  + security::to_base64(security::hmac(security::scram_hash::sha_256, key, content));
                         }));
  }

  security::http_request request{
      .url = {}, .response_max_bytes = http_response_max_bytes, .keeps_connection = true, .decodes_response = true};
  header_list headers;
  std::vector<std::string> signing_keys;
  std::vector<std::string> secrets;
};

/// Matches the secret with any of its punctuation escaped, as in JSON, a URL or HTML.
std::string escaped_secret_pattern(std::string_view secret) {
  std::string pattern;
  for (const auto c : secret)
    pattern += std::isalnum(static_cast<unsigned char>(c)) != 0
                   ? std::string{c}
                   : R"((?:%\w\w|\\u\w{4}|&#?\w+;|\\*)" + RE2::QuoteMeta({&c, 1}) + ")";
  return pattern;
}

/// The start of a text from the service or libcurl, which may repeat a secret. They may also quote only a
/// part, such as the path of a URL, so each long word of a secret is hidden too.
std::string quoted_without(const std::vector<std::string>& secrets, std::string_view text) {
  static const RE2 long_word{"([[:alnum:]_-]{6,})"};
  std::string quoted{text.substr(0, quoted_response_max_bytes)};
  auto hide = [&](const std::string& secret) {
    for (auto at = text.find(secret); at < quoted.size(); at = text.find(secret, at + 1))
      std::fill_n(quoted.data() + at, std::min(secret.size(), quoted.size() - at), '*');
  };
  auto spellings = secrets;
  for (auto secret : secrets) { // a service decodes what is in a URL, perhaps as a form
    spellings.push_back(security::percent_decoded(secret));
    std::ranges::replace(secret, '+', ' ');
    spellings.push_back(security::percent_decoded(secret));
  }
  for (const auto& secret : spellings) {
    hide(secret);
    re2::StringPiece unread{text.data(), text.size()};
    const RE2 escaped{"(" + escaped_secret_pattern(secret) + ")", RE2::Latin1};
    if (std::string found; !secret.empty() && RE2::FindAndConsume(&unread, escaped, &found))
      hide(found);
    re2::StringPiece rest{secret};
    for (std::string word; RE2::FindAndConsume(&rest, long_word, &word);)
      hide(word);
  }
  return printable(quoted);
}

http_url read_url_option(option_reader& read) {
  const auto written = read.text("url");
  auto url = http_url::parse(written);
  if (!url) {
    read.reject("url", written.empty() ? "is required, unless url_file is set" : "is invalid: " + url.error().detail);
    return {};
  }
  if (url->has_placeholders())
    read.since(metadata_level::url_placeholders, {"url"});
  if (!security::is_private_url(url->fixed_part()))
    for (const auto* key : {"token_file", "headers_file"})
      if (read.has(key) && !read.text(key).empty())
        read.reject(key, "needs a URL with https://, or one on this machine");
  return std::move(*url);
}

} // namespace

node_permissions::node_permissions(const config::node_options& node)
    : name(node.name), store(config::store_settings_of(node)) {
  for (auto directory : metadata::split_list(node.file_directories))
    if (!directory.empty())
      directories.emplace_back(directory);
  for (auto url : metadata::split_list(node.allowed_urls))
    if (auto prefix = config::comparable_allowed_url(std::string{url}))
      urls.push_back(std::move(*prefix));
}

bool node_permissions::allows(const std::string& url) const {
  const auto wanted = config::comparable_allowed_url(url);
  return wanted && std::ranges::any_of(urls, [&](const std::string& prefix) { return wanted->starts_with(prefix); });
}

http_endpoint::http_endpoint(option_reader& read)
    : url_file(read.text("url_file")), method(strings::upper(read.text("method", "POST"))),
      content_type(read.text("content_type", "application/json")), token_file(read.text("token_file")),
      headers_file(read.text("headers_file")), signing_secret_file(read.text("signing_secret_file")),
      ca_file(read.text("ca_file")), headers(read), statuses(read) {
  if (url_file.empty())
    url = read_url_option(read);
  else if (read.has("url"))
    read.reject("url_file", "cannot be combined with url");
  if (method != "POST" && method != "PUT" && method != "PATCH" && method != "DELETE" && method != "GET")
    read.reject("method", "must be POST, PUT, PATCH, DELETE or GET");
  if (content_type.find('/') == content_type.npos || printable(content_type) != content_type)
    read.reject("content_type", "must be a media type, such as text/plain");
}

void http_endpoint::check_access(const node_permissions& node) const { (void)permitted_request{*this, node}; }

bool http_endpoint::sends_text() const {
  const auto type = strings::lower(content_type);
  return type.starts_with("text/") || type.find("json") != type.npos;
}

std::optional<std::string> http_endpoint::send(const node_permissions& node, const posted_record& posted,
                                               const attempt& current) const {
  permitted_request permitted{*this, node};
  auto& request = permitted.request;
  if (url.has_placeholders()) {
    auto filled = url.filled_from(posted);
    if (!filled) // the URL has changed since the call was made
      throw call_refused{filled.error().detail};
    request.url = std::move(*filled);
  }
  request.timeout_ms = current.timeout().count();
  request.needs_body = posted.needs_response;
  if (method != "GET") {
    request.body = posted.body();
    permitted.headers.emplace_back("Content-Type", content_type);
  }
  const auto id = security::percent_encoded(posted.header(kept_key_header).value_or(current.id()), "-");
  permitted.headers.emplace_back("Idempotency-Key", id);
  if (const auto key = posted.record.key.value_or(""); !key.empty())
    permitted.headers.emplace_back("Troupe-Key", security::percent_encoded(key));
  if (!permitted.signing_keys.empty())
    permitted.sign(id);
  request.header_lines = headers.lines(std::move(permitted.headers), posted);

  auto response = security::http_fetch(request);
  if (!response) {
    const auto has_bad_body = response.error() == errc::too_large || response.error() == errc::malformed;
    throw service_error{has_bad_body ? service_failure::permanent : service_failure::no_response,
                        quoted_without(permitted.secrets, response.error().detail)};
  }
  const auto status = response->status;
  if (status / 100 == 2)
    return response->has_body ? std::optional{std::move(response->body)} : std::nullopt;
  const auto detail = status / 100 == 3 ? "redirects are not followed"
                                        : quoted_without(permitted.secrets, strings::trim(response->body));
  const auto why =
      "the service responded with status " + std::to_string(status) + (detail.empty() ? "" : ": ") + detail;
  if (const auto kind = statuses.failure_of(status, posted))
    throw service_error{*kind, why,
                        std::chrono::seconds{std::clamp<std::int64_t>(response->retry_after_s, 0, retry_after_max_s)}};
  throw call_refused{why};
}

} // namespace troupe::builtin
