#include "actors/typed_records/generated_schema.hpp"

#include "runtime/base/text.hpp"
#include "runtime/schema/protobuf/built_in_files.hpp"
#include "runtime/schema/protobuf/message_indexes.hpp"
#include "runtime/schema/protobuf/printer.hpp"
#include "runtime/schema/protobuf/protobuf_schema.hpp"
#include "runtime/schema/protobuf/resolution.hpp"

namespace troupe::typed_records {

namespace {

namespace protobuf = schema::protobuf;
using schema_client::reply;

class import_registration {
public:
  import_registration(const schema_client::registry_client& registry, const schema_options& options)
      : registry_(registry), options_(options) {}

  reply<schema_client::schema_source> source_of(const google::protobuf::FileDescriptor& file) {
    schema_client::schema_source source{schema::format::protobuf,
                                        protobuf::print(file, protobuf::declaration_order::as_indexed)};
    for (int i = 0; i < file.dependency_count(); ++i) {
      const auto& imported = *file.dependency(i);
      if (protobuf::built_in_file(imported.name()))
        continue;
      auto version = version_of(imported);
      if (!version)
        return fail(std::move(version));
      source.references.push_back({imported.name(), imported.name(), *version});
    }
    return source;
  }

private:
  reply<std::int32_t> version_of(const google::protobuf::FileDescriptor& file) {
    if (auto found = versions_.find(file.name()); found != versions_.end())
      return found->second;
    return source_of(file).and_then([&](const schema_client::schema_source& source) {
      return id_under(registry_, file.name(), source, options_)
          .and_then([&](std::int32_t) { return registry_.look_up(file.name(), source, normalization_of(options_)); })
          .transform(
              [&](const schema_client::registered_schema& found) { return versions_[file.name()] = found.version; });
    });
  }

  const schema_client::registry_client& registry_;
  const schema_options& options_;
  std::map<std::string, std::int32_t> versions_;
};

} // namespace

reply<std::int32_t> id_under(const schema_client::registry_client& registry, const std::string& subject,
                             const schema_client::schema_source& source, const schema_options& options) {
  // The lookup comes first, because it needs no permission to write the subject.
  auto id = registry.look_up(subject, source, normalization_of(options)).transform([](const auto& found) {
    return found.id;
  });
  const auto registers = !id && id.error().code == errc::not_found && options.writer == writer_schema::register_own;
  if (registers)
    id = registry.register_schema(subject, source, normalization_of(options));
  if (!id && !id.error().is_transient())
    id.error().detail.insert(0, std::string{registers ? "cannot register" : "cannot find"}
                                    + " the codec's schema under subject '" + printable(subject) + "': ");
  return id;
}

reply<schema_client::schema_source> generated_source(const schema_client::registry_client& registry,
                                                     const detail::record_type& type) {
  return import_registration{registry, type.options}.source_of(*message_of(type).file());
}

std::string own_indexes(const detail::record_type& type) { return protobuf::indexes_of(message_of(type)); }

result<std::string> indexes_in(const schema::parsed_schema& other, const detail::record_type& type) {
  auto found = protobuf::find_message(protobuf::file_of(other), message_of(type).full_name());
  if (!found)
    return fail(std::move(found));
  if (auto problems = protobuf::compare(**found, message_of(type)); !problems.empty())
    return fail(errc::policy_violation, problems.front().describe());
  return protobuf::indexes_of(**found);
}

} // namespace troupe::typed_records
