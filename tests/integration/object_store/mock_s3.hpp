// An S3 server on loopback with one bucket, "bucket". A test can replace any response.
#pragma once

#include "runtime/net/socket.hpp"
#include "runtime/object_store/s3/signature.hpp"

#include <mutex>
#include <thread>

namespace troupe::test {

struct mock_request : objects::request_head {
  std::string body;
};

struct mock_response {
  int status = 200;
  std::string body{};
  objects::header_map headers{}; ///< with an empty "content-length", none is sent
  /// The connection closes after so many bytes of the response.
  std::size_t cut_at = std::string::npos;
  bool is_withheld = false; ///< nothing is sent, and the connection stays open
};

mock_response s3_error(int status, const std::string& code, const std::string& message = "",
                       const std::string& more = "");

class mock_s3 {
public:
  /// Returns nothing for the normal response. Calls do not overlap.
  using interceptor = std::function<std::optional<mock_response>(const mock_request&)>;

  mock_s3();
  ~mock_s3();

  std::uint16_t port() const { return net::port_of(listener_.get()); }
  void intercept(interceptor replace);
  /// The next requests get these responses, in order.
  void script(std::vector<mock_response> responses);
  /// The keys with which requests must be signed.
  void accept(objects::credentials keys);
  std::vector<mock_request> requests();
  std::size_t connections();

  static inline const objects::credentials default_keys{"KEYID", "top-secret"};

private:
  void serve(int connection);
  mock_response respond(const mock_request& request);
  std::optional<mock_response> authenticate(const mock_request& request) const;
  mock_response get(const std::string& key, const mock_request& request) const;
  mock_response list(const mock_request& request) const;
  mock_response remove_all(const mock_request& request);

  std::mutex mutex_;
  interceptor replace_;
  objects::credentials keys_ = default_keys;
  std::map<std::string, std::string> objects_;
  std::vector<mock_request> requests_;
  std::vector<std::pair<net::unique_socket, std::thread>> connections_;
  net::unique_socket listener_;
  std::thread acceptor_;
};

} // namespace troupe::test
