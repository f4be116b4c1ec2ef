#define CAF_SUITE scripts

#include "actors/builtin/lua/lua_actor.hpp"
#include "actors/builtin/lua/patterns.hpp"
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
  definition.options = std::move(options);
  return testing::test_handler{builtin::script_type(), definition};
}

/// The reply or the error.
std::string outcome(testing::test_handler& actor, const std::string& value) try {
  return actor.ask("key", value).value_or("(deferred)");
} catch (const std::exception& thrown) {
  return thrown.what();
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
           {"local s = '' v.a = 1 for k in pairs(v) do s = s .. k .. ' ' end return s", "price none long a "},
           {"return {#fixed, table.concat(fixed), next(fixed), fixed}", R"([2,"34",1,[3,4]])"},
           {"local t = {3, 1, 2} table.sort(t) table.insert(t, 1, table.remove(t)) return t", "[3,1,2]"},
           {"return {pcall(error, 'no')}", R"([false,"no"])"},
           {"return troupe.sha256('abc'):sub(1, 8) .. troupe.sha256('what do ya want for nothing?', 'Jefe'):sub(1, 8)",
            "ba7816bf5bdcc146"},
           {"return troupe.format_time(troupe.parse_time('1.7.2026 12:00', '%d.%m.%Y %H:%M', 'Europe/Berlin'))",
            "2026-07-01T10:00:00.000Z"},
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
  for (const std::string name :
       {"io", "os", "debug", "load", "dofile", "loadfile", "require", "package", "setmetatable"})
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
    local items = {"a", "b", ".", "%d", "%S", "%p", "%.", "[ab]", "[^a-c]", "[]%d-]", "[%W_]", "\xE9", "^", "$", "*", "\\"}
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
      for _ = 1, any{0, 3, 8} do text = text .. any{"a", "a", "b", "1", " ", "\n", ".", "]", "\xE9", "^", "\0"} end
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
