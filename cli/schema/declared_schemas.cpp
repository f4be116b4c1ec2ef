#include "cli/schema/declared_schemas.hpp"

#include "cli/schema/schema_input.hpp"

namespace troupe::command {

namespace {

config::checked<declared_schema> read_declared(const config::topology& file, const config::schema_entry& entry) {
  auto refuse = [&](std::string_view key, const error& cause) {
    return config::refuse(schema_mistake(file, entry, key, "is invalid", cause.detail));
  };
  declared_schema made{&entry, {}, {}};
  if (!entry.compatibility.empty()) {
    auto level = parse_level(entry.compatibility);
    if (!level)
      return refuse("compatibility", level.error());
    made.level = *level;
  }
  if (auto format = parse_format_name(entry.format); !format && !entry.format.empty())
    return refuse("format", format.error());
  auto source =
      entry.file.empty() ? schema_of_text(entry.text, {}, entry.format) : read_schema_file(entry.file, entry.format);
  if (!source)
    return refuse(entry.file.empty() ? "text" : "file", source.error());
  made.source = std::move(*source);
  return made;
}

/// Follows references among the subjects that could not be ordered until one repeats.
config::mistake cycle_mistake(const config::topology& file, const subject_graph& graph,
                              const std::map<std::string, declared_schema>& unordered) {
  std::vector<std::string> path{unordered.begin()->first};
  for (std::set<std::string> seen; seen.insert(path.back()).second;)
    path.push_back(*std::ranges::find_if(graph.at(path.back()), [&](auto& next) { return unordered.contains(next); }));
  std::string cycle;
  for (auto at = std::ranges::find(path, path.back()); at != path.end(); ++at)
    cycle += (cycle.empty() ? "" : " -> ") + *at;
  return schema_mistake(file, *unordered.at(path.back()).entry, "references", "refers to itself", cycle);
}

} // namespace

config::mistake schema_mistake(const config::topology& file, const config::schema_entry& entry, std::string_view key,
                               const std::string& what, std::string hint) {
  return {file.schema_places.at(entry.subject).of(key), "schema '" + entry.subject + "' " + what, std::move(hint)};
}

config::mistake invalid_schema(const config::topology& file, const config::schema_entry& entry, const error& cause) {
  auto is_inline = entry.file.empty();
  return schema_mistake(file, entry, is_inline ? "text" : "file", "is invalid",
                        (is_inline ? "" : entry.file + ": ") + cause.detail);
}

std::vector<std::string> dependency_order(const subject_graph& graph) {
  std::vector<std::string> order;
  std::map<std::string, std::size_t> awaited;
  std::multimap<std::string, std::string> referrers;
  for (const auto& [subject, targets] : graph) {
    for (const auto& target : targets)
      if (graph.contains(target)) {
        ++awaited[subject];
        referrers.emplace(target, subject);
      }
    if (awaited[subject] == 0)
      order.push_back(subject);
  }
  for (std::size_t next = 0; next < order.size(); ++next)
    for (auto [at, end] = referrers.equal_range(order[next]); at != end; ++at)
      if (--awaited[at->second] == 0)
        order.push_back(at->second);
  return order;
}

config::checked<std::vector<declared_schema>> read_declared_schemas(const config::topology& file) {
  config::mistakes found;
  std::map<std::string, declared_schema> by_subject;
  subject_graph graph;
  for (const auto& entry : file.schemas) {
    if (auto one = read_declared(file, entry))
      by_subject.emplace(entry.subject, std::move(*one));
    else
      config::append(found, std::move(one.error()));
    auto& targets = graph[entry.subject];
    for (const auto& reference : entry.references)
      if (reference.subject != entry.subject || !reference.version)
        targets.insert(reference.subject);
  }
  if (!found.empty())
    return std::unexpected(std::move(found));
  std::vector<declared_schema> ordered;
  for (const auto& subject : dependency_order(graph))
    ordered.push_back(std::move(by_subject.extract(subject).mapped()));
  if (!by_subject.empty())
    return config::refuse(cycle_mistake(file, graph, by_subject));
  return ordered;
}

config::mistakes check_declared_schemas(const config::topology& file) {
  auto declared = read_declared_schemas(file);
  if (!declared)
    return declared.error();
  config::mistakes found;
  std::map<std::string, schema::schema_ptr> parsed;
  for (const auto& one : *declared) {
    schema::resolved_references references;
    for (const auto& reference : one.entry->references)
      if (!reference.version && parsed.contains(reference.subject))
        references[reference.name] = parsed.at(reference.subject);
    if (references.size() < one.entry->references.size())
      continue;
    if (auto made = schema::parse(one.source.type, one.source.text, references))
      parsed[one.entry->subject] = std::move(*made);
    else
      found.push_back(invalid_schema(file, *one.entry, made.error()));
  }
  return found;
}

} // namespace troupe::command
