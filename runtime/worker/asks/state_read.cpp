#include "runtime/worker/asks/state_read.hpp"

#include "runtime/worker/asks/replies.hpp"
#include "runtime/worker/state/sized_text.hpp"
#include "runtime/worker/time/time_rows.hpp"

#include <algorithm>

namespace troupe::worker {

namespace {

constexpr std::size_t read_message_head_bytes = 1 + time_bytes;
constexpr std::size_t listed_stores_max = 100;

class row_writer {
public:
  row_writer(wire::read_actor_response& into, std::int32_t limit) : into_(into), limit_(limit) {}

  bool is_full() const { return std::ssize(into_.rows) >= limit_ || size_bytes_ >= wire::actor_read_max_bytes; }
  void add(std::string_view key, std::string_view value, bool is_error = false) {
    into_.rows.push_back({bytes::copy_of(key), bytes::copy_of(value), is_error});
    size_bytes_ += key.size() + value.size();
  }

private:
  wire::read_actor_response& into_;
  std::int32_t limit_;
  std::size_t size_bytes_ = 0;
};

void scan_rows(state_table& table, const wire::read_actor_request& request, wire::read_actor_response& into) {
  const auto order = static_cast<key_order>(request.key_order);
  row_writer rows{into, request.limit};
  for (auto row = table.first_from(order, request.from ? std::optional{request.from->view()} : std::nullopt);
       row && (!request.to || is_before(order, row->key, request.to->view()));
       row = table.first_after(order, row->key)) {
    if (rows.is_full()) {
      into.next_key = bytes::copy_of(row->key);
      return;
    }
    rows.add(row->key, row->value);
  }
}

/// The key and value of the first entry of open_windows_store at or after `from`.
std::optional<std::pair<std::string, std::string>> first_open_window(state_store& stores, const std::string& from) {
  std::optional<std::pair<std::string, std::string>> first;
  for (auto* table : stores.reserved_tables()) {
    if (!table->name().starts_with(window_table_prefix))
      continue;
    auto entry_of = [&](state_row row) {
      return std::string{row.key} + table->name().substr(window_table_prefix.size());
    };
    auto row = table->first_from(key_order::bytes, window_key_in(from));
    if (row && entry_of(*row) < from)
      row = table->first_after(key_order::bytes, row->key);
    if (row && (!first || entry_of(*row) < first->first))
      first.emplace(entry_of(*row), row->value);
  }
  return first;
}

wire::read_actor_response scan_open_windows(state_store& stores, const wire::read_actor_request& request) {
  wire::read_actor_response response;
  row_writer rows{response, request.limit};
  for (auto row = first_open_window(stores, std::string{request.from ? request.from->view() : ""});
       row && (!request.to || row->first < request.to->view()); row = first_open_window(stores, row->first + '\0')) {
    if (rows.is_full()) {
      response.next_key = bytes::copy_of(row->first);
      break;
    }
    rows.add(row->first, row->second);
  }
  return response;
}

} // namespace

std::string_view window_key_in(std::string_view entry) {
  return entry.substr(0, text_size_bytes + split_sized(entry).text.size() + time_bytes);
}

wire::read_actor_response refuse_read(wire::error_code code, std::string why) {
  return {.error_code = static_cast<std::int16_t>(code), .error_message = std::move(why)};
}

std::string permissions_to_reach(const std::string& changelog) {
  return "Write on its first input to ask it, or Read on topic '" + changelog + "' to read it";
}

std::string check_read(const wire::read_actor_request& request, std::int32_t instances) {
  using namespace wire::actor_read;
  if (request.kind < locate || request.kind > replies || request.key_order < 0
      || request.key_order > static_cast<std::int8_t>(key_order::real))
    return "unknown kind of read or order of keys";
  if (request.limit < 1 || request.limit > wire::actor_read_rows_max
      || std::ssize(request.keys) > wire::actor_read_rows_max)
    return "a read returns 1 to " + std::to_string(wire::actor_read_rows_max) + " entries";
  if (request.kind == get && request.keys.size() != 1)
    return "a get needs one key";
  if (request.store.starts_with(reserved_table_prefix) && request.store != open_windows_store
      && request.store != pending_work_store)
    return "store names that start with '" + std::string{reserved_table_prefix} + "' are reserved";
  if (request.kind != locate && (request.instance >= instances || request.instance < (request.kind == get ? -1 : 0)))
    return "there is no instance " + std::to_string(request.instance) + ": the actor has " + std::to_string(instances);
  return {};
}

wire::read_actor_response read_stores(state_store& stores, const wire::read_actor_request& request) {
  wire::read_actor_response response;
  row_writer rows{response, request.limit};
  if (request.kind == wire::actor_read::replies) {
    for (const auto& id : request.keys)
      if (auto reply = find_reply(stores, id.view()); reply && !rows.is_full())
        rows.add(id.view(), reply->text, reply->is_error);
    return response;
  }
  if (request.store == open_windows_store)
    return request.kind == wire::actor_read::scan ? scan_open_windows(stores, request) : response;
  auto names = stores.table_names();
  auto name = !request.store.empty() ? request.store : names.size() == 1 ? names.front() : std::string{default_store};
  const bool exists = std::ranges::count(names, name) > 0;
  names.resize(std::min(names.size(), listed_stores_max));
  if (!request.store.empty() && stores.has_table(name) && std::ranges::count(names, name) == 0)
    names.push_back(name);
  if (!exists && request.store.empty() && !names.empty())
    response = refuse_read(wire::error_code::invalid_request, "the actor has several stores: name one");
  response.stores = std::move(names);
  if (!exists)
    return response;
  if (request.kind == wire::actor_read::scan)
    scan_rows(stores.table(name), request, response);
  else if (const auto* value = stores.table(name).find(request.keys.front().view()))
    rows.add(request.keys.front().view(), *value);
  return response;
}

bytes encode_read_message(const read_message& message) {
  std::string head(1, message.body.index() == 0 ? 'Q' : 'A');
  append_time(head, static_cast<std::int64_t>(message.id));
  std::vector<char> out{head.begin(), head.end()};
  std::visit([&](const auto& body) { wire::encode(body, 0, out); }, message.body);
  return bytes::copy_of({out.data(), out.size()});
}

result<read_message> decode_read_message(const bytes& data) {
  if (data.size() < read_message_head_bytes || !is_read_message(data.view()))
    return fail(errc::malformed, "not a read of an actor's state");
  auto body = data.slice(read_message_head_bytes, data.size() - read_message_head_bytes);
  auto with_id = [id = static_cast<std::uint64_t>(read_time(data.view(), 1))](auto decoded) {
    return read_message{id, std::move(decoded)};
  };
  if (data.view().starts_with('Q'))
    return wire::decode<wire::read_actor_request>(body, 0).transform(with_id);
  return wire::decode<wire::read_actor_response>(body, 0).transform(with_id);
}

} // namespace troupe::worker
