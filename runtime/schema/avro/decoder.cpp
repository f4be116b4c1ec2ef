#include "runtime/schema/avro/decoder.hpp"

#include "runtime/base/cursor.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema/avro/encoder.hpp"
#include "runtime/schema/avro/logical.hpp"
#include "runtime/schema/avro/resolution.hpp"
#include "runtime/schema/framing.hpp"
#include "runtime/schema/limits.hpp"

#include <map>
#include <utility>

namespace troupe::schema::avro {

namespace {

template <class T>
T load_little_endian(std::string_view data) {
  T number{};
  if (data.size() == sizeof number)
    std::memcpy(&number, data.data(), sizeof number);
  return number;
}

/// Avro's JSON writes each byte as the character with that code.
void print_bytes(std::string& out, std::string_view data) {
  std::string text;
  for (unsigned char byte : data)
    append_utf8(text, byte);
  json::print_string(out, text);
}

void print_duration(std::string& out, std::string_view data) {
  for (std::size_t i = 0; i < std::size(duration_parts); ++i) {
    out += i == 0 ? '{' : ',';
    json::print_string(out, duration_parts[i]);
    out += ':' + std::to_string(load_little_endian<std::uint32_t>(data.substr(4 * i, 4)));
  }
  out += '}';
}

/// If both have a logical type, the writer's says what its number means.
const node& meaning_of(const node& reader, const node& writer) {
  return reader.logical != logical_type::none && writer.logical != logical_type::none ? writer : reader;
}

class value_decoder {
public:
  value_decoder(std::string_view payload, json_style style)
      : in_(payload), style_(style), work_(limits::record_values) {}

  result<std::string> run(const node& reader, const node& writer) {
    // Confluent's serializers write no length for a schema that is only bytes.
    if (writer.type == kind::bytes)
      bare_size_ = in_.remaining();
    if (!decode(reader, writer, 0) || !is_within_limits())
      return failure_.report(root_name(reader));
    if (in_.remaining() > 0) {
      invalid(std::to_string(in_.remaining()) + " bytes follow the end of the record");
      return failure_.report(root_name(reader));
    }
    return std::move(out_);
  }

private:
  using type_pair = std::pair<const node*, const node*>; // reader, writer

  struct record_plan {
    std::vector<std::vector<const field*>> targets;             // the reader's fields for each of the writer's
    std::vector<std::pair<const field*, std::string>> defaults; // encoded
  };

  bool invalid(std::string message) { return failure_.set(errc::invalid_record, std::move(message)); }
  bool exceeded(std::string message) { return failure_.set(errc::too_large, std::move(message)); }
  bool is_intact() {
    return in_.ok() || invalid("the data is truncated or malformed at byte " + std::to_string(in_.position()));
  }

  bool is_within_limits() {
    if (!work_.spend())
      return exceeded("the record has more than " + std::to_string(limits::record_values) + " values");
    if (out_.size() + skipped_bytes_ > limits::record_bytes)
      return exceeded("the record has more than " + std::to_string(limits::record_bytes) + " bytes as JSON");
    return true;
  }

  bool decode(const node& reader, const node& writer, std::size_t depth) {
    if (writer.type == kind::choice) {
      auto index = read_index(writer.branches.size(), writer);
      if (!index)
        return false;
      const auto& branch = *writer.branches[*index];
      return &reader == &writer ? decode_branch(reader, branch, branch, depth) : decode(reader, branch, depth);
    }
    if (!is_within_limits())
      return false;
    if (reader.type == kind::choice) {
      const auto* branch = branch_for(reader, writer);
      return branch ? decode_branch(reader, *branch, writer, depth) : unreadable(reader, writer);
    }
    if (&reader != &writer && (!corresponds(reader, writer, work_) || reader.size != writer.size))
      return unreadable(reader, writer);
    if (writer.type != kind::record && !writer.element)
      return decode_scalar(reader, writer) && is_intact();
    if (depth >= limits::depth)
      return exceeded("the record is nested more than " + std::to_string(limits::depth) + " levels deep");
    return writer.element ? decode_items(reader, writer, depth + 1) : decode_fields(reader, writer, depth + 1);
  }

  bool unreadable(const node& reader, const node& writer) {
    return is_within_limits()
           && invalid("the reader's " + describe(reader) + " cannot read the writer's " + describe(writer));
  }

  std::optional<std::size_t> read_index(std::size_t count, const node& type) {
    auto index = in_.varlong();
    if (!is_intact())
      return std::nullopt;
    if (index >= 0 && static_cast<std::size_t>(index) < count)
      return static_cast<std::size_t>(index);
    invalid("the index " + std::to_string(index) + " is out of range for " + describe(type));
    return std::nullopt;
  }

  const node* branch_for(const node& reader, const node& writer) {
    auto [known, is_new] = branches_.try_emplace({&reader, &writer});
    if (!is_new)
      return known->second;
    auto candidates = corresponding_branches(reader, writer, work_);
    if (candidates.size() > 1 && writer.is_named() && candidates[0]->full_name != writer.full_name)
      for (const auto* candidate : candidates)
        if (resolution_problems(*candidate, writer, work_).empty())
          return known->second = candidate;
    return known->second = candidates.empty() ? nullptr : candidates[0];
  }

  bool decode_branch(const node& choice, const node& reader, const node& writer, std::size_t depth) {
    auto is_object = reader.type == kind::record || reader.type == kind::map;
    if (style_ == json_style::exact ? reader.type == kind::null : !(is_object && choice.has_several_objects))
      return decode(reader, writer, depth);
    out_ += '{';
    print_key(reader.label());
    if (!decode(reader, writer, depth + 1))
      return false;
    out_ += '}';
    return true;
  }

  /// A value never ends in a bracket that opens, so the last character tells whether this is the first.
  void print_separator() {
    if (out_.back() != '{' && out_.back() != '[')
      out_ += ',';
  }

  bool print_key(std::string_view key) {
    print_separator();
    auto is_text = json::print_string(out_, key);
    out_ += ':';
    return is_text;
  }

  bool decode_scalar(const node& reader, const node& writer) {
    switch (writer.type) {
    case kind::boolean: {
      auto byte = in_.number<std::uint8_t>();
      out_ += byte ? "true" : "false";
      return byte <= 1 || invalid("the byte " + std::to_string(byte) + " is not a boolean");
    }
    case kind::int32:
    case kind::int64:
      return decode_integer(reader, writer);
    case kind::float32:
      print_number(reader, load_little_endian<float>(in_.take(sizeof(float))));
      return true;
    case kind::float64:
      print_number(reader, load_little_endian<double>(in_.take(sizeof(double))));
      return true;
    case kind::enumeration:
      return decode_symbol(reader, writer);
    case kind::null:
      out_ += "null";
      return true;
    default:
      return decode_bytes(reader, writer);
    }
  }

  template <class Number>
  void print_number(const node& reader, Number number) {
    if (reader.type == kind::float32)
      json::print_real(out_, static_cast<float>(number));
    else
      json::print_real(out_, static_cast<double>(number));
  }

  bool decode_integer(const node& reader, const node& writer) {
    auto integer = in_.varlong();
    if (writer.type == kind::int32 && !std::in_range<std::int32_t>(integer))
      return is_intact() && invalid(std::to_string(integer) + " is out of range for an int");
    const auto& meaning = meaning_of(reader, writer);
    auto text = style_ == json_style::plain && is_temporal(meaning) ? temporal_text(meaning, integer) : std::nullopt;
    if (text)
      json::print_string(out_, *text);
    else if (reader.type >= kind::float32)
      print_number(reader, integer);
    else
      out_ += std::to_string(integer);
    return true;
  }

  bool decode_symbol(const node& reader, const node& writer) {
    auto index = read_index(writer.symbols.size(), writer);
    if (!index)
      return false;
    const auto& symbol = writer.symbols[*index];
    if (&reader == &writer || reader.find_symbol(symbol))
      return json::print_string(out_, symbol);
    skipped_bytes_ += symbol.size();
    if (reader.default_symbol)
      return json::print_string(out_, *reader.default_symbol);
    return invalid("the reader's " + describe(reader) + " has no default and lacks " + in_quotes(symbol));
  }

  std::string_view read_sized() { return in_.take(bare_size_ ? *bare_size_ : static_cast<std::size_t>(in_.varlong())); }

  bool decode_bytes(const node& reader, const node& writer) {
    auto data = writer.type == kind::fixed ? in_.take(writer.size) : read_sized();
    if (!is_intact())
      return false;
    if (reader.type == kind::string)
      return json::print_string(out_, data) || invalid("the string is not UTF-8");
    const auto& meaning = meaning_of(reader, writer);
    if (is_decimal(meaning)) {
      work_.spend_on_bytes(data.size() * std::min(data.size(), limits::decimal_digits));
      auto text = decimal_text(meaning, data);
      return text ? json::print_string(out_, *text) : invalid("the decimal is malformed or too long");
    }
    if (meaning.logical == logical_type::uuid)
      json::print_string(out_, guid_text(data));
    else if (meaning.logical == logical_type::duration)
      print_duration(out_, data);
    else
      print_bytes(out_, data);
    return true;
  }

  bool decode_item(const node& reader, const node& writer, std::size_t index, std::size_t depth) {
    if (writer.type == kind::array) {
      print_separator();
      return decode(*reader.element, *writer.element, depth) || failure_.in_item(index);
    }
    auto key = read_sized();
    if (!is_intact() || !(print_key(key) || invalid("a key is not UTF-8")))
      return false;
    return decode(*reader.element, *writer.element, depth) || failure_.in_field(key);
  }

  bool decode_items(const node& reader, const node& writer, std::size_t depth) {
    constexpr auto most = static_cast<std::int64_t>(limits::record_values);
    out_ += writer.type == kind::array ? '[' : '{';
    std::size_t index = 0;
    while (auto count = in_.varlong()) {
      if (count < -most || count > most)
        return is_intact() && exceeded("a block claims more than " + std::to_string(most) + " items");
      if (count < 0)
        in_.varlong(); // the block's size in bytes
      for (count = std::abs(count); count > 0; --count)
        if (!decode_item(reader, writer, index++, depth))
          return false;
    }
    out_ += writer.type == kind::array ? ']' : '}';
    return is_intact();
  }

  bool make_plan(const node& reader, const node& writer, record_plan& plan) {
    plan.targets.resize(writer.fields.size());
    for (const auto& member : reader.fields) {
      if (auto sources = source_fields(member, writer, work_); !sources.empty()) {
        plan.targets[sources[0]].push_back(&member);
        continue;
      }
      if (!member.default_value)
        return invalid("the reader's field has no default, and the writer lacks it") || failure_.in_field(member.name);
      auto data = encode_default(member, work_, failure_);
      if (!data)
        return failure_.in_field(member.name);
      plan.defaults.emplace_back(&member, std::move(*data));
    }
    return true;
  }

  bool decode_field(const field& target, const node& writer, std::size_t depth) {
    print_key(target.name);
    return decode(*target.type, writer, depth) || failure_.in_field(target.name);
  }

  bool skip_field(const field& member, std::size_t depth) {
    auto size = out_.size();
    if (!decode_field(member, *member.type, depth))
      return false;
    skipped_bytes_ += out_.size() - size;
    out_.resize(size);
    return true;
  }

  bool resolve_fields(const node& reader, const node& writer, std::size_t depth) {
    auto [entry, is_new] = plans_.try_emplace({&reader, &writer});
    auto& plan = entry->second;
    if (is_new && !make_plan(reader, writer, plan))
      return false;
    for (std::size_t i = 0; i < writer.fields.size(); ++i) {
      if (plan.targets[i].empty() && !skip_field(writer.fields[i], depth))
        return false;
      auto start = in_;
      for (const auto* target : plan.targets[i]) {
        in_ = start;
        if (!decode_field(*target, *writer.fields[i].type, depth))
          return false;
      }
    }
    auto end = in_;
    for (const auto& [member, data] : plan.defaults) {
      in_ = read_cursor{data};
      if (!decode_field(*member, *member->type, depth))
        return false;
    }
    in_ = end;
    return true;
  }

  bool decode_fields(const node& reader, const node& writer, std::size_t depth) {
    out_ += '{';
    auto decode_own = [&](const field& member) { return decode_field(member, *member.type, depth); };
    if (&reader == &writer ? !std::ranges::all_of(writer.fields, decode_own) : !resolve_fields(reader, writer, depth))
      return false;
    out_ += '}';
    return true;
  }

  read_cursor in_;
  json_style style_;
  budget work_;
  fault failure_;
  std::string out_;
  std::size_t skipped_bytes_ = 0;
  std::optional<std::size_t> bare_size_;
  std::map<type_pair, record_plan> plans_;
  std::map<type_pair, const node*> branches_;
};

} // namespace

result<std::string> decode_record(const node& reader, const node& writer, std::string_view payload, json_style style) {
  if (payload.size() > limits::record_bytes)
    return fail(errc::too_large, "the record has " + std::to_string(payload.size()) + " bytes; the limit is "
                                     + std::to_string(limits::record_bytes));
  return value_decoder{payload, style}.run(reader, writer);
}

} // namespace troupe::schema::avro
