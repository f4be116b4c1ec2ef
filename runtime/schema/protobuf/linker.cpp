#include "runtime/schema/protobuf/linker.hpp"

#include "runtime/schema/fault.hpp"
#include "runtime/schema/limits.hpp"
#include "runtime/schema/protobuf/built_in_files.hpp"
#include "runtime/schema/protobuf/leniency.hpp"
#include "runtime/schema/protobuf/protobuf_schema.hpp"

#include <optional>
#include <set>

namespace troupe::schema::protobuf {

namespace {

/// It is part of some of libprotobuf's messages, and no import has it.
constexpr const char* own_file_name = "this schema";

class first_link_error final : public pb::DescriptorPool::ErrorCollector {
public:
  explicit first_link_error(const pb::compiler::SourceLocationTable* places) : places_(places) {}

  void AddError(const std::string&, const std::string& element, const pb::Message* declaration, ErrorLocation part,
                const std::string& why) override {
    if (!message.empty())
      return;
    int line = -1;
    int column = 0;
    if (places_ && !places_->Find(declaration, part, &line, &column))
      places_->Find(declaration, NAME, &line, &column);
    message =
        place_in_text(line, column) + (element == own_file_name ? "" : excerpt(element) + ": ") + library_message(why);
  }

  std::string message;

private:
  const pb::compiler::SourceLocationTable* places_;
};

/// A pool has one file for each path. Where references disagree, the schema's own choice wins, and then the first.
class importer {
public:
  importer(pb::DescriptorPool& pool, const resolved_references& references, bool validates)
      : pool_(pool), references_(references), validates_(validates) {}

  const pb::FileDescriptor* build(pb::FileDescriptorProto& file, first_link_error& failure) {
    std::optional<distinct_field_names> renamed;
    if (validates_)
      has_renamed |= renamed.emplace(file).has_renamed();
    return pool_.BuildFileCollectingErrors(file, &failure);
  }

  bool has_renamed = false; ///< so the pool is good only for validation

  /// `known` is the file that a referenced schema imports under this path.
  result<void> add(const std::string& path, const pb::FileDescriptor* known = nullptr) {
    if (pool_.FindFileByName(path))
      return {};
    auto quoted = "the import " + in_quotes(path);
    if (!open_.insert(path).second)
      return fail(errc::malformed, quoted + " imports itself");
    if (open_.size() > limits::depth || ++files_ > limits::references)
      return fail(errc::too_large, "too many or too deeply nested imports at " + quoted);
    if (auto given = references_.find(path); given != references_.end())
      known = &file_of(*given->second);
    pb::FileDescriptorProto file;
    if (known)
      known->CopyTo(&file);
    else if (const auto* built_in = built_in_file(path))
      file = *built_in;
    else
      return fail(errc::malformed, quoted + " is not built in, and the schema has no reference of that name");
    file.set_name(path);
    for (int i = 0; i < file.dependency_size(); ++i)
      if (auto added = add(file.dependency(i), known ? known->dependency(i) : nullptr); !added)
        return added;
    open_.erase(path);
    first_link_error failure{nullptr};
    if (!build(file, failure))
      return fail(errc::malformed, quoted + ": " + failure.message);
    return {};
  }

private:
  pb::DescriptorPool& pool_;
  const resolved_references& references_;
  bool validates_;
  std::set<std::string> open_;
  std::size_t files_ = 0;
};

/// In .proto text, each group and each map declares its own type next to it. Only a descriptor can differ.
result<void> check_declared_in_place(const pb::FieldDescriptor& field, std::set<const pb::Descriptor*>& taken) {
  if (!field.is_map() && field.type() != pb::FieldDescriptor::TYPE_GROUP)
    return {};
  const auto* type = field.message_type();
  const auto* scope = field.is_extension() ? field.extension_scope() : field.containing_type();
  if (type->file() != field.file() || type->containing_type() != scope || !taken.insert(type).second)
    return fail(errc::malformed, excerpt(field.full_name()) + ": a map or group needs a nested type of its own");
  return {};
}

result<void> check_maps_and_groups(const pb::FileDescriptor& file) {
  std::vector<const pb::FieldDescriptor*> fields;
  std::vector<const pb::Descriptor*> types;
  for (int i = 0; i < file.extension_count(); ++i)
    fields.push_back(file.extension(i));
  for (int i = 0; i < file.message_type_count(); ++i)
    types.push_back(file.message_type(i));
  while (!types.empty()) {
    const auto& type = *types.back();
    types.pop_back();
    for (int i = 0; i < type.nested_type_count(); ++i)
      types.push_back(type.nested_type(i));
    for (int i = 0; i < type.field_count(); ++i)
      fields.push_back(type.field(i));
    for (int i = 0; i < type.extension_count(); ++i)
      fields.push_back(type.extension(i));
  }
  std::set<const pb::Descriptor*> taken;
  for (const auto* field : fields)
    if (auto checked = check_declared_in_place(*field, taken); !checked)
      return checked;
  return {};
}

result<linked_file> link_file(source& read, const resolved_references& references, bool validates) {
  linked_file linked{std::make_unique<pb::DescriptorPool>()};
  if (!validates) // the only way to have libprotobuf 3.21 take field names that differ only in underscores or case
    linked.pool->InternalSetLazilyBuildDependencies();
  importer imports{*linked.pool, references, validates};
  for (const auto& path : read.file.dependency()) {
    if (auto added = imports.add(path); !added) {
      int line = -1;
      int column = 0;
      read.places.FindImport(&read.file, path, &line, &column);
      return fail(added.error().code, place_in_text(line, column) + added.error().detail);
    }
  }
  if (import_confluent_options(read.file, *linked.pool))
    if (auto added = imports.add(*read.file.dependency().rbegin()); !added)
      return fail(std::move(added));
  read.file.set_name(own_file_name);
  first_link_error failure{&read.places};
  drop_undeclared_options(read.file, *linked.pool);
  linked.file = imports.build(read.file, failure);
  if (!linked.file)
    return fail(errc::malformed, failure.message);
  if (auto checked = check_maps_and_groups(*linked.file); !checked)
    return fail(std::move(checked));
  return imports.has_renamed ? link_file(read, references, false) : std::move(linked);
}

} // namespace

result<linked_file> link(source& read, const resolved_references& references) {
  auto linked = link_file(read, references, true);
  if (linked)
    return linked;
  // An import that is missing may only have declared options.
  auto is_missing = [&](const std::string& path) { return !references.contains(path) && !built_in_file(path); };
  if (has_custom_options(read.file) && drop_imports(read.file, is_missing))
    if (auto without = link_file(read, references, true))
      return without;
  return linked;
}

} // namespace troupe::schema::protobuf
