"""Every way to discard records says the same about them. Only a person at a terminal is asked."""

import pathlib

import console_api
import node
import process
import tiered
from commands import on_terminal
from report import Cases, check, check_contains, check_equal, expect, main

cases = Cases("discards")


def filled(broker, name):
    """Three records from 2001 and two new ones."""
    broker.run("topic", "create", name, "-p", 1, "-o", "retention.ms=-1")
    console_api.produce(broker, name, list("abc"), time_ms=10**12)
    console_api.produce(broker, name, list("de"))
    return name


@cases.case
def a_terminal_is_asked(broker):
    topic = filled(broker, "asked")
    broker.run("group", "reset-offsets", "g", "h", "-t", topic, "--to", 0)
    check_equal(on_terminal(broker, "no", "topic", "delete", topic, launcher="timeout 60")[0], 1, "under a launcher")
    for args, words in (
        (["topic", "delete-records", topic, "--before", "1"], "loses 1 record in 1 partition"),
        (["group", "reset-offsets", "g", "--to", "3"], "skips 3 records"),
        (["group", "delete-offsets", "g", "-t", topic], "offsets in 1 partition"),
        (["group", "delete", "h"], "offsets in 1 partition"),
        (["topic", "alter", topic, "-o", "retention.ms=1d"], "has 2 records in 1 partition past that age"),
        (["cluster", "config", "alter", "-o", "log.retention.ms=2d"], "older than 2d"),
        (["cluster", "config", "alter", "--reset", "log.retention.ms"], "if the default keeps fewer"),
        (["topic", "delete", topic], "loses"),
    ):
        for typed, wanted in (("no", 1), ("yes", 0)):  # the same words twice: "no" has changed nothing
            code, screen = on_terminal(broker, typed, *args)
            check_contains(screen, words, "Type yes", broker.address)
            check_equal(code, wanted, screen)
    check(topic not in broker.run("topic", "list").out, "the topic is still there")


@cases.case
def a_plan_that_changes_during_the_question_is_shown_again(broker):
    topic = filled(broker, "growing")

    def write():
        console_api.produce(broker, topic, ["late"])

    code, screen = on_terminal(broker, "yes\nno", "topic", "delete", topic, meanwhile=write)
    check_contains(screen, "loses 5 records", "The plan has changed", "loses 6 records")
    check_equal((code, len(broker.values(topic))), (1, 6), "the exit code and the records")
    code, screen = on_terminal(broker, "yes", "topic", "delete-records", topic, "--before", "end", meanwhile=write)
    check_equal((code, broker.values(topic)), (0, ["late"]), screen)
    for second in ("yes", "force"):
        topic = filled(broker, second)
        code, screen = on_terminal(broker, f"yes\n{second}", "topic", "delete", topic, meanwhile=write)
        check_contains(screen, "The plan has changed", "deleted topic")
        check_equal(code, 0, screen)


@cases.case
def a_reset_that_would_skip_more_is_shown_again(broker):
    topic = filled(broker, "rewound")
    broker.commit("rewinder", topic, 4)
    reset = ["group", "reset-offsets", "rewinder", "--to", "end"]
    code, screen = on_terminal(broker, "yes\nno", *reset, meanwhile=lambda: broker.commit("rewinder", topic, 0))
    check_contains(screen, "skips 1 record", "The plan has changed", "skips 5 records")
    check_equal((code, broker.run("group", "offsets", "rewinder").out), (1, f"{topic},0,0\n"), screen)


@cases.case
def a_yes_is_not_for_a_topic_that_was_created_again(broker):
    def recreate():
        broker.run("topic", "delete", topic)
        filled(broker, topic)
        broker.commit("reader", topic, 1)

    topic = filled(broker, "replaced")
    broker.commit("reader", topic, 1)
    file = broker.folder / "shorter.toml"
    file.write_text(f'[[topic]]\nname = "{topic}"\npartitions = 1\nretention_ms = 1000\n')
    for command in (
        ["topic", "delete", topic],
        ["topic", "delete-records", topic, "--before", "end"],
        ["topic", "alter", topic, "-o", "retention.ms=1s"],
        ["group", "reset-offsets", "reader", "--to", "end"],
        ["apply", str(file)],
    ):
        code, screen = on_terminal(broker, "yes", *command, meanwhile=recreate)
        check_contains(screen, "was deleted and created again")
        check_equal((code, len(broker.values(topic))), (1, 5), screen)


@cases.case
def a_yes_is_not_for_an_actor_that_was_created_again(broker):
    def create():
        broker.run("apply", file, deadline_s=90)
        broker.run("actor", "wait", "twin", deadline_s=90)

    def recreate():
        broker.run("actor", "delete", "twin", "--delete-state", "--yes")
        create()

    file = broker.folder / "twin.toml"
    file.write_text(
        'topic = [{name = "twin-in"}, {name = "twin-out"}]\n'
        '[[actor]]\nname = "twin"\ntype = "copy"\ninputs = ["twin-in"]\noutputs = ["twin-out"]\n'
    )
    create()
    for command in (["reset", "twin"], ["delete", "twin", "--delete-state"]):
        code, screen = on_terminal(broker, "yes", "actor", *command, meanwhile=recreate)
        check_contains(screen, "was changed or replaced")
        check_equal(code, 1, screen)
    code, screen = on_terminal(
        broker, "yes", "actor", "delete", "twin", meanwhile=lambda: broker.run("actor", "pause", "twin")
    )
    check_equal(code, 0, screen)


@cases.case
def a_shorter_retention_says_when_records_go(broker):
    broker.run("topic", "create", "aging", "-p", 2, "-o", "retention.ms=-1", "-o", "segment.ms=3h")
    for partition in (0, 1):
        console_api.produce(broker, "aging", list("abc"), partition, time_ms=10**12)
    console_api.produce(broker, "aging", ["new"], 1)
    check_contains(
        broker.run("topic", "alter", "aging", "-o", "retention.ms=1d", "--dry-run").err,
        "loses 3 records in 1 partition at the next retention check",
        "has 3 records in 1 partition past that age",
        "up to 3h (segment.ms)",
    )


@cases.case
def a_dry_run_in_json_has_the_plan(broker):
    topic = filled(broker, "planned")
    broker.run("group", "reset-offsets", "p", "-t", topic, "--to", 0)
    for line in (
        "topic delete planned",
        "topic delete-records planned --before 2",
        "topic alter planned -o retention.ms=1d",
        "cluster config alter -o log.retention.ms=1h",
        "group reset-offsets p --to end",
        "group delete-offsets p -t planned",
        "group delete p",
    ):
        text, plan = broker.run(*line.split(), "--dry-run").err, broker.run(*line.split(), "--dry-run", "--json").json
        check(text and plan["dry_run"] and plan["cluster_id"] and not plan.get("changed"), f"{line}: {plan}")
        check_equal([f"warning: {one}" for one in plan["warnings"]], text.splitlines(), line)


@cases.case
def a_script_cannot_reset_beyond_the_end_without_yes(broker):
    topic = filled(broker, "beyond")
    reset = ("group", "reset-offsets", "b", "-t", topic, "--to")
    broker.run(*reset, 0)
    for target in 6, 1769860800000, "@2999-01-01T00:00:00Z":
        for flags in [], ["--json"]:
            check_contains(broker.refused(*reset, target, *flags), "skips 5 records", "beyond the end", "--yes")
    for target in [5], ["end"], [6, "--yes"]:
        broker.run(*reset, 0)
        check_equal(broker.run(*reset, *target, "--json").json["offset"], 5, str(target))


@cases.case
def a_password_is_typed_twice(broker):
    for typed, code in ("one\ntwo", 2), ("one\none", 0):
        check_equal(on_terminal(broker, typed, "user", "create", "ada")[0], code, repr(typed))


@cases.case
def scripts_and_harmless_changes_are_not_asked(broker):
    for args, redirect in (
        (["topic", "delete", filled(broker, "a"), "--dry-run"], ""),
        (["topic", "delete-records", "a", "--before", "0"], ""),
        (["topic", "alter", "a", "-o", "segment.ms=1h"], ""),
        (["cluster", "config", "alter", "-o", "log.retention.ms=30d"], ""),
        (["topic", "delete", "a", "--yes"], ""),
        (["topic", "delete", filled(broker, "b"), "--json"], ""),
        (["topic", "delete", filled(broker, "c")], "</dev/null"),
        (["topic", "delete", filled(broker, "d")], ">/dev/null"),
        (["topic", "delete", "missing", "--if-exists"], ""),
    ):
        code, screen = on_terminal(broker, "no", *args, redirect=redirect)
        check(code == 0 and "Type yes" not in screen, f"{args}: {screen}")
    code, screen = on_terminal(broker, "no", "topic", "delete", filled(broker, "scripted"), in_script=True)
    check(code == 0 and "Type yes" not in screen, f"a script on a terminal: {screen}")
    done = broker.run("topic", "delete", filled(broker, "e"))
    check_equal(done.out, "deleted topic 'e'\n", "the output")
    check_contains(done.err, "loses 5 records")
    check_contains(broker.run("topic", "create", "short", "-o", "retention.ms=7").err, "older than 7ms")


@cases.case
def a_script_must_confirm_a_setting_that_discards(broker):
    def retention():
        (topic,) = broker.command("topic", "describe", "shortened")
        return {option["name"]: option["value"] for option in topic["options"]}["retention.ms"]

    broker.create_topic("shortened")
    for line in (
        "cluster config alter -o log.retention.ms=3d",
        "topic alter shortened -o retention.ms=2d",
    ):
        before = retention()
        for flags in ((), ("--json",)):
            check_contains(broker.refused(*line.split(), *flags), "discards records older than", "--yes")
        check_equal(retention(), before, f"the retention after `{line}` was refused")
        broker.run(*line.split(), "--yes")
        check(retention() != before, f"`{line} --yes` has changed nothing")
    check_contains(
        broker.refused("topic", "alter", "shortened", "-o", "cleanup.policy=compact"), "last one of each key"
    )
    broker.run("topic", "alter", "shortened", "-o", "retention.ms=-1")
    broker.run("cluster", "config", "alter", "--reset", "log.retention.ms", "--yes")


@cases.case
def the_command_line_the_plan_and_the_console_agree(broker):
    topic, console, file = filled(broker, "agreed"), console_api.Console(broker.admin_port), broker.folder / "t.toml"
    for key, value, count in (
        ("retention.ms", "1d", 2),
        ("retention.bytes", "1MiB", 1),
        ("delete.retention.ms", "1s", 1),
        ("cleanup.policy", "compact", 1),
        ("segment.ms", "1h", 0),
    ):
        warnings = console("configs/alter", type="topic", name=topic, configs={key: value}, dry_run=True)["warnings"]
        check_equal(len(warnings), count, warnings)
        printed = broker.run("topic", "alter", topic, "-o", f"{key}={value}", "--dry-run").err
        check_equal(printed.splitlines(), [f"warning: {text}" for text in warnings], key)
        configs = "\n".join(f'"{k}" = "{v}"' for k, v in {"retention.ms": "-1", key: value}.items())
        file.write_text(f'[[topic]]\nname = "{topic}"\n{configs}\n')
        plan = broker.run("plan", file).out
        check_contains(plan, *warnings)
        check_equal(f"update topic {topic}  [DISCARDS DATA]" in plan, count > 0, plan)
    file.write_text(f'[[topic]]\nname = "{topic}"\n"retention.ms" = "-1"\n')
    broker.run("apply", file)
    file.write_text('[[topic]]\nname = "another"\n')
    [warning] = console("topics/delete", name=topic, dry_run=True)["warnings"]
    check_contains(broker.run("plan", file, "--prune").out, warning)


@cases.case
def records_that_are_in_no_backup_are_named(_):
    folder = pathlib.Path(process.workdir("uploads"))
    store = tiered.StoreDirectory(folder, "mount")
    settings = {"object_store": f"file://{store.mount}/store", "remote_upload_interval_ms": 100}
    with node.Node(
        folder / "node", settings={**settings, "admin_listener": f"127.0.0.1:{process.free_port()}"}
    ) as broker:
        broker.run("topic", "alter", filled(broker, "t"), "-o", "remote.storage.enable=true")

        def warning(*args):
            return broker.run("topic", *args, "--dry-run").err

        console = console_api.Console(broker.admin_port)
        console.until(lambda body: (body["list"][0]["tier"] or {}).get("end") == 5, "topic", name="t")
        expect(lambda: warning("delete", "t"), "warning: Topic 't' loses 5 records in 1 partition.\n", "the warning")
        store.fail()
        console_api.produce(broker, "t", list("fgh"))
        check_contains(warning("delete", "t"), "loses 8 records", "in no backup: 3 records")
        check_contains(warning("delete-records", "t", "--before", 6), "in no backup: 1 record.")
        untier = ["-o", "remote.storage.enable=false", "-o", "remote.log.delete.on.disable=true"]
        check_contains(warning("alter", "t", *untier), "only in the object store")
        store.heal()


if __name__ == "__main__":
    admin = {"admin_listener": f"127.0.0.1:{process.free_port()}"}
    with node.Node(process.workdir("discards"), settings=admin) as one:
        main(cases, one)
