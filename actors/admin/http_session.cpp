#include "actors/admin/http_session.hpp"

#include <utility>

#include <boost/asio/buffer.hpp>
#include <boost/beast/core/string.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>

namespace troupe::admin {

namespace {

namespace http = boost::beast::http;

using request_parser = http::request_parser<http::empty_body>;

std::string_view to_std(boost::beast::string_view text) { return {text.data(), text.size()}; }

/// Whether the header at the start of `input`, which may be incomplete, is within the limits.
bool header_fits(std::string_view input, const http_limits& limits) {
  constexpr std::string_view name = "authorization:";
  std::size_t authorization = 0;
  std::size_t others = 0;
  while (!input.empty() && !input.starts_with("\r\n") && others <= limits.header_max_bytes) {
    auto size = std::min(input.find('\n'), input.size() - 1) + 1;
    auto is_authorization = size > name.size() && boost::beast::iequals({input.data(), name.size()}, name.data());
    (is_authorization ? authorization : others) += size;
    input.remove_prefix(size);
  }
  return others <= limits.header_max_bytes && authorization <= limits.authorization_max_bytes;
}

} // namespace

http_session::http_session(const clock_port& clock, std::string listener_host, const http_limits& limits)
    : clock_(clock), listener_host_(std::move(listener_host)), limits_(limits), since_ns_(clock.monotonic_ns()),
      moved_ns_(since_ns_) {}

void http_session::receive(std::string_view data) {
  if (last_ || over_)
    return; // it was told that nothing more is read
  in_ += data;
  if (phase_ == phase::idle)
    enter(phase::header);
  if (phase_ == phase::header)
    parse();
  else if (phase_ == phase::body)
    take_body();
  else if (in_.size() > limits_.ahead_max_bytes)
    over_ = true;
}

// A header is small, so that it is read from its beginning each time that more of it has come.
void http_session::parse() {
  if (!header_fits(in_, limits_))
    return refuse(431, "the request's header is too large");
  request_parser parser;
  parser.header_limit(UINT32_MAX);
  parser.body_limit(UINT64_MAX); // checked by expect_body
  boost::system::error_code wrong;
  auto used = parser.put(boost::asio::buffer(in_), wrong);
  if (wrong == http::error::need_more)
    return;
  if (wrong || !parser.is_header_done()) {
    refuse(400, "malformed HTTP request: " + wrong.message());
  } else {
    in_.erase(0, used);
    take_header(parser);
  }
}

template <class Parser>
void http_session::take_header(const Parser& parser) {
  auto& header = parser.get();
  head_ = header.method() == http::verb::head;
  keep_alive_ = header.keep_alive();
  auto is_post = header.method() == http::verb::post && to_std(header.target()).starts_with(api_path_prefix);
  if (!head_ && !is_post && header.method() != http::verb::get) {
    refuse(405, "only GET and HEAD are supported, and POST below /v2/");
    return;
  }
  if (!is_post && !parser.is_done()) {
    refuse(413, "only a POST may have a body");
    return;
  }
  auto hosts = header.count(http::field::host);
  if (hosts > 1 || (hosts == 0 && header.version() > 10)) {
    refuse(400, "the request must have exactly one Host header");
    return;
  }
  http_request request;
  request.head = head_;
  request.authorization = to_std(header[http::field::authorization]);
  if (!parse_target(to_std(header.target()), request)) {
    refuse(400, "malformed request path");
    return;
  }
  auto host = to_std(header[http::field::host]);
  if (hosts == 1 && !is_monitoring_path(request.path) && !is_own_host(host, listener_host_)) {
    refuse(403, "host name not allowed: add it to admin_allowed_hosts, or use an IP address or localhost");
    return;
  }
  if (request.path.starts_with(api_path_prefix)
      && is_cross_origin(host, to_std(header[http::field::origin]), to_std(header["Sec-Fetch-Site"]))) {
    refuse(403, "cross-origin requests are not allowed; a proxy must pass the Host header unchanged");
    return;
  }
  request.is_post = is_post;
  request.is_addressed_locally =
      is_loopback_host(host) && header.count("Forwarded") + header.count("X-Forwarded-For") == 0;
  request_ = std::move(request);
  if (is_post)
    expect_body(parser);
  else
    enter(phase::page);
}

template <class Parser>
void http_session::expect_body(const Parser& parser) {
  auto length = parser.content_length();
  if (!is_json_type(to_std(parser.get()[http::field::content_type])))
    return refuse(415, "a POST needs the header Content-Type: application/json");
  if (!length || parser.get().count(http::field::transfer_encoding) > 0)
    return refuse(411, "a POST needs a Content-Length header and no Transfer-Encoding");
  if (*length > limits_.body_max_bytes)
    return refuse(413, "the body is larger than " + std::to_string(limits_.body_max_bytes) + " bytes");
  body_bytes_ = *length;
  enter(phase::body);
  take_body();
}

void http_session::take_body() {
  if (in_.size() < body_bytes_)
    return;
  request_->body = std::exchange(in_, in_.substr(body_bytes_));
  request_->body.resize(body_bytes_);
  enter(phase::page);
}

std::optional<http_request> http_session::take_request() {
  return phase_ == phase::page ? std::exchange(request_, std::nullopt) : std::nullopt;
}

void http_session::answer(const http_response& response) {
  if (phase_ == phase::page)
    send(response);
}

// What follows a request that made no sense makes none either.
void http_session::refuse(unsigned status, std::string_view why) {
  keep_alive_ = false;
  request_.reset();
  send(refusal(status, why));
}

void http_session::send(const http_response& response) {
  last_ = !keep_alive_;
  if (last_)
    in_.clear();
  out_ = to_bytes(response, head_, keep_alive_, clock_.wall());
  enter(phase::sending);
}

std::string http_session::take_output() { return std::exchange(out_, {}); }

void http_session::sent(std::size_t unsent_bytes) {
  moved_ns_ = clock_.monotonic_ns();
  if (unsent_bytes > 0 || phase_ != phase::sending)
    return;
  enter(phase::idle);
  if (last_ || in_.empty())
    return;
  enter(phase::header);
  parse();
}

void http_session::tick(bool is_crowded) {
  auto idle_ms = is_crowded ? limits_.crowded_idle_ms : limits_.idle_ms;
  switch (phase_) {
  case phase::idle:
    over_ = over_ || lasts(last_ ? limits_.stall_ms : idle_ms, since_ns_);
    break;
  case phase::header:
  case phase::body:
    if (lasts(limits_.header_ms, since_ns_))
      refuse(408, "timed out reading the request");
    break;
  case phase::page:
    if (lasts(limits_.page_ms, since_ns_))
      refuse(504, "timed out rendering the page");
    break;
  case phase::sending:
    over_ = over_ || lasts(limits_.stall_ms, moved_ns_) || lasts(limits_.answer_ms, since_ns_);
    break;
  }
}

void http_session::enter(phase next) {
  phase_ = next;
  since_ns_ = moved_ns_ = clock_.monotonic_ns();
}

bool http_session::lasts(std::int64_t limit_ms, std::int64_t since_ns) const {
  return clock_.monotonic_ns() - since_ns > limit_ms * ns_per_ms;
}

} // namespace troupe::admin
