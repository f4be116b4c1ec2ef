#include "actors/registry/call.hpp"

#include "runtime/base/cursor.hpp"

#include <utility>

namespace troupe::registry {

namespace {

void put_text(write_cursor& out, std::string_view text) {
  out.number(static_cast<std::uint32_t>(text.size()));
  out.put(text);
}

std::string next_text(read_cursor& in) { return std::string{in.take(in.number<std::uint32_t>())}; }

} // namespace

pending_call::~pending_call() {
  if (done_)
    reply(call_reply::failure(fate_if_dropped_, api_code::no_leader, "The schema registry is moving or restarting"));
}

void pending_call::reply(call_reply outcome) {
  if (auto done = std::exchange(done_, nullptr))
    done(std::move(outcome));
}

std::vector<char> encode_call(const user_call& call) {
  std::vector<char> data;
  write_cursor out{data};
  const auto& [what, user] = call;
  put_text(out, user.name);
  put_text(out, user.alias);
  put_text(out, user.host);
  out.number<std::uint8_t>(user.is_internal);
  out.number<std::uint8_t>(user.alias_grants);
  put_text(out, what.method);
  out.number(static_cast<std::uint32_t>(what.path.size()));
  for (const auto& segment : what.path)
    put_text(out, segment);
  out.number(static_cast<std::uint32_t>(what.query.size()));
  for (const auto& [name, value] : what.query) {
    put_text(out, name);
    put_text(out, value);
  }
  put_text(out, what.body);
  return data;
}

std::optional<user_call> decode_call(std::string_view data) {
  read_cursor in{data};
  user_call call;
  auto& [what, user] = call;
  user.name = next_text(in);
  user.alias = next_text(in);
  user.host = next_text(in);
  user.is_internal = in.number<std::uint8_t>() != 0;
  user.alias_grants = in.number<std::uint8_t>() != 0;
  what.method = next_text(in);
  for (auto left = in.number<std::uint32_t>(); left > 0 && in.ok(); --left)
    what.path.push_back(next_text(in));
  for (auto left = in.number<std::uint32_t>(); left > 0 && in.ok(); --left) {
    auto name = next_text(in);
    what.query[std::move(name)] = next_text(in);
  }
  what.body = next_text(in);
  return in.ok() ? std::optional{std::move(call)} : std::nullopt;
}

std::vector<char> encode_reply(const call_reply& reply) {
  std::vector<char> data;
  write_cursor out{data};
  out.number(static_cast<std::uint8_t>(reply.fate));
  out.number<std::uint8_t>(reply.is_cacheable);
  out.number(reply.generation);
  out.number(static_cast<std::uint16_t>(reply.answer.status));
  put_text(out, reply.answer.body);
  return data;
}

std::optional<call_reply> decode_reply(std::string_view data) {
  read_cursor in{data};
  call_reply reply;
  reply.fate = static_cast<call_fate>(in.number<std::uint8_t>());
  reply.is_cacheable = in.number<std::uint8_t>() != 0;
  reply.generation = in.number<std::uint64_t>();
  reply.answer.status = in.number<std::uint16_t>();
  reply.answer.body = next_text(in);
  return in.ok() && reply.fate <= call_fate::unknown ? std::optional{std::move(reply)} : std::nullopt;
}

} // namespace troupe::registry
