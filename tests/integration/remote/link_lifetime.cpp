#define CAF_SUITE link_lifetime
#include "caf/test/unit_test.hpp"

#include "tests/integration/remote/relay.hpp"

#include "actors/remote/link.hpp"

#include <filesystem>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

struct fixture {
  caf::actor open_link() {
    remote::link_settings settings;
    settings.server = server;
    settings.owner = caf::actor_cast<caf::actor>(self);
    return caf::actor_cast<caf::actor>(remote::open_link(system, settings));
  }

  net::address server{"127.0.0.1", test::free_port()};
  caf::actor_system_config config;
  caf::actor_system system{config};
  caf::scoped_actor self{system};
};

std::ptrdiff_t open_descriptors() { return std::distance(std::filesystem::directory_iterator{"/proc/self/fd"}, {}); }

} // namespace

// A message that stayed in the mailbox, such as the link's own timer, would keep the link in memory.
CAF_TEST(a link that has ended rejects messages) {
  fixture f;
  auto link = f.open_link();
  f.self->wait_for(link);

  f.self->request(link, 5s, remote::link_leave{})
      .receive([] { CAF_FAIL("the link has responded"); },
               [](const caf::error& error) { CAF_CHECK_EQUAL(error, caf::sec::request_receiver_down); });
}

CAF_TEST(a link that ends as soon as it connects closes its socket) {
  auto before = open_descriptors();
  {
    fixture f;
    test::relay listener{f.server.port, test::free_port()};
    caf::anon_send(f.open_link(), remote::link_close{});
    f.self->receive([](const remote::link_trouble& trouble) { CAF_CHECK(trouble.why.ends_with("no longer needed")); },
                    caf::after(20s) >> [] { CAF_FAIL("the link has not ended"); });
  }
  CAF_CHECK_EQUAL(open_descriptors(), before);
}
