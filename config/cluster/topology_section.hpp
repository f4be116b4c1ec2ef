// Readers for the [[sections]] of a topology file that do not depend on its nodes.
#pragma once

#include "config/text/toml_text.hpp"
#include "config/topology.hpp"

namespace troupe::config {

struct section_context {
  mistakes& found;
  const std::string& source;
  topology& into;
};

entry_places places_of(const toml::table& entry, const std::string& source);

void take_actor(section_context& context, const toml::table& table);
void take_group(section_context& context, const toml::table& table);
void take_schema(section_context& context, const toml::table& table);
void take_link(section_context& context, const toml::table& table);
void take_user(section_context& context, const toml::table& table);
void take_acl(section_context& context, const toml::table& table);
void take_quota(section_context& context, const toml::table& table);

} // namespace troupe::config
