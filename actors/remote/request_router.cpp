#include "actors/remote/request_router.hpp"

#include "actors/remote/broker_routes.hpp"
#include "actors/remote/cluster_picture.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "runtime/client/broker_errors.hpp"
#include "runtime/wire/find_coordinator.hpp"

namespace troupe::remote {

/// INTERNAL: from a link's thread to the router.
struct routed_response {
  std::uint64_t id = 0;
  result<client::detail::encoded_response> response;
};

} // namespace troupe::remote

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::remote::routed_response)

namespace troupe::remote {

namespace {

using client::destination;
using client::detail::encoded_response;

class routed_call final : public request_call {
public:
  routed_call(owned_request& request, caf::actor router, std::uint64_t id)
      : api_(request.api), options_(request.options), write_(std::move(request.write)), router_(std::move(router)),
        id_(id) {}

  wire::api_key key() const override { return api_; }
  wire::api_version max_version() const override { return options_.max_version; }
  std::size_t size_bytes() const override { return 0; }
  std::int64_t patience_ms() const override { return options_.timeout_ms; }
  bool is_answered() const override { return true; }
  void write(wire::request_header header, std::vector<char>& out) override { write_(std::move(header), out); }
  void on_written() override {}
  result<void> on_answer(const bytes& body, wire::api_version version) override {
    caf::anon_send(router_, routed_response{id_, encoded_response{body, version}});
    return {};
  }
  /// The router learns of every other failure from the link, with its cause.
  void on_failure(errc why) override {
    if (why == errc::unsupported_version)
      caf::anon_send(router_, routed_response{
                                  id_, fail(why, "the broker does not support " + std::string{wire::info(api_).name})});
  }

private:
  wire::api_key api_;
  client::request_options options_;
  std::function<void(wire::request_header, std::vector<char>&)> write_;
  caf::actor router_;
  std::uint64_t id_;
};

class router_state {
public:
  static inline const char* name = "request_router";

  explicit router_state(caf::event_based_actor* self) : self_(self), timer_(self, [this] { expire(); }) {}
  ~router_state() {
    for (auto& [id, one] : connections_)
      caf::anon_send_exit(one.link, caf::exit_reason::user_shutdown);
    std::exchange(requests_, {}); // a lookup that fails here finds its request gone
  }

  caf::behavior start(router_settings settings) {
    settings_ = std::move(settings);
    self_->send(settings_.views, view_subscription{caf::actor_cast<view_subscriber>(self_), topic_scope::none()});
    self_->set_down_handler([this](caf::down_msg& down) { close(down.source.id(), "the connection was closed"); });
    return {
        [this](routed_request& m) {
          if (m.closes_channel)
            close_all(m.request->options.channel);
          else
            add(std::move(m.request));
        },
        [this](routed_response& m) { complete(m.id, std::move(m.response)); },
        [this](const link_up& m) { on_up(m.link.id()); },
        [this](const link_trouble& m) { close(m.link.id(), m.why, m.code); },
        [](const link_slow&) {},
        [this](const view_update& m) { on_image(m.view->image); },
    };
  }

private:
  static constexpr std::size_t requests_max = 100'000;
  static constexpr std::size_t connections_max = 4'096;
  static constexpr std::size_t coordinators_max = 10'000;
  static constexpr std::int64_t idle_max_ms = 30'000;

  struct target {
    std::int32_t node = -1;
    server_address address;

    bool operator==(const target&) const = default;
  };
  struct connection {
    target to;
    std::uint64_t channel = 0;
    link_handle link;
    bool is_up = false;
    std::set<std::uint64_t> requests{}; ///< held back until it is up
    std::int64_t used_ms = 0;
  };
  struct pending {
    std::shared_ptr<owned_request> request;
    std::int64_t deadline_ms = 0;
    caf::actor_id link = 0;
    std::size_t attempts = 0; ///< connections that could not be opened
    std::string rejection{};  ///< of the first failed login or TLS handshake
  };
  using coordinator_key = std::pair<destination::kind, std::string>;

  void add(std::shared_ptr<owned_request> request) {
    if (requests_.size() >= requests_max)
      return request->complete(fail(errc::busy, "too many requests are in flight"));
    auto& timeout_ms = request->options.timeout_ms;
    timeout_ms = std::clamp<std::int64_t>(timeout_ms, 1, INT32_MAX);
    auto deadline_ms = timer_.now_ms() + timeout_ms;
    requests_[++last_id_] = {std::move(request), deadline_ms};
    timer_.set(deadline_ms);
    route(last_id_);
  }

  std::vector<target> candidates() const {
    std::vector<target> all;
    for (auto& server : settings_.servers)
      all.push_back({-1, server});
    for (auto& [node, address] : brokers_)
      if (std::ranges::count(settings_.servers, address) == 0)
        all.push_back({node, address});
    return all;
  }

  void route(std::uint64_t id) {
    auto& request = *requests_.at(id).request;
    auto& to = request.to;
    if (to.what == destination::kind::any_broker) {
      auto all = candidates();
      return all.empty() ? complete(id, fail(errc::io_error, "no valid bootstrap server is configured"))
                         : dispatch(id, all[rotation_ % all.size()], all.size());
    }
    if (to.what == destination::kind::broker) {
      auto known = brokers_.find(to.node.value());
      return known == brokers_.end() ? find_broker(id, to.node.value()) : dispatch(id, {known->first, known->second});
    }
    auto cached = coordinators_.find({to.what, to.key});
    if (cached != coordinators_.end() && request.options.use_cached_coordinator)
      return dispatch(id, cached->second);
    find_coordinator(id, {to.what, to.key});
  }

  /// Sends `question` to any broker on behalf of request `id`, which then goes to the target that `read` returns.
  template <class Response, class Request, class Read>
  void look_up(std::uint64_t id, Request question, Read read) {
    auto done = [this, id, read](result<Response> response) {
      if (!requests_.contains(id))
        return;
      auto found = response.and_then(read);
      return found ? dispatch(id, *found) : complete(id, fail(std::move(found)));
    };
    client::request_options options{requests_.at(id).deadline_ms - timer_.now_ms()};
    add(std::make_shared<owned_request>(
        client::detail::encode_request<Response>({}, std::move(question), options, std::move(done))));
  }

  void find_broker(std::uint64_t id, std::int32_t node) {
    wire::metadata_request no_topics;
    no_topics.topics.emplace();
    look_up<wire::metadata_response>(id, no_topics, [node](const wire::metadata_response& response) -> result<target> {
      for (auto& broker : response.brokers)
        if (broker.node_id == node)
          return target{node, {broker.host, static_cast<std::uint16_t>(broker.port)}};
      return fail(errc::unknown_broker,
                  "node " + std::to_string(node) + " is down, or is not a broker of this cluster");
    });
  }

  void find_coordinator(std::uint64_t id, const coordinator_key& key) {
    using response = wire::find_coordinator_response;
    coordinators_.erase(key);
    wire::find_coordinator_request question{
        key.second, key.first == destination::kind::transaction_coordinator, {key.second}};
    look_up<response>(id, question, [this, key](const response& all) -> result<target> {
      auto one = all.coordinators.empty()
                     ? response::coordinator{{}, all.node_id, all.host, all.port, all.error_code, all.error_message}
                     : all.coordinators.front();
      if (one.error_code != 0)
        return std::unexpected{client::broker_error(one.error_code, one.error_message)};
      if (coordinators_.size() >= coordinators_max)
        coordinators_.clear();
      return coordinators_[key] = target{one.node_id, {one.host, static_cast<std::uint16_t>(one.port)}};
    });
  }

  /// The request's time is shared among `alternatives` targets, because a dead host does not refuse.
  void dispatch(std::uint64_t id, const target& to, std::size_t alternatives = 1) {
    auto& entry = requests_.at(id);
    auto& options = entry.request->options;
    auto found = std::ranges::find_if(connections_, [&](auto& pair) {
      auto& one = pair.second;
      return one.channel == options.channel && (one.channel != 0 || one.requests.empty()) && one.to == to;
    });
    if (found == connections_.end()) {
      if (connections_.size() >= connections_max)
        return complete(id, fail(errc::busy, "too many connections are in use"));
      link_settings wanted{to.address, pipeline_options_of(settings_.options), failures_[to.address], self_, to.node};
      wanted.options.connect_timeout_ms =
          std::min(wanted.options.connect_timeout_ms, options.timeout_ms / static_cast<std::int64_t>(alternatives));
      auto opened = settings_.open(self_->system(), std::move(wanted));
      self_->monitor(opened);
      found = connections_.emplace(opened.id(), connection{to, options.channel, opened}).first;
    }
    entry.link = found->first;
    found->second.requests.insert(id);
    if (found->second.is_up)
      write(id, found->second);
  }

  void write(std::uint64_t id, const connection& over) {
    auto call = std::make_unique<routed_call>(*requests_.at(id).request, self_, id);
    self_->send(over.link, link_call{std::make_shared<pending_call>(std::move(call))});
  }

  void on_up(caf::actor_id link_id) {
    if (auto found = connections_.find(link_id); found != connections_.end()) {
      found->second.is_up = true;
      for (auto id : found->second.requests)
        write(id, found->second);
    }
  }

  void complete(std::uint64_t id, result<encoded_response> response) {
    auto entry = requests_.extract(id);
    if (!entry)
      return;
    if (auto used = connections_.find(entry.mapped().link); used != connections_.end()) {
      used->second.requests.erase(id);
      used->second.used_ms = timer_.now_ms();
      timer_.set(used->second.used_ms + idle_max_ms);
    }
    entry.mapped().request->complete(std::move(response));
  }

  void close(caf::actor_id link_id, const std::string& why, errc code = errc::io_error) {
    auto entry = connections_.extract(link_id);
    if (!entry)
      return;
    auto& lost = entry.mapped();
    self_->send_exit(lost.link, caf::exit_reason::user_shutdown);
    if (lost.requests.empty() && why.empty()) // not a failure
      return;
    failures_[lost.to.address] += lost.is_up ? 0 : 1;
    std::erase_if(coordinators_, [&](auto& pair) { return pair.second == lost.to; });
    auto all = candidates();
    if (!all.empty() && all[rotation_ % all.size()] == lost.to)
      ++rotation_;
    for (auto id : lost.requests) {
      auto& failed = requests_.at(id);
      auto targets = failed.request->to.what == destination::kind::any_broker ? all.size() : 1;
      if (code == errc::authentication_failed && failed.rejection.empty())
        failed.rejection = why;
      // Twice each: a host name often has an IPv6 and an IPv4 address, of which only one is served.
      auto attempts_max = code == errc::io_error ? 2 * targets : targets;
      if (!lost.is_up && ++failed.attempts < attempts_max && timer_.now_ms() < failed.deadline_ms)
        route(id);
      else if (!lost.is_up && !failed.rejection.empty())
        complete(id, fail(errc::authentication_failed, failed.rejection));
      else
        complete(id, fail(lost.is_up ? errc::timed_out : code, why));
    }
  }

  void close_all(std::uint64_t channel) {
    std::erase_if(requests_, [&](auto& one) { return one.second.request->options.channel == channel; });
    for (auto next = connections_.begin(); next != connections_.end();)
      if (auto& [link_id, one] = *next++; one.channel == channel) {
        one.requests.clear();
        close(link_id, {});
      }
  }

  /// A broker that hangs keeps its connections open, so requests to it fail when the cluster has fenced it.
  void on_image(const metadata::image_ptr& image) {
    auto is_live = [](const metadata::image_ptr& in, std::int32_t node) {
      auto* broker = in->find_broker(node_id{node});
      return broker && !broker->fenced;
    };
    auto before = std::exchange(image_, image);
    brokers_ = client_addresses(*image);
    std::vector<std::pair<caf::actor_id, std::int32_t>> fenced;
    for (auto& [link_id, one] : connections_)
      if (is_live(before, one.to.node) && !is_live(image, one.to.node))
        fenced.emplace_back(link_id, one.to.node);
    for (auto [link_id, node] : fenced)
      close(link_id, "broker " + std::to_string(node) + " was fenced");
  }

  void expire() {
    auto now = timer_.now_ms();
    std::vector<std::uint64_t> late;
    for (auto& [id, one] : requests_)
      if (one.deadline_ms <= now)
        late.push_back(id);
    std::ranges::reverse(late); // lookups first: they know the cause
    for (auto id : late) {
      if (auto entry = requests_.find(id); entry != requests_.end())
        if (auto used = connections_.find(entry->second.link); used != connections_.end())
          close(used->first, used->second.to.address.to_string() + ": timed out waiting for the broker's response");
      complete(id, fail(errc::timed_out, "timed out looking for the broker"));
    }
    for (auto next = connections_.begin(); next != connections_.end();) {
      auto& [link_id, one] = *next++;
      if (one.requests.empty() && one.used_ms + idle_max_ms <= now)
        close(link_id, {});
      else if (one.requests.empty())
        timer_.set(one.used_ms + idle_max_ms);
    }
    for (auto& [id, one] : requests_)
      timer_.set(one.deadline_ms);
  }

  caf::event_based_actor* self_;
  deadline_timer timer_;
  router_settings settings_;
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  std::map<std::int32_t, server_address> brokers_;
  std::map<coordinator_key, target> coordinators_;
  std::map<server_address, std::size_t> failures_; ///< selects one of a host's addresses
  std::map<caf::actor_id, connection> connections_;
  std::map<std::uint64_t, pending> requests_;
  std::uint64_t last_id_ = 0;
  std::size_t rotation_ = 0; ///< selects "any broker"
};

} // namespace

void close_channel(const caf::actor& router, std::uint64_t channel) {
  client::detail::encoded_request request;
  request.options.channel = channel;
  caf::anon_send(router, routed_request{std::make_shared<owned_request>(std::move(request)), true});
}

caf::actor spawn_request_router(caf::actor_system& system, router_settings settings) {
  return system.spawn([=](caf::stateful_actor<router_state>* self) { return self->state.start(settings); });
}

} // namespace troupe::remote

void troupe::client::detail::submit(const caf::actor& router, encoded_request request) {
  if (router)
    caf::anon_send(router, remote::routed_request{std::make_shared<remote::owned_request>(std::move(request))});
  else
    request.done(fail(errc::invalid_argument, "this cluster_access cannot send Kafka requests"));
}
