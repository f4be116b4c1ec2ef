// How the senders of webhooks sign a delivery. Pure.
//
// Each uses HMAC-SHA-256:
//
//     sender     signed text               key                    header
//     github     body                      the secret             X-Hub-Signature-256: sha256=HEX
//     shopify    body                      the secret             X-Shopify-Hmac-Sha256: BASE64
//     slack      v0:TIME:body              the secret             X-Slack-Signature: v0=HEX
//     stripe     TIME.body                 the secret             Stripe-Signature: t=TIME,v1=HEX[,v1=HEX]
//     standard   ID.TIME.body              the decoded secret     webhook-signature: v1,BASE64[ v1,BASE64]
#pragma once

#include <troupe/error.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::builtin {

enum class webhook_sender : std::uint8_t { github, shopify, slack, standard, stripe };

constexpr std::string_view webhook_sender_names = "github, shopify, slack, standard or stripe";
/// Between a signed timestamp and the arrival, in either direction. Slack, Stripe and Svix recommend this.
constexpr std::int64_t webhook_tolerance_s = 300;

std::optional<webhook_sender> webhook_sender_named(std::string_view name);

struct webhook_delivery {
  std::string_view body;
  std::map<std::string, std::string_view> headers; ///< by name in lower case
  std::int64_t arrived_ms = 0;
};

/// `secrets` has one on each line, as the sender has issued it, and a signature with any of them counts.
/// Errors: permission_denied with a reason that the sender may see; invalid_argument if a secret has the wrong form.
result<void> check_webhook(webhook_sender sender, std::string_view secrets, const webhook_delivery& delivery);

/// The key in a secret of Standard Webhooks, which is base64 after an optional `whsec_`. Never empty.
std::optional<std::string> standard_webhook_key(std::string_view secret);

} // namespace troupe::builtin
