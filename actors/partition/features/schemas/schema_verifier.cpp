#include "actors/partition/features/schemas/schema_verifier.hpp"

#include "actors/scheduler/actor_callback.hpp"

#include <algorithm>

namespace troupe {

bool schema_verifier::takes(append_request& request) {
  if (!is_needed())
    return false;
  submit(request);
  return true;
}

void schema_verifier::submit(append_request& request) {
  if (request.from_coordinator) // a marker that overtakes a held batch makes the transaction verifier refuse that
    return append_(request);
  if (held_.empty())
    validator_.trim();
  auto view = record::batch_view::parse(request.batch.view());
  auto producer = view ? view->producer_id() : no_producer_id;
  advance({std::move(request), validator_.next_arrival(), producer});
}

void schema_verifier::advance(held_append one) {
  auto precedes = [&](const held_append& other) {
    return other.request.reply_to == one.request.reply_to
           || (one.producer != no_producer_id && other.producer == one.producer);
  };
  if (std::ranges::any_of(held_, precedes) || !settle(one))
    held_.push_back(std::move(one));
}

bool schema_verifier::settle(held_append& one) {
  if (!context_.environment.schemas) {
    appends_.refuse_unverified(one.request,
                               {errc::invalid_record, "the topic requires schema validation, but broker "
                                                          + std::to_string(context_.environment.self.value())
                                                          + " has no schema_registry_listener"});
    return true;
  }
  auto verdict = validator_.check(context_.options, one.request.batch.view(), one.arrival, context_.now_ms());
  for (const auto& claim : verdict.to_ask)
    ask(claim);
  if (verdict.must_wait)
    return false;
  if (verdict.refusal == errc::none) {
    one.request.warrant = verdict.warrant;
    append_(one.request);
    return true;
  }
  std::vector<refused_record> records;
  for (auto& [index, reason] : verdict.records)
    records.push_back({index, std::move(reason)});
  appends_.refuse_unverified(one.request, verdict.refusal, std::move(records));
  return true;
}

void schema_verifier::ask(const registry::schema_claim& claim) {
  if (!self_)
    self_ = std::make_shared<schema_verifier*>(this);
  auto answer = std::make_shared<registry::response>();
  caf::behavior take{[weak = std::weak_ptr{self_}, claim, answer](caf::ok_atom) {
    if (auto alive = weak.lock()) {
      auto& self = **alive;
      self.validator_.learn(claim, *answer, self.context_.now_ms());
      for (auto& one : std::exchange(self.held_, {}))
        self.advance(std::move(one));
    }
  }};
  context_.environment.schemas->ask(
      registry::claim_request(context_.topic_name, claim),
      [answer, callback = actor_callback{context_.self, std::move(take)}](registry::response got) {
        *answer = std::move(got);
        callback.call(caf::ok_atom::value);
      });
}

void schema_verifier::resign(std::vector<append_request>& out) {
  for (auto& one : std::exchange(held_, {}))
    out.push_back(std::move(one.request));
}

} // namespace troupe
