// One request of http_transfers and its response, on a libcurl easy handle.
#pragma once

#include "runtime/object_store/http_transfers.hpp"
#include "runtime/security/curl_request.hpp"

namespace troupe::objects {

class http_exchange : public security::curl_request {
public:
  explicit http_exchange(http_call call);

  std::uint64_t moved_bytes() const { return sent_bytes_ + received_bytes_; }
  /// Call once, after the handle has left the multi handle.
  http_outcome finish(CURLcode code);

private:
  void set_request();
  void set_connection(const std::string& ca_file);
  std::size_t send(char* to, std::size_t size);
  bool receive(std::string_view data);
  error failure_of(CURLcode code) const;

  http_call call_;
  std::size_t part_ = 0;
  std::size_t part_position_ = 0;
  std::uint64_t sent_bytes_ = 0;
  bytes buffer_;
  std::size_t received_bytes_ = 0;
  bool is_too_large_ = false;
};

} // namespace troupe::objects
