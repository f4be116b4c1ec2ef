"""Actors of the type lua: checking and changing a script, failures and schemas."""

import collections
import json
import pathlib
import random
import time

import process
from builtin_actors_test import await_error, grouped, new_node, rows, values
from commands import troupe
from report import Cases, check, check_contains, check_equal, expect, main

cases = Cases("scripts")
ACTOR = "[[actor]]\nname = 'a'\ntype = 'lua'\ninputs = ['in']\n"
LETTERS = "dead_letter_topic = 'failed'\n"
ACCOUNT = """local fee = %d
function handle(record, state)
  state.commands = (state.commands or 0) + 1
  local balance = (state.balance or 0) + record.value.cents - fee
  if balance >= 0 then state.balance = balance end
  troupe.send("out", record.key, {state.commands, state.balance or 0})
end
"""


def topology(folder, script, extra="", partitions=1, outputs=("out",)):
    """The script's file is as an editor on Windows may write it."""
    (folder / "a.lua").write_text(script, encoding="utf-8-sig", newline="\r\n")
    topics = "".join(f"[[topic]]\nname = '{name}'\n" for name in ("failed", *outputs, "in"))
    path = folder / "actors.toml"
    path.write_text(
        f"{topics}partitions = {partitions}\n{ACTOR}outputs = {list(outputs)}\noptions.script_file = 'a.lua'\n{extra}"
    )
    return path


@cases.case
def mistakes_name_their_line():
    folder = pathlib.Path(process.workdir("scripts"))
    path = topology(folder, "function handle(record)\n  return = 1\nend\n")
    check_contains(troupe("try", path, code=2, input=b"").err, "line 2", "a.lua", "actor 'a'")
    valid = "options.script = 'function handle(r, s) end'\n"
    for options, *expected in [
        ("options.script = '''\nfunction handle(r)\n  x ==\nend\n'''", "line 7", "script:2:"),
        ("options.script = '''function handle(r)\n  x ==\nend'''", "line 6", "script:2:"),
        ('options.script = "\\n\\nx =="', "line 5", "script:3:"),
        ("options.script = 'local function handle(r) end'", "without `local`"),
        ("options.script = 'while true do end'\noptions.time_limit = '10ms'", "endless loop"),
        ("options.script = 'function handle(r, s) s = {} end'", "script:1: cannot replace 's'"),
        (f"options.script = '--{'x' * 35_000}'", "has 35002 bytes", "may have 32000"),
        ("options.script = 'require \"lib.gone\"'", "line 5", "script:1: cannot require", "lib/gone.lua"),
        ("options.script = 'require \"a\"'", "line 2, column 1 of", "a.lua:2:"),
        ("options.script = 'function handle(r) end'\noptions.key = 'user'", "options.key needs a script with state"),
        ("options.script_file = 'missing.lua'", "cannot read the script", "missing.lua"),
        ("", "options.script or options.script_file is required"),
        (valid + "options.time_limt = '1s'", "did you mean 'time_limit'"),
        (valid + "mode = 'queue'", "cannot be a queue"),
    ]:
        path.write_text(f"{ACTOR}{options}\n[[topic]]\nname = 'in'\n[[node]]\nallow_scripts = true\n")
        done = troupe("config", "check", path, code=None)
        check(done.returncode != 0, f"accepted: {options}")
        check_contains(done.err, *expected)


@cases.case
def notes_name_their_line_and_pass_a_strict_check():
    script = """handle = function(r, s)
      troupe.sned("out", os.date())
      troupe.send("nowhere", troupe.lookup("prices", 1))
      troupe.tell("a", 1, 1)
      s = {n = 1}
    end"""
    notes = troupe("config", "check", "--strict", topology(pathlib.Path(process.workdir("scripts")), script)).err
    check_contains(notes, "line 2, column 1 of", "a.lua", "did you mean 'send'", "'os' is not defined")
    check_contains(notes, "script:3: topic 'nowhere' is not among the actor's outputs", "'prices'", "actor's tables")
    check_contains(notes, "script:4: topic 'in'", "script:5: cannot replace 's'", "allow_scripts = true")


@cases.background
def state_by_a_field_keeps_the_order_of_a_backlog_and_a_module_is_stored():
    script = """local steps = require "lib.steps"
    function handle(record, state)
      state.n = steps.after(state.n or 0)
      troupe.send("out", record.key, {record.value.step, state.n})
    end"""
    module = "return {\n  after = function(n) return n + %s end\n}"

    def send(steps):
        clicks = ({"key": str(n), "timestamp": began_ms + n, "value": {"user": f"u{n % 2}", "step": n}} for n in steps)
        site.produce("in", map(json.dumps, clicks), "--input-format", "json")

    def results():
        return [json.loads(row["value"]) for row in rows(site, "out") if row["key"] == "u0"]

    began_ms = int(time.time() - 100) * 1000
    with new_node(allow_scripts="true") as site:
        path = topology(site.folder, script, LETTERS + "options.key = 'user'", 3)
        file = site.folder / "lib/steps.lua"
        file.parent.mkdir()
        file.write_text(module % 1, encoding="utf-8-sig", newline="\r\n")
        alone = site.folder / "alone.toml"
        alone.write_text(path.read_text() + "\n[[node]]\nallow_scripts = true\n")
        troupe("config", "check", "--strict", alone)
        site.create_topic("in", 3)
        send(range(60))
        site.run("apply", path)
        expect(results, [[2 * n, n + 1] for n in range(30)], "the numbered clicks")
        check_equal(site.run("actor", "ask", "a", "u1", '{"step":0}').text.strip(), "", "the reply")
        check_equal(site.run("actor", "get", "a", "u1").rows, [{"n": 31}], "the state")
        file.write_text(module % "nil")
        check_contains(site.run("plan", path).text, "options.modules.lib.steps:", "+   2    after = function(n)")
        site.run("apply", path)
        file.unlink()
        site.stop()
        site.start()
        send([60])
        expect(lambda: "lib/steps.lua:2: attempt" in str(rows(site, "failed")), True, "the dead letter")


@cases.case
def a_trial_ends_although_its_timer_repeats():
    script = "function handle(r) troupe.schedule('t', 1) end function expired() troupe.send('out', 1, 2) handle() end"
    path = topology(pathlib.Path(process.workdir("scripts")), script)
    check_contains(troupe("try", path, "-k", ":", input=b"k:v").text, "topic out (1)")


@cases.background
def results_equal_a_model_through_kills_a_rescale_and_a_change():
    draw, balances, expected = random.Random(1), collections.Counter(), collections.defaultdict(list)

    def send(fee):
        commands = [(f"u{draw.randrange(20)}", draw.randrange(-90, 100)) for _ in range(500)]
        for key, cents in commands:
            balances[key] += cents - fee if balances[key] + cents >= fee else 0
            expected[key].append([len(expected[key]) + 1, balances[key]])
        site.produce("in", ["u1:{}", *(f'{key}:{{"cents":{cents}}}' for key, cents in commands)], "-k", ":")

    def results():
        by_key = grouped(rows(site, "out"), lambda row: row["key"])
        return {key: [json.loads(row["value"]) for row in own] for key, own in by_key.items()}

    with new_node(allow_scripts="true") as site:
        for fee, partitions in (0, 2), (0, 5), (3, 5):
            path = topology(site.folder, ACCOUNT % fee, LETTERS, partitions)
            if fee:
                expect(results, expected, "the results of the first script")
                plan = site.run("plan", path).text
                check_contains(plan, "-   1  local fee = 0\n", "+   1  local fee = 3\n", "    2  function handle")
                check("troupe.send" not in plan, f"the plan shows unchanged lines: {plan}")
            site.run("apply", path, deadline_s=180)
            send(fee)
            if partitions == 5:
                site.kill()
                site.start()
        expect(results, expected, "the results")
        check_equal(site.run("actor", "get", "a", "u1").rows[0]["balance"], balances["u1"], "the stored balance")
        check_equal(["script:4: attempt" in str(row) for row in rows(site, "failed")], [True] * 3, "the dead letters")
        site.run("plan", path, "--check")
        path.write_text(path.read_text().replace("options.script", 'options.key = "user"\noptions.script', 1))
        for text in ("former keys", "DISCARDS DATA"):
            check_contains(site.run("plan", path).text, text)
        stateless = topology(site.folder, "function handle(record) end", LETTERS + "options.keeps_state = false\n", 5)
        check_contains(site.run("plan", stateless).text, "abandons its state")


@cases.background
def a_script_that_loses_its_state_in_a_backlog_sends_each_output_once():
    count = 4000
    script = "function handle(%s) for _ = 1, %d do end troupe.send('out', record.key, '%s') end"
    with new_node(allow_scripts="true") as site:
        path = topology(site.folder, script % ("record, state", 1_000_000, "first"), partitions=3)
        site.run("apply", path)
        # Most keys are forwarded, which goes ahead of the slow handler.
        site.produce("in", [f"{key}:1" for key in range(count)], "-k", ":", "--partition", 0)
        process.wait_until(lambda: rows(site, "out"), 60, "the first outputs", 0.2)
        topology(site.folder, script % ("record", 0, "second"), partitions=3)
        site.run("apply", path)
        site.run("actor", "wait", "a", deadline_s=120)
        sent = rows(site, "out")
        check_equal({row["value"] for row in sent}, {"first", "second"}, "the scripts that shared the backlog")
        check_equal(sorted(int(row["key"]) for row in sent), list(range(count)), "the keys of the outputs")
        site.run("plan", path, "--check")


@cases.background
def a_script_needs_permission_and_waits_for_its_fix():
    with new_node() as site:
        path = topology(site.folder, "function handle(r)\n troupe.send('out', nil, 10 // r.value) end")
        check_contains(site.run("apply", path, code=None).err, "allow_scripts")
        site.stop()
        site.settings["allow_scripts"] = "true"
        site.start()
        site.run("apply", path)
        site.produce("in", ["5"])
        site.produce("in", ["k:0", "k:0"], "-k", ":")
        await_error(site, "a", "script:2:")
        check("a-changelog" not in site.run("topic", "list").text, "a script without state has a changelog")
        fixed = "function handle(r, s) s.n = (s.n or 6) + 1 troupe.send('out', nil, s.n) end"
        site.run("apply", topology(site.folder, fixed))
        expect(lambda: values(site, "out"), ["2", "7", "8"], "the outputs")
        site.stop()
        site.settings["allow_scripts"] = "false"
        site.start()
        expect(lambda: "allow_scripts" in site.run("status", code=None).text, True, "the advice of status")
        check_contains(site.run("plan", path, code=None).text, "start one with allow_scripts = true")


@cases.background
def registered_schemas_are_read_and_written():
    avro = '{"type":"record","name":"R","fields":[{"name":"n","type":"int"}]}'
    schemas = {"avro": avro, "json": '{"type":"object"}', "protobuf": 'syntax = "proto3"; message R { int32 n = 1; }'}
    extra = "".join(f"options.schemas.{name} = '{name}'\n" for name in schemas) + "".join(
        f"[[schema]]\nsubject = '{topic}-value'\nformat = '{name}'\ntext = '{schemas[name]}'\n"
        for topic, name in [("in", "avro"), *((name, name) for name in schemas)]
    )
    script = """function handle(r)
      r.value.n = r.value.n > 0 and r.value.n + 1 or "text"
      for _, topic in ipairs{"avro", "json", "protobuf"} do troupe.send(topic, r) end
    end"""
    with new_node(allow_scripts="true", schema_registry_listener=f"127.0.0.1:{process.free_port()}") as site:
        site.run("apply", topology(site.folder, script, LETTERS + extra, outputs=schemas))
        site.produce("in", ['{"n":-1}', '{"n":1}'], "--schema", "in-value")
        for topic in schemas:
            expect(lambda topic=topic: site.consume(topic, "--decode").rows, [{"n": 2}], topic)
            check(site.consume(topic).stdout.startswith(b"\0"), f"{topic} has no schema id")
        expect(lambda: "script:3: the value does not match" in str(rows(site, "failed")), True, "the dead letter")


if __name__ == "__main__":
    main(cases)
