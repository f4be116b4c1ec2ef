#include <troupe/actor_calls.hpp>

#include "actors/application/actor_caller.hpp"
#include "actors/application/entity_handle.hpp"
#include "actors/application/guarded.hpp"
#include "actors/application/registry_discovery.hpp"
#include "actors/worker/any_thread/state_actor.hpp"
#include "actors/worker/handler/call_state.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/worker/asks/state_read.hpp"
#include "runtime/worker/state/state_order.hpp"

#include <troupe/blocking.hpp>
#include <troupe/handler.hpp>

#include <mutex>
#include <set>

namespace troupe {

namespace {

/// The caller answers by the timeout, unless it is killed.
constexpr std::chrono::seconds actor_caller_margin{5};
constexpr std::int64_t input_lifetime_ms = 60'000;
constexpr std::chrono::milliseconds store_check_timeout{1'000};

static_assert(static_cast<int>(detail::key_kind::integer) == static_cast<int>(worker::key_order::integer)
              && static_cast<int>(detail::key_kind::real) == static_cast<int>(worker::key_order::real));

std::int64_t call_timeout_ms(std::chrono::milliseconds timeout) {
  return std::clamp<std::chrono::milliseconds>(timeout, {}, std::chrono::years{1}).count();
}

template <class T>
result<T> wait_for_caller(const cluster_access& access, const client::awaited<result<T>>& outcome,
                          std::int64_t timeout_ms) {
  auto value = outcome.wait(access, std::chrono::milliseconds{timeout_ms} + actor_caller_margin);
  return value ? std::move(*value) : result<T>{fail(errc::shutting_down, "the client has stopped")};
}

std::optional<bytes> scan_bound(const std::optional<std::string>& key) {
  return key ? std::optional{bytes::copy_of(*key)} : std::nullopt;
}

} // namespace

struct actor_calls::shared_caller {
  explicit shared_caller(std::shared_ptr<const cluster_access> target) : access(std::move(target)) {}
  ~shared_caller() { worker::ask_to_finish(actor); }

  /// Starts it at the first call.
  const caf::actor& get() {
    std::call_once(started, [this] { actor = detail::spawn_actor_caller(*access); });
    return actor;
  }

  result<wire::read_actor_response> query(wire::read_actor_request request, std::chrono::milliseconds timeout) {
    const client::awaited<result<wire::read_actor_response>> outcome;
    caf::anon_send(get(), detail::actor_query{std::move(request), call_timeout_ms(timeout),
                                              [outcome](auto response) { outcome.set(std::move(response)); }});
    return wait_for_caller(*access, outcome, call_timeout_ms(timeout));
  }

  std::shared_ptr<const cluster_access> access;
  std::once_flag started;
  caf::actor actor;

  struct known_input {
    std::string topic;
    std::int64_t expires_at_ms = INT64_MIN;
  };
  detail::guarded<std::map<std::string, known_input>> inputs; ///< by actor
};

actor_calls::actor_calls(const cluster_access& access) { connect(std::make_shared<cluster_access>(access)); }

actor_calls::actor_calls(const context& in) : turn_(in.turn_) {
  auto& state = *in.state_;
  if (!state.settings.cluster)
    detail::reject_use(in, "only a placed actor reaches the cluster through its context: use a troupe::cluster");
  if (!state.caller)
    state.caller = std::make_shared<shared_caller>(state.settings.cluster);
  caller_ = std::static_pointer_cast<shared_caller>(state.caller);
  schemas_ = state.settings.schemas.link;
}

void actor_calls::connect(std::shared_ptr<const cluster_access> access) {
  schemas_ = detail::registry_named_by(access);
  caller_ = std::make_shared<shared_caller>(std::move(access));
}

error detail::caught_codec_error() {
  try {
    throw;
  } catch (const schema_unavailable& thrown) {
    return {thrown.code(), thrown.what()};
  } catch (const std::exception& thrown) {
    return {errc::invalid_record, thrown.what()};
  }
}

result<std::string> actor_calls::input_of(std::string_view actor, const ask_options& options) const {
  const std::string name{actor};
  const auto now_ms = client::monotonic_ms(caller_->access->system());
  if (auto known = caller_->inputs.update([&](auto& inputs) { return inputs[name]; }); now_ms < known.expires_at_ms)
    return known.topic;
  auto located = caller_->query({.actor = name}, options.timeout);
  if (!located)
    return fail(std::move(located));
  if (located->input_topic.empty())
    return fail(errc::invalid_request, "actor '" + printable(actor) + "': it has no input to send to");
  caller_->inputs.update([&](auto& inputs) { inputs[name] = {located->input_topic, now_ms + input_lifetime_ms}; });
  return located->input_topic;
}

detail::header_list detail::headers_for(const ask_options& options, std::string_view type) {
  header_list headers{{idempotency_header, options.idempotency_key},
                      {type_header, options.type.empty() ? std::string{type} : options.type},
                      {traceparent_header, options.traceparent}};
  std::erase_if(headers, [](const auto& one) { return one.second.empty(); });
  return headers;
}

void actor_calls::send(std::string_view actor, const encoded_row& row, std::string_view type, bool wants_reply,
                       const ask_options& options, std::function<void(result<std::string>)> done) const {
  caf::anon_send(caller_->get(), detail::actor_message{std::string{actor}, row.first, row.second, wants_reply,
                                                       call_timeout_ms(options.timeout), std::move(done),
                                                       detail::headers_for(options, type)});
}

result<std::string> actor_calls::send_and_wait(std::string_view actor, const encoded_row& row, std::string_view type,
                                               bool wants_reply, const ask_options& options) const {
  const client::awaited<result<std::string>> outcome;
  send(actor, row, type, wants_reply, options, [outcome](auto reply) { outcome.set(std::move(reply)); });
  return wait_for_caller(*caller_->access, outcome, call_timeout_ms(options.timeout));
}

result<std::optional<std::string>> actor_calls::get_encoded(std::string_view actor, std::string_view key,
                                                            const read_options& options) const {
  wire::read_actor_request request{
      std::string{actor}, wire::actor_read::get, options.instance, options.store, {bytes::copy_of(key)}};
  auto found = caller_->query(std::move(request), options.timeout);
  if (!found)
    return fail(std::move(found));
  if (!found->rows.empty())
    return std::string{found->rows.front().value.view()};
  const auto is_known = std::ranges::count(found->stores, options.store) > 0;
  return (is_known ? result<void>{} : check_store(actor, options)).transform([] {
    return std::optional<std::string>{};
  });
}

result<std::vector<std::string>> actor_calls::stores(std::string_view actor, const read_options& options) const {
  auto located = caller_->query({.actor = std::string{actor}}, options.timeout);
  if (!located)
    return fail(std::move(located));
  const auto store = options.store.empty() ? std::string{worker::default_store} : options.store;
  std::set<std::string> names;
  for (std::int32_t instance = 0; instance < located->instances; ++instance) {
    auto found =
        caller_->query({std::string{actor}, wire::actor_read::get, instance, store, {bytes{}}}, options.timeout);
    if (!found)
      return fail(std::move(found));
    names.insert(found->stores.begin(), found->stores.end());
  }
  return std::vector(names.begin(), names.end());
}

/// An instance that does not answer may have the store, so that is no error.
result<void> actor_calls::check_store(std::string_view actor, const read_options& options) const {
  if (options.store.empty() || options.store == worker::default_store)
    return {};
  const auto names = stores(actor, {.store = options.store, .timeout = std::min(options.timeout, store_check_timeout)});
  if (!names || names->empty() || std::ranges::count(*names, options.store) > 0)
    return {};
  return fail(errc::not_found, "actor '" + printable(actor) + "' has no store '" + printable(options.store)
                                   + "'; it has " + printable(strings::join(*names, ", ")));
}

result<actor_calls::encoded_rows> actor_calls::scan_encoded(std::string_view actor, detail::key_kind kind,
                                                            const std::optional<std::string>& from,
                                                            const std::optional<std::string>& to,
                                                            const read_options& options) const {
  auto located = caller_->query({.actor = std::string{actor}}, options.timeout);
  if (!located)
    return fail(std::move(located));
  const auto order = static_cast<worker::key_order>(kind);
  const auto last = options.instance < 0 ? std::max(located->instances - 1, 0) : options.instance;
  encoded_rows rows;
  for (auto instance = std::max(options.instance, 0); instance <= last; ++instance) {
    wire::read_actor_request request{
        std::string{actor}, wire::actor_read::scan,         instance, options.store, {}, scan_bound(from),
        scan_bound(to),     static_cast<std::int8_t>(order)};
    const auto earlier = std::ssize(rows);
    for (auto left = options.limit; left > 0;) {
      request.limit = static_cast<std::int32_t>(std::min<std::size_t>(left, wire::actor_read_rows_max));
      auto page = caller_->query(request, options.timeout);
      if (!page)
        return fail(std::move(page));
      for (const auto& row : page->rows)
        rows.emplace_back(row.key.view(), row.value.view());
      request.from = page->next_key;
      left = page->next_key ? left - std::min(left, page->rows.size()) : 0;
    }
    std::inplace_merge(rows.begin(), rows.begin() + earlier, rows.end(),
                       [order](const auto& a, const auto& b) { return is_before(order, a.first, b.first); });
    rows.resize(std::min(rows.size(), options.limit));
  }
  return (rows.empty() ? check_store(actor, options) : result<void>{}).transform([&] { return std::move(rows); });
}

caf::actor actor_calls::entity(std::string_view actor, std::string_view key, const ask_options& options) const {
  return detail::spawn_entity_handle(caller_->access->system(),
                                     {caller_->get(), std::string{actor}, std::string{key},
                                      call_timeout_ms(options.timeout), detail::headers_for(options, {})});
}

} // namespace troupe
