#include "runtime/schema/protobuf/resolution.hpp"

#include "runtime/schema/limits.hpp"

#include <deque>
#include <set>

#include <google/protobuf/descriptor.pb.h>

namespace troupe::schema::protobuf {

namespace {

namespace pb = google::protobuf;

/// Types with the same result read each other's values.
pb::FieldDescriptor::Type family_of(const pb::FieldDescriptor& field) {
  using enum pb::FieldDescriptor::Type;
  switch (field.type()) {
  case TYPE_INT32:
  case TYPE_UINT32:
  case TYPE_UINT64:
  case TYPE_BOOL:
  case TYPE_ENUM:
    return TYPE_INT64;
  case TYPE_SINT32:
    return TYPE_SINT64;
  case TYPE_SFIXED32:
    return TYPE_FIXED32;
  case TYPE_SFIXED64:
    return TYPE_FIXED64;
  case TYPE_STRING:
    return TYPE_BYTES;
  default:
    return field.type();
  }
}

std::string type_label(const pb::FieldDescriptor& field) {
  if (field.is_map())
    return "a map";
  if (field.message_type())
    return (field.type() == pb::FieldDescriptor::TYPE_GROUP ? "group " : "") + field.message_type()->full_name();
  return field.enum_type() ? field.enum_type()->full_name() : field.type_name();
}

/// Records do not name the types of their fields, so such a type may move to another package.
std::string name_in_package(const pb::Descriptor& type) {
  const auto& package = type.file()->package();
  return type.full_name().substr(package.empty() ? 0 : package.size() + 1);
}

std::string number_label(const pb::FieldDescriptor& field) { return "field " + std::to_string(field.number()); }

class comparison {
public:
  std::vector<incompatibility> run(const pb::FileDescriptor& reader, const pb::FileDescriptor& writer) {
    if (reader.package() != writer.package())
      return {
          {"PACKAGE_CHANGED", "",
           "the package is \"" + reader.package() + "\" in the reader and \"" + writer.package() + "\" in the writer"}};
    for (int i = 0; i < writer.message_type_count(); ++i)
      match(*reader.pool(), *writer.message_type(i));
    return finish();
  }

  std::vector<incompatibility> run(const pb::Descriptor& reader, const pb::Descriptor& writer) {
    enqueue(&reader, &writer);
    return finish();
  }

private:
  std::vector<incompatibility> finish() {
    // A queue, because messages can refer to each other in a chain of any length.
    for (; !waiting_.empty(); waiting_.pop_front()) {
      auto [read, written] = waiting_.front();
      compare_fields(*read, *written);
      for (int i = 0; i < read->real_oneof_decl_count(); ++i)
        compare_oneof(*read->oneof_decl(i), *written);
    }
    return std::move(problems_);
  }

  void report(const char* kind, const std::string& path, const std::string& message) {
    if (problems_.size() < limits::incompatibilities)
      problems_.push_back({kind, path, message});
  }

  void enqueue(const pb::Descriptor* read, const pb::Descriptor* written) {
    if (seen_.emplace(read, written).second)
      waiting_.emplace_back(read, written);
  }

  void match(const pb::DescriptorPool& reader, const pb::Descriptor& written) {
    if (written.options().map_entry())
      return; // it is named after its field, which may be renamed
    const auto* read = reader.FindMessageTypeByName(written.full_name());
    if (!read)
      return report("MESSAGE_REMOVED", written.full_name(), "the reader lacks this message of the writer");
    enqueue(read, &written);
    for (int i = 0; i < written.nested_type_count(); ++i)
      match(reader, *written.nested_type(i));
  }

  void compare_fields(const pb::Descriptor& read, const pb::Descriptor& written) {
    for (int i = 0; i < read.field_count(); ++i) {
      const auto& field = *read.field(i);
      const auto* earlier = written.FindFieldByNumber(field.number());
      if (field.is_required() && !(earlier && earlier->is_required()))
        report("REQUIRED_FIELD_ADDED", field.full_name(),
               "the reader requires " + number_label(field) + ", which the writer does not");
      if (earlier)
        compare_types(field, *earlier, field.full_name());
    }
    for (int i = 0; i < written.field_count(); ++i)
      if (const auto& field = *written.field(i); field.is_required() && !read.FindFieldByNumber(field.number()))
        report("REQUIRED_FIELD_REMOVED", field.full_name(),
               "the reader lacks the writer's required " + number_label(field));
  }

  void compare_types(const pb::FieldDescriptor& read, const pb::FieldDescriptor& written, const std::string& path) {
    auto report_change = [&](const char* kind) {
      report(kind, path,
             "the type is " + type_label(read) + " in the reader and " + type_label(written) + " in the writer");
    };
    if (read.is_map() && written.is_map()) {
      compare_types(*read.message_type()->map_key(), *written.message_type()->map_key(), path + ".key");
      compare_types(*read.message_type()->map_value(), *written.message_type()->map_value(), path + ".value");
    } else if (!read.message_type() && !written.message_type()) {
      if (family_of(read) != family_of(written))
        report_change("FIELD_SCALAR_KIND_CHANGED");
      else if (read.is_repeated() != written.is_repeated() && family_of(read) != pb::FieldDescriptor::TYPE_BYTES)
        report("FIELD_NUMERIC_LABEL_CHANGED", path,
               std::string{"numbers are repeated only in the "} + (read.is_repeated() ? "reader" : "writer"));
    } else if (read.type() != written.type() || read.is_map() != written.is_map()) {
      report_change("FIELD_KIND_CHANGED");
    } else if (name_in_package(*read.message_type()) != name_in_package(*written.message_type())) {
      report_change("FIELD_NAMED_TYPE_CHANGED");
    } else {
      enqueue(read.message_type(), written.message_type());
    }
  }

  void compare_oneof(const pb::OneofDescriptor& read, const pb::Descriptor& written) {
    const auto* earlier = written.FindOneofByName(read.name());
    if (earlier && earlier->is_synthetic())
      earlier = nullptr;
    for (int i = 0; earlier && i < earlier->field_count(); ++i) {
      const auto* field = read.containing_type()->FindFieldByNumber(earlier->field(i)->number());
      if (!field || field->containing_oneof() != &read)
        report("ONEOF_FIELD_REMOVED", earlier->field(i)->full_name(),
               "the reader's oneof " + read.name() + " lacks the writer's " + number_label(*earlier->field(i)));
    }
    // The writer can set one field of each origin at the same time, and the reader would keep only the last.
    std::set<const void*> origins;
    for (int i = 0; i < read.field_count(); ++i) {
      const auto* field = written.FindFieldByNumber(read.field(i)->number());
      const auto* oneof = field ? field->real_containing_oneof() : nullptr;
      if (field && earlier && oneof != earlier)
        report("FIELD_MOVED_TO_EXISTING_ONEOF", read.field(i)->full_name(),
               number_label(*field) + " is in the oneof " + read.name() + " only in the reader");
      else if (field)
        origins.insert(oneof ? static_cast<const void*>(oneof) : field);
    }
    if (origins.size() > 1)
      report("MULTIPLE_FIELDS_MOVED_TO_ONEOF", read.full_name(),
             "the writer can set several fields of the reader's oneof at once");
  }

  using message_pair = std::pair<const pb::Descriptor*, const pb::Descriptor*>;

  std::deque<message_pair> waiting_;
  std::set<message_pair> seen_;
  std::vector<incompatibility> problems_;
};

} // namespace

std::vector<incompatibility> compare(const pb::FileDescriptor& reader, const pb::FileDescriptor& writer) {
  return comparison{}.run(reader, writer);
}

std::vector<incompatibility> compare(const pb::Descriptor& reader, const pb::Descriptor& writer) {
  return comparison{}.run(reader, writer);
}

} // namespace troupe::schema::protobuf
