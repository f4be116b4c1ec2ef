#include "runtime/schema/protobuf/message_indexes.hpp"

#include "runtime/base/cursor.hpp"
#include "runtime/schema/fault.hpp"

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/wire_format.h>

namespace troupe::schema::protobuf {

namespace {

namespace pb = google::protobuf;

const pb::Descriptor* nested_message(const pb::Descriptor& outer, int index, const implicit_entries& skipped) {
  auto counting = [&](auto is_counted) -> const pb::Descriptor* {
    for (int i = 0, position = 0; i < outer.nested_type_count(); ++i)
      if (is_counted(outer.nested_type(i)) && position++ == index)
        return outer.nested_type(i);
    return nullptr;
  };
  auto is_record = [](const pb::Descriptor* type) { return !type->options().map_entry(); };
  const auto* found = counting([&](const pb::Descriptor* type) { return !skipped.contains(type); });
  // No record is a map entry, so a writer that names one has not counted them.
  return !found || is_record(found) ? found : counting(is_record);
}

/// Whether the message declares each field of the data, with that wire type.
bool declares_all(const pb::Descriptor& type, std::string_view data) {
  using wire = pb::internal::WireFormatLite;
  pb::io::ArrayInputStream bytes{data.data(), static_cast<int>(data.size())};
  pb::io::CodedInputStream in{&bytes};
  while (const auto tag = in.ReadTag()) {
    const auto* field = type.FindFieldByNumber(wire::GetTagFieldNumber(tag));
    const auto sent = wire::GetTagWireType(tag);
    const auto is_declared = field ? sent == pb::internal::WireFormat::WireTypeForFieldType(field->type())
                                         || (field->is_packable() && sent == wire::WIRETYPE_LENGTH_DELIMITED)
                                   : type.IsExtensionNumber(wire::GetTagFieldNumber(tag));
    if (!is_declared || !wire::SkipField(&in, tag))
      return false;
  }
  return true;
}

result<indexed_message> follow_indexes(const pb::FileDescriptor& file, std::string_view payload,
                                       const implicit_entries& skipped) {
  read_cursor in{payload};
  const auto count = in.varint();
  auto index = count > 0 ? in.varint() : 0;
  const auto* type = index >= 0 && index < file.message_type_count() ? file.message_type(index) : nullptr;
  const pb::Descriptor* outer = nullptr;
  for (auto level = 1; level < count && type && in.ok(); ++level) {
    outer = type;
    index = in.varint();
    type = nested_message(*outer, index, skipped);
  }
  if (!in.ok() || count < 0)
    return fail(errc::invalid_record, "the message indexes after the schema id are truncated or malformed");
  if (!type)
    return fail(errc::invalid_record,
                (outer ? outer->full_name() : "the schema") + " has no message with index " + std::to_string(index));
  return indexed_message{type, payload.substr(in.position())};
}

} // namespace

result<indexed_message> read_indexes(const pb::FileDescriptor& file, std::string_view payload,
                                     const implicit_entries& implicit) {
  auto counted = follow_indexes(file, payload, {});
  auto declared = implicit.empty() ? counted : follow_indexes(file, payload, implicit);
  if (!counted)
    return declared;
  if (!declared || declared->type == counted->type)
    return counted;
  if (auto fits = declares_all(*counted->type, counted->data); fits != declares_all(*declared->type, declared->data))
    return fits ? counted : declared;
  counted->alternative = declared->type;
  return counted;
}

std::string indexes_of(const pb::Descriptor& type, const implicit_entries& skipped) {
  std::vector<int> indexes;
  for (const auto* at = &type; at; at = at->containing_type()) {
    indexes.insert(indexes.begin(), at->index());
    for (int i = 0; at->containing_type() && i < at->index(); ++i)
      indexes.front() -= skipped.contains(at->containing_type()->nested_type(i));
  }
  if (indexes == std::vector{0})
    indexes.clear();
  std::vector<char> data;
  write_cursor out{data};
  out.varint(static_cast<std::int32_t>(indexes.size()));
  for (auto index : indexes)
    out.varint(index);
  return {data.begin(), data.end()};
}

result<const pb::Descriptor*> find_message(const pb::FileDescriptor& file, std::string_view name) {
  constexpr int listed_max = 10;
  if (file.message_type_count() == 0)
    return fail(errc::invalid_record, "the schema declares no message");
  if (name.empty())
    return file.message_type(0);
  const std::string given{name.substr(name.starts_with('.') ? 1 : 0)};
  for (const auto& full_name : {given, file.package() + "." + given}) {
    const auto* type = file.pool()->FindMessageTypeByName(full_name);
    if (type && type->file() == &file && !type->options().map_entry())
      return type;
  }
  std::string known;
  for (int i = 0; i < std::min(file.message_type_count(), listed_max); ++i)
    known += (i == 0 ? "" : ", ") + file.message_type(i)->full_name();
  return fail(errc::invalid_record, "the schema has no message " + in_quotes(name) + "; it has " + known
                                        + (file.message_type_count() > listed_max ? ", ..." : ""));
}

} // namespace troupe::schema::protobuf
