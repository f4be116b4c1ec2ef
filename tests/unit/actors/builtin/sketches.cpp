#define CAF_SUITE sketches

#include "actors/builtin/sketches.hpp"

#include "caf/test/unit_test.hpp"

#include <algorithm>
#include <cmath>
#include <random>

using namespace troupe::builtin;

CAF_TEST(a percentile is within one percent in any order) {
  std::mt19937_64 random{1};
  for (const std::int64_t count : {1, 2, 20, 21, 10'000}) {
    std::vector<double> numbers;
    std::string as_drawn;
    std::string sorted;
    while (std::ssize(numbers) < count) {
      const auto factor = static_cast<double>(random() % 8) - 2;
      add_to_histogram(as_drawn, numbers.emplace_back(factor * std::lognormal_distribution{0.0, 3.0}(random)));
    }
    std::ranges::sort(numbers);
    for (const auto number : numbers)
      add_to_histogram(sorted, number);
    CAF_CHECK(as_drawn == sorted);
    for (std::int64_t percent = 1; percent < 100; ++percent) {
      const auto exact = numbers[static_cast<std::size_t>((count * percent + 99) / 100 - 1)];
      CAF_CHECK_LESS_OR_EQUAL(std::abs(std::stod(histogram_percentile(sorted, count, percent * 10'000)) - exact),
                              std::abs(exact) / 100);
    }
  }
}

CAF_TEST(round numbers stay and a full histogram keeps its high end) {
  for (const std::string number : {"0", "1", "-7", "0.001", "0.029", "99", "1000", "4700000", "1e+300"}) {
    std::string histogram;
    add_to_histogram(histogram, std::stod(number));
    CAF_CHECK_EQUAL(histogram_percentile(histogram, 1, 500'000), number);
  }
  std::string histogram;
  for (int step = 1; step <= 10'000; ++step)
    add_to_histogram(histogram, std::pow(10.0, step / 100.0));
  CAF_CHECK_EQUAL(histogram.size(), 32U << 10);
  CAF_CHECK_EQUAL(histogram_percentile(histogram, 10'000, 950'000), "1e+95");
}

CAF_TEST(a distinct count is exact at first and then within three standard errors) {
  std::string sketch;
  std::string reversed;
  constexpr std::int64_t total = 300'000;
  for (std::int64_t count = 1; count <= total; ++count) {
    add_distinct(sketch, std::to_string(count));
    add_distinct(reversed, std::to_string(total + 1 - count));
    if (add_distinct(sketch, std::to_string(count / 2 + 1))
        || std::abs(distinct_count(sketch) - count) > (count <= 1'024 ? 0 : count * 345 / 10'000))
      CAF_FAIL(distinct_count(sketch) << " instead of " << count);
  }
  CAF_CHECK(sketch == reversed);
  CAF_CHECK_EQUAL(sketch.size(), 8'208U);
}
