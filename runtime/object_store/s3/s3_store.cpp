#include "runtime/object_store/s3/s3_store.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/object_store/object_store_checks.hpp"
#include "runtime/object_store/s3/client.hpp"
#include "runtime/object_store/s3/listing.hpp"
#include "runtime/object_store/s3/removal.hpp"
#include "runtime/object_store/s3/responses.hpp"
#include "runtime/security/crypto.hpp"

namespace troupe::objects {

namespace {

constexpr std::size_t whole_object_max_bytes = 1'024 * limits::mib;
constexpr std::size_t large_object_bytes = limits::mib;

constexpr const char* encryption_header = "x-amz-server-side-encryption";

header_map put_headers(const store_settings& settings) {
  const header_map algorithms{{"sse_s3", "AES256"}, {"sse_kms", "aws:kms"}, {"dsse_kms", "aws:kms:dsse"}};
  header_map headers{{"content-type", "application/octet-stream"}};
  if (algorithms.contains(settings.encryption))
    headers[encryption_header] = algorithms.at(settings.encryption);
  if (!settings.kms_key.empty())
    headers["x-amz-server-side-encryption-aws-kms-key-id"] = settings.kms_key;
  return headers;
}

class s3_store final : public object_store {
public:
  s3_store(const store_settings& settings, bucket_location location, const aws_config& aws, const clock_port& clock)
      : put_headers_(put_headers(settings)), client_(settings, std::move(location), aws, clock) {}

  void put(std::string key, std::vector<bytes> content, completion<void> done) override {
    if (refuse(check_key(key), done))
      return;
    std::size_t size_bytes = 0;
    for (const auto& part : content)
      size_bytes += part.size();
    if (size_bytes < large_object_bytes)
      return send_put(key, std::move(content), body_checksum::md5, std::move(done));
    auto send = [this, key = std::move(key), content = std::move(content), done = std::move(done)] {
      send_put(key, content, large_checksum_, done);
    };
    if (has_probed_.exchange(true))
      send();
    else
      probe_crc32c(std::move(send));
  }

  void copy_object(std::string source, std::string key, completion<void> done) override {
    if (refuse(check_keys({source, key}), done))
      return;
    const auto& location = client_.location();
    auto headers = put_headers_;
    headers["x-amz-copy-source"] = encode_path('/' + location.url.bucket + '/' + location.url.prefix + source);
    // The permission has its own name, so that a refused copy does not hold back uploads to the same folder.
    client_.send({.label = "copy " + location.name_of(source),
                  .permission = "s3:GetObject and s3:PutObject",
                  .head = {"PUT", location.path_of(key), {}, std::move(headers)},
                  .checksum = body_checksum::none,
                  .read = std::bind_front(&s3_store::check_copied, this)},
                 [done = std::move(done)](result<void> copied) {
                   if (!copied && (copied.error() == errc::permission_denied || copied.error() == errc::invalid_config))
                     copied.error().code = errc::invalid_request;
                   done(std::move(copied));
                 });
  }

  void get(std::string key, std::optional<byte_range> range, completion<bytes> done) override {
    if (refuse(check_key(key), done))
      return;
    auto content = std::make_shared<bytes>();
    // Without s3:ListBucket, a missing object is reported as access denied.
    s3_request request{.label = "get " + client_.location().name_of(key),
                       .permission = "s3:GetObject and s3:ListBucket",
                       .head = {"GET", client_.location().path_of(key)},
                       .object_max_bytes = range ? range->size_bytes : whole_object_max_bytes,
                       .read = [content, range](const http_outcome& response) {
                         return read_object(response, range).transform([&](bytes read) { *content = std::move(read); });
                       }};
    if (range)
      request.head.headers["range"] =
          "bytes=" + std::to_string(range->position) + '-' + std::to_string(range->position + range->size_bytes - 1);
    client_.send(std::move(request), [content, done = std::move(done)](result<void> outcome) {
      done(outcome.transform([&] { return std::move(*content); }));
    });
  }

  void list(std::string folder, completion<std::vector<listed_object>> done) override {
    list_matching(std::move(folder), nullptr, std::move(done));
  }

  void list_matching(std::string folder, key_filter matches, completion<std::vector<listed_object>> done) override {
    if (!refuse(check_folder(folder), done))
      list_bucket_objects(client_, std::move(folder), std::move(matches), std::move(done));
  }

  void list_folders(std::string folder, completion<std::vector<std::string>> done) override {
    if (!refuse(check_folder(folder), done))
      list_bucket_folders(client_, std::move(folder), std::move(done));
  }

  void remove(std::vector<std::string> keys, completion<void> done) override {
    if (!refuse(check_keys(keys), done))
      remove_from_bucket(client_, lacks_bulk_delete_, std::move(keys), std::move(done));
  }

private:
  void send_put(const std::string& key, std::vector<bytes> content, body_checksum checksum, completion<void> done) {
    client_.send({.label = "put " + client_.location().name_of(key),
                  .permission = "s3:PutObject",
                  .head = {"PUT", client_.location().path_of(key), {}, put_headers_},
                  .body = std::move(content),
                  .checksum = checksum,
                  .read = std::bind_front(&s3_store::check_stored, this)},
                 std::move(done));
  }

  result<void> check_stored(const http_outcome& response) const {
    return check_empty(response.body.view()).and_then([&] { return check_encryption(response); });
  }

  result<void> check_copied(const http_outcome& response) const {
    return check_copy_result(response.body.view()).and_then([&] { return check_encryption(response); });
  }

  /// Some servers ignore the headers that they do not know.
  result<void> check_encryption(const http_outcome& response) const {
    auto wanted = put_headers_.find(encryption_header);
    if (wanted != put_headers_.end() && response.header(encryption_header) != wanted->second)
      return fail(errc::invalid_config, "the server did not confirm encryption with " + wanted->second
                                            + ": set it up there, or remove object_store_encryption");
    return {};
  }

  /// MD5 would be most of the CPU time of an upload, but some servers ignore or refuse a CRC. So the CRC
  /// replaces it only for a server that has rejected a wrong one.
  void probe_crc32c(std::function<void()> next) {
    auto key = "probe/" + security::random_text(24);
    send_put(key, {bytes::copy_of("troupe\n")}, body_checksum::wrong_crc32c,
             [this, key, next = std::move(next)](const result<void>& stored) {
               if (stored)
                 return remove({key}, [next](const result<void>&) { next(); });
               if (stored.error() == errc::corrupt)
                 large_checksum_ = body_checksum::crc32c;
               else if (stored.error() != errc::invalid_request)
                 has_probed_ = false;
               next();
             });
  }

  template <class T>
  bool refuse(result<void> valid, completion<T>& done) {
    if (!valid)
      client_.post([why = valid.error(), done = std::move(done)] { done(std::unexpected{why}); });
    return !valid;
  }

  const header_map put_headers_;
  std::atomic<bool> lacks_bulk_delete_{false};
  std::atomic<bool> has_probed_{false};
  std::atomic<body_checksum> large_checksum_{body_checksum::md5};
  s3_client client_;
};

} // namespace

result<std::shared_ptr<object_store>> open_s3_store(const store_settings& settings, bucket_url url,
                                                    environment variable, const clock_port& clock) {
  auto aws = aws_config::load(std::move(variable));
  if (!aws)
    return fail(std::move(aws));
  auto location = locate_bucket(settings, std::move(url), *aws);
  if (!location)
    return fail(std::move(location));
  return std::make_shared<s3_store>(settings, std::move(*location), *aws, clock);
}

} // namespace troupe::objects
