#include "actors/operations/actor/actor_moves.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/admin_client/group_commits.hpp"
#include "actors/admin_client/masked_options.hpp"
#include "actors/application/committed_state.hpp"
#include "actors/operations/actor/actor_replay.hpp"
#include "actors/operations/actor/grant_transfer.hpp"
#include "actors/operations/actor/owned_topics.hpp"
#include "actors/operations/permission_check.hpp"
#include "actors/worker/any_thread/output_buffer.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/failures/replay_progress.hpp"
#include "runtime/worker/intake/input_lanes.hpp"
#include "runtime/worker/intake/rescale_cuts.hpp"

namespace troupe::operations {

namespace {

constexpr auto rename_command = "rename";

/// Pause the old actor, copy, record that, define the new one as paused, delete the old offsets, give up the old
/// topics, delete the old actor, resume. Until the old actor is deleted, no other can have its name, and the controller
/// does not let it resume. The command can be repeated after any step.
class actor_rename {
public:
  actor_rename(admin_client& admin, std::string from, std::string to)
      : admin_(admin), from_(std::move(from)), to_(std::move(to)) {}

  result<bool> run(bool is_dry_run) {
    auto actor = admin_requests::find_actor(admin_, from_);
    if (!actor && actor.error() == errc::not_found && lacks_only_resume())
      return admin_requests::control_actor(admin_, to_, admin_requests::actor_control::resume, is_dry_run)
          .transform([] { return false; });
    if (!actor)
      return fail(std::move(actor));
    if (actor->is_queue())
      return fail(errc::invalid_argument, "a queue cannot be renamed");
    if (auto valid = metadata::parse_actor(to_, to_configs(*actor)); !valid || to_ == from_)
      return fail(errc::invalid_argument, valid ? "the names are the same" : valid.error().detail);
    if (auto unmasked = admin_requests::unmask_options(admin_, *actor); !unmasked)
      return fail(std::move(unmasked));
    auto incarnation = admin_requests::find_incarnation(admin_, from_);
    if (!incarnation)
      return fail(std::move(incarnation));
    actor->incarnation = *incarnation;
    const auto earlier = admin_requests::read_pause(admin_, *actor);
    if (!earlier)
      return std::unexpected{earlier.error()};
    auto was_paused = actor->paused && !earlier->is_by_command;
    auto configs = to_configs(*actor);
    configs[std::string{metadata::actor_paused_key}] = "true";
    if (!earlier->command.empty() && (earlier->command != rename_command || !is_same_rename(*earlier)))
      return std::unexpected{metadata::unfinished_command_error(from_, *earlier)};
    auto checked = fetch_group_commits(admin_, from_, false)
                       .and_then([&](const auto& commits) {
                         return application_support::check_no_pending_repeats(from_, commits);
                       })
                       .and_then([&] { return check_new_name(earlier->is_copied); })
                       .and_then([&] { return find_copied_roles(*actor); })
                       .and_then([&] { return check_may_move_replays(is_dry_run); })
                       .and_then([&] { return is_dry_run ? result<void>{} : retire_old_topics(true); });
    metadata::actor_pause pause{!was_paused, rename_command, to_, earlier->run};
    if (!checked && !is_dry_run && earlier->renamed_to == to_ && !earlier->is_copied)
      give_up(*actor, pause);
    ++pause.run;
    if (checked && !earlier->is_copied)
      checked = admin_requests::store_pause(admin_, *actor, pause, is_dry_run);
    if (!checked || is_dry_run)
      return checked.transform([&] { return was_paused; });
    return (earlier->is_copied ? result<void>{} : copy_once(*actor, pause))
        .and_then([&] {
          return admin_requests::alter_actor(admin_, to_, {configs.begin(), configs.end()});
        })
        .and_then([&] { return admin_requests::read_pause(admin_, {.name = from_, .paused = true}); })
        .and_then([&](const metadata::actor_pause& latest) {
          was_paused |= !latest.command.empty() && !latest.is_by_command; // a user may have paused it meanwhile
          return admin_requests::store_pause(admin_, {to_}, {!was_paused, was_paused ? "" : rename_command});
        })
        .and_then([&] { return copy_grants(admin_, from_, to_); })
        .and_then([&] { return admin_requests::delete_actor_groups(admin_, from_); })
        .and_then([&] { return retire_old_topics(false); })
        .and_then([&] { return delete_copied_replays(); })
        .and_then([&] { return admin_requests::delete_actor_definition(admin_, from_); })
        .and_then([&] {
          return was_paused ? result<void>{}
                            : admin_requests::control_actor(admin_, to_, admin_requests::actor_control::resume);
        })
        .transform([&] { return was_paused; });
  }

private:
  /// The old actor still has everything, so it may be resumed or get another name.
  void give_up(const metadata::actor_definition& actor, const metadata::actor_pause& pause) {
    std::ignore = admin_requests::store_pause(
        admin_, actor, {pause.is_by_command, pause.is_by_command ? rename_command : "", "", pause.run});
  }

  result<void> copy_once(const metadata::actor_definition& actor, metadata::actor_pause pause) {
    auto copied = admin_requests::await_no_members(admin_, from_).and_then([&] { return copy(actor); });
    if (!copied) {
      give_up(actor, pause);
      return copied;
    }
    pause.is_copied = true;
    return admin_requests::store_pause(admin_, actor, pause);
  }

  bool is_same_rename(const metadata::actor_pause& pause) const {
    return pause.renamed_to.empty() || pause.renamed_to == to_;
  }

  bool is_copy(const client::offset_map& commits) const {
    return !commits.empty() && std::ranges::all_of(commits, [this](const auto& one) {
      return worker::parse_input_mark(one.second.metadata).renamed == origin_;
    });
  }

  bool lacks_only_resume() {
    const auto renamed = admin_requests::find_recovery_target(admin_, to_);
    return renamed && renamed->pause.command == rename_command && renamed->pause.renamed_to.empty()
           && is_copy(fetch_group_commits(admin_, to_, false).value_or(client::offset_map{}));
  }

  /// Only what an interrupted rename has left may exist under the new name.
  result<void> check_new_name(bool is_copied) {
    auto existing = admin_requests::find_actor(admin_, to_);
    if (!existing && existing.error() != errc::not_found)
      return fail(std::move(existing));
    if (existing && !existing->paused)
      return fail(errc::invalid_argument, "actor '" + to_ + "' already exists");
    auto state = application_support::read_committed_state(admin_, to_, !existing);
    if (!state && state.error() != errc::not_found)
      return fail(std::move(state));
    auto commits = fetch_group_commits(admin_, to_, true);
    if (!commits)
      return fail(std::move(commits));
    has_copy_ = is_copied || is_copy(*commits);
    if (!has_copy_ && existing)
      return fail(errc::invalid_argument, "actor '" + to_ + "' already exists");
    if (!has_copy_
        && (!commits->empty() || (state && !std::ranges::all_of(state->rows, &worker::changelog_rows::empty))))
      return fail(errc::invalid_argument, "the group '" + to_ + "' or the topic '" + metadata::changelog_topic(to_)
                                              + "' already has data: delete it, or choose another name");
    return {};
  }

  /// Finds the topics to copy. Each copy replaces the topic of its name, which therefore must not be a user's.
  result<void> find_copied_roles(const metadata::actor_definition& actor) {
    auto commits = fetch_group_commits(admin_, from_, false);
    if (!commits)
      return fail(std::move(commits));
    auto renamed = actor;
    renamed.name = to_;
    for (const auto role : metadata::topic_roles) {
      using kind = topic_standing::kind;
      if (role == metadata::topic_role::failed && !actor.uses_failed_topic())
        continue;
      auto original = standing_of(admin_, actor, role);
      if (!original)
        return fail(std::move(original));
      const auto is_unused = original->is == kind::foreign || (original->is == kind::unverified && commits->empty());
      if (!original->topic || is_unused)
        continue;
      auto replaced = standing_of(admin_, renamed, role);
      if (!replaced)
        return fail(std::move(replaced));
      if (!replaced->claimant.empty())
        return std::unexpected<error>(foreign_topic_error(*replaced, to_, role));
      // What an earlier rename has left in a topic was copied then. check_new_name() has looked at the changelog.
      auto is_free = replaced->is == kind::foreign ? is_retired_topic(admin_, to_, role)
                                                   : result<bool>{replaced->is != kind::unverified};
      if (!is_free)
        return fail(std::move(is_free));
      if (!has_copy_ && !*is_free)
        return fail(errc::invalid_argument,
                    "the topic '" + replaced->topic->name + "' already has data: delete it, or choose another name");
      copied_roles_.insert(role);
    }
    return {};
  }

  /// The caller of a dry run checks the permissions itself.
  result<void> check_may_move_replays(bool is_dry_run) {
    if (!copied_roles_.contains(metadata::topic_role::replay))
      return {};
    return check_no_other_writer(admin_, from_, metadata::topic_role::replay).and_then([&] {
      return is_dry_run ? result<void>{} : check_may_change_actor(admin_, actor_change::rename, from_, to_);
    });
  }

  /// They stay for their other readers, but a new actor of the old name must not take them for its own.
  result<void> retire_old_topics(bool validate_only) {
    for (const auto role : copied_roles_)
      if (role != metadata::topic_role::replay)
        if (auto retired = retire_owned_topic(admin_, from_, role, validate_only); !retired)
          return retired;
    return {};
  }

  /// A new actor of the old name would handle them too. Without the old offsets, a repeated rename copies nothing.
  result<void> delete_copied_replays() {
    if (!copied_roles_.contains(metadata::topic_role::replay))
      return {};
    const auto topic = metadata::owned_topic(from_, metadata::topic_role::replay);
    if (auto deleted = admin_.delete_topic(topic); !deleted && deleted.error() != errc::unknown_topic_or_partition)
      return fail(deleted.error().code, "cannot delete topic '" + topic + "': " + deleted.error().detail);
    return {};
  }

  result<void> copy(const metadata::actor_definition& actor) {
    auto state = application_support::read_committed_state(admin_, from_, true);
    if (!state)
      return fail(std::move(state));
    if (has_copy_ && state->commits.empty()) // its deletion was interrupted, so the copy has the only offsets
      return {};
    auto commits = std::move(state->commits);
    if (auto noted = note_former_name(actor, commits); !noted)
      return noted;
    const auto letters = take_letter_positions(actor.dead_letter_topic, commits);
    if (!copied_roles_.contains(metadata::topic_role::changelog)) {
      state->changelog.reset();
      state->rows.clear();
    }
    auto changelog = create_like(state->changelog, metadata::topic_role::changelog);
    if (!changelog)
      return fail(std::move(changelog));
    application_support::atomic_write write{application_support::move_transaction(to_), {}, to_, {}};
    if (auto deleted = delete_former_replays(); !deleted)
      return deleted;
    for (const auto role : {metadata::topic_role::repartition, metadata::topic_role::replay})
      if (auto copied = copied_roles_.contains(role) ? copy_unhandled(role, commits, write) : result<void>{}; !copied)
        return copied;
    if (auto copied = copy_late_letters(commits, write); !copied)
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
      auto mark = worker::parse_input_mark(position.metadata);
      mark.changelog.reset();
      mark.renamed = origin_;
      position.metadata = to_metadata(mark);
    }
    write.offsets = [commits, letters, changelog = *changelog](const auto& written) {
      auto all = changelog ? application_support::with_marks(commits, *changelog, {}, written) : commits;
      all.insert(letters.begin(), letters.end());
      return all;
    };
    return application_support::write_atomically(admin_, std::move(write));
  }

  /// Those of an earlier actor of the new name, which the renamed one would otherwise handle.
  result<void> delete_former_replays() {
    if (copied_roles_.contains(metadata::topic_role::replay))
      return {};
    return standing_of(admin_, {to_}, metadata::topic_role::replay).and_then([this](const topic_standing& former) {
      return former.is_actors() ? admin_.delete_topic(former.topic->name) : result<void>{};
    });
  }

  /// The dead letters and the replayed copies that are written by now have the former name.
  result<void> note_former_name(const metadata::actor_definition& actor, client::offset_map& commits) {
    auto topics = actor.inputs;
    if (!actor.dead_letter_topic.empty())
      topics.push_back(actor.dead_letter_topic);
    for (const auto& topic : topics) {
      auto ends =
          application_support::topic_if_any(admin_, topic)
              .and_then([&](const application_support::optional_topic& found) {
                return found ? admin_.list_offsets(topic, admin_client::latest) : admin_client::partition_offsets{};
              });
      if (!ends)
        return fail(std::move(ends));
      for (const auto& [partition, end] : *ends) {
        const auto [position, is_new] = commits.try_emplace({topic, partition}, client::group_offset{offset{0}});
        auto mark = is_new ? worker::input_mark{.unread = true} : worker::parse_input_mark(position->second.metadata);
        mark.changelog.reset();
        mark.renamed = origin_;
        if (end > position->second.next)
          mark.former_names[origin_] = end.value();
        position->second.metadata =
            to_metadata(mark) + to_words(worker::parse_replay_progress(position->second.metadata));
      }
    }
    return {};
  }

  /// No instance commits these, so they go on telling `troupe actor replay` the former names.
  static client::offset_map take_letter_positions(const std::string& topic, client::offset_map& commits) {
    auto positions = commits;
    std::erase_if(positions, [&](const auto& one) { return one.first.topic != topic; });
    std::erase_if(commits, [&](const auto& one) { return one.first.topic == topic; });
    return positions;
  }

  /// Replaces an earlier copy, because the old actor may have run since.
  result<application_support::optional_topic> create_like(const application_support::optional_topic& original,
                                                          metadata::topic_role role) {
    const auto name = metadata::owned_topic(to_, role);
    auto earlier = original ? application_support::topic_if_any(admin_, name) : application_support::optional_topic{};
    if (!original || !earlier)
      return earlier;
    auto settings = admin_requests::settings_of_topic(admin_, *original);
    if (!settings)
      return fail(std::move(settings));
    auto is_replaced = [&] {
      return admin_.await_topic(name).transform(
          [&](const auto& topic) { return !*earlier || topic.id != (*earlier)->id; });
    };
    return (*earlier ? admin_.delete_topic(name) : result<void>{})
        .and_then([&] { return create_owned_topic(admin_, to_, role, *settings); })
        .or_else([](const error& why) -> result<void> { // the response to an earlier attempt may have been lost
          if (why == errc::topic_already_exists)
            return {};
          return fail(why.code, why.detail);
        })
        .and_then([&] {
          return application_support::await_condition(admin_, "topic '" + name + "' is created again", is_replaced);
        })
        .and_then([&] { return application_support::topic_if_any(admin_, name); });
  }

  /// Those of NAME-failed that no replay has passed, as if the renamed actor had written them.
  result<void> copy_late_letters(client::offset_map& commits, application_support::atomic_write& write) {
    constexpr auto role = metadata::topic_role::failed;
    const auto old_topic = metadata::owned_topic(from_, role);
    std::erase_if(commits, [&](const auto& one) { return one.first.topic == old_topic; });
    if (!copied_roles_.contains(role))
      return {};
    auto created = application_support::topic_if_any(admin_, old_topic).and_then([&](const auto& found) {
      return create_like(found, role);
    });
    if (!created || !*created)
      return created.transform([](const auto&) {});
    write.new_topics.push_back(**created);
    auto add = [&](partition_id partition, const client::received_record& letter, bool /*can_be_sent*/) {
      auto copy =
          worker::to_record({letter.key, letter.value, letter.headers(), letter.timestamp.value(), partition.value()});
      for (auto& header : copy.headers)
        if (header.value && (header.key == "troupe.group" || header.key == "troupe.origin.topic"))
          header.value = bytes::copy_of(with_new_name(header.key, header.value->view()));
      write.records[(*created)->name].push_back(std::move(copy));
    };
    return replay_dead_letters(admin_, from_, {.only_checks = true, .on_letter = add, .shows_former_inputs = true})
        .transform([](const auto&) {});
  }

  std::string with_new_name(std::string_view header, std::string_view value) const {
    if (header == "troupe.group")
      return value == from_ ? to_ : std::string{value};
    for (const auto role : {metadata::topic_role::repartition, metadata::topic_role::replay})
      if (copied_roles_.contains(role) && value == metadata::owned_topic(from_, role))
        return metadata::owned_topic(to_, role);
    return std::string{value};
  }

  /// The records that were forwarded or replayed, and are not handled yet.
  result<void> copy_unhandled(metadata::topic_role role, client::offset_map& commits,
                              application_support::atomic_write& write) {
    const auto old_topic = metadata::owned_topic(from_, role);
    const auto new_topic = metadata::owned_topic(to_, role);
    auto created = application_support::topic_if_any(admin_, old_topic).and_then([&](const auto& found) {
      return create_like(found, role);
    });
    if (!created || !*created)
      return created.transform([](const auto&) {});
    write.new_topics.push_back(**created);
    auto ends = application_support::settled_ends(admin_, old_topic);
    if (!ends)
      return fail(std::move(ends));
    for (const auto& [partition, end] : *ends) {
      const auto handled = commits.extract({old_topic, partition});
      auto mark = worker::parse_input_mark(handled ? handled.mapped().metadata : "");
      std::int64_t before_cut = 0;
      auto add = [&, number = partition.value()](const client::received_record& one) {
        if (worker::is_handled_ahead(mark.lanes, one))
          return;
        before_cut += one.offset.value() < mark.cuts[worker::forwarded_stage] ? 1 : 0;
        write.records[new_topic].push_back(
            worker::to_record({one.key, one.value, one.headers(), one.timestamp.value(), number}));
      };
      if (auto read = application_support::read_committed_records(
              admin_, {old_topic, partition}, handled ? handled.mapped().next : offset{0}, end, add);
          !read)
        return read;
      // Where no owner is recorded, this commit shows whose the copied records are.
      if (write.records.contains(new_topic))
        commits[{new_topic, partition}] = {offset{0}};
      if (before_cut > 0)
        commits[{new_topic, partition}] = {
            offset{0}, no_leader_epoch,
            to_metadata(worker::input_mark{.cuts = {{worker::forwarded_stage, before_cut}}})};
    }
    return {};
  }

  admin_client& admin_;
  std::string from_;
  std::string to_;
  std::int64_t origin_ = worker::name_hash(from_);
  std::set<metadata::topic_role> copied_roles_;
  bool has_copy_ = false;
};

} // namespace

result<bool> rename_actor(admin_client& admin, const std::string& from, const std::string& to, bool is_dry_run) {
  return actor_rename{admin, from, to}.run(is_dry_run).transform_error([&](const error& why) {
    return error{why.code, "cannot rename actor '" + from + "': " + why.detail};
  });
}

} // namespace troupe::operations
