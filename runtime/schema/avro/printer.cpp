#include "runtime/schema/avro/printer.hpp"

#include "runtime/schema/limits.hpp"

#include <set>

namespace troupe::schema::avro {

namespace {

class type_printer {
public:
  type_printer(const document& printed, json::spelling how, bool inlines = false)
      : named_(printed.named), how_(how), is_normalizing_(how != json::spelling::as_written), inlines_(inlines) {}

  void print_type(const node& type, std::string_view space) {
    ++depth_;
    print_at_depth(type, space);
    --depth_;
  }

  std::string out;

private:
  bool defines_here(const node& type) {
    if (inlines_)
      return depth_ <= limits::depth && inlined_.insert(type.full_name).second;
    return defined_ < named_.size() && named_[defined_] == &type;
  }

  void print_at_depth(const node& type, std::string_view space) {
    if (type.type == kind::choice)
      return print_list(type.branches, [&](const node* branch) { print_type(*branch, space); });
    if (type.is_named() && !defines_here(type))
      return print_text(relative(type.full_name, space));
    if (type.type <= kind::string && type.properties.empty())
      return print_text(keyword(type.type));
    out += "{\"type\":";
    print_text(type.is_error ? "error" : keyword(type.type));
    if (type.is_named())
      print_definition(type, space);
    if (type.element) {
      print_key(type.type == kind::array ? "items" : "values");
      print_type(*type.element, space);
    }
    print_properties(type.properties);
    std::vector<std::string> aliases;
    for (const auto& alias : type.aliases)
      aliases.emplace_back(relative(alias, type.name_space()));
    print_aliases(std::move(aliases));
    out += '}';
  }

  std::string_view relative(std::string_view full_name, std::string_view space) const {
    if (is_normalizing_ || space.empty() || full_name.rfind('.') != space.size() || !full_name.starts_with(space))
      return full_name;
    auto name = full_name.substr(space.size() + 1);
    return find_primitive(name) ? full_name : name;
  }

  void print_text(std::string_view text) { json::print_string(out, text); }

  void print_key(std::string_view key) {
    out += ',';
    print_text(key);
    out += ':';
  }

  void print_member(std::string_view key, std::string_view text) {
    print_key(key);
    print_text(text);
  }

  template <class T, class Print>
  void print_list(const std::vector<T>& items, Print print_item) {
    out += '[';
    for (const auto& item : items) {
      if (&item != items.data())
        out += ',';
      print_item(item);
    }
    out += ']';
  }

  void print_definition(const node& type, std::string_view space) {
    ++defined_;
    print_member("name", is_normalizing_ ? type.full_name : type.simple_name());
    if (type.name_space() != space && (!is_normalizing_ || type.name_space().empty()))
      print_member("namespace", type.name_space());
    if (type.doc)
      print_member("doc", *type.doc);
    if (type.type == kind::record) {
      print_key("fields");
      print_list(type.fields, [&](const field& member) { print_field(member, type.name_space()); });
    } else if (type.type == kind::enumeration) {
      print_key("symbols");
      print_list(type.symbols, [&](const std::string& symbol) { print_text(symbol); });
      if (type.default_symbol)
        print_member("default", *type.default_symbol);
    } else {
      print_key("size");
      out += std::to_string(type.size);
    }
  }

  void print_field(const field& member, std::string_view space) {
    out += "{\"name\":";
    print_text(member.name);
    print_key("type");
    print_type(*member.type, space);
    if (member.doc)
      print_member("doc", *member.doc);
    if (member.default_value) {
      print_key("default");
      json::print(out, *member.default_value, how_);
    }
    if (!member.order.empty())
      print_member("order", member.order);
    print_aliases(member.aliases);
    print_properties(member.properties);
    out += '}';
  }

  void print_aliases(std::vector<std::string> aliases) {
    if (aliases.empty())
      return;
    if (is_normalizing_)
      std::sort(aliases.begin(), aliases.end());
    print_key("aliases");
    print_list(aliases, [&](const std::string& alias) { print_text(alias); });
  }

  void print_properties(const std::vector<json::value>& properties) {
    std::vector<const json::value*> ordered;
    for (const auto& property : properties)
      ordered.push_back(&property);
    if (is_normalizing_)
      std::sort(ordered.begin(), ordered.end(), [](auto* a, auto* b) { return a->key < b->key; });
    for (const auto* property : ordered) {
      print_key(property->key);
      json::print(out, *property, how_);
    }
  }

  const std::vector<const node*>& named_;
  json::spelling how_;
  bool is_normalizing_;
  bool inlines_;
  std::set<std::string_view> inlined_;
  std::size_t depth_ = 0;
  std::size_t defined_ = 0; // printing meets the definitions in the order in which parsing did
};

} // namespace

std::string print_document(const document& printed, json::spelling how) {
  type_printer printer{printed, how};
  printer.print_type(*printed.root, {});
  return std::move(printer.out);
}

std::string print_resolved(const document& printed) {
  type_printer printer{printed, json::spelling::as_written, true};
  printer.print_type(*printed.root, {});
  return std::move(printer.out);
}

} // namespace troupe::schema::avro
