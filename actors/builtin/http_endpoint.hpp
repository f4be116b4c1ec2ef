// The service behind an actor of the type `http`, and one request to it.
#pragma once

#include "actors/builtin/record_fields.hpp"

namespace troupe::builtin {

/// What the operator of a node lets its built-in actors reach.
struct node_permissions {
  explicit node_permissions(const config::node_options& node);

  bool allows(const std::string& url) const;

  std::vector<std::string> directories;
  std::vector<std::string> urls; ///< as security::comparable_url() writes them
};

struct http_endpoint {
  explicit http_endpoint(option_reader& read);

  /// Throws std::runtime_error unless the node permits the URL and can read the files.
  void check_access(const node_permissions& node) const;
  /// Returns the body of a 2xx response. Throws call_refused if another attempt would not help.
  std::string post(const node_permissions& node, std::string_view key, std::string_view body,
                   const attempt& current) const;

  std::string url;
  std::string content_type;
  std::string token_file;
  std::string ca_file;
};

} // namespace troupe::builtin
