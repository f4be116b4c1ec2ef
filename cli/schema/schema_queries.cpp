// troupe schema list, get and compatibility
#include "cli/common/json.hpp"
#include "cli/common/text_table.hpp"
#include "cli/schema/schema_actions.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <ostream>
#include <set>

namespace troupe::command {

namespace {

using schema_client::registered_schema;
using schema_client::registry_client;
using schema_client::reply;

struct listed_version {
  registered_schema schema;
  bool is_deleted = false;
};

json references_json(const registered_schema& one) {
  return json_array(one.source.references, [](const schema::reference& reference) {
    return json{{"name", reference.name}, {"subject", reference.subject}, {"version", reference.version}};
  });
}

reply<std::vector<listed_version>> versions_to_list(const schema_arguments& arguments,
                                                    const registry_client& registry) {
  const auto& subject = arguments.chosen.subject;
  auto numbers = registry.versions(subject, schema_client::with_deleted{arguments.with_deleted});
  if (!numbers)
    return fail(std::move(numbers));
  auto live = arguments.with_deleted ? registry.versions(subject) : numbers;
  if (!live && live.error() != errc::not_found)
    return fail(std::move(live));
  std::vector<listed_version> listed;
  for (auto number : *numbers) {
    auto one = registry.version(subject, number, schema_client::with_deleted::yes);
    if (!one)
      return fail(std::move(one));
    listed.push_back({std::move(*one), !live || !std::ranges::binary_search(*live, number)});
  }
  return listed;
}

reply<std::vector<listed_version>> subjects_to_list(const schema_arguments& arguments,
                                                    const registry_client& registry) {
  auto latest = registry.latest_versions(arguments.prefix);
  if (!latest)
    return fail(std::move(latest));
  std::vector<listed_version> listed;
  std::set<std::string> live;
  for (auto& one : *latest) {
    live.insert(one.subject);
    listed.push_back({std::move(one)});
  }
  if (!arguments.with_deleted)
    return listed;
  auto all = registry.subjects(arguments.prefix, schema_client::with_deleted::yes);
  if (!all)
    return fail(std::move(all));
  for (const auto& subject : *all) {
    if (live.contains(subject))
      continue;
    auto one = registry.versions(subject, schema_client::with_deleted::yes).and_then([&](const auto& numbers) {
      return registry.version(subject, numbers.empty() ? 1 : numbers.back(), schema_client::with_deleted::yes);
    });
    if (!one)
      return fail(std::move(one));
    listed.push_back({std::move(*one), true});
  }
  std::ranges::sort(listed, {}, [](const listed_version& one) -> const std::string& { return one.schema.subject; });
  return listed;
}

void print_versions(const std::vector<listed_version>& listed, bool is_json, std::ostream& out) {
  text_table table;
  table.row({"SUBJECT", "VERSION", "ID", "FORMAT", "REFERENCES"});
  for (const auto& [one, is_deleted] : listed) {
    if (is_json) {
      out << to_line({{"subject", one.subject},
                      {"version", one.version},
                      {"id", one.id},
                      {"format", schema::name(one.source.type)},
                      {"references", references_json(one)},
                      {"deleted", is_deleted}});
      continue;
    }
    auto references = strings::join(one.source.references, ", ",
                                    [](const auto& to) { return to.subject + '@' + std::to_string(to.version); });
    table.row({one.subject, std::to_string(one.version) + (is_deleted ? " (deleted)" : ""), std::to_string(one.id),
               std::string{schema::name(one.source.type)}, references.empty() ? "-" : references});
  }
  if (!is_json)
    out << (listed.empty() ? "no subjects\n" : table.str());
}

/// Stays a valid schema of its format, and is safe for a terminal.
void print_schema_text(const schema_client::schema_source& source, std::ostream& out) {
  std::string_view text = source.text;
  while (!text.empty()) {
    auto end = std::min(text.find_first_of("\t\r\n"), text.size());
    auto part = text.substr(0, end);
    out << printable(source.type == schema::format::protobuf ? std::string{part} : escape_controls(std::string{part}));
    if (end < text.size() && text[end] != '\r')
      out << text[end];
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  if (!source.text.ends_with('\n'))
    out << '\n';
}

} // namespace

int list_schemas(const schema_arguments& arguments, const streams& to, const registry_client& registry) {
  auto has_subject = !arguments.chosen.subject.empty();
  if (has_subject || arguments.is_long || arguments.is_json) {
    auto listed = has_subject ? versions_to_list(arguments, registry) : subjects_to_list(arguments, registry);
    if (!listed)
      return report(to, listed.error().detail);
    print_versions(*listed, arguments.is_json, to.out);
    return exit_done;
  }
  auto subjects = registry.subjects(arguments.prefix, schema_client::with_deleted{arguments.with_deleted});
  if (!subjects)
    return report(to, subjects.error().detail);
  for (const auto& subject : *subjects)
    to.out << printable(subject) << '\n';
  return exit_done;
}

int get_schema(const schema_arguments& arguments, const streams& to, const registry_client& registry) {
  const auto& chosen = arguments.chosen;
  if (!arguments.id && chosen.subject.empty())
    return report_usage(to, {errc::invalid_argument, "give a SUBJECT or --id"});
  auto found = arguments.id ? registry.by_id(*arguments.id)
                            : registry.version(chosen.subject, chosen.or_latest(),
                                               schema_client::with_deleted{arguments.with_deleted});
  if (!found)
    return report(to, found.error().detail);
  if (arguments.is_json)
    to.out << to_line({{"subject", arguments.id ? json{} : json(found->subject)},
                       {"version", arguments.id ? json{} : json(found->version)},
                       {"id", arguments.id.value_or(found->id)},
                       {"format", schema::name(found->source.type)},
                       {"references", references_json(*found)},
                       {"schema", found->source.text}});
  else
    print_schema_text(found->source, to.out);
  return exit_done;
}

int show_or_set_level(const schema_arguments& arguments, const streams& to, const registry_client& registry) {
  const auto& subject = arguments.chosen.subject;
  const auto changes = arguments.level || arguments.resets_level;
  auto own = changes ? operations::change_level(registry, subject, arguments.level, arguments.is_dry_run)
                     : registry.own_level(subject);
  if (!own)
    return report(to, own.error().detail);
  auto level = *own ? reply<schema::compatibility>{**own} : registry.level(changes ? "" : subject);
  if (!level)
    return report(to, level.error().detail);
  auto is_default = subject.empty() || !*own;
  if (arguments.is_json)
    to.out << to_line({{"subject", subject.empty() ? json{} : json(subject)},
                       {"compatibility", schema::name(*level)},
                       {"default", is_default}});
  else
    to.out << (changes && arguments.is_dry_run ? "would be " : "") << schema::name(*level)
           << (is_default ? " (the registry's default)\n" : "\n");
  return exit_done;
}

} // namespace troupe::command
