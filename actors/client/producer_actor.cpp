#include "actors/client/producer_actor.hpp"

#include "actors/interface/controller_messages.hpp"

#include <troupe/blocking.hpp>

#include <algorithm>
#include <chrono>
#include <limits>

namespace troupe::client {

namespace {

constexpr std::uint64_t close_token = 0;
/// Whether a sender that did not read its reports does so now.
constexpr std::int64_t look_for_readers_every_ms = 50;

/// A lagging sender's reports wait until they have this many deliveries. Otherwise small batches, or the refusals of a
/// short stall, would use up its limit of unread reports within milliseconds.
constexpr std::size_t merged_report_deliveries = 64;

bool continues(const delivery& last, const send_gate::refused_run& run, const error& why) {
  return last.what.code == why.code && last.partition == any_partition && last.first_id + last.count == run.first_id
         && last.count <= std::numeric_limits<std::uint32_t>::max() - run.count;
}

/// A broker's message may begin with the description of its code, which error::message() would repeat.
error error_of(const append_reply& reply) {
  if (reply.message.empty() || reply.message == sentence(reply.code))
    return {reply.code, {}};
  const auto prefix = std::string{sentence(reply.code)} + ": ";
  return {reply.code, reply.message.starts_with(prefix) ? reply.message.substr(prefix.size()) : reply.message};
}

const clock_port& machine_clock() {
  static const system_clock clock;
  return clock;
}

} // namespace

producer_state::~producer_state() {
  if (gate_)
    gate_->close(); // killed: nobody is told
}

void producer_state::start(const cluster_access& cluster, producer_options options, std::shared_ptr<send_gate> gate,
                           const std::optional<transaction_options>& transactions) {
  cluster_ = cluster;
  options_ = std::move(options);
  gate_ = std::move(gate);
  core_.emplace(options_, self_->id(), *gate_);
  topics_.emplace(options_, *core_);
  if (transactions)
    transactions_.emplace(self_, cluster_, options_, *transactions, *core_, *topics_);
  self_->send(cluster_.views, view_subscription{self_, topics_->take_new_names(), true});
  step();
}

std::int64_t producer_state::now_ms() const { return monotonic_ms(self_->system()); }

timestamp_ms producer_state::wall() const { return (cluster_.clock ? *cluster_.clock : machine_clock()).wall(); }

// --- senders ---

void producer_state::send(admitted_records& message) {
  if (transactions_)
    return in_turn([this, records = std::move(message)]() mutable { take(records, now_ms()); });
  auto now = now_ms();
  take(message, now);
  step(now);
}

void producer_state::take(admitted_records& message, std::int64_t now) {
  gate_->took(message);
  if (message.from != no_sender) {
    auto& sender = senders_[message.from];
    if (!sender.handle)
      sender.handle = std::move(message.what.reply_to);
    sender.outstanding += message.what.records.size();
  }
  if (transactions_ && transactions_->core().refusal().code != errc::none)
    core_->send(message, now, wall(), std::unexpected{transactions_->core().refusal()});
  else
    core_->send(message, now, wall(), topics_->index_of(message.what.topic, now));
}

void producer_state::join(const join_sender& message) {
  if (!message.sender)
    return;
  auto& sender = senders_[message.sender->id()];
  sender.handle = message.sender;
  if (!std::exchange(sender.joined, true))
    self_->monitor(message.sender);
  gate_->join(message.sender->id());
  step();
}

void producer_state::on_down(const caf::down_msg& down) {
  auto found = senders_.find(down.source.id());
  if (found == senders_.end())
    return;
  gate_->leave(found->first);
  found->second.joined = false;
  if (found->second.outstanding == 0 && !found->second.is_dirty)
    senders_.erase(found);
  step();
}

caf::typed_response_promise<producer_flushed> producer_state::flush() {
  auto promise = self_->make_response_promise<producer_flushed>();
  flushing_.emplace(++flushes_, promise);
  in_turn([this, token = flushes_] { core_->flush(token); });
  return promise;
}

caf::typed_response_promise<producer_closed> producer_state::close(const close_producer& message) {
  auto promise = self_->make_response_promise<producer_closed>();
  closing_.push_back(promise);
  if (closing_.size() > 1)
    return promise;
  self_->delayed_send(self_, std::chrono::milliseconds{std::max<std::int64_t>(message.timeout_ms, 0)},
                      closing_overdue{});
  if (transactions_)
    in_turn([this] {
      given_up_ += core_->outstanding_records();
      if (transactions_->core().has_started() || given_up_ > 0)
        transactions_->core().abort(now_ms());
    });
  in_turn([this] {
    if (transactions_)
      transactions_->core().fail_for_good({errc::shutting_down, "the producer is closed"});
    core_->close();
    core_->flush(close_token);
  });
  return promise;
}

void producer_state::on_overdue() {
  given_up_ += core_->outstanding_records();
  if (transactions_)
    transactions_->core().fail_for_good({errc::shutting_down, "the producer was closed"});
  core_->give_up_all({errc::shutting_down, "the producer was closed"});
  step();
}

void producer_state::stop(const caf::error& reason) {
  core_->close();
  core_->give_up_all({errc::shutting_down, "the producer was terminated"});
  if (transactions_) {
    transactions_->core().fail_for_good({errc::shutting_down, "the producer was terminated"});
    transactions_->advance(now_ms());
  }
  send_reports();
  resolve_promises();
  leave(reason);
}

// --- transactions ---

void producer_state::in_turn(std::function<void()> action) {
  if (transactions_)
    transactions_->defer(std::move(action));
  else
    action();
  step();
}

caf::typed_response_promise<transaction_result> producer_state::transact(std::function<void(transaction_core&)> start) {
  auto promise = self_->make_response_promise<transaction_result>();
  auto& core = transactions_->core();
  transactions_->defer([&core, start = std::move(start)] { start(core); });
  in_turn([&core, promise]() mutable { promise.deliver(transaction_result{core.outcome(), core.has_failed()}); });
  return promise;
}

caf::typed_response_promise<transaction_result> producer_state::commit(commit_transaction message) {
  return transact([this, wanted = std::move(message)](transaction_core& core) {
    core_->flush(++flushes_);
    core.commit(wanted.offsets, wanted.group, wanted.keep_open_on_rebalance);
  });
}

void producer_state::on_spoiled() {
  in_turn([this] { transactions_->core().record_failed({errc::busy, "records were refused for lack of credit"}); });
}

void producer_state::on(begin_write_group) {
  in_turn([this] { transactions_->core().begin_write_group(); });
}

void producer_state::on(end_write_group) {
  in_turn([this] { transactions_->core().end_write_group(); });
}

void producer_state::on_transaction_reply(const txn_reply& reply) {
  transactions_->core().on_response(reply.id, reply.response, now_ms());
  step();
}

// --- the cluster ---

void producer_state::on_view(const view_update& message) {
  topics_->on_view(message.view, now_ms());
  step();
}

void producer_state::create_topics(std::int64_t now) {
  if (!closing_.empty() && core_->outstanding_records() == 0)
    return;
  if (auto wanted = topics_->take_creation(now))
    self_->send(cluster_.controller, controller_request{{}, std::move(*wanted), self_});
}

void producer_state::on_controller(const controller_reply& reply) { topics_->on_created(reply); }

void producer_state::on_appended(append_reply& reply) {
  auto sent = append_tag::of(reply.tag);
  delivery_queue::answer answer{sent.number, error_of(reply), reply.base_offset, reply.log_append_time, {}};
  for (auto& record : reply.refused)
    answer.refused.push_back({static_cast<std::uint32_t>(record.batch_index), std::move(record.message)});
  auto now = now_ms();
  core_->answered(sent.partition, std::move(answer), now, sent.topic);
  step(now);
}

void producer_state::ask_for_producer_id(std::int64_t now) {
  if (!transactions_ && core_->take_identity_request())
    id_due_ms_ = now;
  if (!id_due_ms_ || *id_due_ms_ > now)
    return;
  id_due_ms_ = now + options_.request_timeout_ms;
  self_->send(cluster_.producer_ids, producer_id_request{{}, self_});
}

void producer_state::on_producer_id(const producer_id_reply& reply) {
  if (!id_due_ms_)
    return; // an answer to an earlier question
  if (reply.code == errc::none) {
    id_due_ms_.reset();
    core_->set_identity(reply.id, producer_epoch{0});
  } else {
    core_->no_identity(reply.code);
    if (reply.code == errc::permission_denied)
      core_->give_up_all({reply.code, "cannot get a producer id: " + std::string{sentence(reply.code)}});
    id_due_ms_ = now_ms() + options_.retry_backoff_ms;
  }
  step();
}

// --- effects ---

void producer_state::step(std::int64_t now) {
  do {
    if (auto topics = topics_->take_new_names(); !topics.names->empty())
      self_->send(cluster_.views, view_subscription{self_, std::move(topics), true});
    core_->advance(now);
    ask_for_producer_id(now);
    create_topics(now);
    send_orders();
    send_reports();
  } while (transactions_ && transactions_->advance(now));
  resolve_promises();
  set_alarm();
}

void producer_state::send_orders() {
  core_->take_orders([this](producer_core::append_order& order) {
    if (transactions_)
      return transactions_->write(std::move(order));
    auto* leader = topics_->leader(order.topic, order.to);
    if (leader)
      self_->send(*leader, append_request{append_tag{order.topic, order.to, order.number}.packed(),
                                          std::move(order.batch), static_cast<std::int16_t>(options_.acks), true, self_,
                                          no_leader_epoch, order.warrant});
  });
}

producer_state::sender* producer_state::dirty(sender_key key) {
  auto found = senders_.find(key);
  if (found == senders_.end() || !found->second.handle)
    return nullptr;
  if (!std::exchange(found->second.is_dirty, true))
    dirty_senders_.push_back(key);
  return &found->second;
}

void producer_state::add_failures(delivery_listener& of, const std::vector<send_gate::refused_run>& runs,
                                  const error& why) {
  auto key = of->id();
  auto& handle = senders_[key].handle;
  if (!handle)
    handle = std::move(of);
  auto& deliveries = dirty(key)->report.deliveries;
  for (auto& run : runs) {
    if (!deliveries.empty() && continues(deliveries.back(), run, why))
      deliveries.back().count += run.count;
    else
      deliveries.push_back({run.first_id, run.count, any_partition, no_offset, no_timestamp, why, false});
  }
}

void producer_state::add_refusals(std::vector<send_gate::refusals> refused) {
  for (auto& of : refused) {
    auto key = of.to->id();
    add_failures(of.to, of.runs, {errc::busy, "no credit, and buffer_memory_bytes is exhausted"});
    dirty(key)->report.refused_unnamed += of.unnamed;
  }
}

void producer_state::send_reports() {
  core_->take_reports([this](producer_core::report& report) {
    if (transactions_ && !report.what.is_written())
      transactions_->core().record_failed(report.what.what);
    if (auto* sender = dirty(report.to)) {
      sender->outstanding -= std::min<std::uint64_t>(sender->outstanding, report.what.count);
      sender->report.deliveries.push_back(std::move(report.what));
    }
  });
  for (auto& [key, credit] : gate_->take_grants())
    if (auto* sender = dirty(key))
      sender->report.credit_bytes += credit;
  add_refusals(gate_->take_refusals());
  std::erase_if(dirty_senders_, [this](sender_key key) { return send_report(key, senders_.at(key)); });
}

/// False: not now, as the sender does not read what it has.
bool producer_state::send_report(sender_key to, sender& of) {
  auto can_wait = flushing_.empty() && of.report.deliveries.size() < merged_report_deliveries;
  of.report.receipt = gate_->report_goes_out(to, of.report.credit_bytes, can_wait);
  if (!of.report.receipt)
    return false;
  of.is_dirty = false;
  self_->send(of.handle, std::exchange(of.report, {}));
  if (of.outstanding > 0 || of.joined)
    return true;
  of.handle = nullptr; // it may end
  if (senders_.size() > senders_kept)
    senders_.erase(to);
  return true;
}

void producer_state::resolve_promises() {
  for (auto token : core_->take_flushed()) {
    if (token == close_token) {
      end();
    } else if (auto done = flushing_.extract(token)) {
      done.mapped().deliver(producer_flushed{});
    }
  }
}

void producer_state::end() {
  for (auto& promise : closing_)
    promise.deliver(producer_closed{given_up_});
  leave({});
}

// Whoever monitors stays in memory as long as the one that is monitored, until he says that he is done.
void producer_state::leave(const caf::error& reason) {
  auto left = gate_->close();
  add_refusals(std::move(left.refused));
  for (auto& of : left.not_taken)
    add_failures(of.to, of.runs, {errc::shutting_down, "the producer has terminated"});
  for (auto key : std::exchange(dirty_senders_, {}))
    send_report(key, senders_.at(key));
  for (auto& [key, sender] : senders_)
    if (sender.joined)
      self_->demonitor(sender.handle.address());
  self_->quit(reason);
}

void producer_state::set_alarm() {
  auto due = core_->due_at_ms();
  auto consider = [&](std::int64_t at) { due = due ? std::min(*due, at) : at; };
  if (transactions_)
    keep_earliest(due, transactions_->core().due_at_ms(now_ms()));
  if (id_due_ms_)
    consider(*id_due_ms_);
  if (auto at = topics_->creation_due_ms(); at && core_->outstanding_records() > 0)
    consider(*at);
  if (!dirty_senders_.empty() || gate_->has_refusals())
    consider(now_ms() + look_for_readers_every_ms);
  timer_.set(due);
}

} // namespace troupe::client
