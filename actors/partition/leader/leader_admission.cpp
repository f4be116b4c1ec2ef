// The way of an append through a leader. Each stage passes the request on, refuses it, or holds it; a held request
// enters the pipeline again through admit().
#include "actors/partition/leader/leader_role.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace troupe {

void leader_role::admit(append_request& request, admission_stage from) {
  switch (from) {
  case admission_stage::features:
    if (features_.any(&partition_feature::takes_append, request))
      return;
    [[fallthrough]];
  case admission_stage::replicas:
    if (acks_of(request) == replication::required_acks::all && (core_.may_admit_soon() || !held_.empty())) {
      held_.push_back(std::move(request));
      append_held(); // in the order in which they came
      return;
    }
    [[fallthrough]];
  case admission_stage::transaction:
    if (!verifier_.admit(request))
      return;
  }
  if (auto outcome = appends_.append(request); outcome.appended)
    on_appended();
  else
    carry_out(outcome.effects);
}

/// After whatever may have changed who is in sync.
void leader_role::append_held() {
  if (core_.may_admit_soon())
    return;
  for (auto& request : std::exchange(held_, {}))
    admit(request, admission_stage::replicas);
}

void leader_role::on_verified(const transaction_reply& reply) {
  verifier_.on_reply(reply, [this](append_request& request) { admit(request, admission_stage::transaction); });
}

void leader_role::fence_coordinator() {
  std::vector<append_request> waiting;
  verifier_.resign(waiting);
  std::ranges::move(std::exchange(held_, {}), std::back_inserter(waiting));
  for (auto& request : waiting)
    if (request.from_coordinator && !marker_in(request))
      appends_.refuse_unverified(request, {errc::not_coordinator, {}});
    else
      admit(request, admission_stage::replicas);
}

} // namespace troupe
