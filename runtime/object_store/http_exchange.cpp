#include "runtime/object_store/http_exchange.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/base/text.hpp"
#include <troupe/check.hpp>

#include <algorithm>

namespace troupe::objects {

namespace {

constexpr long socket_buffer_bytes = 256 * limits::kib;
constexpr std::size_t error_body_max_bytes = 64 * limits::kib;

} // namespace

http_exchange::http_exchange(http_call call) : curl_request(call.url), call_(std::move(call)) {
  CHECK(handle(), "libcurl is out of memory");
  set_connection(call_.ca_file);
  set_request();
  curl_write_callback on_data = [](char* data, std::size_t, std::size_t size, void* self) {
    return static_cast<http_exchange*>(self)->receive({data, size}) ? size : 0;
  };
  curl_easy_setopt(handle(), CURLOPT_WRITEFUNCTION, on_data);
  curl_easy_setopt(handle(), CURLOPT_WRITEDATA, this);
}

void http_exchange::set_connection(const std::string& ca_file) {
  // HTTP/2 would put all transfers on one connection.
  curl_easy_setopt(handle(), CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  // Abandoning a transfer must not wait for its name lookup.
  curl_easy_setopt(handle(), CURLOPT_QUICK_EXIT, 1L);
  curl_easy_setopt(handle(), CURLOPT_TCP_KEEPALIVE, 1L);
  curl_easy_setopt(handle(), CURLOPT_BUFFERSIZE, socket_buffer_bytes);
  curl_easy_setopt(handle(), CURLOPT_UPLOAD_BUFFERSIZE, socket_buffer_bytes);
  // With a CA directory, libcurl parses the CA file again for every connection.
  curl_easy_setopt(handle(), CURLOPT_CAPATH, nullptr);
  if (!ca_file.empty())
    curl_easy_setopt(handle(), CURLOPT_CAINFO, ca_file.c_str());
}

void http_exchange::set_request() {
  for (const auto& [name, value] : call_.headers ? call_.headers() : header_map{})
    add_header(std::string{name}.append(": ").append(value));
  curl_easy_setopt(handle(), CURLOPT_CUSTOMREQUEST, call_.method.c_str());
  if (call_.method != "PUT" && call_.method != "POST")
    return;
  curl_read_callback on_read = [](char* to, std::size_t, std::size_t size, void* self) {
    return static_cast<http_exchange*>(self)->send(to, size);
  };
  // libcurl starts over when a reused connection turns out to be closed.
  curl_seek_callback on_seek = [](void* target, curl_off_t position, int origin) {
    auto& self = *static_cast<http_exchange*>(target);
    self.part_ = self.part_position_ = 0;
    return position == 0 && origin == SEEK_SET ? CURL_SEEKFUNC_OK : CURL_SEEKFUNC_FAIL;
  };
  curl_off_t size_bytes = 0;
  for (const auto& part : call_.body)
    size_bytes += static_cast<curl_off_t>(part.size());
  curl_easy_setopt(handle(), CURLOPT_UPLOAD, 1L);
  curl_easy_setopt(handle(), CURLOPT_INFILESIZE_LARGE, size_bytes);
  curl_easy_setopt(handle(), CURLOPT_READFUNCTION, on_read);
  curl_easy_setopt(handle(), CURLOPT_READDATA, this);
  curl_easy_setopt(handle(), CURLOPT_SEEKFUNCTION, on_seek);
  curl_easy_setopt(handle(), CURLOPT_SEEKDATA, this);
}

std::size_t http_exchange::send(char* to, std::size_t size) {
  std::size_t filled = 0;
  while (filled < size && part_ < call_.body.size()) {
    auto part = call_.body[part_].view();
    auto copied = part.copy(to + filled, size - filled, part_position_);
    filled += copied;
    part_position_ += copied;
    if (part_position_ == part.size()) {
      ++part_;
      part_position_ = 0;
    }
  }
  sent_bytes_ += filled;
  return filled;
}

bool http_exchange::receive(std::string_view data) {
  if (auto needed = received_bytes_ + data.size(); needed > buffer_.size()) {
    curl_off_t announced = -1;
    curl_easy_getinfo(handle(), CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &announced);
    needed = std::max(needed, static_cast<std::size_t>(std::max<curl_off_t>(announced, 0)));
    auto max_bytes = status() / 100 == 2 ? call_.response_max_bytes : error_body_max_bytes;
    is_too_large_ = needed > max_bytes;
    if (is_too_large_)
      return false;
    auto larger = bytes::allocate(std::clamp(2 * buffer_.size(), needed, max_bytes));
    buffer_.view().copy(larger.mutable_data(), received_bytes_);
    buffer_ = std::move(larger);
  }
  received_bytes_ += data.copy(buffer_.mutable_data() + received_bytes_, data.size());
  return true;
}

error http_exchange::failure_of(CURLcode code) const {
  auto cause = printable(curl_request::cause(code));
  if (is_too_large_)
    return {errc::too_large, "the response is larger than " + std::to_string(call_.response_max_bytes) + " bytes"};
  auto is_bucket = call_.queue != lane::credentials;
  const std::string ca_setting = is_bucket ? "object_store_ca_file or AWS_CA_BUNDLE" : "AWS_CA_BUNDLE";
  const std::string endpoint = is_bucket ? "object_store_endpoint" : "the service's endpoint";
  if (code == CURLE_PEER_FAILED_VERIFICATION)
    return {errc::invalid_config, "the server's certificate is not trusted (" + cause + "): set " + ca_setting
                                      + " to its issuer's certificate, and use a host name from the certificate in "
                                      + endpoint};
  if (code == CURLE_SSL_CACERT_BADFILE)
    return {errc::invalid_config,
            "cannot load the CA certificates (" + cause + "): set " + ca_setting + " to a readable PEM file"};
  if (code == CURLE_SSL_CONNECT_ERROR && cause.find("wrong version number") != std::string::npos)
    return {errc::invalid_config, "the server does not use TLS: use http:// in " + endpoint};
  return {code == CURLE_OPERATION_TIMEDOUT ? errc::timed_out : errc::io_error, cause};
}

http_outcome http_exchange::finish(CURLcode code) {
  http_outcome outcome{.status = status(), .body = buffer_.slice(0, received_bytes_)};
  for (const char* name : {"content-length", "content-range", "date", "transfer-encoding", "x-amz-bucket-region",
                           "x-amz-server-side-encryption"})
    if (curl_header* found = nullptr; curl_easy_header(handle(), name, 0, CURLH_HEADER, -1, &found) == CURLHE_OK)
      outcome.headers[name] = found->value;
  // The status of an oversized error page says more than its size.
  if (code != CURLE_OK && !(is_too_large_ && !outcome.is_success()))
    outcome.failure = failure_of(code);
  return outcome;
}

} // namespace troupe::objects
