#include "runtime/object_store/open_store.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/net/address.hpp"
#include "runtime/object_store/blocking_store.hpp"
#include "runtime/object_store/credentials/sources.hpp"
#include "runtime/object_store/file_store.hpp"
#include "runtime/object_store/s3/s3_store.hpp"
#include "runtime/object_store/store_url.hpp"
#include "runtime/security/crypto.hpp"

#include <algorithm>
#include <cstdlib>

namespace troupe::objects {

namespace {

constexpr std::chrono::seconds check_limit{5};
constexpr std::int64_t timeout_max_ms = 86'400'000;

std::string process_variable(const char* name) {
  const char* value = std::getenv(name);
  return value ? value : "";
}

result<void> check_choice(const std::string& option, const std::string& value,
                          std::initializer_list<std::string_view> choices) {
  if (std::ranges::find(choices, value) != choices.end())
    return {};
  return fail(errc::invalid_argument,
              option + " is '" + printable(value) + "': use one of " + strings::join(choices, ", "));
}

result<void> check_server(const store_settings& settings) {
  if (!settings.region.empty() && !is_plain_name(settings.region))
    return fail(errc::invalid_argument,
                "object_store_region is '" + printable(settings.region) + "': use a name such as us-east-1");
  if (settings.endpoint.empty())
    return {};
  auto endpoint = parse_endpoint(settings.endpoint);
  if (!endpoint)
    return fail(std::move(endpoint));
  if (settings.addressing == "virtual" && net::canonical_ip(endpoint->host))
    return fail(errc::invalid_argument,
                "object_store_addressing is 'virtual', which needs a host name in object_store_endpoint");
  return {};
}

result<void> check_credential_options(const store_settings& settings) {
  if (settings.credentials == "file" && settings.credentials_file.empty())
    return fail(errc::invalid_argument, "object_store_credentials is 'file': set object_store_credentials_file");
  return check_choice("object_store_credentials", settings.credentials,
                      {"auto", "file", "environment", "web_identity", "profile", "container", "instance"});
}

result<void> check_encryption(const store_settings& settings) {
  if (auto known =
          check_choice("object_store_encryption", settings.encryption, {"bucket", "sse_s3", "sse_kms", "dsse_kms"});
      !known)
    return known;
  if (settings.encryption != "bucket" && !settings.url.starts_with("s3://"))
    return fail(errc::invalid_argument, "object_store_encryption is '" + settings.encryption
                                            + "': only S3 can encrypt; for a directory, encrypt its file system");
  auto key_is = "object_store_kms_key is '" + printable(settings.kms_key) + "': ";
  if (!settings.kms_key.empty() && !settings.encryption.ends_with("kms"))
    return fail(errc::invalid_argument, key_is + "set object_store_encryption to sse_kms or dsse_kms");
  if (!is_header_value(settings.kms_key) || settings.kms_key.find(' ') != std::string::npos)
    return fail(errc::invalid_argument, key_is + "use the key's ARN, id or alias");
  return {};
}

result<void> read_probe(blocking_store& store, const std::string& folder, const listed_object& probe,
                        const bytes& content) {
  auto listed = store.list(folder);
  if (!listed)
    return fail(std::move(listed));
  if (std::ranges::find(*listed, probe) == listed->end())
    return fail(errc::invalid_config, "the object store does not list " + probe.key
                                          + " after writing it: check object_store_endpoint and "
                                            "object_store_addressing, and that the store is strongly consistent");
  auto read = store.get(probe.key, byte_range{1, content.size() - 1});
  if (!read)
    return fail(std::move(read));
  if (*read != content.slice(1, content.size() - 1))
    return fail(errc::corrupt, "the object store returned other bytes for " + probe.key + " than were written");
  return {};
}

} // namespace

result<void> validate(const store_settings& settings) {
  if (auto url = parse_store_url(settings.url); !url)
    return fail(std::move(url));
  if (settings.timeout_ms < 1 || settings.timeout_ms > timeout_max_ms)
    return fail(errc::invalid_argument, "object_store_timeout_ms is " + std::to_string(settings.timeout_ms)
                                            + ": use 1 to " + std::to_string(timeout_max_ms));
  return check_choice("object_store_addressing", settings.addressing, {"auto", "path", "virtual"})
      .and_then([&] { return check_server(settings); })
      .and_then([&] { return check_encryption(settings); })
      .and_then([&] { return check_credential_options(settings); });
}

result<void> check_credentials_file(const store_settings& settings) {
  if (!settings.url.starts_with("s3://") || settings.credentials_file.empty()
      || (settings.credentials != "auto" && settings.credentials != "file"))
    return {};
  return obtain_credentials({"file", settings.credentials_file, settings.region, process_variable, nullptr})
      .transform([](const auto&) {});
}

result<std::shared_ptr<object_store>> open_store(const store_settings& settings) {
  if (auto valid = validate(settings); !valid)
    return fail(std::move(valid));
  auto url = *parse_store_url(settings.url);
  if (const auto* directory = std::get_if<directory_url>(&url))
    return open_file_store(directory->path, settings.was_used, settings.timeout_ms);
  static const system_clock clock;
  return open_s3_store(settings, std::get<bucket_url>(url), process_variable, clock);
}

result<void> check_store(object_store& store) {
  blocking_store calls{store, check_limit};
  const std::string folder = "probe/";
  auto content = bytes::copy_of(security::random_text(24));
  listed_object probe{folder + std::string{content.view()}, content.size()};
  // Before the put, with which SeaweedFS would create a misspelled bucket.
  if (auto listed = calls.list(folder); !listed)
    return fail(std::move(listed));
  if (auto stored = calls.put(probe.key, {content}); !stored)
    return stored;
  auto read = read_probe(calls, folder, probe, content);
  auto removed = calls.remove({probe.key});
  return read ? removed : read;
}

bool is_misconfigured(const error& why) {
  return why == errc::invalid_argument || why == errc::invalid_config || why == errc::permission_denied
         || why == errc::authentication_failed;
}

} // namespace troupe::objects
