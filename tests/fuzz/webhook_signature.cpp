// The signature headers of webhooks. None of them is genuine without the secret.
#include "actors/builtin/webhook_signature.hpp"
#include <troupe/check.hpp>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe::builtin;
  const std::string text(data, data + size);
  webhook_delivery delivery{text, {}, 1'700'000'000'000};
  for (const auto* name :
       {"x-hub-signature-256", "x-shopify-hmac-sha256", "x-slack-request-timestamp", "x-slack-signature",
        "stripe-signature", "webhook-id", "webhook-timestamp", "webhook-signature"})
    delivery.headers[name] = text;
  for (const auto* sender : {"github", "shopify", "slack", "standard", "stripe"})
    CHECK(!check_webhook(webhook_sender_named(sender).value(), "whsec_c2VjcmV0", delivery));
  if (const auto key = standard_webhook_key(text))
    CHECK(!key->empty());
  return 0;
}
