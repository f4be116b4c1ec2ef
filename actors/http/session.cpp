#include "actors/http/session.hpp"

#include "runtime/base/strings.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

namespace troupe::http {

namespace {

/// An empty piece gives the last chunk.
std::string chunk_of(std::string_view piece) {
  std::array<char, 16> size{};
  auto* end = std::to_chars(size.data(), size.data() + size.size(), piece.size(), 16).ptr;
  return std::string{size.data(), end}.append("\r\n").append(piece).append("\r\n");
}

/// Some clients send a line end after a body, which a server should ignore (RFC 9112, section 2.2).
bool starts_request(std::string& input) { return !input.erase(0, input.find_first_not_of("\r\n")).empty(); }

} // namespace

http_session::http_session(const clock_port& clock, const site& served, const http_limits& limits,
                           std::function<void()> wake)
    : clock_(clock), site_(served), limits_(limits), wake_(std::move(wake)), reader_(limits),
      phase_since_ns_(clock.monotonic_ns()), progress_ns_(phase_since_ns_) {}

bool http_session::wants_input() const noexcept {
  return phase_ != phase::admission && (!is_in_flight() || in_.size() < limits_.ahead_max_bytes);
}

void http_session::receive(std::string_view data) {
  if (is_aborted_ || (is_last_ && !is_reading()))
    return;
  in_ += data;
  if (phase_ == phase::idle && starts_request(in_))
    enter(phase::header);
  if (phase_ == phase::header)
    read_head();
  else if (phase_ == phase::body)
    read_body();
}

void http_session::read_head() {
  is_head_ = in_.starts_with("HEAD ");
  auto read = reader_.read_head(in_);
  if (!read)
    return refuse(site_.error(read.error().status, read.error().why));
  if (!*read)
    return;
  auto& head = **read;
  is_http_1_1_ = head.is_http_1_1;
  is_last_ = !head.keep_alive || !refusal_.empty();
  added_headers_ = site_.headers_for(head.request);
  if (!refusal_.empty() && !site_.is_probe(head.request))
    return refuse_input(refusal_);
  if (auto refused = site_.screen(head.request))
    return refuse(std::move(*refused));
  awaits_continue_ = is_http_1_1_ && strings::lower(head.request.header("expect")) == "100-continue";
  request_ = std::move(head.request);
  enter(phase::body);
  read_body();
  if (phase_ != phase::body)
    return;
  if (!site_.needs_admission(*request_))
    return ask_for_body();
  is_header_taken_ = false;
  enter(phase::admission);
}

void http_session::ask_for_body() {
  if (awaits_continue_)
    out_ += "HTTP/1.1 100 Continue\r\n\r\n";
}

std::optional<http_request> http_session::take_header() {
  if (phase_ != phase::admission || is_header_taken_)
    return std::nullopt;
  is_header_taken_ = true;
  return request_;
}

void http_session::read_body() {
  auto read = reader_.read_body(in_);
  if (!read)
    return refuse(site_.error(read.error().status, read.error().why));
  if (!*read)
    return;
  request_->body = std::move(**read);
  enter(phase::handler);
}

std::optional<http_request> http_session::take_request() {
  return phase_ == phase::handler ? std::exchange(request_, std::nullopt) : std::nullopt;
}

void http_session::respond(http_response response) {
  if (phase_ == phase::handler)
    return send(std::move(response));
  if (phase_ != phase::admission)
    return;
  if (response.status != status_continue)
    return refuse(std::move(response));
  enter(phase::body);
  ask_for_body();
  read_body();
}

void http_session::refuse_input(std::string_view why) {
  if (is_reading())
    refuse(site_.error(503, why));
}

std::size_t http_session::input_bytes() const {
  if (!is_reading())
    return 0;
  auto size = in_.size() + reader_.body_bytes();
  if (request_)
    for (const auto& [name, value] : request_->headers)
      size += name.size() + value.size();
  return size;
}

void http_session::drain() {
  is_draining_ = true;
  is_last_ = is_last_ || phase_ == phase::response;
  is_aborted_ = is_aborted_ || phase_ == phase::idle;
  resume();
}

// After a request that was not read to its end, the start of the next one is unknown.
void http_session::refuse(http_response response) {
  is_last_ = true;
  request_.reset();
  reader_.discard();
  send(std::move(response));
}

void http_session::send(http_response response) {
  using enum body_framing;
  site_.add_headers(response);
  std::ranges::move(std::exchange(added_headers_, {}), std::back_inserter(response.headers));
  auto framing = response.status == 204 || response.status == 304  ? none
                 : !response.stream || response.stream->size_bytes ? length
                 : is_http_1_1_                                    ? chunked
                                                                   : close;
  // The client will resume a live stream. On a new connection, a load balancer can send it to another node.
  const auto starts_live_stream = response.stream && response.stream->await && !is_head_;
  is_last_ = is_last_ || is_draining_ || framing == close || starts_live_stream;
  if (is_last_)
    std::string{}.swap(in_);
  out_ += response_head(response, framing, !is_last_, clock_.wall());
  enter(phase::response);
  if (is_head_ || framing == none)
    return;
  if (!response.stream)
    out_ += response.body;
  stream_ = std::move(response.stream);
  pull_stream();
}

void http_session::pull_stream() {
  if (!stream_)
    return;
  auto piece = is_live() && is_draining_ ? std::string{} : stream_->next();
  if (piece.empty() && is_live() && !is_draining_ && stream_->await(wake_))
    return;
  auto& remaining = stream_->size_bytes;
  if (remaining && (piece.size() > *remaining || (piece.empty() && *remaining > 0))) {
    is_aborted_ = true; // or the client would wait for the rest, or take the excess for the next response
    stream_.reset();
    return;
  }
  if (remaining)
    *remaining -= piece.size();
  out_ += !remaining && is_http_1_1_ ? chunk_of(piece) : piece;
  if (piece.empty())
    stream_.reset();
}

void http_session::consume(std::size_t size) {
  progress_ns_ = clock_.monotonic_ns();
  sent_bytes_ += size;
  if (sent_bytes_ < out_.size())
    return;
  std::string{}.swap(out_); // an idle connection holds no buffer
  sent_bytes_ = 0;
  pull_stream();
  finish_if_sent();
}

void http_session::resume() {
  if (!is_live() || !out_.empty())
    return;
  progress_ns_ = clock_.monotonic_ns();
  pull_stream();
  finish_if_sent();
}

void http_session::finish_if_sent() {
  if (phase_ != phase::response || !out_.empty() || stream_ || is_aborted_)
    return;
  enter(!starts_request(in_) || is_last_ ? phase::idle : phase::header);
  if (phase_ == phase::header)
    read_head();
}

void http_session::tick(bool is_crowded) {
  switch (phase_) {
  case phase::idle:
    is_aborted_ = is_aborted_ || exceeds(is_crowded ? limits_.crowded_idle_ms : limits_.idle_ms, phase_since_ns_);
    break;
  case phase::header:
  case phase::body:
  case phase::admission:
    if (exceeds(limits_.request_ms, phase_since_ns_))
      refuse(site_.error(408, "timed out reading the request"));
    break;
  case phase::handler:
    if (exceeds(limits_.handler_ms, phase_since_ns_))
      refuse(site_.error(504, "timed out rendering the page"));
    break;
  case phase::response:
    if (is_live())
      phase_since_ns_ = clock_.monotonic_ns();
    is_aborted_ = is_aborted_ || (!out_.empty() && exceeds(limits_.stall_ms, progress_ns_))
                  || exceeds(limits_.response_ms, phase_since_ns_);
    break;
  }
}

void http_session::enter(phase next) {
  phase_ = next;
  phase_since_ns_ = progress_ns_ = clock_.monotonic_ns();
}

bool http_session::exceeds(std::int64_t limit_ms, std::int64_t since_ns) const {
  return clock_.monotonic_ns() - since_ns > limit_ms * ns_per_ms;
}

} // namespace troupe::http
