#include "runtime/object_store/s3/refusals.hpp"

#include "runtime/base/strings.hpp"

#include <algorithm>

#include <curl/curl.h>

namespace troupe::objects {

namespace {

constexpr std::int64_t skew_max_s = 900;
constexpr std::size_t region_max_bytes = 64;

bool is_one_of(std::string_view code, std::initializer_list<std::string_view> codes) {
  return std::ranges::find(codes, code) != codes.end();
}

bool mentions(const server_error& reported, std::string_view text) {
  return reported.message.find(text) != std::string::npos;
}

std::optional<error> explain_clock(const refused_request& request, const http_outcome& response,
                                   const server_error& reported) {
  std::int64_t server_s = curl_getdate(response.header("date").c_str(), nullptr);
  auto ahead_s = server_s < 0 ? 0 : request.now_ms / 1'000 - server_s;
  // Not every server has a code for it.
  auto is_likely = std::abs(ahead_s) > skew_max_s && (response.status == 400 || response.status == 403);
  if (reported.code != "RequestTimeTooSkewed" && !is_likely)
    return std::nullopt;
  auto difference = server_s < 0
                        ? "differs from"
                        : "is " + std::to_string(std::abs(ahead_s)) + (ahead_s > 0 ? " s ahead of" : " s behind");
  return error{errc::invalid_config,
               "clock skew: this machine's clock " + difference + " the object store's; synchronize the clocks"};
}

std::optional<error> explain_region(const refused_request& request, const http_outcome& response,
                                    const server_error& reported) {
  auto region = reported.region.empty() ? response.header("x-amz-bucket-region") : reported.region;
  auto is_named = is_plain_name(region) && region.size() <= region_max_bytes && region != request.location.region;
  auto is_malformed = reported.code == "AuthorizationHeaderMalformed";
  auto is_wrong = is_one_of(reported.code, {"PermanentRedirect", "IllegalLocationConstraintException", "InvalidRegion",
                                            "InvalidRegionName"})
                  || (is_malformed && (mentions(reported, "region") || mentions(reported, "scope")))
                  || (is_named && (is_malformed || response.status / 100 == 3));
  if (!is_wrong)
    return std::nullopt;
  return error{errc::invalid_config, "wrong region '" + request.location.region + "': set object_store_region to "
                                         + (is_named ? "'" + region + "'" : "the bucket's region")};
}

std::optional<error> explain_keys(const refused_request& request, const server_error& reported) {
  const auto& origin = request.keys.origin;
  // Garage reports the first two as AccessDenied.
  if (reported.code == "InvalidAccessKeyId" || (reported.code == "AccessDenied" && mentions(reported, "No such key")))
    return error{errc::authentication_failed, "unknown access key id: check " + origin + ", and object_store_endpoint"};
  if (reported.code == "SignatureDoesNotMatch" || mentions(reported, "Invalid signature"))
    return error{errc::authentication_failed, "wrong secret access key: check " + origin};
  if (is_one_of(reported.code, {"ExpiredToken", "InvalidToken", "InvalidTokenId", "TokenRefreshRequired"}))
    return error{errc::authentication_failed, "the session token is expired or invalid: check " + origin};
  return std::nullopt;
}

/// A rule of the bucket, which no S3 permission overrides.
std::optional<error> explain_rule(const refused_request& request, const server_error& reported) {
  auto text = strings::lower(reported.code + ' ' + reported.message);
  auto says = [&](std::initializer_list<std::string_view> parts) {
    return std::ranges::any_of(parts, [&](auto part) { return text.find(part) != std::string::npos; });
  };
  auto is_put = request.permission == "s3:PutObject";
  if (says({"object lock", "objectlock", "worm protected", "retention policy", "retentionpolicy", "legal hold",
            "underactivehold"}))
    return error{errc::permission_denied,
                 "the bucket locks its objects: use one without a lock or retention policy, or one with versioning"};
  if (reported.code == "InvalidObjectState")
    return error{errc::invalid_config, "the object is archived: restore it, and remove the bucket's transition rule"};
  if (text.starts_with("kms") || says({" kms:", " kms "}))
    return error{errc::invalid_config,
                 "the KMS key cannot be used: check object_store_encryption and object_store_kms_key, and that the key "
                 "is enabled and allows kms:GenerateDataKey and kms:Decrypt"};
  if (is_put && says({"side encryption", "side-encryption", "encryption method", "invalidencryption"}))
    return error{errc::invalid_config, "the server needs another kind of encryption: check object_store_encryption"};
  if (says({"explicit deny"}))
    return error{
        errc::permission_denied,
        "a policy denies " + std::string{request.permission} + ", which no grant overrides"
            + (is_put ? ": if it demands encryption, set object_store_encryption and object_store_kms_key to match"
                      : "")};
  return std::nullopt;
}

/// Servers do not always say why they deny a request.
const char* other_cause_of_denial(std::string_view permission) {
  if (permission == "s3:PutObject")
    return "; if the bucket's policy demands encryption, set object_store_encryption";
  return permission == "s3:DeleteObject" ? "; a bucket that locks its objects also refuses this" : "";
}

error explain_status(const refused_request& request, int status, const server_error& reported) {
  if (reported.code == "NoSuchKey")
    return {errc::not_found, "the object does not exist"};
  if (status == 416)
    return {errc::corrupt, "the object ends before the requested range"};
  if (is_one_of(reported.code, {"NoSuchBucket", "InvalidBucketName"}))
    return {errc::invalid_config,
            "the bucket '" + request.location.url.bucket + "' does not exist: create it, or correct object_store"};
  if (status == 507 || is_one_of(reported.code, {"QuotaExceeded", "XMinioAdminBucketQuotaExceeded"}))
    return {errc::no_space, "the object store is full or the bucket's quota is reached"};
  if (status == 401 || status == 403)
    return {errc::permission_denied, "access denied: check the bucket name in object_store, and grant "
                                         + std::string{request.permission} + " to the key from " + request.keys.origin
                                         + other_cause_of_denial(request.permission)};
  if (status / 100 == 3)
    return {errc::invalid_config, "redirects are not followed: check object_store_endpoint and object_store_region"};
  if (reported.code.empty() && status / 100 == 4 && status != 405)
    return {errc::invalid_config, "the response is not an S3 error: check the scheme and port of "
                                  "object_store_endpoint, and object_store_addressing"};
  return {errc::invalid_request, "the request was refused"};
}

error explain(const refused_request& request, const http_outcome& response, const server_error& reported) {
  if (is_throttled(response.status, reported.code))
    return {errc::busy, "the object store limits the request rate"};
  if (is_transient(response.status, reported.code))
    return {errc::io_error, "the object store failed"};
  for (const auto& cause : {explain_clock(request, response, reported), explain_region(request, response, reported),
                            explain_keys(request, reported), explain_rule(request, reported)})
    if (cause)
      return *cause;
  return explain_status(request, response.status, reported);
}

} // namespace

error explain_refusal(const refused_request& request, const http_outcome& response, const server_error& reported) {
  auto why = explain(request, response, reported);
  const auto& keys = request.keys;
  why.detail +=
      " (" + describe(response.status, reported, {keys.secret_key.reveal(), keys.session_token.reveal()}) + ")";
  return why;
}

} // namespace troupe::objects
