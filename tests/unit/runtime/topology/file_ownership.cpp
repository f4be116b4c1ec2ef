#define CAF_SUITE file_ownership

#include "runtime/topology/file_ownership.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace troupe::topology;

namespace {

using texts = std::set<std::string>;

struct fixture {
  metadata::owners_by_entry recorded;

  file_ownership store(file_ownership planned) {
    for (const auto& [entry, owners] : planned.removals())
      for (const auto& owner : owners)
        recorded[entry].erase(owner);
    for (const auto& [entry, owners] : planned.additions())
      recorded[entry].insert(owners.begin(), owners.end());
    return planned;
  }

  file_ownership apply(const file_identity& file, const texts& declared) {
    auto planned = file_ownership::for_apply(recorded, file, declared);
    planned.release_shared();
    return store(planned);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(files, fixture)

CAF_TEST(a file drops only what it has declared) {
  apply({.path = "/a/hr.toml"}, {"user ada", "topic pay"});
  apply({.path = "/a/shop.toml"}, {"user web"});
  CAF_CHECK(apply({.path = "/a/hr.toml"}, {"topic pay"}).dropped("user") == texts{"ada"});
}

CAF_TEST(the last of two files drops a shared entry) {
  apply({.name = "one"}, {"user ada"});
  apply({.name = "two"}, {"user ada"});
  CAF_CHECK(apply({.name = "one"}, {}).dropped("user").empty());
  CAF_CHECK(apply({.name = "two"}, {}).dropped("user") == texts{"ada"});
}

CAF_TEST(a file in another folder takes nothing over) {
  apply({.path = "/a/app.toml"}, {"user ada", "topic pay"});
  CAF_CHECK(!apply({.path = "/b/app.toml"}, {"user ada", "topic pay", "topic own"}).lacks_entry_of("/a/app.toml"));
  const auto smaller = apply({.path = "/b/app.toml"}, {"topic own"});
  CAF_CHECK(smaller.dropped("user").empty() && smaller.dropped("topic").empty());
  CAF_CHECK(smaller.lacks_entry_of("/a/app.toml"));
}

CAF_TEST(an equal base name never drops data) {
  apply({.path = "/a/app.toml"}, {"topic shared", "topic own"});
  const auto second = apply({.path = "/b/app.toml"}, {"topic shared"});
  CAF_CHECK(second.dropped("topic").empty());
  CAF_CHECK(second.namesakes() == std::vector<std::string>{"/a/app.toml"});
  CAF_CHECK(apply({.path = "/c/app.toml"}, {"topic third"}).namesakes().empty());
}

CAF_TEST(a name or a former name carries the entries along) {
  apply({.path = "/a/hr.toml"}, {"topic pay"});
  CAF_CHECK(apply({.name = "hr", .path = "/a/hr.toml"}, {}).dropped("topic") == texts{"pay"});
  CAF_CHECK(apply({.name = "hr"}, {}).dropped("topic") == texts{"pay"});
  CAF_CHECK(apply({.name = "people"}, {}).dropped("topic").empty());
  CAF_CHECK(apply({.name = "people", .former_name = "hr"}, {}).dropped("topic") == texts{"pay"});
}

CAF_TEST(a pipe without a name owns nothing) { CAF_CHECK(apply({}, {"topic pay"}).additions().empty()); }

CAF_TEST(the file of a starting node counts like any other) {
  apply({.path = "/home/node.toml"}, {"user ada"});
  store(file_ownership::for_startup(recorded, {.path = "/etc/node.toml"}, {"user ada"}));
  const auto planned = apply({.path = "/home/node.toml"}, {});
  CAF_CHECK(planned.dropped("user").empty());
  CAF_CHECK(planned.other_files("user ada") == std::vector<std::string>{"/etc/node.toml"});
}

CAF_TEST(two files that declare one entry both see the other) {
  apply({.path = "/a/app.toml"}, {"actor pay"});
  CAF_CHECK(apply({.path = "/b/app.toml"}, {"actor pay"}).has_other_file("actor pay"));
  CAF_CHECK(apply({.path = "/a/app.toml"}, {"actor pay"}).has_other_file("actor pay"));
  CAF_CHECK(!apply({.path = "/b/app.toml", .former_name = "/a/app.toml"}, {"actor pay"}).has_other_file("actor pay"));
}

CAF_TEST(a file is the same in every checkout of its repository) {
  apply({.path = "/a/app.toml"}, {"topic pay"});
  const file_identity first{.path = "/a/app.toml", .repository_path = "host/shop//app.toml"};
  CAF_CHECK(!file_ownership::for_startup(recorded, first, {"topic pay"}).has_other_file("topic pay"));
  apply(first, {"topic pay"});
  CAF_CHECK(apply({.path = "/a/app.toml", .repository_path = "host/hr//app.toml"}, {}).dropped("topic").empty());
  CAF_CHECK(apply({.path = "/ci/7/app.toml", .repository_path = "host/shop//app.toml"}, {}).dropped("topic")
            == texts{"pay"});
}

CAF_TEST(an entry whose resource was never created is released) {
  apply({.name = "hr"}, {"topic failed", "topic pay"});
  auto planned = file_ownership::for_apply(recorded, {.name = "hr"}, {});
  planned.release_missing("topic", texts{"pay"});
  CAF_CHECK((planned.removals() == metadata::owners_by_entry{{"topic failed", {"file hr"}}}));
}

CAF_TEST_FIXTURE_SCOPE_END()
