// One request of http_transfers and its response, on a libcurl easy handle.
#pragma once

#include "runtime/object_store/http_transfers.hpp"
#include "runtime/security/openssl_handles.hpp"

#include <curl/curl.h>

namespace troupe::objects {

class http_exchange {
public:
  http_exchange(http_call call, const std::string& ca_file);
  http_exchange(const http_exchange&) = delete;
  http_exchange& operator=(const http_exchange&) = delete;

  CURL* handle() const { return handle_.get(); }
  std::uint64_t moved_bytes() const { return sent_bytes_ + received_bytes_; }
  /// Call once, after the handle has left the multi handle.
  http_outcome finish(CURLcode code);

private:
  void set_request();
  void set_connection(const std::string& ca_file);
  std::size_t send(char* to, std::size_t size);
  bool receive(std::string_view data);
  int status() const;
  error failure_of(CURLcode code) const;

  http_call call_;
  std::size_t part_ = 0;
  std::size_t part_position_ = 0;
  std::uint64_t sent_bytes_ = 0;
  bytes buffer_;
  std::size_t received_bytes_ = 0;
  bool is_too_large_ = false;
  char cause_[CURL_ERROR_SIZE] = {};
  std::unique_ptr<curl_slist, security::freed_by<curl_slist_free_all>> headers_;
  std::unique_ptr<CURL, security::freed_by<curl_easy_cleanup>> handle_{curl_easy_init()};
};

} // namespace troupe::objects
