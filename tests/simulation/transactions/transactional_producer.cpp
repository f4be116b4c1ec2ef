#include "runtime/metadata/topic_name.hpp"
#include "runtime/record/builder.hpp"
#include "runtime/wire/add_offsets_to_txn.hpp"
#include "runtime/wire/add_partitions_to_txn.hpp"
#include "runtime/wire/end_txn.hpp"
#include "runtime/wire/init_producer_id.hpp"
#include "runtime/wire/produce.hpp"
#include "runtime/wire/txn_offset_commit.hpp"
#include "tests/simulation/transactions/sequential_client.hpp"
#include "tests/simulation/transactions/workload.hpp"
#include <troupe/check.hpp>

namespace troupe::simulation::cluster {

namespace {

class transaction_writer final : public sequential_client {
public:
  transaction_writer(const world_parts& world, transaction_checker& checks, const std::string& id, bool is_rival,
                     std::uint64_t seed)
      : sequential_client(world, id + (is_rival ? "2" : "1"), seed), checks_(checks), id_(id) {
    after(is_rival ? draw(10'000) : 0, [this] { init(takeover); });
  }

private:
  static constexpr producer_session takeover{-1, -1};
  using phase = observed_transaction::phase;

  static constexpr auto top_error = [](auto& r) { return r.error_code; };
  static constexpr auto partition_error = [](auto& r) { return r.topics.at(0).partitions.at(0).error_code; };

  const topic_wish& topic() const { return world_.drawn.topic_of(workload::transactions); }
  place coordinator() const { return coordinator_of(metadata::transaction_topic_name, id_); }

  /// The versions of the session's flow.
  destination flow(place to, wire::api_version v2_since) const {
    return is_v2_ ? destination{std::move(to), v2_since, v2_since}
                  : destination{std::move(to), 0, static_cast<wire::api_version>(v2_since - 1)};
  }

  /// Only Produce may be duplicated in the older flow: a late EndTxn would end the next transaction (KAFKA-17754).
  template <class Response, class Request>
  void step(const destination& to, const Request& request, auto code_of, auto then) {
    if ((is_v2_ || Request::api == wire::api_key::produce) && Request::api != wire::api_key::init_producer_id
        && random_.one_in(5))
      send_late(to, request);
    call<Response>(to, request, code_of, [this, then](wire::error_code code, const Response& response) {
      if (code == wire::error_code::none)
        then(response);
      else
        failed(code);
    });
  }

  void failed(wire::error_code code) {
    auto commits_too_late =
        code == wire::error_code::invalid_txn_state && is_v2_ && current_ && current_->now == phase::commit_requested;
    // After a recovery or the adoption of a head, its rival gets a new producer id instead of the next epoch.
    auto has_lost_id = code == wire::error_code::invalid_producer_id_mapping
                       && (world_.drawn.gets_clone || world_.drawn.incarnation > 0
                           || std::ranges::count(world_.drawn.lasting_faults, "lost-majority") > 0);
    if (code != wire::error_code::producer_fenced && code != wire::error_code::invalid_producer_epoch
        && !commits_too_late && !has_lost_id)
      wrong("unexpected " + status());
    after(draw(8'000), [this] { init(random_.one_in(3) ? session_ : takeover); });
  }

  void init(producer_session from) {
    step<wire::init_producer_id_response>(
        {coordinator(), 3},
        wire::init_producer_id_request{id_, simulated_transaction_timeout_ms, from.first, from.second}, top_error,
        [this](auto& r) {
          session_ = {r.producer_id, r.producer_epoch};
          checks_.initialized(session_);
          world_.records.id_given(world_.drawn.name, "producer id", r.producer_id, id_);
          sequences_.clear();
          is_v2_ = random_.one_in(2);
          begin();
        });
  }

  void begin() {
    current_ = &checks_.begin(name());
    writes_.clear();
    note("begins " + current_->name + " as " + std::to_string(session_.first) + "/" + std::to_string(session_.second)
         + (is_v2_ ? " with KIP-890" : ""));
    if (random_.one_in(2))
      return write();
    fetch_offset(id_, topic().name, [this](std::int64_t input) {
      current_->input = {id_, input};
      write();
    });
  }

  void write() {
    auto partition = draw(topic().partitions);
    if (is_v2_)
      return produce(partition);
    wire::add_partitions_to_txn_request request{
        {}, id_, session_.first, session_.second, {{topic().name, {partition}}}};
    step<wire::add_partitions_to_txn_response>({coordinator(), 0, 3}, request, partition_error,
                                               [this, partition](auto&) { produce(partition); });
  }

  /// An input's first output has a key of its own, so that compaction keeps it.
  keyed_value next_record() {
    auto text = current_->name + "." + std::to_string(current_->writes.size());
    if (current_->input && current_->writes.empty())
      return {text, text};
    auto deletes = !world_.drawn.removes_markers && random_.one_in(8); // tombstones would expire with the markers
    return {"k" + std::to_string(draw(6)), deletes ? std::nullopt : std::optional{text}};
  }

  void produce(std::int32_t partition) {
    record::batch_options options;
    options.producer_id = producer_id{session_.first};
    options.producer_epoch = producer_epoch{session_.second};
    options.base_sequence = sequences_[partition]++;
    options.is_transactional = true;
    record::batch_builder builder{options};
    auto content = next_record();
    CHECK(builder.add(world_.clock.wall(), content.key, content.value).has_value());
    wire::produce_request request{id_, -1, 5'000, {{topic().name, {}, {{partition, builder.build()}}}}};
    auto to = flow({topic().name, partition}, 12);
    if (random_.one_in(12)) { // the request is stuck in the network, and the producer gives up
      send_late(to, request);
      return end(false, !is_v2_);
    }
    step<wire::produce_response>(
        to, request, [](auto& r) { return r.responses.at(0).partition_responses.at(0).error_code; },
        [this, partition, content, sent = world_.clock.wall(), by_zombie = checks_.is_zombie(session_)](auto& r) {
          auto at = r.responses[0].partition_responses[0].base_offset;
          checks_.acknowledged(*current_, {partition, at}, content, by_zombie);
          writes_.push_back(written({topic().name, partition}, at, content.key, content.value, sent));
          if (has_recovered_)
            stop(); // the coordinator has to abort this one
          else if (random_.one_in(2))
            write();
          else
            after(random_.one_in(30) ? draw(2 * simulated_transaction_timeout_ms) : 0, [this] { add_offsets(); });
        });
  }

  void add_offsets() {
    if (!current_->input)
      return end(!random_.one_in(4));
    if (is_v2_)
      return commit_offsets();
    step<wire::add_offsets_to_txn_response>({coordinator()},
                                            wire::add_offsets_to_txn_request{id_, session_.first, session_.second, id_},
                                            top_error, [this](auto&) { commit_offsets(); });
  }

  void commit_offsets() {
    wire::txn_offset_commit_request request{id_,
                                            id_,
                                            session_.first,
                                            session_.second,
                                            -1,
                                            {},
                                            {},
                                            {{topic().name, {{0, current_->input->second + 1, -1, {}}}}}};
    step<wire::txn_offset_commit_response>(flow(coordinator_of(metadata::offsets_topic_name, id_), 5), request,
                                           partition_error, [this](auto&) { end(!random_.one_in(4)); });
  }

  void end(bool commits, bool needs_epoch = false) {
    note((commits ? "commits " : "aborts ") + current_->name);
    current_->now = commits ? phase::commit_requested : phase::aborted;
    step<wire::end_txn_response>(flow(coordinator(), 5),
                                 wire::end_txn_request{id_, session_.first, session_.second, commits}, top_error,
                                 [this, commits, needs_epoch, by_zombie = checks_.is_zombie(session_)](auto& r) {
                                   if (commits) {
                                     checks_.committed(*current_, by_zombie);
                                     world_.features.saw(feature::transactions);
                                   }
                                   for (auto& one : std::exchange(writes_, {}))
                                     commits ? conserve(one) : world_.records.forbid(one);
                                   has_recovered_ |= commits && finishing_;
                                   if (is_v2_) {
                                     session_ = {r.producer_id, r.producer_epoch};
                                     sequences_.clear();
                                   }
                                   if (needs_epoch)
                                     after(draw(500), [this] { init(session_); });
                                   else
                                     begin();
                                 });
  }

  transaction_checker& checks_;
  std::string id_;
  producer_session session_ = takeover;
  bool is_v2_ = false;
  bool has_recovered_ = false;
  std::map<std::int32_t, std::int32_t> sequences_;
  observed_transaction* current_ = nullptr;
  std::vector<written_to> writes_; ///< of that one
};

} // namespace

std::unique_ptr<client> make_transactional_producer(const world_parts& world, transaction_checker& checks,
                                                    const std::string& id, bool is_rival, std::uint64_t seed) {
  return std::make_unique<transaction_writer>(world, checks, id, is_rival, seed);
}

} // namespace troupe::simulation::cluster
