#include "tests/unit/runtime/schema_formats/random_avro.hpp"

#include "runtime/schema/avro/parser.hpp"
#include <troupe/check.hpp>

#include <vector>

namespace schema_tests {

namespace {

using troupe::random_source;
namespace avro = troupe::schema::avro;

/// A type, and the field that holds it if there is one.
struct sketch {
  std::string type; // a keyword, or the name of a type that is defined before
  std::string name;
  std::string alias;
  std::vector<sketch> parts;
  std::vector<std::string> symbols;
  bool has_default_symbol = false;
  std::size_t size = 0;
  std::string field;
  std::string field_alias;
  bool has_default = false;
};

std::string one_of(random_source& random, const std::vector<std::string>& choices) {
  return choices[random.below(choices.size())];
}

std::string as_string(const std::string& text) { return '"' + text + '"'; }

void append_item(std::string& list, const std::string& item) { list += (list.empty() ? "" : ",") + item; }

std::optional<std::string> default_of(const sketch& s) {
  if (s.type == "union")
    return s.parts.empty() ? std::nullopt : default_of(s.parts[0]);
  if (s.type == "enum")
    return as_string(s.symbols.back());
  if (s.type == "fixed")
    return as_string(std::string(s.size, 'x'));
  if (s.type == "record") {
    std::string members;
    for (const auto& part : s.parts) {
      auto member = default_of(part);
      if (!member)
        return std::nullopt;
      append_item(members, as_string(part.field) + ':' + *member);
    }
    return '{' + members + '}';
  }
  for (auto [type, text] : {std::pair{"null", "null"},
                            {"boolean", "true"},
                            {"int", "-7"},
                            {"long", "8589934592"},
                            {"float", "1.5"},
                            {"double", "-0.25"},
                            {"bytes", "\"ÿa\""},
                            {"string", "\"ü\""},
                            {"array", "[]"},
                            {"map", "{}"}})
    if (s.type == type)
      return text;
  return std::nullopt;
}

std::string aliases_text(const std::string& alias) { return alias.empty() ? "" : ",\"aliases\":[\"" + alias + "\"]"; }

std::string text_of(const sketch& s) {
  std::string list;
  for (const auto& part : s.parts) {
    auto fallback = part.has_default ? default_of(part) : std::nullopt;
    append_item(list, s.type != "record"
                          ? text_of(part)
                          : "{\"name\":" + as_string(part.field) + ",\"type\":" + text_of(part)
                                + aliases_text(part.field_alias) + (fallback ? ",\"default\":" + *fallback : "") + '}');
  }
  for (const auto& symbol : s.symbols)
    append_item(list, as_string(symbol));
  auto head = "{\"type\":" + as_string(s.type);
  if (s.type == "union")
    return '[' + list + ']';
  if (s.type == "array" || s.type == "map")
    return head + (s.type == "array" ? ",\"items\":" : ",\"values\":") + list + '}';
  head += ",\"name\":" + as_string(s.name) + aliases_text(s.alias);
  if (s.type == "record")
    return head + ",\"fields\":[" + list + "]}";
  if (s.type == "enum")
    return head + ",\"symbols\":[" + list + ']'
           + (s.has_default_symbol ? ",\"default\":" + as_string(s.symbols[0]) : "") + '}';
  return s.type == "fixed" ? head + ",\"size\":" + std::to_string(s.size) + '}' : as_string(s.type);
}

class sketcher {
public:
  explicit sketcher(random_source& random) : random_(random) {}

  sketch make(int depth, bool in_union = false) {
    sketch s;
    s.field = "f" + std::to_string(++serial_);
    s.has_default = random_.one_in(2);
    if (depth <= 0 || (depth < 3 && random_.one_in(3))) {
      s.type = !names_.empty() && random_.one_in(in_union ? 3 : 12) ? one_of(random_, names_) : primitive();
      return s;
    }
    s.type = one_of(random_, {"record", "record", "record", "enum", "fixed", "array", "map",
                              in_union ? "record" : "union", in_union ? "enum" : "union"});
    if (s.type == "record" || s.type == "enum" || s.type == "fixed")
      s.name = new_name();
    if (s.name.find('.') != std::string::npos) // Apache Avro cannot always find a type without a namespace
      names_.push_back(s.name);
    if (s.type == "enum")
      s.symbols = {"A", "B", one_of(random_, {"C", "D"})};
    s.has_default_symbol = random_.one_in(3);
    s.size = random_.below(4);
    auto parts = s.type == "record" ? random_.below(5)
                                    : (s.type == "union" ? 1 + random_.below(3) : s.type == "array" || s.type == "map");
    for (; parts > 0; --parts)
      s.parts.push_back(make(depth - 1, s.type == "union"));
    return s;
  }

  void change(sketch& s) {
    if (!s.parts.empty() && !random_.one_in(3))
      return change(s.parts[random_.below(s.parts.size())]);
    auto is_list = s.type == "record" || s.type == "union";
    auto choice = random_.below(10);
    if (choice == 0) {
      s.field_alias = random_.one_in(3) ? "" : s.field;
      s.field = "f" + std::to_string(1 + random_.below(serial_ + 5));
      if (s.field == s.field_alias) // Apache Avro throws instead of giving a verdict
        s.field_alias.clear();
    } else if (choice == 1) {
      auto wrapper = s;
      wrapper.type = "union";
      wrapper.symbols.clear();
      wrapper.parts = {make(0), s};
      s = wrapper;
    } else if (choice <= 3 && !s.name.empty()) {
      s.alias = random_.one_in(3) ? "" : s.name;
      s.name = random_.one_in(2) ? new_name() : "moved." + s.name.substr(s.name.rfind('.') + 1);
    } else if (is_list && !s.parts.empty() && choice <= 5) {
      s.parts.erase(s.parts.begin() + static_cast<long>(random_.below(s.parts.size())));
    } else if (is_list && !s.parts.empty() && choice == 6) {
      std::swap(s.parts.front(), s.parts.back());
    } else if (is_list) {
      s.parts.push_back(make(1, s.type == "union"));
    } else if (s.type == "enum") {
      s.symbols.insert(s.symbols.begin(), "S" + std::to_string(++serial_));
    } else if (s.type == "fixed") {
      s.size = random_.below(4);
    } else {
      s.type = primitive();
      s.parts.clear();
    }
  }

private:
  std::string primitive() {
    return one_of(random_, {"null", "boolean", "int", "long", "float", "double", "bytes", "string"});
  }

  /// Few simple names, so that types in different namespaces share them.
  std::string new_name() {
    auto space = one_of(random_, {"", "a.", "a.b.", "c."});
    return space + 'T' + std::to_string(random_.below(12));
  }

  random_source& random_;
  std::vector<std::string> names_;
  std::size_t serial_ = 0;
};

std::string random_characters(random_source& random, std::size_t count, bool are_bytes) {
  std::string text;
  for (; count > 0; --count)
    text += one_of(random, {"a", "\\u0000", "\\\"", "\\\\", "\\n", "é", "\\u0085", are_bytes ? "ÿ" : "🎭"});
  return as_string(text);
}

std::optional<std::string> random_scalar(random_source& random, const avro::node& type) {
  auto bits = random.next();
  switch (type.type) {
  case avro::kind::boolean:
    return bits % 2 ? "true" : "false";
  case avro::kind::int32:
    return std::to_string(static_cast<std::int32_t>(bits) >> random.below(32));
  case avro::kind::int64:
    return std::to_string(static_cast<std::int64_t>(bits) >> random.below(64));
  case avro::kind::float32:
  case avro::kind::float64:
    return std::to_string(static_cast<std::int32_t>(bits)) + ".5e"
           + std::to_string(static_cast<int>(random.below(60)) - 35);
  case avro::kind::bytes:
  case avro::kind::string:
    return random_characters(random, random.one_in(20) ? 70 : bits % 4, type.type == avro::kind::bytes);
  case avro::kind::fixed:
    return random_characters(random, type.size, true);
  case avro::kind::enumeration:
    return as_string(one_of(random, type.symbols));
  default:
    return "null";
  }
}

std::optional<std::string> random_value(random_source& random, const avro::node& type, int depth) {
  if (depth > 14 || (type.type == avro::kind::choice && type.branches.empty()))
    return std::nullopt;
  std::vector<std::pair<std::string, const avro::node*>> parts;
  if (type.type == avro::kind::choice) {
    const auto* branch = type.branches[random.below(type.branches.size())];
    if (branch->type == avro::kind::null)
      return "null";
    parts.emplace_back(branch->label(), branch);
  } else if (type.element) {
    for (auto count = depth > 5 ? 0 : random.below(4); count > 0; --count)
      parts.emplace_back("k" + std::to_string(count), type.element);
  } else if (type.type != avro::kind::record) {
    return random_scalar(random, type);
  }
  for (const auto& field : type.fields)
    parts.emplace_back(field.name, field.type);
  std::string list;
  for (const auto& [key, part] : parts) {
    auto item = random_value(random, *part, depth + 1);
    if (!item)
      return std::nullopt;
    append_item(list, type.type == avro::kind::array ? *item : as_string(key) + ':' + *item);
  }
  return type.type == avro::kind::array ? '[' + list + ']' : '{' + list + '}';
}

} // namespace

std::pair<std::string, std::string> random_avro_pair(random_source& random) {
  sketcher maker{random};
  auto first = maker.make(3 + static_cast<int>(random.below(2)));
  auto second = first;
  for (auto changes = 1 + random.below(3); changes > 0; --changes)
    maker.change(second);
  if (random.one_in(2))
    std::swap(first, second);
  return {text_of(first), text_of(second)};
}

std::optional<std::string> random_avro_record(random_source& random, const std::string& schema_text) {
  avro::document parsed;
  CHECK(avro::parse_document(schema_text, parsed));
  return random_value(random, *parsed.root, 0);
}

} // namespace schema_tests
