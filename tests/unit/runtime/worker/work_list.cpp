#define CAF_SUITE work_list
#include "caf/test/unit_test.hpp"

#include "runtime/worker/instance/work_list.hpp"

using namespace troupe;
using client::acknowledge_type;

namespace {

struct busy_worker {
  void handle(int records, std::int64_t each_ms) {
    for (int i = 0; i < records; ++i) {
      work.add({{++last_id, 1, {}, {}}});
      work.begin({});
      work.end(acknowledge_type::accept, worker::steady_instant{each_ms});
    }
  }

  std::string verdicts() {
    std::string text;
    for (const auto& one : work.take_verdicts())
      text += (one.type == acknowledge_type::accept ? "+" : "-") + std::to_string(one.input.id);
    return text;
  }

  worker::work_list work{100};
  std::uint64_t last_id = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(work_lists, busy_worker)

CAF_TEST(the batch size follows the speed of the handler) {
  CAF_CHECK_EQUAL(work.next_batch_size(), 1);
  for (auto [records, each_ms, next] : {std::tuple{1, 0, 2}, {400, 0, 500}, {50, 10, 10}, {10, 900, 1}}) {
    handle(records, each_ms);
    CAF_CHECK_EQUAL(work.next_batch_size(), next);
  }
  handle(50, 0);
  work.failed({});
  CAF_CHECK_EQUAL(work.next_batch_size(), 1);
}

CAF_TEST(a rejected output costs only its own input a delivery) {
  handle(3, 0);
  work.output_failed(1, true);
  work.output_failed(2, true);
  work.output_failed(2, false);
  CAF_CHECK_EQUAL(verdicts(), "");
  work.settle();
  CAF_CHECK_EQUAL(verdicts(), "-2+3");
  CAF_CHECK_EQUAL(work.begin({}).id, 1u);
}

CAF_TEST(only first deliveries are released unseen) {
  handle(1, 0);
  work.next_batch_size();
  work.add({{2, 2, {}, {}}, {3, 1, {}, {}}});
  work.release_surplus();
  CAF_CHECK_EQUAL(verdicts(), "-3");
  CAF_CHECK_EQUAL(work.begin({}).id, 2u);
}

CAF_TEST_FIXTURE_SCOPE_END()
