// Records that wait to be handed to a producer, by topic.
#pragma once

#include <troupe/message.hpp>
#include <troupe/new_record.hpp>

#include <map>
#include <utility>

namespace troupe::worker {

struct topic_outputs {
  std::vector<client::new_record> records;
  std::vector<offset> origins; ///< of each record: the input that caused it, or no_offset
};

using records_by_topic = std::map<std::string, topic_outputs, std::less<>>;

/// As message::forwarded(), with the idempotency key.
inline outgoing_message whole_copy(const message& input) {
  auto copy = input.forwarded();
  copy.headers = input.headers();
  return copy;
}

/// Copies the bytes.
client::new_record to_record(const outgoing_message& what);

class output_buffer {
public:
  /// Applies until the next accept() or roll_back().
  void set_origin(offset input) noexcept { origin_ = input; }
  void add(std::string_view topic, client::new_record record);
  /// As add(), for a dead letter that the handler writes itself.
  void add_own_letter(std::string_view topic, client::new_record record) {
    add(topic, std::move(record));
    ++tentative_letters_;
  }
  /// How many of those were accepted since the last call.
  std::uint64_t take_own_letters() noexcept { return std::exchange(own_letters_, 0); }
  /// Keeps the records added since the last accept() or roll_back().
  void accept() noexcept {
    tentative_.clear();
    own_letters_ += std::exchange(tentative_letters_, 0);
    origin_ = no_offset;
  }
  void roll_back();
  records_by_topic take();

  /// By client::credit_cost_bytes.
  std::size_t size_bytes() const noexcept { return size_bytes_; }

private:
  records_by_topic records_;
  std::vector<topic_outputs*> tentative_;
  offset origin_ = no_offset;
  std::size_t size_bytes_ = 0;
  std::uint64_t tentative_letters_ = 0;
  std::uint64_t own_letters_ = 0;
};

} // namespace troupe::worker
