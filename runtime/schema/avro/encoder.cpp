#include "runtime/schema/avro/encoder.hpp"

#include "runtime/base/cursor.hpp"
#include "runtime/base/near_word.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema/avro/logical.hpp"
#include "runtime/schema/framing.hpp"
#include "runtime/schema/json/number.hpp"
#include "runtime/schema/limits.hpp"

#include <charconv>
#include <limits>
#include <map>
#include <utility>

namespace troupe::schema::avro {

namespace {

std::optional<std::int64_t> integer_within(const json::value& source, std::int64_t least, std::int64_t most) {
  auto integer = source.is(json::kind::number) ? json::number::of(source).to_integer() : std::nullopt;
  return integer && *integer >= least && *integer <= most ? integer : std::nullopt;
}

/// Avro's JSON writes each byte as the character with that code.
std::optional<std::string> bytes_of_characters(std::string_view text) {
  std::string data;
  while (!text.empty()) {
    auto next = first_character(text);
    if (!next || next->code_point > 0xff)
      return std::nullopt;
    data += static_cast<char>(next->code_point);
    text.remove_prefix(next->size_bytes);
  }
  return data;
}

std::optional<std::string> duration_bytes(const json::value& source) {
  std::string data;
  for (auto name : duration_parts) {
    const auto* part = source.find(name);
    auto count = part ? integer_within(*part, 0, std::numeric_limits<std::uint32_t>::max()) : std::nullopt;
    if (!count || source.items.size() != std::size(duration_parts))
      return std::nullopt;
    for (int shift = 0; shift < 32; shift += 8)
      data += static_cast<char>(*count >> shift);
  }
  return data;
}

bool is_uuid_text(const node& type) {
  return type.type == kind::string && std::ranges::any_of(type.properties, [](const json::value& property) {
           return property.key == "logicalType" && property.text == "uuid";
         });
}

std::string expectation(const node& type, bool is_default) {
  const auto precision = ", with at most " + std::to_string(type.scale) + " digits after the point";
  switch (is_default ? logical_type::none : is_uuid_text(type) ? logical_type::uuid : type.logical) {
  case logical_type::decimal:
    return "a decimal with at most " + std::to_string(type.precision - type.scale) + " digits before the point and "
           + std::to_string(type.scale) + " after it";
  case logical_type::big_decimal:
    return "a decimal";
  case logical_type::uuid:
    return "a UUID";
  case logical_type::duration:
    return "an object with months, days and milliseconds";
  case logical_type::date:
    return "a date such as \"2024-01-31\"";
  case logical_type::time:
    return "a time such as \"23:59:00.000\"" + precision;
  case logical_type::timestamp:
    return "a timestamp such as \"2024-01-31T23:59:00.000Z\"" + precision;
  case logical_type::local_timestamp:
    return "a local timestamp such as \"2024-01-31T23:59:00.000\"" + precision;
  case logical_type::none:
    break;
  }
  if (type.type == kind::enumeration)
    return "a symbol of " + describe(type);
  return describe(type) + (type.type == kind::fixed ? " of " + std::to_string(type.size) + " bytes" : "");
}

/// How well a branch suits a value without a wrapper, from 0 for best. Nothing if it cannot hold such a value.
std::optional<int> branch_rank(const node& branch, const json::value& source) {
  auto rank_if = [](bool fits, int rank) { return fits ? std::optional{rank} : std::nullopt; };
  auto is_number = source.is(json::kind::number);
  auto is_string = source.is(json::kind::string);
  switch (branch.type) {
  case kind::null:
    return rank_if(source.is(json::kind::null), 0);
  case kind::boolean:
    return rank_if(source.is(json::kind::boolean), 0);
  case kind::int32:
  case kind::int64:
    if (is_number)
      return source.text.find_first_of(".eE") == std::string::npos ? 0 : 4;
    return rank_if(is_string && is_temporal(branch), 0);
  case kind::float32:
  case kind::float64:
    return rank_if(is_number || is_string, branch.type == kind::float64 ? 2 : 3);
  case kind::bytes:
  case kind::fixed:
    if (is_string)
      return branch.logical == logical_type::none ? 4 : 1;
    return rank_if(is_number ? is_decimal(branch) : branch.logical == logical_type::duration, 4);
  case kind::string:
  case kind::enumeration:
    return rank_if(is_string, 0);
  case kind::array:
    return rank_if(source.is(json::kind::array), 0);
  default:
    return rank_if(source.is(json::kind::object), branch.type == kind::record ? 0 : 1);
  }
}

class value_encoder {
public:
  value_encoder(budget& work, fault& failure) : work_(work), failure_(failure) {}

  bool encode(const node& type, const json::value& source, std::size_t depth) {
    if (depth > limits::depth)
      return exceeded("the record is nested more than " + std::to_string(limits::depth) + " levels deep");
    if (data_.size() > limits::record_bytes)
      return exceeded("the record has more than " + std::to_string(limits::record_bytes) + " bytes");
    if (!work_.spend_on_bytes(source.text.size()))
      return exceeded("the record takes too many steps to match with its defaults and unions");
    switch (type.type) {
    case kind::record:
      return source.is(json::kind::object) ? encode_fields(type, source, depth + 1) : mismatch(type, source);
    case kind::array:
    case kind::map:
      return encode_items(type, source, depth + 1);
    case kind::choice:
      return encode_union(type, source, depth);
    default:
      return encode_scalar(type, source) || mismatch(type, source);
    }
  }

  /// A default has neither union wrappers nor the text of logical types.
  bool encode_default(const field& member, std::size_t depth) {
    auto was_default = std::exchange(is_default_, true);
    auto is_encoded = encode(*member.type, *member.default_value, depth);
    is_default_ = was_default;
    return is_encoded;
  }

  std::string_view data() const { return {data_.data(), data_.size()}; }

private:
  struct attempt {
    int rank;
    std::size_t branch;
    const json::value* source;
  };

  bool exceeded(std::string message) { return failure_.set(errc::too_large, std::move(message)); }
  bool invalid(std::string message) { return failure_.set(errc::invalid_record, std::move(message)); }

  bool mismatch(const node& type, const json::value& source) {
    work_.spend(4);
    return invalid("expected " + expectation(type, is_default_) + ", found " + json::describe(source));
  }

  bool put_count(std::size_t count) {
    out_.varlong(static_cast<std::int64_t>(count));
    return true;
  }

  bool put_sized(std::string_view text) {
    put_count(text.size());
    out_.put(text);
    return true;
  }

  bool encode_scalar(const node& type, const json::value& source) {
    switch (type.type) {
    case kind::boolean:
      out_.number<std::uint8_t>(source.is_true());
      return source.is(json::kind::boolean);
    case kind::int32:
      return encode_integer<std::int32_t>(type, source);
    case kind::int64:
      return encode_integer<std::int64_t>(type, source);
    case kind::float32:
      return encode_real<float>(source);
    case kind::float64:
      return encode_real<double>(source);
    case kind::bytes:
    case kind::fixed:
      return encode_bytes(type, source);
    case kind::string:
      return source.is(json::kind::string) && (is_default_ || !is_uuid_text(type) || parse_guid(source.text))
             && put_sized(source.text);
    case kind::enumeration: {
      auto symbol = source.is(json::kind::string) ? type.find_symbol(source.text) : std::nullopt;
      return symbol && put_count(*symbol);
    }
    default:
      return source.is(json::kind::null);
    }
  }

  template <class Integer>
  bool encode_integer(const node& type, const json::value& source) {
    auto integer =
        source.is(json::kind::string) && is_temporal(type) && !is_default_
            ? parse_temporal(type, source.text)
            : integer_within(source, std::numeric_limits<Integer>::min(), std::numeric_limits<Integer>::max());
    if (integer)
      out_.varlong(*integer);
    return integer.has_value();
  }

  template <class Real>
  bool encode_real(const json::value& source) {
    const auto& text = source.text;
    auto is_special = text == "NaN" || text == "Infinity" || text == "-Infinity";
    auto number = source.is(json::kind::number) || is_default_ ? json::number::parse(text) : std::nullopt;
    if (!number && !is_special)
      return false;
    Real real = 0; // stays 0 for a number that is too small
    if (std::from_chars(text.data(), text.data() + text.size(), real).ec != std::errc{} && number->magnitude() > 0)
      return false;
    out_.put({reinterpret_cast<const char*>(&real), sizeof real});
    return true;
  }

  bool encode_bytes(const node& type, const json::value& source) {
    auto logical = is_default_ ? logical_type::none : type.logical;
    std::optional<std::string> data;
    if (logical != logical_type::none && is_decimal(type))
      data = parse_decimal(type, source.text);
    else if (logical == logical_type::duration && source.is(json::kind::object))
      data = duration_bytes(source);
    else if (logical == logical_type::uuid && source.text.size() == 36)
      data = parse_guid(source.text);
    else if (source.is(json::kind::string))
      data = bytes_of_characters(source.text);
    if (!data || (type.type == kind::fixed && data->size() != type.size))
      return false;
    if (is_decimal(type))
      work_.spend_on_bytes(data->size() * std::min(data->size(), limits::decimal_digits));
    if (type.type == kind::bytes)
      put_count(data->size());
    out_.put(*data);
    return true;
  }

  bool encode_items(const node& type, const json::value& source, std::size_t depth) {
    auto is_map = type.type == kind::map;
    if (!source.is(is_map ? json::kind::object : json::kind::array))
      return mismatch(type, source);
    if (!source.items.empty())
      put_count(source.items.size());
    for (std::size_t i = 0; i < source.items.size(); ++i) {
      const auto& item = source.items[i];
      if (is_map && work_.spend_on_bytes(item.key.size()))
        put_sized(item.key);
      if (!encode(*type.element, item, depth))
        return is_map ? failure_.in_field(item.key) : failure_.in_item(i);
    }
    return put_count(0);
  }

  bool unknown_field(const node& type, std::string_view name) {
    constexpr std::size_t most_compared = 200;
    std::vector<std::string_view> names;
    if (union_depth_ == 0 && type.fields.size() <= most_compared && name.size() <= most_compared)
      for (const auto& member : type.fields)
        names.push_back(std::string_view{member.name}.substr(0, most_compared));
    auto near = names.empty() ? "" : near_word(name, names);
    invalid("the " + describe(type) + " has no such field"
            + (near.empty() ? "" : "; did you mean " + in_quotes(near) + "?"));
    return failure_.in_field(name);
  }

  bool encode_missing(const field& member, std::size_t depth) {
    if (member.default_value)
      return encode_default(member, depth);
    auto null_branch = member.type->find_branch("null");
    if (is_default_ || !null_branch)
      return invalid("the field is missing and has no default");
    work_.spend();
    return put_count(*null_branch);
  }

  bool encode_fields(const node& type, const json::value& source, std::size_t depth) {
    if (!is_default_)
      for (const auto& member : source.items)
        if (work_.spend_on_bytes(member.key.size()) && !type.find_field(member.key))
          return unknown_field(type, member.key);
    for (const auto& member : type.fields) {
      const auto* given = source.find(member.name);
      if (given ? !encode(*member.type, *given, depth) : !encode_missing(member, depth))
        return failure_.in_field(member.name);
    }
    return true;
  }

  std::vector<attempt> attempts_for(const node& type, const json::value& source) {
    std::vector<attempt> attempts;
    const auto* wrapped =
        !is_default_ && source.is(json::kind::object) && source.items.size() == 1 ? &source.items[0] : nullptr;
    work_.spend(type.branches.size() / 4);
    for (std::size_t i = 0; i < type.branches.size(); ++i) {
      const auto& branch = *type.branches[i];
      if (wrapped && branch.label() == wrapped->key)
        attempts.push_back({-2, i, wrapped});
      else if (wrapped && branch.is_named() && branch.simple_name() == wrapped->key)
        attempts.push_back({-1, i, wrapped});
      if (auto rank = branch_rank(branch, source))
        attempts.push_back({is_default_ ? 0 : *rank, i, &source});
    }
    std::sort(attempts.begin(), attempts.end(), [](const auto& a, const auto& b) {
      return std::pair{a.rank, a.branch} < std::pair{b.rank, b.branch};
    });
    return attempts;
  }

  bool encode_branch(const node& type, const attempt& tried, std::size_t depth) {
    return put_count(tried.branch) && encode(*type.branches[tried.branch], *tried.source, depth);
  }

  bool encode_union(const node& type, const json::value& source, std::size_t depth) {
    if (auto known = chosen_.find({&type, &source}); known != chosen_.end())
      return encode_branch(type, known->second, depth);
    auto attempts = attempts_for(type, source);
    if (attempts.size() == 1)
      return encode_branch(type, attempts[0], depth);
    auto start = data_.size();
    std::optional<fault> deepest;
    for (const auto& tried : attempts) {
      ++union_depth_;
      auto is_encoded = encode_branch(type, tried, depth);
      --union_depth_;
      if (is_encoded && deepest && union_depth_ > 0 && !source.items.empty())
        chosen_.emplace(std::pair{&type, &source}, tried);
      if (is_encoded || failure_.is_limit())
        return is_encoded;
      if (!deepest || (failure_.depth() > deepest->depth() && attempts[0].rank >= 0))
        deepest = failure_;
      work_.spend(4 + failure_.depth());
      data_.resize(start);
    }
    if (!deepest || (deepest->depth() == 0 && attempts[0].rank >= 0))
      return mismatch(type, source);
    failure_ = *deepest;
    return false;
  }

  budget& work_;
  fault& failure_;
  std::vector<char> data_;
  write_cursor out_{data_};
  bool is_default_ = false;
  std::size_t union_depth_ = 0; // the unions whose branches are being tried
  // Without this, each failed branch of an outer union would repeat the search in the inner ones.
  std::map<std::pair<const node*, const json::value*>, attempt> chosen_;
};

} // namespace

result<std::string> encode_record(const node& type, std::string_view json_text) {
  auto source = json::parse(json_text, json::input::record);
  if (!source)
    return fail(std::move(source));
  auto work = budget::for_record(json_text.size());
  fault failure;
  value_encoder encoder{work, failure};
  if (!encoder.encode(type, *source, 0))
    return failure.report(root_name(type));
  read_cursor data{encoder.data()};
  if (type.type == kind::bytes) // Confluent's serializers write no length for a schema that is only bytes
    data.varlong();
  return std::string{data.take(data.remaining())};
}

std::optional<std::string> encode_default(const field& member, budget& work, fault& failure) {
  value_encoder encoder{work, failure};
  if (!encoder.encode_default(member, 0))
    return std::nullopt;
  return std::string{encoder.data()};
}

} // namespace troupe::schema::avro
