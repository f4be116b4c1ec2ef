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

#include <array>
#include <format>
#include <functional>

namespace troupe::operations {

namespace {

constexpr auto rename_command = "rename";

/// Pause the old actor, copy, define the new one as paused, delete the old offsets, give up the old topics, delete the
/// old actor, resume. The command can be repeated after any step. runtime/metadata/command_pause.hpp says how the
/// controller keeps other commands and earlier runs out.
class actor_rename {
public:
  actor_rename(admin_client& admin, std::string from, std::string to)
      : admin_(admin), from_(std::move(from)), to_(std::move(to)) {}

  result<bool> run(bool is_dry_run) {
    auto old = admin_requests::find_recovery_target(admin_, from_);
    if ((old ? !old->is_placed : old.error() == errc::not_found) && lacks_only_resume())
      return is_dry_run ? false : admin_requests::end_command_pause(admin_, to_, rename_command);
    if (!old)
      return fail(std::move(old));
    if (!old->is_placed)
      return fail(errc::not_found, "there is no actor '" + from_ + "', only a consumer group of that name");
    const auto& earlier = old->pause;
    if (!earlier.command.empty() && (earlier.command != rename_command || !is_same_rename(earlier)))
      return std::unexpected{metadata::unfinished_command_error(from_, earlier)};
    pause_ = {!old->is_paused_by_user(), rename_command, to_, earlier.run};
    follows_earlier_run_ = earlier.command == rename_command;
    auto checked = check(old->actor, is_dry_run);
    const auto is_copied = has_definition_ && earlier.renamed_to == to_;
    if (!checked && !is_dry_run && !earlier.renamed_to.empty())
      give_up(old->actor);
    if (checked && !is_copied) {
      ++pause_.run;
      checked = admin_requests::store_pause(admin_, old->actor, pause_, is_dry_run);
    }
    if (!checked || is_dry_run)
      return checked.transform([&] { return !pause_.is_by_command; });
    if (auto defined = is_copied ? result<void>{} : copy_and_define(old->actor); !defined) {
      give_up(old->actor);
      return fail(defined.error().code, defined.error().detail + "; it stays paused until you rename or resume it");
    }
    // Once another run has finished, the old name may be that of another actor.
    const std::array<std::function<result<void>()>, 6> steps{
        [&] { return copy_grants(admin_, from_, to_); },
        [&] { return admin_requests::delete_actor_groups(admin_, from_); },
        [&] { return retire_old_topics(false); },
        [&] { return delete_copied_replays(); },
        [&] { return pass_on_pause_of_user(); },
        [&] { return admin_requests::delete_actor_definition(admin_, from_); }};
    for (const auto& step : steps)
      if (auto done = check_is_latest_run().and_then(step); !done)
        return fail(std::move(done));
    return resume();
  }

private:
  result<void> check(const metadata::actor_definition& actor, bool is_dry_run) {
    if (actor.is_queue())
      return fail(errc::invalid_argument, "a queue cannot be renamed");
    if (auto valid = metadata::parse_actor(to_, to_configs(actor)); !valid || to_ == from_)
      return fail(errc::invalid_argument, valid ? "the names are the same" : valid.error().detail);
    return application_support::has_metadata_level(admin_, metadata::metadata_level::recorded_owners)
        .and_then([&](bool has_level) {
          is_recorded_ = has_level;
          return read_new_definition(actor);
        })
        .and_then([&] { return fetch_group_commits(admin_, from_, false); })
        .and_then([&](const auto& commits) { return application_support::check_no_pending_repeats(from_, commits); })
        .and_then([&] { return check_new_name(); })
        .and_then([&] { return find_copied_roles(actor); })
        .and_then([&] { return check_no_running_reader(); })
        .and_then([&] { return check_may_move_replays(is_dry_run); })
        .and_then([&] { return is_dry_run ? result<void>{} : retire_old_topics(true); });
  }

  result<void> read_new_definition(metadata::actor_definition actor) {
    const std::string ends_key{metadata::actor_input_ends_key};
    return admin_requests::unmask_options(admin_, actor)
        .and_then([&] { return admin_requests::find_incarnation(admin_, from_); })
        .and_then([&](std::int64_t incarnation) {
          actor.incarnation = incarnation;
          return admin_requests::find_actor_configs(admin_, from_, {ends_key});
        })
        .transform([&](metadata::actor_configs stored) {
          actor.input_ends = stored[ends_key];
          configs_ = to_configs(actor);
        });
  }

  /// This run's number, without the new name.
  metadata::actor_pause closing_pause() const { return {pause_.is_by_command, rename_command, "", pause_.run}; }

  /// The old actor still has everything, so it may be resumed. The controller refuses this once the new one is defined.
  void give_up(const metadata::actor_definition& actor) {
    std::ignore = admin_requests::store_pause(admin_, actor, closing_pause());
  }

  /// What this run has read so far is older than whatever a later run writes.
  result<void> check_is_latest_run() {
    if (!is_recorded_)
      return {};
    return admin_requests::read_pause(admin_, {.name = from_, .paused = true}).and_then([&](const auto& latest) {
      return latest.run == pause_.run && latest.renamed_to == to_
                 ? result<void>{}
                 : fail(errc::busy, "another run of this rename has taken over");
    });
  }

  /// `seen` is from before the pause, which has frozen the definition.
  result<void> copy_and_define(const metadata::actor_definition& seen) {
    auto actor = admin_requests::find_actor(admin_, from_);
    if (!actor)
      return fail(std::move(actor));
    actor->paused = seen.paused;
    actor->retiring = seen.retiring;
    if (*actor != seen)
      return fail(errc::busy, "it has changed meanwhile, so run the command again");
    configs_[std::string{metadata::actor_paused_key}] = is_recorded_ ? to_config_value(closing_pause()) : "true";
    return admin_requests::await_no_members(admin_, from_)
        .and_then([&] { return protect_new_topics(); })
        .and_then([&] { return copy(seen); })
        .and_then([&] {
          return admin_requests::alter_actor(admin_, to_, {configs_.begin(), configs_.end()});
        });
  }

  /// Also those that the actor may create later.
  result<void> protect_new_topics() {
    for (const auto role : metadata::topic_roles) {
      const auto topic = metadata::owned_topic(to_, role);
      const auto former = metadata::owned_topic(from_, role);
      // An existing topic that is not copied or replaced is somebody else's.
      if (!copied_roles_.contains(role) && (admin_.describe_topic(former) || admin_.describe_topic(topic)))
        continue;
      if (auto copied = copy_denials(admin_, former, topic); !copied)
        return copied;
    }
    return {};
  }

  result<void> pass_on_pause_of_user() {
    return admin_requests::read_pause(admin_, {.name = from_, .paused = true}).and_then([&](const auto& latest) {
      return latest.command.empty() || latest.is_by_command
                 ? result<void>{}
                 : admin_requests::control_actor(admin_, to_, admin_requests::actor_control::pause);
    });
  }

  /// Returns whether the new actor stays paused.
  result<bool> resume() {
    if (is_recorded_)
      return admin_requests::end_command_pause(admin_, to_, rename_command);
    if (!pause_.is_by_command)
      return true;
    return admin_requests::control_actor(admin_, to_, admin_requests::actor_control::resume).transform([] {
      return false;
    });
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
  result<void> check_new_name() {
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
    has_definition_ = existing.has_value();
    has_copy_ =
        is_recorded_ && existing ? pause_.run > 0 : (follows_earlier_run_ || !is_recorded_) && is_copy(*commits);
    if (!has_copy_ && existing)
      return fail(errc::invalid_argument, "actor '" + to_ + "' already exists");
    if (!has_copy_
        && (!commits->empty() || (state && !std::ranges::all_of(state->rows, &worker::changelog_rows::empty))))
      return fail(errc::invalid_argument, "the group '" + to_ + "' or the topic '" + metadata::changelog_topic(to_)
                                              + "' already has data: delete it, or choose another name");
    return has_copy_ ? result<void>{} : check_group_is_unused();
  }

  /// A group without a commit may have consumers all the same, and a share group has no commits.
  result<void> check_group_is_unused() {
    auto group = admin_.describe_group(to_);
    if (!group && group.error() != errc::not_found)
      return fail(std::move(group));
    if (group && (!group->members.empty() || group->is_share()))
      return fail(errc::invalid_argument, "the group '" + to_ + "' is in use: choose another name");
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
      // What an earlier rename has left in a topic was copied then, but others may write letters to it.
      // check_new_name() has looked at the changelog.
      auto is_free = replaced->is == kind::foreign && role != metadata::topic_role::failed
                         ? is_retired_topic(admin_, to_, role)
                         : result<bool>{replaced->is != kind::unverified && replaced->is != kind::foreign};
      if (!is_free)
        return fail(std::move(is_free));
      // The letters of a former actor of the new name may be the only copies.
      const auto has_former_letters =
          role == metadata::topic_role::failed && replaced->is_actors() && !follows_earlier_run_;
      if ((is_recorded_ || !has_copy_) && (!*is_free || has_former_letters))
        return fail(errc::invalid_argument,
                    "the topic '" + replaced->topic->name + "' already has data: delete it, or choose another name");
      if (auto unshared = replaced->topic ? check_no_other_writer(admin_, to_, role) : result<void>{}; !unshared)
        return unshared;
      copied_roles_.insert(role);
    }
    return {};
  }

  /// It would go on with a topic that no longer changes.
  result<void> check_no_running_reader() {
    const auto actors = admin_requests::list_actors(admin_);
    if (!actors)
      return std::unexpected{actors.error()};
    for (const auto role : copied_roles_)
      for (const auto topic = metadata::owned_topic(from_, role); const auto& [name, other] : *actors)
        if (!other.paused && metadata::names_topic(other, topic))
          return fail(errc::in_use, std::format("actor '{}' uses topic '{}', which gets no more records: pause that "
                                                "actor, and give it '{}' after the rename",
                                                name, topic, metadata::owned_topic(to_, role)));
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
    auto replaced = fetch_group_commits(admin_, to_, false);
    if (!replaced)
      return fail(std::move(replaced));
    for (const auto& [input, position] : commits)
      write.expected_offsets[input] = (*replaced)[input];
    return check_is_latest_run().and_then(
        [&] { return application_support::write_atomically(admin_, std::move(write)); });
  }

  /// Those of an earlier actor of the new name, which the renamed one would otherwise handle.
  result<void> delete_former_replays() {
    if (copied_roles_.contains(metadata::topic_role::replay))
      return {};
    return standing_of(admin_, {to_}, metadata::topic_role::replay).and_then([this](const topic_standing& former) {
      if (!former.is_actors())
        return result<void>{};
      return check_is_latest_run().and_then(
          [&] { return admin_requests::delete_known_topic(admin_, former.topic->name, former.topic->id); });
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
    return check_is_latest_run()
        .and_then([&] {
          return *earlier ? admin_requests::delete_known_topic(admin_, name, (*earlier)->id) : result<void>{};
        })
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
    return replay_dead_letters(admin_, from_, {.only_checks = true, .on_letter = add}).transform([](const auto&) {});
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
  metadata::actor_configs configs_; ///< of the new actor
  metadata::actor_pause pause_;     ///< that this run gives the old one
  bool is_recorded_ = false;        ///< whether the cluster stores that pause
  bool has_definition_ = false;     ///< under the new name
  bool follows_earlier_run_ = false;
  bool has_copy_ = false;
};

} // namespace

result<bool> rename_actor(admin_client& admin, const std::string& from, const std::string& to, bool is_dry_run) {
  return actor_rename{admin, from, to}.run(is_dry_run).transform_error([&](const error& why) {
    return error{why.code, "cannot rename actor '" + from + "': " + why.detail};
  });
}

} // namespace troupe::operations
