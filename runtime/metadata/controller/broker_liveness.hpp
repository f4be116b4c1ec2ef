// What the controller knows of brokers beyond the metadata, and what follows from it.
//
// Whether a broker that is silent is fenced, and whether one that is back is unfenced. Fencing moves leaders and
// shrinks ISRs, which adds load. So it waits where it would not help, and a broker that keeps dropping out stays out
// longer.
#pragma once

#include "runtime/metadata/controller/controller_config.hpp"
#include "runtime/metadata/controller/network_watch.hpp"

namespace troupe::metadata {

/// Whether a broker other than `known` is in service. The last one leads on, as well as it can.
bool others_serve(const metadata_image& image, const broker& known, bool with_room = false);

class broker_liveness {
public:
  explicit broker_liveness(const controller_config& config)
      : sessions_(config.session_timeout_ms, config.session_timeout_max_ms), network_(config.self) {}

  broker_watch& sessions() { return sessions_; }
  network_watch& network() { return network_; }

  void restore(const metadata_image& committed);
  void replay(const record& committed, metadata_version version);

  /// The unfenced brokers whose session has expired.
  std::vector<silent_broker> silent_brokers(const metadata_image& image, const controller_config& config,
                                            std::int64_t now_ms) const;
  /// Whether a broker that is back stays fenced for now.
  bool is_held_back(const metadata_image& image, const controller_config& config, const broker& known,
                    std::int64_t now_ms) const;
  /// Its registration is committed, and the broker has that.
  bool is_caught_up(const metadata_image& committed, const broker& known, metadata_version version) const;
  bool everybody_knows_shutdown(const metadata_image& image, const controller_config& config, const broker& known,
                                std::int64_t now_ms);

private:
  struct shutdown {
    metadata_version since;
    std::int64_t waits_until_ms = 0; ///< for others to know of it; 0: its broker has not asked since
  };

  silence_verdict judge_silence(const metadata_image& image, const controller_config& config, const broker& known,
                                std::int64_t now_ms) const;

  broker_watch sessions_;
  network_watch network_;
  /// Of brokers in the image: the version at which they registered, and at which they began to shut down.
  std::map<node_id, metadata_version> registered_at_;
  std::map<node_id, shutdown> shutdowns_;
};

} // namespace troupe::metadata
