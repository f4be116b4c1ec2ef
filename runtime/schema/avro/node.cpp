#include "runtime/schema/avro/node.hpp"

#include "runtime/schema/fault.hpp"

#include <array>

namespace troupe::schema::avro {

std::string_view node::simple_name() const noexcept {
  return std::string_view{full_name}.substr(full_name.rfind('.') + 1);
}

std::string_view node::name_space() const noexcept {
  auto dot = full_name.rfind('.');
  return std::string_view{full_name}.substr(0, dot == std::string::npos ? 0 : dot);
}

std::string_view node::label() const noexcept { return is_named() ? full_name : keyword(type); }

std::optional<std::size_t> node::find_symbol(std::string_view name) const {
  return index.find(symbols, std::identity{}, name);
}

std::optional<std::size_t> node::find_branch(std::string_view name) const {
  return index.find(branches, &node::label, name);
}

std::string_view keyword(kind type) noexcept {
  static constexpr std::array<std::string_view, 14> keywords{"null",   "boolean", "int",    "long",   "float",
                                                             "double", "bytes",   "string", "record", "enum",
                                                             "fixed",  "array",   "map",    "union"};
  return keywords[static_cast<std::size_t>(type)];
}

const node* find_primitive(std::string_view name) {
  static const auto primitives = [] {
    std::array<node, static_cast<std::size_t>(kind::string) + 1> nodes;
    for (std::size_t i = 0; i < nodes.size(); ++i)
      nodes[i].type = static_cast<kind>(i);
    return nodes;
  }();
  for (const auto& primitive : primitives)
    if (keyword(primitive.type) == name)
      return &primitive;
  return nullptr;
}

std::string describe(const node& type) {
  if (type.is_named())
    return std::string{keyword(type.type)} + ' ' + excerpt(type.full_name);
  if (type.type != kind::choice)
    return std::string{keyword(type.type)};
  constexpr std::size_t shown = 8;
  std::string text = "[";
  for (std::size_t i = 0; i < type.branches.size() && i <= shown; ++i)
    text += (i > 0 ? ", " : "") + (i < shown ? excerpt(type.branches[i]->label()) : "...");
  return text + ']';
}

std::string_view root_name(const node& type) noexcept { return type.is_named() ? type.simple_name() : "$"; }

} // namespace troupe::schema::avro
