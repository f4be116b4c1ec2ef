// The rule that a restore copies, and that nothing is removed from a folder until then.
#define CAF_SUITE borrowing
#include "caf/test/unit_test.hpp"

#include "tests/unit/runtime/tier/tier_rig.hpp"

using namespace troupe;
using namespace troupe::tier;

namespace {

using metadata::metadata_level;

/// Topic "t" is the source, with loose objects and pages. The rig's partition is the newest copy.
struct copies : tier_rig {
  explicit copies(metadata_level level = metadata_level::latest) : tier_rig(level) {
    also_advance = [this] {
      if (std::exchange(seen, version) != version)
        tell_changes();
      survey->advance(true);
      if (auto found = survey->take_commit())
        send_borrowings(node_id{1}, *found);
      purge.advance(true);
      return std::min(survey->due_ms(), purge.due_ms());
    };
    write(1'200);
    pass(20'000);
    source = folder();
    source_data = keys(".data");
  }

  void tell_changes() {
    metadata::metadata_delta delta;
    image().for_each_topic([&](const metadata::topic& one) {
      if (known_topics.insert(one.id).second)
        delta.topics.push_back({.id = one.id, .created = true, .configs = false, .partitions = {}});
    });
    survey->update(core.image(), delta);
    purge.update(core.image(), delta);
  }

  /// Without a leader.
  topic_partition create_copy(const std::string& topic, metadata::tier_state head) {
    head.history = {};
    metadata::restore_topic wanted{{topic, 1, 2, {}, {{"remote.storage.enable", "true"}}},
                                   {{partition_id{0}, leader_epoch{0}, head}}};
    if (!head.is_tiered())
      wanted.topic.configs = {{"cleanup.policy", "compact"}};
    return {run<metadata::create_topics_reply>(wanted).topics.front().id, partition_id{0}};
  }

  void lead(const topic_partition& which) {
    leaders.clear();
    name = which;
    leaders.emplace_back(*this, partition().leader, partition().leader_epoch);
  }

  void restore_as(const std::string& topic) { lead(create_copy(topic, state())); }

  /// The log stands for the one that has loaded the backup.
  void restore_as_backup(const std::string& topic) {
    auto head = state();
    head.kind = metadata::tier_kind::backup;
    goal.kind = head.kind;
    lead(create_copy(topic, head));
  }

  /// Moves the source's objects into the folder of another cluster, and returns its head.
  metadata::tier_state move_source_away() {
    leaders.clear();
    const auto moved = "two" + source.substr(cluster_id.size());
    for (const auto& key : keys()) {
      auto content = bucket.objects().at(key);
      if (key.ends_with(manifest_suffix)) {
        auto listed = decode_manifest(content.view()).value();
        listed.folders = {moved};
        content = encode_manifest(listed);
      }
      bucket.store(moved + key.substr(source.size()), content);
    }
    auto head = state();
    head.manifest = moved + head.manifest.substr(source.size());
    source = moved;
    source_data = keys(".data", source);
    return head;
  }

  void delete_topic(const std::string& topic) {
    run<metadata::delete_topics_reply>(metadata::delete_topics{{{topic, {}}}});
  }
  void finalize_upgrade() {
    commit({metadata::feature_level_record{"metadata.version", static_cast<std::int16_t>(metadata_level::latest)}});
  }
  const metadata::borrowing* entry() const { return image().borrowings().find(name); }
  bool owns_all() const {
    return entry() == nullptr
           && std::ranges::all_of(reachable(), [this](const std::string& key) { return key.starts_with(folder()); });
  }
  /// Also against a reader that has nothing cached.
  bool has_all_records() {
    open_reader(1'000'000);
    return state().has_records() && store_equals_log();
  }
  void pass_until_copied() {
    for (const auto end_ms = time_ms() + 600'000; entry() != nullptr && time_ms() < end_ms;)
      pass(10);
  }

  objects::simulated_object_store store{bucket};
  tier_ports ports{store, clock, options, board};
  std::optional<borrowing_survey> survey{std::in_place, ports};
  topic_purge purge{ports, [](const topic_id&) {}};
  metadata::metadata_version seen;
  std::set<topic_id> known_topics;
  std::string source;
  std::set<std::string> source_data;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(borrowing_tests, copies)

CAF_TEST(a restore copies every object within the store and leaves no orphan) {
  CAF_REQUIRE(!keys(".page").empty());
  const auto downloaded = bucket.counters().get_bytes;
  restore_as("copy");
  CAF_REQUIRE(entry() != nullptr);
  pass_until_copied();
  CAF_CHECK(owns_all());
  CAF_CHECK_EQUAL(bucket.counters().copies, source_data.size());
  CAF_CHECK_LESS(bucket.counters().get_bytes - downloaded, static_cast<std::uint64_t>(state().size_bytes) / 4);
  CAF_CHECK(keys(".data", source) == source_data);
  delete_topic("t");
  settle();
  CAF_CHECK(keys({}, source).empty());
  CAF_CHECK(has_all_records());
  CAF_CHECK(keys() == reachable());
}

CAF_TEST(a store that refuses to copy gets a download and an upload) {
  bucket.faults.refuses_copies = true;
  restore_as("copy");
  pass_until_copied();
  CAF_CHECK(owns_all() && has_all_records());
  CAF_CHECK_EQUAL(bucket.counters().copies, 1u);
}

CAF_TEST(nothing is removed from a folder while a copy borrows from it) {
  const auto needed = keys();
  const auto original = name;
  const auto copy = create_copy("copy", state());
  goal.start = state().end;
  settle();
  CAF_CHECK(std::ranges::includes(keys(), needed));
  goal.start = offset{0};
  lead(copy);
  pass_until_copied();
  CAF_CHECK(has_all_records());
  lead(original);
  pass(4 * options.grace_ms());
  CAF_CHECK(keys(".data").empty());
}

CAF_TEST(a source that has spared its objects removes them soon after the copy is deleted) {
  create_copy("copy", state());
  goal.start = state().end;
  pass(20 * options.grace_ms());
  CAF_CHECK(keys(".data") == source_data);
  delete_topic("copy");
  pass(4 * options.grace_ms());
  CAF_CHECK(keys(".data").empty());
}

CAF_TEST(the borrowing ends only once a head leads to the copies) {
  restore_as("copy");
  while (entry() != nullptr)
    pass(1);
  CAF_CHECK(owns_all());
}

CAF_TEST(a slow copy delays no upload and survives the commits of uploads) {
  bucket.faults.latency_min_ms = bucket.faults.latency_max_ms = 150;
  restore_as("copy");
  pass(3'000);
  auto uploads = 0;
  for (; entry() != nullptr && uploads < 100; ++uploads) {
    write(1);
    pass(options.upload_interval_ms + 1'500);
    CAF_CHECK_EQUAL(state().end, log.log_end());
  }
  CAF_CHECK_GREATER(uploads, 2);
  settle();
  CAF_CHECK(owns_all() && has_all_records());
  CAF_CHECK(keys() == reachable());
}

CAF_TEST(a restored backup reports its progress with each object) {
  bucket.faults.latency_min_ms = bucket.faults.latency_max_ms = 150;
  restore_as_backup("copy");
  std::set<std::uint64_t> reported;
  for (const auto end_ms = time_ms() + 60'000; entry() != nullptr && time_ms() < end_ms;) {
    pass(50);
    reported.insert(current().report().uncopied_bytes);
  }
  CAF_CHECK(owns_all() && has_all_records());
  CAF_CHECK_GREATER(reported.size(), keys(".data").size());
  CAF_CHECK_EQUAL(current().report().uncopied_bytes, 0u);
}

CAF_TEST(a restored backup does not wait for the upload interval after an outage) {
  options.upload_interval_ms = 300'000;
  bucket.faults.latency_min_ms = bucket.faults.latency_max_ms = 150;
  restore_as_backup("copy");
  pass(2'000);
  CAF_REQUIRE(!keys(".data").empty() && entry() != nullptr);
  bucket.faults.is_down = true;
  pass(1'000);
  bucket.faults.is_down = false;
  pass(30'000);
  CAF_CHECK(owns_all() && has_all_records());
}

CAF_TEST(an object that the source has lost is named and the others are copied) {
  const auto listed = decode_manifest(bucket.objects().at(state().manifest).view()).value();
  const auto lost = listed.parts.at(1);
  const auto content = bucket.objects().at(listed.key_of(lost));
  bucket.drop(listed.key_of(lost));
  restore_as("copy");
  pass(20'000);
  const auto report = current().report();
  CAF_CHECK((report.lost_at_source == std::vector{std::pair{lost.base, lost.end}}));
  CAF_CHECK(report.problem.find("offsets " + offset_ranges_text(report.lost_at_source)) != std::string::npos);
  CAF_CHECK_EQUAL(keys(".data").size(), source_data.size() - 1);
  const auto sequence = state().sequence;
  write(1);
  settle();
  CAF_CHECK_EQUAL(state().end, log.log_end());
  CAF_CHECK_EQUAL(state().sequence, sequence + 1); // the attempts write nothing
  bucket.store(listed.key_of(lost), content);
  pass_until_copied();
  CAF_CHECK(owns_all() && has_all_records());
  CAF_CHECK_EQUAL(current().report().problem, "");
}

CAF_TEST(a node copies at most four objects at once) {
  std::vector<std::shared_ptr<const void>> others(4);
  for (auto& one : others)
    one = board.take_copy_permit(4);
  restore_as("copy");
  pass(20'000);
  CAF_CHECK_EQUAL(bucket.counters().copies, 0u);
  others.pop_back();
  pass_until_copied();
  CAF_CHECK(owns_all());
  CAF_CHECK(board.take_copy_permit(4) != nullptr);
}

CAF_TEST(a deleted copy that has not finished holds its source while it can be restored) {
  options.deletion_delay_ms = 100'000;
  const auto copy = create_copy("copy", state());
  const auto head = *image().find_partition(copy)->tier;
  bucket.store(head_key(partition_folder(cluster_id, copy), head), encode_head(head));
  delete_topic("copy");
  goal.start = state().end;
  pass(options.deletion_delay_ms - options.grace_ms());
  CAF_CHECK(keys(".data") == source_data);
  CAF_CHECK(lending{board}.warnings().empty()); // this ends by itself
  pass(8 * options.grace_ms());
  CAF_CHECK(keys(".data").empty());
  CAF_CHECK(image().borrowings().find(copy) == nullptr);
}

CAF_TEST(a copy that only another history has holds its source after an attachment) {
  const auto copy = create_copy("copy", state());
  const auto head = *image().find_partition(copy)->tier;
  const auto key = head_key(partition_folder(cluster_id, copy), head);
  bucket.store(key, encode_head(head));
  commit({metadata::remove_topic_record{copy.topic}, metadata::retired_topic_record{copy.topic, std::nullopt},
          metadata::borrowing_record{copy.topic, copy.partition, {}},
          metadata::store_ownership_record{{.generation = metadata::store_ownership::era_generations}}});
  goal.start = state().end;
  settle();
  CAF_CHECK(keys(".data") == source_data);
  const auto warnings = lending{board}.warnings();
  CAF_REQUIRE_EQUAL(warnings.size(), 1u);
  CAF_CHECK(warnings.begin()->starts_with("no object of topic 't' is removed"));
  bucket.drop(key); // as `troupe tier clean` does
  pass(4 * options.grace_ms());
  CAF_CHECK(lending{board}.warnings().empty());
  CAF_CHECK(keys(".data").empty());
}

CAF_TEST(only the current leader changes a recorded borrowing) {
  const auto copy = create_copy("copy", state());
  const auto known = *image().find_partition(copy);
  auto send = [&](node_id from, leader_epoch epoch, std::uint64_t sequence) {
    send_borrowings(from,
                    {.node = {}, .epoch = {}, .items = {{copy.topic, copy.partition, {}, true, epoch, sequence}}});
    pass(10);
    return image().borrowings().find(copy) == nullptr;
  };
  CAF_CHECK(!send(known.leader, no_leader_epoch, 0));
  CAF_CHECK(!send(known.leader, known.leader_epoch - 1, 1));
  CAF_CHECK(!send(known.leader, known.leader_epoch, 2));
  CAF_CHECK(!send(node_id{3 - known.leader.value()}, known.leader_epoch, 1));
  CAF_CHECK(*metadata::decode_snapshot(metadata::encode_snapshot(image()).view()).value() == image());
  CAF_CHECK(send(known.leader, known.leader_epoch, 1));
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(an undeleted topic of an older release keeps its records through cold starts and is copied after the upgrade) {
  copies rig{metadata_level::lowest_served};
  rig.leaders.clear();
  const auto head = rig.state();
  const auto copy = rig.create_copy("copy", head);
  rig.delete_topic("t");
  rig.lead(copy);
  for (int start = 0; start < 20; ++start) {
    rig.pass(5'000);
    rig.commit({metadata::store_writer_record{metadata::writer_token{static_cast<std::uint32_t>(100 + start)}}});
    rig.lead(copy);
  }
  rig.survey.emplace(rig.ports); // as after a restart
  rig.board.set_surveyed_borrowings(nullptr);
  rig.seen = {};
  rig.settle();
  CAF_REQUIRE(rig.state().history.writers.front().token == merged_writers);
  CAF_CHECK(rig.has_all_records());
  CAF_CHECK_EQUAL(rig.bucket.counters().copies, 0u);
  rig.finalize_upgrade();
  rig.settle();
  CAF_CHECK(rig.owns_all() && rig.has_all_records());
  CAF_CHECK(rig.keys({}, rig.source).empty());
}

CAF_TEST(an upgrade copies the objects of another cluster only on request) {
  copies rig{metadata_level::lowest_served};
  rig.lead(rig.create_copy("copy", rig.move_source_away()));
  rig.pass(5'000);
  rig.finalize_upgrade();
  rig.settle();
  CAF_CHECK_EQUAL(rig.bucket.counters().copies, 0u);
  CAF_REQUIRE(rig.entry() != nullptr);
  CAF_CHECK(rig.entry()->folders == std::vector{rig.source});
  CAF_CHECK(lending{rig.board}.may_remove_from(rig.folder()));
  rig.run<metadata::fencing_reply>(metadata::copy_borrowed_objects{rig.name.topic});
  rig.pass_until_copied();
  CAF_CHECK(rig.owns_all() && rig.has_all_records());
  rig.settle();
  CAF_CHECK(rig.keys(".data", rig.source) == rig.source_data);
  rig.goal.owned_source = rig.source;
  rig.settle();
  CAF_CHECK(rig.keys({}, rig.source).empty());
  CAF_CHECK(rig.has_all_records());
}

CAF_TEST(a copy of a copy removes nothing of the first source) {
  copies rig;
  rig.lead(rig.create_copy("staging", rig.move_source_away()));
  rig.pass_until_copied();
  const auto staging = rig.folder();
  rig.cluster_id = "three";
  rig.restore_as("successor");
  rig.pass_until_copied();
  CAF_REQUIRE(std::ranges::count(rig.current().known_manifest()->folders, rig.source) == 1);
  rig.goal.owned_source = staging;
  rig.settle();
  CAF_CHECK(rig.keys({}, staging).empty() && rig.has_all_records());
  CAF_CHECK(rig.keys(".data", rig.source) == rig.source_data);
}

CAF_TEST(a topic that keeps borrowing still removes the objects that it owns in its source) {
  copies rig{metadata_level::lowest_served};
  rig.lead(rig.create_copy("copy", rig.move_source_away()));
  rig.pass(5'000);
  rig.finalize_upgrade();
  rig.goal.owned_source = rig.source;
  rig.goal.start = offset{700};
  rig.settle();
  CAF_CHECK_LESS(rig.keys(".data", rig.source).size(), rig.source_data.size());
  CAF_CHECK(rig.has_all_records());
  rig.goal.start = rig.state().end;
  rig.settle();
  CAF_CHECK(rig.entry() == nullptr && rig.keys({}, rig.source).empty());
}

CAF_TEST(random faults during a copy of a copy lose no record and leave no orphan) {
  for (std::uint64_t seed = 1; seed <= 25; ++seed) {
    copies rig;
    random_source random{seed};
    rig.bucket.faults = {.latency_max_ms = 1 + static_cast<std::int64_t>(random.below(400)),
                         .timeout_ms = 2'000,
                         .failure_one_in = 8,
                         .late_put_one_in = 10,
                         .late_put_max_ms = 3'000,
                         .unanswered_put_one_in = 10};
    for (const auto& [from, to] : {std::pair{"t", "first"}, std::pair{"first", "second"}}) {
      rig.restore_as(to);
      rig.delete_topic(from);
      for (auto steps = random.below(12); steps > 0; --steps) {
        rig.pass(static_cast<std::int64_t>(random.below(3'000)));
        rig.bucket.faults.refuses_copies = random.one_in(4);
        rig.is_controller_down = random.one_in(6);
        rig.write(static_cast<int>(random.below(100)));
        if (random.one_in(4))
          rig.goal.start = std::min(rig.goal.start + 100, rig.state().end - 1);
        if (random.one_in(4))
          rig.lead(rig.name); // the leader restarts
        CAF_REQUIRE(rig.is_restorable());
      }
    }
    rig.bucket.faults = {};
    rig.is_controller_down = false;
    rig.elect_other();
    rig.settle();
    CAF_CHECK(rig.owns_all() && rig.has_all_records());
    CAF_CHECK(rig.keys({}, "one/") == rig.reachable());
  }
}
