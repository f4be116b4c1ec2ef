"""troupe actor history, and troupe actor reset with a selection"""

import json
import signal

import console_api
import node
import process
from commands import on_terminal
from report import Cases, check, check_contains, check_equal, expect, main

cases = Cases("repair")
KEYS = ["ada", "bob", "eve", "joe", "kim", "lee"]
# The state shows which inputs were handled, in which order, and by which version.
LISTING = """function handle(record, state)
  state.seen = (state.seen or "") .. "MARK" .. record.value.n
  troupe.send("@-out", record.key, {n = record.value.n, at = record.topic .. "-" .. record.partition .. "-" .. record.offset})
  if record.value.wake then troupe.schedule("wake", "1h") end
  return state
end
function expired(timer, state) end
"""
STATELESS = 'function handle(record) troupe.send("@-out", record.key, "MARK" .. record.value.n) end\n'


def deploy(broker, name, mark, script=LISTING, extra="", topic=""):
    file = broker.folder / f"{name}.toml"
    text = f"""
        topic = [{{name = "@-in", partitions = 3{topic}}}, {{name = "@-out"}}, {{name = "@-replies"}}]
        [[actor]]
        name = "@"
        type = "lua"
        inputs = ["@-in"]
        outputs = ["@-out", "@-replies"]
        replies = ["@-replies"]
        principal = "User:@"
        grant_acls = true
        options.script = QUOTES{script.replace("MARK", mark)}QUOTES
        """
    file.write_text(text.replace("@", name).replace("QUOTES", "'" * 3) + extra)
    broker.run("apply", file, "--yes", deadline_s=90)
    wait(broker, name)


def wait(broker, name):
    broker.run("actor", "wait", name, deadline_s=90)


def write(broker, name, numbers, *args, keys=KEYS, **fields):
    lines = [f"{key}:{json.dumps({'n': number, **fields})}" for number in numbers for key in keys]
    broker.produce(f"{name}-in", lines, "-k", ":", *args)


def seen(broker, name):
    return {key: broker.run("actor", "get", name, key).json["seen"] for key in KEYS}


def outputs(broker, topic):
    return broker.consume(topic, "--json", "--isolation", "read_committed").rows


def is_repeat(record):
    return "troupe.repeat" in json.dumps(record["headers"])


def spoil(broker, name, *args):
    """Each key has had the inputs 1 and 2, of which the second was handled wrongly. The script is right again."""
    deploy(broker, name, "+")
    write(broker, name, [1], *args)
    wait(broker, name)
    deploy(broker, name, "!")
    write(broker, name, [2], *args)
    wait(broker, name)
    deploy(broker, name, "+")


def repaired(*keys, then=""):
    return {key: ("+1+2" if key in keys else "+1!2") + then for key in KEYS}


# --- history ---


@cases.case
def each_change_is_a_version_and_an_old_one_can_be_applied_again(broker):
    awkward = 'options.settings."a b" = "\\u001b[31m $${HOME} \\"\\\\"\nhandler_timeout_ms = 20000'
    deploy(broker, "kept", "+", extra=awkward)
    for control in ("pause", "resume", "restart"):
        broker.run("actor", control, "kept")
    deploy(broker, "kept", "!")
    first, second = broker.command("actor", "history", "kept")
    check_equal([(one["version"], one["current"]) for one in (first, second)], [(1, False), (2, True)], "the versions")
    check_equal({first["principal"], second["principal"]}, {"User:ANONYMOUS"}, "the principals")
    check(first["time_ms"] < second["time_ms"], "the times do not ascend")
    difference = broker.run("actor", "history", "kept", "--diff", 1).out
    check_contains(difference, "handler.timeout.ms: 20000 -> (not set)", '"+"', '"!"')
    shown = broker.run("actor", "history", "kept", "--show", f"@{second['time_ms'] - 1}").out
    check("\x1b" not in shown + difference, "a control character reaches the terminal")
    (broker.folder / "again.toml").write_text(shown)
    broker.run("apply", broker.folder / "again.toml", "--yes")
    check_equal(broker.command("actor", "history", "kept")[2]["configs"], first["configs"], "version 3")
    check_contains(broker.refused("actor", "history", "kept", "--show", 9), "no version 9")
    check_contains(broker.refused("actor", "history", "kept", "--show", "end"), "is not a version")
    check_contains(broker.refused("actor", "history", "missing"), "there is no actor 'missing'")
    broker.run("actor", "delete", "kept", "--delete-state", "--yes", deadline_s=90)
    check_equal([one["current"] for one in broker.command("actor", "history", "kept")], [False] * 3, "after a deletion")
    deploy(broker, "kept", "+")
    check_equal([one["version"] for one in broker.command("actor", "history", "kept")], [1, 2, 3, 1], "the numbers")


@cases.case
def the_history_has_no_secret(broker):
    for secret in ("first-secret", "second-secret"):
        deploy(broker, "discreet", "+", extra=f'options.settings.hook = "https://example.invalid/?token={secret}"')
    check_contains(broker.run("actor", "history", "discreet").out, "a hidden value")
    shown = broker.run("actor", "history", "discreet", "--show", 1)
    check_contains(shown.err, "options.settings.hook")
    stored = broker.consume("__actor_history", "--json").out
    check_contains(stored, "discreet 1 ")
    check("-secret" not in stored + shown.text, "the history has a secret")
    masked = broker.folder / "masked.toml"
    masked.write_text(shown.out.replace('"+"', '"!"'))
    broker.run("apply", masked, "--yes")
    deploy(broker, "discreet", "!", extra='options.settings.hook = "https://example.invalid/?token=second-secret"')
    check_equal(len(broker.command("actor", "history", "discreet")), 3, "the versions, if the secret was kept")
    deploy(broker, "discreet", "+")
    check_contains(broker.run("apply", masked, "--yes", code=None).text, "write the real value")
    check(
        broker.produce("__actor_history", ["a:b"], "-k", ":", code=None).returncode != 0, "a client has written to it"
    )


@cases.case
def only_a_user_who_may_list_actors_reads_the_history_and_it_outlasts_a_kill(_):
    open_unless_denied = {"authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true"}
    with node.Node(
        process.workdir("history"), settings=SETTINGS | open_unless_denied | {"super_users": "User:x"}
    ) as broker:
        file = broker.folder / "copier.toml"
        for timeout_ms in (1000, 2000):
            file.write_text(
                'topic = [{name = "a"}, {name = "b"}]\n[[actor]]\nname = "copier"\ntype = "copy"\n'
                f'inputs = ["a"]\noutputs = ["b"]\nhandler_timeout_ms = {timeout_ms}'
            )
            broker.run("apply", file, "--yes")
            wait(broker, "copier")
        broker.kill()
        broker.start()
        check_equal([one["version"] for one in broker.command("actor", "history", "copier")], [1, 2], "the versions")
        user = ["acl", "add", "--user", "ANONYMOUS"]
        broker.run(*user, "--operation", "read", "--topic", "*")
        broker.run(*user, "--operation", "alter", "--cluster")
        broker.consume("a")
        check_contains(broker.refused("actor", "history", "copier"), "DescribeConfigs")
        denied = broker.consume("__actor_history", code=None)
        check(denied.returncode != 0 and not denied.out, f"Read on all topics opens the history: {denied.text}")


# --- a selection ---


@cases.case
def the_inputs_of_a_key_come_again_before_its_newer_ones(broker):
    spoil(broker, "keyed", "--partition", 1)  # most keys are forwarded from there
    broker.run("actor", "pause", "keyed")
    # By their timestamps, these would come first.
    earlier_ms = outputs(broker, "keyed-in")[0]["timestamp"] - 1000
    newer = [json.dumps({"key": key, "value": '{"n":3}', "timestamp": earlier_ms}) for key in KEYS]
    broker.produce("keyed-in", newer, "--input-format", "json")
    selection = ["actor", "reset", "keyed", *(word for key in KEYS[:4] for word in ("--key", key))]
    check_contains(broker.refused(*selection), "would handle 8 inputs of 4 keys again", "nothing was changed")
    (plan,) = broker.command(*selection, "--dry-run")
    check_equal((plan["keys"], plan["records"], plan["entries"], plan["changed"]), (4, 8, 4, False), "the plan")
    check_contains(broker.run(*selection, "--yes").err, "stays paused")
    for refused in (selection + ["--yes"], ["actor", "rescale", "keyed"], ["actor", "rename", "keyed", "other"]):
        check_contains(broker.refused(*refused), "an earlier reset")
    broker.run("actor", "resume", "keyed")
    wait(broker, "keyed")
    check_equal(seen(broker, "keyed"), repaired(*KEYS[:4], then="+3"), "the state")
    check_equal(len(broker.values("keyed-in")), 18, "the number of inputs")
    sent = outputs(broker, "keyed-out")
    repeats = [one["value"] for one in sent if is_repeat(one)]
    firsts = [one["value"] for one in sent if not is_repeat(one)]
    check_equal((len(repeats), len(firsts)), (8, 18), "the repeated and the other outputs")
    check(set(repeats) <= set(firsts), f"a repeated input has another position than its original: {repeats}")


@cases.case
def timers_are_forgotten_and_old_asks_get_no_reply(broker):
    deploy(broker, "asked", "!")
    write(broker, "asked", [1], wake=True)
    broker.run("actor", "ask", "asked", "ada", '{"n":2}', "--idempotency-key", "once")
    broker.run("actor", "ask", "asked", "ada", '{"n":2}', "--idempotency-key", "once")
    broker.refused("actor", "ask", "asked", "ada", "{}")
    write(broker, "asked", [3], "--header", "reply-to=asked-replies", keys=["ada"])
    wait(broker, "asked")
    deploy(
        broker,
        "asked",
        "+",
        LISTING.replace("record.value.wake", "false").replace("record.value.n\n", "(record.value.n or 0)\n"),
    )
    (done,) = broker.command("actor", "reset", "asked", "--key", "ada", "--yes")
    check_equal((done["records"], done["timers"]), (4, 1), "the inputs and the timers")
    wait(broker, "asked")
    check_equal(seen(broker, "asked")["ada"], "+1+2+3", "the state")
    check_equal(len(outputs(broker, "asked-replies")), 1, "the replies")
    timers = [broker.command("actor", "reset", "asked", "--key", key, "--dry-run")[0]["timers"] for key in KEYS[:2]]
    check_equal(timers, [0, 1], "the timers")


@cases.case
def an_actor_without_state_repeats_the_selected_inputs(broker):
    follower = '[[actor]]\nname = "follower"\ntype = "copy"\ninputs = ["plain-out"]\noutputs = ["plain-replies"]\n'
    deploy(broker, "plain", "!", STATELESS, follower + 'principal = "User:follower"\ngrant_acls = true')
    write(broker, "plain", range(10), "--partition", 0, keys=["ada"])
    wait(broker, "plain")
    deploy(broker, "plain", "+", STATELESS)
    selection = ["actor", "reset", "plain", "--where", "n!=4", "--from", 3, "--until", 7]
    check_contains(broker.run(*selection, "--dry-run").out, "3 inputs of 1 key", "plain-out", "follower (copy)")
    broker.run(*selection, "--yes")
    wait(broker, "follower")
    for topic in ("plain-out", "plain-replies"):
        check_equal([one["value"] for one in outputs(broker, topic) if is_repeat(one)], ["+3", "+5", "+6"], topic)
    check_contains(broker.refused("actor", "reset", "plain", "--where", "n>99", "--yes"), "no such input")


@cases.case
def a_wait_covers_the_repeated_inputs_also_if_the_script_fails_on_them(broker):
    failing = '"+" .. (record.headers["troupe.repeat"] and error("still wrong") or "") .. '
    for name, script in (("stuck", LISTING), ("stuck-plain", STATELESS)):
        deploy(broker, name, "+", script.replace('"MARK" .. ', failing))
        write(broker, name, [1])
        wait(broker, name)
        broker.run("actor", "reset", name, "--key", "ada", "--yes")
        check_contains(broker.refused("actor", "wait", name, deadline_s=90), "still wrong")
        deploy(broker, name, "+", script)
        check_equal(sum(map(is_repeat, outputs(broker, f"{name}-out"))), 1, f"the repeats of {name}")
    check_equal(seen(broker, "stuck"), dict.fromkeys(KEYS, "+1"), "the state")


@cases.case
def a_key_whose_inputs_may_be_gone_is_refused(broker):
    spoil(broker, "short")
    partitions = {one["key"]: one["partition"] for one in broker.consume("short-in", "--json").rows}
    safe = next(key for key in KEYS if partitions[key] != partitions["ada"])
    broker.run("topic", "delete-records", "short-in", "--partition", partitions["ada"], "--before", 1, "--yes")
    check_contains(
        broker.refused("actor", "reset", "short", "--key", "ada", "--yes"), "'ada' may be gone", "--allow-gaps"
    )
    broker.run("actor", "reset", "short", "--key", safe, "--yes")
    wait(broker, "short")
    check_equal(seen(broker, "short"), repaired(safe), "the state")
    broker.run("actor", "reset", "short", "--key", "ada", "--allow-gaps", "--yes")
    wait(broker, "short")
    check_equal(seen(broker, "short")["ada"], "+2", "the state from the inputs that are left")
    deploy(broker, "compacted", "+", topic=', cleanup_policy = "compact"')
    write(broker, "compacted", [1])
    wait(broker, "compacted")
    check_contains(broker.refused("actor", "reset", "compacted", "--key", "ada", "--yes"), "is compacted")
    check_contains(broker.refused("actor", "reset", "compacted", "--yes"), "is compacted", "--force")
    check_contains(broker.refused("actor", "reset", "short", "--yes"), "cannot be rebuilt", "--force")
    check_equal(seen(broker, "short")["ada"], "+2", "the state after a refused reset")
    broker.run("actor", "reset", "short", "--yes", "--force")


@cases.case
def state_from_a_former_input_is_a_gap(broker):
    spoil(broker, "moved")
    file = broker.folder / "moved.toml"
    file.write_text(file.read_text().replace("moved-in", "moved-new"))
    broker.run("apply", file, "--yes", deadline_s=90)
    broker.produce("moved-new", ['ada:{"n":3}'], "-k", ":")
    wait(broker, "moved")
    reset = ["actor", "reset", "moved", "--key", "ada", "--yes"]
    check_contains(broker.refused(*reset), "'moved-in' is no longer an input", "--allow-gaps")
    broker.run("topic", "delete", "moved-in", "--yes")
    check_contains(broker.refused("actor", "reset", "moved", "--key", "bob", "--yes"), "'bob' may be gone", "no input")
    check_equal(seen(broker, "moved"), repaired() | {"ada": "+1!2+3"}, "the state")


@cases.case
def inputs_that_a_whole_reset_left_out_stay_out(broker):
    spoil(broker, "anew")
    for number, how in ((3, ["--to", "end"]), (4, ["--keep-offsets"])):
        broker.run("actor", "reset", "anew", *how, "--yes", deadline_s=90)
        write(broker, "anew", [number])
        wait(broker, "anew")
        broker.run("actor", "reset", "anew", "--key", "ada", "--yes", deadline_s=90)
        wait(broker, "anew")
        check_equal(seen(broker, "anew"), dict.fromkeys(KEYS, f"+{number}"), f"the state after {how}")


@cases.case
def a_delay_ends_the_same_sessions_again(broker):
    script = """function handle(record, state)
      state.count = (state.count or 0) + 1
      troupe.schedule("idle", 500)
      return state
    end
    function expired(timer, state) troupe.send("@-out", timer.key, state.count) troupe.delete() end
    """
    deploy(broker, "cart", "", script)

    def sessions():
        return [(int(one["value"]), is_repeat(one)) for one in outputs(broker, "cart-out")]

    write(broker, "cart", [1, 2], keys=["ada"])
    expect(sessions, [(2, False)], "the first session")
    write(broker, "cart", [3], keys=["ada"])
    expect(sessions, [(2, False), (1, False)], "both sessions")
    broker.run("actor", "reset", "cart", "--key", "ada", "--yes", deadline_s=90)
    expect(lambda: sessions()[2:], [(2, True), (1, True)], "the repeated sessions")


@cases.case
def a_dead_letter_does_not_count_twice(broker):
    letters = 'dead_letter_topic = "lettered-dead"'
    broker.run("topic", "create", "lettered-dead")
    deploy(broker, "lettered", "+", LISTING.replace("record.value.wake", 'error("wrong")'), letters)
    write(broker, "lettered", [1], "--partition", 1)  # most keys are forwarded from there
    wait(broker, "lettered")
    deploy(broker, "lettered", "+", extra=letters)
    broker.run("actor", "pause", "lettered")
    for key in KEYS:
        reset = ["actor", "reset", "lettered", "--key", key, "--yes"]
        check_contains(broker.refused(*reset), f"the dead letters of '{key}'", "--skip")
    broker.run("actor", "replay", "lettered", "--key", "ada", "--skip")
    for key in KEYS[1:]:
        broker.run("actor", "replay", "lettered", "--key", key)
        check_contains(broker.refused("actor", "reset", "lettered", "--key", key, "--yes"), "or a replay")
        broker.run("actor", "resume", "lettered")
        wait(broker, "lettered")
        broker.run("actor", "pause", "lettered")
    broker.run("actor", "reset", "lettered", "--from", "beginning", "--whole-keys", "--yes")
    broker.run("actor", "resume", "lettered")
    broker.run("actor", "replay", "lettered")
    wait(broker, "lettered")
    check_equal(seen(broker, "lettered"), dict.fromkeys(KEYS, "+1"), "the state")


@cases.case
def nor_does_that_of_an_actor_without_state(broker):
    letters = 'dead_letter_topic = "forgetful-dead"'
    broker.run("topic", "create", "forgetful-dead")
    deploy(broker, "forgetful", "+", 'function handle(record) error("wrong") end\n', letters)
    write(broker, "forgetful", [1], keys=["ada"])
    wait(broker, "forgetful")
    deploy(broker, "forgetful", "+", STATELESS, letters)
    reset = ["actor", "reset", "forgetful", "--key", "ada", "--yes"]
    check_contains(broker.refused(*reset), "the dead letters of 'ada'", "--skip")
    broker.run("actor", "replay", "forgetful", "--key", "ada", "--skip")
    broker.run(*reset)
    broker.run("actor", "replay", "forgetful")
    wait(broker, "forgetful")
    check_equal([one["value"] for one in outputs(broker, "forgetful-out")], ["+1"], "the outputs")


@cases.case
def state_in_a_cycle_is_refused(broker):
    back = '[[actor]]\nname = "back"\ntype = "copy"\ninputs = ["looped-replies"]\noutputs = ["looped-in"]\n'
    deploy(broker, "looped", "+", extra=back + 'principal = "User:back"\ngrant_acls = true')
    write(broker, "looped", [1])
    wait(broker, "looped")
    check_contains(broker.refused("actor", "reset", "looped", "--key", "ada", "--yes"), "can come back to it")
    check_contains(broker.refused("actor", "reset", "looped", "--yes"), "can come back to it", "actor 'back' gets")
    broker.run("actor", "reset", "looped", "--to", "end", "--yes")


@cases.case
def a_selection_that_cannot_be_right_is_refused(broker):
    spoil(broker, "strict")
    reset = ["actor", "reset", "strict", "--yes"]
    check_contains(broker.refused(*reset, "--where", "n=2"), "count twice", "--whole-keys")
    check_contains(broker.refused(*reset, "--key", "nobody"), "no such input")
    check_contains(broker.refused(*reset, "--where", "n=", "--where", "", code=2), "is not a condition")
    check_contains(broker.refused(*reset, "--allow-gaps", code=2), "select the inputs")
    check_contains(broker.refused(*reset, "--key", "ada", "--to", "end", code=2), "excludes")
    check_equal(seen(broker, "strict"), repaired(), "the state")
    broker.run(*reset, "--where", "n=2", "--where", "key=bob", "--whole-keys")
    wait(broker, "strict")
    check_equal(seen(broker, "strict"), repaired("bob"), "the state")
    deploy(broker, "rekeyed", "+", extra='options.key = "n"')
    check_contains(broker.refused("actor", "reset", "rekeyed", "--key", "1", "--yes"), "computes the keys")


@cases.case
def a_confirmed_reset_does_what_its_plan_has_counted(broker):
    spoil(broker, "busy")

    def write_more():
        write(broker, "busy", [3])
        wait(broker, "busy")

    code, screen = on_terminal(broker, "yes", "actor", "reset", "busy", "--key", "ada", meanwhile=write_more)
    check_equal(code, 1, f"the exit code after {screen}")
    check_contains(screen, "would handle 2 inputs", "now have 3 inputs")
    wait(broker, "busy")
    check_equal(seen(broker, "busy"), repaired(then="+3"), "the state")
    code, screen = on_terminal(broker, "yes", "actor", "reset", "busy", "--key", "ada")
    check_equal(code, 0, f"the exit code after {screen}")
    wait(broker, "busy")
    check_equal(seen(broker, "busy"), repaired("ada", then="+3"), "the state")


@cases.case
def a_killed_command_and_a_killed_node_lose_nothing(broker):
    script = "function handle(record, state) state.seen = ((state.seen or 0) * 31 + record.value.n MARK) % 1000003 end"
    numbers = range(20_000)
    deploy(broker, "hardy", "+ 1", script)
    write(broker, "hardy", numbers)
    wait(broker, "hardy")
    deploy(broker, "hardy", "", script)
    reset = ["actor", "reset", "hardy", "--from", "beginning", "--whole-keys", "--yes"]
    command = process.launch([broker.binary, *reset, "--server", broker.address], broker.folder / "reset.log")

    def has_copies():
        return broker.run(
            "consume",
            "hardy-replay",
            "--from",
            "beginning",
            "--until-end",
            "-n",
            1,
            "--isolation",
            "read_uncommitted",
            code=None,
        ).out

    process.wait_until(lambda: has_copies() or command.poll() is not None, 90, "the first copy")
    command.send_signal(signal.SIGKILL)
    command.wait()
    again = broker.run(*reset, code=None, deadline_s=120)
    check(again.returncode == 0 or "an earlier reset" in again.err, again.text)
    write(broker, "hardy", [7])
    if again.returncode != 0:  # a refused command ends no pause
        broker.run("actor", "resume", "hardy")
    expect(lambda: "running" in broker.run("actor", "describe", "hardy").out, True, "a running instance")
    broker.kill()
    broker.start()
    wait(broker, "hardy")
    right = 0
    for number in [*numbers, 7]:
        right = (right * 31 + number) % 1000003
    check_equal(seen(broker, "hardy"), dict.fromkeys(KEYS, right), "the state")


@cases.case
def a_selection_names_a_users_topic_that_has_the_name_of_the_replay_topic(broker):
    for name, script in (("near", LISTING), ("next", STATELESS)):
        deploy(broker, name, "a", script)
        write(broker, name, [1])
        wait(broker, name)
        broker.create_topic(f"{name}-replay", 1)
        broker.produce(f"{name}-replay", ["mine"])
        for flag in ("--dry-run", "--yes"):
            refusal = broker.refused("actor", "reset", name, "--key", "ada", flag)
            check_contains(refusal, f"topic '{name}-replay'", "does not belong")
        check_equal(len(outputs(broker, f"{name}-replay")), 1, "the user's records")


SETTINGS = console_api.SMALL_INTERNAL_TOPICS | {
    "authorizer_enable": "true",
    "super_users": "User:ANONYMOUS",
    "allow_scripts": "true",
    "group_initial_rebalance_delay_ms": 0,
}

if __name__ == "__main__":
    with node.Node(process.workdir("repair"), settings=SETTINGS) as shared:
        main(cases, shared)
