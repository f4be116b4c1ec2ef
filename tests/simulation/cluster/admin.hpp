// Makes the topics, then moves replicas about, asks for elections, and takes voters out of the quorum and back, by any
// broker.
#pragma once

#include "runtime/wire/create_topics.hpp"
#include "runtime/wire/delete_topics.hpp"
#include "tests/simulation/cluster/client.hpp"

#include <optional>

namespace troupe::simulation::cluster {

class admin final : public client {
public:
  admin(const world_parts& world, std::uint64_t seed);

  bool is_done() const override { return !unsettled() && !voter_out_ && !waits_for_answers(); }
  std::string status() const override;

private:
  void on_answer(int node, const answer& from) override;
  void on_lost(int) override {}
  void act() override;

  topic_facts* unsettled() const;
  void create(topic_facts& topic, wire_client& by);
  void on_created(int node, const wire::create_topics_response& said);
  void change_topics(wire_client& by);
  void remove(const topic_facts& topic, wire_client& by);
  void on_removed(const wire::delete_topics_response& said);
  void on_listed(const wire::metadata_response& said);
  void reassign(wire_client& by);
  void move_between_directories(wire_client& by, int node);
  void elect(wire_client& by);
  bool may_remove_a_voter() const;
  void remove_a_voter(wire_client& by);
  void add_the_voter(wire_client& by);

  /// Sends the request, and in some runs its opposite right behind it.
  template <class Request>
  void send_and_revoke(wire_client& by, const Request& request, const Request& opposite);

  std::optional<std::int32_t> voter_out_; ///< was removed, or perhaps
  std::int64_t voter_back_at_ms_ = 0;
  int slow_node_ = -1; ///< a creation timed out there, so the retry goes to another node
  std::int64_t slow_until_ms_ = 0;
};

} // namespace troupe::simulation::cluster
