// A client with one request at a time, which it repeats until the response is final. Copies of a request can be sent
// late, as by a network that delays and duplicates.
#pragma once

#include "runtime/wire/error_code.hpp"
#include "tests/simulation/cluster/client.hpp"

#include <functional>

namespace troupe::simulation::cluster {

class sequential_client : public client {
public:
  using client::client;

  bool is_done() const override { return !next_ && late_.empty(); }
  std::string status() const override { return status_; }

protected:
  struct destination {
    place leader_of; ///< without a topic: any broker
    wire::api_version least = 0;
    wire::api_version most = newest_version;
    int node = -1;        ///< instead of the leader, for the first attempt
    bool insists = false; ///< on `node`, for every attempt
  };

  /// `then` gets the first response whose `code_of` is not retriable.
  template <class Response, class Request>
  void call(destination to, Request request, std::function<std::int16_t(const Response&)> code_of,
            std::function<void(wire::error_code, const Response&)> then) {
    receive_ = [=, this](wire_client& link, const answer& from) {
      auto response = link.open<Response>(from);
      if (response && is_final(Request::label, wire::error_code{code_of(*response)}))
        then(wire::error_code{code_of(*response)}, *response);
    };
    after(0, [=, this, node = std::make_shared<int>(to.node)] {
      awaited_ = send({to.leader_of, to.least, to.most, to.insists ? to.node : std::exchange(*node, -1)}, request);
    });
  }

  /// Its response is ignored.
  void send_late(const destination& to, const auto& request) {
    late_.emplace(world_.clock.ms() + draw(random_.one_in(2) ? 200 : 3'000), [=, this] { send(to, request); });
  }

  void after(std::int64_t delay_ms, std::function<void()> step);
  void stop() { next_ = nullptr; }
  /// Ignores the response to the request in flight, too.
  void give_up() {
    stop();
    awaited_.reset();
  }
  /// The group's committed offset, with require_stable; 0 if it has none.
  void fetch_offset(const std::string& group, const std::string& topic, std::function<void(std::int64_t)> then);
  static place coordinator_of(std::string_view topic, const std::string& key);
  /// One batch without a producer id, so a retry may store it twice. `then` gets the offset that was acknowledged.
  void produce(const place& where, const std::vector<std::pair<std::string, std::string>>& records,
               std::function<void(std::int64_t)> then);
  std::int32_t draw(std::int32_t below) {
    return static_cast<std::int32_t>(random_.below(static_cast<std::uint64_t>(below)));
  }

private:
  std::optional<request_name> send(const destination& to, const auto& request) {
    auto node = to.node >= 0 ? to.node : find_leader(to.leader_of);
    auto* link = node < 0 ? nullptr : link_to(node);
    if (link)
      return request_name{node, link->send(request, true, to.least, to.most)};
    routes_are_stale();
    return std::nullopt;
  }

  int find_leader(const place& of);
  bool is_final(std::string_view request, wire::error_code code);
  void act() override;
  void on_answer(int node, const answer& from) override;
  void on_lost(int node) override;

  std::function<void()> next_;
  std::int64_t next_at_ms_ = 0;
  std::optional<request_name> awaited_;
  std::function<void(wire_client&, const answer&)> receive_;
  std::multimap<std::int64_t, std::function<void()>> late_;
  std::string status_;
};

} // namespace troupe::simulation::cluster
