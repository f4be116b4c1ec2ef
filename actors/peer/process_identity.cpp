#include "actors/peer/process_identity.hpp"

#include "runtime/base/random.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <unistd.h>

namespace troupe::peer {

namespace {

/// CAF 0.17 has no option for the id. It initializes its modules in the order of their slots before it spawns any
/// actor, so a module in the last, unused slot can replace the id that the middleman has set.
class identity_module final : public caf::actor_system::module {
public:
  explicit identity_module(caf::actor_system& system) : system_(system) {}

  void init(caf::actor_system_config&) override {
    random_source random{system_seed()};
    caf::node_id::default_data::host_id_type host;
    for (auto& byte : host)
      byte = static_cast<std::uint8_t>(random.next());
    const_cast<caf::node_id&>(system_.node()) = caf::make_node_id(static_cast<std::uint32_t>(::getpid()), host);
  }
  void start() override {}
  void stop() override {}
  id_t id() const override { return network_manager; }
  void* subtype_ptr() override { return this; }

private:
  caf::actor_system& system_;
};

} // namespace

void use_random_identity(caf::actor_system_config& config) {
  config.module_factories.emplace_back([](caf::actor_system& system) { return new identity_module{system}; });
}

} // namespace troupe::peer
