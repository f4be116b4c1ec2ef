#include "actors/builtin/sketches.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstring>
#include <numbers>
#include <utility>

#include <xxhash.h>

namespace troupe::builtin {

namespace {

static_assert(std::endian::native == std::endian::little);
constexpr std::size_t word_bytes = sizeof(std::uint64_t);

constexpr std::size_t buckets_max = 4'096;
constexpr int bucket_count_bits = 43;
constexpr std::uint64_t bucket_count_mask = (std::uint64_t{1} << bucket_count_bits) - 1;
constexpr std::int64_t bucket_of_zero = 1 << 20;
constexpr int bucket_exponent_bias = 310;

constexpr std::size_t exact_hashes_max = 1'024;
constexpr int register_index_bits = 13;
constexpr std::size_t register_count = std::size_t{1} << register_index_bits;
constexpr int register_max = 50;
constexpr std::size_t empty_registers_word = 0;
constexpr std::size_t register_sum_word = 1;
constexpr std::size_t registers_offset = 2 * word_bytes;

std::uint64_t word_at(std::string_view sketch, std::size_t index) {
  std::uint64_t word = 0;
  std::memcpy(&word, &sketch[index * word_bytes], word_bytes);
  return word;
}

void add_to_word(std::string& sketch, std::size_t index, std::uint64_t amount) {
  const auto word = word_at(sketch, index) + amount;
  std::memcpy(&sketch[index * word_bytes], &word, word_bytes);
}

/// The index of the word that equals `word` but for the `ignored` low bits. Inserts it if there is none.
std::size_t find_or_insert_word(std::string& sketch, std::uint64_t word, std::uint64_t ignored) {
  std::size_t low = 0;
  for (auto high = sketch.size() / word_bytes; low < high;) {
    const auto middle = (low + high) / 2;
    const auto found = word_at(sketch, middle) & ~ignored;
    if (found == word)
      return middle;
    if (found < word)
      low = middle + 1;
    else
      high = middle;
  }
  add_to_word(sketch.insert(low * word_bytes, word_bytes, '\0'), low, word);
  return low;
}

/// A bucket is a decimal number with three digits, so that results are round numbers.
std::uint64_t bucket_of(double number) {
  const auto magnitude = std::min(std::abs(number), 1.78e308);
  if (magnitude < 1e-300)
    return bucket_of_zero;
  const auto exponent = static_cast<std::int64_t>(std::floor(std::log10(magnitude))) - 2;
  const auto digits = magnitude / std::pow(10.0, exponent);
  const auto step = digits < 250 ? 2 : digits < 500 ? 5 : 10;
  const auto rounded = std::lround(digits / step) * step;
  const auto distance = (exponent + bucket_exponent_bias) * 900 + (rounded - 100);
  return static_cast<std::uint64_t>(bucket_of_zero + (number < 0 ? -distance : distance));
}

std::string number_of_bucket(std::uint64_t bucket) {
  const auto distance = std::abs(static_cast<std::int64_t>(bucket) - bucket_of_zero);
  const auto exponent = distance / 900 - bucket_exponent_bias;
  const auto magnitude = distance == 0 ? 0 : static_cast<double>(distance % 900 + 100) * std::pow(10.0, exponent);
  std::array<char, 32> text{};
  return {text.data(), std::to_chars(text.data(), text.data() + text.size(),
                                     bucket < bucket_of_zero ? -magnitude : magnitude, std::chars_format::general, 14)
                           .ptr};
}

bool has_registers(std::string_view sketch) { return sketch.size() == registers_offset + register_count; }

bool add_to_registers(std::string& sketch, std::uint64_t hash) {
  auto& stored = sketch[registers_offset + hash % register_count];
  const int before = static_cast<unsigned char>(stored);
  const auto after = std::min(std::countl_zero(hash) + 1, register_max);
  if (after <= before)
    return false;
  auto weight = [](int value) { return value == 0 ? 0 : std::uint64_t{1} << (register_max - value); };
  add_to_word(sketch, register_sum_word, weight(after) - weight(before));
  if (before == 0)
    add_to_word(sketch, empty_registers_word, -std::uint64_t{1});
  stored = static_cast<char>(after);
  return true;
}

} // namespace

void add_to_histogram(std::string& histogram, double number) {
  add_to_word(histogram, find_or_insert_word(histogram, bucket_of(number) << bucket_count_bits, bucket_count_mask), 1);
  if (histogram.size() > buckets_max * word_bytes) {
    add_to_word(histogram, 1, word_at(histogram, 0) & bucket_count_mask);
    histogram.erase(0, word_bytes);
  }
}

std::string histogram_percentile(std::string_view histogram, std::int64_t count, std::int64_t rank_per_million) {
  auto above = count * (1'000'000 - rank_per_million) / 1'000'000;
  for (auto index = histogram.size() / word_bytes; index-- > 0;)
    if (above -= static_cast<std::int64_t>(word_at(histogram, index) & bucket_count_mask); above < 0)
      return number_of_bucket(word_at(histogram, index) >> bucket_count_bits);
  return "null";
}

bool add_distinct(std::string& sketch, std::string_view value) {
  const auto hash = XXH3_64bits(value.data(), value.size());
  if (has_registers(sketch))
    return add_to_registers(sketch, hash);
  const auto size_before = sketch.size();
  find_or_insert_word(sketch, hash, 0);
  if (sketch.size() > exact_hashes_max * word_bytes) {
    const auto hashes = std::exchange(sketch, std::string(registers_offset + register_count, '\0'));
    add_to_word(sketch, empty_registers_word, register_count);
    for (std::size_t index = 0; index < hashes.size() / word_bytes; ++index)
      add_to_registers(sketch, word_at(hashes, index));
  }
  return sketch.size() != size_before;
}

/// Otmar Ertl's improved estimator, whose series for the empty registers removes HyperLogLog's bias at low counts.
std::int64_t distinct_count(std::string_view sketch) {
  if (!has_registers(sketch))
    return static_cast<std::int64_t>(sketch.size() / word_bytes);
  constexpr double registers = register_count;
  auto power = static_cast<double>(word_at(sketch, empty_registers_word)) / registers;
  auto series = power;
  for (int term = 0; term < register_index_bits; ++term)
    series += std::ldexp(power *= power, term);
  const auto sum =
      registers * series + std::ldexp(static_cast<double>(word_at(sketch, register_sum_word)), -register_max);
  return std::max<std::int64_t>(std::llround(registers * registers / (2 * std::numbers::ln2 * sum)),
                                exact_hashes_max + 1);
}

} // namespace troupe::builtin
