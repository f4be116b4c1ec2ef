#include "actors/builtin/record_joiner.hpp"

#include "runtime/base/time_text.hpp"

#include <algorithm>

namespace troupe::builtin {

namespace {

// A record of one stream holds back those of the other, so it ends when the other has gone on for this long. The rest
// of a split line may wait in the program's buffer.
constexpr std::int64_t next_line_wait_ns = 1'000'000'000;
constexpr std::int64_t split_line_wait_ns = 10'000'000'000;

bool has_time_passed(std::string_view from, std::string_view to, std::int64_t time_ns) {
  const auto from_ns = rfc3339::parse_timestamp(from, 9).value_or(-1);
  const auto to_ns = rfc3339::parse_timestamp(to, 9).value_or(-1);
  return from_ns >= 0 && to_ns >= 0 && to_ns - from_ns >= time_ns;
}

/// Its fields can be read only if no other line is joined to it.
bool starts_json_object(const container_line& line) {
  return line.text.starts_with(line.is_escaped ? R"({\")" : R"({")");
}

} // namespace

void record_joiner::append(stream& to, std::string_view line, std::int64_t offset, bool starts) {
  if (starts || !to.record) {
    to.record = values_.size();
    values_.emplace_back(line);
    extents_.push_back({offset, offset});
  } else {
    values_[*to.record].append("\n").append(line);
    extents_[*to.record].last_line = offset;
  }
}

void record_joiner::add(std::string_view line, std::int64_t offset) {
  if (const auto envelope = separator_ ? std::nullopt : parse_container_line(line))
    return add_container_line(line, *envelope, offset);
  if (starts_record_)
    return append(plain_, line, offset, !plain_.record || starts_record_(line));
  append(plain_, line, offset, !plain_.is_unfinished);
  plain_.is_unfinished = separator_ && ends_in_quoted_cell(line, *separator_, plain_.is_unfinished);
}

bool record_joiner::starts_container_record(std::string_view line, const container_line& envelope) const {
  if (!starts_record_ || starts_json_object(envelope) || starts_record_(envelope.message()))
    return true;
  // An expression may also spell out the envelope. One such as ^\S, which the envelope alone matches, does not.
  return starts_record_(line) && !starts_record_(envelope.prefix);
}

void record_joiner::add_container_line(std::string_view line, const container_line& envelope, std::int64_t offset) {
  const auto is_error = envelope.stream == "stderr";
  auto& own = is_error ? error_ : out_;
  auto& other = is_error ? out_ : error_;
  if (other.record
      && has_time_passed(other.time, envelope.time, other.is_unfinished ? split_line_wait_ns : next_line_wait_ns))
    other = {};
  plain_ = {};
  if (!own.is_unfinished)
    own.is_json = starts_json_object(envelope);
  append(own, line, offset, !own.is_unfinished && starts_container_record(line, envelope));
  own.is_unfinished = envelope.is_partial;
  own.time = envelope.time;
  if (!own.is_unfinished && (own.is_json || !starts_record_))
    own = {};
}

log_records record_joiner::finish(std::int64_t end_offset, file_end end, bool must_progress) {
  log_records found{.end_offset = end_offset};
  auto count = values_.size();
  for (const auto* one : {&plain_, &out_, &error_}) {
    const auto awaits_rest = one->is_unfinished && end != file_end::complete;
    if (one->record && (awaits_rest || (starts_record_ && end == file_end::growing)))
      count = std::min(count, *one->record);
    found.awaits_rest |= awaits_rest;
  }
  // The position is one offset, so a record with a line after it must wait too.
  for (auto index = count; count < values_.size() && index-- > 0;)
    if (extents_[index].last_line > extents_[count].first_line)
      count = index;
  if (count < values_.size() && (count > 0 || !must_progress)) {
    found.end_offset = extents_[count].first_line;
    values_.resize(count);
  }
  found.values = std::move(values_);
  return found;
}

} // namespace troupe::builtin
