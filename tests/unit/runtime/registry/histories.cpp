#define CAF_SUITE histories
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "tests/support/seeds.hpp"
#include "tests/unit/runtime/registry/test_registry.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

/// Random requests, with compactions and reloads between them.
class history : test_registry {
public:
  explicit history(std::uint64_t seed) : random_(seed) {}

  void step() {
    auto subject = "s" + std::to_string(random_.below(3));
    auto permanent = random_.one_in(2) ? "?permanent=true" : "";
    switch (random_.below(10)) {
    case 0:
      return remove(subject, "", permanent);
    case 1:
    case 2:
      return remove(subject, "/versions/" + std::to_string(1 + random_.below(4)), permanent);
    case 3:
      call("PUT /config/" + subject, {{"compatibility", random_.one_in(2) ? "NONE" : "FULL_TRANSITIVE"}});
      return;
    case 4:
      return reload();
    case 5:
      call("PUT /mode/" + subject + "?force=true", {{"mode", "IMPORT"}});
      add_random(subject, {{"id", state.highest_id() + 1 + random_.below(3)}, {"version", 1 + random_.below(6)}});
      call("DELETE /mode/" + subject);
      return;
    default:
      add_random(subject, json::object());
    }
  }

  std::string problem;
  int registrations = 0;

private:
  void require(bool holds, const std::string& what) { problem += holds ? "" : what + "; "; }

  void add_random(const std::string& subject, json more) {
    std::vector<std::string> fields;
    for (std::string name : {"a", "b?", "c?"})
      if (random_.one_in(2))
        fields.push_back(name);
    auto schema = avro_record(fields);
    more["schema"] = random_.one_in(2) ? schema : json::parse(schema).dump(1);
    auto answer = call("POST /subjects/" + subject + "/versions", more);
    if (!answer.contains("id"))
      return;
    ++registrations;
    auto [meaning, is_new] = meanings_.emplace(answer["id"], schema);
    require(meaning->second == schema, "an id has two schemas");
    require(!is_new || more.contains("id")
                || std::ranges::none_of(stored_, [&](auto& one) { return meanings_.at(one.second) == schema; }),
            "a stored schema got a second id");
    require(stored_.emplace(std::pair{subject, answer["version"]}, answer["id"]).first->second == answer["id"],
            "a version was overwritten");
  }

  void remove(const std::string& subject, const std::string& version, std::string_view permanent) {
    auto answer = call("DELETE /subjects/" + subject + version + std::string{permanent});
    if (!answer.is_object() && !permanent.empty())
      for (const auto& number : answer)
        stored_.erase({subject, number});
  }

  std::string everything() {
    auto all = text("GET /schemas?deleted=true") + std::to_string(state.highest_id());
    for (std::string subject : {"s0", "s1", "s2"})
      all += text("GET /config/" + subject) + text("GET /mode/" + subject);
    return all;
  }

  void reload() {
    auto before = everything();
    auto snapshot = state;
    compact_and_reload(random_.below(log.size() + 1));
    require(everything() == before, "compaction changed the state");
    require(state.version_count() == stored_.size() && snapshot.version_count() == stored_.size(),
            "a version is lost or back");
    for (const auto& [place, id] : stored_)
      require(state.find(place.first, place.second) && state.find_id(id), "an acknowledged version is lost");
  }

  random_source random_;
  std::map<int, std::string> meanings_;               ///< of every id ever returned
  std::map<std::pair<std::string, int>, int> stored_; ///< not deleted permanently
};

} // namespace

CAF_TEST(ids keep their meaning through deletes imports and compaction) {
  int registrations = 0;
  for (std::uint64_t seed = 1; seed <= seeds_wanted(20); ++seed) {
    history run{seed};
    for (int i = 0; i < 200 && run.problem.empty(); ++i)
      run.step();
    CAF_CHECK_EQUAL(std::to_string(seed) + run.problem, std::to_string(seed));
    registrations += run.registrations;
  }
  CAF_CHECK_GREATER(registrations, 500);
}

CAF_TEST(a copy of the state does not see later changes) {
  test_registry registry;
  registry.add("a", "\"int\"");
  auto before = registry.state;
  registry.call("DELETE /subjects/a");
  registry.call("DELETE /subjects/a?permanent=true");
  CAF_CHECK(before.find_id(1) && !before.find_id(1)->is_deleted && !registry.state.find_id(1));
  CAF_CHECK_GREATER(registry.state.removals(), before.removals());
}
