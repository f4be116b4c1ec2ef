#include "runtime/worker/asks/requests.hpp"

#include "runtime/base/crc32c.hpp"
#include "runtime/record/partitioner.hpp"

#include <span>

namespace troupe::worker {

namespace {

constexpr std::size_t request_head_bytes = 2 * time_bytes + 1;
constexpr std::int64_t deletions_retention_ms = 30 * 86'400'000LL;

} // namespace

std::string idempotent_request_key(std::string_view key, std::string_view caller, std::string_view idempotency_key) {
  if (caller.empty())
    return sized(key, "k").append(idempotency_key);
  return sized(key, "c") + sized(caller, idempotency_key);
}

std::string without_caller(std::string_view request_key) {
  const auto [key, rest] = split_sized(request_key);
  if (!rest.starts_with('c'))
    return std::string{request_key};
  return idempotent_request_key(key, {}, split_sized(rest.substr(1)).rest);
}

std::string without_scope(std::string_view request_key) {
  const auto shared = without_caller(request_key);
  const auto [key, rest] = split_sized(shared);
  return idempotent_request_key(key, {}, rest.substr(1, rest.find('\n') - 1));
}

bool is_idempotent(std::string_view request_key) {
  const auto rest = split_sized(request_key).rest;
  return rest.starts_with('c') || rest.starts_with('k');
}

std::int64_t request_digest(std::string_view type, std::string_view value) {
  return static_cast<std::int64_t>(std::uint64_t{record::murmur2(value) ^ crc32c(type)} << 32 | crc32c(value));
}

std::optional<stored_request> find_request(state_store& stores, std::string_view request_key) {
  const auto* row = stores.table(request_table).find(request_key);
  if (!row || row->size() < request_head_bytes)
    return std::nullopt;
  stored_request request{read_time(*row, time_bytes), (*row)[request_head_bytes - 1] == 'P'};
  const auto rest = std::string_view{*row}.substr(request_head_bytes);
  if (!request.is_pending)
    request.reply = rest;
  else
    for (const auto caller : split_all_sized(rest))
      request.callers.emplace_back(caller);
  return request;
}

result<void> store_request(state_store& stores, std::string_view request_key, const stored_request& request,
                           std::int64_t expires_at_ms) {
  std::string row;
  append_time(row, expires_at_ms);
  append_time(row, request.digest);
  row += request.is_pending ? 'P' : 'R';
  if (!request.is_pending)
    row += request.reply;
  else
    for (const auto& caller : std::span{request.callers}.last(std::min(request.callers.size(), waiting_callers_max)))
      row += sized(caller);
  return stores.table(request_table).set(request_key, row);
}

std::optional<std::int64_t> deletions_of(state_store& stores, std::string_view key) {
  const auto row = stores.has_table(request_table) ? find_request(stores, sized(key, "d")) : std::nullopt;
  return row ? std::optional{row->digest} : std::nullopt;
}

void store_deletions(state_store& stores, std::string_view key, std::int64_t count, std::int64_t wall_ms) {
  (void)store_request(stores, sized(key, "d"), {count}, wall_ms + deletions_retention_ms); // fails only for a huge key
}

} // namespace troupe::worker
