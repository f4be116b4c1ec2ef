#include "runtime/object_store/s3/client.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/base/random.hpp"
#include "runtime/object_store/credentials/process.hpp"
#include "runtime/object_store/s3/refusals.hpp"
#include "runtime/object_store/s3/responses.hpp"

namespace troupe::objects {

namespace {

/// The pauses add up to 3.2 s at most, so that check_store reports the cause instead of its own timeout.
constexpr int default_attempts_max = 7;
constexpr std::int64_t first_backoff_ms = 50;
/// A page of 1,000 keys of 1,024 bytes fits, even if every byte is escaped.
constexpr std::size_t document_max_bytes = 8 * limits::mib;

bool is_worth_retrying(const error& why) {
  return why == errc::io_error || why == errc::busy || why == errc::timed_out || why == errc::malformed;
}

/// As Amazon, Garage and MinIO name it.
bool is_checksum_mismatch(std::string_view code) {
  return code == "BadDigest" || code == "InvalidDigest" || code == "XAmzContentChecksumMismatch";
}

std::int64_t backoff_ms(int attempts) {
  auto half_ms = static_cast<std::uint64_t>(first_backoff_ms << std::min(attempts - 1, 8)) / 2;
  return static_cast<std::int64_t>(half_ms + random_source{system_seed()}.below(half_ms + 1));
}

/// What a denial is remembered for. A failed upload is repeated under a new key in the same folder.
std::string scope_of(const s3_request& request) {
  const auto& head = request.head;
  return head.method == "GET" ? request.label : head.path.substr(0, head.path.rfind('/'));
}

} // namespace

/// Used by one thread at a time.
struct s3_client::pending_request {
  s3_request request;
  completion<void> done;
  std::int64_t time_left_ms = 0; ///< only time without progress is deducted
  credentials keys{};
  int attempts = 0;
  bool has_renewed_keys = false;

  /// Releases the completion on this thread, because it may own the client.
  void finish(result<void> outcome) {
    if (!outcome)
      outcome.error().detail.insert(0, request.label + ": ");
    request = {};
    std::exchange(done, nullptr)(std::move(outcome));
  }
};

s3_client::s3_client(const store_settings& settings, bucket_location location, const aws_config& aws,
                     const clock_port& clock)
    : location_(std::move(location)), timeout_ms_(settings.timeout_ms),
      attempts_max_(aws.attempts_max.value_or(default_attempts_max)),
      ca_file_(settings.ca_file.empty() ? aws.get("ca_bundle").value : settings.ca_file), clock_(clock),
      credentials_(std::bind_front(obtain_credentials, sources_of(settings, aws)), clock) {}

credential_sources s3_client::sources_of(const store_settings& settings, const aws_config& aws) {
  return {
      .choice = settings.credentials,
      .file = settings.credentials_file,
      .region = location_.region,
      .variable = aws.variable,
      .fetch = std::bind_front(&http_transfers::fetch, &transfers_),
      .run = [this](const std::string& command) { return run_credential_process(command, timeout_ms_, is_closing_); },
      .clock = &clock_,
      .timeout_ms = timeout_ms_};
}

/// The threads call each other's queues, so all stop before any member is destroyed.
s3_client::~s3_client() {
  is_closing_ = true;
  completions_.stop();
  transfers_.stop();
  hashers_.stop();
  credentials_.stop();
}

void s3_client::send(s3_request request, completion<void> done) {
  auto pending = std::make_shared<pending_request>(pending_request{std::move(request), std::move(done), timeout_ms_});
  if (auto denial = hold(pending->request))
    return finish_later(pending, std::move(*denial));
  auto& head = pending->request.head;
  head.headers["host"] = location_.host;
  if ((head.method == "PUT" || head.method == "POST") && pending->request.checksum != body_checksum::none) {
    hashers_.post([this, pending] { hash_body(pending); });
    return;
  }
  head.headers["x-amz-content-sha256"] = sha256_text("");
  attempt(pending, 0);
}

std::optional<error> s3_client::hold(const s3_request& request) {
  const std::lock_guard lock{gates_mutex_};
  return gates_[request.permission].hold(scope_of(request), clock_.monotonic_ns() / ns_per_ms);
}

void s3_client::note_response(const s3_request& request, const result<void>& evaluated) {
  const std::lock_guard lock{gates_mutex_};
  if (evaluated || evaluated.error() == errc::not_found || evaluated.error() == errc::corrupt)
    gates_[request.permission].note_allowed(scope_of(request));
  else if (!is_worth_retrying(evaluated.error()))
    gates_[request.permission].note_denied(scope_of(request), evaluated.error());
}

/// An object is hashed once. The server verifies the checksum, and the signature covers its header.
void s3_client::hash_body(const pending_ptr& pending) {
  auto& request = pending->request;
  if (request.checksum != body_checksum::crc32c) {
    auto md5 = content_md5(request.body);
    if (!md5)
      return finish_later(pending, md5.error());
    request.head.headers["content-md5"] = *md5;
  }
  if (request.checksum != body_checksum::md5)
    request.head.headers["x-amz-checksum-crc32c"] =
        content_crc32c(request.checksum == body_checksum::crc32c ? request.body : std::vector<bytes>{});
  request.head.headers["x-amz-content-sha256"] =
      request.head.method == "PUT" ? "UNSIGNED-PAYLOAD" : sha256_text(request.body.front().view());
  attempt(pending, 0);
}

void s3_client::attempt(const pending_ptr& pending, std::int64_t delay_ms) {
  credentials_.get([this, pending, delay_ms](const result<credentials>& keys) {
    if (!keys)
      return finish_later(pending, keys.error());
    pending->keys = *keys;
    submit(pending, delay_ms);
  });
}

void s3_client::submit(const pending_ptr& pending, std::int64_t delay_ms) {
  const auto& request = pending->request;
  const auto& head = request.head;
  // The first attempt gives up early, to leave time for another connection.
  auto idle_max_ms =
      ++pending->attempts == 1 && attempts_max_ > 1 ? (pending->time_left_ms + 2) / 3 : pending->time_left_ms;
  http_call call{
      .queue = head.method == "GET" ? lane::read : lane::write,
      .method = head.method,
      .url = location_.scheme + "://" + location_.host + encode_path(head.path) + (head.query.empty() ? "" : "?")
             + encode_query(head.query),
      .headers = [this, head,
                  keys = pending->keys] { return sign(head, keys, location_.region, clock_.wall().value()); },
      .body = request.body,
      .response_max_bytes = request.object_max_bytes.value_or(document_max_bytes),
      .delay_ms = delay_ms,
      .idle_max_ms = idle_max_ms,
      .ca_file = ca_file_};
  transfers_.submit(std::move(call), [this, pending](http_outcome outcome) {
    completions_.post([this, pending, outcome = std::move(outcome)] { conclude(pending, outcome); });
  });
}

result<void> s3_client::evaluate(const pending_request& pending, const http_outcome& outcome) const {
  const auto& request = pending.request;
  if (outcome.failure && *outcome.failure == errc::too_large && request.head.headers.contains("range"))
    return range_ignored();
  if (outcome.failure)
    return std::unexpected{*outcome.failure};
  if (outcome.is_success() && request.object_max_bytes)
    return request.read(outcome);
  auto reported = parse_server_error(outcome.body.view());
  if (outcome.is_success() && !reported)
    return request.read(outcome);
  if (request.checksum == body_checksum::wrong_crc32c && reported && is_checksum_mismatch(reported->code))
    return fail(errc::corrupt, "the checksum does not match");
  return std::unexpected{explain_refusal({location_, pending.keys, request.permission, clock_.wall().value()}, outcome,
                                         reported.value_or(server_error{}))};
}

void s3_client::conclude(const pending_ptr& pending, const http_outcome& outcome) {
  auto evaluated = evaluate(*pending, outcome);
  if (!evaluated && is_misconfigured(evaluated.error()) && !location_.endpoint_origin.empty())
    evaluated.error().detail += "; the endpoint is from " + location_.endpoint_origin;
  note_response(pending->request, evaluated);
  if (evaluated)
    return pending->finish({});
  const auto& why = evaluated.error();
  if ((why == errc::authentication_failed || why == errc::permission_denied) && !pending->has_renewed_keys)
    return renew_keys(pending, why);
  if (!is_worth_retrying(why))
    return pending->finish(std::move(evaluated));
  auto delay_ms = backoff_ms(pending->attempts);
  pending->time_left_ms -= outcome.idle_ms + delay_ms;
  if (pending->attempts >= attempts_max_ || pending->time_left_ms <= 0)
    return pending->finish(std::unexpected{after_retries(*pending, why)});
  attempt(pending, delay_ms);
}

/// The keys may have been rotated since they were last read.
void s3_client::renew_keys(const pending_ptr& pending, const error& refusal) {
  pending->has_renewed_keys = true;
  credentials_.renew([this, pending, refusal](const result<credentials>& keys) {
    if (!keys || *keys == pending->keys)
      return finish_later(pending, keys ? refusal : keys.error());
    pending->keys = *keys;
    submit(pending, 0);
  });
}

error s3_client::after_retries(const pending_request& pending, error why) const {
  auto server = location_.scheme + "://" + location_.host;
  if (why == errc::timed_out)
    return {why.code,
            "no progress at " + server + " within object_store_timeout_ms (" + std::to_string(timeout_ms_) + ")"};
  auto origin = location_.endpoint_origin.empty() ? "object_store_endpoint" : location_.endpoint_origin;
  return {why == errc::busy ? errc::busy : errc::io_error, why.detail + "; gave up after "
                                                               + std::to_string(pending.attempts) + " attempts at "
                                                               + server + " (" + origin + ")"};
}

void s3_client::finish_later(const pending_ptr& pending, error why) {
  completions_.post([pending, why = std::move(why)] { pending->finish(std::unexpected{why}); });
}

} // namespace troupe::objects
