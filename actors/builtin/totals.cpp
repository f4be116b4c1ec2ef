#include "actors/builtin/totals.hpp"

#include "actors/builtin/sketches.hpp"
#include "runtime/base/input_file.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/worker/state/sized_text.hpp"

#include <set>

#include <boost/type_traits/is_signed.hpp>
#include <boost/type_traits/is_unsigned.hpp>

// Boost 1.74 tests the sign of an enum of cpp_dec_float by casting -1 to it, which clang 20 and later reject.
template <class T>
concept enumeration = std::is_enum_v<T>;
template <enumeration T>
struct boost::is_signed<T> : boost::false_type {};
template <enumeration T>
struct boost::is_unsigned<T> : boost::false_type {};

#include <boost/multiprecision/cpp_dec_float.hpp>

namespace troupe::builtin {

namespace {

constexpr std::size_t fixed_point_places = 9;

/// In units of 10^-9. Empty if the number does not fit, or has an exponent.
std::optional<std::int64_t> to_fixed_point(std::string number) {
  const auto point = number.find('.');
  const auto places = point == number.npos ? 0 : number.erase(point, 1).size() - point;
  auto units = places <= fixed_point_places ? strings::to_number<std::int64_t>(number) : std::nullopt;
  for (auto place = places; units && place < fixed_point_places; ++place)
    if (__builtin_mul_overflow(*units, 10, &*units))
      return std::nullopt;
  return units;
}

std::string from_fixed_point(std::int64_t units) {
  auto text = strings::zero_padded(std::to_string(units).erase(0, units < 0 ? 1 : 0), fixed_point_places + 1);
  text.insert(text.size() - fixed_point_places, 1, '.');
  text.erase(text.find_last_not_of('.', text.find_last_not_of('0')) + 1);
  return units < 0 ? '-' + text : text;
}

/// In decimal, so that amounts of money add up exactly and in any order.
std::string exact_sum(const std::string& a, const std::string& b) {
  auto add = [&](auto read) -> std::optional<std::int64_t> {
    const auto left = read(a);
    const auto right = read(b);
    std::int64_t sum = 0;
    return left && right && !__builtin_add_overflow(*left, *right, &sum) ? std::optional{sum} : std::nullopt;
  };
  if (const auto integer = add(strings::to_number<std::int64_t>))
    return std::to_string(*integer);
  if (const auto units = add(to_fixed_point))
    return from_fixed_point(*units);
  using decimal = boost::multiprecision::cpp_dec_float_50;
  decimal sum{a};
  sum += decimal{b};
  auto text = sum.is_zero() ? "0" : sum.str(std::numeric_limits<decimal>::digits10);
  if (!strings::to_number<double>(text))
    throw std::overflow_error{"the sum " + text + " is out of range"};
  return text;
}

/// 950,000 for p95, and 999,000 for p999. Empty for any other kind of option.
std::optional<std::int64_t> percentile_per_million(const std::string& option) {
  if (!RE2::FullMatch(option, "p([1-9][0-9]?|99[0-9]{1,3})"))
    return std::nullopt;
  return strings::to_number<std::int64_t>((strings::zero_padded(option.substr(1), 2) + "0000").substr(0, 6));
}

const json::value* stored_figure(const json::value& figures, std::string_view section, const field_path& field) {
  const auto* found = figures.find(section);
  return found ? found->find(field.name) : nullptr;
}

std::int64_t stored_count(const json::value* number) { return number ? codec<std::int64_t>::decode(number->text) : 0; }

std::string_view stored_sketch(std::string_view sketches, std::string_view name) {
  while (!sketches.empty()) {
    const auto label = worker::split_sized(sketches);
    const auto sketch = worker::split_sized(label.rest);
    if (label.text == name)
      return sketch.text;
    sketches = sketch.rest;
  }
  return {};
}

} // namespace

totals::state totals::state::split(std::string_view joined) {
  const auto end = joined.find('\n');
  return {joined.substr(0, end), end == joined.npos ? "" : joined.substr(end + 1)};
}

totals::totals(option_reader& read) {
  for (const auto& [written, meant] :
       {std::pair{"median", "p50"}, {"avg", "mean"}, {"average", "mean"}, {"unique", "distinct"}})
    if (read.has(written))
      read.reject(written, std::string{"is unknown; did you mean '"} + meant + "'?");
  auto summed = read.value_fields("sum");
  for (const auto& field : read.value_fields("mean"))
    summed.push_back(field);
  add_section({"sum", sum}, summed);
  for (const auto& [name, which] : {std::pair{"min", min}, {"max", max}, {"mean", mean}, {"last", last}})
    add_section({name, which}, read.value_fields(name));
  std::set<std::pair<std::int64_t, std::string>> ranks{{950'000, "p95"}}; // so that errors list it as an option
  for (const auto& [name, value] : read.stored())
    if (const auto rank = percentile_per_million(name))
      ranks.emplace(*rank, name);
  for (const auto& [rank, name] : ranks)
    add_section({name, percentile, rank}, read.value_fields(name));
  add_section({"distinct", distinct}, read.value_fields("distinct"));
  add_section({"nulls", nulls}, fields());
}

void totals::add_section(section added, const std::vector<field_path>& fields) {
  for (const auto& field : fields) {
    auto found = std::ranges::find(columns_, field.name, [](const column& one) { return one.field.name; });
    if (found == columns_.end()) {
      found = columns_.insert(found, {field});
      json::print_string(found->quoted_name, field.name);
    }
    found->is_numeric |= added.is_numeric();
    if (const auto index = static_cast<std::size_t>(found - columns_.begin());
        std::ranges::count(added.columns, index) == 0)
      added.columns.push_back(index);
  }
  if (!fields.empty())
    sections_.push_back(std::move(added));
}

std::vector<field_path> totals::fields() const {
  std::vector<field_path> all;
  std::ranges::transform(columns_, std::back_inserter(all), &column::field);
  return all;
}

bool totals::needs_value() const {
  return std::ranges::any_of(columns_, [](const column& one) { return one.is_numeric || is_inside_value(one.field); });
}

bool totals::has_sketches() const {
  return std::ranges::any_of(sections_,
                             [](const auto& one) { return one.which == percentile || one.which == distinct; });
}

void totals::check(record_fields& record) const {
  for (const auto& one : columns_) {
    const auto& found = record.get(one.field);
    if (one.is_numeric && !found.is(json::kind::null) && !found.is(json::kind::number))
      record.number(one.field);
    if (!found.items.empty() && is_json_too_deep(to_text(found)))
      record.reject(one.field, "it is nested more than " + std::to_string(input_depth_max) + " levels deep");
  }
}

std::string totals::add(state before, record_fields& record) {
  reader_.read(before.figures.empty() ? "{}" : before.figures, earlier_);
  earlier_count_ = stored_count(earlier_.find("count"));
  for (auto& one : columns_) {
    const auto* found = record.find(one.field); // check() may have run with earlier options
    one.is_null = !found || found->is(json::kind::null);
    one.number.clear();
    if (one.is_numeric && !one.is_null)
      one.number = found->is(json::kind::number) ? found->text : record.number(one.field);
    one.earlier_numbers = earlier_count_ - stored_count(stored_figure(earlier_, "nulls", one.field));
    one.has_numeric_figure = false;
    one.histogram.clear();
    one.hashes.clear();
  }
  std::string text;
  text.reserve(before.figures.size() + before.sketches.size() + 64);
  text.append("{\"count\":").append(std::to_string(earlier_count_ + 1));
  for (const auto& part : sections_) {
    const auto start = text.size();
    for (const auto index : part.columns)
      if (const auto value = figure(part, columns_[index], before.sketches, record); !value.empty()) {
        if (text += ','; text.size() == start + 1)
          text.append("\"").append(part.name).append("\":{");
        text.append(columns_[index].quoted_name).append(":").append(value);
      }
    if (text.size() > start)
      text += '}';
  }
  text += has_sketches() ? "}\n" : "}";
  for (const auto& one : columns_)
    for (const auto& [kind, sketch] : {std::pair{'p', &one.histogram}, {'d', &one.hashes}})
      if (!sketch->empty()) {
        worker::append_sized(text, kind + one.field.name);
        worker::append_sized(text, *sketch);
      }
  reader_.release(earlier_);
  return text;
}

std::string totals::figure(const section& part, column& of, std::string_view sketches, record_fields& record) const {
  if (part.which == nulls) {
    const auto count = earlier_count_ - of.earlier_numbers + (of.is_null ? 1 : 0);
    return of.has_numeric_figure && count > 0 ? std::to_string(count) : "";
  }
  const auto* earlier = stored_figure(earlier_, part.which == mean ? std::string_view{"sum"} : part.name, of.field);
  if (part.is_numeric())
    return earlier || of.earlier_numbers == 0 ? numeric_figure(part, of, earlier, sketches) : "";
  if (part.which == last) {
    const auto* found = record.find(of.field);
    return found || earlier ? to_text(found ? *found : *earlier) : "null";
  }
  if (!earlier && earlier_count_ > 0)
    return {};
  of.hashes = stored_sketch(sketches, 'd' + of.field.name);
  if (!of.is_null && add_distinct(of.hashes, record.identity(of.field)))
    return std::to_string(distinct_count(of.hashes));
  return earlier ? earlier->text : "0";
}

std::string totals::numeric_figure(const section& part, column& of, const json::value* earlier,
                                   std::string_view sketches) {
  of.has_numeric_figure = true;
  const auto numbers = of.earlier_numbers + (of.is_null ? 0 : 1);
  if (part.which == percentile && numbers > 0) {
    if (of.histogram.empty()) { // the percentiles of a field share it
      of.histogram = stored_sketch(sketches, 'p' + of.field.name);
      if (!of.is_null)
        add_to_histogram(of.histogram, strings::to_number<double>(of.number).value_or(0));
    }
    return histogram_percentile(of.histogram, numbers, part.rank_per_million);
  }
  if (!earlier)
    return of.number;
  if (part.which == mean)
    return encoded(codec<double>::decode(of.total) / static_cast<double>(numbers));
  if (part.which == sum)
    return of.total = of.is_null ? earlier->text : exact_sum(earlier->text, of.number);
  const auto is_new_extreme =
      !of.is_null && (schema_client::compare_numbers(of.number, earlier->text) < 0) == (part.which == min);
  return is_new_extreme ? of.number : earlier->text;
}

std::string totals::result_of(std::string_view figures) const {
  if (figures.find("\"nulls\":") == figures.npos)
    return std::string{figures};
  const auto stored = schema_client::document_of(figures);
  auto completed = stored;
  for (const auto& part : sections_)
    for (const auto index : part.columns)
      if (const auto& field = columns_[index].field;
          part.is_numeric()
          && stored_count(stored_figure(stored, "nulls", field)) == stored_count(stored.find("count"))) {
        auto place = std::ranges::find(completed.items, part.name, &json::value::key);
        if (place == completed.items.end())
          place = completed.items.insert(place - 1, schema_client::json_node(json::kind::object, {}, part.name));
        place->items.push_back(schema_client::json_node(json::kind::null, "null", field.name));
      }
  return to_text(completed);
}

} // namespace troupe::builtin
