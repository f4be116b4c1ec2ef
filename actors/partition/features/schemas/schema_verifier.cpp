#include "actors/partition/features/schemas/schema_verifier.hpp"

#include "actors/partition/leader/leader_role.hpp"
#include "actors/scheduler/actor_callback.hpp"

#include <algorithm>

namespace troupe {

bool schema_verifier::takes_append(append_request& request) {
  // A marker that overtakes a held batch makes the transaction verifier refuse that.
  if (request.from_coordinator || (!is_wanted(context_) && held_.empty()))
    return false;
  if (held_.empty())
    validator_.trim();
  auto view = record::batch_view::parse(request.batch.view());
  auto producer = view ? view->producer_id() : no_producer_id;
  held_append one{std::move(request), validator_.next_arrival(), producer};
  if (!passes(one))
    return true;
  request = std::move(one.request);
  return false;
}

bool schema_verifier::passes(held_append& one) {
  auto precedes = [&](const held_append& other) {
    return other.request.reply_to == one.request.reply_to
           || (one.producer != no_producer_id && other.producer == one.producer);
  };
  if (std::ranges::any_of(held_, precedes)) {
    held_.push_back(std::move(one));
    return false;
  }
  auto& appends = parts_.leader->appends();
  if (!context_.environment.schemas) {
    appends.refuse_unverified(one.request,
                              {errc::invalid_record, "the topic requires schema validation, but broker "
                                                         + std::to_string(context_.environment.self.value())
                                                         + " has no schema_registry_listener"});
    return false;
  }
  auto verdict = validator_.check(context_.options, one.request.batch.view(), one.arrival, context_.now_ms());
  for (const auto& claim : verdict.to_ask)
    ask(claim);
  if (verdict.must_wait) {
    held_.push_back(std::move(one));
    return false;
  }
  if (verdict.refusal == errc::none) {
    one.request.warrant = verdict.warrant;
    return true;
  }
  std::vector<refused_record> records;
  for (auto& [index, reason] : verdict.records)
    records.push_back({index, std::move(reason)});
  appends.refuse_unverified(one.request, verdict.refusal, std::move(records));
  return false;
}

void schema_verifier::ask(const registry::schema_claim& claim) {
  if (!self_)
    self_ = std::make_shared<schema_verifier*>(this);
  auto answer = std::make_shared<registry::response>();
  caf::behavior take{[weak = std::weak_ptr{self_}, claim, answer](caf::ok_atom) {
    if (auto alive = weak.lock())
      (*alive)->on_answer(claim, *answer);
  }};
  context_.environment.schemas->ask(
      registry::claim_request(context_.topic_name, claim),
      [answer, callback = actor_callback{context_.self, std::move(take)}](registry::response got) {
        *answer = std::move(got);
        callback.call(caf::ok_atom::value);
      });
}

void schema_verifier::on_answer(const registry::schema_claim& claim, const registry::response& answer) {
  validator_.learn(claim, answer, context_.now_ms());
  for (auto& one : std::exchange(held_, {}))
    if (passes(one))
      parts_.leader->admit(one.request, admission_stage::replicas);
}

void schema_verifier::resign(std::vector<append_request>& held) {
  for (auto& one : std::exchange(held_, {}))
    held.push_back(std::move(one.request));
  validator_ = {};
  self_.reset();
}

} // namespace troupe
