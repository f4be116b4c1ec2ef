#include "tests/simulation/cluster/janitor.hpp"

#include "runtime/wire/error_code.hpp"

#include <algorithm>

namespace troupe::simulation::cluster {

using wire::error_code;

namespace {

constexpr std::int32_t deletion_timeout_ms = 5'000;
/// A request without a response may wait in a paused node, and then for its commit.
constexpr std::int64_t late_deletion_max_ms = 30'000;

} // namespace

void janitor::act() {
  if (must_retry_ && !waits_for_answers()) {
    if (auto* by = link_to(0))
      send(*by);
    return;
  }
  auto places = world_.known.live_places();
  if (finishing_ || waits_for_answers() || places.empty() || !random_.one_in(30))
    return;
  where_ = places[random_.below(places.size())];
  auto to = route_to(where_);
  if (to.node < 0 || !link_to(to.node)) {
    routes_are_stale();
    return;
  }
  epoch_ = to.epoch;
  // As far as the partition was committed, now or some time ago; or less, also within a batch.
  auto committed = shown_by_leader(where_, epoch_).high_watermark;
  before_ = random_.one_in(3) ? -1 : committed;
  if (before_ > 0 && random_.one_in(2))
    before_ -=
        static_cast<std::int64_t>(random_.below(std::min<std::uint64_t>(20, static_cast<std::uint64_t>(before_))));
  if (world_.drawn.standalone) {
    then_ = told_up_to(where_, epoch_);
    must_retry_ = true;
    if (random_.one_in(2))
      before_ = then_.log_start
                + static_cast<std::int64_t>(random_.below(
                    static_cast<std::uint64_t>(std::max(committed, then_.log_start) - then_.log_start) + 1));
    if (random_.one_in(12))
      before_ = committed + 1'000'000;
  }
  world_.known.facts(where_).is_deleted_from = true;
  deletion_ = before_ < 0 ? world_.records.deleting(world_.drawn.name, where_, INT64_MAX, late_deletion_max_ms)
                          : world_.records.deleting(world_.drawn.name, where_, before_, 0);
  send(*link_to(to.node));
}

void janitor::send(wire_client& by) {
  note("deletes " + where_.to_string() + " before " + std::to_string(before_));
  wire::delete_records_request request;
  request.topics.push_back({where_.topic, {{where_.partition, before_}}});
  request.timeout_ms = deletion_timeout_ms;
  by.send(request);
}

void janitor::on_answer(int node, const answer& from) {
  auto said = link_to(node)->open<wire::delete_records_response>(from);
  must_retry_ = false;
  if (!said || !world_.known.is_live(where_.topic))
    return;
  if (said->topics.size() != 1 || said->topics[0].partitions.size() != 1) {
    wrong("an answer has other partitions than the request");
    return;
  }
  auto& part = said->topics[0].partitions[0];
  auto code = static_cast<error_code>(part.error_code);
  note(where_.to_string() + ": " + wire::name(code) + ", low watermark " + std::to_string(part.low_watermark));
  if (code == error_code::none) {
    // It was asked without an epoch: who answered may be a newer leader than all that were heard of.
    world_.checks.on(records_deleted{where_, before_, part.low_watermark, then_});
    if (before_ < 0)
      world_.records.deleted(deletion_, part.low_watermark);
    world_.records.confirm_deletion(deletion_);
    world_.told.note_deleted(where_, epoch_, part.low_watermark);
    return;
  }
  routes_are_stale();
  // A new leader may not know yet how far an earlier one had shown the partition to be committed.
  auto may_be_beyond = !world_.drawn.standalone || before_ > then_.high_watermark;
  if (code == error_code::offset_out_of_range ? !may_be_beyond : !wire::is_retriable(code))
    wrong("deletion: " + where_.to_string() + " before " + std::to_string(before_)
          + " is refused: " + wire::name(code));
}

} // namespace troupe::simulation::cluster
