#include "runtime/schema/protobuf/leniency.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/schema/protobuf/option_text.hpp"

#include <algorithm>
#include <set>

namespace troupe::schema::protobuf {

namespace {

constexpr const char* confluent_options_path = "confluent/meta.proto";

/// "acme.rules" for `(.acme.rules).least`; empty for a built-in option.
std::string custom_name(const pb::UninterpretedOption& option) {
  if (option.name_size() == 0 || !option.name(0).is_extension())
    return {};
  const auto& name = option.name(0).name_part();
  return name.substr(name.starts_with('.') ? 1 : 0);
}

bool has_option(pb::FileDescriptorProto& file, const std::function<bool(const std::string&)>& matches) {
  auto found = false;
  drop_options(file, [&](const pb::UninterpretedOption& option) {
    found = found || matches(custom_name(option));
    return false;
  });
  return found;
}

void add_extension_names(const auto& scope, const auto& messages, std::set<std::string>& names) {
  for (const auto& extension : scope.extension())
    names.insert(extension.name());
  for (const auto& nested : messages)
    add_extension_names(nested, nested.nested_type(), names);
}

void add_imported_names(const pb::FileDescriptor* imported, std::set<const pb::FileDescriptor*>& seen,
                        std::set<std::string>& names) {
  if (!imported || !seen.insert(imported).second)
    return;
  pb::FileDescriptorProto file;
  imported->CopyTo(&file);
  add_extension_names(file, file.message_type(), names);
  for (int i = 0; i < imported->public_dependency_count(); ++i)
    add_imported_names(imported->public_dependency(i), seen, names);
}

} // namespace

bool has_custom_options(pb::FileDescriptorProto& file) {
  return has_option(file, [](const std::string& name) { return !name.empty(); });
}

bool import_confluent_options(pb::FileDescriptorProto& file, const pb::DescriptorPool& pool) {
  auto is_confluents = [](const std::string& name) {
    return name.starts_with("confluent.") && name.ends_with("_meta");
  };
  const auto* known = pool.FindMessageTypeByName("confluent.Meta");
  if (file.package() == "confluent" || (known && known->file()->name() != confluent_options_path)
      || std::ranges::count(file.dependency(), confluent_options_path) > 0 || !has_option(file, is_confluents))
    return false;
  file.add_dependency(confluent_options_path);
  return true;
}

// Only the last part of a name is compared. If that is declared, libprotobuf resolves the rest, or says why it cannot.
void drop_undeclared_options(pb::FileDescriptorProto& file, const pb::DescriptorPool& pool) {
  if (!has_custom_options(file))
    return;
  std::set<std::string> declared;
  add_extension_names(file, file.message_type(), declared);
  std::set<const pb::FileDescriptor*> seen;
  for (const auto& path : file.dependency())
    add_imported_names(pool.FindFileByName(path), seen, declared);
  drop_options(file, [&](const pb::UninterpretedOption& option) {
    auto name = custom_name(option);
    return !name.empty() && !declared.contains(name.substr(name.rfind('.') + 1));
  });
}

bool drop_imports(pb::FileDescriptorProto& file, const std::function<bool(const std::string&)>& is_dropped) {
  const std::vector<std::string> paths{file.dependency().begin(), file.dependency().end()};
  const std::set<int> public_ones{file.public_dependency().begin(), file.public_dependency().end()};
  const std::set<int> weak_ones{file.weak_dependency().begin(), file.weak_dependency().end()};
  file.clear_dependency();
  file.clear_public_dependency();
  file.clear_weak_dependency();
  for (int i = 0; i < std::ssize(paths); ++i) {
    if (is_dropped(paths[static_cast<std::size_t>(i)]))
      continue;
    if (public_ones.contains(i))
      file.add_public_dependency(file.dependency_size());
    if (weak_ones.contains(i))
      file.add_weak_dependency(file.dependency_size());
    file.add_dependency(paths[static_cast<std::size_t>(i)]);
  }
  return file.dependency_size() < std::ssize(paths);
}

distinct_field_names::distinct_field_names(pb::FileDescriptorProto& file) {
  if (file.syntax() == "proto3")
    for (auto& message : *file.mutable_message_type())
      rename_in(message);
}

distinct_field_names::~distinct_field_names() {
  for (auto& [field, name] : renamed_)
    field->set_name(name);
}

void distinct_field_names::rename_in(pb::DescriptorProto& message) {
  std::set<std::string> json_names;
  std::set<std::string> folded_names;
  for (auto& field : *message.mutable_field()) {
    auto json_name = default_json_name(field.name());
    auto is_similar = !folded_names.insert(strings::lower(json_name)).second;
    if (!json_names.insert(json_name).second || !is_similar)
      continue;
    renamed_.emplace_back(&field, field.name());
    field.set_name(field.name() + "_number_" + std::to_string(field.number()));
  }
  for (auto& nested : *message.mutable_nested_type())
    rename_in(nested);
}

} // namespace troupe::schema::protobuf
