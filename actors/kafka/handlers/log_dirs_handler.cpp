// DescribeLogDirs and AlterReplicaLogDirs (KIP-113).
#include "actors/kafka/handlers/controller_operation.hpp"
#include "actors/kafka/handlers/topic_lookup.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/directories/directory_board.hpp"
#include "runtime/directories/directory_paths.hpp"
#include "runtime/metadata/node_list.hpp"
#include "runtime/wire/alter_replica_log_dirs.hpp"
#include "runtime/wire/describe_log_dirs.hpp"

#include <filesystem>
#include <map>
#include <optional>

namespace troupe::kafka {

namespace {

std::vector<directory_board::summary> directories_of(const session_options& options) {
  if (options.directories)
    return options.directories->summaries();
  return {{options.data_directory, true, {}}};
}

directories::location location_of(const session_options& options, const topic_partition& name) {
  return options.directories ? options.directories->lock()->find(name) : directories::location{.home = 0};
}

class describe_log_dirs_operation final : public operation {
public:
  void start(const operation_context& context, const wire::describe_log_dirs_request& request) {
    directories_ = directories_of(*context.environment.options);
    includes_logs_ = request.include_logs;
    if (!request.include_set_aside)
      for (auto& one : directories_)
        one.condition.set_aside_bytes = 0;
    if (request.topics)
      for (auto& topic : *request.topics)
        for (auto partition : topic.partitions)
          ask(context, find_topic(context.view, topic.topic), partition);
    else
      context.view.image->for_each_topic([&](const metadata::topic& topic) {
        for (std::size_t i = 0; i < topic.partitions.size(); ++i)
          ask(context, {&topic}, static_cast<std::int32_t>(i));
      });
  }

  void on_reply(const operation_context& context, any_reply reply) override {
    reply.pass_to<partition_size_reply>(*this, context);
  }

  void on(const operation_context&, partition_size_reply& reply) {
    if (reply.tag.part >= parts_.size() || std::exchange(parts_[reply.tag.part].asked, 0) == 0)
      return;
    parts_[reply.tag.part].size_bytes = reply.size_bytes;
    parts_[reply.tag.part].log_end = reply.log_end;
    if (includes_logs_)
      parts_[reply.tag.part].log = std::move(reply);
    --waiting_;
  }

  // What is not here any more has no size, and is not listed.
  void on_view(const operation_context& context) override {
    for (auto& part : parts_) {
      if (part.asked == 0)
        continue;
      auto [actor, code] = find_replica_here(context.view, find_topic(context.view, part.topic), part.partition);
      if (code == errc::none && (*actor)->id() == part.asked)
        continue;
      part.asked = 0;
      --waiting_;
    }
  }

  bool done() const override { return waiting_ == 0; }

  void write(const wire::request_header& request, std::vector<char>& out) override {
    wire::describe_log_dirs_response response;
    for (const auto& one : directories_)
      response.results.push_back(describe(one));
    auto list = [&](std::size_t index, const sized_part& part, std::uint64_t size_bytes, std::int64_t lag) {
      if (index >= directories_.size() || !directories_[index].is_online)
        return;
      auto& topics = response.results[index].topics;
      if (topics.empty() || topics.back().name != part.topic)
        topics.push_back({part.topic, {}});
      topics.back().partitions.push_back(
          {part.partition, static_cast<std::int64_t>(size_bytes), lag, index != part.at.home});
      if (part.log && index == part.at.home)
        add_log(*part.log, topics.back().partitions.back());
    };
    for (auto& part : parts_) {
      if (!part.size_bytes)
        continue;
      list(part.at.home, part, *part.size_bytes, 0);
      if (part.at.is_moving())
        list(part.at.target, part, part.at.copied_bytes,
             std::max<std::int64_t>(part.log_end.value() - part.at.copied_end.value(), 0));
    }
    write_response(request, response, out);
  }

private:
  struct sized_part {
    std::string topic;
    std::int32_t partition;
    directories::location at;
    caf::actor_id asked = 0; ///< whose reply is due; 0: nobody's
    std::optional<std::uint64_t> size_bytes = {};
    offset log_end = {};
    std::optional<partition_size_reply> log = {};
  };

  static void add_log(const partition_size_reply& log,
                      wire::describe_log_dirs_response::describe_log_dirs_partition& to) {
    to.has_log = true;
    to.log_start_offset = log.log_start.value();
    to.log_end_offset = log.log_end.value();
    for (const auto& [epoch, start] : log.epochs)
      to.epochs.push_back({epoch.value(), start.value()});
  }

  static wire::describe_log_dirs_response::describe_log_dirs_result describe(const directory_board::summary& one) {
    wire::describe_log_dirs_response::describe_log_dirs_result directory;
    directory.log_dir = one.path;
    directory.is_cordoned = one.condition.is_cordoned;
    directory.set_aside_bytes = static_cast<std::int64_t>(one.condition.set_aside_bytes);
    std::error_code failed;
    if (!one.is_online)
      directory.error_code = wire::number(wire::error_code::kafka_storage_error);
    if (!one.responds())
      return directory;
    if (auto volume = std::filesystem::space(one.path, failed); !failed) {
      directory.total_bytes = static_cast<std::int64_t>(volume.capacity);
      directory.usable_bytes = static_cast<std::int64_t>(volume.available);
    }
    return directory;
  }

  void ask(const operation_context& context, const topic_match& match, std::int32_t partition) {
    auto [actor, code] = find_replica_here(context.view, match, partition);
    if (code != errc::none && code != errc::not_leader)
      return;
    sized_part part{match.topic->name, partition,
                    location_of(*context.environment.options, {match.topic->id, partition_id{partition}})};
    if (part.at.is_moving() || (!actor && part.at.is_assigned)) // it has no actor while it changes directories
      part.size_bytes = part.at.copied_bytes;
    if (actor) {
      ++waiting_;
      part.asked = (*actor)->id();
      caf::anon_send(admin_of(*actor),
                     partition_size_request{context.part(parts_.size()), context.environment.self, includes_logs_});
    }
    if (actor || part.size_bytes)
      parts_.push_back(std::move(part));
  }

  std::vector<directory_board::summary> directories_;
  std::vector<sized_part> parts_;
  std::size_t waiting_ = 0;
  bool includes_logs_ = false;
};

/// Responds once the catalog has the moves, so that a restart resumes them.
class alter_log_dirs_operation final : public operation {
public:
  void start(const operation_context& context, const wire::alter_replica_log_dirs_request& request) {
    directories_ = directories_of(*context.environment.options);
    for (auto& directory : request.dirs) {
      auto target = index_of(directory.path);
      for (auto& topic : directory.topics) {
        auto& answers = by_topic_[topic.name];
        answers.topic_name = topic.name;
        auto match = find_topic(context.view, topic.name);
        for (auto partition : topic.partitions)
          answers.partitions.push_back({partition, wire::number(move(context, target, match, partition))});
      }
    }
    wait_for_catalog(context);
  }

  void on_reply(const operation_context& context, any_reply reply) override {
    reply.pass_to<request_deadline>(*this, context);
  }
  void on(const operation_context& context, request_deadline&) { wait_for_catalog(context); }
  bool done() const override { return version_ == 0; }

  void write(const wire::request_header& request, std::vector<char>& out) override {
    wire::alter_replica_log_dirs_response response;
    for (auto& [name, answers] : by_topic_)
      response.results.push_back(std::move(answers));
    write_response(request, response, out);
  }

private:
  static constexpr auto check_interval = std::chrono::milliseconds{10};
  static constexpr int checks_max = 1'000;

  std::size_t index_of(const std::string& path) const {
    for (std::size_t i = 0; i < directories_.size(); ++i)
      if (directories::is_same_path(directories_[i].path, path))
        return i;
    return directories::nowhere;
  }

  wire::error_code move(const operation_context& context, std::size_t target, const topic_match& match,
                        std::int32_t partition) {
    if (target == directories::nowhere)
      return wire::error_code::log_dir_not_found;
    if (!directories_[target].is_online)
      return wire::error_code::kafka_storage_error;
    auto code = find_replica_here(context.view, match, partition).code;
    if (code != errc::none && code != errc::not_leader)
      return wire::to_error_code(code);
    const auto& options = *context.environment.options;
    const topic_partition name{match.topic->id, partition_id{partition}};
    auto is_replica = metadata::contains(context.view.image->find_partition(name)->replicas, options.self);
    auto home = location_of(options, name).home;
    if (is_replica && home != directories::nowhere && (home >= directories_.size() || !directories_[home].is_online))
      return wire::error_code::kafka_storage_error;
    if (directories_[target].condition.is_cordoned && !(is_replica && target == home)) // that cancels a move
      return wire::error_code::invalid_replica_assignment;
    if (directories_.size() > 1) { // as in Kafka, a replica that is assigned later starts there
      options.directories->request_move(name, target);
      version_ = options.directories->lock()->version();
    }
    return is_replica ? wire::error_code::none : wire::error_code::replica_not_available;
  }

  void wait_for_catalog(const operation_context& context) {
    if (version_ == 0)
      return;
    const auto& options = *context.environment.options;
    auto is_stored = options.directories->lock()->is_stored(version_);
    if (!is_stored && ++checks_ < checks_max)
      return context.wake_after(check_interval);
    for (auto& [name, answers] : by_topic_)
      for (const auto* topic = context.view.image->find_topic(name); auto& one : answers.partitions) {
        auto was_refused = topic && location_of(options, {topic->id, partition_id{one.partition_index}}).was_refused;
        if (one.error_code == 0 && (!is_stored || was_refused))
          one.error_code = wire::number(wire::error_code::kafka_storage_error);
      }
    version_ = 0;
  }

  std::vector<directory_board::summary> directories_;
  /// Each topic stands once, as in Kafka's responses.
  std::map<std::string, wire::alter_replica_log_dirs_response::alter_replica_log_dir_topic_result> by_topic_;
  std::uint64_t version_ = 0; ///< of the catalog that it waits for; 0: none
  int checks_ = 0;
};

} // namespace

result<operation_ptr> handle_describe_log_dirs(const operation_context& context, const wire::request_header& header,
                                               const bytes& body) {
  return begin<describe_log_dirs_operation, wire::describe_log_dirs_request>(context, header, body);
}

result<operation_ptr> handle_alter_replica_log_dirs(const operation_context& context,
                                                    const wire::request_header& header, const bytes& body) {
  return begin<alter_log_dirs_operation, wire::alter_replica_log_dirs_request>(context, header, body);
}

} // namespace troupe::kafka
