#define CAF_SUITE link_lifetime
#include "caf/test/unit_test.hpp"

#include "tests/integration/remote/relay.hpp"

#include "actors/remote/link.hpp"

#include <caf/io/middleman.hpp>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

struct networked_config : caf::actor_system_config {
  networked_config() { load<caf::io::middleman>(); }
};

} // namespace

// A message that stayed in the mailbox, such as the link's own timer, would keep the link in memory.
CAF_TEST(a link that has ended rejects messages) {
  networked_config config;
  caf::actor_system system{config};
  caf::scoped_actor self{system};
  remote::link_settings settings;
  settings.server = {"127.0.0.1", test::free_port()};
  settings.owner = caf::actor_cast<caf::actor>(self);
  auto link = caf::actor_cast<caf::actor>(remote::open_link(system, settings));
  self->wait_for(link);

  self->request(link, 5s, remote::link_tick{})
      .receive([] { CAF_FAIL("the link has responded"); },
               [](const caf::error& error) { CAF_CHECK_EQUAL(error, caf::sec::request_receiver_down); });
}
