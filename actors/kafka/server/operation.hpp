// One request under way: started by a handler, fed with replies, and written once it is done.
#pragma once

#include "actors/interface/broker_view.hpp"
#include "actors/interface/group_messages.hpp"
#include "actors/interface/metadata_messages.hpp"
#include "actors/interface/session_messages.hpp"
#include "actors/kafka/server/any_reply.hpp"
#include "runtime/base/bytes.hpp"
#include "runtime/wire/header.hpp"
#include <troupe/error.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace troupe::kafka {

struct session_environment;

/// What an operation may use while it handles an input.
struct operation_context {
  const session_environment& environment;
  const broker_view& view;
  request_tag tag; ///< of this request, part 0

  request_tag part(std::size_t index) const { return {tag.request, static_cast<std::uint32_t>(index)}; }
  /// Sends the operation a request_deadline after that time.
  void wake_after(std::chrono::milliseconds delay) const;
  /// Asks the controller; the operation gets a controller_reply with its tag.
  void ask_controller(metadata::command what) const;
  controller_request request_for_controller(metadata::command what) const;
  /// Asks the coordinator of a group; the operation gets a group_reply with the tag of that part.
  void ask_coordinator(std::size_t index, std::string group, coordinator::group_command what) const;
  /// Whether this node is isolated, and the coordinator of `key` in that internal topic may have changed.
  bool doubts_coordinator(std::string_view topic, std::string_view key) const;
};

/// Clients keep asking a broker that they are connected to. So an isolated one disconnects those that it cannot help.
constexpr std::string_view isolated_close_reason = "this node is isolated";

class operation {
public:
  virtual ~operation() = default;

  /// A message of session_client with the tag of this request. Pick out the expected types with `reply.pass_to`.
  virtual void on_reply(const operation_context&, any_reply /*reply*/) {}
  /// Every request before it is done. Comes once: for what has to see the effects of the others, as with a broker that
  /// takes one request after the other.
  virtual void on_turn(const operation_context&) {}
  /// The view of topics and partitions has changed.
  virtual void on_view(const operation_context&) {}
  /// Comes about once a second: for deadlines that need not be met to the millisecond.
  virtual void on_tick(const operation_context&, std::int64_t /*now_ns*/) {}

  virtual bool done() const = 0;
  /// Appends the response's frame, or nothing if there is no response. Called once, when done.
  virtual void write(const wire::request_header& request, std::vector<char>& out) = 0;
  /// As `write`, for answers with large slices that need not be copied: their places are named in `splices`.
  virtual void write_spliced(const wire::request_header& request, std::vector<char>& out,
                             std::vector<wire::splice>& /*splices*/) {
    if (!filter_)
      return write(request, out);
    std::vector<char> frame;
    write(request, frame);
    if (!frame.empty())
      filter_(request, bytes::copy_of({frame.data() + wire::frame_size_bytes, frame.size() - wire::frame_size_bytes}),
              out);
  }
  /// After `write_spliced`: the partition of each splice, if a fetch can return its batches again. Otherwise empty.
  virtual std::vector<topic_partition> take_splice_sources() { return {}; }
  /// The client is not reading, and others need the memory: leave out of the response what it can ask for again.
  virtual void drop_records() {}
  /// Not empty: the connection is closed after the response, or in place of one (a failed Produce with acks=0).
  virtual std::string close_reason() const { return {}; }
  /// How long to mute the connection because of a quota that the API's rule has charged.
  std::int32_t throttle_ms() const { return throttle_ms_; }
  void set_throttle_ms(std::int32_t ms) { throttle_ms_ = ms; }

  /// Takes the response's frame without its size, and appends the frame that the client may see.
  using response_filter = std::function<void(const wire::request_header&, const bytes&, std::vector<char>&)>;
  /// Not for an operation that overrides `write_spliced`.
  void set_filter(response_filter filter) { filter_ = std::move(filter); }

private:
  response_filter filter_;
  std::int32_t throttle_ms_ = 0;
};

/// Appends the response's frame, with the throttle time that the session has imposed on the request.
template <class Response>
void write_response(const wire::request_header& request, Response& response, std::vector<char>& out) {
  if constexpr (requires { response.throttle_time_ms; })
    response.throttle_time_ms = std::max(response.throttle_time_ms, request.throttle_time_ms);
  wire::append_response(request.correlation_id, request.version, response, out);
}

using operation_ptr = std::unique_ptr<operation>;

/// An operation that was done at once.
template <class Response>
class finished final : public operation {
public:
  explicit finished(Response response) : response_(std::move(response)) {}
  bool done() const override { return true; }
  void write(const wire::request_header& request, std::vector<char>& out) override {
    write_response(request, response_, out);
  }

private:
  Response response_;
};

template <class Response>
operation_ptr answer(Response response) {
  return std::make_unique<finished<Response>>(std::move(response));
}

/// Starts the operation of a request. An error means that the request makes no sense: the connection closes.
using handler = result<operation_ptr> (*)(const operation_context&, const wire::request_header&, const bytes& body);

} // namespace troupe::kafka
