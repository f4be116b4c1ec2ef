#define CAF_SUITE calls
#include "caf/test/unit_test.hpp"

#include "actors/registry/response_cache.hpp"

using namespace troupe;
using namespace troupe::registry;

namespace {

const user_call by_id{{"GET", {"schemas", "ids", "1"}, {{"subject", "a"}}}, security::principal::of_user("alice")};

call_reply found_in(std::uint64_t generation) { return {call_fate::answered, {200, "{}"}, true, generation}; }

} // namespace

CAF_TEST(calls and replies survive the peer link unless they are truncated) {
  auto call = encode_call(by_id);
  auto reply = encode_reply(found_in(7));
  CAF_CHECK(decode_call({call.data(), call.size()}) == by_id && !decode_call({call.data(), call.size() - 1}));
  CAF_CHECK(decode_reply({reply.data(), reply.size()}) == found_in(7)
            && !decode_reply({reply.data(), reply.size() - 1}));
}

CAF_TEST(a dropped call fails once and says whether it may have been applied) {
  std::vector<call_fate> fates;
  auto note = [&](const call_reply& reply) { fates.push_back(reply.fate); };
  pending_call{nullptr, note}.reply({});
  pending_call{nullptr, note}.mark_attempted();
  { const pending_call untouched{nullptr, note}; }
  CAF_CHECK(fates == std::vector({call_fate::answered, call_fate::unknown, call_fate::not_attempted}));
}

CAF_TEST(a cached response is for one user and needs a recent unchanged generation) {
  response_cache cache;
  auto key = response_cache::key_of(by_id);
  cache.learn({}, found_in(1), 0);
  cache.learn(key, found_in(1), 0);
  CAF_CHECK(cache.find(key, 999) && !cache.find(key, 1'000));
  CAF_CHECK(!cache.find(response_cache::key_of({by_id.what, security::principal::of_user("bob")}), 0));
  cache.learn({}, found_in(1), 5'000);
  CAF_CHECK(cache.find(key, 5'001).has_value());
  cache.learn({}, found_in(2), 5'002);
  CAF_CHECK(!cache.find(key, 5'003));
  cache.learn(key, found_in(1), 5'001); // overtaken by the delete
  CAF_CHECK(!cache.find(key, 5'003));
  CAF_CHECK(response_cache::key_of({{"GET", {"subjects", "a", "versions"}}, {}}).empty());
}
