#define CAF_SUITE scripts

#include "actors/builtin/lua/lua_actor.hpp"
#include "actors/builtin/lua/patterns.hpp"
#include "actors/builtin/lua/script.hpp"
#include "runtime/base/strings.hpp"
#include "tests/support/check_contains.hpp"

#include <troupe/test_cluster.hpp>
#include <troupe/test_handler.hpp>

#include "caf/test/unit_test.hpp"

#include <random>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

using text_pairs = std::vector<std::pair<std::string, std::string>>;

testing::test_handler scripted(const std::string& script, metadata::actor_configs options = {}) {
  actor_definition definition{.name = "script", .inputs = {"in"}, .outputs = {"out"}};
  options["script"] = script;
  options.try_emplace("keeps_state", "true");
  definition.options = std::move(options);
  return testing::test_handler{builtin::script_type().for_options(definition.options), definition};
}

/// The reply or the error.
std::string outcome(testing::test_handler& actor, const std::string& value) try {
  return actor.ask("key", value).value_or("(deferred)");
} catch (const std::exception& thrown) {
  return thrown.what();
}

/// Of a function body, which can use `same(a, b)` and `any(list)`.
std::string outcome_of(const std::string& body) {
  auto actor = scripted(R"(function handle()
    local seed = 1
    local function any(list)
      seed = seed * 48271 % 2147483647
      return list[seed % #list + 1]
    end
    local function same(a, b) assert(a == b and math.type(a) == math.type(b), ("%q is not %q"):format(a, b)) end
    )" + body + " return 'ok' end",
                        {{"time_limit", "20s"}});
  return outcome(actor, "");
}

/// A line for each finding. Only the topic "out" is right.
std::string findings(const std::string& script, const std::string& module = "") {
  builtin::lua::script loaded{{.text = script, .modules = [&](const auto&) { return module; }}};
  if (const auto failure = loaded.load())
    return "cannot load " + failure->to_string();
  auto check = [](std::string_view function, const std::string& topic) {
    return topic == "out" ? "" : std::string{function} + ' ' + topic;
  };
  return strings::join(loaded.check(script, check), "\n", [](const auto& one) {
    const auto text = one.to_string();
    return text.substr(0, std::min(text.find(';'), text.find(',')));
  });
}

struct ping {};
struct pong {};

struct cpp_partner {
  using messages = troupe::messages<ping>;
  void operator()(const ping& /*message*/, context& in) const { in.tell_sender(pong{}); }
};

struct generator {
  std::string any_of(std::initializer_list<const char*> texts) { return texts.begin()[random() % texts.size()]; }

  std::string several(std::initializer_list<const char*> texts, unsigned count_max) {
    std::string text;
    for (auto count = random() % (count_max + 1); count > 0; --count)
      text += any_of(texts);
    return text;
  }

  std::string letters() {
    return several({"a", "Z", "1", " ", "é", "😀", "\\n", "\\\"", "\\\\", "\\u0000", "]]", "__index"}, 3);
  }

  std::string json(int depth) {
    const auto kind = random() % (depth > 0 ? 6 : 3);
    if (kind == 0)
      return any_of(
          {"null", "true", "false", "0", "-0.0", "1.0", "9223372036854775807", "-9223372036854775808", "1e-400"});
    if (kind == 1)
      return any_of({"1", "-9"}) + several({"0", "7", "123456789"}, 5)
             + any_of({"", "", ".0", ".50", ".12345678901234567890"}) + any_of({"", "", "", "e3", "E-02"});
    if (kind == 2)
      return '"' + letters() + '"';
    std::vector<std::string> items;
    for (auto count = random() % 6; count > 0; --count)
      items.push_back((kind == 3 ? "" : '"' + letters() + std::to_string(count) + "\":") + json(depth - 1));
    return (kind == 3 ? '[' : '{') + strings::join(items, ",") + (kind == 3 ? ']' : '}');
  }

  std::mt19937 random{1};
};

} // namespace

CAF_TEST(what a script leaves alone comes out unchanged) {
  auto actor = scripted(R"(function handle(record, state)
    troupe.send("out", nil, {state.last})
    record.value.gone, record.value.added = nil, true
    state.last = record.value
    return record.value
  end)");
  generator make;
  std::string previous = "{}";
  for (int round = 0; round < 2'000; ++round) {
    const auto start = "{\"z\":" + make.json(4) + ",\"b\":" + make.json(1);
    CAF_REQUIRE_EQUAL(outcome(actor, start + ",\"gone\":" + make.json(1) + '}'), start + ",\"added\":true}");
    CAF_REQUIRE_EQUAL(actor.sent("out").at(0).value<std::string>(), previous);
    previous = '[' + start + ",\"added\":true}]";
  }
}

CAF_TEST(an unchanged record keeps its bytes and headers) {
  auto actor = scripted("function handle(r) r.headers.gone, r.headers.new = nil, 5; troupe.send('out', r) end");
  for (const auto* value :
       {"{ \"a\": \"\\u00e9\\/\", \"b\": -0 }\r\n", "{\"a\":\"\xE9\"}", "\xFF", "1.50", "", "{broken"}) {
    actor.handle("in", {"\xFE", value, {{"z", "1"}, {"gone", ""}, {"a", std::nullopt}, {"z", "2"}}, 77});
    const auto sent = actor.sent("out").at(0);
    CAF_CHECK(sent.key() == "\xFE" && sent.has_value() && sent.value() == value && sent.timestamp() == 77);
    auto shown = [](const auto& header) { return std::string{header.key}.append(header.value.value_or("-")); };
    CAF_CHECK_EQUAL(strings::join(sent.headers(), " ", shown), "z1 a- z2 new5");
  }
  actor.handle("in", {"tombstone"});
  CAF_CHECK(!actor.sent("out").at(0).has_value());
}

CAF_TEST(values and helpers) {
  for (const auto& [body, expected] : text_pairs{
           {"return {b = {}, a = troupe.array(), c = troupe.null, d = 4 / 2}", R"({"a":[],"b":{},"c":null,"d":2.0})"},
           {"return {v.none or 'default', v.long, v.price + 1}", R"(["default",12345678901234567890123,2.5])"},
           {"return {tonumber(v.long) > 1e22, tonumber('ff', 16), tonumber('x') == nil}", "[true,255,true]"},
           {"return ({[v.long] = 1})[troupe.from_json('12345678901234567890123')]", "1"},
           {"return {v.long == troupe.from_json(tostring(v.long)), v.long == troupe.from_json(tostring(v.long) .. 0)}",
            "[true,false]"},
           {"local s = '' v.a = 1 for k in pairs(v) do s = s .. k .. ' ' end return s", "price none long a "},
           {"local t, keys = {}, {} for _, last in ipairs{7, 10, 3, 9, 1, 5} do\n"
            "  t[troupe.from_json(tostring(v.long) .. last)], t[last + 0.5] = last, -last end\n"
            "for _, last in pairs(t) do keys[#keys + 1] = last end return keys",
            "[-1,-3,-5,-7,-9,-10,1,3,5,7,9,10]"},
           {"return {#fixed, table.concat(fixed), next(fixed), fixed}", R"([2,"34",1,[3,4]])"},
           {"local t = {3, 1, 2} table.sort(t) table.insert(t, 1, table.remove(t)) return t", "[3,1,2]"},
           {"return {pcall(error, 'no')}", R"([false,"no"])"},
           {"return troupe.sha256('abc'):sub(1, 8) .. troupe.sha256('what do ya want for nothing?', 'Jefe'):sub(1, 8)",
            "ba7816bf5bdcc146"},
           {"return troupe.format_time(troupe.parse_time('1.7.2026 12:00', '%d.%m.%Y %H:%M', 'Europe/Berlin'))",
            "2026-07-01T10:00:00.000Z"},
           {"return troupe.hmac('what do ya want for nothing?', 'Jefe'):sub(1, 8)", "5bdcc146"},
           {"return troupe.sha256(('a-b-c'):gsub('-', '')):sub(1, 8)", "ba7816bf"},
           {"return troupe.sha256(('a-b'):gsub('-', ''), 7) == troupe.hmac('ab', '7')", "true"},
           {"return (pcall(troupe.hmac, ('a-b'):gsub('-', '')))", "false"},
           {"return troupe.parse_time(('1970_01_02'):gsub('_', '-'))", "86400000"},
           {"return troupe.parse_time('1969-12-31T23:59:59.5Z')", "-500"},
           {"return troupe.to_base64('any') .. troupe.from_base64('YW\\r\\n55Pz4_Pg')", "YW55any?>?>"},
           {"return troupe.from_json('[\"\\xE9\"]')", R"(["é"])"},
           {"return ('a-b.c'):gsub('[%w_-.]', '*')", "*-*.*"},
           {"return troupe.regex.match(('1'):rep(1e5) .. ' Zoë', [[\\pL{1,40}]])", "Zoë"},
           {"return troupe.regex.gsub('\\xE9 pw=s\\xE9c\\x80t ok', [[pw=\\S+]], '*')", "\xE9 * ok"},
           {"local t = {[7] = print, a = '\\xFF'} t[t] = t print(t, 0 / 0) return 1", "1"},
           {"return troupe.format_time(0, '%H:%M', 'Asia/Kolkata')", "05:30"},
           {"return troupe.regex.gsub('éb', 'x*', '-') .. troupe.regex.match('a Cat', [[(?i)\\b(cat|dog)]])",
            "-é-b-Cat"},
           {"return tostring(('a'):rep(5000):find(('a*'):rep(30) .. 'b'))", "nil"},
           {"return troupe.to_json(troupe.from_json('[1.10, null]')) .. troupe.settings.unit", "[1.10,null]kg"}}) {
    auto actor = scripted("local fixed = {3, 4} function handle(r) local v = r.value " + body + " end",
                          {{"settings.unit", "kg"}});
    CAF_CHECK_EQUAL(outcome(actor, R"({"price":1.50,"none":null,"long":12345678901234567890123})"), expected);
  }
}

CAF_TEST(a long decimal keeps its digits wherever it is moved) {
  const std::string input = R"({"a":1.123456789012345678,"b":0.1,"c":0.10000000000000000001})";
  for (const auto& [body, expected] : text_pairs{
           {"return {total = v.a, list = {v.a}}", R"({"list":[1.123456789012345678],"total":1.123456789012345678})"},
           {"return {v.a * 2, type(v.a)}", R"([2.2469135780246914,"number"])"},
           {"return v", input},
           {"return {v.c, v.b, 0.1}", "[0.10000000000000000001,0.1,0.1]"},
           {"return {v.b == 0.1, v.c == 0.1, v.c > v.b}", "[true,false,true]"},
           {"v.a, v.b, v.c = nil, v.c, v.b return v", R"({"b":0.10000000000000000001,"c":0.1})"}}) {
    auto actor = scripted("function handle(r) local v = r.value " + body + " end");
    CHECK_CONTAINS(outcome(actor, input), expected);
  }
}

CAF_TEST(the digits of a decimal are kept in the state and do not reach other records) {
  auto actor = scripted("function handle(r, state) state.first = state.first or r.value[1] return {state.first} end");
  CAF_CHECK_EQUAL(outcome(actor, "[1.123456789012345678]"), "[1.123456789012345678]");
  CAF_CHECK_EQUAL(outcome(actor, "[2]"), "[1.123456789012345678]");
  auto echo = scripted("function handle(r) return {r.value[1]} end");
  for (const std::string number : {"1.000000000000000001", "1.000000000000000002", "1.0"})
    CAF_CHECK_EQUAL(outcome(echo, "[" + number + "]"), "[" + number + "]");
}

CAF_TEST(different decimals are different numbers within a call) {
  auto actor = scripted(R"(function handle(r, state)
    local before = state.amount
    state.amount = r.value[1]
    return {before or 0, state.amount, (before or 0) < state.amount}
  end)");
  std::string before = "0";
  for (const auto& [amount, has_grown] : text_pairs{{"1.123456789012345678", "true"},
                                                    {"1.123456789012345679", "true"},
                                                    {"1.123456789012345679", "false"},
                                                    {"1.1234567890123457", "true"},
                                                    {"1.123456789012345677", "false"},
                                                    {"-0.99999999999999999999", "false"},
                                                    {"-1.0", "false"},
                                                    {"1.00000000000000000001e+3", "true"},
                                                    {"1000.0", "false"}}) {
    CAF_CHECK_EQUAL(outcome(actor, "[" + amount + "]"), "[" + before + "," + amount + "," + has_grown + "]");
    before = amount;
  }
}

CAF_TEST(any number of decimals with one double can be moved) {
  std::string list;
  for (int last = 11; last < 40; last += 2)
    list += (list.empty() ? "[" : ",") + std::string{"1.1234567890123456789"} + std::to_string(last);
  list += "]";
  auto actor = scripted("function handle(r) return table.move(r.value, 1, #r.value, 1, {}) end");
  CAF_CHECK_EQUAL(outcome(actor, list), list);
}

CAF_TEST(two ways to print one double are one number) {
  auto actor = scripted(R"(function handle(r, state)
    state.price = r.value[1]
    return {state.price, state.price == 19.99, r.value}
  end)");
  CAF_CHECK_EQUAL(outcome(actor, "[19.989999999999998]"), "[19.99,true,[19.989999999999998]]");
  CAF_CHECK_EQUAL(outcome(actor, "[19.99]"), "[19.99,true,[19.99]]");
}

CAF_TEST(an empty table takes the kind of the field that it replaces) {
  auto actor = scripted(R"(function handle(r)
    local v = r.value
    v.list, v.map, v.rows[1], v.rows[2], v.new, v.swapped = {}, {}, {}, {}, {}, v.empty
    return v
  end)");
  CAF_CHECK_EQUAL(outcome(actor, R"({"map":{"a":1},"list":[1],"rows":[[1],{"a":1}],"empty":{},"swapped":[1]})"),
                  R"({"map":{},"list":[],"rows":[[],{}],"empty":{},"swapped":{},"new":{}})");
}

CAF_TEST(a mistake costs one record and changes nothing) {
  const std::string too_slow = "script:4: the call took more than 50 ms";
  const std::string too_large = "script:4: the script needs more than 4 MiB";
  text_pairs mistakes{
      {"while true do end", too_slow},
      {"while true do pcall(function() while true do end end) end", too_slow},
      {"local s, t = ('x'):rep(1e6), {} for i = 1, 2e4 do t[i] = s end table.sort(t)", too_slow},
      {"troupe.regex.gsub(('a'):rep(5e5), 'a*b|a', '')", too_slow},
      {"pcall(function() local s = 'x' while true do s = s .. s end end)", too_large},
      {"pcall(string.rep, 'large', 1e6)", too_large},
      {"local function f() return 1 + f() end f()", too_large},
      {"local function f() string.gsub('a', 'a', f) end f()", "stack overflow"},
      {"string.rep('', 1e15)", "script:4: the string or table would be larger"},
      {"table.move({}, 1, 1e15, 2)", "script:4: the string or table would be larger"},
      {"string.find(('a'):rep(1e6), ('a?'):rep(1000))", "script:4: the pattern is too complex"},
      {"local s = ('x'):rep(1e5) while true do troupe.send('out', 'k', s) end", "script:4: one call may write at most"},
      {"local t = {} for i = 1, 3e5 do t[i] = i end", too_large},
      {"error({code = 409, [1] = state})", R"(script:4: {1:{"n":)"},
      {"error(404)", "script:4: 404"},
      {"troupe.tell_sender({})", "script:4: tell_sender(): no actor"},
      {"troupe.from_base64('%')", "script:4: the text is not valid base64"},
      {"require 'late'", "script:4: call require() at the top level"},
      {"state.loop = state", "contains itself"},
      {"state.ratio = 0 / 0", "cannot write state.ratio as JSON"},
      {"state.seen = {[7] = true}", "use tostring()"},
      {"troupe.send('out', 'k', {a = {'\\xFF'}})", "script:4: cannot write value.a.1 as JSON"},
      {"troupe.send('other', r)", "script:4: topic 'other' is not among"},
      {"troupe.send('out', {total = 1})", "script:4: a record has no field 'total'"},
      {"troupe.schedule('t', '1s')", "script:4: a timer needs"},
      {"troupe.sned()", "script:4: 'troupe.sned' is not defined"},
      {"return r.value.amount", "script:4: a string has no field 'amount'"},
      {"total = 1", "script:4: cannot set 'total'"},
      {"table.insert(fixed.list, 1)", "script:4: cannot set '1'"},
      {"string.len = nil", "script:4: cannot set 'len'"},
      {"step = 5", "top-level variable 'step'"},
      {"step = 5 error('no')", "script:4: no"}};
  for (const std::string name : {"io", "os", "debug", "load", "dofile", "loadfile", "package", "setmetatable"})
    mistakes.emplace_back("return " + name, "script:4: '" + name + "' is not defined");
  for (const auto& [mistake, error] : mistakes) {
    auto actor = scripted("local step, fixed = 1, {list = {}}\nfunction handle(r, state)\n"
                          "state.n = (state.n or 0) + step troupe.send('out', r)\nif r.value == 'bad' then "
                              + mistake + " end return state.n end",
                          {{"time_limit", error == too_slow ? "50ms" : "20s"}, {"memory_limit", "4MiB"}});
    for (const std::string count : {"1", "2"}) {
      CHECK_CONTAINS(outcome(actor, "bad"), error);
      CAF_CHECK_EQUAL(outcome(actor, "good"), count);
      CAF_CHECK_EQUAL(actor.sent("out").size(), 1u);
    }
  }
}

CAF_TEST(each writer and its reader agree) {
  CAF_CHECK_EQUAL(outcome_of(R"lua(
    for _ = 1, 2000 do
      local text = ""
      for _ = 1, any{0, 1, 2, 3, 7} do text = text .. any{"\0", "\xFF", "\xFB", "a", "\n"} end
      same(troupe.from_base64(troupe.to_base64(text)), text)
      local number = any{1, -1, 1.0, -0.1, 1 / 3} * any{0, 7, 1 << 53, math.maxinteger, 1e15, 1e22, 1e-300}
      same(troupe.from_json(troupe.to_json{number})[1], number)
      local letters = utf8.char(any{0, 34, 92, 127, 0x85, 0x2028, 0xFEFF, 0xFFFF, 0x10FFFF}, any{47, 0xE9})
      same(troupe.from_json(troupe.to_json{[letters] = letters})[letters], letters)
      local time = any{1, 1, -1} * any{0, 86400, 951782400, 1761440400, 1761436800, 9999999999} * 1000
      local zone = any{"UTC", "Europe/Berlin", "Asia/Kolkata"}
      local format = any{"", "milliseconds", "microseconds", "%FT%T.%f%z", "%d %b %Y %T%.f %z", "%F %T,%L %z", "%s%z", "seconds"}
      if time < -1e12 then zone = "UTC" end -- local mean time has no whole minutes
      if format ~= "%s%z" and format ~= "seconds" then time = time + any{0, 1, 50, 999} end
      same(troupe.parse_time(troupe.format_time(time, format, zone), format, zone), time)
    end)lua"),
                  "ok");
}

CAF_TEST(a regex reads bytes that are not UTF 8 as their letters) {
  CAF_CHECK_EQUAL(outcome_of(R"lua(
    local function converted(text) return (text:gsub("\xFF", "ÿ"):gsub("\x80", "€")) end
    local function matches(text, pattern)
      local all = {troupe.regex.gsub(text, pattern, "<%1>")}
      for one in troupe.regex.gmatch(text, pattern) do all[#all + 1] = one end
      local first, last = troupe.regex.find(text, pattern)
      return table.concat(all, "|") .. (first and text:sub(first, last) or "")
    end
    for round = 1, 2000 do
      local text = round % 100 == 0 and ("a"):rep(5000) or ""
      for _ = 1, any{1, 4, 9} do text = text .. any{"a", " ", "\xFF", "\x80", "ü"} end
      local pattern = any{".", [[\S+]], [[\pL+]], "ÿ", "(€|ü)a?", "[^a]*", "^..", ".$", ""}
      same(converted(matches(text, pattern)), matches(converted(text), pattern))
    end)lua"),
                  "ok");
}

CAF_TEST(nothing of one record reaches the next) {
  const std::string script = R"(function handle(r)
    local seen = troupe.to_json{value = r.value, key = troupe.decoded_key()}
    r.value = r.headers.value and troupe.from_json(r.headers.value) or r.value
    troupe.send("out", r)
    troupe.send("out", nil, seen)
  end)";
  const std::vector<std::optional<std::string_view>> texts{
      std::nullopt, "", R"({"a":1})", R"({"b":[{"a":null}]})", R"({"a":1,)", "[1.50]", "text"};
  auto outputs = [](testing::test_handler& actor, const outgoing_message& record) {
    actor.handle("in", record);
    return strings::join(actor.sent("out"), " ",
                         [](const message& one) { return one.has_value() ? one.value() : "-"; });
  };
  auto used = scripted(script);
  for (const auto& value : texts)
    for (const auto& key : texts)
      for (const auto& before : texts) {
        auto fresh = scripted(script);
        const outgoing_message record{key, value, {{"value", R"({"a":1})"}}};
        outputs(used, {before, before});
        CAF_REQUIRE_EQUAL(outputs(used, record), outputs(fresh, record));
      }
  CHECK_CONTAINS(outputs(used, {"k", std::nullopt, {{"value", R"({"a":1})"}}}), R"({"a":1} )");
}

CAF_TEST(a record has the type that the script gives it) {
  auto actor = scripted(R"(function handle(r)
    troupe.send("out", r)
    r.type = "changed"
    troupe.send("out", r)
    troupe.send("out", {value = "", type = "new"})
    troupe.tell("out", "k", ("a"):gsub("a", "b"))
  end)");
  actor.handle("in", {"k", "v", {{type_header, "first"}}});
  CAF_CHECK_EQUAL(
      strings::join(actor.sent("out"), " ", [](const message& one) { return one.header(type_header).value_or("-"); }),
      "first changed new -");
}

CAF_TEST(instances draw different random numbers) {
  std::set<std::string> drawn;
  for (int start = 0; start < 20; ++start) {
    auto actor = scripted("function handle() return math.random(0) end");
    drawn.insert(outcome(actor, ""));
  }
  CAF_CHECK_EQUAL(drawn.size(), 20u);
}

CAF_TEST(garbage does not count against the memory limit) {
  for (const std::string edit :
       {"text:gsub('^y', 'z')", "text:upper()", "table.concat{text, 'z'}", "('%s!'):format(text)"}) {
    auto actor = scripted(R"(function handle(r)
      local held, text = {}, ("y"):rep(1e5)
      for i = 1, tonumber(r.value) do held[i] = ("x"):rep(1000) .. i end
      for i = 1, 100 do local edited, numbered = )"
                              + edit + R"(, text .. i end
      return #held
    end)",
                          {{"memory_limit", "4MiB"}, {"time_limit", "20s"}});
    for (int held = 2'100; held <= 3'100; held += 100)
      CAF_CHECK_EQUAL(outcome(actor, std::to_string(held)), std::to_string(held));
  }
}

CAF_TEST(a state is read when it is first used) {
  for (const auto& [use, expected] : text_pairs{{"state[2]", "4"},
                                                {"#state", "2"},
                                                {"state", "[3,4]"},
                                                {"{next(state)}", "[1,3]"},
                                                {"{pairs(state)()}", "[1,3]"},
                                                {"{ipairs(state)(state, 0)}", "[1,3]"},
                                                {"table.concat(state)", "34"},
                                                {"table.remove(state)", "4"},
                                                {"table.move({5}, 1, 1, 1, state)", "[5,4]"}}) {
    auto actor = scripted("function handle(r, state) if r.value == 'use' then return " + use
                          + " elseif r.value == 'set' then state[1], state[2] = 3, 4 end end");
    for (const auto* value : {"set", "other"})
      outcome(actor, value);
    CAF_CHECK_EQUAL(outcome(actor, "use"), expected);
  }
  // Its entries fit into the memory as one table that they share, but not once they are read.
  auto actor = scripted(R"(function handle(r, state)
    local entry = {name = "x"}
    for i = 1, r.value == "fill" and 10000 or 0 do state[i] = entry end
    if r.value == "delete" then troupe.delete() end
    return r.value == "read" and #state or "untouched"
  end)",
                        {{"memory_limit", "1MiB"}});
  for (const auto* value : {"fill", "other"})
    CAF_CHECK_EQUAL(outcome(actor, value), "untouched");
  CHECK_CONTAINS(outcome(actor, "read"), "needs more than 1 MiB");
  CAF_CHECK_EQUAL(outcome(actor, "delete"), "untouched");
  CAF_CHECK_EQUAL(outcome(actor, "read"), "0");
}

CAF_TEST(a field can be the key of the state) {
  auto actor = scripted("function handle(r, state) state.n = (state.n or 0) + 1 return r.key .. state.n end",
                        {{"key", "user.id"}});
  for (const auto* value : {R"({"user":{"id":7}})", R"({"user":{"id":"7"}})", R"({"user":{"id":8}})"})
    actor.handle("in", {std::nullopt, value});
  actor.handle("in", {"tombstone"});
  for (const auto* value : {R"({"user":{"id":null}})", R"({"user":{}})"})
    try {
      actor.handle("in", {std::nullopt, value});
      CAF_FAIL("a record without the key was handled");
    } catch (const decode_error& thrown) {
      CHECK_CONTAINS(thrown.what(), "user.id");
    }
  CAF_CHECK_EQUAL(strings::join(actor.keys(), " "), "7 8");
  CAF_CHECK_EQUAL(actor.ask("7", "").value_or(""), "73");
}

CAF_TEST(an ask of a script without state has no effect) {
  auto actor = scripted("function handle(r) troupe.send('out', r) end", {{"keeps_state", "false"}});
  actor.ask("key", "asked");
  actor.tell("key", "told");
  CAF_CHECK_EQUAL(strings::join(actor.sent("out"), " ", [](const message& one) { return one.value(); }), "told");
}

CAF_TEST(a module is loaded once and keeps nothing between calls) {
  auto actor = scripted(R"(local money = require "lib.money"
    function handle(r) return money[r.value](money == require "lib.money") end)",
                        {{"modules.rates", "return {euro = 2}"},
                         {"modules.lib.money", R"(local name, rates, calls = ..., require "rates", 0
    return {convert = function(is_same) return {name, rates.euro, is_same} end,
            fail = function() return nil + 1 end,
            change = function() rates.euro = 3 end,
            count = function() calls = calls + 1 end})"}});
  CHECK_CONTAINS(outcome(actor, "fail"), "lib/money.lua:3: attempt to perform arithmetic");
  CHECK_CONTAINS(outcome(actor, "change"), "lib/money.lua:4: cannot set 'euro'");
  CHECK_CONTAINS(outcome(actor, "count"), "top-level variable 'calls'");
  CAF_CHECK_EQUAL(outcome(actor, "convert"), R"(["lib.money",2,true])");
  CHECK_CONTAINS(findings("require 'a'", "\nrequire 'a'"), "a.lua:2: module 'a' requires itself");
  CHECK_CONTAINS(findings("require '../a'"), "script:1: a module's name");
}

CAF_TEST(the check finds what needs no record) {
  std::string many_constants;
  for (int number = 0; number < 300; ++number)
    many_constants += "s.field" + std::to_string(number) + " = 1\n";
  for (const auto& [body, expected] : text_pairs{
           {"troupe.sned('x',\n'a'..os.date())",
            "script:2: 'troupe.sned' is not defined\nscript:3: 'os' is not defined"},
           {many_constants + "return typo", "script:302: 'typo' is not defined"},
           {"return function() return math.round(2.5) end", "script:2: 'math.round' is not defined"},
           {"troupe.regex.split ''", "script:2: 'troupe.regex.split' is not defined"},
           {"troupe.lookup('a', 1) troupe.tell(\"b\", 1, 1)", "script:2: lookup a\nscript:2: tell b"},
           {"troupe.send(r.key == 'k' and 'a' or 'b', r)", "script:2: send a\nscript:2: send b"},
           {"do local total = 0 end total = 1", "script:2: 'total' is not defined"},
           {"s = {n = s.n}", "script:2: cannot replace 's'"},
           {"troupe.tell('out', r.key:sub(1, 2), assert(tonumber(r.value, 16), 'no number'))",
            "script:2: the message of assert() becomes a further argument of troupe.tell"},
           {"troupe.send('out', r.value)", "script:2: send() takes this value for a whole record"},
           {"troupe.sha256((assert(r.key, 'a'))) troupe.sha256(assert(tonumber(r.key, 16)))", ""},
           {"troupe.send('out', r.key, r.value) troupe.send('out', r.key, assert(r.value, 'a'))", ""},
           {"local s = s s = {}", ""},
           {"local os, troupe = r, r os.date() troupe.sned('a', {os = 1}) troupe.send('a', r)", ""},
           {"s.os = 'os.date()' --[[ os.date() troupe.send('a', r) ]]", ""},
           {"troupe.send('a' .. r.key, r) troupe.send((r.key and 'a' or 'b') .. '-out', r)", ""},
           {"for k, v in pairs(r) do s[k] = {v = v, troupe.settings.optional, LIMITS.max} end troupe.send('out', r)",
            ""}})
    CAF_CHECK_EQUAL(findings("LIMITS = {}\nhandle = function(r, s) " + body + " end"), expected);
}

CAF_TEST(timers and deferred replies) {
  auto actor = scripted(R"(
    function handle(record, state)
      state.caller = troupe.reply_later()
      troupe.schedule("cancelled", 10)
      troupe.unschedule("cancelled")
      troupe.schedule("first", "1m")
      troupe.schedule_at("deleted", troupe.now() + 90000)
    end
    function expired(timer, state)
      troupe.reply(state.caller, {timer.key, timer.name})
      troupe.delete()
    end)");
  CAF_CHECK_EQUAL(outcome(actor, ""), "(deferred)");
  actor.advance(59s);
  CAF_CHECK(actor.replies().empty());
  actor.advance(1h);
  CAF_CHECK_EQUAL(strings::join(actor.replies(), " "), R"(["key","first"])");
  CAF_CHECK(actor.keys().empty());
}

CAF_TEST(a script and a compiled entity tell each other) {
  const auto* topology = R"(
    node = [{}, {allow_scripts = true}, {}]
    topic = [{name = "in", partitions = 3}, {name = "pings"}]
    [[actor]]
    name = "partner"
    type = "partner"
    inputs = ["pings"]
    outputs = ["in"]
    [[actor]]
    name = "script"
    type = "lua"
    inputs = ["in"]
    outputs = ["pings"]
    options.script = """
      function handle(record, state)
        if record.type then return troupe.reply(state.caller, record.type) end
        state.caller = troupe.reply_later()
        troupe.tell("partner", "other", "", "ping")
      end""")";
  testing::test_cluster cluster{{.topology = topology, .actors = application{}.add_entity<cpp_partner>("partner")}};
  cluster.advance(15s);
  CAF_CHECK_EQUAL(cluster.client().ask("script", "key", "").value_or("no reply"), "pong");
  CAF_CHECK_EQUAL(strings::join(cluster.instances("script"), " ", [](const auto& one) { return one.node; }),
                  "n2 n2 n2");
}

CAF_TEST(patterns match as in the original library) {
  builtin::lua::pattern_functions patterns{builtin::lua::pattern_functions::syntax::lua};
  builtin::lua::sandbox box{{.cpu_time = 200s}};
  const auto failure = box.load(R"lua(
    local items = {"a", "b", ".", "%d", "%S", "%p", "%.", "[ab]", "[^a-c]", "[]%d-]", "[%W_]", "\xE9", "^", "$", "*", "\\",
                   "[%w_-.]", "[z-a]", "[^z-a]", "[.-%]]", "[a-]", "[^]]", "[%a-z]", "[\x80-\xFF]", "%z", "[%Z]", "%]", "]", "-", "%g"}
    local seed = 1
    local function any(list)
      seed = seed * 48271 % 2147483647
      return list[seed % #list + 1]
    end
    local function results(library, text, pattern, start)
      local all = {}
      local function add(...) for _, one in ipairs({...}) do all[#all + 1] = one end all[#all + 1] = "|" end
      add(library.find(text, pattern, start))
      add(library.match(text, pattern, start))
      add(library.gsub(text, pattern, "<%1%%%0>"))
      add(library.gsub(text, pattern, {a = 1}, 2))
      add(library.gsub(text, pattern, add))
      for first, second in library.gmatch(text, pattern, start) do add(first, second) end
      return table.concat(all, ",")
    end
    for _ = 1, 3000 do
      local pattern, text, start = "", "", any{1, 1, 2, -2, 0, 9}
      for _ = 1, any{0, 1, 2, 2, 3, 4} do
        pattern = pattern .. any{"%s", "%s", "(%s)", "%s()"}:format(any(items) .. any{"", "", "*", "+", "-", "?"})
      end
      for _ = 1, any{0, 3, 8} do text = text .. any{"a", "a", "b", "1", " ", "\n", ".", "]", "\xE9", "^", "\0", "-", "_", "z"} end
      local ours, theirs = results(translated, text, pattern, start), results(original, text, pattern, start)
      assert(ours == theirs, ("%q in %q: %q, not %q"):format(pattern, text, ours, theirs))
    end)lua",
                                [&](lua_State* vm) {
                                  luaL_requiref(vm, "original", luaopen_string, 1);
                                  lua_newtable(vm);
                                  patterns.add_to_table(vm);
                                  lua_setglobal(vm, "translated");
                                });
  CAF_CHECK_EQUAL(failure ? failure->to_string() : "", "");
}
