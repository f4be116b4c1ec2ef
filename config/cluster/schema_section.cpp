// [[schema]]
#include "config/cluster/entry_reader.hpp"
#include "config/node/node_reading.hpp"
#include "config/text/text.hpp"
#include "runtime/base/strings.hpp"

#include <filesystem>

namespace troupe::config {

namespace {

void take_schema_reference(section_context& context, const toml::table& table, schema_entry& schema) {
  entry_reader entry{context, table, "schema.references"};
  schema_reference_entry reference{entry.text("name").value_or(""), entry.text("subject").value_or(""), {}};
  auto is_latest = strings::lower(table["version"].value_or(std::string_view{})) == "latest";
  if (is_latest) {
    entry.find("version");
  } else if (auto version = entry.get<std::int64_t>("version", "an integer")) {
    if (*version < 1 || *version > INT32_MAX)
      entry.reject("version", "'version' must be from 1 to " + std::to_string(INT32_MAX) + ", or left out");
    reference.version = static_cast<std::int32_t>(*version);
  }
  if (!entry.finish())
    return;
  if (reference.name.empty() || reference.subject.empty())
    entry.reject({}, "a reference needs a 'name', as the schema spells it, and a 'subject'");
  else if (std::ranges::count(schema.references, reference.name, &schema_reference_entry::name) > 0)
    entry.reject("name", "two references have the name '" + reference.name + "'");
  else
    schema.references.push_back(std::move(reference));
}

} // namespace

void take_schema(section_context& context, const toml::table& table) {
  entry_reader entry{context, table, "schema"};
  auto places = places_of(table, context.source);
  schema_entry schema;
  schema.subject = entry.text("subject").value_or("");
  if (auto file = entry.text("file"); file && !file->empty())
    schema.file = std::filesystem::path{places.of("file").source}.parent_path() / *file;
  schema.text = entry.text("text").value_or("");
  schema.format = entry.text("format").value_or("");
  schema.compatibility = entry.text("compatibility").value_or("");
  schema.normalizes = entry.flag("normalize");
  if (const auto* references = entry.find("references")) {
    const auto* list = references->as_array();
    if (!list || (!list->empty() && !list->is_array_of_tables()))
      entry.reject("references", R"(write references = [{ name = "...", subject = "..." }])");
    else
      for (const auto& reference : *list)
        take_schema_reference(context, *reference.as_table(), schema);
  }
  if (!entry.finish())
    return;
  if (schema.subject.empty())
    entry.reject("subject", "it needs a 'subject', such as \"orders-value\" for the values of the topic orders");
  else if (schema.file.empty() == schema.text.empty())
    entry.reject({}, "give either 'file' or 'text'");
  else if (!context.into.schema_places.emplace(schema.subject, std::move(places)).second)
    entry.reject("subject", "subject '" + schema.subject + "' is defined twice");
  else
    context.into.schemas.push_back(std::move(schema));
}

} // namespace troupe::config
