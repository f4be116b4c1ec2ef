#include "cli/node/topic_maker.hpp"

#include "cli/common/outcome.hpp"
#include "runtime/wire/create_topics.hpp"

#include <algorithm>
#include <chrono>
#include <thread>

#include <spdlog/spdlog.h>

namespace troupe::command {

namespace {

constexpr std::int64_t creation_timeout_ms = 10'000;
constexpr auto pause_between_attempts = std::chrono::seconds{1};
/// For one more broker that the topics could do without.
constexpr auto brokers_awaited_for = std::chrono::seconds{10};

wire::create_topics_request request_for(const config::topic_entry& entry) {
  wire::create_topics_request request;
  request.timeout_ms = static_cast<std::int32_t>(creation_timeout_ms);
  auto& topic = request.topics.emplace_back();
  topic.name = entry.name;
  topic.num_partitions = entry.partitions == 0 ? -1 : entry.partitions;
  topic.replication_factor = static_cast<std::int16_t>(entry.replication_factor == 0 ? -1 : entry.replication_factor);
  for (auto& [name, value] : entry.options)
    topic.configs.push_back({name, value});
  return request;
}

/// What may be otherwise in a moment: brokers that are still on their way, a controller that has just changed.
bool may_pass(wire::error_code code) {
  using enum wire::error_code;
  switch (code) {
  case invalid_replication_factor:
  case not_controller:
  case request_timed_out:
  case broker_not_available:
  case unknown_server_error:
    return true;
  default:
    return false;
  }
}

} // namespace

/// What is there waits for nobody, and is not made again if somebody deletes it now. False: nobody says.
bool topic_maker::forget_those_there(admin_client& client, std::vector<topic_news>& news) {
  auto there = client.list_topics();
  if (!there) {
    auto why = sentence_of(there.error());
    if (why != last_reason_)
      news.push_back({"topics: " + why + "; retrying the topic listing"});
    last_reason_ = why;
    return false;
  }
  std::erase_if(topics_, [&](const config::topic_entry& one) {
    auto is_there = std::any_of(there->begin(), there->end(), [&](auto& topic) { return topic.name == one.name; });
    if (is_there)
      news.push_back({"topic " + one.name + ": is there already", true});
    return is_there;
  });
  return true;
}

bool topic_maker::awaits_brokers(admin_client& client) {
  auto there = client.live_brokers();
  auto count = there ? there->size() : 0;
  auto now = std::chrono::steady_clock::now();
  if (count > most_brokers_) {
    most_brokers_ = count;
    awaits_until_ = now + brokers_awaited_for;
  }
  return count < brokers_ && now < awaits_until_;
}

std::vector<topic_news> topic_maker::make(admin_client& client) {
  std::vector<topic_news> news;
  if (!topics_.empty() && !has_looked_)
    has_looked_ = forget_those_there(client, news);
  if (!topics_.empty() && (!has_looked_ || awaits_brokers(client)))
    return news;
  while (!topics_.empty()) {
    auto& topic = topics_.front();
    auto answer = client.call_any<wire::create_topics_response>(request_for(topic));
    auto code = answer && answer->topics.size() == 1 ? static_cast<wire::error_code>(answer->topics[0].error_code)
                                                     : wire::error_code::unknown_server_error;
    auto was_there = code == wire::error_code::topic_already_exists;
    if (code == wire::error_code::none || was_there) {
      news.push_back({"topic " + topic.name + (was_there ? ": is there already" : ": made"), was_there});
    } else {
      auto why = answer && !answer->topics.empty()
                     ? kafka_error_text(answer->topics[0].error_code, answer->topics[0].error_message)
                 : answer ? "no response"
                          : sentence_of(answer.error());
      auto is_final = !may_pass(code);
      if (is_final || why != last_reason_)
        news.push_back({"topic " + topic.name + ": " + why + (is_final ? "" : "; retrying until it can be created")});
      last_reason_ = why;
      if (!is_final)
        break;
      refused_ = true;
    }
    topics_.erase(topics_.begin());
  }
  return news;
}

void make_topics_beside(const config::address& server, topic_maker maker) {
  std::thread{[server, maker = std::move(maker)]() mutable {
    auto connected = session::open({{to_string(server)}});
    while (connected) {
      for (auto& one : maker.make((*connected)->admin()))
        if (!one.was_there)
          spdlog::info("node: {}", one.text);
      if (maker.left() == 0)
        return;
      std::this_thread::sleep_for(pause_between_attempts);
    }
  }}.detach();
}

} // namespace troupe::command
