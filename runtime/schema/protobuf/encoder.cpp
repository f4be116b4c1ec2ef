#include "runtime/schema/protobuf/encoder.hpp"

#include "runtime/base/near_word.hpp"
#include "runtime/schema/fault.hpp"
#include "runtime/schema/limits.hpp"
#include "runtime/schema/protobuf/scalars.hpp"
#include "runtime/schema/protobuf/well_known.hpp"

#include <map>

#include <google/protobuf/wire_format.h>

namespace troupe::schema::protobuf {

namespace {

namespace pb = google::protobuf;
using wire_format = pb::internal::WireFormatLite;

void append_field(std::string& out, int number, wire_format::WireType type, std::string_view data) {
  append_varint(out, wire_format::MakeTag(number, type));
  if (type == wire_format::WIRETYPE_LENGTH_DELIMITED)
    append_varint(out, data.size());
  out += data;
  if (type == wire_format::WIRETYPE_START_GROUP)
    append_varint(out, wire_format::MakeTag(number, wire_format::WIRETYPE_END_GROUP));
}

void append_field(std::string& out, const pb::FieldDescriptor& field, std::string_view data) {
  append_field(out, field.number(), pb::internal::WireFormat::WireTypeForFieldType(field.type()), data);
}

bool is_zero(const pb::FieldDescriptor& field, std::string_view data) {
  return field.cpp_type() == pb::FieldDescriptor::CPPTYPE_STRING
             ? data.empty()
             : data.find_first_not_of('\0') == std::string_view::npos;
}

bool takes_null(const pb::FieldDescriptor& field) {
  const auto* type = field.message_type();
  return !field.is_repeated()
         && (type ? type->well_known_type() == pb::Descriptor::WELLKNOWNTYPE_VALUE : is_null_value(field.enum_type()));
}

/// The field of google.protobuf.Value for a kind of JSON value.
const char* value_field_name(json::kind kind) {
  constexpr std::array names{"null_value", "bool_value", "number_value", "string_value", "list_value", "struct_value"};
  return names.at(static_cast<std::size_t>(kind));
}

const char* text_expectation(const pb::Descriptor& type) {
  switch (type.well_known_type()) {
  case pb::Descriptor::WELLKNOWNTYPE_TIMESTAMP:
    return R"(a timestamp such as "2024-01-31T23:59:00Z")";
  case pb::Descriptor::WELLKNOWNTYPE_DURATION:
    return R"(a duration such as "1.5s")";
  case pb::Descriptor::WELLKNOWNTYPE_FIELDMASK:
    return R"(a field mask such as "id,shipTo.city")";
  default:
    return "an object";
  }
}

class message_encoder {
public:
  explicit message_encoder(const pb::DescriptorPool& pool) : pool_(pool) {}

  result<std::string> run(const pb::Descriptor& type, const json::value& source) {
    std::string out;
    if (!encode(type, source, out) || !is_within_limit(out))
      return failure_.report(type.full_name());
    return out;
  }

private:
  struct message_plan {
    std::map<std::string, const pb::FieldDescriptor*, std::less<>> by_json_name;
    std::vector<const pb::FieldDescriptor*> required;
  };
  using given_fields = std::map<int, std::pair<const pb::FieldDescriptor*, const json::value*>>;

  bool invalid(std::string message) { return failure_.set(errc::invalid_record, std::move(message)); }
  bool mismatch(const std::string& expected, const json::value& source) {
    return invalid("expected " + expected + ", found " + json::describe(source));
  }
  bool is_within_limit(const std::string& out) {
    return out.size() <= limits::record_bytes
           || failure_.set(errc::too_large,
                           "the record has more than " + std::to_string(limits::record_bytes) + " bytes");
  }

  const message_plan& plan_of(const pb::Descriptor& type) {
    auto [found, is_new] = plans_.try_emplace(&type);
    for (int i = 0; is_new && i < type.field_count(); ++i) {
      found->second.by_json_name.emplace(type.field(i)->json_name(), type.field(i));
      if (type.field(i)->is_required())
        found->second.required.push_back(type.field(i));
    }
    return found->second;
  }

  const pb::FieldDescriptor* find_field(const pb::Descriptor& type, const std::string& key) {
    if (const auto* field = type.FindFieldByName(key))
      return field;
    const auto& names = plan_of(type).by_json_name;
    if (auto found = names.find(key); found != names.end())
      return found->second;
    const auto* extension =
        key.starts_with('[') && key.ends_with(']') ? pool_.FindExtensionByName(key.substr(1, key.size() - 2)) : nullptr;
    return extension && extension->containing_type() == &type ? extension : nullptr;
  }

  bool unknown_field(const pb::Descriptor& type, const std::string& key) {
    std::vector<std::string_view> names;
    names.reserve(static_cast<std::size_t>(type.field_count()));
    for (int i = 0; i < type.field_count(); ++i)
      names.emplace_back(type.field(i)->name());
    auto near = near_word(excerpt(key), names);
    return invalid(type.full_name() + " has no field " + in_quotes(key)
                   + (near.empty() ? "" : "; did you mean " + in_quotes(near) + "?"));
  }

  /// `type_key` is the member that an enclosing Any has read.
  bool collect(const pb::Descriptor& type, const json::value& source, const json::value* type_key,
               given_fields& given) {
    std::map<const pb::OneofDescriptor*, const pb::FieldDescriptor*> chosen;
    for (const auto& member : source.items) {
      if (&member == type_key)
        continue;
      const auto* field = find_field(type, member.key);
      if (!field)
        return unknown_field(type, member.key);
      if (member.is(json::kind::null) && !takes_null(*field))
        continue;
      if (!given.try_emplace(field->number(), field, &member).second)
        return invalid("the field " + field->name() + " is given under both of its names");
      if (const auto* oneof = field->real_containing_oneof(); oneof && !chosen.emplace(oneof, field).second)
        return invalid("only one of " + chosen[oneof]->name() + " and " + field->name() + " can be set");
    }
    for (const auto* field : plan_of(type).required)
      if (!given.contains(field->number()))
        return invalid("the required field is missing") || failure_.in_field(field->name());
    return true;
  }

  bool encode_members(const pb::Descriptor& type, const json::value& source, const json::value* type_key,
                      std::string& out) {
    given_fields given;
    if (!collect(type, source, type_key, given))
      return false;
    for (const auto& [number, one] : given)
      if (!encode_field(*one.first, *one.second, out))
        return failure_.in_field(one.second->key);
    return true;
  }

  /// Its depth is bounded by that of the JSON document.
  bool encode(const pb::Descriptor& declared, const json::value& source, std::string& out) {
    const auto& type = trusted_definition(declared);
    const auto kind = type.well_known_type();
    if (kind == pb::Descriptor::WELLKNOWNTYPE_VALUE)
      return encode_field(*type.FindFieldByName(value_field_name(source.type)), source, out);
    if (is_wrapper(type) || kind == pb::Descriptor::WELLKNOWNTYPE_STRUCT
        || kind == pb::Descriptor::WELLKNOWNTYPE_LISTVALUE)
      return encode_field(*type.field(0), source, out);
    if (auto data = source.is(json::kind::string) ? well_known_data(type, source.text) : std::nullopt) {
      out += *data;
      return true;
    }
    if (!source.is(json::kind::object))
      return mismatch(text_expectation(type), source);
    if (kind == pb::Descriptor::WELLKNOWNTYPE_ANY)
      return source.items.empty() || encode_any(type, source, out);
    return encode_members(type, source, nullptr, out);
  }

  bool encode_any(const pb::Descriptor& any, const json::value& source, std::string& out) {
    const auto* url = source.find_string("@type");
    if (!url)
      return invalid(R"(an Any needs a member "@type")");
    std::string content;
    const auto* type = type_of_url(pool_, *url);
    const auto* raw = source.find(any_bytes_key);
    if (auto data = raw && source.items.size() == 2 ? from_base64(*raw) : std::nullopt) {
      content = std::move(*data);
    } else if (!type) {
      if (source.items.size() > 1)
        return invalid("the schema does not import the type of " + in_quotes(*url) + ": give its base64 data as "
                       + in_quotes(any_bytes_key));
    } else if (is_well_known(*type)) {
      const auto* value = source.find("value");
      if (!value || source.items.size() != 2)
        return invalid("an Any of " + type->full_name() + R"( has the members "@type" and "value")");
      if (!encode(*type, *value, content))
        return failure_.in_field("value");
    } else if (!encode_members(*type, source, source.find("@type"), content)) {
      return false;
    }
    append_field(out, *any.field(0), *url);
    if (!content.empty())
      append_field(out, *any.field(1), content);
    return true;
  }

  /// Without tag and length.
  bool encode_value(const pb::FieldDescriptor& field, const json::value& source, std::string& out) {
    if (field.message_type())
      return encode(*field.message_type(), source, out);
    auto data = scalar_data(field, source);
    if (!data)
      return mismatch(scalar_expectation(field), source);
    out += *data;
    return true;
  }

  bool encode_tagged(const pb::FieldDescriptor& field, const json::value& source, bool keeps_zero, std::string& out) {
    std::string data;
    if (!encode_value(field, source, data))
      return false;
    if (keeps_zero || !is_zero(field, data))
      append_field(out, field, data);
    return is_within_limit(out);
  }

  bool encode_field(const pb::FieldDescriptor& field, const json::value& source, std::string& out) {
    if (field.is_map())
      return source.is(json::kind::object) ? encode_map(field, source, out) : mismatch("an object", source);
    if (!field.is_repeated())
      return encode_tagged(field, source, field.has_presence(), out);
    if (!source.is(json::kind::array))
      return mismatch("an array", source);
    std::string packed;
    for (std::size_t i = 0; i < source.items.size(); ++i) {
      const auto& item = source.items[i];
      if (!(field.is_packed() ? encode_value(field, item, packed) : encode_tagged(field, item, true, out)))
        return failure_.in_item(i);
    }
    if (!packed.empty())
      append_field(out, field.number(), wire_format::WIRETYPE_LENGTH_DELIMITED, packed);
    return true;
  }

  bool encode_map(const pb::FieldDescriptor& field, const json::value& source, std::string& out) {
    const auto& key_field = *field.message_type()->map_key();
    for (const auto& member : source.items) {
      auto is_bool =
          key_field.type() == pb::FieldDescriptor::TYPE_BOOL && (member.key == "true" || member.key == "false");
      json::value key;
      key.type = is_bool ? json::kind::boolean : json::kind::string;
      key.text = member.key;
      std::string entry;
      if (!encode_tagged(key_field, key, true, entry)
          || !encode_tagged(*field.message_type()->map_value(), member, true, entry))
        return failure_.in_field(member.key);
      append_field(out, field, entry);
    }
    return true;
  }

  const pb::DescriptorPool& pool_;
  std::map<const pb::Descriptor*, message_plan> plans_;
  fault failure_;
};

} // namespace

result<std::string> encode_message(const pb::Descriptor& type, std::string_view json_text) {
  return json::parse(json_text, json::input::record).and_then([&](const json::value& source) {
    return message_encoder{*type.file()->pool()}.run(type, source);
  });
}

} // namespace troupe::schema::protobuf
