#define CAF_SUITE admin_error_text

#include "caf/test/unit_test.hpp"

#include "actors/admin/console/error_text.hpp"

using troupe::admin::with_codes_in_words;

CAF_TEST(error codes become words) {
  CAF_CHECK_EQUAL(with_codes_in_words("INVALID_CONFIG: too low"), "invalid config: too low");
  CAF_CHECK_EQUAL(with_codes_in_words("topic 't': NOT_LEADER_OR_FOLLOWER; retry"),
                  "topic 't': not leader or follower; retry");
}

CAF_TEST(other text stays as it is) {
  for (std::string text : {"", ": ", "topic 'INVALID_CONFIG': gone", "MY_TOPIC: gone", "use one of: NONE, FULL",
                           "invalid_config: x", "INVALID_CONFIG.x: y"})
    CAF_CHECK_EQUAL(with_codes_in_words(text), text);
}
