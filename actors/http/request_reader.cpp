#include "actors/http/request_reader.hpp"

#include "runtime/base/strings.hpp"

#include <utility> // Boost 1.74 uses std::exchange without it

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

namespace troupe::http {

namespace {

namespace beast = boost::beast::http;

std::string_view to_std(boost::beast::string_view text) { return {text.data(), text.size()}; }

std::unexpected<request_error> refused(unsigned status, std::string why) {
  return std::unexpected<request_error>{request_error{status, std::move(why)}};
}

/// Whether the header at the start of `input`, which may be incomplete, is within the limits.
bool header_fits(std::string_view input, const http_limits& limits) {
  constexpr std::string_view name = "authorization:";
  std::size_t authorization = 0;
  std::size_t others = 0;
  while (!input.empty() && !input.starts_with("\r\n") && others <= limits.header_max_bytes) {
    auto size = std::min(input.find('\n'), input.size() - 1) + 1;
    (strings::lower(input.substr(0, name.size())) == name ? authorization : others) += size;
    input.remove_prefix(size);
  }
  return others <= limits.header_max_bytes && authorization <= limits.authorization_max_bytes;
}

/// For a target in absolute form, "http://host/path": its host replaces the Host header (RFC 9112, section 3.2.2), and
/// the rest is returned. Any other target is returned as it is.
std::string to_origin_form(std::string_view target, http_request& request) {
  constexpr std::string_view separator = "://";
  const auto scheme_end = target.starts_with('/') ? std::string_view::npos : target.find(separator);
  if (scheme_end == std::string_view::npos)
    return std::string{target};
  const auto scheme = strings::lower(target.substr(0, scheme_end));
  auto rest = target.substr(scheme_end + separator.size());
  const auto host = rest.substr(0, rest.find_first_of("/?"));
  const auto has_credentials = host.find('@') != std::string_view::npos; // which can disguise the host
  if ((scheme != "http" && scheme != "https") || host.empty() || has_credentials)
    return std::string{target};
  std::erase_if(request.headers, [](const auto& field) { return field.first == "host"; });
  request.headers.emplace_back("host", host);
  rest.remove_prefix(host.size());
  return std::string{rest.starts_with('/') ? "" : "/"}.append(rest);
}

} // namespace

struct request_reader::parser : beast::request_parser<beast::string_body> {};

request_reader::request_reader(const http_limits& limits) : limits_(limits) {}

request_reader::~request_reader() = default;

void request_reader::discard() { parser_ = nullptr; }

std::size_t request_reader::body_bytes() const { return parser_ ? parser_->get().body().size() : 0; }

// A header is small, so it is parsed from its start each time that more of it has arrived.
read_result<request_head> request_reader::read_head(std::string& input) {
  if (!header_fits(input, limits_))
    return refused(431, "the request's header is too large");
  parser_ = std::make_unique<parser>();
  parser_->header_limit(UINT32_MAX);
  parser_->body_limit(UINT64_MAX); // read_body() checks the size, after the site has seen the header
  boost::system::error_code problem;
  auto used = parser_->put(boost::asio::buffer(input), problem);
  if (problem == beast::error::need_more)
    return std::nullopt;
  if (problem || !parser_->is_header_done())
    return refused(400, "malformed HTTP request: " + problem.message());
  input.erase(0, used);
  const auto& header = parser_->get();
  request_head head{{}, header.version() > 10, header.keep_alive()};
  // RFC 9112, section 6.1: a proxy of that version may have found the end of the request elsewhere.
  if (!head.is_http_1_1 && header.count(beast::field::transfer_encoding) > 0)
    head.keep_alive = false;
  auto& request = head.request;
  request.method = to_std(header.method_string());
  request.has_body = !parser_->is_done();
  for (const auto& field : header)
    request.headers.emplace_back(strings::lower(to_std(field.name_string())), to_std(field.value()));
  if (auto hosts = request.header_count("host"); hosts > 1 || (hosts == 0 && head.is_http_1_1))
    return refused(400, "the request must have exactly one Host header");
  auto needs_no_path = request.method == "OPTIONS" || request.method == "CONNECT";
  if (auto target = to_origin_form(to_std(header.target()), request);
      (target.starts_with('/') || !needs_no_path) && !parse_target(target, request))
    return refused(400, "malformed request path");
  return head;
}

read_result<std::string> request_reader::read_body(std::string& input) {
  auto& message = parser_->get();
  if (auto codings = message.count(beast::field::transfer_encoding);
      codings > 1 || (codings == 1 && strings::lower(to_std(message[beast::field::transfer_encoding])) != "chunked"))
    return refused(501, "the only supported Transfer-Encoding is chunked");
  auto too_large = [&] {
    return refused(413, "the body is larger than " + std::to_string(limits_.body_max_bytes) + " bytes");
  };
  if (parser_->content_length().value_or(0) > limits_.body_max_bytes)
    return too_large();
  std::string_view rest = input;
  while (!parser_->is_done() && !rest.empty()) {
    // The window bounds a chunk's size line and the trailer, which the parser takes only as a whole.
    auto window = rest.substr(0, limits_.header_max_bytes);
    parser_->body_limit(limits_.body_max_bytes - message.body().size());
    boost::system::error_code problem;
    auto used = parser_->put(boost::asio::buffer(window.data(), window.size()), problem);
    rest.remove_prefix(used);
    if (problem == beast::error::body_limit)
      return too_large();
    if (problem && problem != beast::error::need_more)
      return refused(400, "malformed HTTP request: " + problem.message());
    if (used == 0 && window.size() == limits_.header_max_bytes)
      return refused(431, "a chunk's header or the trailer is too large");
    if (used == 0)
      break;
  }
  input.erase(0, input.size() - rest.size());
  if (!parser_->is_done())
    return std::nullopt;
  auto body = std::move(message.body());
  parser_ = nullptr;
  return body;
}

} // namespace troupe::http
