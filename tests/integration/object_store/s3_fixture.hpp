// An S3 store that knows only the mock, and has none of the process's environment.
#pragma once

#include "runtime/object_store/blocking_store.hpp"
#include "runtime/object_store/s3/s3_store.hpp"
#include "tests/integration/object_store/mock_s3.hpp"
#include "tests/support/object_store_helpers.hpp"

namespace troupe::test {

struct s3_fixture {
  std::shared_ptr<objects::object_store> open() const {
    auto url = std::get<objects::bucket_url>(objects::parse_store_url(settings.url).value());
    return objects::open_s3_store(settings, url, environment_of(variables), clock).value();
  }

  /// Opens the store on first use, so that a test can change the settings before.
  objects::blocking_store calls() {
    store = store ? store : open();
    return objects::blocking_store{*store};
  }

  std::string endpoint_at(const std::string& host) const {
    return "http://" + host + ':' + std::to_string(server.port());
  }

  mock_s3 server;
  system_clock clock;
  objects::store_settings settings{.url = "s3://bucket/pre/fix", .endpoint = endpoint_at("127.0.0.1")};
  std::map<std::string, std::string> variables{{"AWS_ACCESS_KEY_ID", mock_s3::default_keys.key_id},
                                               {"AWS_SECRET_ACCESS_KEY", mock_s3::default_keys.secret_key.reveal()}};
  std::shared_ptr<objects::object_store> store;
  bytes content = bytes::copy_of("0123456789");
};

} // namespace troupe::test
