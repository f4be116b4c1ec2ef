#include "actors/partition/leader/transaction_verifier.hpp"

namespace troupe {

namespace {

constexpr std::int64_t verification_timeout_ms = 10'000;

/// Producers know few errors in a Produce response. As in Kafka, NOT_ENOUGH_REPLICAS makes them retry.
error verification_error(errc code) {
  switch (code) {
  case errc::producer_fenced:
    return {errc::invalid_producer_epoch, std::string{sentence(code)}};
  case errc::invalid_producer_id_mapping:
  case errc::invalid_txn_state:
    return {code, std::string{sentence(code)}};
  case errc::transaction_abortable:
    return {code, "the partition was not added to an open transaction of this producer"};
  default:
    return {errc::not_enough_replicas,
            "cannot verify the transaction with its coordinator: " + std::string{name(code)}};
  }
}

} // namespace

bool transaction_verifier::admit(append_request& request) {
  auto view = record::batch_view::parse(request.batch.view());
  if (!view || !view->is_transactional() || !view->has_producer_id())
    return true;
  auto waiting = pending_.find(view->producer_id());
  if (view->is_control()) {
    if (waiting != pending_.end() && !request.transaction_v2) // otherwise its epoch fences late batches
      waiting->second.saw_marker = true;
    return true;
  }
  if (waiting != pending_.end())
    waiting->second.held.push_back(std::move(request));
  else if (!needs_verification(storage::facts_of(*view)))
    return true;
  else if (request.transactional_id.empty() || !context_.environment.transactions)
    appends_.refuse_unverified(request, {errc::invalid_record, "a transactional batch needs a transactional id"});
  else
    start(request, {view->producer_id(), view->producer_epoch()});
  return false;
}

bool transaction_verifier::needs_verification(const storage::batch_facts& batch) const {
  auto* open = replica_.log().transactions().find_open(batch.producer);
  if ((open && open->epoch == batch.producer_epoch)
      || verified_ == coordinator::producer_identity{batch.producer, batch.producer_epoch})
    return false;
  auto verdict = replica_.log().check_producer(batch);
  return verdict && !*verdict; // neither refused nor a duplicate
}

void transaction_verifier::start(append_request& request, coordinator::producer_identity producer) {
  auto& started = pending_[producer.id] = {++round_, producer, context_.now_ms() + verification_timeout_ms};
  request_tag tag{static_cast<std::uint64_t>(producer.id.value()), started.round};
  context_.self->send(context_.environment.transactions,
                      verification_request{tag, request.transactional_id, producer, context_.name,
                                           request.transaction_v2, context_.self});
  started.held.push_back(std::move(request));
}

void transaction_verifier::on_reply(const transaction_reply& reply,
                                    const std::function<void(append_request&)>& append) {
  auto found = pending_.find(producer_id{static_cast<std::int64_t>(reply.tag.request)});
  if (found == pending_.end() || found->second.round != reply.tag.part)
    return;
  auto done = std::move(pending_.extract(found).mapped());
  auto code = reply.code;
  auto* known = replica_.log().producers().find(done.producer.id);
  if (code == errc::none && known && reply.what.coordinator_epoch < known->coordinator_epoch)
    code = errc::not_coordinator; // a deposed coordinator does not know that the transaction has ended
  if (code == errc::none && !done.saw_marker)
    verified_ = done.producer;
  for (auto& request : done.held)
    if (code == errc::none)
      append(request);
    else // only the first was asked about; the others may be of a later transaction, and are retried
      appends_.refuse_unverified(request, verification_error(&request == done.held.data() ? code : errc::busy));
  verified_ = {};
}

void transaction_verifier::expire() {
  for (auto i = pending_.begin(); i != pending_.end();) {
    if (context_.now_ms() < i->second.deadline_ms) {
      ++i;
      continue;
    }
    for (auto& request : i->second.held)
      appends_.refuse_unverified(request, verification_error(errc::timed_out));
    i = pending_.erase(i);
  }
}

void transaction_verifier::resign(std::vector<append_request>& out) {
  for (auto& [producer, waiting] : std::exchange(pending_, {}))
    std::ranges::move(waiting.held, std::back_inserter(out));
}

} // namespace troupe
