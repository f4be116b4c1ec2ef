// The deliveries of GitHub, Slack and Standard Webhooks are the examples that these publish. Stripe and Shopify publish
// none, so theirs were computed with Python's hmac from their descriptions.
#define CAF_SUITE webhook_signatures

#include "caf/test/unit_test.hpp"

#include "actors/builtin/webhook_signature.hpp"

#include <utility>
#include <vector>

using namespace troupe;
using namespace troupe::builtin;

namespace {

struct example {
  webhook_sender sender;
  std::string secret;
  webhook_delivery delivery;
  bool signs_time = true;

  std::string outcome() const {
    const auto checked = check_webhook(sender, secret, delivery);
    return checked ? "genuine" : checked.error().detail;
  }
};

const example github{
    webhook_sender::github,
    "It's a Secret to Everybody",
    {"Hello, World!",
     {{"x-hub-signature-256", "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17"}}},
    false};
const example shopify{webhook_sender::shopify,
                      "shpss_example",
                      {"{}", {{"x-shopify-hmac-sha256", "nZEXWDCJdwxa3I3YXJ5krTuV7fUaHVrJWsbE4+vh8VM="}}},
                      false};
const example slack{
    webhook_sender::slack,
    "8f742231b10e8888abcd99yyyzzz85a5",
    {"token=xyzz0WbapA4vBCDEFasx0q6G&team_id=T1DC2JH3J&team_domain=testteamnow&channel_id=G8PSS9T3V&channel_name=foobar"
     "&user_id=U2CERLKJA&user_name=roadrunner&command=%2Fwebhook-collect&text=&response_url=https%3A%2F%2Fhooks.slack."
     "com%2Fcommands%2FT1DC2JH3J%2F397700885554%2F96rGlfmibIGlgcZRskXaIFfN&trigger_id=398738663015.47445629121."
     "803a0bc887a14d10d2c447fce8b6703c",
     {{"x-slack-request-timestamp", "1531420618"},
      {"x-slack-signature", "v0=a2114d57b48eac39b9ad189dd8316235a7b4a8d21a10bd27519666489c69b503"}},
     1'531'420'618'000}};
const example standard{webhook_sender::standard,
                       "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw",
                       {R"({"test": 2432232314})",
                        {{"webhook-id", "msg_p5jXN8AQM9LWM0D4loKWxJek"},
                         {"webhook-timestamp", "1614265330"},
                         {"webhook-signature", "v1a,AAAA v1,AAAA v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="}},
                        1'614'265'330'000}};
const example stripe{
    webhook_sender::stripe,
    "whsec_example0",
    {"{}",
     {{"stripe-signature",
       "t=1700000000,v1=00,v1=5ec3ee187b537dad499aace7b933120bd4458f5f9f4a4a40be6af121cdf8ae58,v0=00"}},
     1'700'000'000'000}};
const std::vector examples{github, shopify, slack, standard, stripe};

} // namespace

CAF_TEST(a delivery is genuine only with its own body and secret) {
  for (auto one : examples) {
    CAF_CHECK_EQUAL(one.outcome(), "genuine");
    const auto secret = std::exchange(one.secret, "whsec_b3RoZXI=");
    CAF_CHECK_EQUAL(one.outcome(), "the signature is wrong");
    one.secret += "\r\n\n" + secret;
    CAF_CHECK_EQUAL(one.outcome(), "genuine");
    one.delivery.body.remove_suffix(1);
    CAF_CHECK_EQUAL(one.outcome(), "the signature is wrong");
  }
}

CAF_TEST(every header is needed and none can be changed) {
  for (const auto& whole : examples)
    for (const auto& [name, value] : whole.delivery.headers) {
      auto one = whole;
      one.delivery.headers[name] = "1";
      CAF_CHECK_EQUAL(one.outcome(), "the signature is wrong");
      one.delivery.headers.erase(name);
      CAF_CHECK(one.outcome().find("?headers=") != std::string::npos);
    }
}

CAF_TEST(a signed timestamp must be within five minutes of the arrival) {
  for (const auto& whole : examples)
    for (const std::int64_t delay_s : {-301, -300, 300, 301}) {
      auto one = whole;
      one.delivery.arrived_ms += delay_s * 1'000;
      CAF_CHECK_EQUAL(one.outcome().starts_with("the timestamp"), one.signs_time && std::abs(delay_s) > 300);
    }
}

CAF_TEST(only the current scheme of stripe counts) {
  auto one = stripe;
  one.delivery.headers["stripe-signature"] =
      "t=1700000000,v0=5ec3ee187b537dad499aace7b933120bd4458f5f9f4a4a40be6af121cdf8ae58";
  CAF_CHECK_EQUAL(one.outcome(), "the signature is wrong");
}

CAF_TEST(the header names of svix count as those of the standard) {
  auto one = standard;
  one.delivery.headers.clear();
  for (const auto& [name, value] : standard.delivery.headers)
    one.delivery.headers["svix" + name.substr(name.find('-'))] = value;
  CAF_CHECK_EQUAL(one.outcome(), "genuine");
}

CAF_TEST(a standard secret without a key is an error of the configuration) {
  for (const auto* secret : {"whsec_", "whsec_!", "whsk_AAAA", "whpk_AAAA"})
    CAF_CHECK(check_webhook(webhook_sender::standard, secret, standard.delivery).error() == errc::invalid_argument);
}
