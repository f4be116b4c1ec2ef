#include "actors/builtin/postgres/source_options.hpp"

#include <algorithm>

namespace troupe::builtin {

namespace {

using postgres::wanted_table;

std::string read_publication(option_reader& read) {
  const auto parts = postgres::parse_dotted_name(read.required_text("publication"));
  if (parts && parts->size() == 1)
    return parts->front();
  read.reject("publication", "is invalid: " + (parts ? "a publication has no schema" : parts.error().detail));
  return {};
}

std::vector<wanted_table> read_wanted_tables(option_reader& read, const std::vector<std::string>& outputs) {
  const auto written = read.table("tables");
  if (written.empty())
    read.reject("tables", "is required, such as { orders = \"public.orders\" } for the output orders");
  std::vector<wanted_table> tables;
  for (const auto& [topic, text] : written) {
    const auto key = "tables." + topic;
    auto name = postgres::parse_table_name(text);
    if (!name) {
      read.reject(key, "is invalid: " + name.error().detail);
      continue;
    }
    if (name->schema.empty())
      name->schema = "public";
    if (std::ranges::count(outputs, topic) == 0)
      read.reject(key, "names a topic that is not in outputs");
    if (std::ranges::count(tables, *name, &wanted_table::name) > 0)
      read.reject(key, "names a table that already has a topic; use a copy actor for a second one");
    tables.push_back({.topic = topic, .name = std::move(*name)});
  }
  for (const auto& topic : outputs)
    if (!written.contains(topic))
      read.reject("tables", "has no table for the output '" + topic + "'");
  return tables;
}

/// A topic may have dots too, so the longest one that fits is meant.
void read_dropped_columns(option_reader& read, std::vector<wanted_table>& tables) {
  for (const auto& item : read.list("drop")) {
    const auto table = std::find_if(tables.rbegin(), tables.rend(), [&](const wanted_table& one) {
      return item.starts_with(one.topic + '.') && item.size() > one.topic.size() + 1;
    });
    if (table == tables.rend())
      read.reject("drop", "has '" + item + "'; write TOPIC.COLUMN, with a topic of options.tables");
    else
      table->dropped_columns.insert(item.substr(table->topic.size() + 1));
  }
}

} // namespace

postgres_source_options::postgres_source_options(option_reader& read, const std::vector<std::string>& outputs)
    : access(read), publication(read_publication(read)), tables(read_wanted_tables(read, outputs)) {
  read_dropped_columns(read, tables);
  const auto truncate = read.text("truncate", "stop");
  if (truncate != "stop" && truncate != "skip")
    read.reject("truncate", "must be \"stop\" or \"skip\"");
  skips_truncations = truncate == "skip";
}

} // namespace troupe::builtin
