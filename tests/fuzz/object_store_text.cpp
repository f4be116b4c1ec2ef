// The parsers of runtime/object_store: URLs, S3's and STS's XML, AWS's profile files and the credentials JSON.
#include "runtime/object_store/object_store_checks.hpp"
#include "runtime/object_store/s3/refusals.hpp"
#include "runtime/object_store/s3/responses.hpp"
#include "tests/fuzz/fuzz.hpp"

using namespace troupe;
using namespace troupe::objects;

namespace {

template <class T>
void check_printable(const result<T>& outcome) {
  CHECK(outcome || printable(outcome.error().detail) == outcome.error().detail);
}

void read_urls(std::string_view text) {
  auto url = parse_store_url(text);
  check_printable(url);
  if (const auto* bucket = url ? std::get_if<bucket_url>(&*url) : nullptr)
    CHECK(is_plain_name(bucket->bucket) && check_folder(bucket->prefix) && bucket->prefix.size() <= prefix_max_bytes);
  auto endpoint = parse_endpoint(text);
  check_printable(endpoint);
  if (endpoint) {
    CHECK(is_header_value(endpoint->authority) && endpoint->authority.find_first_of("/@?# ") == std::string::npos);
    CHECK(parse_endpoint(endpoint->scheme + "://" + endpoint->authority).value().authority == endpoint->authority);
  }
}

void read_responses(std::string_view text) {
  check_printable(parse_listing(text));
  check_printable(parse_delete_failures(text));
  check_printable(check_copy_result(text));
  check_printable(check_empty(text));
  std::string header{text.substr(0, text.find('\n'))};
  http_outcome response{
      .status = 206, .headers = {{"content-range", header}, {"date", header}}, .body = bytes::copy_of("abc")};
  auto read = read_object(response, byte_range{2, 3});
  check_printable(read);
  CHECK(!read || header.starts_with("bytes 2-4"));
  response.status = 403;
  auto why = explain_refusal({bucket_location{}, credentials{"key", "secret"}, "s3:GetObject", 0}, response,
                             parse_server_error(text).value_or(server_error{}));
  CHECK(printable(why.detail) == why.detail && why.detail.size() < 2'000);
}

void read_credentials(std::string_view text) {
  for (const auto& keys : {parse_credentials_file(text, "default"), parse_credentials_json(text),
                           parse_role_response(text), parse_process_output(text)}) {
    check_printable(keys);
    CHECK(!keys || is_header_value(keys->key_id + keys->session_token.reveal()));
  }
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  auto text = fuzz::input{data, size}.rest();
  read_urls(text);
  read_responses(text);
  read_credentials(text);
  return 0;
}
