// The sources get a function in place of HTTP, so nothing here opens a socket.
#define CAF_SUITE credential_sources
#include "caf/test/unit_test.hpp"

#include "runtime/object_store/credentials/sources.hpp"
#include "tests/support/object_store_helpers.hpp"

#include <deque>

using namespace troupe;
using namespace troupe::objects;

namespace {

const std::string service = "http://127.0.0.1:1";
constexpr const char* json_keys =
    R"({"AccessKeyId":"JSON","SecretAccessKey":"s","Token":"t","Expiration":"2013-05-24T02:00:00.5+02:00"})";
constexpr const char* sts_keys =
    "<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>STS</AccessKeyId>"
    "<SecretAccessKey>s</SecretAccessKey><SessionToken>\n t\n</SessionToken><Expiration>2013-05-24T00:00:00Z"
    "</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>";

std::string summary(const result<credentials>& keys) {
  if (!keys)
    return test::outcome_of(keys);
  return keys->key_id + ' ' + keys->secret_key.reveal() + ' ' + keys->session_token.reveal() + ' '
         + std::to_string(keys->expires_at_ms.value_or(0));
}

struct fixture {
  std::string obtain(const std::string& choice, const std::string& file = "") {
    auto fetch = [this](http_call call) {
      CAF_REQUIRE(call.url.starts_with(service) && !responses.empty());
      calls.push_back(std::move(call));
      http_outcome outcome{.status = responses.front().first, .body = bytes::copy_of(responses.front().second)};
      responses.pop_front();
      return outcome;
    };
    return summary(obtain_credentials({choice, file, "us-east-1", test::environment_of(variables), fetch}));
  }

  void use_web_identity() {
    variables["AWS_WEB_IDENTITY_TOKEN_FILE"] = directory.write("token", "first-jwt\n");
    variables["AWS_ROLE_ARN"] = "arn:role/a";
  }

  test::scratch_directory directory;
  std::map<std::string, std::string> variables{{"AWS_ENDPOINT_URL_STS", service},
                                               {"AWS_CONTAINER_CREDENTIALS_FULL_URI", service + "/keys"},
                                               {"AWS_EC2_METADATA_SERVICE_ENDPOINT", service}};
  std::deque<std::pair<int, std::string>> responses;
  std::vector<http_call> calls;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(credential_sources_scope, fixture)

CAF_TEST(auto_takes_the_first_configured_source_and_no_endpoint) {
  variables["HOME"] = directory.path;
  CHECK_CONTAINS(obtain("auto"), "invalid_config: no credentials found");
  directory.write(".aws/credentials", "[default]\naws_access_key_id=HOME\naws_secret_access_key=s");
  CAF_CHECK_EQUAL(obtain("auto"), "HOME s  0");
  CAF_CHECK(calls.empty());
  use_web_identity();
  responses = {{200, sts_keys}};
  CAF_CHECK_EQUAL(obtain("auto"), "STS s t 1369353600000");
  variables["AWS_ACCESS_KEY_ID"] = "ENV";
  CHECK_CONTAINS(obtain("auto"), "AWS_SECRET_ACCESS_KEY: the secret access key is missing");
  variables["AWS_SECRET_ACCESS_KEY"] = "s\n";
  CAF_CHECK_EQUAL(obtain("auto"), "ENV s  0");
  CAF_CHECK_EQUAL(obtain("auto", directory.write("keys", "aws_access_key_id=FILE\naws_secret_access_key=s")),
                  "FILE s  0");
  CHECK_CONTAINS(obtain("auto", directory.path + "/absent"),
                 "invalid_config: cannot get credentials from object_store_credentials_file");
}

CAF_TEST(a_credentials_file_may_come_from_any_editor) {
  auto file = directory.write("keys", "\xEF\xBB\xBF[Default]\r\nAWS_ACCESS_KEY_ID = A\r\n# aws_access_key_id = old\r\n"
                                      "aws_secret_access_key=\"a/+=\" # rotated\r\n\r\n[profile other]\r\n"
                                      "aws_access_key_id=B\r\naws_secret_access_key=b\r\naws_session_token=t==\r\n");
  CAF_CHECK_EQUAL(obtain("file", file), "A a/+=  0");
  variables["AWS_PROFILE"] = "other";
  CAF_CHECK_EQUAL(obtain("file", file), "B b t== 0");
  variables["AWS_PROFILE"] = "absent";
  CHECK_CONTAINS(obtain("file", file), "in the profile [absent]");
  CHECK_FAILS(parse_credentials_file("aws_access_key_id=a\rb\naws_secret_access_key=s", "default"), "unprintable");
}

CAF_TEST(web_identity_rereads_its_token_and_retries) {
  use_web_identity();
  responses = {{503, ""},
               {200, sts_keys},
               {400, "<ErrorResponse><Error><Code>ExpiredTokenException</Code><Message>second-jwt is "
                     "old</Message></Error></ErrorResponse>"}};
  CHECK_CONTAINS(obtain("web_identity"), "STS s t");
  CAF_CHECK_EQUAL(std::string{calls.back().body.at(0).view()},
                  "Action=AssumeRoleWithWebIdentity&RoleArn=arn%3Arole%2Fa&RoleSessionName=troupe&Version=2011-06-15"
                  "&WebIdentityToken=first-jwt");
  directory.write("token", "second-jwt");
  CHECK_CONTAINS(obtain("web_identity"), "HTTP 400 ExpiredTokenException: (hidden) is old");
}

CAF_TEST(the_container_endpoint_gets_its_token) {
  variables["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] = directory.write("token", "Bearer x\n");
  responses = {{200, json_keys}, {200, "{\"AccessKeyId\":"}};
  CAF_CHECK_EQUAL(obtain("container"), "JSON s t 1369353600000");
  CAF_CHECK_EQUAL(calls.back().headers().at("authorization"), "Bearer x");
  CHECK_CONTAINS(obtain("container"), "the response has no credentials");
  variables.erase("AWS_CONTAINER_CREDENTIALS_FULL_URI");
  CHECK_CONTAINS(obtain("container"), "set AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
}

CAF_TEST(the_instance_endpoint_is_used_with_a_session) {
  responses = {{200, "session"}, {200, "role\n"}, {200, json_keys}, {200, "session"}, {404, ""}};
  CHECK_CONTAINS(obtain("instance"), "JSON s t");
  CAF_CHECK_EQUAL(calls.at(0).method, "PUT");
  CAF_CHECK_EQUAL(calls.at(2).url, "http://127.0.0.1:1/latest/meta-data/iam/security-credentials/role");
  CAF_CHECK_EQUAL(calls.at(2).headers().at("x-aws-ec2-metadata-token"), "session");
  CHECK_CONTAINS(obtain("instance"), "needs an IAM role");
  variables["AWS_EC2_METADATA_DISABLED"] = "TRUE";
  CHECK_CONTAINS(obtain("instance"), "AWS_EC2_METADATA_DISABLED is set");
}

CAF_TEST_FIXTURE_SCOPE_END()
