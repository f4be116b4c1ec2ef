// The sources get a function in place of HTTP, so nothing here opens a socket.
#define CAF_SUITE credential_sources
#include "caf/test/unit_test.hpp"

#include "runtime/object_store/credentials/sources.hpp"
#include "tests/support/manual_clock.hpp"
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
    auto run = [](const std::string& command) { return command; }; // it prints itself
    return summary(
        obtain_credentials({choice, file, "us-east-1", test::environment_of(variables), fetch, run, &clock, 30'000}));
  }

  void use_web_identity() {
    variables["AWS_WEB_IDENTITY_TOKEN_FILE"] = directory.write("token", "first-jwt\n");
    variables["AWS_ROLE_ARN"] = "arn:role/a";
  }

  std::string with_config(const std::string& text) {
    variables["AWS_CONFIG_FILE"] = directory.write("config", text);
    return obtain("auto");
  }

  manual_clock clock;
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

CAF_TEST(sources_rank_as_in_botocore) {
  const std::string keys = "aws_access_key_id=A\naws_secret_access_key=s\n";
  const auto process = std::string{"credential_process="} + R"({"Version":1,)" + std::string{json_keys}.substr(1);
  variables["AWS_PROFILE"] = "p";
  CAF_CHECK_EQUAL(with_config("[profile p]\n" + keys + "[p]\naws_access_key_id=B"), "A s  0");
  CHECK_CONTAINS(with_config("[profile p]\n" + keys + process), "JSON s");
  variables["AWS_SHARED_CREDENTIALS_FILE"] = directory.write("credentials", "[p]\n" + keys);
  CAF_CHECK_EQUAL(with_config("[profile p]\naws_session_token=old\n" + process), "A s  0");
  use_web_identity();
  responses = {{200, sts_keys}};
  with_config("[profile p]\nrole_arn=other\nsource_profile=p");
  CHECK_CONTAINS(std::string{calls.at(0).body.at(0).view()}, "Action=AssumeRole&RoleArn=other");
  variables["AWS_ACCESS_KEY_ID"] = variables["AWS_SECRET_ACCESS_KEY"] = variables["AWS_PROFILE"] = "absent";
  CHECK_CONTAINS(obtain("auto"), "check AWS_PROFILE");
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

CAF_TEST(the_container_endpoint_has_the_time_that_the_sdks_give_it) {
  responses = {{500, ""}, {200, json_keys}, {500, ""}};
  CHECK_CONTAINS(obtain("container"), "JSON");
  CAF_CHECK(calls.back().idle_max_ms == 2'000 && calls.back().delay_ms == 1'000);
  variables.insert({{"AWS_METADATA_SERVICE_TIMEOUT", "7"}, {"AWS_METADATA_SERVICE_NUM_ATTEMPTS", "1"}});
  CHECK_CONTAINS(obtain("container"), "HTTP 500");
  CAF_CHECK_EQUAL(calls.back().idle_max_ms, 7'000);
}

CAF_TEST(roles_are_assumed_in_a_chain) {
  variables["AWS_SHARED_CREDENTIALS_FILE"] =
      directory.write("keys", "[base]\naws_access_key_id=BASE\naws_secret_access_key=s");
  responses = {{200, sts_keys}, {200, sts_keys}};
  CHECK_CONTAINS(
      with_config("[default]\nregion=near\nrole_arn=b\nsource_profile=first\nexternal_id=x\nduration_seconds=900\n"
                  "[profile first]\nrole_arn=a\nsource_profile=base"),
      "STS s t");
  CHECK_CONTAINS(calls.at(0).headers().at("authorization"), "Credential=BASE/");
  CHECK_CONTAINS(calls.at(1).headers().at("authorization"), "Credential=STS/");
  CHECK_CONTAINS(calls.at(1).headers().at("authorization"), "near/sts/aws4_request");
  CAF_CHECK_EQUAL(
      std::string{calls.at(1).body.at(0).view()},
      "Action=AssumeRole&DurationSeconds=900&ExternalId=x&RoleArn=b&RoleSessionName=troupe&Version=2011-06-15");
  CAF_CHECK_EQUAL(calls.at(1).ca_file, "");
  responses = {{200, json_keys}, {200, sts_keys}, {200, sts_keys}, {200, sts_keys}};
  CHECK_CONTAINS(with_config("role_arn=a\ncredential_source=EcsContainer\nca_bundle=all.pem"), "STS s t");
  CAF_CHECK_EQUAL(calls.back().ca_file, "all.pem");
  CHECK_CONTAINS(with_config("role_arn=a\nweb_identity_token_file=" + directory.write("token", "jwt")), "STS s t");
  CHECK_CONTAINS(with_config("role_arn=a\nsource_profile=default\naws_access_key_id=A\naws_secret_access_key=s"),
                 "STS s t");
}

CAF_TEST(a_profile_that_cannot_work_says_why) {
  CHECK_CONTAINS(with_config("role_arn=a"), "needs either source_profile or credential_source");
  CHECK_CONTAINS(with_config("role_arn=a\nsource_profile=default"), "loop of source_profile");
  CHECK_CONTAINS(with_config("role_arn=a\nsource_profile=absent"), "in the profile [absent]");
  CHECK_CONTAINS(with_config("role_arn=a\ncredential_source=ec2"), "credential_source is 'ec2'");
  CHECK_CONTAINS(with_config("role_arn=a\nmfa_serial=m"), "cannot ask for a code");
  CHECK_CONTAINS(with_config("sso_session=s"), "sso_session is not supported");
  CHECK_CONTAINS(with_config("services=s"), "no such [services] section");
  CHECK_CONTAINS(with_config("credential_process=secret"), "must print a JSON object");
}

CAF_TEST(a_process_supplies_keys_with_or_without_an_expiration) {
  const std::string start = R"(credential_process = {"Version":1,"AccessKeyId":"P","SecretAccessKey":"s #")";
  CAF_CHECK_EQUAL(with_config(start + "}"), "P s #  " + std::to_string(clock.wall().value() + 3'600'000));
  CAF_CHECK_EQUAL(with_config(start + R"(,"SessionToken":"t","Expiration":"2013-05-24T00:00:00Z"})"),
                  "P s # t 1369353600000");
}

CAF_TEST_FIXTURE_SCOPE_END()
