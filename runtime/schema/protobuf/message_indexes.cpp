#include "runtime/schema/protobuf/message_indexes.hpp"

#include "runtime/base/cursor.hpp"
#include "runtime/schema/fault.hpp"

#include <google/protobuf/descriptor.pb.h>

namespace troupe::schema::protobuf {

namespace {

namespace pb = google::protobuf;

const pb::Descriptor* nested_message(const pb::Descriptor& outer, int index) {
  if (index < 0 || index >= outer.nested_type_count())
    return nullptr;
  if (!outer.nested_type(index)->options().map_entry())
    return outer.nested_type(index);
  // No record is a map entry, so this writer has counted only the messages that the text declares.
  for (int i = 0; i < outer.nested_type_count(); ++i)
    if (!outer.nested_type(i)->options().map_entry() && index-- == 0)
      return outer.nested_type(i);
  return nullptr;
}

} // namespace

result<indexed_message> read_indexes(const pb::FileDescriptor& file, std::string_view payload) {
  read_cursor in{payload};
  const auto count = in.varint();
  auto index = count > 0 ? in.varint() : 0;
  const auto* type = index >= 0 && index < file.message_type_count() ? file.message_type(index) : nullptr;
  const pb::Descriptor* outer = nullptr;
  for (auto level = 1; level < count && type && in.ok(); ++level) {
    outer = type;
    index = in.varint();
    type = nested_message(*outer, index);
  }
  if (!in.ok() || count < 0)
    return fail(errc::invalid_record, "the message indexes after the schema id are truncated or malformed");
  if (!type)
    return fail(errc::invalid_record,
                (outer ? outer->full_name() : "the schema") + " has no message with index " + std::to_string(index));
  return indexed_message{type, payload.substr(in.position())};
}

std::string indexes_of(const pb::Descriptor& type) {
  std::vector<int> indexes;
  for (const auto* at = &type; at; at = at->containing_type())
    indexes.insert(indexes.begin(), at->index());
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
