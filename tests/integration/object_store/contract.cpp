#include "tests/integration/object_store/contract.hpp"

#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "runtime/object_store/blocking_store.hpp"
#include "runtime/object_store/open_store.hpp"
#include "tests/support/object_store_helpers.hpp"

#include <algorithm>
#include <cstring>
#include <future>

namespace troupe::test {

namespace {

using objects::blocking_store;
using objects::byte_range;
using name_list = std::vector<std::string>;

name_list keys_below(blocking_store& store, const std::string& folder) {
  auto listed = store.list(folder);
  CAF_REQUIRE_EQUAL(outcome_of(listed), "ok");
  name_list keys;
  for (const auto& object : *listed)
    keys.push_back(object.key);
  return keys;
}

name_list folders_below(blocking_store& store, const std::string& folder) {
  auto listed = store.list_folders(folder);
  return listed.value_or(name_list{outcome_of(listed)});
}

void check_reads(blocking_store& store) {
  auto content = patterned(3'000'001);
  CHECK_OK(store.put("r/large",
                     {content.slice(0, 7), {}, content.slice(7, 1'000'000), content.slice(1'000'007, 1'999'994)}));
  CAF_CHECK(store.get("r/large") == content);
  for (auto range : {byte_range{0, 1}, {5, 2'000'000}, {3'000'000, 1}, {0, 3'000'001}})
    CAF_CHECK(store.get("r/large", range) == content.slice(range.position, range.size_bytes));
  for (auto range : {byte_range{3'000'000, 2}, {3'000'001, 1}, {9'000'000, 5}, {0, 3'000'002}})
    CHECK_FAILS(store.get("r/large", range), "corrupt: ");
  for (const auto* key : {"r/missing", "r/large/below", "none/missing"}) {
    CHECK_FAILS(store.get(key), "not_found: ");
    CHECK_FAILS(store.get(key, byte_range{0, 1}), key);
  }
  CHECK_OK(store.put("r/empty", {}));
  CAF_CHECK(store.get("r/empty") == bytes{});
  CHECK_FAILS(store.get("r/empty", byte_range{0, 1}), "corrupt: ");
  auto like_an_error = bytes::copy_of("<Error><Code>NoSuchKey</Code></Error>");
  CHECK_OK(store.put("r/large", {like_an_error}));
  CAF_CHECK(store.get("r/large") == like_an_error);
  CAF_CHECK(store.list("r/")
            == std::vector<objects::listed_object>({{"r/empty", 0}, {"r/large", like_an_error.size()}}));
  CHECK_OK(store.remove({"r/large", "r/empty"}));
}

void check_listings(blocking_store& store) {
  const name_list keys{"l/.dot", "l/A_1.log", "l/a-b/1", "l/a/1", "l/a/b/c/2", "l/ab/1", "l2/x", "top"};
  for (const auto& key : keys)
    CHECK_OK(store.put(key, {bytes::copy_of(key)}));
  CAF_CHECK_EQUAL(keys_below(store, ""), keys);
  CAF_CHECK_EQUAL(keys_below(store, "l/a/"), name_list({"l/a/1", "l/a/b/c/2"}));
  CAF_CHECK_EQUAL(keys_below(store, "none/"), name_list{});
  CAF_CHECK_EQUAL(keys_below(store, "top/"), name_list{});
  CAF_CHECK_EQUAL(folders_below(store, "l/"), name_list({"a", "a-b", "ab"}));
  CAF_CHECK_EQUAL(folders_below(store, "none/"), name_list{});
  CHECK_OK(store.remove({}));
  CHECK_OK(store.remove({"missing"}));
  CHECK_OK(store.remove({"l/a/b/c/2"}));
  CHECK_OK(store.remove({"l/missing", "l/ab/1", "none/missing"}));
  CAF_CHECK_EQUAL(keys_below(store, "l/"), name_list({"l/.dot", "l/A_1.log", "l/a-b/1", "l/a/1"}));
  CHECK_OK(store.remove(keys));
}

void check_filter(objects::object_store& store, blocking_store& calls) {
  const name_list keys{"m/1", "m/2", "m/deep/1", "m/deep/2", "n/2"};
  for (const auto& key : keys)
    CHECK_OK(calls.put(key, {bytes::copy_of(key)}));
  using listing = std::vector<objects::listed_object>;
  auto found = std::make_shared<std::promise<listing>>();
  auto outcome = found->get_future();
  store.list_matching(
      "m/", [](const std::string& key) { return key.starts_with("m/") && key.ends_with('2'); },
      [found](const result<listing>& listed) { found->set_value(listed.value_or(listing{})); });
  CAF_CHECK(outcome.get() == (listing{{"m/2", 3}, {"m/deep/2", 8}}));
  CHECK_OK(calls.remove(keys));
}

void check_copies(objects::object_store& store, blocking_store& calls) {
  CHECK_OK(calls.put("from/a-b_c.data", {bytes::copy_of("content")}));
  CHECK_OK(copy_in(store, "from/a-b_c.data", "to/deep/copy.data"));
  CHECK_OK(calls.remove({"from/a-b_c.data"}));
  CAF_CHECK_EQUAL(std::string{calls.get("to/deep/copy.data").value_or(bytes{}).view()}, "content");
  CAF_CHECK(!copy_in(store, "from/a-b_c.data", "to/deep/missing.data")); // SeaweedFS calls that an invalid request
  CAF_CHECK(!copy_in(store, "../outside", "to/deep/missing.data"));
  CAF_CHECK_EQUAL(keys_below(calls, "to/"), name_list{"to/deep/copy.data"});
  CHECK_OK(calls.remove({"to/deep/copy.data"}));
}

void check_implied_folders(blocking_store& store) {
  for (const auto* key : {"f/a/1", "f/b/c/1"})
    CHECK_OK(store.put(key, {}));
  CAF_CHECK_EQUAL(folders_below(store, ""), name_list{"f"});
  CHECK_FAILS(store.get("f"), "not_found: ");
  CHECK_OK(store.remove({"f/b/c/1"}));
  CAF_CHECK_EQUAL(folders_below(store, "f/"), name_list{"a"});
  CHECK_OK(store.remove({"f/a/1"}));
  CAF_CHECK_EQUAL(folders_below(store, ""), name_list{});
}

void check_invalid_keys(blocking_store& store) {
  for (const auto* key : {"", "/a", "a/", "a//b", "../a", "a/../../b", "a/.", "a b", "a?b", "a\nb", "~uploads/a"}) {
    CHECK_FAILS(store.put(key, {}), "invalid_request");
    CHECK_FAILS(store.get(key), "invalid_request");
    CHECK_FAILS(store.remove({"a", key}), "invalid_request");
  }
  for (const auto* folder : {"a", "/", "../", "a//"}) {
    CHECK_FAILS(store.list(folder), "invalid_request");
    CHECK_FAILS(store.list_folders(folder), "invalid_request");
  }
}

/// More than a page of a listing, and than a bulk delete.
void check_many(objects::object_store& store, blocking_store& calls) {
  name_list keys;
  std::vector<std::future<std::string>> outcomes;
  for (int i = 0; i < 1'010; ++i) {
    keys.push_back("many/" + std::to_string(i % 3) + '/' + std::to_string(i));
    auto promise = std::make_shared<std::promise<std::string>>();
    outcomes.push_back(promise->get_future());
    store.put(keys.back(), {patterned(10)}, [promise](result<void> put) { promise->set_value(outcome_of(put)); });
  }
  for (auto& outcome : outcomes)
    if (auto text = outcome.get(); text != "ok")
      CAF_FAIL(text);
  std::ranges::sort(keys);
  CAF_CHECK(keys_below(calls, "many/") == keys);
  CHECK_OK(calls.remove(keys));
}

} // namespace

bytes patterned(std::size_t size) {
  auto content = bytes::allocate(size);
  random_source random{size};
  for (std::size_t at = 0; at < size; at += 8) {
    auto word = random.next();
    std::memcpy(content.mutable_data() + at, &word, std::min(sizeof word, size - at));
  }
  return content;
}

result<void> copy_in(objects::object_store& store, const std::string& source, const std::string& key) {
  auto copied = std::make_shared<std::promise<result<void>>>();
  auto outcome = copied->get_future();
  store.copy_object(source, key, [copied](result<void> done) { copied->set_value(std::move(done)); });
  return outcome.get();
}

void check_contract(objects::object_store& store, folders kind) {
  blocking_store calls{store};
  CAF_CHECK_EQUAL(keys_below(calls, ""), name_list{});
  CHECK_OK(objects::check_store(store));
  check_reads(calls);
  check_listings(calls);
  check_filter(store, calls);
  check_invalid_keys(calls);
  check_many(store, calls);
  check_copies(store, calls);
  CAF_CHECK_EQUAL(keys_below(calls, ""), name_list{});
  if (kind == folders::implied)
    check_implied_folders(calls);
}

} // namespace troupe::test
