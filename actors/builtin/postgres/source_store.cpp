#include "actors/builtin/postgres/source_store.hpp"

#include <troupe/handler.hpp>

namespace troupe::builtin {

namespace {

constexpr std::string_view source_state_key = "source";

auto& source_entries(context& in) { return in.store<std::string, std::string>("postgres"); }

auto& table_entries(context& in) { return in.store<std::string, std::string>("tables"); }

template <class State>
State require_state(result<State> decoded) {
  if (!decoded)
    throw needs_operator{decoded.error().detail + "; reset the actor"};
  return std::move(*decoded);
}

} // namespace

source_store::source_store(context& in) {
  if (const auto text = source_entries(in).get(source_state_key))
    source = require_state(postgres::decode_source_state(*text));
  saved_ = source;
  table_entries(in).for_each([this](const std::string& topic, const std::string& text) {
    tables.emplace(topic, require_state(postgres::decode_table_state(text)));
  });
}

void source_store::save(context& in) {
  if (source == saved_)
    return;
  source_entries(in).put(source_state_key, encode_state(source));
  saved_ = source;
}

void source_store::save_table(context& in, const std::string& topic) const {
  const auto table = tables.find(topic);
  if (table == tables.end())
    return table_entries(in).erase(topic);
  if (const auto text = encode_state(table->second); text != table_entries(in).get(topic))
    table_entries(in).put(topic, text);
}

} // namespace troupe::builtin
