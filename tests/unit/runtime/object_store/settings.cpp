#define CAF_SUITE settings
#include "caf/test/unit_test.hpp"

#include "runtime/object_store/s3/location.hpp"
#include "tests/support/object_store_helpers.hpp"

using namespace troupe;
using namespace troupe::objects;

namespace {

/// The region and the URL of the key "k".
std::string located(const store_settings& settings, const std::map<std::string, std::string>& variables = {}) {
  auto url = std::get<bucket_url>(parse_store_url(settings.url).value());
  auto location = locate_bucket(settings, url, test::environment_of(variables));
  return location ? location->region + ' ' + location->scheme + "://" + location->host + location->path_of("k")
                  : test::outcome_of(location);
}

} // namespace

CAF_TEST(store_urls) {
  for (const auto* url : {"s3://bucket", "s3://bucket/", "s3://my.bucket/a/b/", "file:///data/my objects/"})
    CHECK_OK(validate({.url = url}));
  for (const auto* url :
       {"", "bucket", "s3://", "s3://ab", "s3://host:9000/bucket", "s3://bucket//a", "s3://bucket/../a",
        "s3://bucket/a b", "file://relative", "file:///", "file:///data/\n", "https://bucket"})
    CHECK_FAILS(validate({.url = url}), "invalid_argument: object_store is '");
  CHECK_FAILS(validate({.url = "s3://bucket/" + std::string(256, 'p')}), "at most 255");
  CHECK_FAILS(validate({.url = "s3://key:se/cret@bucket"}), "is '(hidden)@bucket'");
}

CAF_TEST(other_options_are_named) {
  const std::string url = "s3://bucket";
  for (const auto* endpoint : {"host", "ftp://host", "http://", "http://host/bucket", "http://host:0", "http://host:x",
                               "http://a:b@host", "http://::1", "http://ho st"})
    CHECK_FAILS(validate({.url = url, .endpoint = endpoint}), "object_store_endpoint is '");
  CHECK_FAILS(validate({.url = url, .region = "a/b"}), "object_store_region is 'a/b'");
  CHECK_FAILS(validate({.url = url, .addressing = "dns"}), "object_store_addressing is 'dns': use one of auto, path");
  CHECK_FAILS(validate({.url = url, .endpoint = "http://[::1]", .addressing = "virtual"}), "needs a host name");
  CHECK_FAILS(validate({.url = url, .credentials = "iam"}), "object_store_credentials is 'iam'");
  CHECK_FAILS(validate({.url = url, .credentials = "file"}), "set object_store_credentials_file");
  CHECK_FAILS(validate({.url = url, .timeout_ms = 0}), "object_store_timeout_ms is 0");
}

CAF_TEST(addressing) {
  CAF_CHECK_EQUAL(located({.url = "s3://logs/p"}), "us-east-1 https://logs.s3.us-east-1.amazonaws.com/p/k");
  CAF_CHECK_EQUAL(located({.url = "s3://a.b"}), "us-east-1 https://s3.us-east-1.amazonaws.com/a.b/k");
  CAF_CHECK_EQUAL(located({.url = "s3://logs", .region = "cn-north-1", .addressing = "path"}),
                  "cn-north-1 https://s3.cn-north-1.amazonaws.com.cn/logs/k");
  CAF_CHECK_EQUAL(located({.url = "s3://logs", .endpoint = "HTTPS://Store.test:443/"}),
                  "us-east-1 https://store.test/logs/k");
  CAF_CHECK_EQUAL(located({.url = "s3://logs", .endpoint = "http://[::1]:9000"}), "us-east-1 http://[::1]:9000/logs/k");
  CAF_CHECK_EQUAL(located({.url = "s3://logs", .endpoint = "http://store.test:8080", .addressing = "virtual"}),
                  "us-east-1 http://logs.store.test:8080/k");
}

CAF_TEST(the_region_defaults_to_the_environment) {
  CHECK_CONTAINS(located({.url = "s3://logs"}, {{"AWS_DEFAULT_REGION", "b"}}), "s3.b.");
  CHECK_CONTAINS(located({.url = "s3://logs"}, {{"AWS_REGION", "a"}, {"AWS_DEFAULT_REGION", "b"}}), "s3.a.");
  CHECK_CONTAINS(located({.url = "s3://logs", .region = "c"}, {{"AWS_REGION", "a"}}), "s3.c.");
  CHECK_CONTAINS(located({.url = "s3://logs"}, {{"AWS_REGION", "a/"}}), "invalid_argument: AWS_REGION");
}
