// The expected signatures come from botocore 1.45.8's S3SigV4Auth.
#define CAF_SUITE signature
#include "caf/test/unit_test.hpp"

#include "runtime/object_store/s3/signature.hpp"

using namespace troupe;
using namespace troupe::objects;

namespace {

std::string authorization(request_head request, const std::string& region, const std::string& token = "") {
  constexpr std::int64_t may_24_2013_ms = 1'369'353'600'000;
  request.headers.emplace("x-amz-content-sha256", sha256_text(""));
  return sign(std::move(request), {"KEYID", "secret/key+1", token}, region, may_24_2013_ms).at("authorization");
}

std::string signature_in(const std::string& header) { return header.substr(header.rfind('=') + 1); }

} // namespace

CAF_TEST(a_ranged_get) {
  CAF_CHECK_EQUAL(
      authorization({"GET", "/a/b.log", {}, {{"host", "bucket.example.test"}, {"range", "bytes=0-9"}}}, "us-east-1"),
      "AWS4-HMAC-SHA256 Credential=KEYID/20130524/us-east-1/s3/aws4_request, "
      "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date, "
      "Signature=1c078211c514c0f9c13650e5dd80d0cbce67f6d6b64989ef3392e147152b466c");
}

CAF_TEST(a_put_with_a_session_token_and_a_path_to_encode) {
  header_map headers{{"host", "127.0.0.1:9000"},
                     {"content-md5", content_md5({bytes::copy_of("a"), {}, bytes::copy_of("bc")}).value()},
                     {"x-amz-content-sha256", "UNSIGNED-PAYLOAD"}};
  auto path = std::string{"/"} + "bucket/a b+c~$/\xc3\xa9";
  CAF_CHECK_EQUAL(signature_in(authorization({"PUT", path, {}, headers}, "eu-west-1", "to/ken==")),
                  "a1f706bdc1d17b8044d3699c4c90b435b953b7c2d53c07b539a5ac3194cfd2dd");
}

CAF_TEST(a_listing_with_empty_and_encoded_values) {
  query_map query{{"prefix", ""}, {"list-type", "2"}, {"delimiter", "/"}, {"continuation-token", "1+a/b= c&~"}};
  CAF_CHECK_EQUAL(signature_in(authorization({"GET", "/bucket", query, {{"host", "[::1]:9000"}}}, "auto")),
                  "6ee5534b452a382acdffdd2d2b6c1a5036ce4b4440c01436c66ccce417e0ead9");
}

CAF_TEST(a_bulk_delete) {
  header_map headers{{"host", "bucket.example.test"}, {"x-amz-content-sha256", sha256_text("abc")}};
  CAF_CHECK_EQUAL(signature_in(authorization({"POST", "/", {{"delete", ""}}, headers}, "us-east-1")),
                  "1c3b5bbaf9efbbfb15f76edfbab9bd594ae82c04620b6f9d90cd0cd02fefccf2");
}

CAF_TEST(a_query_is_sorted_after_it_is_encoded) { CAF_CHECK_EQUAL(encode_query({{"a", ""}, {"{", ""}}), "%7B=&a="); }
