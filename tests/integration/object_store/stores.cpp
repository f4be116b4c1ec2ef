#define CAF_SUITE stores
#include "caf/test/unit_test.hpp"

#include "runtime/object_store/deadline_pool.hpp"
#include "runtime/object_store/open_store.hpp"
#include "tests/integration/object_store/contract.hpp"
#include "tests/integration/object_store/s3_fixture.hpp"
#include "tests/support/virtual_bucket.hpp"

#include <future>

using namespace troupe;
using namespace troupe::objects;
using namespace troupe::test;

namespace {

/// Runs virtual time to its end after each call.
class driven_store final : public object_store {
public:
  void put(std::string key, std::vector<bytes> content, completion<void> done) override {
    store_.put(key, content, done);
    world_.run();
  }
  void copy_object(std::string source, std::string key, completion<void> done) override {
    store_.copy_object(source, key, done);
    world_.run();
  }
  void get(std::string key, std::optional<byte_range> range, completion<bytes> done) override {
    store_.get(key, range, done);
    world_.run();
  }
  void list(std::string folder, completion<std::vector<listed_object>> done) override {
    store_.list(folder, done);
    world_.run();
  }
  void list_folders(std::string folder, completion<std::vector<std::string>> done) override {
    store_.list_folders(folder, done);
    world_.run();
  }
  void remove(std::vector<std::string> keys, completion<void> done) override {
    store_.remove(keys, done);
    world_.run();
  }

private:
  virtual_bucket world_;
  simulated_object_store store_{world_.bucket};
};

std::shared_ptr<object_store> store_in(const std::string& directory) {
  return open_store({.url = "file://" + directory}).value();
}

void check_destruction_in_a_completion(std::shared_ptr<object_store> store) {
  std::promise<void> returned;
  std::promise<void> destroyed;
  store->list("", [&](const auto&) {
    returned.get_future().wait();
    store.reset();
    destroyed.set_value();
  });
  returned.set_value();
  CAF_CHECK(destroyed.get_future().wait_for(std::chrono::seconds{20}) == std::future_status::ready);
}

} // namespace

CAF_TEST(the_simulated_store_keeps_the_contract) {
  driven_store store;
  check_contract(store);
}

CAF_TEST(the_directory_store_keeps_the_contract_and_prunes_its_folders) {
  scratch_directory parent;
  check_contract(*store_in(parent.path + "/" + "new"));
  for (const auto& entry : std::filesystem::recursive_directory_iterator{parent.path + "/" + "new"})
    CAF_CHECK_EQUAL(entry.path().filename().string(), "~uploads");
}

CAF_TEST(s3_keeps_the_contract_over_few_connections) {
  s3_fixture s3;
  check_contract(*s3.open());
  CAF_CHECK_LESS_OR_EQUAL(s3.server.connections(), 64u);
}

CAF_TEST(s3_keeps_the_contract_with_virtual_hosts_and_no_prefix) {
  s3_fixture s3;
  // libcurl resolves *.localhost to loopback by itself.
  s3.settings = {.url = "s3://bucket", .endpoint = s3.endpoint_at("localhost"), .addressing = "virtual"};
  check_contract(*s3.open());
  CAF_CHECK_EQUAL(s3.server.requests().front().path, "/");
}

CAF_TEST(a_completion_may_destroy_its_store) {
  scratch_directory directory;
  check_destruction_in_a_completion(store_in(directory.path));
  s3_fixture s3;
  check_destruction_in_a_completion(s3.open());
}

CAF_TEST(a_hung_call_times_out_with_its_queue_and_does_not_block_destruction) {
  std::promise<void> release;
  std::array<std::promise<bool>, 20> outcomes;
  deadline_pool pool{"test", 2, std::chrono::milliseconds{20}};
  for (auto released = release.get_future().share(); auto& one : outcomes)
    pool.post({[released](const auto&) { released.wait(); }, [&one](bool timed_out) { one.set_value(timed_out); }});
  for (auto& one : outcomes)
    CAF_CHECK(one.get_future().get());
}

CAF_TEST(an_unusable_directory_is_named) {
  scratch_directory directory;
  auto orphan = store_in(directory.path + "/a/b");
  auto checked = check_store(*orphan);
  CHECK_FAILS(checked, "cannot use " + directory.path + "/a, the parent");
  CAF_CHECK(is_misconfigured(checked.error()));
  CHECK_FAILS(blocking_store{*orphan}.get("key"), "invalid_config");
  CHECK_FAILS(blocking_store{*orphan}.list(""), "invalid_config");
  CHECK_FAILS(check_store(*store_in(directory.write("file", ""))), "file is not a directory");
}

CAF_TEST(a_directory_that_was_used_is_not_created_again) {
  scratch_directory mount;
  const auto root = mount.path + "/" + "store";
  auto running = store_in(root);
  CHECK_OK(check_store(*running));
  std::filesystem::remove_all(root);
  auto restarted = open_store({.url = "file://" + root, .was_used = true}).value();
  for (const auto& store : {running, restarted}) {
    CHECK_FAILS(blocking_store{*store}.put("key", {bytes::copy_of("x")}), "mount its file system");
    CHECK_FAILS(blocking_store{*store}.get("key"), "invalid_config");
  }
  CAF_CHECK(!std::filesystem::exists(root));
  std::filesystem::create_directories(root + "/~uploads");
  CHECK_OK(check_store(*restarted));
}

CAF_TEST(a_put_in_flight_does_not_create_a_directory_that_has_vanished) {
  for (int round = 0; round < 20; ++round) {
    scratch_directory mount;
    const auto root = mount.path + "/store";
    auto store = store_in(root);
    CHECK_OK(check_store(*store));
    auto stored = std::async(std::launch::async, [&] {
      return blocking_store{*store}.put("a/b/key", {bytes::copy_of(std::string(1'000'000, 'x'))});
    });
    while (std::filesystem::is_empty(root + "/~uploads")
           && stored.wait_for(std::chrono::seconds{0}) != std::future_status::ready) {
    }
    std::filesystem::rename(root, mount.path + "/away");
    const auto has_succeeded = stored.get().has_value();
    CAF_CHECK_EQUAL(has_succeeded, std::filesystem::exists(std::filesystem::path{mount.path} / "away/a/b/key"));
    CAF_CHECK(!std::filesystem::exists(root));
  }
}

CAF_TEST(leftovers_are_hidden_and_stale_uploads_removed) {
  scratch_directory directory;
  auto stale = directory.write("~uploads/stale", "x");
  auto fresh = directory.write("~uploads/fresh", "x");
  std::filesystem::last_write_time(stale, std::filesystem::last_write_time(stale) - std::chrono::hours{2});
  std::filesystem::create_directories(directory.path + "/a/b");
  auto store = store_in(directory.path);
  CAF_CHECK(blocking_store{*store}.list("").value().empty());
  CAF_CHECK(blocking_store{*store}.list_folders("").value().empty());
  CHECK_OK(check_store(*store));
  CAF_CHECK(!std::filesystem::exists(stale) && std::filesystem::exists(fresh));
}

CAF_TEST(nodes_that_share_a_directory_do_not_prune_each_others_folders) {
  scratch_directory directory;
  auto churn = [&directory](const std::string& key) {
    auto store = store_in(directory.path);
    blocking_store calls{*store};
    result<void> outcome;
    for (int i = 0; i < 150 && outcome; ++i)
      outcome = calls.put(key, {}).and_then([&] { return calls.list("").transform([](auto) {}); }).and_then([&] {
        return calls.remove({key});
      });
    return outcome;
  };
  auto other = std::async(std::launch::async, churn, "a/b/c/d/1");
  CHECK_OK(churn("a/b/c/d/2"));
  CHECK_OK(other.get());
}
