#include "actors/builtin/lua/secrets.hpp"

#include "actors/builtin/credential_file.hpp"
#include "actors/builtin/webhook_signature.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/security/crypto.hpp"

#include <troupe/handler.hpp>

namespace troupe::builtin::lua {

namespace {

/// A header that the sender has left out is nil, or troupe.null, and matches nothing.
std::optional<std::string_view> claim_at(lua_State* vm, int index) {
  luaL_checkany(vm, index);
  if (lua_type(vm, index) != LUA_TSTRING)
    return std::nullopt;
  return text_at(vm, index);
}

bool is_signature_of(std::string_view text, const std::string& key, std::string_view claimed) {
  const auto expected = security::hmac(security::scram_hash::sha_256, key, text);
  const auto is_hexadecimal = security::equal_in_constant_time(strings::lower(claimed), strings::hex(expected));
  const auto is_base64 = security::equal_in_constant_time(claimed, security::to_base64(expected));
  return is_hexadecimal || is_base64;
}

} // namespace

void secret_functions::add_to_table(lua_State* vm) {
  add_method<&secret_functions::is_signed>(vm, "is_signed", this);
  add_method<&secret_functions::is_secret>(vm, "is_secret", this);
}

void secret_functions::check_access() const {
  for (const auto& [name, path] : files_.paths)
    (void)read(name, path);
}

std::string secret_functions::read(const std::string& name, const std::string& path) const {
  try {
    return read_credential(files_.directories, path);
  } catch (const std::runtime_error& thrown) {
    throw std::runtime_error{"cannot read options.secret_files." + name + ": " + thrown.what()};
  }
}

/// Reads the file each time, so that a secret can be replaced while the actor runs.
std::string secret_functions::secret_at(lua_State* vm, int index) const {
  const auto found = files_.paths.find(text_at(vm, index));
  // The error does not repeat the argument, which may be the secret itself.
  luaL_argcheck(vm, found != files_.paths.end(), index, "expected the NAME of one of options.secret_files.NAME");
  try {
    return read(found->first, found->second);
  } catch (const std::runtime_error& thrown) {
    throw retry_later{thrown.what()}; // the record is not at fault
  }
}

/// The record's timestamp stands for the arrival, so a delivery that has waited in the input is still genuine.
int secret_functions::check_delivery(lua_State* vm, const message& input) const {
  const auto sender = webhook_sender_named(text_at(vm, 2));
  if (!sender)
    raise_error(vm, "the sender of check_webhook() must be " + std::string{webhook_sender_names});
  webhook_delivery delivery{input.value(), {}, input.timestamp()};
  for (const auto& header : input.headers())
    if (header.value)
      delivery.headers[strings::lower(header.key)] = *header.value;
  const auto checked = check_webhook(*sender, secret_at(vm, 1), delivery);
  if (!checked && checked.error() == errc::invalid_argument) // the record is not at fault
    throw retry_later{"options.secret_files." + std::string{text_at(vm, 1)} + " is invalid: " + checked.error().detail};
  lua_pushboolean(vm, checked.has_value());
  if (checked)
    return 1;
  push_text(vm, checked.error().detail);
  return 2;
}

/// Stripe and Standard Webhooks both issue secrets that start with whsec_. One signs with the text, and the other with
/// the bytes that it encodes.
int secret_functions::is_signed(lua_State* vm) {
  constexpr std::string_view prefix = "sha256=";
  const auto secret = secret_at(vm, 1);
  const auto text = text_at(vm, 2);
  auto claimed = claim_at(vm, 3).value_or("");
  if (claimed.starts_with(prefix))
    claimed.remove_prefix(prefix.size());
  const auto decoded = secret.starts_with("whsec_") ? standard_webhook_key(secret) : std::nullopt;
  lua_pushboolean(vm, is_signature_of(text, secret, claimed) || (decoded && is_signature_of(text, *decoded, claimed)));
  return 1;
}

/// It compares digests, so that the time does not reveal the secret's length either.
int secret_functions::is_secret(lua_State* vm) {
  auto digest = [](std::string_view text) { return security::digest(security::scram_hash::sha_256, text); };
  const auto expected = digest(secret_at(vm, 1));
  lua_pushboolean(vm, security::equal_in_constant_time(digest(claim_at(vm, 2).value_or("")), expected));
  return 1;
}

} // namespace troupe::builtin::lua
