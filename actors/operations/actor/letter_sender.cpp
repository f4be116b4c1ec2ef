#include "actors/operations/actor/letter_sender.hpp"

#include "actors/admin_client/group_commits.hpp"
#include "actors/application/bulk_records.hpp"
#include "actors/application/committed_state.hpp"
#include "actors/worker/any_thread/output_writer.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/schema_client/record_filter.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/worker/failures/replay_progress.hpp"

namespace troupe::operations {

namespace {

constexpr std::size_t replay_chunk_bytes = 4 << 20;
/// A killed replay holds back the readers of its topics for this long.
constexpr std::chrono::minutes replay_transaction_timeout{1};
// Together, these stay below the default of offset.metadata.max.bytes.
constexpr std::size_t refused_letters_max = 100;
constexpr std::size_t replay_selections_max_bytes = 2'000;

struct letter_selection {
  std::optional<std::string> key;
  std::vector<schema_client::field_condition> conditions;
  std::size_t timer_instances = SIZE_MAX;
  std::optional<std::int64_t> only_offset;

  bool excludes(offset at) const { return only_offset && *only_offset != at.value(); }

  bool matches(const letter_copy& copy) const {
    const auto& record = copy.record;
    auto view = [](const std::optional<bytes>& data) { return data ? std::optional{data->view()} : std::nullopt; };
    auto header = [&](std::string_view name) {
      std::optional<std::string_view> last;
      for (const auto& one : record.headers)
        if (one.key == name)
          last = view(one.value);
      return last;
    };
    return (!copy.timer_instance || *copy.timer_instance < timer_instances) && (!key || view(record.key) == key)
           && schema_client::meets_all(conditions, view(record.key), view(record.value), header);
  }
};

std::string selection_terms(const letter_source& source, const replay_options& options) {
  auto terms = options.key ? ",k" + security::to_base64(*options.key) : "";
  for (const auto& condition : options.conditions)
    terms += ",w" + security::to_base64(condition);
  if (options.letter)
    terms += ",o" + security::to_base64(std::to_string(options.letter->at.value()));
  if (source.timer_instances)
    terms += ",t" + security::to_base64(std::to_string(*source.timer_instances));
  return terms;
}

result<letter_selection> selection_of(std::string_view terms) {
  letter_selection selection;
  for (const auto term : strings::split(terms, ',')) {
    if (term.empty())
      continue;
    const auto text = security::from_base64(term.substr(1)).value_or("");
    if (term.front() == 'k')
      selection.key = text;
    else if (term.front() == 't')
      selection.timer_instances = strings::to_number<std::size_t>(text).value_or(0);
    else if (term.front() == 'o')
      selection.only_offset = strings::to_number<std::int64_t>(text).value_or(-1);
    else if (auto condition = schema_client::field_condition::parse(text))
      selection.conditions.push_back(std::move(*condition));
    else
      return fail(std::move(condition));
  }
  return selection;
}

/// What the partitions of one replay share.
struct replay_run {
  admin_client& admin;
  const letter_source& source;
  const replay_options& options;
  std::string terms = selection_terms(source, options);
  replay_report report{};
  std::size_t sent = 0;
  bool is_replay_topic_open = false;

  bool is_over() const { return sent == options.count || options.is_cancelled(); }
};

class partition_replay {
public:
  partition_replay(replay_run& run, client::named_partition letters, client::group_offset committed, offset end)
      : run_(run), letters_(std::move(letters)), committed_(std::move(committed)), end_(end) {}

  /// `until` may be before the partition's end.
  result<void> run(offset from, offset until) {
    from_ = from;
    progress_.sent.try_emplace(run_.terms, 0);
    for (const auto& [terms, until] : progress_.sent) {
      auto selection = selection_of(terms);
      if (!selection)
        return fail(std::move(selection));
      selections_[terms] = std::move(*selection);
    }
    if ((run_.options.key || run_.options.letter || !run_.options.conditions.empty())
        && to_words(worker::replay_progress{progress_.sent, {}}).size() > replay_selections_max_bytes)
      return fail(errc::invalid_argument, "too many different selections are stored for " + letters_.to_string()
                                              + "; first send the older letters back, without --key and --where");
    while (from < until && !run_.is_over()) {
      const auto next = application_support::read_committed_chunk(run_.admin, letters_, from, until, replay_chunk_bytes)
                            .and_then([this](const application_support::batch_chunk& chunk) { return replay(chunk); });
      if (!next)
        return std::unexpected{next.error()};
      from = *next;
    }
    run_.report.is_complete &= from >= end_;
    return {};
  }

private:
  using pending_copy = std::pair<offset, letter_copy>;

  /// One transaction. Returns where the next one begins.
  result<offset> replay(const application_support::batch_chunk& chunk) {
    auto next = chunk.next;
    for (const auto& batch : chunk.batches)
      for (auto letter = batch.begin(); letter != batch.end() && letter->offset < next; ++letter)
        if (pending_bytes_ >= replay_chunk_bytes || run_.sent + pending_.size() == run_.options.count)
          next = letter->offset;
        else if (auto copy = run_.source.copy(*letter, mark_))
          consider(*letter, std::move(*copy));
        else
          return fail(std::move(copy));
    pending_bytes_ = 0;
    // Otherwise a count would never get past the letters of other actors.
    has_passed_letters_ |= next - from_ >= counted_offsets_max && next <= first_unsent_;
    if (!std::exchange(has_passed_letters_, false) && pending_.empty())
      return next;
    const auto copies = std::exchange(pending_, {});
    return open_destination(copies).and_then([&] { return send(copies, next); }).transform([next] { return next; });
  }

  result<void> open_destination(std::span<const pending_copy> copies) {
    const auto is_needed = std::ranges::any_of(copies, [](const auto& one) { return !one.second.through.empty(); });
    if (!is_needed || run_.options.only_checks || run_.options.skips || std::exchange(run_.is_replay_topic_open, true))
      return {};
    return run_.source.open_replay_topic();
  }

  void consider(const client::received_record& letter, letter_copy copy) {
    const auto at = letter.offset;
    auto show = [&](bool can_be_sent) {
      run_.report.until[letters_.partition] = at + 1;
      if (run_.options.on_letter)
        run_.options.on_letter(letters_.partition, letter, can_be_sent);
    };
    const auto is_never_sent = copy.topic.empty() && !copy.timer_instance;
    auto has_handled = [&](const auto& earlier) {
      const auto& selection = selections_.at(earlier.first);
      return at.value() < earlier.second && !selection.excludes(at) && (is_never_sent || selection.matches(copy));
    };
    if (copy.topic.empty() && !copy.skipped_as)
      return;
    if (!progress_.refused.contains(at.value()) && std::ranges::any_of(progress_.sent, has_handled)) {
      has_passed_letters_ |= at < first_unsent_;
    } else if (selections_.at(run_.terms).excludes(at)) {
      first_unsent_ = std::min(first_unsent_, at);
    } else if (copy.topic.empty()) {
      show(false);
      ++(run_.report.*copy.skipped_as);
      has_passed_letters_ |= is_never_sent;
      first_unsent_ = is_never_sent ? first_unsent_ : std::min(first_unsent_, at);
    } else if (selections_.at(run_.terms).matches(copy)) {
      show(true);
      pending_bytes_ += sizeof copy + client::credit_cost_bytes(copy.record);
      pending_.emplace_back(at, std::move(copy));
    } else {
      first_unsent_ = std::min(first_unsent_, at);
    }
  }

  /// A topic refuses a whole batch, so the letters at fault are found by halving.
  result<void> send(std::span<const pending_copy> copies, offset next) {
    auto written = run_.options.only_checks ? result<void>{} : write(copies, next);
    if (written) {
      for (const auto& [at, copy] : copies) {
        ++run_.report.records[copy.topic];
        run_.report.written_topics.insert(copy.destination());
      }
      run_.sent += copies.size();
    }
    if (written || copies.empty() || !worker::is_fault_of_record({.what = written.error()}))
      return written;
    if (const auto half = copies.size() / 2; half > 0)
      return send(copies.first(half), copies[half].first).and_then([&] { return send(copies.subspan(half), next); });
    return note_refusal(copies.front().first, written.error()).and_then([&] { return write({}, next); });
  }

  result<void> note_refusal(offset at, const error& why) {
    progress_.refused.insert(at.value());
    if (progress_.refused.size() > refused_letters_max)
      return fail(why.code, "more than " + std::to_string(refused_letters_max) + " letters of " + letters_.to_string()
                                + " are refused; fix the cause, or select the others with --where: " + why.detail);
    first_unsent_ = std::min(first_unsent_, at);
    ++run_.report.refused;
    run_.report.warnings.push_back("the dead letter at offset " + std::to_string(at.value()) + " of "
                                   + letters_.to_string() + " is left for the next replay: " + why.detail);
    return {};
  }

  result<void> write(std::span<const pending_copy> copies, offset next) {
    application_support::atomic_write transaction{run_.source.transactional_id, {}, run_.source.position_group, {},
                                                  {{letters_, committed_}},     {}, replay_transaction_timeout};
    auto progress = progress_;
    for (const auto& [at, copy] : copies) {
      if (!run_.options.skips)
        transaction.records[copy.destination()].push_back(copy.record);
      progress.refused.erase(at.value());
    }
    client::group_offset position{std::min(first_unsent_, next)};
    progress.sent[run_.terms] = std::max(progress.sent[run_.terms], next.value());
    progress.trim(position.next.value());
    if (position.next < end_)
      position.metadata = to_metadata(mark_) + to_words(progress);
    transaction.offsets = [all = client::offset_map{{letters_, position}}](const auto&) { return all; };
    return application_support::write_atomically(run_.admin, std::move(transaction)).transform([&] {
      committed_ = position;
      progress_ = progress;
    });
  }

  replay_run& run_;
  client::named_partition letters_;
  client::group_offset committed_;
  offset end_; ///< of the partition
  offset from_{0};
  worker::input_mark mark_ = worker::parse_input_mark(committed_.metadata);
  worker::replay_progress progress_ = worker::parse_replay_progress(committed_.metadata);
  std::map<std::string, letter_selection> selections_; ///< by their terms
  std::vector<pending_copy> pending_;
  std::size_t pending_bytes_ = 0;
  offset first_unsent_{INT64_MAX};
  bool has_passed_letters_ = false; ///< so the position is worth committing, even without a copy
};

/// Where the run stops reading a partition with the records from `from` to `end`.
offset reading_limit(const replay_run& run, partition_id partition, offset from, offset end) {
  const auto& options = run.options;
  auto until = from + std::min(end - from, run.source.records_max);
  if (options.letter)
    until = std::min(until, options.letter->partition == partition ? options.letter->at + 1 : from);
  if (options.until)
    until = std::min(until, options.until->contains(partition) ? options.until->at(partition) : from);
  return until;
}

result<void> check_single_letters(admin_client& admin) {
  const auto is_supported = application_support::has_metadata_level(admin, metadata::metadata_level::single_letters);
  if (is_supported && !*is_supported)
    return fail(errc::unsupported_version, "a single dead letter can be selected only after `troupe cluster upgrade`");
  return is_supported.transform([](bool) {});
}

} // namespace

result<replay_report> send_letters(admin_client& admin, const letter_source& source, const replay_options& options) {
  if (auto supported = options.letter ? check_single_letters(admin) : result<void>{}; !supported)
    return fail(std::move(supported));
  auto commits =
      (options.only_checks ? result<void>{} : application_support::abort_earlier_write(admin, source.transactional_id))
          .and_then([&] { return fetch_group_commits(admin, source.position_group, false); });
  auto ends =
      commits.and_then([&](const auto&) { return admin.list_offsets(source.topic, admin_client::latest, true); });
  auto starts = ends.and_then([&](const auto&) { return admin.list_offsets(source.topic, admin_client::earliest); });
  if (!starts)
    return fail(std::move(starts));
  replay_run run{admin, source, options};
  for (const auto& [partition, end] : *ends) {
    const client::named_partition letters{source.topic, partition};
    const auto from = std::max({(*commits)[letters].next, (*starts)[partition], offset{0}});
    const auto until = reading_limit(run, partition, from, end);
    if (until <= from && (options.letter || options.until))
      continue;
    if (auto done = partition_replay{run, letters, (*commits)[letters], end}.run(from, until); !done)
      return fail(done.error().code, done.error().detail
                                         + (run.sent == 0 || options.only_checks
                                                ? ""
                                                : "; letters sent before that: " + std::to_string(run.sent)));
  }
  // This waits for the last transaction's markers. Until then, a listing would still show the letters that were sent.
  if (run.sent > 0 && !options.only_checks)
    std::ignore = application_support::abort_earlier_write(admin, source.transactional_id);
  return std::move(run.report);
}

} // namespace troupe::operations
