// A consumer of a cluster that is whole: waits at the ends of all partitions, and reads what comes at once. How far it
// lags behind is for the liveness checker.
#pragma once

#include "runtime/wire/fetch.hpp"
#include "tests/simulation/cluster/client.hpp"

#include <map>
#include <string>
#include <vector>

namespace troupe::simulation::cluster {

class tail_reader final : public client {
public:
  tail_reader(const world_parts& world, std::uint64_t seed);

  /// It has read all that is there.
  bool is_done() const override;
  std::string status() const override;

private:
  struct tail {
    std::int64_t position = 0;
    bool is_answered = false; ///< by a leader, who has said where the end is
  };
  struct question {
    place where;
    std::int64_t from = 0;
    std::int32_t epoch = -1;
    snapshot before;
  };

  void on_answer(int node, const answer& from) override;
  void on_lost(int node) override;
  void act() override;

  void fetch(int node);
  void take(const question& asked, const wire::fetch_response::partition_data& part);
  void refused(const question& asked, std::int16_t code);
  /// As far as anybody was told.
  std::int64_t end_of(const place& where) const;
  bool is_behind(const place& where, const tail& of) const { return !of.is_answered || of.position < end_of(where); }

  std::map<place, tail> tails_;
  std::map<request_name, std::vector<question>> questions_;
};

} // namespace troupe::simulation::cluster
