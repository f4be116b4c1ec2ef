#include "actors/builtin/webhook_signature.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/security/crypto.hpp"

#include <algorithm>
#include <vector>

namespace troupe::builtin {

namespace {

/// What the headers of a delivery assert.
struct signature_claim {
  std::string prefix{}; ///< is signed before the body
  std::vector<std::string_view> signatures{};
  bool is_base64 = false;                      ///< otherwise hexadecimal
  std::optional<std::string_view> timestamp{}; ///< in seconds; it is part of `prefix`
};

/// Remembers the names of those that are missing.
class delivery_headers {
public:
  explicit delivery_headers(const webhook_delivery& delivery) : all_(delivery.headers) {}

  bool has(const std::string& name) const { return all_.contains(strings::lower(name)); }
  std::string_view require(const std::string& name) {
    if (has(name))
      return all_.at(strings::lower(name));
    missing_.push_back(name);
    return {};
  }
  const std::vector<std::string>& missing() const { return missing_; }

private:
  const std::map<std::string, std::string_view>& all_;
  std::vector<std::string> missing_;
};

/// The rest of each item that starts with the tag. Other schemes are ignored, so a sender cannot be downgraded to one.
std::vector<std::string_view> tagged_items(std::string_view list, char separator, std::string_view tag) {
  std::vector<std::string_view> found;
  for (const auto written : strings::split(list, separator))
    if (const auto item = strings::trim(written); item.starts_with(tag))
      found.push_back(item.substr(tag.size()));
  return found;
}

signature_claim slack_claim(delivery_headers& headers) {
  const auto time = headers.require("X-Slack-Request-Timestamp");
  return {.prefix = "v0:" + std::string{time} + ':',
          .signatures = tagged_items(headers.require("X-Slack-Signature"), ',', "v0="),
          .timestamp = time};
}

signature_claim stripe_claim(delivery_headers& headers) {
  const auto list = headers.require("Stripe-Signature");
  const auto times = tagged_items(list, ',', "t=");
  const auto time = times.empty() ? std::string_view{} : times.front();
  return {.prefix = std::string{time} + '.', .signatures = tagged_items(list, ',', "v1="), .timestamp = time};
}

/// Svix, where the standard comes from, has its own names for the headers.
signature_claim standard_claim(delivery_headers& headers) {
  const std::string family = headers.has("svix-signature") && !headers.has("webhook-signature") ? "svix-" : "webhook-";
  const auto id = headers.require(family + "id");
  const auto time = headers.require(family + "timestamp");
  return {.prefix = std::string{id} + '.' + std::string{time} + '.',
          .signatures = tagged_items(headers.require(family + "signature"), ' ', "v1,"),
          .is_base64 = true,
          .timestamp = time};
}

signature_claim claim_of(webhook_sender sender, delivery_headers& headers) {
  switch (sender) {
  case webhook_sender::github:
    return {.signatures = tagged_items(headers.require("X-Hub-Signature-256"), ',', "sha256=")};
  case webhook_sender::shopify:
    return {.signatures = {headers.require("X-Shopify-Hmac-Sha256")}, .is_base64 = true};
  case webhook_sender::slack:
    return slack_claim(headers);
  case webhook_sender::standard:
    return standard_claim(headers);
  case webhook_sender::stripe:
    return stripe_claim(headers);
  }
  return {};
}

result<std::vector<std::string>> webhook_keys(webhook_sender sender, std::string_view secrets) {
  std::vector<std::string> keys;
  for (const auto line : strings::split(secrets, '\n')) {
    const auto secret = strings::trim(line, " \t\r");
    if (secret.empty())
      continue;
    auto key = sender == webhook_sender::standard ? standard_webhook_key(secret) : std::string{secret};
    if (!key)
      return fail(errc::invalid_argument, "a secret of Standard Webhooks is whsec_ and a key in base64");
    keys.push_back(std::move(*key));
  }
  return keys;
}

bool is_signed_with(const std::string& key, const signature_claim& claim, std::string_view signed_text) {
  const auto digest = security::hmac(security::scram_hash::sha_256, key, signed_text);
  const auto expected = claim.is_base64 ? security::to_base64(digest) : strings::hex(digest);
  return std::ranges::any_of(claim.signatures,
                             [&](auto signature) { return security::equal_in_constant_time(signature, expected); });
}

bool is_timely(std::string_view timestamp, std::int64_t arrived_ms) {
  const auto signed_s = strings::to_number<std::int64_t>(timestamp);
  const auto arrived_s = arrived_ms / 1'000;
  return signed_s && *signed_s >= arrived_s - webhook_tolerance_s && *signed_s <= arrived_s + webhook_tolerance_s;
}

} // namespace

std::optional<webhook_sender> webhook_sender_named(std::string_view name) {
  using enum webhook_sender;
  static const std::map<std::string, webhook_sender> senders{
      {"github", github}, {"shopify", shopify}, {"slack", slack}, {"standard", standard}, {"stripe", stripe}};
  const auto found = senders.find(strings::lower(name));
  return found == senders.end() ? std::nullopt : std::optional{found->second};
}

result<void> check_webhook(webhook_sender sender, std::string_view secrets, const webhook_delivery& delivery) {
  const auto keys = webhook_keys(sender, secrets);
  if (!keys)
    return fail(keys.error().code, keys.error().detail);
  delivery_headers headers{delivery};
  const auto claim = claim_of(sender, headers);
  if (!headers.missing().empty())
    return fail(errc::permission_denied,
                "a header is missing: the request must have it, and the URL must list it, as in ?headers="
                    + strings::join(headers.missing(), ","));
  const auto signed_text = std::string{claim.prefix}.append(delivery.body);
  if (std::ranges::none_of(*keys, [&](const auto& key) { return is_signed_with(key, claim, signed_text); }))
    return fail(errc::permission_denied, "the signature is wrong");
  if (claim.timestamp && !is_timely(*claim.timestamp, delivery.arrived_ms))
    return fail(errc::permission_denied,
                "the timestamp is more than " + std::to_string(webhook_tolerance_s) + " s from the time of arrival");
  return {};
}

std::optional<std::string> standard_webhook_key(std::string_view secret) {
  constexpr std::string_view prefix = "whsec_";
  if (secret.starts_with("whsk_") || secret.starts_with("whpk_")) // the keys of the asymmetric scheme
    return std::nullopt;
  auto key = security::from_base64(secret.substr(secret.starts_with(prefix) ? prefix.size() : 0));
  return key && !key->empty() ? key : std::nullopt;
}

} // namespace troupe::builtin
