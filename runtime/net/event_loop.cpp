#include "runtime/net/event_loop.hpp"

#include <utility> // Boost 1.74 uses std::exchange without it

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/basic_stream_descriptor.hpp>
#include <boost/asio/post.hpp>

namespace troupe::net {

namespace asio = boost::asio;
using asio_descriptor = asio::posix::basic_stream_descriptor<asio::io_context::executor_type>;

struct event_loop::state {
  asio::io_context context{1};
  asio::executor_work_guard<asio::io_context::executor_type> work{context.get_executor()};
};

event_loop::event_loop() : state_(std::make_unique<state>()) {
  const asio_descriptor first{state_->context}; // makes Asio open its descriptors now
}

event_loop::~event_loop() = default;

result<std::shared_ptr<event_loop>> event_loop::create() {
  try {
    return std::shared_ptr<event_loop>{new event_loop};
  } catch (const boost::system::system_error& cause) {
    return fail(errc::io_error, std::string{"cannot create an event loop: "} + cause.what());
  }
}

void event_loop::run() { state_->context.run(); }

void event_loop::finish() { state_->work.reset(); }

void event_loop::post(std::function<void()> job) { asio::post(state_->context, std::move(job)); }

struct socket_watch::state {
  std::shared_ptr<event_loop> loop;
  asio_descriptor socket;
  std::shared_ptr<std::function<void(socket_event)>> ready;
};

socket_watch::socket_watch(std::unique_ptr<state> watched) : state_(std::move(watched)) {}

socket_watch::~socket_watch() { state_->socket.release(); }

result<std::unique_ptr<socket_watch>> socket_watch::create(std::shared_ptr<event_loop> loop, int descriptor,
                                                           std::function<void(socket_event)> ready) {
  auto& context = loop->state_->context;
  std::unique_ptr<state> watched{
      new state{std::move(loop), asio_descriptor{context}, std::make_shared<decltype(ready)>(std::move(ready))}};
  boost::system::error_code problem;
  watched->socket.assign(descriptor, problem);
  if (problem)
    return fail(errc::io_error, "cannot watch a socket: " + problem.message());
  return std::unique_ptr<socket_watch>{new socket_watch{std::move(watched)}};
}

void socket_watch::wait(socket_event event) {
  state_->socket.async_wait(event == socket_event::readable ? asio_descriptor::wait_read : asio_descriptor::wait_write,
                            [ready = state_->ready, event](const boost::system::error_code& problem) {
                              if (problem != asio::error::operation_aborted)
                                (*ready)(event);
                            });
}

} // namespace troupe::net
