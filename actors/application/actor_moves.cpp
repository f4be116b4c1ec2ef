#include "actors/application/actor_moves.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/admin_client/group_commits.hpp"
#include "actors/application/bulk_records.hpp"
#include "actors/worker/actor_topics.hpp"
#include "actors/worker/output_buffer.hpp"
#include "runtime/worker/changelog_mark.hpp"
#include "runtime/worker/crash_mark.hpp"

#include <troupe/blocking.hpp>

namespace troupe::command {

namespace {

using optional_topic = std::optional<admin_client::topic_info>;

result<optional_topic> topic_if_any(admin_client& admin, const std::string& name) {
  auto topic = admin.describe_topic(name);
  if (!topic && topic.error() == errc::not_found)
    return std::nullopt;
  return topic.map([](const auto& found) { return optional_topic{found}; });
}

std::int32_t partitions_of(const optional_topic& topic) {
  return topic ? static_cast<std::int32_t>(topic->partitions.size()) : 0;
}

/// Polls until `holds` is true.
result<void> await_condition(admin_client& admin, const std::string& what, const std::function<result<bool>()>& holds) {
  const auto deadline_ms = client::monotonic_ms(admin.access().system()) + admin.options().timeout_ms;
  for (auto held = holds(); !held || !*held; held = holds()) {
    if (!held)
      return fail(std::move(held));
    if (client::monotonic_ms(admin.access().system()) >= deadline_ms)
      return fail(errc::timed_out, "timed out waiting until " + what);
    client::sleep_for(admin.access(), std::chrono::milliseconds{admin.options().retry_backoff_ms});
  }
  return {};
}

result<void> grow_topic(admin_client& admin, const std::string& name, std::int32_t partitions) {
  auto has_all = [&] {
    return admin.await_topic(name).map([&](const auto& topic) { return std::ssize(topic.partitions) >= partitions; });
  };
  if (const auto is_done = has_all(); !is_done || *is_done)
    return is_done.map([](bool) {});
  auto grown = admin.create_partitions({{name, partitions}}).and_then([](const admin_client::outcomes& all) {
    const auto& one = all.at(0); // a repeated request finds them there
    return one.code == wire::error_code::invalid_partitions && one.message.find("already") != std::string::npos
               ? result<void>{}
               : one.to_result();
  });
  if (!grown)
    return fail(grown.error().code, "cannot add partitions to topic '" + name + "': " + grown.error().detail);
  return await_condition(admin, "topic '" + name + "' has its new partitions", has_all);
}

result<void> ensure_topic(admin_client& admin, const admin_client::new_topic& topic) {
  if (auto created = admin.create_topic(topic); !created && created.error() != errc::topic_already_exists)
    return fail(created.error().code, "cannot create topic '" + topic.name + "': " + created.error().detail);
  return admin.await_topic(topic.name).map([](const auto&) {});
}

/// The ends of a topic's partitions once no transaction is open in it.
result<admin_client::partition_offsets> settled_ends(admin_client& admin, const std::string& topic) {
  admin_client::partition_offsets ends;
  return await_condition(admin, "no transaction is open in topic '" + topic + "'",
                         [&] {
                           return admin.list_offsets(topic, admin_client::latest).and_then([&](const auto& written) {
                             ends = written;
                             return admin.list_offsets(topic, admin_client::latest, true).map([&](const auto& stable) {
                               return stable == ends;
                             });
                           });
                         })
      .map([&] { return ends; });
}

/// What a stopped actor has committed.
struct committed_state {
  client::offset_map commits{};
  optional_topic changelog{};
  std::vector<worker::changelog_rows> rows{}; ///< by instance
  admin_client::partition_offsets ends{};     ///< of the changelog
};

std::string move_transaction(const std::string& actor) { return actor + "-move"; }

result<void> read_changelog(admin_client& admin, committed_state& state, bool is_stopped) {
  const auto& topic = state.changelog->name;
  auto ends = is_stopped ? settled_ends(admin, topic) : admin.list_offsets(topic, admin_client::latest, true);
  if (!ends)
    return fail(std::move(ends));
  state.ends = std::move(*ends);
  for (const auto& [input, position] : state.commits)
    if (const auto mark = worker::parse_changelog_mark(position.metadata);
        mark && mark->changelog == state.changelog->id && state.ends.contains(input.partition))
      state.ends[input.partition] = std::max(state.ends[input.partition], mark->end);
  for (const auto& [partition, end] : state.ends) {
    auto& rows = state.rows.emplace_back();
    auto apply = [&rows](const client::received_record& record) {
      if (std::string key{record.key.value_or("")}; record.value)
        rows[std::move(key)] = *record.value;
      else
        rows.erase(key);
    };
    if (auto read = read_committed_records(admin, {topic, partition}, offset{0}, end, apply); !read)
      return read;
  }
  return {};
}

/// With `is_stopped`, first aborts the transactions of instances that were killed.
result<committed_state> read_committed_state(admin_client& admin, const std::string& name, bool is_stopped) {
  auto changelog = topic_if_any(admin, metadata::changelog_topic(name));
  if (!changelog)
    return fail(std::move(changelog));
  for (std::int32_t instance = -1; is_stopped && instance < partitions_of(*changelog); ++instance)
    if (auto aborted =
            abort_earlier_write(admin, instance < 0 ? move_transaction(name) : name + "-" + std::to_string(instance));
        !aborted)
      return fail(std::move(aborted));
  auto commits = fetch_group_commits(admin, name, is_stopped);
  if (!commits)
    return fail(std::move(commits));
  committed_state state{std::move(*commits), std::move(*changelog)};
  if (worker::has_lost_changelog(state.changelog ? state.changelog->id : topic_id{}, state.commits))
    return fail(errc::not_found, "its state is lost, because its changelog was deleted");
  return (state.changelog ? read_changelog(admin, state, is_stopped) : result<void>{}).map([&] {
    return std::move(state);
  });
}

/// Makes each commit name the end of its instance's changelog partition.
client::offset_map with_marks(client::offset_map commits, const admin_client::topic_info& changelog,
                              admin_client::partition_offsets ends, const atomic_write::written_ends& written) {
  for (const auto& [partition, end] : written)
    if (partition.topic == changelog.name)
      ends[partition.partition] = end;
  for (auto& [input, position] : commits) {
    const auto end = ends.contains(input.partition) ? ends.at(input.partition) : offset{0};
    position.metadata =
        worker::changelog_mark(changelog.id, end) + to_words(worker::parse_crash_mark(position.metadata));
    if (input.topic == changelog.name) // of an actor without inputs
      position.next = end;
  }
  return commits;
}

client::group_offset unread_position() {
  return {offset{0}, no_leader_epoch, to_words(worker::crash_mark{.unread = 1})};
}

result<void> require_current_nodes(admin_client& admin, const metadata::actor_definition& actor) {
  auto workers = list_workers(admin);
  if (!workers)
    return fail(std::move(workers));
  std::erase_if(*workers, [&](const auto& host) { return std::ranges::count(host.types, actor.type) == 0; });
  if (workers->empty())
    return fail(errc::not_found, "no running node has its type " + actor.type);
  for (const auto& host : *workers)
    if (std::ranges::count(host.keyed_types, actor.type) == 0)
      return fail(errc::invalid_argument, "only an entity or a type with key_of() can be rescaled; on node " + host.name
                                              + ", its type " + actor.type + " is neither, or is of an older release");
  return {};
}

class actor_rescale {
public:
  actor_rescale(admin_client& admin, std::string name, worker::rescale_choices choices)
      : admin_(admin), name_(std::move(name)), choices_(std::move(choices)) {}

  result<rescale_report> run(bool only_checks) {
    auto checked = check();
    if (checked && only_checks)
      checked = plan(false);
    else if (checked)
      checked = while_stopped(admin_, name_, [this] { return plan(true).and_then([this] { return carry_out(); }); });
    if (checked)
      return report_;
    return fail(checked.error().code,
                "cannot rescale actor '" + name_ + "': " + checked.error().detail
                    + (has_begun_ ? "; nothing is lost, and the actor waits until you run the command again" : ""));
  }

private:
  result<void> check() {
    auto target = find_recovery_target(admin_, name_);
    if (!target)
      return fail(std::move(target));
    const auto& actor = target->actor;
    if (actor.is_queue() || actor.inputs.empty() || actor.placement == metadata::actor_placement::singleton)
      return fail(errc::invalid_argument, "a queue, a singleton or an actor without inputs has no keys to divide");
    report_.stays_paused = actor.paused;
    inputs_ = actor.inputs;
    std::erase(inputs_, repartition_);
    auto topics = inputs_;
    topics.push_back(metadata::changelog_topic(name_));
    std::map<std::string, std::int32_t> counts;
    for (const auto& name : topics) {
      auto topic = admin_.describe_topic(name);
      if (!topic)
        return fail(std::move(topic));
      counts[name] = partitions_of(*topic);
    }
    const auto largest = *std::ranges::max_element(counts, {}, [](const auto& one) { return one.second; });
    if (choices_.instances == 0)
      choices_.instances = largest.second;
    if (choices_.instances < largest.second)
      return fail(errc::invalid_argument, "topic '" + largest.first + "' has " + std::to_string(largest.second)
                                              + " partitions, and a topic cannot have fewer");
    report_.instances_before = counts[topics.back()];
    report_.instances = choices_.instances;
    // An input may have fewer partitions than another, because its records are forwarded.
    if (std::ranges::none_of(inputs_, [&](const auto& input) { return counts[input] == choices_.instances; }))
      growing_ = inputs_;
    if (!target->is_placed)
      return {};
    return require_current_nodes(admin_, actor).and_then([this] { return check_other_readers(); });
  }

  result<void> check_other_readers() {
    for (const auto& input : growing_) {
      auto readers = stateful_readers(admin_, input);
      if (!readers)
        return fail(std::move(readers));
      std::erase(*readers, name_);
      if (!readers->empty())
        return fail(errc::invalid_argument,
                    "actor '" + readers->front() + "' also has state by the partitions of topic '" + input
                        + "'; add them with `troupe apply`, which shows what happens to each actor");
    }
    return {};
  }

  result<void> plan(bool is_stopped) {
    auto state = read_committed_state(admin_, name_, is_stopped);
    if (state && !state->changelog)
      return fail(errc::not_found, "its changelog was deleted");
    auto planned = state.and_then([this](const committed_state& found) { return plan_rescale(found.rows, choices_); });
    if (!planned)
      return fail(std::move(planned));
    state_ = std::move(*state);
    state_.rows = {};
    writes_ = std::move(planned->writes);
    report_.moved_entries = planned->moved_rows;
    report_.discarded_entries = planned->discarded_rows;
    return {};
  }

  /// From the first step to the last, the repartition topic has fewer partitions than the changelog, which keeps the
  /// actor from running.
  result<void> carry_out() {
    if (choices_.instances == 1)
      return {};
    has_begun_ = true;
    const auto& changelog = *state_.changelog;
    const auto replicas = static_cast<std::int16_t>(changelog.partitions.at(0).replicas.size());
    auto done = ensure_topic(admin_, {repartition_, 1, replicas, worker::repartition_configs()});
    growing_.insert(growing_.begin(), changelog.name);
    for (const auto& topic : growing_)
      done = done.and_then([&] { return grow_topic(admin_, topic, choices_.instances); });
    return done.and_then([this] { return write_moves(); }).and_then([this] {
      return grow_topic(admin_, repartition_, choices_.instances);
    });
  }

  result<void> write_moves() {
    auto commits = commits_of_all_inputs();
    if (!commits)
      return fail(std::move(commits));
    atomic_write write{move_transaction(name_),
                       {},
                       name_,
                       [commits = std::move(*commits), changelog = *state_.changelog, ends = state_.ends](
                           const auto& written) { return with_marks(commits, changelog, ends, written); }};
    write.expected_offsets = state_.commits;
    write.new_topics.push_back(*state_.changelog);
    write.new_topics.back().partitions.resize(static_cast<std::size_t>(choices_.instances));
    auto& records = write.records[state_.changelog->name];
    records.reserve(writes_.size());
    std::ranges::stable_sort(writes_, {}, &worker::changelog_write::instance);
    for (const auto& one : std::exchange(writes_, {}))
      records.push_back(worker::to_record({.key = one.key, .value = one.value, .partition = one.instance}));
    return write_atomically(admin_, std::move(write));
  }

  /// A new instance gets a commit too, or it would report state without offsets.
  result<client::offset_map> commits_of_all_inputs() {
    auto commits = state_.commits;
    std::erase_if(commits, [this](const auto& one) {
      return one.first.topic != repartition_ && std::ranges::count(inputs_, one.first.topic) == 0;
    });
    for (const auto& input : inputs_) {
      auto topic = admin_.await_topic(input);
      if (!topic)
        return fail(std::move(topic));
      for (const auto& one : topic->partitions)
        commits.try_emplace({input, one.partition}, unread_position());
    }
    return commits;
  }

  admin_client& admin_;
  std::string name_;
  worker::rescale_choices choices_;
  std::string repartition_ = metadata::repartition_topic(name_);
  std::vector<std::string> inputs_;
  std::vector<std::string> growing_;
  committed_state state_;
  std::vector<worker::changelog_write> writes_;
  rescale_report report_;
  bool has_begun_ = false;
};

/// Pause the old actor, copy, define the new one as paused, delete the old one, resume.
class actor_rename {
public:
  actor_rename(admin_client& admin, std::string from, std::string to)
      : admin_(admin), from_(std::move(from)), to_(std::move(to)) {}

  result<bool> run() {
    auto actor = find_actor(admin_, from_);
    if (!actor)
      return fail(std::move(actor));
    if (actor->is_queue())
      return fail(errc::invalid_argument, "a queue cannot be renamed");
    if (auto valid = metadata::parse_actor(to_, to_configs(*actor)); !valid || to_ == from_)
      return fail(errc::invalid_argument, valid ? "the names are the same" : valid.error().detail);
    const auto was_paused = std::exchange(actor->paused, true);
    const auto configs = to_configs(*actor);
    return check_new_name()
        .and_then([&] { return control_actor(admin_, from_, actor_control::pause); })
        .and_then([&] { return while_stopped(admin_, from_, [&] { return copy(*actor); }); })
        .and_then([&] {
          return alter_actor(admin_, to_, {configs.begin(), configs.end()});
        })
        .and_then([&] { return delete_actor(admin_, from_); })
        .and_then([&] { return was_paused ? result<void>{} : control_actor(admin_, to_, actor_control::resume); })
        .map([&] { return was_paused; });
  }

private:
  /// Only what an interrupted rename has left may exist under the new name.
  result<void> check_new_name() {
    auto existing = find_actor(admin_, to_);
    if (!existing && existing.error() != errc::not_found)
      return fail(std::move(existing));
    if (existing && !existing->paused)
      return fail(errc::invalid_argument, "actor '" + to_ + "' already exists");
    auto state = read_committed_state(admin_, to_, !existing);
    if (!state && state.error() != errc::not_found)
      return fail(std::move(state));
    auto commits = fetch_group_commits(admin_, to_, true);
    if (!commits)
      return fail(std::move(commits));
    has_copy_ = !commits->empty() && std::ranges::all_of(*commits, [this](const auto& one) {
      return worker::parse_crash_mark(one.second.metadata).renamed == origin_;
    });
    if (!has_copy_ && existing)
      return fail(errc::invalid_argument, "actor '" + to_ + "' already exists");
    if (!has_copy_
        && (!commits->empty() || (state && !std::ranges::all_of(state->rows, &worker::changelog_rows::empty))))
      return fail(errc::invalid_argument, "the group '" + to_ + "' or the topic '" + metadata::changelog_topic(to_)
                                              + "' already has data: delete it, or choose another name");
    return {};
  }

  result<void> copy(const metadata::actor_definition& actor) {
    auto state = read_committed_state(admin_, from_, true);
    if (!state)
      return fail(std::move(state));
    if (has_copy_ && state->commits.empty()) // its deletion was interrupted, so the copy has the only offsets
      return {};
    auto commits = std::move(state->commits);
    auto letters = take_letter_positions(actor.dead_letter_topic, commits);
    if (!letters)
      return fail(std::move(letters));
    auto changelog = create_like(state->changelog, metadata::changelog_topic(to_));
    atomic_write write{move_transaction(to_), {}, to_, {}};
    if (auto copied = changelog.and_then([&](const auto&) { return copy_repartitioned(commits, write); }); !copied)
      return copied;
    if (*changelog)
      write.new_topics.push_back(**changelog);
    if (auto source = commits.extract({metadata::changelog_topic(from_), partition_id{0}}))
      commits[{metadata::changelog_topic(to_), partition_id{0}}] = std::move(source.mapped());
    for (std::int32_t instance = 0; auto& rows : state->rows) {
      for (const auto& [key, value] : std::exchange(rows, {}))
        write.records[(*changelog)->name].push_back(
            worker::to_record({.key = key, .value = value, .partition = instance}));
      ++instance;
    }
    for (auto& [input, position] : commits) {
      auto mark = worker::parse_crash_mark(position.metadata);
      mark.renamed = origin_;
      position.metadata = to_words(mark);
    }
    write.offsets = [commits, letters = *letters, changelog = *changelog](const auto& written) {
      auto all = changelog ? with_marks(commits, *changelog, {}, written) : commits;
      all.insert(letters.begin(), letters.end());
      return all;
    };
    return write_atomically(admin_, std::move(write));
  }

  /// No instance commits these, so they go on telling `troupe actor replay` the former name.
  result<client::offset_map> take_letter_positions(const std::string& topic, client::offset_map& commits) {
    return (topic.empty() ? optional_topic{} : topic_if_any(admin_, topic)).map([&](const optional_topic& found) {
      client::offset_map positions;
      for (std::int32_t number = 0; number < partitions_of(found); ++number) {
        const client::named_partition letters{topic, partition_id{number}};
        const auto replayed = commits.extract(letters);
        positions[letters] = {replayed ? replayed.mapped().next : offset{0}, no_leader_epoch,
                              to_words(worker::crash_mark{.renamed = origin_})};
      }
      return positions;
    });
  }

  /// Replaces an earlier copy, because the old actor may have run since.
  result<optional_topic> create_like(const optional_topic& original, const std::string& name) {
    auto earlier = original ? topic_if_any(admin_, name) : optional_topic{};
    if (!original || !earlier)
      return earlier;
    auto settings = settings_of_topic(admin_, *original);
    if (!settings)
      return fail(std::move(settings));
    settings->name = name;
    auto is_replaced = [&] {
      return admin_.await_topic(name).map([&](const auto& topic) { return !*earlier || topic.id != (*earlier)->id; });
    };
    return (*earlier ? admin_.delete_topic(name) : result<void>{})
        .and_then([&] { return ensure_topic(admin_, *settings); })
        .and_then([&] { return await_condition(admin_, "topic '" + name + "' is created again", is_replaced); })
        .and_then([&] { return topic_if_any(admin_, name); });
  }

  /// The records that were forwarded and are not handled yet.
  result<void> copy_repartitioned(client::offset_map& commits, atomic_write& write) {
    const auto old_topic = metadata::repartition_topic(from_);
    const auto new_topic = metadata::repartition_topic(to_);
    auto created =
        topic_if_any(admin_, old_topic).and_then([&](const auto& found) { return create_like(found, new_topic); });
    if (!created || !*created)
      return created.map([](const auto&) {});
    write.new_topics.push_back(**created);
    auto ends = settled_ends(admin_, old_topic);
    if (!ends)
      return fail(std::move(ends));
    for (const auto& [partition, end] : *ends) {
      const auto handled = commits.extract({old_topic, partition});
      auto add = [&, number = partition.value()](const client::received_record& one) {
        write.records[new_topic].push_back(
            worker::to_record({one.key, one.value, one.headers(), one.timestamp.value(), number}));
      };
      if (auto read = read_committed_records(admin_, {old_topic, partition},
                                             handled ? handled.mapped().next : offset{0}, end, add);
          !read)
        return read;
    }
    return {};
  }

  admin_client& admin_;
  std::string from_;
  std::string to_;
  std::int64_t origin_ = worker::name_hash(from_);
  bool has_copy_ = false;
};

} // namespace

result<rescale_report> rescale_actor(admin_client& admin, const std::string& name, worker::rescale_choices choices,
                                     bool only_checks) {
  return actor_rescale{admin, name, std::move(choices)}.run(only_checks);
}

result<bool> rename_actor(admin_client& admin, const std::string& from, const std::string& to) {
  return actor_rename{admin, from, to}.run().map_error([&](const error& why) {
    return error{why.code, "cannot rename actor '" + from + "': " + why.detail};
  });
}

} // namespace troupe::command
