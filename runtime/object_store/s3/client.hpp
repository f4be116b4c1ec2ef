// Sends single S3 requests: hashes and signs them, retries them, and explains their failures.
#pragma once

#include "runtime/object_store/credentials/credential_cache.hpp"
#include "runtime/object_store/s3/denial_gate.hpp"
#include "runtime/object_store/s3/location.hpp"
#include "runtime/object_store/s3/signature.hpp"

namespace troupe::objects {

enum class body_checksum : std::uint8_t {
  none, ///< the request has no body
  md5,
  crc32c,
  /// The right MD5 and a wrong CRC. The request fails with errc::corrupt if the server notices.
  wrong_crc32c,
};

struct s3_request {
  std::string label;           ///< for errors: "put s3://BUCKET/KEY"
  std::string_view permission; ///< a literal, for errors
  request_head head;
  std::vector<bytes> body{};
  body_checksum checksum = body_checksum::md5;
  /// Set if a successful response is an object's content, which may look like an error document.
  std::optional<std::size_t> object_max_bytes{};
  /// Reads a successful response. After errc::malformed the request is retried.
  std::function<result<void>(const http_outcome&)> read;
};

/// Thread-safe. `read` and `done` run on the client's completion threads, and `done` may destroy the client.
class s3_client {
public:
  s3_client(const store_settings& settings, bucket_location location, const aws_config& aws, const clock_port& clock);
  s3_client(const s3_client&) = delete;
  s3_client& operator=(const s3_client&) = delete;
  ~s3_client();

  const bucket_location& location() const { return location_; }
  void send(s3_request request, completion<void> done);
  /// Runs a function on a completion thread.
  void post(std::function<void()> job) { completions_.post(std::move(job)); }

private:
  struct pending_request;
  using pending_ptr = std::shared_ptr<pending_request>;

  credential_sources sources_of(const store_settings& settings, const aws_config& aws);
  std::optional<error> hold(const s3_request& request);
  void note_response(const s3_request& request, const result<void>& evaluated);
  void hash_body(const pending_ptr& pending);
  void attempt(const pending_ptr& pending, std::int64_t delay_ms);
  void submit(const pending_ptr& pending, std::int64_t delay_ms);
  result<void> evaluate(const pending_request& pending, const http_outcome& outcome) const;
  void conclude(const pending_ptr& pending, const http_outcome& outcome);
  void renew_keys(const pending_ptr& pending, const error& refusal);
  error after_retries(const pending_request& pending, error why) const;
  void finish_later(const pending_ptr& pending, error why);

  bucket_location location_;
  std::int64_t timeout_ms_;
  int attempts_max_;
  std::string ca_file_;
  const clock_port& clock_;
  std::atomic<bool> is_closing_{false};
  std::mutex gates_mutex_;
  std::map<std::string_view, denial_gate> gates_; ///< by permission
  worker_pool completions_{"objects-done", 2};
  worker_pool hashers_{"objects-hash", 2};
  http_transfers transfers_;
  credential_cache credentials_;
};

} // namespace troupe::objects
