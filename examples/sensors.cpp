// A producer actor and a consumer actor, each as a struct and as a CAF actor:  sensors up sensors.toml
#include <troupe/actor_handler.hpp>
#include <troupe/troupe.hpp>

using namespace std::chrono_literals;

struct sensor {
  static void start(troupe::context& context) {
    context.every(1s, [](troupe::context& turn) { turn.send("readings", "kitchen", 21); });
  }
};

struct display {
  void operator()(const troupe::message& reading, troupe::context& context) const {
    context.store<std::string, int>("latest").put(reading.key(), reading.value<int>());
  }
};

struct sensor_state {
  caf::actor turns; // a message to it comes back with a context
};

caf::behavior caf_sensor(caf::stateful_actor<sensor_state>* self) {
  return {
      [self](const troupe::started& start, troupe::context& /*context*/) {
        self->state.turns = start.turns;
        self->send(self->state.turns, caf::tick_atom_v);
      },
      [self](caf::tick_atom tick, troupe::context& context) {
        context.send("readings", "cellar", 12);
        self->delayed_send(self->state.turns, 1s, tick);
      },
  };
}

caf::behavior caf_display(caf::event_based_actor* /*self*/) {
  return {[](const troupe::message& reading, troupe::context& context) {
    context.store<std::string, int>("latest").put(reading.key(), reading.value<int>());
  }};
}

int main(int argc, char** argv) {
  return troupe::application{}
      .add<sensor>("sensor")
      .add<display>("display")
      .add("caf_sensor", troupe::actor_handler(caf_sensor))
      .add("caf_display", troupe::actor_handler(caf_display))
      .run(argc, argv);
}
