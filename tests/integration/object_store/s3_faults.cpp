#define CAF_SUITE s3_faults
#include "caf/test/unit_test.hpp"

#include "tests/integration/object_store/contract.hpp"
#include "tests/integration/object_store/s3_fixture.hpp"

#include <future>
#include <latch>

using namespace troupe;
using namespace troupe::objects;
using namespace troupe::test;

namespace {

const mock_response withheld{.is_withheld = true};

mock_response page(const std::vector<std::string>& keys, const std::string& token) {
  std::string xml = token.empty()
                        ? "<IsTruncated>false</IsTruncated>"
                        : "<IsTruncated>true</IsTruncated><NextContinuationToken>" + token + "</NextContinuationToken>";
  for (const auto& key : keys)
    xml += "<Contents><Key>" + key + "</Key><Size>1</Size></Contents>";
  return {200, "<ListBucketResult>" + xml + "</ListBucketResult>"};
}

struct fixture : s3_fixture {
  void always(const mock_response& response) {
    server.intercept([response](const mock_request&) { return response; });
  }

  std::string methods() {
    std::string text;
    for (const auto& request : server.requests())
      text += request.method + ' ';
    return text;
  }

  /// The error of check_store, which must count as a misconfiguration.
  std::string refusal(const mock_response& response) {
    always(response);
    auto checked = check_store(*open());
    CAF_CHECK(!checked && is_misconfigured(checked.error()));
    CAF_CHECK_EQUAL(methods(), "GET ");
    return outcome_of(checked);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(s3_faults_scope, fixture)

CAF_TEST(a_copy_counts_only_with_its_result_in_the_body) {
  CHECK_OK(calls().put("source", {content}));
  auto late_error = s3_error(500, "InternalError");
  late_error.status = 200;
  late_error.body.insert(0, "  \n");
  for (const auto& failure : {late_error, mock_response{200, "   "}, mock_response{200, "<CopyObjectRes"}}) {
    server.script({failure});
    CHECK_OK(copy_in(*store, "source", "copy"));
    CAF_CHECK_EQUAL(server.requests().size(), 2U);
  }
  CAF_CHECK_EQUAL(server.requests().back().headers.at("x-amz-copy-source"), "/bucket/pre/fix/source");
}

CAF_TEST(a_refused_copy_says_so_and_holds_back_no_put) {
  for (const auto& refusal : {s3_error(501, "NotImplemented"), s3_error(403, "AccessDenied"), mock_response{200}}) {
    store = open();
    server.script({refusal});
    const auto copied = copy_in(*store, "source", "copy");
    CAF_CHECK(!copied && copied.error() == errc::invalid_request);
    CHECK_OK(calls().put("copy", {content}));
  }
}

CAF_TEST(transient_failures_of_a_put_are_retried) {
  for (const auto& failure : {mock_response{429},
                              {500},
                              {502, "<html>"},
                              s3_error(503, "SlowDown"),
                              {504},
                              s3_error(400, "RequestTimeout"),
                              s3_error(400, "BadDigest"),
                              s3_error(400, "ThrottlingException"),
                              s3_error(400, "KMS.ThrottlingException"),
                              s3_error(400, "ClientDisconnect"),
                              s3_error(200, "InternalError"),
                              {200, "<?xml version=\"1.0\"?><Error><Co"},
                              {.cut_at = 0},
                              {.cut_at = 12}}) {
    server.script({failure});
    CHECK_OK(calls().put("key", {content.slice(0, 3), content.slice(3, 7)}));
    CAF_CHECK_EQUAL(methods(), "PUT PUT ");
    CAF_CHECK_EQUAL(server.requests().back().body, "0123456789");
  }
}

CAF_TEST(large_objects_get_a_crc_only_if_the_server_rejects_a_wrong_one) {
  const auto large = bytes::copy_of(std::string(1 << 20, 'x'));
  auto checksums_after = [&](const mock_response& to_probe) {
    server.script({to_probe, {}, {}, {}});
    auto store = open();
    blocking_store direct{*store, std::chrono::seconds{30}};
    CHECK_OK(direct.put("a", {large}));
    CHECK_OK(direct.put("b", {large.slice(0, 5), large.slice(5, large.size() - 5)}));
    std::string text;
    for (const auto& request : server.requests()) {
      text += request.method + (request.headers.contains("content-md5") ? " md5" : "");
      if (auto crc = request.headers.find("x-amz-checksum-crc32c"); crc != request.headers.end())
        text += ' ' + crc->second;
      text += "; ";
    }
    return text;
  };
  const std::string probe = "PUT md5 AAAAAA==; ";
  CAF_CHECK_EQUAL(checksums_after(s3_error(400, "BadDigest")), probe + "PUT NTsr9A==; PUT NTsr9A==; ");
  CAF_CHECK_EQUAL(checksums_after({}), probe + "DELETE; PUT md5; PUT md5; ");
  CAF_CHECK_EQUAL(checksums_after(s3_error(400, "InvalidArgument")), probe + "PUT md5; PUT md5; ");
  CAF_CHECK_EQUAL(checksums_after(s3_error(501, "NotImplemented")), probe + "PUT md5; PUT md5; ");
  CAF_CHECK_EQUAL(checksums_after(s3_error(403, "AccessDenied")), probe + "PUT md5; " + probe + "DELETE; PUT md5; ");
}

CAF_TEST(a_retry_has_a_new_signature) {
  settings.timeout_ms = 3'600;
  server.script({withheld});
  CHECK_OK(calls().put("key", {content}));
  CAF_CHECK(server.requests().at(0).headers.at("x-amz-date") < server.requests().at(1).headers.at("x-amz-date"));
}

CAF_TEST(retries_end_before_the_startup_check_does) {
  always(s3_error(503, "SlowDown", "Please reduce your request rate."));
  auto checked = check_store(*open());
  CHECK_FAILS(checked, "busy: list s3://bucket/pre/fix/probe/");
  CHECK_FAILS(checked, "(HTTP 503 SlowDown: Please reduce your request rate.); gave up after 7 attempts");
  CAF_CHECK(!is_misconfigured(checked.error()));
}

CAF_TEST(a_put_without_a_response_times_out_and_so_does_its_queue) {
  settings.timeout_ms = 300;
  always(withheld);
  CHECK_FAILS(calls().put("key", {content}), "timed_out: put s3://bucket/pre/fix/key: no progress");
  std::latch finished{1'000};
  std::atomic<int> timed_out = 0;
  auto began = std::chrono::steady_clock::now();
  for (int i = 0; i < 1'000; ++i)
    store->put("key", {content}, [&](result<void> put) {
      timed_out += !put && put.error() == errc::timed_out ? 1 : 0;
      finished.count_down();
    });
  finished.wait();
  CAF_CHECK_EQUAL(timed_out.load(), 1'000);
  CAF_CHECK(std::chrono::steady_clock::now() - began < std::chrono::seconds{10}); // 16 at a time would take 19 s
  store.reset();
}

CAF_TEST(hanging_puts_delay_neither_gets_nor_destruction) {
  CHECK_OK(calls().put("key", {content}));
  server.intercept(
      [](const mock_request& request) { return request.method == "PUT" ? std::optional{withheld} : std::nullopt; });
  auto completed = std::make_shared<std::atomic<int>>();
  for (int i = 0; i < 100; ++i)
    store->put("other", {content}, [completed](const auto&) { ++*completed; });
  CAF_CHECK(blocking_store(*store, std::chrono::seconds{5}).get("key") == content);
  CHECK_FAILS(blocking_store(*store, std::chrono::milliseconds{20}).put("other", {}), "did not respond within 20 ms");
  store.reset();
  CAF_CHECK_EQUAL(completed->load(), 0);
  CAF_CHECK_EQUAL(completed.use_count(), 1);
}

CAF_TEST(a_wrong_or_cut_off_range_is_never_returned) {
  CHECK_OK(calls().put("key", {content}));
  for (const auto& wrong : {mock_response{206, "345", {{"content-range", "bytes 3-5/10"}}},
                            {206, "23", {{"content-range", "bytes 2-4/10"}}},
                            {206, "xxx"},
                            {206, "2", {{"content-range", "bytes 2-4/10"}, {"content-length", "3"}}, 999}}) {
    server.script({wrong});
    CAF_CHECK(calls().get("key", byte_range{2, 3}) == content.slice(2, 3));
    CAF_CHECK_EQUAL(methods(), "GET GET ");
  }
  always({200, "0123456789"});
  CHECK_FAILS(calls().get("key", byte_range{2, 3}), "ignores the Range header");
  CHECK_FAILS(calls().get("key", byte_range{2, 10}), "ignores the Range header");
  CAF_CHECK(calls().get("key", byte_range{0, 10}) == content);
  CHECK_FAILS(calls().get("key", byte_range{0, 11}), "corrupt");
}

CAF_TEST(a_whole_object_needs_a_known_end) {
  CHECK_OK(calls().put("key", {content}));
  server.script({{200, "01234", {{"content-length", ""}}, 999}, {206, "01234"}});
  CAF_CHECK(calls().get("key") == content);
  always({200, "3\r\n012\r\n7\r\n3456789\r\n0\r\n\r\n", {{"content-length", ""}, {"transfer-encoding", "chunked"}}});
  CAF_CHECK(calls().get("key") == content);
}

CAF_TEST(only_no_such_key_means_a_missing_object) {
  always({404, "<html>Not Found</html>"});
  CHECK_FAILS(calls().get("key"), "invalid_config");
  always(s3_error(404, "NoSuchBucket"));
  CHECK_FAILS(calls().get("key"), "invalid_config");
  CHECK_FAILS(calls().remove({"key"}), "invalid_config");
}

CAF_TEST(listings_follow_tokens_through_empty_repeated_and_cut_off_pages) {
  auto cut_off = page({"pre/fix/lost"}, "");
  cut_off.body.resize(cut_off.body.size() - 5);
  server.script({page({"pre/fix/c", "pre/fix/b"}, "1"), page({}, "2"), cut_off, s3_error(200, "InternalError"),
                 page({"pre/fix/b", "pre/fix/a", "pre/fix/marker/", "pre/fix/not ours", "elsewhere"}, "")});
  CAF_CHECK(calls().list("") == std::vector<listed_object>({{"a", 1}, {"b", 1}, {"c", 1}}));
  CAF_CHECK_EQUAL(server.requests().back().query.at("continuation-token"), "2");
}

CAF_TEST(endless_and_oversized_responses_fail) {
  settings.timeout_ms = 600;
  always(page({}, "again"));
  CHECK_FAILS(calls().list(""), "the listing does not end");
  always({200, "<", {{"content-length", "99999999999"}}});
  CHECK_FAILS(calls().list(""), "too_large");
  CHECK_FAILS(calls().get("key"), "too_large");
  always({403, std::string(1'000'000, 'x')});
  CHECK_FAILS(calls().get("key"), "permission_denied");
}

CAF_TEST(keys_that_a_bulk_delete_leaves_are_deleted_singly) {
  auto failure = [](const std::string& key, const std::string& code) {
    return "<Error><Key>" + key + "</Key><Code>" + code + "</Code></Error>";
  };
  mock_response partial{200, "<DeleteResult>" + failure("pre/fix/b", "InternalError")
                                 + failure("pre/fix/c", "NoSuchKey") + "</DeleteResult>"};
  server.script({partial});
  CHECK_OK(calls().remove({"a", "b", "c"}));
  CAF_CHECK_EQUAL(methods(), "POST DELETE ");
  CAF_CHECK_EQUAL(server.requests().back().path.substr(1), "bucket/pre/fix/b");
  server.script({partial, s3_error(403, "AccessDenied")});
  CHECK_FAILS(calls().remove({"a", "b", "c"}), "grant s3:DeleteObject");
  server.script({{200, "<DeleteResult>" + failure("", "InternalError") + "</DeleteResult>"}});
  CHECK_OK(calls().remove({"a", "b"}));
  CAF_CHECK_EQUAL(methods(), "POST DELETE DELETE ");
}

CAF_TEST(a_server_without_bulk_deletes_is_asked_once) {
  std::vector<std::string> keys;
  for (int i = 0; i < 20; ++i)
    CHECK_OK(calls().put(keys.emplace_back(std::to_string(i)), {content}));
  server.script({s3_error(501, "NotImplemented")});
  CHECK_OK(calls().remove(keys));
  CAF_CHECK(calls().list("").value().empty());
  server.script({s3_error(404, "NoSuchKey")});
  CHECK_OK(calls().remove({"a", "b"}));
  CAF_CHECK_EQUAL(methods(), "DELETE DELETE ");
}

CAF_TEST(misconfigurations_name_their_cause_and_option) {
  CHECK_CONTAINS(refusal(s3_error(404, "NoSuchBucket")), "the bucket 'bucket' does not exist");
  CHECK_CONTAINS(refusal(s3_error(403, "InvalidAccessKeyId")), "unknown access key id: check AWS_ACCESS_KEY_ID");
  CHECK_CONTAINS(refusal(s3_error(403, "SignatureDoesNotMatch")), "wrong secret access key");
  CHECK_CONTAINS(refusal(s3_error(400, "ExpiredToken")), "session token is expired");
  CHECK_CONTAINS(refusal(s3_error(403, "AccessDenied")), "grant s3:ListBucket");
  CHECK_CONTAINS(refusal(s3_error(400, "AuthorizationHeaderMalformed", "", "<Region>eu-west-1</Region>")),
                 "wrong region 'us-east-1': set object_store_region to 'eu-west-1'");
  CHECK_CONTAINS(refusal({301, "", {{"x-amz-bucket-region", "eu-north-1"}}}), "object_store_region to 'eu-north-1'");
  CHECK_CONTAINS(refusal({307, "", {{"location", endpoint_at("127.0.0.1")}}}), "redirects are not followed");
  CHECK_CONTAINS(refusal({200, "<html>A console</html>"}), "not that of an S3 bucket: check object_store_endpoint");
  CHECK_CONTAINS(refusal(s3_error(400, "InvalidRegionName")), "wrong region");
  auto skewed = s3_error(403, "RequestTimeTooSkewed");
  skewed.headers["date"] = "Sun, 06 Nov 1994 08:49:37 GMT";
  CHECK_CONTAINS(refusal(skewed), " s ahead of the object store's");
}

CAF_TEST(a_put_is_not_acknowledged_by_a_web_page) {
  always({200, "<html>A console</html>"});
  CHECK_FAILS(calls().put("key", {content}), "not that of an S3 bucket");
}

CAF_TEST(server_text_is_short_printable_and_free_of_secrets) {
  variables["AWS_SESSION_TOKEN"] = "session-token";
  auto text = refusal(s3_error(403, "AccessDenied", "top-secret&#27;[2J\nsession-token" + std::string(9'000, 'x')));
  CHECK_CONTAINS(text, "AccessDenied: (hidden)\\x1b[2J\\n(hidden)xxx");
  CAF_CHECK_LESS(text.size(), 600u);
}

CAF_TEST(rotated_keys_are_used_without_a_failure) {
  scratch_directory directory;
  settings.credentials_file = directory.write("keys", "aws_access_key_id=KEYID\naws_secret_access_key=top-secret");
  CHECK_OK(calls().put("key", {content}));
  directory.write("keys", "aws_access_key_id=NEW\naws_secret_access_key=new\naws_session_token=token");
  server.accept({"NEW", "new", "token"});
  CAF_CHECK(calls().get("key") == content);
  CAF_CHECK_EQUAL(server.requests().back().headers.at("x-amz-security-token"), "token");
}

CAF_TEST(web_identity_works_over_http_and_a_hanging_service_does_not_block_destruction) {
  scratch_directory directory;
  mock_s3 token_service;
  variables = {{"AWS_WEB_IDENTITY_TOKEN_FILE", directory.write("token", "jwt")},
               {"AWS_ROLE_ARN", "role"},
               {"AWS_ENDPOINT_URL_STS", "http://127.0.0.1:" + std::to_string(token_service.port())}};
  token_service.script(
      {{200, "<R><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>KEYID</AccessKeyId>"
             "<SecretAccessKey>top-secret</SecretAccessKey><Expiration>2100-01-01T00:00:00Z</Expiration>"
             "</Credentials></AssumeRoleWithWebIdentityResult></R>"}});
  CHECK_OK(check_store(*open()));
  CAF_CHECK_EQUAL(token_service.requests().size(), 1u);
  std::promise<void> asked;
  token_service.intercept([&asked](const mock_request&) {
    asked.set_value();
    return withheld;
  });
  store = open();
  store->list("", [](const auto&) {});
  asked.get_future().wait();
  store.reset();
}

CAF_TEST(without_credentials_nothing_is_sent) {
  variables = {};
  auto checked = check_store(*open());
  CHECK_FAILS(checked, "no credentials found: set object_store_credentials_file");
  CAF_CHECK(is_misconfigured(checked.error()) && server.connections() == 0);
}

CAF_TEST(the_environment_names_the_endpoint_and_the_attempts) {
  variables.insert({{"AWS_ENDPOINT_URL", std::exchange(settings.endpoint, "")}, {"AWS_MAX_ATTEMPTS", "2"}});
  CAF_REQUIRE(locate_bucket(settings, {}, {environment_of(variables)}).value().host.starts_with("127.0.0.1:"));
  always({500});
  CHECK_FAILS(calls().get("key"), "after 2 attempts at " + endpoint_at("127.0.0.1") + " (AWS_ENDPOINT_URL)");
}

CAF_TEST(every_put_asks_for_encryption_and_needs_it_confirmed) {
  const std::string header = "x-amz-server-side-encryption";
  settings.encryption = "sse_kms";
  settings.kms_key = "alias/a";
  CHECK_FAILS(calls().put("key", {content}), "did not confirm encryption with aws:kms");
  always({200, "", {{header, "aws:kms"}}});
  CHECK_OK(calls().put("key", {bytes::copy_of(std::string(1 << 20, 'x'))}));
  CAF_CHECK_EQUAL(methods(), "PUT DELETE PUT ");
  for (auto request : server.requests())
    CAF_CHECK_EQUAL(request.headers[header] + request.headers[header + "-aws-kms-key-id"],
                    request.method == "PUT" ? "aws:kmsalias/a" : "");
}

CAF_TEST(rules_of_the_bucket_are_told_from_missing_permissions) {
  always(s3_error(403, "AccessDenied", std::string(900, 'x') + " with an explicit deny in a service control policy"));
  CHECK_FAILS(calls().put("key", {content}),
              "no grant overrides: if it demands encryption, set object_store_encryption");
  CHECK_FAILS(calls().get("key"), "service control policy");
  always(s3_error(403, "AccessDenied", "not authorized to perform: kms:GenerateDataKey"));
  CHECK_FAILS(calls().put("key", {content}), "the KMS key cannot be used");
  always(s3_error(403, "InvalidObjectState"));
  CHECK_FAILS(calls().get("key"), "the object is archived");
  for (const auto& locked :
       {s3_error(403, "AccessDenied", "", "<Details>under a retention policy</Details>"),
        s3_error(400, "InvalidRequest", "WORM protected"), s3_error(409, "ObjectLockedByBucketPolicy")}) {
    always(locked);
    CHECK_FAILS(calls().remove({"key"}), "the bucket locks its objects");
  }
}

CAF_TEST(denied_puts_are_held_back_and_reads_go_on) {
  CHECK_OK(calls().put("a/key", {content}));
  always(s3_error(403, "AccessDenied"));
  for (int i = 0; i < 200; ++i)
    CHECK_FAILS(calls().put("a/" + std::to_string(i), {content}), "grant s3:PutObject");
  CAF_CHECK_LESS(server.requests().size(), 20u);
  server.script({});
  CAF_CHECK(calls().get("a/key") == content);
}

CAF_TEST_FIXTURE_SCOPE_END()
