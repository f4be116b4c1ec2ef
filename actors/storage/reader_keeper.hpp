// Stands in front of the reader for everybody who reads: passes orders on, and when the reader dies starts another one
// and hands it what was not done yet. The order that the reader died of is answered with an error, not tried again.
// With several readers, each partition belongs to one, which keeps its orders in sequence and knows where they ended.
#pragma once

#include "actors/storage/reader.hpp"
#include "actors/supervision/supervisor.hpp"

#include <deque>
#include <functional>
#include <variant>
#include <vector>

namespace troupe {

/// Makes a reader that sends order_done to its keeper after each order, and ends with it.
using make_reader = std::function<reader_actor(reader_keeper_actor keeper)>;

class reader_keeper_state {
public:
  static inline const char* name = "reader_keeper";

  using task = std::variant<read_order, search_order, stamp_order, check_order>;

  explicit reader_keeper_state(reader_keeper_actor::pointer self) : self_(self) {}

  void start(make_reader make, supervision_log_ptr supervision, std::size_t readers = 1);
  void take(task order);
  void forget(const partitions_forgotten& message);
  void done();
  void on_down(const caf::down_msg& down) { supervisor_.on_down(down); }

private:
  struct slot {
    bool is_started = false;
    reader_actor worker;   ///< null while it is dead
    std::deque<task> open; ///< what the worker was given, or will be, in order
  };

  slot& started_slot(std::size_t index);
  caf::actor employ(slot& place);
  void on_failure(slot& place);
  void hand_out(const slot& place, const task& order);
  void give_up(task& order);

  reader_keeper_actor::pointer self_;
  make_reader make_;
  std::vector<slot> slots_;
  supervision::supervisor supervisor_{self_, name};
};

reader_keeper_actor::behavior_type reader_keeper(reader_keeper_actor::stateful_pointer<reader_keeper_state> self,
                                                 make_reader make, supervision_log_ptr supervision);

/// A reader_keeper with up to `readers` readers. All but the first start with their first order.
reader_keeper_actor::behavior_type reader_pool(reader_keeper_actor::stateful_pointer<reader_keeper_state> self,
                                               make_reader make, supervision_log_ptr supervision, std::size_t readers);

/// Divides a node's cache and open files among its readers: changes `options` to one reader's, and returns their
/// number.
std::size_t divide_among_readers(storage::segment_reader_options& options);

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::make_reader)
