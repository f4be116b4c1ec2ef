#include "actors/admin/console/relay.hpp"

#include "actors/admin/console/cluster_stats.hpp"
#include "actors/admin/stop_routes.hpp"
#include "actors/admin/v1_pages.hpp"
#include "actors/interface/peer_call.hpp"
#include "runtime/base/cursor.hpp"

#include <condition_variable>

namespace troupe::admin {

/// Filled by the relay for a waiting thread. A node that has not responded has errc::timed_out.
class page_collection {
public:
  void set(node_id node, result<std::string> page) {
    std::lock_guard lock{mutex_};
    pages_.insert_or_assign(node, std::move(page));
    changed_.notify_one();
  }

  void expect(const std::vector<node_id>& nodes) {
    std::lock_guard lock{mutex_};
    for (auto node : nodes)
      pages_.emplace(node, fail(errc::timed_out, "it did not respond in time"));
  }

  pages_by_node wait(std::chrono::milliseconds timeout) {
    auto is_pending = [](const auto& entry) { return !entry.second && entry.second.error() == errc::timed_out; };
    std::unique_lock lock{mutex_};
    changed_.wait_for(lock, timeout, [&] { return !pages_.empty() && std::ranges::none_of(pages_, is_pending); });
    return std::exchange(pages_, {});
  }

private:
  std::mutex mutex_;
  std::condition_variable changed_;
  pages_by_node pages_;
};

/// INTERNAL: from fetch_pages.
struct relay_request {
  std::string target;
  std::optional<node_id> only;
  std::shared_ptr<page_collection> pages;
};

} // namespace troupe::admin

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::admin::relay_request)

namespace troupe::admin {

namespace {

constexpr std::chrono::seconds relay_timeout{2};

class relay_state {
public:
  static inline const char* name = "admin_relay";

  explicit relay_state(caf::event_based_actor* self) : self_(self) {}

  caf::behavior start(const admin_environment& environment, const peer_gate_actor& gate,
                      const metadata_cache_actor& cache) {
    environment_ = environment;
    gate_ = gate;
    calls_.emplace(self_, environment_.self, relay_timeout);
    if (gate_)
      self_->send(gate_, peer_subscription{peer_service::admin, caf::actor_cast<peer_client>(self_)});
    self_->send(cache, metadata_subscription{caf::actor_cast<metadata_subscriber>(self_)});
    return {
        [this](const relay_request& m) { collect(m); },
        [this](const peer_received& m) { on_received(m); },
        [this](const peer_status& m) { calls_->on(m); },
        [this](const metadata_update& m) { view_.image = m.image; },
        [this](const view_subscription& m) {
          self_->send(m.subscriber, view_update{std::make_shared<broker_view>(view_)});
        },
    };
  }

private:
  std::string render(std::string_view target) const {
    if (target == node_stats_target)
      return node_stats_page(environment_, *view_.image);
    if (target == stop_intent_target)
      return stop_intent_page(environment_);
    http_request request;
    auto page = parse_target(target, request) ? v1_page(environment_, view_, request) : std::nullopt;
    return page ? std::move(page->body) : std::string{};
  }

  void collect(const relay_request& request) {
    auto nodes = request.only ? std::vector<node_id>{} : calls_->peers().nodes();
    nodes.push_back(request.only.value_or(environment_.self));
    request.pages->expect(nodes);
    for (auto node : nodes) {
      auto set = [pages = request.pages, node](result<std::string> page) { pages->set(node, std::move(page)); };
      if (node == environment_.self)
        set(render(request.target));
      else if (auto id = calls_->open({node, set}))
        send(node, false, *id, request.target);
      else
        set(fail(std::move(id)));
    }
  }

  void send(node_id node, bool is_response, std::uint64_t id, std::string_view body) {
    std::vector<char> head;
    write_cursor out{head};
    out.number<std::uint8_t>(is_response);
    out.number(id);
    self_->send(
        gate_,
        peer_send{node, peer_service::admin, bytes::copy_of({head.data(), head.size()}), {bytes::copy_of(body)}});
  }

  void on_received(const peer_received& message) {
    read_cursor in{message.head.view()};
    auto is_response = in.number<std::uint8_t>() != 0;
    auto id = in.number<std::uint64_t>();
    if (!in.ok())
      return;
    if (!is_response)
      return send(message.from, true, id, render(message.body.view()));
    calls_->complete(message.from, id, std::string{message.body.view()});
  }

  caf::event_based_actor* self_;
  admin_environment environment_;
  peer_gate_actor gate_;
  broker_view view_;
  std::optional<peer_calls<std::string>> calls_;
};

} // namespace

caf::actor spawn_admin_relay(caf::actor_system& system, const admin_environment& environment,
                             const peer_gate_actor& gate, const metadata_cache_actor& cache) {
  return system.spawn(
      [=](caf::stateful_actor<relay_state>* self) { return self->state.start(environment, gate, cache); });
}

pages_by_node fetch_pages(const caf::actor& relay, const std::string& target, std::optional<node_id> only) {
  auto pages = std::make_shared<page_collection>();
  caf::anon_send(relay, relay_request{target, only, pages});
  return pages->wait(relay_timeout);
}

} // namespace troupe::admin
