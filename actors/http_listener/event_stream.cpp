#include "actors/http_listener/event_stream.hpp"

#include <algorithm>
#include <initializer_list>

#include <nlohmann/json.hpp>

namespace troupe::http_listener {

namespace {

event_lines named_event(const std::string& name, const nlohmann::ordered_json& data) {
  const auto text = data.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  return std::make_shared<const std::string>("event: " + name + "\ndata: " + text + '\n');
}

event_lines position_event(event_style style) {
  static const auto without_data = std::make_shared<const std::string>("retry: 1000\n");
  static const auto named = std::make_shared<const std::string>("event: position\ndata: {}\nretry: 1000\n");
  return style == event_style::plain ? without_data : named;
}

} // namespace

void event_stream::start_at(std::uint64_t item) noexcept {
  item_ = item;
  record_.reset();
  record_index_ = 0;
}

std::string event_stream::next(stream_reader* from, bool is_shared, std::size_t max_bytes) {
  std::string piece;
  while (append_unsent(piece, max_bytes) && !is_ending_) {
    event_lines lines;
    if (std::exchange(owes_position_, false))
      lines = position_event(style_);
    else if (from != nullptr)
      lines = next_event(*from, is_shared);
    if (!lines)
      break;
    begin_event(std::move(lines), max_bytes);
  }
  return piece;
}

/// Null at the end of the window.
event_lines event_stream::next_event(stream_reader& from, bool is_shared) {
  while (item_ < from.end_item() && !needs_own_reader(from)) {
    if (auto lines = next_record_event(from, is_shared))
      return lines;
    const auto& item = from.item(item_);
    start_at(item_ + 1);
    const auto partition = item.partition.value();
    if (item.what == window_item::kind::stop) {
      end();
      return named_event("stopped", {{"partition", partition}, {"error", item.error}});
    }
    const auto before = position_.at(item.partition);
    if (item.what != window_item::kind::rewind)
      position_.advance(item.partition, item.after());
    else if (item.next < before)
      position_.set(item.partition, item.after());
    if (item.what != window_item::kind::records && position_.at(item.partition) != before)
      return named_event("reset", {{"partition", partition}, {"from", before.value()}, {"to", item.next.value()}});
  }
  return nullptr;
}

/// Null if the current item has no further record for this stream.
event_lines event_stream::next_record_event(stream_reader& from, bool is_shared) {
  const auto& item = from.item(item_);
  const auto wanted = position_.at(item.partition);
  if (item.records.empty() || item.next <= wanted)
    return nullptr;
  if (!record_)
    record_ = item.records.begin();
  event_lines lines;
  for (auto& record = *record_; !lines && record != item.records.end(); ++record, ++record_index_)
    if (record->offset >= wanted && (!key_ || record->key == *key_)) {
      position_.set(item.partition, {record->offset + 1, item.epoch});
      lines = from.event_of(item_, record_index_, *record, is_shared);
    }
  return lines;
}

bool event_stream::try_to_pass(const window_item& item, const std::unordered_set<std::string_view>& keys) {
  if (item.what != window_item::kind::records || item.disagrees_with(position_))
    return false;
  const auto has_new_records = !item.records.empty() && item.next > position_.at(item.partition);
  if (has_new_records && (!key_ || keys.contains(*key_)))
    return false;
  position_.advance(item.partition, item.after());
  start_at(item_ + 1);
  return true;
}

bool event_stream::needs_own_reader(const stream_reader& from) const {
  return item_ < from.end_item() && from.item(item_).disagrees_with(position_);
}

void event_stream::abort() {
  end();
  unsent_ = {};
}

void event_stream::begin_event(event_lines lines, std::size_t max_bytes) {
  const auto has_id_last = style_ == event_style::event_source && lines->size() > max_bytes;
  auto& id_line = has_id_last ? unsent_.after : unsent_.before;
  id_line = "id: ";
  append_event_id(position_, id_line, ids_);
  id_line += '\n';
  unsent_.after += '\n';
  unsent_.lines = std::move(lines);
}

/// Returns whether nothing is left. An event is cut only if it does not fit into a piece of its own.
bool event_stream::append_unsent(std::string& piece, std::size_t max_bytes) {
  if (!unsent_.lines)
    return true;
  const auto size_bytes = unsent_.before.size() + unsent_.lines->size() + unsent_.after.size();
  if (!piece.empty() && piece.size() + size_bytes > max_bytes)
    return false;
  auto to_skip = unsent_.sent_bytes;
  for (auto part : std::initializer_list<std::string_view>{unsent_.before, *unsent_.lines, unsent_.after}) {
    const auto skipped = std::min(to_skip, part.size());
    to_skip -= skipped;
    part = part.substr(skipped, max_bytes - piece.size());
    piece += part;
    unsent_.sent_bytes += part.size();
  }
  if (unsent_.sent_bytes < size_bytes)
    return false;
  unsent_.before.clear(); // both keep their memory for the next event
  unsent_.after.clear();
  unsent_.lines = nullptr;
  unsent_.sent_bytes = 0;
  return true;
}

} // namespace troupe::http_listener
