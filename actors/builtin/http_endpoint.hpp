// The service behind an actor of the type `http`, and one request to it.
#pragma once

#include "actors/builtin/http_headers.hpp"
#include "actors/builtin/http_statuses.hpp"
#include "actors/builtin/http_url.hpp"
#include "actors/builtin/record_fields.hpp"
#include "runtime/object_store/open_store.hpp"

namespace troupe::builtin {

/// What the operator of a node lets its built-in actors reach.
struct node_permissions {
  explicit node_permissions(const config::node_options& node);

  bool allows(const std::string& url) const;

  std::string name;
  objects::store_settings store; ///< its `url` is the node's own, or empty
  std::vector<std::string> directories;
  std::vector<std::string> urls; ///< as security::comparable_url() writes them
};

struct http_endpoint {
  explicit http_endpoint(option_reader& read);

  /// Throws std::runtime_error unless the node permits the URL and can read the files.
  void check_access(const node_permissions& node) const;
  /// Returns the body of a 2xx response, or nothing if it is unusable and not needed. An exception tells whether
  /// another attempt would help, and holds no secret.
  std::optional<std::string> send(const node_permissions& node, const posted_record& posted,
                                  const attempt& current) const;
  /// Whether the content type is one that a value with a schema is decoded for.
  bool sends_text() const;

  http_url url;
  std::string url_file;
  std::string method;
  std::string content_type;
  std::string token_file;
  std::string headers_file;
  std::string signing_secret_file;
  std::string ca_file;
  http_headers headers;
  http_statuses statuses;
};

} // namespace troupe::builtin
