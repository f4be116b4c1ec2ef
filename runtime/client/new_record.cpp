#include <troupe/new_record.hpp>

#include "runtime/base/limits.hpp"
#include "runtime/client/record_sizes.hpp"

#include <cstring>

namespace troupe::client {

namespace {

constexpr std::size_t sheet_bytes = 32 * limits::kib;

/// Small texts of one thread share their memory: they are made in one thread and freed in another one, which for each
/// of them alone costs more than copying it.
bytes copy_to_sheet(std::string_view text) {
  thread_local bytes sheet;
  thread_local std::size_t used = 0;
  if (text.size() > sheet_bytes / 16)
    return bytes::copy_of(text);
  if (sheet.size() - used < text.size()) {
    sheet = bytes::allocate(sheet_bytes);
    used = 0;
  }
  auto copy = sheet.slice(used, text.size());
  if (!text.empty())
    std::memcpy(copy.mutable_data(), text.data(), text.size());
  used += text.size();
  return copy;
}

std::size_t size_of(const std::optional<bytes>& data) noexcept { return data ? data->size() : 0; }

} // namespace

new_record make_record(std::string_view value) {
  new_record made;
  made.value = copy_to_sheet(value);
  return made;
}

new_record make_record(std::string_view key, std::string_view value) {
  auto made = make_record(value);
  made.key = copy_to_sheet(key);
  return made;
}

std::size_t credit_cost_bytes(const new_record& record) noexcept {
  auto size = record_frame_bytes + size_of(record.key) + size_of(record.value);
  for (auto& header : record.headers)
    size += header_frame_bytes + header.key.size() + size_of(header.value);
  return size;
}

} // namespace troupe::client
