#include "actors/worker/instance/instance.hpp"

#include "actors/client/consumer_rest.hpp"
#include "actors/client/producer_actor.hpp"
#include "actors/supervision/tree.hpp"
#include "actors/worker/any_thread/input_progress.hpp"
#include "actors/worker/any_thread/state_actor.hpp"
#include "actors/worker/any_thread/topic_references.hpp"
#include "actors/worker/handler/caf_handler.hpp"
#include "actors/worker/instance/instance_reads.hpp"
#include "actors/worker/instance/instance_setup.hpp"
#include "actors/worker/instance/progress_tracker.hpp"
#include "actors/worker/instance/repartition_purger.hpp"
#include "actors/worker/instance/rescale_gate.hpp"
#include "actors/worker/instance/state_checks.hpp"
#include "actors/worker/instance/step_driver.hpp"
#include "actors/worker/instance/task_runner.hpp"
#include "runtime/metadata/input_ends.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/instance/instance_offsets.hpp"
#include "runtime/worker/instance/restore_progress.hpp"
#include "runtime/worker/instance/stream_machine.hpp"
#include "runtime/worker/state/run_id.hpp"
#include "runtime/worker/state/state_version.hpp"
#include "runtime/worker/time/invariants.hpp"

#include <troupe/transactional_producer.hpp>

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

constexpr std::int64_t abort_timeout_ms = 2'000;
constexpr std::chrono::seconds restore_stall_time{30};
constexpr std::chrono::milliseconds commit_retry_time{20};
/// An idle instance notes this often that its local state is complete.
constexpr std::chrono::minutes local_state_interval{1};

class actor_instance {
public:
  static constexpr const char* name = "actor_instance";

  actor_instance(caf::event_based_actor* self, instance_settings settings)
      : self_(self), settings_(std::move(settings)),
        actor_(*settings_.actor), changelog_{metadata::changelog_topic(actor_.definition.name),
                                             partition_id{settings_.number}},
        children_(self, name), writer_(self) {}

  caf::behavior start() {
    children_.log_to(actor_.log);
    self_->set_down_handler([this](const caf::down_msg& down) { children_.on_down(down); });
    self_->set_exit_handler([this](const caf::exit_msg& exit) {
      if (std::ranges::find(readers_, exit.source) == readers_.end()) // a consumer that ends sends one to its handler
        self_->quit(exit.reason);
    });
    self_->set_exception_handler([this](std::exception_ptr& thrown) { return on_exception(thrown); });
    settings_.history->status->set_state(instance_state::starting);
    fence();
    return {
        [this](client::handed_batch& batch) { on_batch(batch); },
        [this](const client::partition_notice& notice) { on_notice(notice); },
        [this](const client::delivery_report& report) { on_report(report); },
        [this](handler_step& step) { on_step(step); },
        [this](const task_end& end) { tasks_.ended(end); },
        [this](turn_wanted) { advance(); },
        [this](const handler_crashed& crash) { on_crash(crash); },
        [this](const identity_changed& change) { settings_.identity = change.identity; },
        [this](state_read& asked) { on_read(std::move(asked.read)); },
        [this](const survey_ptr& survey) { progress_.add(*survey); },
        [this](input_scanned& result) { progress_.add(std::move(result)); },
        [this](drain_calls) { drain(caf::actor_cast<caf::actor>(self_->current_sender())); },
        [this](event_time_active) { progress_.follow_others(); },
        [this](caf::leave_atom) {
          caf::anon_send(caf::actor_cast<caf::actor>(settings_.parent), caf::leave_atom_v, settings_.number);
        },
        [this](freeze_input) { freeze(); },
        [this](finish_work) { finish(); },
    };
  }

private:
  template <class Response, class Handle, class Request, class Then>
  void ask(const Handle& to, Request request, Then then) {
    // A client that terminates is handled by its supervisor.
    self_->request(to, caf::infinite, std::move(request))
        .then([then](Response& response) { then(response); }, [](const caf::error&) {});
  }

  /// Only before the handler starts, during a commit and in serve_reads().
  call_state& state() { return driver_.state(); }

  /// Terminates the instance if `what` is an error.
  bool failed(std::string_view action, const error& what) {
    if (what != errc::none)
      quit("cannot " + std::string{action} + ": " + what.message());
    return what != errc::none;
  }

  // --- effects ---

  /// The one loop of effects. It runs after each event; one that an effect causes joins the running loop.
  void advance() {
    if (std::exchange(is_advancing_, true))
      return;
    while (auto next = driver_.next_effect())
      carry_out(*next);
    is_advancing_ = false;
  }

  void carry_out(const step_effect& next) {
    if (const auto* batch = std::get_if<effect::release_batch>(&next))
      self_->send(input_reader_, client::batch_done{batch->id});
    else if (const auto* flow = std::get_if<effect::regulate_input>(&next))
      regulate(*flow);
    else if (const auto* rest = std::get_if<effect::rest_input>(&next))
      caf::anon_send(caf::actor_cast<caf::actor>(input_reader_), client::consumer_rest{rest->duration_ms});
    else if (std::holds_alternative<effect::release_outputs>(next))
      write_outputs_and_changes();
    else if (const auto* due = std::get_if<effect::commit>(&next))
      commit(due->offsets);
    else if (std::holds_alternative<effect::serve_reads>(next))
      serve_reads();
    else if (std::holds_alternative<effect::record_crash>(next))
      commit_crash(driver_.take_crash());
    else if (std::holds_alternative<effect::end>(next))
      quit(settings_.history->status->get().last_error);
  }

  void regulate(const effect::regulate_input& flow) {
    const auto& [topic, partition] = flow.input;
    if (flow.next)
      self_->send(input_reader_, client::seek_partition{topic, partition, client::start_point::at(*flow.next)});
    if (flow.is_paused)
      self_->send(input_reader_, client::pause_partition{topic, partition});
    else
      self_->send(input_reader_, client::resume_partition{topic, partition});
    if (flow.needs_confirmation) // the response follows all batches that the reader has sent before the pause
      ask<client::partition_position>(input_reader_, client::get_position{}, [this, input = flow.input](const auto&) {
        intake_->partition(input).confirm_pause();
        advance();
      });
  }

  // --- starting ---

  void fence() {
    if (!actor_.has_changelog() && !actor_.is_exactly_once())
      return fetch_commit();
    auto producer = client::spawn_transactional_producer(
        self_->system(), *actor_.cluster, step_producer_options(),
        {actor_.definition.name + "-" + std::to_string(settings_.number), transaction_timeout_of(actor_)});
    if (!producer)
      return quit(producer.error().message());
    transactions_ = *producer;
    auto abort = [](const caf::actor& to) { caf::anon_send(to, client::close_producer{abort_timeout_ms}); };
    transactions_id_ = children_.add(supervision::tree::actor_client, {.stop = abort}, supervision::untyped(*producer));
    ask<client::transaction_result>(transactions_, client::init_transactions{}, [this](const auto& outcome) {
      if (outcome.what == errc::permission_denied && !actor_.node)
        end_job_without_transactions();
      else if (!failed("initialize transactions", outcome.what))
        fetch_commit();
    });
  }

  /// No plan checks the ACLs of a job, and no `troupe status` would show that it keeps restarting.
  void end_job_without_transactions() {
    auto why = "cannot initialize transactions: the actor needs Write on the transactional ids with the prefix "
               + actor_.definition.name + '-';
    if (!actor_.has_changelog() && !actor_.has_repartition_topic())
      why += "; add that ACL, or set its guarantee to at-least-once";
    fail_for_good({errc::permission_denied, why});
  }

  void fetch_commit() {
    ask<client::committed_fetched>(settings_.member, client::fetch_committed{settings_.partitions},
                                   [this](auto& found) {
                                     if (!failed("fetch the committed offsets", found.what))
                                       fetch_other_commits(std::move(found.offsets));
                                   });
  }

  /// They show whether a partition without a commit is newer than the actor's first read.
  void fetch_other_commits(client::offset_map own) {
    const auto may_be_new = [&](const auto& one) {
      return one.partition > partition_id{0} && (!own.contains(one) || parse_input_mark(own.at(one).metadata).unread);
    };
    if (actor_.gapless_topics().empty() || std::ranges::none_of(settings_.partitions, may_be_new))
      return on_commit_fetched(own, own);
    list_commits(self_, *actor_.cluster, actor_.definition.name, true, [this, own](const auto& group) {
      if (group)
        on_commit_fetched(own, *group);
      else
        failed("fetch the offsets of its other instances", group.error());
    });
  }

  void on_commit_fetched(client::offset_map found, const client::offset_map& group) {
    const auto has_commit = !found.empty();
    if (!adopt_promoted_changelog(actor_, settings_.changelog, changelog_.partition, found))
      return fail_without_state("was not copied up to the same commit as the offsets");
    // The instance commits all its partitions together, but an operator may have chosen the offsets of only some.
    const auto is_own = [](const auto& one) { return parse_input_mark(one.second.metadata).changelog.has_value(); };
    const auto has_all_offsets = found.size() == settings_.partitions.size() || std::ranges::any_of(found, is_own);
    offsets_.load(std::move(found), settings_.partitions, actor_.definition.incarnation);
    for (const auto image = settings_.image(); const auto& topic : actor_.gapless_topics())
      if (const auto* input = image ? image->find_topic(topic) : nullptr)
        offsets_.note_partitions(topic, std::ssize(input->partitions), group);
    auto commit = offsets_.positions();
    for (const auto& input : intake_ ? settings_.partitions : client::partition_set{})
      intake_->partition(input).resume(commit.at(input));
    if (!put_repeats_first())
      return;
    rescale_.load(commit);
    auto is_first = !std::exchange(settings_.history->has_loaded_crashes, true); // else this process has survived
    for (const auto& [input, position] : commit) {
      const auto mark = parse_input_mark(position.metadata);
      state().reset_at_ms = std::max(state().reset_at_ms, mark.reset);
      // The handler gets only the marks that a record ahead needs.
      if (mark.answered > position.next.value() || !mark.former_names.empty() || former_homes_of(mark.cuts))
        marks_->emplace(input, mark);
      if (is_first)
        settings_.history->crashes.load(input, position);
    }
    if (!actor_.has_changelog())
      return start_processing();
    if (has_lost_changelog(settings_.changelog, commit))
      return fail_without_state("was deleted");
    if (!has_commit && actor_.definition.inputs.empty() && !actor_.type.is_stateless()
        && !settings_.deleted_changelog.is_zero()) {
      // Its commit was deleted with the changelog. The new one makes the loss outlive this process.
      commit.begin()->second.metadata =
          to_metadata({.changelog = changelog_mark{settings_.deleted_changelog, offset{1}}});
      return ask<client::offsets_committed>(settings_.member, client::commit_offsets{commit},
                                            [this](const auto& outcome) {
                                              if (!failed("commit", outcome.what))
                                                fail_without_state("was deleted");
                                            });
    }
    changelog_end_ = marked_changelog_end(settings_.changelog, commit);
    restore_.emplace(has_all_offsets ? std::optional{changelog_end_} : std::nullopt, actor_.is_exactly_once());
    settings_.history->status->set_state(instance_state::restoring);
    auto from = restorer_.open(settings_.standby.get());
    if (!from)
      return fail_in_state(from.error());
    restore_reader_ = read({*from});
    watch_restore();
  }

  /// A reset has forgotten the state of some keys, and no newer record may be handled before their inputs have rebuilt
  /// it. Terminates the instance if it cannot read those.
  bool put_repeats_first() {
    const auto repeats = offsets_.pending_repeats();
    if (!repeats)
      return true;
    const client::named_partition replays{actor_.replay_topic, repeats->first};
    if (!intake_ || !settings_.partitions.contains(replays)) {
      quit("a reset of some keys has left their inputs in topic '"
           + metadata::owned_topic(actor_.definition.name, metadata::topic_role::replay)
           + "', which the actor cannot read: it needs Read on that topic; if that was deleted, " + reset_hint());
      return false;
    }
    intake_->give_precedence(replays, repeats->second);
    return true;
  }

  std::string reset_hint() const {
    return "`troupe actor reset " + actor_.definition.name + "` starts again with empty stores";
  }

  void show_state_lost(bool is_lost) {
    settings_.history->status->update([is_lost](instance_status& status) { status.is_state_lost = is_lost; });
  }

  void fail_without_state(const std::string& cause) {
    show_state_lost(true);
    fail_for_good(
        {errc::not_found, "the state is lost: topic '" + changelog_.topic + "' " + cause + "; " + reset_hint()});
  }

  void fail_for_good(const error& why) {
    settings_.history->failure_code = why.code;
    settings_.history->note_failure(why.detail, std::nullopt);
    quit(why.detail);
  }

  supervision::child_id read(std::vector<client::assignment> assignments) {
    const auto is_merged =
        actor_.definition.inputs.size() > (actor_.forwards ? 2U : 1U) || (intake_ && actor_.is_singleton());
    auto consumer = spawn_reader(self_, *actor_.cluster, std::move(assignments), is_merged);
    if (!consumer) {
      quit(consumer.error().message());
      return 0;
    }
    readers_.push_back(consumer->address());
    input_reader_ = *consumer; // that of the inputs is the last
    return children_.add(supervision::tree::actor_client, {}, supervision::untyped(*consumer));
  }

  void watch_restore() {
    supervision::run_after(self_, restore_stall_time, [this, before = restorer_.next()] {
      if (restore_reader_ == 0)
        return;
      if (restorer_.next() != before)
        return watch_restore();
      show_state_lost(restore_->has_seen_end());
      quit("cannot restore the stores: " + changelog_.to_string() + " is readable up to offset "
           + std::to_string(before.value()) + ", and the last commit needs " + std::to_string(changelog_end_.value())
           + (restore_->has_seen_end() ? "; if its records are lost, " + reset_hint() : ""));
    });
  }

  void on_restored() {
    children_.remove(std::exchange(restore_reader_, 0));
    copy_ = restorer_.take();
    copy_->hand_over(state().stores);
    changelog_end_ = std::max(changelog_end_, copy_->next()); // a reset of the offsets removes the mark
    show_state_lost(false);
    if (auto version = state_version(state().stores, actor_.version()); !version)
      return fail_for_good(version.error());
    if (auto divided = check_stored_homes(settings_, state().stores); !divided)
      return quit(divided.error().detail);
    const auto mismatch = restore_->compare(has_handler_state(state().stores));
    if (actor_.definition.inputs.empty() || mismatch == restore_progress::mismatch::none)
      return start_with_state();
    check_input_is_new(self_, settings_, *restore_, [this](const auto& checked) {
      if (checked)
        start_with_state();
      else if (checked.error() == errc::not_found)
        fail_for_good(checked.error());
      else
        quit(checked.error().detail);
    });
  }

  void start_with_state() {
    if (copy_->is_on_disk())
      keep_local_state_current();
    const auto& seed = actor_.cluster->seed;
    const auto run = (static_cast<std::uint64_t>(actor_.wall_ms()) << 20) + self_->id();
    state().call_ids = random_source{seed ? *seed ^ random_source{run}.next() : system_seed()};
    if (actor_.type.traits().acts_exactly_once)
      if (const auto stored = ensure_run_id(state().stores, state().call_ids.next()); !stored)
        return fail_in_state(stored.error());
    if (!actor_.definition.retiring)
      tasks_.restore(state().stores);
    start_processing();
  }

  void on_step(handler_step& step) {
    if (!step.result.broken_invariant.empty())
      throw broken_invariant{step.result.broken_invariant};
    if (!check_local_state())
      return;
    if (step.result.needs_newer_node && settings_.step_aside)
      settings_.step_aside("only other nodes know the type of a message");
    actor_.stores->note_size(settings_.number, state().stores.size_bytes());
    offsets_.note_step(step);
    driver_.on_step(step);
    advance();
    tasks_.start();
  }

  void on_crash(const handler_crashed& crash) {
    actor_.trials->note_crash(crash.report);
    driver_.on_crash(crash);
    advance();
  }

  void keep_local_state_current() {
    supervision::run_after(self_, local_state_interval, [this] {
      must_persist_ = true;
      request_read();
      keep_local_state_current();
    });
  }

  void fail_in_state(const error& why) {
    if (why == errc::no_space && settings_.step_aside)
      settings_.step_aside(why.detail);
    quit(why.detail);
  }

  /// Terminates the instance if its backend has failed, because a read may then have missed an entry.
  bool check_local_state() {
    auto problem = copy_ ? copy_->failure() : std::nullopt;
    if (problem)
      fail_in_state(*problem);
    return !problem;
  }

  void on_batch(client::handed_batch& batch) {
    if (!is_changelog(batch.records.topic())) {
      if (is_frozen_)
        return;
      if (intake_)
        intake_->set_clock(wall_instant{actor_.wall_ms()});
      machine_.add_batch(std::move(batch.records), batch.id);
      return advance();
    }
    if (restore_reader_ == 0)
      return;
    if (auto applied = restorer_.on_batch(batch.records); !applied)
      return fail_in_state(applied.error());
    restore_->add(batch.records);
    self_->send(batch.from, client::batch_done{batch.id});
  }

  void on_notice(const client::partition_notice& notice) {
    using enum client::partition_notice::kind;
    if (!is_changelog(notice.topic)) {
      on_input_notice(notice);
    } else if (auto taken = restorer_.on_notice(notice); !taken) {
      quit(taken.error().detail);
    } else if (restore_reader_ != 0 && notice.what == end_of_partition && restore_->add_end(notice.next)) {
      on_restored();
    }
  }

  bool is_changelog(const std::string& topic) const { return actor_.has_changelog() && topic == changelog_.topic; }

  /// Whether records are gone that were written after the actor got this input. A mirror begins where its source does.
  bool has_lost_newer(const client::partition_notice& notice) const {
    const auto image = notice.what == client::partition_notice::kind::reset ? settings_.image() : nullptr;
    const auto* topic = image ? image->find_topic(notice.topic) : nullptr;
    return topic != nullptr && !topic->is_mirror()
           && metadata::input_ends::parse(actor_.definition.input_ends)
                  .has_lost_newer(notice.topic, notice.partition, notice.next);
  }

  void on_input_notice(const client::partition_notice& notice) {
    using enum client::partition_notice::kind;
    if (is_frozen_)
      return;
    const client::named_partition input{notice.topic, notice.partition};
    if ((notice.what == truncated || notice.what == reset) && notice.next < notice.from)
      offsets_.note_truncation(input, notice.next);
    if (auto taken = machine_.add_notice(notice, offsets_.is_unread(input) && !has_lost_newer(notice)); !taken)
      return quit(taken.error().detail);
    advance();
  }

  void start_processing() {
    progress_.start(offsets_.positions(), state());
    driver_.hold_for_commit(transactions_);
    if (actor_.forwards) // once, whatever the guarantee
      driver_.divert(actor_.definition.inputs.back(), transactions_);
    if (actor_.is_exactly_once())
      driver_.start(transactions_);
    else if (auto outputs = client::spawn_producer(self_->system(), *actor_.cluster, step_producer_options()))
      driver_.start(children_.adopt(supervision::tree::actor_client, *outputs));
    else
      return quit(outputs.error().message());
    if (actor_.definition.inputs.empty() || actor_.definition.retiring)
      return advance();
    machine_.assign(settings_.partitions, false);
    advance();
    std::vector<client::assignment> inputs;
    for (const auto& [input, position] : offsets_.positions())
      inputs.push_back({input.topic, input.partition, client::start_point::at(position.next, position.last_epoch)});
    read(std::move(inputs));
  }

  // --- committing ---

  /// The store changes are written beside the held outputs, so that they share their syncs.
  void write_outputs_and_changes() {
    const auto producer = caf::actor_cast<caf::actor>(transactions_);
    caf::anon_send(producer, client::begin_write_group{});
    driver_.release_outputs();
    write_changes();
    caf::anon_send(producer, client::end_write_group{});
  }

  void commit(const client::offset_map& offsets) {
    offsets_.move_to(offsets, progress_.marks(state()), intake_.get());
    if (const auto repeats = offsets_.pending_repeats();
        repeats && offsets_.positions().at({actor_.replay_topic, repeats->first}).next >= repeats->second)
      offsets_.note_repeats_handled();
    write_changes();
    awaits_changelog_ = !writer_.is_idle(); // the offsets' metadata has the end of the changelog
    if (!awaits_changelog_)
      commit_offsets();
  }

  void write_changes() {
    std::vector<client::new_record> changes;
    state().stores.take_changes([&](std::string_view key, std::optional<std::string_view> value) {
      changes.push_back(to_record({.key = key, .value = value, .partition = settings_.number}));
      const auto table = key.substr(0, key.find(state_name_separator));
      if (is_table_of_calls(table))
        tasks_.note_change(table, key.substr(table.size() + 1), value);
      else if (table == reply_table && value)
        reads_.note_reply(key.substr(table.size() + 1));
    });
    writer_.write(transactions_, changelog_.topic, std::move(changes), [this](const auto& delivery, const auto&) {
      changelog_end_ = std::max(changelog_end_, delivery.base_offset + delivery.count);
    });
  }

  void on_report(const client::delivery_report& report) {
    if (auto written = driver_.on_report(report); !written)
      quit(written.error().detail);
    else if (writer_.is_idle() && std::exchange(awaits_changelog_, false))
      commit_offsets();
    else
      advance();
  }

  client::offset_map marked_offsets() {
    auto all = offsets_.positions();
    for (auto& [input, position] : all) {
      auto mark = offsets_.mark(input, settings_.history->crashes);
      mark.cuts = rescale_.cuts_of(input);
      if (is_changelog(input.topic)) {
        position.next = changelog_end_;
        mark.unread = false;
      }
      // A singleton's other partitions may get instances of their own, which start with an empty changelog partition.
      auto end = input.partition == changelog_.partition ? changelog_end_ : offset{0};
      if (actor_.has_changelog())
        mark.changelog = {settings_.changelog, end};
      position.metadata = to_metadata(mark);
    }
    return all;
  }

  /// No commit is in flight, so the offsets are the committed ones.
  void commit_crash(const handler_crashed& crash) {
    ask<client::offsets_committed>(settings_.member, client::commit_offsets{marked_offsets()},
                                   [report = crash.report](const auto&) {});
  }

  void commit_offsets() {
    if (!transactions_)
      return ask<client::offsets_committed>(settings_.member, client::commit_offsets{marked_offsets()},
                                            [this](const auto& outcome) {
                                              if (failed("commit", outcome.what))
                                                return;
                                              machine_.committed();
                                              advance();
                                            });
    client::commit_transaction request{
        .offsets = marked_offsets(), .group = settings_.identity, .keep_open_on_rebalance = true};
    ask<client::transaction_result>(transactions_, std::move(request), [this](const auto& outcome) {
      if (outcome.what == errc::illegal_generation || outcome.what == errc::rebalance_in_progress)
        supervision::run_after(self_, commit_retry_time,
                               [this] { commit_offsets(); }); // until the transaction times out
      else if (!failed("commit", outcome.what))
        on_committed();
    });
  }

  void on_committed() {
    if (actor_.has_repartition_topic())
      purger_.committed(actor_.definition.inputs.back(), offsets_.positions());
    if (!actor_.replay_topic.empty())
      replay_purger_.committed(actor_.replay_topic, offsets_.positions());
    if (actor_.type.traits().acts_exactly_once)
      state().committed_offsets = offsets_.positions();
    must_persist_ = true;
    tasks_.committed(); // first, so that a read sees the new calls
    serve_reads();
    machine_.committed();
    advance();
  }

  // --- reads ---

  void on_read(std::shared_ptr<pending_read> read) {
    if (!actor_.has_changelog())
      return read->answer(refuse_read(wire::error_code::invalid_request,
                                      "its type is stateless, so it has no stores and keeps no replies"));
    reads_.add(std::move(read));
    request_read();
  }

  void request_read() {
    machine_.request_read(driver_.now());
    advance();
  }

  void serve_reads() {
    if (copy_ && std::exchange(must_persist_, false))
      copy_->committed(state().stores, changelog_end_, actor_.wall_ms());
    reads_.serve(state(), progress_);
    check_local_state();
  }

  // --- ending ---

  void drain(const caf::actor& parent) {
    tasks_.drain([this, parent] { self_->send(parent, calls_drained{settings_.number}); });
  }

  void freeze() {
    is_frozen_ = true;
    progress_.freeze();
  }

  void finish() {
    tasks_.finish();
    machine_.finish(false);
    advance();
  }

  /// The parent learns from the status whether this is a failure, and whose.
  void quit(const std::string& why) {
    settings_.history->exit_reason = why;
    tasks_.stop();
    machine_.abandon();
    advance();
    children_.remove(transactions_id_); // an open transaction would hold up read_committed consumers
    self_->quit(caf::make_error(caf::sec::runtime_error, why));
  }

  /// CAF then terminates the instance. Unlike quit(), this does not run the machine again on a state that is wrong.
  caf::error on_exception(std::exception_ptr& thrown) {
    try {
      std::rethrow_exception(thrown);
    } catch (const broken_invariant& broken) {
      const auto why =
          std::string{"an internal check has failed, so the instance restarts from its last commit: "} + broken.what();
      spdlog::error("actor {}: instance {}: {}", actor_.definition.name, settings_.number, why);
      settings_.history->exit_reason = why;
      tasks_.stop();
      children_.remove(transactions_id_);
      return caf::make_error(caf::sec::runtime_error, why);
    } catch (...) {
      return caf::scheduled_actor::default_exception_handler(self_, thrown);
    }
  }

  caf::event_based_actor* self_;
  instance_settings settings_;
  const placed_settings& actor_;
  client::named_partition changelog_;
  supervision::supervisor children_;
  output_writer writer_;
  std::shared_ptr<input_marks> marks_ = std::make_shared<input_marks>(); ///< constant once the handler runs
  std::shared_ptr<intake> intake_ = make_intake(settings_);
  stream_machine machine_{step_settings_of(handler_settings_of(settings_)),
                          {.is_job = !actor_.node, .lanes = intake_, .gapless_topics = actor_.gapless_topics()}};
  progress_tracker progress_{
      self_, settings_, intake_.get(), {machine_.positions(), [this] { advance(); }, [this] { machine_.publish(); }}};
  step_driver driver_{self_,    children_,
                      writer_,  stream_handler_settings(settings_, progress_, marks_),
                      machine_, [this] { advance(); }};
  instance_reads reads_{self_, *actor_.cluster, settings_.identity};
  task_runner tasks_{self_, settings_, state(), [this] { advance(); }};
  rescale_gate rescale_{self_, settings_, intake_.get(), [this](std::optional<std::int32_t> stage) {
                          progress_.enter_rescale_stage(stage);
                          machine_.publish();
                          advance();
                        }};
  repartition_purger purger_{self_, *actor_.cluster};
  repartition_purger replay_purger_{self_, *actor_.cluster};
  client::transactional_producer_actor transactions_;
  supervision::child_id transactions_id_ = 0;
  restorer restorer_{settings_.actor, settings_.number, settings_.changelog};
  supervision::child_id restore_reader_ = 0;
  std::optional<restore_progress> restore_; ///< from the start of the restore
  std::unique_ptr<changelog_copy> copy_;    ///< once the stores are restored
  std::vector<caf::actor_addr> readers_;
  client::consumer_actor input_reader_;
  instance_offsets offsets_{metadata::repartition_topic(actor_.definition.name)};
  offset changelog_end_{0};
  bool awaits_changelog_ = false;
  bool must_persist_ = false;
  bool is_frozen_ = false;
  bool is_advancing_ = false;
};

} // namespace

caf::actor spawn_instance(caf::actor_system& system, instance_settings settings) {
  const auto may_block = settings.actor->blocks_on_disk(settings.number);
  return spawn_state_to_block<actor_instance>(system, may_block, std::move(settings));
}

} // namespace troupe::worker
