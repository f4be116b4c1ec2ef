// The requests of one step of a sync round. The next step begins when all have completed.
#pragma once

#include "actors/mirror/cluster_requests.hpp"

#include <deque>

namespace troupe::mirror {

/// Completions do not run once it is destroyed.
class request_stage {
public:
  /// `failed` gets the error of a request without a response.
  template <class Response, class Request>
  void ask(cluster_requests& cluster, client::destination to, Request request, std::function<void(Response&)> take,
           std::function<void(const error&)> failed, wire::api_version max_version = INT16_MAX) {
    add([=, &cluster](const std::function<void(std::function<void()>)>& complete) {
      cluster.ask<Response>(to, request, {timeout_ms, max_version}, [=](result<Response> response) {
        complete([&] { response ? take(*response) : failed(response.error()); });
      });
    });
  }

  /// Any other asynchronous work. It calls its argument once, later, with what to do on completion.
  using work = std::function<void(const std::function<void(std::function<void()>)>&)>;
  void add(work one) { waiting_.push_back(std::move(one)); }

  /// Starts the requests. Their completions may add more. `next` may destroy this object.
  void then(std::function<void()> next) {
    next_ = std::move(next);
    advance();
  }

private:
  static constexpr std::int64_t timeout_ms = 10'000;
  static constexpr std::size_t in_flight_max = 8;

  void advance() {
    for (; in_flight_ < in_flight_max && !waiting_.empty(); waiting_.pop_front()) {
      ++in_flight_;
      waiting_.front()([this, alive = std::weak_ptr{alive_}](const std::function<void()>& completion) {
        if (alive.expired())
          return;
        --in_flight_;
        completion();
        advance();
      });
    }
    if (in_flight_ == 0)
      std::exchange(next_, {})();
  }

  std::deque<work> waiting_;
  std::size_t in_flight_ = 0;
  std::function<void()> next_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

} // namespace troupe::mirror
