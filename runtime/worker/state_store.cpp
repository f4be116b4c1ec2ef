#include "runtime/worker/state_store.hpp"

#include <algorithm>
#include <utility>

namespace troupe::worker {

namespace {

std::size_t entry_bytes(std::string_view key, std::optional<std::string_view> value) {
  return value ? key.size() + value->size() + state_entry_overhead_bytes : 0;
}

} // namespace

const std::string* state_table::find(std::string_view key) const {
  auto found = cells_.find(key);
  return found != cells_.end() && found->second.value ? &*found->second.value : nullptr;
}

void state_table::update_indexes(const entry& at, const std::optional<std::string>& value) {
  const auto& current = at.second.value;
  if (keys_ && value && !current)
    keys_->insert(&at);
  if (keys_ && current && !value)
    keys_->erase(&at);
  if (!times_ || (current && value && read_time(*current) == read_time(*value)))
    return;
  if (current)
    times_->erase({read_time(*current), &at});
  if (value)
    times_->emplace(read_time(*value), &at);
}

std::optional<std::string> state_table::replace(entry& at, std::optional<std::string> value) {
  update_indexes(at, value);
  auto& current = at.second.value;
  store_.size_bytes_ = store_.size_bytes_ - entry_bytes(at.first, current) + entry_bytes(at.first, value);
  size_ = size_ - current.has_value() + value.has_value();
  return std::exchange(current, std::move(value));
}

result<void> state_table::set(std::string_view key, std::optional<std::string_view> value) {
  auto found = cells_.find(key);
  auto before = found == cells_.end() ? 0 : entry_bytes(key, found->second.value);
  if (!value && before == 0)
    return {};
  if (auto size = name_.size() + key.size() + value.value_or("").size(); size > state_entry_max_bytes)
    return fail(errc::too_large, "store '" + name_ + "': an entry of " + std::to_string(size)
                                     + " bytes exceeds the limit of " + std::to_string(state_entry_max_bytes));
  if (auto after = entry_bytes(key, value); after > before && store_.size_bytes_ - before + after > store_.max_bytes_)
    return fail(errc::no_space, "store '" + name_ + "' is full: raise store_max_bytes (now "
                                    + std::to_string(store_.max_bytes_) + ") or erase keys");
  if (found == cells_.end())
    found = cells_.emplace(key, cell{}).first;
  const state_store::location where{this, &*found};
  store_.undo_.emplace_back(where, replace(*found, std::optional<std::string>{value}));
  if (!std::exchange(found->second.is_changed, true))
    store_.changed_.push_back(where);
  return {};
}

result<void> state_table::put(std::string_view key, std::optional<std::string_view> value,
                              std::optional<std::int64_t> expires_at_ms) {
  if (!expiry_ && !expires_at_ms)
    return set(key, value);
  if (!expiry_)
    store_.table(std::string{expiry_table_prefix} + name_);
  std::optional<std::string> time;
  if (value && expires_at_ms)
    append_time(time.emplace(), *expires_at_ms);
  return store_.atomically([&] {
    auto stored = set(key, value);
    return stored ? expiry_->set(key, time) : stored;
  });
}

const state_table::key_index& state_table::indexed(key_order order) {
  if (!keys_ || keys_->key_comp().order != order) {
    keys_.emplace(by_key{order});
    for (const auto& one : cells_)
      if (one.second.value)
        keys_->insert(&one);
  }
  return *keys_;
}

std::optional<state_row> state_table::row_at(key_index::const_iterator position) const {
  if (position == keys_->end())
    return std::nullopt;
  return state_row{(*position)->first, *(*position)->second.value};
}

std::optional<state_row> state_table::first_from(key_order order, std::optional<std::string_view> from) {
  const auto& keys = indexed(order);
  return row_at(from ? keys.lower_bound(*from) : keys.begin());
}

std::optional<state_row> state_table::first_after(key_order order, std::string_view key) {
  return row_at(indexed(order).upper_bound(key));
}

std::optional<state_row> state_table::earliest() {
  if (!times_) {
    times_.emplace();
    for (const auto& one : cells_)
      if (one.second.value)
        times_->emplace(read_time(*one.second.value), &one);
  }
  if (times_->empty())
    return std::nullopt;
  const auto* first = times_->begin()->second;
  return state_row{first->first, *first->second.value};
}

std::vector<std::string> state_table::sorted_keys() const {
  std::vector<std::string> keys;
  keys.reserve(size_);
  for (const auto& [key, one] : cells_)
    if (one.value)
      keys.push_back(key);
  std::ranges::sort(keys);
  return keys;
}

state_table& state_store::table(std::string_view name) {
  if (auto found = tables_.find(name); found != tables_.end())
    return found->second;
  auto& created = tables_.try_emplace(std::string{name}, *this, std::string{name}).first->second;
  if (name.starts_with(reserved_table_prefix))
    reserved_.push_back(&created);
  if (name.starts_with(expiry_table_prefix)
      && !name.substr(expiry_table_prefix.size()).starts_with(reserved_table_prefix))
    table(name.substr(expiry_table_prefix.size())).expiry_ = &created;
  return created;
}

std::vector<std::string> state_store::table_names() const {
  std::vector<std::string> names;
  for (const auto& [name, one] : tables_)
    if (one.size() > 0 && !name.starts_with(reserved_table_prefix))
      names.push_back(name);
  return names;
}

void state_store::roll_back() {
  fault_.reset();
  undo_to(0);
}

void state_store::undo_to(std::size_t size) {
  for (; undo_.size() > size; undo_.pop_back()) {
    auto& [where, value] = undo_.back();
    where.table->replace(*where.entry, std::move(value));
  }
}

void state_store::take_changes(const change_visitor& visit) {
  accept();
  std::string key;
  for (auto [in, entry] : changed_) {
    key.assign(in->name_).append(1, state_name_separator).append(entry->first);
    visit(key, entry->second.value);
    entry->second.is_changed = false;
    if (!entry->second.value)
      in->cells_.erase(in->cells_.find(entry->first));
  }
  changed_.clear();
}

result<void> state_store::restore(std::string_view key, std::optional<std::string_view> value) {
  auto separator = key.find(state_name_separator);
  if (separator == std::string_view::npos)
    return fail(errc::malformed, "the key does not start with a store name: another producer wrote to the changelog");
  auto& in = table(key.substr(0, separator));
  auto entry = in.cells_.try_emplace(std::string{key.substr(separator + 1)}).first;
  in.replace(*entry, std::optional<std::string>{value});
  if (!value)
    in.cells_.erase(entry);
  return {};
}

} // namespace troupe::worker
