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
  auto location = aws_config::load(test::environment_of(variables)).and_then([&](const aws_config& aws) {
    return locate_bucket(settings, url, aws);
  });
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
  CHECK_FAILS(validate({.url = url, .encryption = "sse_c"}), "use one of bucket, sse_s3");
  CHECK_FAILS(validate({.url = url, .kms_key = "k"}), "set object_store_encryption to sse_kms");
  CHECK_FAILS(validate({.url = url, .encryption = "sse_kms", .kms_key = "k\r\n"}), "use the key's ARN");
  CHECK_FAILS(validate({.url = "file:///a", .encryption = "sse_s3"}), "only S3 can encrypt");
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

CAF_TEST(endpoints_have_the_precedence_of_the_sdks) {
  const test::scratch_directory home;
  home.write(
      ".aws/config",
      "\xEF\xBB\xBF[default]\r\ns3 =\r\n  addressing_style = Virtual\r\nRegion = r # near\r\n"
      "endpoint_url = http://profile.test\r\n[profile p]\r\nendpoint_url = http://profile.test\r\nservices = s\r\n"
      "[services s]\r\ns3 =\r\n\tendpoint_url = http://section.test\r\nsts =\r\n\tendpoint_url = https://sts.test\r\n");
  std::map<std::string, std::string> variables;
  auto with = [&](const char* name, const std::string& value) {
    variables[name] = value;
    return located({.url = "s3://logs"}, variables);
  };
  CAF_CHECK_EQUAL(with("HOME", home.path), "r http://logs.profile.test/k");
  CAF_CHECK_EQUAL(with("AWS_PROFILE", "p"), "us-east-1 http://section.test/logs/k");
  CHECK_CONTAINS(with("AWS_ENDPOINT_URL", "http://all.test\n"), "//all.test/");
  CHECK_CONTAINS(with("AWS_ENDPOINT_URL_S3", "http://s3.test"), "//s3.test/");
  CHECK_CONTAINS(with("AWS_ENDPOINT_URL_S3", "minio:9000"), "AWS_ENDPOINT_URL_S3 is 'minio:9000': use https://");
  CHECK_CONTAINS(located({.url = "s3://logs", .endpoint = "http://option.test"}, variables), "//option.test/");
  CHECK_CONTAINS(with("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "True"), "//logs.s3.us-east-1.amazonaws.com/");
  CHECK_CONTAINS(with("AWS_USE_FIPS_ENDPOINT", "true"), "//logs.s3-fips.us-east-1.amazonaws.com/");
  CHECK_CONTAINS(with("AWS_USE_DUALSTACK_ENDPOINT", "true"), "//logs.s3-fips.dualstack.us-east-1.amazonaws.com/");
  CHECK_CONTAINS(with("AWS_USE_FIPS_ENDPOINT", "yes"), "AWS_USE_FIPS_ENDPOINT is 'yes': use true or false");
  CHECK_CONTAINS(with("AWS_MAX_ATTEMPTS", "0"), "AWS_MAX_ATTEMPTS is '0'");
}

CAF_TEST(the_default_endpoints_of_the_credential_services) {
  auto sts = [](const std::map<std::string, std::string>& variables) {
    auto found = locate_token_service({test::environment_of(variables)}, "bucket");
    return found ? found->region + ' ' + found->url : test::outcome_of(found);
  };
  CAF_CHECK_EQUAL(sts({}), "bucket https://sts.bucket.amazonaws.com");
  CAF_CHECK_EQUAL(sts({{"AWS_REGION", "node"}}), "node https://sts.node.amazonaws.com");
  CAF_CHECK_EQUAL(sts({{"AWS_STS_REGIONAL_ENDPOINTS", "legacy"}}), "us-east-1 https://sts.amazonaws.com");
  CAF_CHECK_EQUAL(sts({{"AWS_USE_DUALSTACK_ENDPOINT", "true"}}), "bucket https://sts.bucket.api.aws");
  CAF_CHECK_EQUAL(sts({{"AWS_ENDPOINT_URL", "https://all.test"}}), "bucket https://all.test");
  CHECK_CONTAINS(sts({{"AWS_ENDPOINT_URL", "http://all.test"}}), "AWS_ENDPOINT_URL must use https://");
  CAF_CHECK_EQUAL(instance_endpoint({test::environment_of({{"AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE", "IPv6"}})}),
                  "http://[fd00:ec2::254]");
}
