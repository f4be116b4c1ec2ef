#include "runtime/schema/avro/parser.hpp"

#include "runtime/base/near_word.hpp"
#include "runtime/schema/avro/logical.hpp"
#include "runtime/schema/fault.hpp"
#include "runtime/schema/json/number.hpp"
#include "runtime/schema/letter_case.hpp"
#include "runtime/schema/limits.hpp"
#include "runtime/schema/reachable.hpp"

#include <limits>
#include <map>
#include <span>

namespace troupe::schema::avro {

namespace {

// Apache Avro drops these wherever they have no meaning, so its clients look a schema up without them.
constexpr std::array<std::string_view, 10> type_attributes{"type",   "name",  "namespace", "doc",     "aliases",
                                                           "fields", "items", "size",      "symbols", "values"};
constexpr std::array<std::string_view, 6> field_attributes{"name", "type", "doc", "default", "order", "aliases"};

std::vector<json::value> properties_of(const json::value& source, std::span<const std::string_view> attributes) {
  std::vector<json::value> properties;
  for (const auto& member : source.items)
    if (std::ranges::find(attributes, member.key) == attributes.end())
      properties.push_back(member);
  return properties;
}

std::optional<std::string> doc_of(const json::value& source) {
  const auto* doc = source.find_string("doc");
  return doc ? std::optional{*doc} : std::nullopt;
}

std::string qualified(std::string_view name, std::string_view space) {
  if (space.empty() || name.find('.') != name.npos)
    return std::string{name};
  return std::string{space}.append(".").append(name);
}

/// Empty if `source` defines no named type.
std::string name_defined_by(const json::value& source, std::string_view space) {
  const auto* type = source.find_string("type");
  const auto* name = source.find_string("name");
  if (!type || !name || (*type != "record" && *type != "error" && *type != "enum" && *type != "fixed"))
    return {};
  const auto* own_space = source.find_string("namespace");
  auto full_name = qualified(*name, own_space ? *own_space : space);
  return full_name.rfind('.') == 0 ? full_name.substr(1) : full_name;
}

class type_parser {
public:
  type_parser(const json::value& root, document& parsed, const std::vector<const document*>& referenced)
      : root_(root), parsed_(parsed) {
    for (const auto* other : referenced)
      for (const auto* type : other->named)
        imported_.emplace(type->full_name, type);
  }

  /// Null after a mistake.
  const node* parse_type(const json::value& source, std::string_view space) {
    const node* type = nullptr;
    if (++depth_ > limits::depth)
      failure.set(errc::too_large, "types are nested more than " + std::to_string(limits::depth) + " levels deep");
    else if (type = find_repeated(source, space); !type)
      type = parse_new_type(source, space);
    --depth_;
    return type;
  }

  fault failure;

private:
  static constexpr std::size_t max_name_bytes = 1024;

  /// Apache Avro accepts a definition that equals an earlier one, as generators write it.
  const node* find_repeated(const json::value& source, std::string_view space) const {
    auto name = name_defined_by(source, space);
    auto first = sources_.find(name);
    auto is_equal = first != sources_.end()
                    && (first->second == &source
                        || json::to_text(*first->second, json::spelling::canonical)
                               == json::to_text(source, json::spelling::canonical));
    return is_equal ? defined_.at(name) : nullptr;
  }

  /// It also accepts a use before the definition, which is then parsed in place of that use.
  void index_definitions(const json::value& source, std::string_view space) {
    if (auto name = name_defined_by(source, space); !name.empty() && name.size() <= max_name_bytes) {
      const std::string_view kept = later_->try_emplace(name, &source, space).first->first;
      space = kept.substr(0, kept.rfind('.') == kept.npos ? 0 : kept.rfind('.'));
    }
    for (const auto& item : source.items)
      if (source.is(json::kind::array) || item.key == "type" || item.key == "fields" || item.key == "items"
          || item.key == "values")
        index_definitions(item, space);
  }

  const node* parse_new_type(const json::value& source, std::string_view space) {
    if (source.is(json::kind::string))
      return find_type(source.text, space);
    if (source.is(json::kind::array)) {
      auto& choice = add_node(kind::choice);
      return parse_union(source, space, choice) ? &choice : nullptr;
    }
    const auto* name = source.find_string("type");
    if (!name) {
      mistake(source.is(json::kind::object) ? "a type needs \"type\" with a string, such as \"record\""
                                            : "expected a type, found " + json::describe(source));
      return nullptr;
    }
    auto type = kind_named(*name);
    if (!type)
      return find_type(*name, space);
    auto& made = add_node(*type);
    made.is_error = *name == "error";
    made.properties = properties_of(source, type_attributes);
    if ((made.is_named() && !define(source, space, made)) || !parse_body(source, space, made))
      return nullptr;
    read_logical_type(source, made);
    return &made;
  }

  static std::optional<kind> kind_named(std::string_view name) {
    for (auto i = 0; i < static_cast<int>(kind::choice); ++i)
      if (keyword(static_cast<kind>(i)) == name)
        return static_cast<kind>(i);
    return name == "error" ? std::optional{kind::record} : std::nullopt;
  }

  bool mistake(std::string message) { return failure.set(errc::malformed, std::move(message)); }

  /// A namespace is written once, but every name in it repeats it.
  bool count_name(std::string_view full_name) {
    name_bytes_ += full_name.size();
    return name_bytes_ <= limits::schema_bytes
           || failure.set(errc::too_large, "the full names in the schema have more than "
                                               + std::to_string(limits::schema_bytes) + " bytes");
  }

  node& add_node(kind type) {
    auto& made = *parsed_.nodes.emplace_back(std::make_unique<node>());
    made.type = type;
    return made;
  }

  const node* find_type(std::string_view name, std::string_view space) {
    if (const auto* primitive = find_primitive(name))
      return primitive;
    auto full_name = qualified(name, space);
    for (auto candidate : {std::string_view{full_name}, name})
      for (const auto* types : {&defined_, &imported_})
        if (auto found = types->find(candidate); found != types->end())
          return count_name(candidate) ? found->second : nullptr;
    if (!later_) {
      later_.emplace();
      index_definitions(root_, {});
    }
    for (const auto& candidate : {full_name, std::string{name}})
      if (auto found = later_->find(candidate); found != later_->end()) {
        parsed_.is_reordered = true;
        return parse_type(*found->second.first, found->second.second);
      }
    auto near = name.size() < 16 ? near_word(name, {"null", "boolean", "int", "long", "float", "double", "bytes",
                                                    "string", "record", "enum", "fixed", "array", "map"})
                                 : "";
    if (!near.empty() && near != name)
      mistake("unknown type " + in_quotes(name) + "; did you mean " + in_quotes(near) + "?");
    else if (kind_named(name))
      mistake("the type " + in_quotes(name) + " needs an object of its own: {\"type\": " + in_quotes(name) + ", ...}");
    else
      mistake("unknown type " + in_quotes(full_name) + "; define it, or add a reference");
    return nullptr;
  }

  bool parse_strings(const json::value& owner, std::string_view key, std::vector<std::string>& strings) {
    const auto* list = owner.find(key);
    if (!list)
      return true;
    if (!list->is(json::kind::array)
        || !std::ranges::all_of(list->items, [](const auto& item) { return item.is(json::kind::string); }))
      return mistake(in_quotes(key) + " must be an array of strings");
    for (const auto& item : list->items)
      strings.push_back(item.text);
    return true;
  }

  bool define(const json::value& source, std::string_view space, node& made) {
    const auto* name = source.find_string("name");
    if (!name || name->empty() || name->ends_with('.'))
      return mistake("the " + std::string{keyword(made.type)} + " needs a \"name\"");
    const auto* own_space = source.find_string("namespace");
    made.full_name = qualified(*name, own_space ? *own_space : space);
    if (made.full_name.rfind('.') == 0)
      made.full_name.erase(0, 1);
    if (made.full_name.size() > max_name_bytes)
      return failure.set(errc::too_large, "the name " + in_quotes(made.full_name) + " has more than "
                                              + std::to_string(max_name_bytes) + " bytes");
    if (find_primitive(made.full_name))
      return mistake(in_quotes(made.full_name) + " is the name of a primitive type");
    if (!defined_.emplace(made.full_name, &made).second)
      return mistake("the type " + in_quotes(made.full_name) + " is defined twice, in different ways");
    sources_.emplace(made.full_name, &source);
    parsed_.named.push_back(&made);
    made.doc = doc_of(source);
    if (!count_name(made.full_name) || !parse_strings(source, "aliases", made.aliases))
      return false;
    for (auto& alias : made.aliases) {
      alias = qualified(alias, made.name_space());
      if (made.name_space().empty() && alias.rfind('.') == 0)
        alias.erase(0, 1);
      if (!count_name(alias))
        return false;
    }
    return true;
  }

  bool parse_body(const json::value& source, std::string_view space, node& made) {
    switch (made.type) {
    case kind::record:
      return parse_fields(source, made);
    case kind::enumeration:
      return parse_symbols(source, made);
    case kind::fixed:
      return parse_size(source, made);
    case kind::array:
    case kind::map: {
      std::string_view key = made.type == kind::array ? "items" : "values";
      const auto* element = source.find(key);
      if (!element)
        return mistake("the " + describe(made) + " needs " + in_quotes(key));
      made.element = parse_type(*element, space);
      return made.element != nullptr;
    }
    default:
      return true;
    }
  }

  bool parse_fields(const json::value& source, node& record) {
    const auto* fields = source.find("fields");
    if (!fields || !fields->is(json::kind::array))
      return mistake("the " + describe(record) + " needs an array \"fields\"");
    record.fields.reserve(fields->items.size());
    for (const auto& item : fields->items) {
      const auto* name = item.find_string("name");
      if (!name)
        return mistake("field " + std::to_string(record.fields.size() + 1) + " needs a \"name\"");
      auto& made = record.fields.emplace_back();
      made.name = *name;
      if (!parse_field(item, record.name_space(), made))
        return failure.in_field(*name);
    }
    if (auto repeated = record.index.build(record.fields, &field::name))
      return mistake("the field " + in_quotes(record.fields[*repeated].name) + " is defined twice");
    return true;
  }

  bool parse_field(const json::value& source, std::string_view space, field& made) {
    const auto* type = source.find("type");
    if (!type)
      return mistake("the field needs a \"type\"");
    made.type = parse_type(*type, space);
    if (!made.type)
      return false;
    made.doc = doc_of(source);
    if (const auto* fallback = source.find("default"))
      made.default_value = *fallback;
    if (const auto* order = source.find("order")) {
      auto rank = enumerator_named<std::size_t>(std::array<std::string_view, 3>{"ASCENDING", "DESCENDING", "IGNORE"},
                                                order->text);
      if (!rank)
        return mistake("\"order\" must be ascending, descending or ignore, not " + json::describe(*order));
      made.order = std::array{"", "descending", "ignore"}[*rank];
    }
    made.properties = properties_of(source, field_attributes);
    return parse_strings(source, "aliases", made.aliases);
  }

  bool parse_symbols(const json::value& source, node& made) {
    if (!source.find("symbols"))
      return mistake("the " + describe(made) + " needs \"symbols\"");
    if (!parse_strings(source, "symbols", made.symbols))
      return false;
    if (auto repeated = made.index.build(made.symbols, std::identity{}))
      return mistake("the " + describe(made) + " has the symbol " + in_quotes(made.symbols[*repeated]) + " twice");
    std::erase_if(made.properties, [](const auto& property) { return property.key == "default"; });
    if (const auto* symbol = source.find_string("default")) {
      if (!made.find_symbol(*symbol))
        return mistake("the default " + in_quotes(*symbol) + " is not a symbol of the " + describe(made));
      made.default_symbol = *symbol;
    }
    return true;
  }

  bool parse_size(const json::value& source, node& made) {
    const auto* size = source.find("size");
    auto bytes = size && size->is(json::kind::number) ? json::number::of(*size).to_integer() : std::nullopt;
    if (!bytes || *bytes < 0 || *bytes > std::numeric_limits<std::int32_t>::max())
      return mistake("the " + describe(made) + " needs a \"size\" from 0 to 2147483647");
    made.size = static_cast<std::size_t>(*bytes);
    return true;
  }

  bool parse_union(const json::value& source, std::string_view space, node& made) {
    std::size_t objects = 0;
    for (const auto& item : source.items) {
      const auto* branch = parse_type(item, space);
      if (!branch)
        return failure.in_item(made.branches.size());
      if (branch->type == kind::choice)
        return mistake("a union cannot directly contain another union");
      objects += branch->type == kind::record || branch->type == kind::map;
      made.branches.push_back(branch);
    }
    made.has_several_objects = objects > 1;
    if (auto repeated = made.index.build(made.branches, &node::label))
      return mistake("the union contains " + describe(*made.branches[*repeated]) + " twice");
    return true;
  }

  const json::value& root_;
  document& parsed_;
  std::size_t depth_ = 0;
  std::map<std::string_view, const json::value*> sources_; ///< of defined_
  /// Every definition in the text with its enclosing namespace, once a name was unknown.
  std::optional<std::map<std::string, std::pair<const json::value*, std::string_view>>> later_;
  std::size_t name_bytes_ = 0;
  std::map<std::string_view, const node*> defined_;
  std::map<std::string_view, const node*> imported_;
};

} // namespace

result<void> parse_document(std::string_view text, document& parsed) {
  auto source = json::parse(text, json::input::schema_with_comments);
  if (!source)
    return fail(std::move(source));
  auto referenced = reachable_from(parsed);
  if (!referenced)
    return fail(std::move(referenced));
  type_parser parser{*source, parsed, *referenced};
  parsed.root = parser.parse_type(*source, {});
  if (!parsed.root)
    return parser.failure.report(
        parsed.nodes.empty() || parsed.nodes[0]->full_name.empty() ? "$" : root_name(*parsed.nodes[0]));
  return {};
}

} // namespace troupe::schema::avro
