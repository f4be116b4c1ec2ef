// The chain of generations by which one copy of a cluster owns the object store. See docs/design/tiering.md.
#include "runtime/metadata/controller/tier_control.hpp"
#include "runtime/metadata/deleted_names.hpp"
#include "runtime/metadata/topic_name.hpp"

namespace troupe::metadata {

namespace {

constexpr std::uint64_t attached_generation_max = INT64_MAX / 2;

void begin_generation(store_ownership& own, std::uint64_t generation, writer_token writer) {
  own.generation = generation;
  own.claimants = {writer};
  own.is_confirmed = false;
}

// An unconfirmed generation stays, so that restarts without the store cannot overtake another copy.
store_ownership after_cold_start(const metadata_image& image) {
  auto own = image.store_ownership();
  const auto writer = image.store_writer();
  if (own.is_confirmed)
    begin_generation(own, own.generation + 1, writer);
  else
    own.claimants.push_back(writer);
  if (own.claimants.size() > store_ownership::claimants_max)
    own.claimants.erase(own.claimants.begin());
  own.status = own.is_detached() ? store_status::detached : store_status::starting;
  // While an earlier wait is unfinished, its time stays. The brokers bound the waits in a row by it.
  if (own.owned_since == timestamp_ms{0})
    own.owned_since = no_timestamp;
  return own;
}

store_ownership in_doubt(store_ownership own, bool was_running, std::string doubt) {
  own.status = was_running && own.status == store_status::owner ? store_status::displaced : store_status::detached;
  own.doubt = std::move(doubt);
  return own;
}

// The controller judges, because a broker with older metadata would take this cluster's newer objects for foreign.
store_ownership after_store_report(const metadata_image& image, const report_store& what) {
  auto own = image.store_ownership();
  if (own.is_detached())
    return own;
  for (const auto& claim : what.claims)
    if (own.is_contested_by(claim))
      return in_doubt(own, true, "writer " + std::to_string(claim.writer.value()) + " has used it more recently");
  for (const auto& head : what.heads)
    if (const auto* state = image.find_partition({head.topic, head.partition});
        state && state->leader_epoch == head.leader_epoch && state->tier->sequence == head.sequence)
      return in_doubt(own, state->tier->history.is_checked(),
                      "it has another history of topic " + image.find_topic(head.topic)->name);
  if (std::ranges::count(what.claims, store_claim{own.generation, image.store_writer()}) > 0) {
    own.is_confirmed = true;
    own.status = store_status::owner;
    if (own.owned_since == no_timestamp || what.listed_at == timestamp_ms{0})
      own.owned_since = what.listed_at;
  }
  if (what.used_generation == own.generation && (own.is_confirmed || own.generation == 0))
    begin_generation(own, own.generation + 1, image.store_writer());
  return own;
}

} // namespace

void tier_control::draw_store_writer() {
  add({store_writer_record{writer_token{static_cast<std::uint32_t>(1 + into().random().below(UINT32_MAX))}}});
  if (image().store_ownership().generation > 0)
    add({store_ownership_record{after_cold_start(image())}});
}

fencing_reply tier_control::decide(const report_store& what) {
  if (image().store_writer() == writer_token{0})
    draw_store_writer();
  if (auto next = after_store_report(image(), what); next != image().store_ownership()) {
    if (next.status == store_status::detached) // it serves until it is attached, so its producers are fenced now
      skip_epochs(transaction_topic_name);
    add({store_ownership_record{std::move(next)}});
  }
  return {};
}

fencing_reply tier_control::decide(const attach_store& what) {
  if (what.highest_generation > attached_generation_max)
    return {{errc::invalid_request, "the generation is out of range"}};
  auto own = image().store_ownership();
  if (!own.is_detached())
    return {};
  if (own.status == store_status::detached) // a cluster that has kept running knows all the epochs that its clients do
    skip_epochs();
  own.generation = std::max(own.generation, what.highest_generation);
  begin_generation(own, own.veto() + 1, image().store_writer());
  own.status = store_status::starting;
  own.doubt.clear();
  add({store_ownership_record{std::move(own)}});
  return {};
}

fencing_reply tier_control::decide(const abandon_histories& what) {
  for (auto writer : what.writers) {
    const auto name = std::to_string(writer.value());
    const auto known = image().deleted_names().find(abandon_histories::kind);
    const auto is_new = known == image().deleted_names().end()
                        || (known->second->size() < deleted_names_max && std::ranges::count(*known->second, name) == 0);
    if (is_new && writer != image().store_writer())
      add({deleted_name_record{abandon_histories::kind, name}});
  }
  return decide(what.attach);
}

} // namespace troupe::metadata
