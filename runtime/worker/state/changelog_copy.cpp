#include "runtime/worker/state/changelog_copy.hpp"

namespace troupe::worker {

namespace {

constexpr std::string_view position_key = "p";

error local_state_error(const error& what) { return {what.code, "cannot use the local state: " + what.detail}; }

} // namespace

result<std::unique_ptr<changelog_copy>> changelog_copy::open(std::shared_ptr<state_backends> backends,
                                                             instance_name name, topic_id changelog,
                                                             std::int64_t wall_ms) {
  auto copy = std::make_unique<changelog_copy>(changelog, wall_ms);
  auto backend = backends->open(name);
  const auto position = backend ? (*backend)->get(position_key) : std::nullopt;
  const auto problem = backend ? (*backend)->failure() : backend.error();
  if (problem && *problem == errc::corrupt)
    copy->discarded_because_ = "it is damaged: " + problem->detail;
  else if (position && !position->ends_with(changelog.to_string()))
    copy->discarded_because_ = "the changelog was created again";
  else if (position && read_time(*position, time_bytes) < wall_ms - changelog_copy_max_age_ms)
    copy->discarded_because_ = "it is more than 12 hours old";
  if (!copy->discarded_because_.empty()) {
    if (backend)
      (*backend)->close();
    backends->remove(name);
    backend = backends->open(name);
  } else if (position) {
    copy->next_ = offset{read_time(*position)};
    copy->complete_at_ms_ = read_time(*position, time_bytes);
  }
  if (!backend)
    return std::unexpected{local_state_error(backend.error())};
  copy->backends_ = std::move(backends);
  copy->backend_ = *backend;
  copy->name_ = std::move(name);
  copy->stores_.attach(*backend);
  return copy;
}

changelog_copy::~changelog_copy() {
  if (!backend_)
    return;
  const auto problem = backend_->failure();
  backend_->close();
  if (is_discarded_ || (problem && *problem == errc::corrupt))
    backends_->remove(name_);
}

bool changelog_copy::is_usable(topic_id changelog, std::int64_t wall_ms) const {
  return changelog == changelog_ && complete_at_ms_ >= wall_ms - changelog_copy_max_age_ms && !is_discarded_
         && !failure();
}

result<void> changelog_copy::apply(const client::record_batch& records) {
  for (const auto& record : records)
    if (auto applied = stores_.restore(record.key.value_or(""), record.value); !applied)
      return fail(errc::malformed, "cannot restore " + records.topic() + "-"
                                       + std::to_string(records.partition().value()) + " offset "
                                       + std::to_string(record.offset.value()) + ": " + applied.error().detail);
  next_ = records.next_offset();
  persist(stores_);
  return {};
}

void changelog_copy::reached_end(std::int64_t wall_ms) { committed(stores_, next_, wall_ms); }

void changelog_copy::committed(state_store& stores, offset next, std::int64_t wall_ms) {
  next_ = next;
  complete_at_ms_ = wall_ms;
  persist(stores);
}

void changelog_copy::persist(state_store& stores) {
  if (!backend_)
    return;
  std::string position;
  append_time(position, next_.value());
  append_time(position, complete_at_ms_);
  stores.persist({{std::string{position_key}, position + changelog_.to_string()}});
}

std::optional<error> changelog_copy::failure() const {
  auto problem = backend_ ? backend_->failure() : std::nullopt;
  return problem ? std::optional{local_state_error(*problem)} : std::nullopt;
}

} // namespace troupe::worker
