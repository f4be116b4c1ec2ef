// One HTTP client, from bytes to requests and from responses to bytes, one request at a time. It decides when the
// client is too slow. It owns no socket and no thread.
#pragma once

#include "actors/http/request_reader.hpp"
#include "runtime/base/clock.hpp"

namespace troupe::http {

class http_session {
public:
  /// `clock` and `served` outlive the session. `wake` is given to live streams, and must lead to a call of resume().
  http_session(const clock_port& clock, const site& served, const http_limits& limits = {},
               std::function<void()> wake = {});

  /// False while the session holds all the input that it should. Further bytes must then wait in the socket.
  bool wants_input() const noexcept;
  /// Bytes from the client. They may complete a request, or cause output.
  void receive(std::string_view data);
  /// A header for site::admit(); each is returned once. respond() takes the decision.
  std::optional<http_request> take_header();
  /// The request to answer now; each is returned once.
  std::optional<http_request> take_request();
  /// Ignored unless a request or a header is waiting for it.
  void respond(http_response response);
  /// The bytes to send next; valid until the next call of a function that is not const.
  std::string_view output() const noexcept { return std::string_view{out_}.substr(sent_bytes_); }
  /// The client has made progress, and has taken that much of output(). More output or a request may follow.
  void consume(std::size_t size);
  /// Applies the time limits.
  void tick(bool is_crowded = false);
  /// A live stream may have more.
  void resume();
  /// The session ends after one request, which gets 503 with this message unless it is a health probe.
  void serve_only_probe(std::string why) { refusal_ = std::move(why); }
  /// Answers the request that is being read with 503.
  void refuse_input(std::string_view why);
  /// Ends the session after the request that is being read or served, and a live stream now.
  void drain();

  /// The memory of a request that has not arrived completely.
  std::size_t input_bytes() const;
  /// That request's header is complete.
  bool is_uploading() const noexcept { return phase_ == phase::body || phase_ == phase::admission; }
  /// The memory of a response that has not been sent completely.
  std::size_t output_bytes() const noexcept { return out_.size(); }
  /// The response is a live stream, which only the client may ever end.
  bool is_live() const noexcept { return stream_ && stream_->await; }
  /// A request has been read whose response is not sent yet.
  bool is_in_flight() const noexcept { return phase_ == phase::handler || phase_ == phase::response; }
  /// The last response has been sent: close the sending side.
  bool is_finished() const noexcept { return is_last_ && phase_ == phase::idle; }
  /// Close now, whatever is unsent.
  bool is_aborted() const noexcept { return is_aborted_; }

private:
  /// idle -> header -> body -> handler -> response -> idle. A refusal leads to response from anywhere.
  /// If the site wants to admit a request whose body is incomplete: body -> admission -> body.
  enum class phase : std::uint8_t { idle, header, body, admission, handler, response };

  bool is_reading() const noexcept {
    return phase_ == phase::header || phase_ == phase::body || phase_ == phase::admission;
  }
  void read_head();
  void ask_for_body();
  void read_body();
  void refuse(http_response response);
  void send(http_response response);
  void pull_stream();
  void finish_if_sent();
  void enter(phase next);
  bool exceeds(std::int64_t limit_ms, std::int64_t since_ns) const;

  const clock_port& clock_;
  const site& site_;
  http_limits limits_;
  std::function<void()> wake_;
  request_reader reader_;
  phase phase_ = phase::idle;
  std::int64_t phase_since_ns_;
  std::int64_t progress_ns_; ///< when the client last took a part of the response
  std::string in_;
  std::string out_;
  std::size_t sent_bytes_ = 0; ///< of out_
  std::optional<http_request> request_;
  std::optional<body_stream> stream_; ///< its size is what remains
  header_fields added_headers_;       ///< for the response to the current request
  std::string refusal_;
  bool is_draining_ = false;
  bool awaits_continue_ = false; ///< the client sends the body only after the status 100
  bool is_header_taken_ = false;
  bool is_head_ = false;
  bool is_http_1_1_ = true;
  bool is_last_ = false; ///< the current request ends the connection
  bool is_aborted_ = false;
};

} // namespace troupe::http
