// The commands that concern brokers, and what they mean for partitions (KIP-631, KIP-841).
//
//   registered, fenced  --has caught up, and says so-->  serves  --silent, dead, or asks for it-->  fenced
//   serves  --asks to stop-->  shutting down: leaderships go to others, and it follows on
//   shutting down  --all brokers know the new leaders-->  fenced: it leaves the in-sync sets and may stop
//
// A broker that registers again begins anew, whatever it was before: what it had not on disk is gone. See
// partition_change.hpp for what becomes of partitions.
#pragma once

#include "runtime/metadata/controller/broker_liveness.hpp"
#include "runtime/metadata/controller/draft.hpp"
#include "runtime/metadata/controller/feature_control.hpp"

namespace troupe::metadata {

class broker_control : public subject_control {
public:
  broker_control(draft& into, const metadata_image& committed, broker_liveness& liveness,
                 const feature_control& features)
      : subject_control(into), committed_(committed), liveness_(liveness), features_(features) {}

  register_broker_reply decide(const register_broker& what);
  register_broker_reply decide(const register_unsynced_broker& what);
  broker_heartbeat_reply decide(const broker_heartbeat& what);
  fencing_reply decide(const fence_broker& what);
  fencing_reply decide(const unfence_broker& what);
  unregister_broker_reply decide(const unregister_broker& what);
  fencing_reply decide(const report_room& what);
  fencing_reply decide(const report_sickness& what);
  fencing_reply decide(const report_sick_directories& what);
  fencing_reply decide(const report_connections& what);

private:
  error check_registration(const register_broker& what) const;
  register_broker_reply admit(const register_broker& what, const std::function<bool(const topic&)>& lost_cache);
  void note_cold_start();
  fencing_reply change_fencing(node_id node, broker_epoch epoch, bool fenced);
  void fence(const broker& known);
  void unfence(const broker& known);
  void begin_shutdown(const broker& known);

  const metadata_image& committed_;
  broker_liveness& liveness_;
  const feature_control& features_;
};

} // namespace troupe::metadata
