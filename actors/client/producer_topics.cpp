#include "actors/client/producer_topics.hpp"

#include "actors/interface/controller_messages.hpp"
#include "runtime/metadata/topic_name.hpp"

#include <spdlog/spdlog.h>

namespace troupe::client {

namespace {

constexpr std::int64_t create_topics_every_ms = 1'000;
constexpr auto unreported_leader = ~caf::actor_id{0};

} // namespace

producer_topics::producer_topics(const producer_options& options, producer_core& core)
    : options_(options), core_(core) {
  if (!options.topic.empty()) {
    indexes_[options.topic] = 0;
    new_names_ = topic_scope::only(options.topic);
  }
  report_missing(0);
}

result<topic_index> producer_topics::index_of(const std::string& name, std::int64_t now_ms) {
  if (name.empty() && !options_.topic.empty())
    return 0;
  if (auto known = indexes_.find(name); known != indexes_.end())
    return known->second;
  if (auto wrong = metadata::check_topic_name(name); wrong.code != errc::none)
    return std::unexpected{wrong};
  if (indexes_.size() >= topics_max)
    return fail(errc::invalid_argument, "a producer writes to at most " + std::to_string(topics_max) + " topics");
  auto index = indexes_[name] = core_.add_topic(name);
  topics_.emplace_back();
  new_names_.names->insert(name);
  refresh(index, now_ms);
  return index;
}

void producer_topics::on_view(view_ptr view, std::int64_t now_ms) {
  view_ = std::move(view);
  for (auto& [name, index] : indexes_)
    refresh(index, now_ms);
}

void producer_topics::refresh(topic_index index, std::int64_t now_ms) {
  auto& known = topics_[index];
  auto* topic = view_->image->find_topic(core_.topic_name(index));
  if (topic && std::exchange(known.id, topic->id) != topic->id)
    core_.topic_changed(index);
  const auto count = topic ? static_cast<std::int32_t>(topic->partitions.size()) : core_.partition_count(index);
  known.leaders.resize(static_cast<std::size_t>(count), unreported_leader);
  for (std::size_t i = 0; i < known.leaders.size(); ++i) {
    const partition_id partition{static_cast<std::int32_t>(i)};
    auto* actor = topic ? leader(index, partition) : nullptr;
    auto now = actor ? (*actor)->id() : caf::actor_id{0};
    if (std::exchange(known.leaders[i], now) != now)
      core_.leader_changed(partition, actor != nullptr, index);
  }
  if (!topic)
    return report_missing(index);
  core_.topic_found(count, now_ms, index); // this partitions the waiting records, so it must know the leaders
  missing_.erase(index);
}

void producer_topics::report_missing(topic_index index) {
  const auto is_looked_up = !view_->covers(topic_scope::only(core_.topic_name(index)));
  core_.set_looked_up(index, is_looked_up);
  if (view_->image->version().value() == 0 || is_looked_up)
    return core_.topic_missing({errc::timed_out, "no broker responded within max_block_ms"}, index);
  core_.topic_missing({errc::unknown_topic_or_partition,
                       "there is no topic '" + core_.topic_name(index) + "'" + topics_[index].creation_error},
                      index);
  if (options_.allow_auto_create_topics && missing_.insert(index).second)
    create_at_ms_ = INT64_MIN;
}

std::optional<std::int64_t> producer_topics::creation_due_ms() const {
  return missing_.empty() ? std::nullopt : std::optional{create_at_ms_};
}

// A topic that messages have named is not created again after its deletion unless records wait for it.
std::optional<metadata::create_topics> producer_topics::take_creation(std::int64_t now_ms) {
  if (missing_.empty() || now_ms < create_at_ms_)
    return std::nullopt;
  create_at_ms_ = now_ms + create_topics_every_ms;
  metadata::create_topics wanted;
  for (auto index : missing_)
    if (index == 0 || core_.has_records_for(index))
      wanted.topics.push_back({core_.topic_name(index), options_.auto_create_partitions, -1, {}, {}});
  return wanted.topics.empty() ? std::nullopt : std::optional{std::move(wanted)};
}

void producer_topics::on_created(const controller_reply& reply) {
  auto* made = std::get_if<metadata::create_topics_reply>(&reply.what);
  for (auto index : missing_) {
    auto& name = core_.topic_name(index);
    error what{reply.code, {}};
    if (made && reply.code == errc::none)
      if (auto own = std::ranges::find(made->topics, name, &metadata::created_topic::name); own != made->topics.end())
        what = own->what;
    if (what == errc::none || what == errc::topic_already_exists)
      continue;
    spdlog::warn("producer: topic '{}' cannot be created: {}", name, what.message());
    topics_[index].creation_error = ", and it cannot be created: " + what.message();
    report_missing(index);
  }
}

const partition_actor* producer_topics::leader(topic_index topic, partition_id partition) const {
  return view_->find(topics_[topic].id, partition.value());
}

node_id producer_topics::leader_node(topic_index topic, partition_id partition) const {
  auto* found = view_->image->find_partition({topics_[topic].id, partition});
  return found ? found->leader : metadata::no_leader;
}

} // namespace troupe::client
