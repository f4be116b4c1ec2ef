// Answers on their way to one client: what was written for it, and slices of the log in between, which are shared
// instead of copied.
#pragma once

#include "runtime/wire/message.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <vector>

namespace troupe::kafka {

class outbox {
public:
  std::size_t size() const noexcept { return size_; }
  bool empty() const noexcept { return size_ == 0; }

  /// Appends a response, which `write(own, splices)` adds to those. Only while nothing of the content was consumed.
  /// Returns where its header is, until the next call.
  template <class Write>
  char* fill(Write write) {
    if (empty()) {
      own_.clear();
      splices_.clear();
      at_ = {};
    }
    auto first_byte = own_.size();
    auto first_splice = splices_.size();
    write(own_, splices_);
    size_ += own_.size() - first_byte;
    for (auto i = first_splice; i < splices_.size(); ++i)
      size_ += splices_[i].data.size();
    return own_.data() + first_byte;
  }

  /// Points `parts` at the next `max_bytes` or fewer, without copying. Returns how many parts it has set. It stops
  /// before bytes that are in a file.
  std::size_t gather(std::span<std::string_view> parts, std::size_t max_bytes) const {
    std::size_t count = 0;
    auto at = at_;
    for (auto left = std::min(max_bytes, size_); left > 0 && count < parts.size() && !is_in_file(at); ++count) {
      parts[count] = advance(at, left);
      left -= parts[count].size();
    }
    return count;
  }

  /// The bytes before which gather() has stopped, if they come next.
  bytes next_file_range() const {
    if (!is_in_file(at_))
      return {};
    const auto& data = splices_[at_.splice].data;
    return data.slice(at_.in_splice, data.size() - at_.in_splice);
  }

  void consume(std::size_t size_bytes) {
    auto first_splice = at_.splice;
    size_ -= size_bytes;
    while (size_bytes > 0)
      size_bytes -= advance(at_, size_bytes).size();
    for (auto i = first_splice; i < at_.splice; ++i)
      splices_[i].data = {}; // the log may have its memory back
    if (empty() && own_.capacity() + splices_.capacity() * sizeof(wire::splice) > kept_max_bytes)
      *this = {};
  }

  /// Appends up to `max_bytes` to `out`.
  void drain(std::vector<char>& out, std::size_t max_bytes) {
    for (std::string_view part; gather({&part, 1}, max_bytes) > 0; max_bytes -= part.size()) {
      out.insert(out.end(), part.begin(), part.end());
      consume(part.size());
    }
  }

  /// What is not consumed yet. The first splice is whole, although `consumed_of_first` bytes of it have left.
  struct remainder {
    std::vector<char> own;
    std::vector<wire::splice> splices;
    std::size_t consumed_of_first = 0;
  };

  /// Leaves the outbox empty.
  remainder take_remainder() {
    remainder rest{{own_.begin() + static_cast<std::ptrdiff_t>(at_.own), own_.end()}, {}, at_.in_splice};
    for (auto i = at_.splice; i < splices_.size(); ++i)
      rest.splices.push_back({splices_[i].position - at_.own, std::move(splices_[i].data)});
    *this = {};
    return rest;
  }

private:
  /// An idle connection does not keep the buffers of its largest response.
  static constexpr std::size_t kept_max_bytes = 8 * 1024;

  struct position {
    std::size_t own = 0;
    std::size_t splice = 0;
    std::size_t in_splice = 0;
  };

  bool is_in_file(const position& at) const {
    return at.splice < splices_.size() && splices_[at.splice].position == at.own
           && splices_[at.splice].data.is_in_file();
  }

  /// Steps over the next contiguous part and returns it.
  std::string_view advance(position& at, std::size_t max_bytes) const {
    auto own_end = at.splice < splices_.size() ? splices_[at.splice].position : own_.size();
    if (at.own < own_end) {
      std::string_view part{own_.data() + at.own, std::min(max_bytes, own_end - at.own)};
      at.own += part.size();
      return part;
    }
    auto shared = splices_[at.splice].data.view();
    auto part = shared.substr(at.in_splice, max_bytes);
    at.in_splice += part.size();
    if (at.in_splice == shared.size())
      at = {at.own, at.splice + 1, 0};
    return part;
  }

  std::vector<char> own_;
  std::vector<wire::splice> splices_; ///< by position
  position at_;
  std::size_t size_ = 0;
};

} // namespace troupe::kafka
