#define CAF_SUITE state_store
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/state/state_store.hpp"

using namespace troupe;
using namespace troupe::worker;

namespace {

using contents = std::map<std::pair<std::string, std::string>, std::string>;

contents contents_of(state_store& store) {
  contents all;
  for (const auto* name : {"a", "ab"})
    for (const auto& key : store.table(name).sorted_keys())
      all[{name, key}] = *store.table(name).find(key);
  return all;
}

} // namespace

CAF_TEST(random changes and roll backs match a map and so does a restored copy) {
  random_source random{1};
  state_store store{1 << 20};
  state_store copy{0};
  contents model;
  contents accepted;
  for (int step = 0; step < 2'000; ++step) {
    const std::string name = random.one_in(2) ? "a" : "ab";
    const std::string key(random.below(6), '/');
    if (random.one_in(3)) {
      CAF_REQUIRE(store.table(name).set(key, std::nullopt));
      model.erase({name, key});
    } else {
      CAF_REQUIRE(store.table(name).set(key, model[{name, key}] = std::string(random.below(40), '\0')));
    }
    if (random.one_in(5)) {
      store.roll_back();
      model = accepted;
    } else if (random.one_in(3)) {
      store.accept();
      accepted = model;
    } else if (random.one_in(5)) {
      store.take_changes([&](auto changed, auto value) { CAF_REQUIRE(copy.restore(changed, value)); });
      accepted = model;
      CAF_REQUIRE(contents_of(copy) == model && copy.size_bytes() == store.size_bytes());
    }
    CAF_REQUIRE(contents_of(store) == model && store.table("a").size() + store.table("ab").size() == model.size());
  }
}

CAF_TEST(a full store refuses growth and accepts everything else) {
  state_store store{state_entry_overhead_bytes + 3};
  auto& table = store.table("t");
  CAF_CHECK(table.set("k", "12"));
  CAF_CHECK(table.set("k", "123").error() == errc::no_space);
  CAF_CHECK(table.set("l", "").error() == errc::no_space);
  CAF_CHECK(table.set("k", std::string(state_entry_max_bytes, 'x')).error() == errc::too_large);
  CAF_CHECK_EQUAL(*table.find("k"), "12");
  CAF_CHECK(table.set("k", "34") && table.set("k", std::nullopt) && table.set("l", "56"));
}

CAF_TEST(a foreign changelog record is an error) {
  CAF_CHECK(state_store{100}.restore("key", "value").error() == errc::malformed);
}

CAF_TEST(a mark counts only for its own changelog) {
  const topic_id changelog{{1}};
  const client::offset_map commit{{{"a"}, {.metadata = with_changelog("", {changelog, offset{42}})}},
                                  {{"b"}, {.metadata = changelog.to_string() + "@99999999999999999999"}},
                                  {{"c"}, {}}};
  CAF_CHECK(marked_changelog_end(changelog, commit) == offset{42});
  CAF_CHECK(marked_changelog_end(topic_id{{2}}, commit) == offset{0});
}
