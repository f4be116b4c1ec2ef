// A libcurl easy handle with the settings that every HTTP request of the product has.
#pragma once

#include "runtime/security/openssl_handles.hpp"

#include <memory>
#include <string>

#include <curl/curl.h>

namespace troupe::security {

/// Initializes libcurl on the first call. False if that has failed.
bool initialize_curl();

class curl_request {
public:
  /// Allows only HTTP and HTTPS. Only HTTPS to another machine follows https_proxy.
  explicit curl_request(const std::string& url);
  curl_request(const curl_request&) = delete;
  curl_request& operator=(const curl_request&) = delete;

  /// Null if libcurl could not create it.
  CURL* handle() const { return handle_.get(); }
  void add_header(const std::string& line);
  /// 0 until the response begins.
  int status() const;
  /// Why the transfer ended with `code`.
  std::string cause(CURLcode code) const { return cause_[0] != '\0' ? cause_ : curl_easy_strerror(code); }

private:
  char cause_[CURL_ERROR_SIZE] = {};
  std::unique_ptr<curl_slist, freed_by<curl_slist_free_all>> headers_;
  std::unique_ptr<CURL, freed_by<curl_easy_cleanup>> handle_{initialize_curl() ? curl_easy_init() : nullptr};
};

} // namespace troupe::security
