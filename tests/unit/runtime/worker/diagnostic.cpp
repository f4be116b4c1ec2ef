#define CAF_SUITE diagnostic
#include "caf/test/unit_test.hpp"

#include "runtime/worker/failures/failure_tracker.hpp"

using namespace troupe;
using namespace troupe::worker;

CAF_TEST(record text stays out of the summary when texts are joined) {
  const handler_failure failure{"retrying later: " + diagnostic{"it has failed", "bad card\n4111"},
                                client::named_partition{"cards", partition_id{2}}, 7};
  const auto error = failure.describe();
  CAF_CHECK(error.summary().starts_with("cards-2 offset 7: retrying later: it has failed (`troupe actor describe`"));
  CAF_CHECK(error.summary().find("4111") == std::string::npos);
  CAF_CHECK_EQUAL(error.with_record_text(), "cards-2 offset 7: retrying later: bad card\\n4111");
}

CAF_TEST(a report carries record text apart until it is revealed) {
  instance_status status{.quoted_topics = {"cards"}};
  set_last_error(status, diagnostic{"it has failed", "4111"});
  const auto report = decode_report(encode_report({.instances = {status}})).value();
  CAF_CHECK(report.instances.at(0) == status);
  CAF_CHECK(report.instances.at(0).last_error.starts_with("it has failed"));
  CAF_CHECK_EQUAL(with_record_text({report}).at(0).instances.at(0).last_error, "4111");
}

CAF_TEST(a later error replaces the record text of an earlier one) {
  instance_status status;
  set_last_error(status, diagnostic{"it has failed", "4111"});
  set_last_error(status, "the disk is full");
  reveal_record_text(status);
  CAF_CHECK_EQUAL(status.last_error, "the disk is full");
}

CAF_TEST(no reader sees the credentials of a URL) {
  const diagnostic error{"it has failed", "cannot reach postgres://ada:sesame@db/shop"};
  CAF_CHECK_EQUAL(error.with_record_text(), "cannot reach postgres://(hidden)@db/shop");
}
