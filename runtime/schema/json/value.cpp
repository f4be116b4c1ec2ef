#include "runtime/schema/json/value.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema/fault.hpp"
#include "runtime/schema/json/number.hpp"

#include <charconv>
#include <cmath>

namespace troupe::schema::json {

namespace {

void print_escape(std::string& out, char32_t code_point) {
  constexpr std::string_view escaped = "\"\\\n\r\t\b\f";
  constexpr std::string_view letters = "\"\\nrtbf";
  out += '\\';
  if (auto at = escaped.find(static_cast<char>(code_point)); code_point < 0x80 && at != escaped.npos) {
    out += letters[at];
    return;
  }
  const char unit[]{static_cast<char>(code_point >> 8), static_cast<char>(code_point)};
  out += 'u' + strings::hex({unit, sizeof unit});
}

void print_members(std::string& out, const value& object, spelling how) {
  std::vector<const value*> sorted;
  if (how != spelling::as_written) {
    sorted.reserve(object.items.size());
    for (const auto& member : object.items)
      sorted.push_back(&member);
    std::sort(sorted.begin(), sorted.end(), [](auto* a, auto* b) { return a->key < b->key; });
  }
  for (std::size_t index = 0; index < object.items.size(); ++index) {
    const auto& member = sorted.empty() ? object.items[index] : *sorted[index];
    if (index > 0)
      out += ',';
    print_string(out, member.key);
    out += ':';
    print(out, member, how);
  }
}

template <class Real>
void print_shortest(std::string& out, Real real) {
  if (!std::isfinite(real)) {
    out += std::isnan(real) ? "\"NaN\"" : (real > 0 ? "\"Infinity\"" : "\"-Infinity\"");
    return;
  }
  char buffer[32];
  std::string_view text{buffer, std::to_chars(buffer, buffer + sizeof buffer, real).ptr};
  out += text;
  if (text.find_first_of(".e") == text.npos)
    out += ".0";
}

bool find_steps(const value& at, const value& inner, std::vector<std::string>& steps) {
  if (&at == &inner)
    return true;
  for (std::size_t i = 0; i < at.items.size(); ++i) {
    if (find_steps(at.items[i], inner, steps)) {
      steps.push_back('/' + (at.is(kind::object) ? excerpt(at.items[i].key) : std::to_string(i)));
      return true;
    }
  }
  return false;
}

} // namespace

const value* value::find(std::string_view name) const {
  auto at = is(kind::object) ? members.find(items, &value::key, name) : std::nullopt;
  return at ? &items[*at] : nullptr;
}

const std::string* value::find_string(std::string_view name) const {
  const auto* member = find(name);
  return member && member->is(kind::string) ? &member->text : nullptr;
}

bool print_string(std::string& out, std::string_view text) {
  auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
  out += '"';
  while (true) {
    std::size_t plain = 0;
    while (plain < text.size() && is_plain(text[plain]))
      ++plain;
    out.append(text.data(), plain);
    text.remove_prefix(plain);
    if (text.empty())
      break;
    auto next = first_character(text);
    if (!next)
      return false;
    if (next->code_point < 0x80 || is_control(next->code_point))
      print_escape(out, next->code_point);
    else
      out.append(text.data(), next->size_bytes);
    text.remove_prefix(next->size_bytes);
  }
  out += '"';
  return true;
}

void print_real(std::string& out, float real) { print_shortest(out, real); }

void print_real(std::string& out, double real) { print_shortest(out, real); }

void print(std::string& out, const value& printed, spelling how) {
  if (printed.is(kind::string)) {
    print_string(out, printed.text);
  } else if (printed.is(kind::object)) {
    out += '{';
    print_members(out, printed, how);
    out += '}';
  } else if (printed.is(kind::array)) {
    out += '[';
    for (const auto& item : printed.items) {
      if (&item != printed.items.data())
        out += ',';
      print(out, item, how);
    }
    out += ']';
  } else if (printed.is(kind::number) && how == spelling::canonical) {
    out += number::of(printed).to_text();
  } else {
    out += printed.text;
  }
}

std::string to_text(const value& printed, spelling how) {
  std::string out;
  print(out, printed, how);
  return out;
}

std::string describe(const value& described) {
  if (described.is(kind::object))
    return "an object";
  if (described.is(kind::array))
    return "an array";
  return described.is(kind::string) ? in_quotes(described.text) : excerpt(described.text);
}

std::optional<std::string> pointer_to(const value& root, const value& inner) {
  std::vector<std::string> steps;
  if (!find_steps(root, inner, steps))
    return std::nullopt;
  return join_path("#", steps);
}

} // namespace troupe::schema::json
