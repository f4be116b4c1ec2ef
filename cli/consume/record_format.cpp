#include "cli/consume/record_format.hpp"

#include "cli/common/json.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <utility>

namespace troupe::command {

namespace {

constexpr std::string_view placeholders = "tpoTkKsSh%";

/// The character of the escape at the front of `text`, which is behind the backslash, and takes it away.
std::optional<char> take_escape(std::string_view& text) {
  if (text.empty())
    return std::nullopt;
  auto kind = text.front();
  text.remove_prefix(1);
  switch (kind) {
  case 'n':
    return '\n';
  case 'r':
    return '\r';
  case 't':
    return '\t';
  case '0':
    return '\0';
  case '\\':
    return '\\';
  case 'x': {
    const auto byte = strings::from_hex(text.substr(0, 2));
    if (!byte || byte->empty())
      return std::nullopt;
    text.remove_prefix(2);
    return byte->front();
  }
  default:
    return std::nullopt;
  }
}

std::int64_t size_or_null(const std::optional<std::string_view>& data) {
  return data ? static_cast<std::int64_t>(data->size()) : -1;
}

void append_headers(const std::vector<record::header_view>& headers, std::string& out) {
  auto is_first = true;
  for (auto& header : headers) {
    out += is_first ? "" : ",";
    out.append(header.key).append("=").append(header.value.value_or(std::string_view{}));
    is_first = false;
  }
}

void append_part(char placeholder, const shown_record& record, std::string& out) {
  switch (placeholder) {
  case 't':
    out += record.topic;
    break;
  case 'p':
    out += std::to_string(record.partition.value());
    break;
  case 'o':
    out += std::to_string(record.offset.value());
    break;
  case 'T':
    out += std::to_string(record.time.value());
    break;
  case 'k':
    out += record.decoded_key.or_else(record.key).value_or(std::string_view{});
    break;
  case 'K':
    out += std::to_string(size_or_null(record.key));
    break;
  case 's':
    out += record.decoded_value.or_else(record.value).value_or(std::string_view{});
    break;
  case 'S':
    out += std::to_string(size_or_null(record.value));
    break;
  case 'h':
    append_headers(record.headers, out);
    break;
  case '%':
    out += '%';
    break;
  default:
    break;
  }
}

std::string printable_lines(std::string_view text) {
  return strings::join(strings::split(text, '\n'), "\n", [](std::string_view line) {
    return strings::join(strings::split(line, '\t'), "\t", printable);
  });
}

/// The JSON text is appended as it is, because parsing it would round large numbers.
void set_part(json& line, std::string& decoded_members, const std::string& name, std::optional<std::string_view> raw,
              const decoded_part& decoded) {
  if (decoded.json.empty())
    set_bytes(line, name, raw);
  else
    decoded_members +=
        ",\"" + name + "_schema_id\":" + std::to_string(decoded.schema_id) + ",\"" + name + "\":" + decoded.json;
  if (!decoded.error.empty())
    line[name + "_error"] = decoded.error;
}

} // namespace

result<record_format> record_format::parse(std::string_view text) {
  record_format format;
  std::string literal;
  while (!text.empty()) {
    auto c = text.front();
    text.remove_prefix(1);
    if (c == '\\') {
      auto escaped = take_escape(text);
      if (!escaped)
        return fail(errc::invalid_argument, "unknown escape sequence in the format: use \\n \\r \\t \\0 \\\\ or \\xHH");
      literal += *escaped;
    } else if (c == '%') {
      if (text.empty() || placeholders.find(text.front()) == std::string_view::npos)
        return fail(errc::invalid_argument, "unknown placeholder '%" + std::string{text.substr(0, 1)}
                                                + "' in the format: use %t %p %o %T %k %K %s %S %h or %%");
      format.pieces_.push_back({text.front(), std::exchange(literal, {})});
      text.remove_prefix(1);
    } else {
      literal += c;
    }
  }
  if (!literal.empty())
    format.pieces_.push_back({0, std::move(literal)});
  return format;
}

void record_format::append(const shown_record& record, std::string& out) const {
  for (auto& piece : pieces_) {
    out += piece.text;
    const auto start = out.size();
    append_part(piece.placeholder, record, out);
    if (escapes_controls_)
      out.replace(start, out.npos, printable_lines(std::string_view{out}.substr(start)));
  }
}

void append_json(const shown_record& record, std::string& out) {
  auto line = json::object();
  line.get_ref<json::object_t&>().reserve(7); // growing would copy the values
  line["topic"] = record.topic;
  line["partition"] = record.partition.value();
  line["offset"] = record.offset.value();
  line["timestamp"] = record.time.value();
  std::string decoded_members;
  set_part(line, decoded_members, "key", record.key, record.decoded_key);
  set_part(line, decoded_members, "value", record.value, record.decoded_value);
  line["headers"] = json_array(record.headers, [](auto& header) {
    json entry{{"key", header.key}};
    set_bytes(entry, "value", header.value);
    return entry;
  });
  out += to_line(line);
  out.insert(out.size() - std::string_view{"}\n"}.size(), decoded_members);
}

std::string unescape(std::string_view text) {
  std::string plain;
  while (!text.empty()) {
    auto rest = text.substr(1);
    auto escaped = text.front() == '\\' ? take_escape(rest) : std::nullopt;
    plain += escaped.value_or(text.front());
    text = escaped ? rest : text.substr(1);
  }
  return plain;
}

} // namespace troupe::command
