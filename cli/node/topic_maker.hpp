// Makes the topics that a file describes, as a client of the cluster.
#pragma once

#include "cli/common/session.hpp"
#include "config/cluster_options.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace troupe::command {

/// What became of a topic: a sentence.
struct topic_news {
  std::string text;
  bool was_there = false;
};

class topic_maker {
public:
  /// `brokers`: so many are expected. Replicas are spread over the racks of those that are there.
  topic_maker(std::vector<config::topic_entry> topics, std::size_t brokers)
      : topics_(std::move(topics)), brokers_(brokers) {}

  /// Makes what can be made now. Those behind a topic that has to wait, for brokers say, wait with it.
  std::vector<topic_news> make(admin_client& client);
  /// How many are still to be made.
  std::size_t left() const noexcept { return topics_.size(); }
  /// Whether there was one that no further attempt will make.
  bool was_refused() const noexcept { return refused_; }

private:
  bool forget_those_there(admin_client& client, std::vector<topic_news>& news);
  bool awaits_brokers(admin_client& client);

  std::vector<config::topic_entry> topics_;
  std::size_t brokers_;
  std::size_t most_brokers_ = 0; ///< that were there so far
  std::chrono::steady_clock::time_point awaits_until_;
  bool has_looked_ = false;
  std::string last_reason_; ///< why a topic has to wait
  bool refused_ = false;
};

/// Makes them on a thread of its own, through the node at `server`, and logs what became of them. For processes that
/// end without waiting for it.
void make_topics_beside(const config::address& server, topic_maker maker);

} // namespace troupe::command
