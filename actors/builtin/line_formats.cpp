#include "actors/builtin/line_formats.hpp"

#include "actors/builtin/container_line.hpp"
#include "actors/builtin/logged_text.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/schema_client/record_filter.hpp"

#include <array>
#include <utility>

namespace troupe::builtin {

namespace {

constexpr std::size_t line_pairs_max = 1'000;

auto bad_line(std::string why) { return fail(errc::invalid_record, std::move(why)); }

json::value& add_member(json::value& object, std::string_view name, std::string_view text,
                        json::kind type = json::kind::string) {
  auto& member = object.items.emplace_back();
  member.type = type;
  member.key += name;
  member.text += type == json::kind::null ? "null" : text;
  return member;
}

/// Access logs and syslog write "-" for no value.
void add_unless_dash(json::value& object, std::string_view name, std::string_view text,
                     json::kind type = json::kind::string) {
  add_member(object, name, text, text.empty() || text == "-" ? json::kind::null : type);
}

/// Removes the text up to the separator and the separator itself, or all of it.
std::string_view take_until(std::string_view& rest, char separator) {
  const auto taken = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(taken.size() + 1, rest.size()));
  return taken;
}

bool is_line_blank(char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; }

void skip_line_blanks(std::string_view& rest) {
  while (!rest.empty() && is_line_blank(rest.front()))
    rest.remove_prefix(1);
}

/// Removes a word or a quoted text, and the blanks after it. Escapes stay as they are. Empty if a quote is not closed.
std::optional<std::string_view> take_token(std::string_view& rest) {
  const auto is_quoted = rest.starts_with('"');
  auto end = is_quoted ? rest.find('"', 1)
                       : static_cast<std::size_t>(std::ranges::find_if(rest, is_line_blank) - rest.begin());
  while (is_quoted && end != rest.npos && (end - rest.find_last_not_of('\\', end - 1)) % 2 == 0)
    end = rest.find('"', end + 1);
  if (end == rest.npos)
    return std::nullopt;
  const auto token = is_quoted ? rest.substr(1, end - 1) : rest.substr(0, end);
  rest.remove_prefix(is_quoted ? end + 1 : end);
  skip_line_blanks(rest);
  return token;
}

/// Removes `name=`, and returns the name. Empty if the text does not start so.
std::string_view take_pair_name(std::string_view& rest) {
  const auto end = std::ranges::find_if(rest, [](char c) { return c == '=' || c == '"' || is_line_blank(c); });
  return end != rest.end() && end != rest.begin() && *end == '=' ? take_until(rest, '=') : "";
}

/// A later field replaces an earlier one of its name.
result<void> make_room_for(json::value& object, std::string_view name) {
  std::erase_if(object.items, [name](const auto& member) { return member.key == name; });
  if (object.items.size() >= line_pairs_max)
    return bad_line("it has more than " + std::to_string(line_pairs_max) + " fields");
  return {};
}

/// Returns where the match ends.
std::optional<std::size_t> add_groups(std::string_view line, const RE2& pattern, json::value& object) {
  std::vector<re2::StringPiece> groups(static_cast<std::size_t>(pattern.NumberOfCapturingGroups()) + 1);
  if (!pattern.Match({line.data(), line.size()}, 0, line.size(), RE2::UNANCHORED, groups.data(),
                     static_cast<int>(groups.size())))
    return std::nullopt;
  for (const auto& [number, name] : pattern.CapturingGroupNames()) {
    const auto earlier = std::ranges::find(object.items, name, &json::value::key); // alternatives may share a name
    auto& member = earlier != object.items.end() ? *earlier : add_member(object, name, {}, json::kind::null);
    if (const auto group = groups[static_cast<std::size_t>(number)]; group.data() != nullptr) {
      member.type = json::kind::string;
      member.text.assign(group.data(), group.size());
    }
  }
  return static_cast<std::size_t>(groups[0].data() - line.data()) + groups[0].size();
}

/// Turns 31/Jan/2026:12:00:00 +0100 into RFC 3339, which conditions can compare. Any other text stays.
std::string access_time(std::string_view text) {
  constexpr std::string_view months = "JanFebMarAprMayJunJulAugSepOctNovDec";
  const auto month_at =
      text.size() == 26 && text[2] == '/' && text[20] == ' ' ? months.find(text.substr(3, 3)) : months.npos;
  if (month_at == months.npos || month_at % 3 != 0
      || std::ranges::any_of(text, [](unsigned char c) { return c >= 0x80; }))
    return std::string{text};
  std::string time = "yyyy-mm-ddThh:mm:ss+hh:mm";
  for (const auto& [to, size, from] :
       {std::array<std::size_t, 3>{0, 4, 7}, {8, 2, 0}, {11, 8, 12}, {19, 3, 21}, {23, 2, 24}})
    text.copy(&time[to], size, from);
  std::string_view{"010203040506070809101112"}.copy(&time[5], 2, month_at / 3 * 2);
  return time;
}

std::string_view without_leading_zeros(std::string_view digits) {
  return digits.substr(std::min(digits.find_first_not_of('0'), digits.size() - 1));
}

/// The method, path, query and protocol. All are empty for what was no request, such as a TLS handshake on a plain
/// port.
std::array<std::string_view, 4> split_request_line(std::string_view request) {
  const auto method = take_until(request, ' ');
  if (!std::ranges::all_of(method, [](unsigned char c) { return std::isalpha(c) || c == '-' || c == '_'; }))
    request = {};
  const auto protocol_at = request.rfind(" HTTP/");
  auto target = request.substr(0, protocol_at);
  const auto path = take_until(target, '?');
  return {request.empty() ? "" : method, path, target,
          protocol_at == request.npos ? "" : request.substr(protocol_at + 1)};
}

/// As take_token(), but a list without quotes is one value. nginx writes `30.000, 0.004` if it has tried two backends,
/// and `0.002 : 0.004` after an internal redirect.
std::optional<std::string_view> take_access_value(std::string_view& rest) {
  const auto is_quoted = rest.starts_with('"');
  auto value = take_token(rest);
  while (!is_quoted && value && (value->ends_with(',') || rest.starts_with(": "))) {
    auto after = rest.substr(rest.starts_with(": ") ? 2 : 0);
    if (after.empty() || after.starts_with('"') || !take_pair_name(after).empty())
      break;
    const auto item = take_token(after).value();
    value = std::string_view{value->data(), item.data() + item.size()};
    rest = after;
  }
  return value;
}

/// Pairs such as rt=0.012, and values that `columns` names.
result<void> add_access_tail(std::string_view rest, const std::vector<std::string>& columns, json::value& object) {
  for (std::size_t position = 0; !rest.empty() || position < columns.size();) {
    std::string name{take_pair_name(rest)};
    if (name.empty())
      name = ++position <= columns.size() ? columns[position - 1] : "extra" + std::to_string(position);
    const auto token = take_access_value(rest);
    if (auto room = make_room_for(object, name); !token || !room)
      return token ? room : bad_line("a quote is not closed");
    add_unless_dash(object, name, *token,
                    schema_client::is_number_text(std::string{*token}) ? json::kind::number : json::kind::string);
  }
  return {};
}

/// A container's runtime splits a long line, and only its last part has the line end.
void add_container_output(std::string_view output, json::value& object) {
  if (!output.ends_with('\n'))
    add_member(object, "partial", "true", json::kind::boolean);
  add_member(object, "message", output.substr(0, output.find_last_not_of("\r\n") + 1));
}

} // namespace

result<void> read_pattern_line(std::string_view line, line_settings& settings, json::value& object) {
  if (!add_groups(line, *settings.pattern, object))
    return bad_line("options.parse does not match it");
  if (settings.pattern->pattern().find("\\C") != std::string::npos) // matches a single byte
    for (const auto& member : object.items)
      if (std::string printed; !json::print_string(printed, member.text))
        return bad_line("its group '" + member.key + "' is not UTF-8");
  return {};
}

result<void> read_access_line(std::string_view line, line_settings& settings, json::value& object) {
  auto head = line.substr(0, line.find(" ["));
  line.remove_prefix(std::min(head.size() + 2, line.size()));
  const auto time = take_until(line, ']');
  skip_line_blanks(line);
  const auto request = line.starts_with('"') ? take_token(line) : std::nullopt;
  const auto status = take_token(line).value_or("");
  const auto size = take_token(line).value_or("");
  if (!request || !strings::to_number<std::uint16_t>(status)
      || (!strings::to_number<std::uint64_t>(size) && size != "-"))
    return bad_line(R"(an access log has CLIENT - USER [TIME] "REQUEST" STATUS BYTES)");
  skip_line_blanks(head);
  auto client = take_until(head, ' ');
  if (client.ends_with(',')) { // the proxies of X-Forwarded-For follow
    client.remove_suffix(1);
    head.remove_prefix(head.find(" - ") + 1);
  } else if (!head.starts_with("- ") && std::ranges::count(head, ' ') > 1) { // Apache's vhost_combined
    add_member(object, "host", std::exchange(client, take_until(head, ' ')));
  }
  take_until(head, ' '); // the answer of identd
  auto take_quoted = [&] { return line.starts_with('"') ? take_token(line).value_or("") : ""; };
  const auto [method, path, query, protocol] = split_request_line(*request);
  const std::array<std::string_view, access_fields.size()> texts{
      client, head, time, method, path, query, protocol, status, size, take_quoted(), take_quoted()};
  for (std::size_t index = 0; index < texts.size(); ++index) {
    if (settings.skipped_access_fields[index])
      continue;
    if (const auto name = access_fields[index]; name == "time")
      add_member(object, name, {}).text = access_time(time);
    else if (name == "status" || name == "bytes")
      add_unless_dash(object, name, without_leading_zeros(texts[index]), json::kind::number);
    else
      add_unless_dash(object, name, texts[index]);
  }
  return add_access_tail(line, settings.columns, object);
}

result<void> read_syslog_line(std::string_view line, line_settings& /*settings*/, json::value& object) {
  static const RE2 rfc_5424{
      R"(^1 (?:-|(?P<time>\S+)) (?:-|(?P<host>\S+)) (?:-|(?P<program>\S+)) (?:-|(?P<pid>\S+)) )"
      R"re((?:-|(?P<id>\S+)) (?:-|(?P<data>(?:\[(?:[^"\]]|"(?:[^"\\]|\\.)*")*\])+))(?: \x{FEFF}?|$))re"};
  // A program is one word, or capitalized words before [PID]: such as "Google Chrome Helper[7]:". Neither it nor a host
  // has the signs of JSON or of pairs, so the start of a message without a program stays in the message.
  static const RE2 rfc_3164{R"(^ *(?P<time>[A-Za-z]{3} +\d\d? \d\d:\d\d:[\d.]+|\d{4}-\d\d-\d\d[Tt]\S+) +)"
                            R"((?:(?P<host>[^\s{}"=]*[^\s{}"=:])(?: +|$))?)"
                            R"((?:(?:-- )?(?P<program>[^\s:\[{}"'=,<>]+)\[(?P<pid>\d+)\](?:: ?| |$))"
                            R"(|(?P<program>\p{Lu}[\pL\d._-]*(?: [\p{Lu}\d(][\pL\d._()-]*)+)\[(?P<pid>\d+)\]: ?)"
                            R"(|(?P<program>[^\s:{}"'=,<>]+):(?: |$))?)"};
  static const auto facilities =
      strings::split("kern user mail daemon auth syslog lpr news uucp cron authpriv ftp ntp audit alert "
                     "clock local0 local1 local2 local3 local4 local5 local6 local7",
                     ' ');
  static const auto severities = strings::split("emerg alert crit err warning notice info debug", ' ');
  if (line.starts_with('<')) {
    const auto priority = strings::to_number<std::size_t>(take_until(line, '>').substr(1));
    if (!priority || *priority >= facilities.size() * severities.size())
      return bad_line("a syslog priority is <0> to <191>");
    add_member(object, "facility", facilities[*priority / severities.size()]);
    add_member(object, "severity", severities[*priority % severities.size()]);
  }
  const auto end = add_groups(line, line.starts_with("1 ") ? rfc_5424 : rfc_3164, object);
  if (!end)
    return bad_line("a syslog line has TIME HOST PROGRAM[PID]: MESSAGE, or follows RFC 5424");
  add_member(object, "message", line.substr(*end));
  return {};
}

result<void> read_logfmt_line(std::string_view line, line_settings& /*settings*/, json::value& object) {
  auto has_pair = false;
  for (skip_line_blanks(line); !line.empty();) {
    const auto name = take_pair_name(line);
    const auto written = line;
    const auto token = take_token(line);
    if (!token)
      return bad_line("a quote is not closed");
    if (auto room = make_room_for(object, name.empty() ? *token : name); !room)
      return room;
    has_pair |= !name.empty();
    if (name.empty())
      add_member(object, *token, "true", json::kind::boolean);
    else if (!written.starts_with('"'))
      add_member(object, name, *token, token->empty() ? json::kind::null : json::kind::string);
    else if (auto& member = add_member(object, name, *token); token->find('\\') != token->npos)
      member.text = unescape_logged_string(*token).value_or(member.text);
  }
  return has_pair ? result<void>{} : bad_line("logfmt has pairs such as level=info");
}

result<void> read_csv_line(std::string_view line, line_settings& settings, json::value& object) {
  return settings.table.read(line, object);
}

result<void> read_json_line(std::string_view line, line_settings& settings, json::value& object) {
  settings.reader.read(line, object);
  if (object.is(json::kind::object))
    return {};
  auto repaired = json::parse(repair_logged_json(line), json::input::schemaless_record);
  if (!repaired || !repaired->is(json::kind::object))
    return bad_line("it is not a JSON object" + (repaired ? "" : ": " + repaired.error().detail));
  object = std::move(*repaired);
  return {};
}

result<void> read_docker_line(std::string_view line, line_settings& settings, json::value& object) {
  std::string output;
  for (json::value entry; !line.empty();) {
    settings.reader.read(take_until(line, '\n'), entry);
    if (!entry.find_string("log"))
      return bad_line(R"(a line of Docker is {"log":TEXT,"stream":NAME,"time":TIME})");
    output += *entry.find_string("log");
    if (object.items.empty())
      std::ranges::copy_if(entry.items, std::back_inserter(object.items), [](const auto& one) {
        return one.key != "log" && one.key != "message" && one.key != "partial";
      });
  }
  add_container_output(output, object);
  return {};
}

result<void> read_cri_line(std::string_view line, line_settings& /*settings*/, json::value& object) {
  std::string output;
  while (!line.empty()) {
    const auto part = parse_cri_line(take_until(line, '\n'));
    if (!part)
      return bad_line("a line of CRI has TIME, stdout or stderr, F or P, and the text");
    output.append(part->text).append(part->is_partial ? "" : "\n");
    if (object.items.empty()) {
      add_member(object, "stream", part->stream);
      add_member(object, "time", part->time);
    }
  }
  add_container_output(output, object);
  return {};
}

} // namespace troupe::builtin
