"""With default settings, no record is lost, left out of a window or applied twice without a letter or a question."""

import json
import pathlib
import time

import console_api
import node
import process
from report import Cases, check, check_contains, check_equal, expect, main

cases = Cases("kept_records")
MINUTE_MS = 60_000
DAY_MS = 24 * 60 * MINUTE_MS


def apply(broker, name, text):
    file = broker.folder / f"{name}.toml"
    file.write_text(text.replace("@", name))
    broker.run("apply", file, "--yes", deadline_s=90)
    return file


def apply_script(broker, name, script, extra=""):
    text = f"""
        topic = [{{name = "@-in", partitions = 1}}, {{name = "@-out"}}]
        [[actor]]
        name = "@"
        type = "lua"
        inputs = ["@-in"]
        outputs = ["@-out"]
        options.script = "{script}"
        {extra}"""
    apply(broker, name, text)


def committed(broker, topic):
    return broker.values(topic, "--isolation", "read_committed")


def status(broker):
    return broker.run("status", "--admin", "none", code=None).text


def skip(broker, name):
    expect(lambda: broker.run("actor", "skip", name, "--dry-run", code=None).returncode, 0, "a failure to skip")
    return broker.run("actor", "skip", name, deadline_s=90).text


@cases.case
def a_skipped_record_is_kept_for_a_replay(broker):
    script = "function handle(record) BUG troupe.send('@-out', nil, record.value) end"
    broken = script.replace("BUG", "if record.value == '2' then error('a bug') end")
    for name, extra in ("kept", 'principal = "User:app"\ngrant_acls = true'), ("dropped", 'late_records = "drop"'):
        apply_script(broker, name, broken, extra)
        broker.produce(f"{name}-in", ["1", "2", "3"])
        check_equal("drops what it skips" in skip(broker, name), name == "dropped", "the warning")
        expect(lambda: committed(broker, f"{name}-out"), ["1", "3"], "the outputs")  # noqa: B023
        apply_script(broker, name, script.replace("BUG", ""), extra)
    check("dropped-failed" not in broker.run("topic", "list").out, "a topic for letters that are not wanted")
    check_equal(committed(broker, "kept-failed"), ["2"], "the letters")
    check_contains(status(broker), "dead letters in topic 'kept-failed'")
    broker.run("actor", "replay", "kept", deadline_s=90)
    expect(lambda: committed(broker, "kept-out"), ["1", "3", "2"], "the outputs after the replay")


@cases.case
def an_actor_stops_if_records_newer_than_its_input_are_deleted_before_its_first_read(broker):
    text = """
        topic = [{name = "@-a", partitions = 1}, {name = "@-b", partitions = 1}, {name = "@-out"}]
        actor = [{name = "@", type = "copy", inputs = ["@-a"], outputs = ["@-out"]}]"""
    for name, deleted in ("older", 2), ("newer", 3):
        apply(broker, name, text)
        broker.run("actor", "pause", name)
        broker.produce(f"{name}-b", ["1", "2"])
        apply(broker, name, text.replace('["@-a"]', '["@-a", "@-b"]'))
        broker.produce(f"{name}-b", ["3", "4"])
        broker.run("topic", "delete-records", f"{name}-b", "--before", deleted, "--yes")
        broker.run("actor", "resume", name)
    expect(lambda: committed(broker, "older-out"), ["3", "4"], "the outputs without the older records")
    expect(lambda: "deleted unread" in broker.run("actor", "describe", "newer").text, True, "the stop at the gap")
    check_equal(committed(broker, "newer-out"), [], "the outputs at the gap")
    skip(broker, "newer")
    expect(lambda: committed(broker, "newer-out"), ["4"], "the outputs after the gap")


@cases.case
def an_unread_input_has_gaps_once_it_is_created_again_or_the_actor_stops_at_them(broker):
    text = """
        topic = [{name = "@-in", partitions = 1}, {name = "@-out"}]
        [[actor]]
        name = "@"
        type = "copy"
        inputs = ["@-in"]
        outputs = ["@-out"]
        """
    for name, option in ("recreated", ""), ("stricter", 'on_gap = "continue"'):
        apply(broker, name, text + option)
        broker.run("actor", "pause", name)
        broker.run("topic", "delete", f"{name}-in", "--yes", "--force")
        apply(broker, name, text)
        broker.produce(f"{name}-in", ["1", "2"])
        broker.run("topic", "delete-records", f"{name}-in", "--before", 1, "--yes")
        broker.run("actor", "resume", name)
        expect(lambda name=name: "deleted unread" in broker.run("actor", "describe", name).text, True, name)
        broker.run("actor", "delete", name, "--yes")


@cases.case
def a_new_topic_for_letters_needs_confirmation_while_some_wait(broker):
    apply_script(broker, "moved", "function handle(record) error('a bug') end")
    broker.produce("moved-in", ["1"])
    skip(broker, "moved")
    expect(lambda: "moved-failed" in status(broker), True, "the warning of the letter")
    file = broker.folder / "moved.toml"
    file.write_text(file.read_text() + 'dead_letter_topic = "moved-out"')
    check_contains(broker.run("apply", file, code=1).text, "wait in a former topic", "troupe actor replay moved")
    file.write_text(file.read_text().replace('dead_letter_topic = "moved-out"', "").replace('-in"', '-other"'))
    check_contains(broker.run("apply", file, code=1).text, "of a former input")
    broker.run("actor", "replay", "moved", "--skip")
    broker.run("apply", file)


@cases.case
def an_input_with_fewer_partitions_is_refused_while_replays_wait(broker):
    text = """
        topic = [{name = "@-wide", partitions = 3}, {name = "@-thin", partitions = 1}, {name = "@-dead"}]
        [[actor]]
        name = "@"
        type = "lua"
        inputs = ["@-wide"]
        dead_letter_topic = "@-dead"
        options.script = "function handle(record) error('a bug') end"
        """
    file = apply(broker, "shrunk", text)
    broker.produce("shrunk-wide", ["1"], "--partition", 2)
    broker.run("actor", "wait", "shrunk", deadline_s=90)
    broker.run("actor", "pause", "shrunk")
    broker.run("actor", "replay", "shrunk", deadline_s=90)
    file.write_text(file.read_text().replace('["shrunk-wide"]', '["shrunk-thin"]'))
    check_contains(broker.run("apply", file, "--yes", code=None).text, "while records wait in shrunk-replay")
    broker.run("actor", "resume", "shrunk")
    broker.run("actor", "wait", "shrunk", deadline_s=90)
    broker.run("apply", file, "--yes", deadline_s=90)


@cases.case
def an_idempotency_key_counts_with_its_topic_and_original_key_and_a_conflict_is_kept(broker):
    def send(topic, key, cents):
        value = json.dumps({"country": "DE", "cents": cents})
        record = {"key": key, "value": value, "headers": [{"key": "troupe.idempotency-key", "value": "1"}]}
        broker.produce(topic, [json.dumps(record)], "--input-format", "json")
        broker.run("actor", "wait", "once", deadline_s=90)

    text = """
        topic = [{name = "@-web", partitions = 3}, {name = "@-shop", partitions = 3}]
        actor = [{name = "@", type = "aggregate", inputs = ["@-web", "@-shop"], options = {by = "country", sum = "cents"}}]
        """
    apply(broker, "once", text)
    for _ in range(2):
        for topic in ("once-web", "once-shop"):
            for key in "abcdef":
                send(topic, key, 5)
    send("once-web", "a", 7)
    send("once-web", "g", 0)
    check_equal(broker.run("actor", "get", "once", "DE").json["sum"], {"cents": 60}, "the sum")
    check_equal([json.loads(one)["cents"] for one in committed(broker, "once-failed")], [7], "the letters")
    file = broker.folder / "once.toml"
    file.write_text(file.read_text().replace('["once-web", "once-shop"]', '["once-shop", "once-web"]'))
    broker.run("apply", file)
    send("once-web", "a", 5)
    send("once-shop", "g", 5)
    check_equal(broker.run("actor", "get", "once", "DE").json["sum"], {"cents": 65}, "the sum with the inputs swapped")


@cases.case
def a_conflicting_idempotency_key_stops_no_actor_that_cannot_keep_it(broker):
    script = "function handle(record, state) state.n = 1 troupe.send('@-out', nil, record.value) end"
    apply_script(broker, "strict", script, 'principal = "User:strict"\ngrant_acls = true')
    broker.run("acl", "add", "--deny", "--user", "strict", "--operation", "create", "--topic", "strict-failed")
    for value, request in ("a", "1"), ("b", "1"), ("c", "2"):
        record = {"key": "ada", "value": value, "headers": [{"key": "troupe.idempotency-key", "value": request}]}
        broker.produce("strict-in", [json.dumps(record)], "--input-format", "json")
    expect(lambda: committed(broker, "strict-out"), ["a", "c"], "the outputs")


@cases.case
def a_skipped_timer_is_kept_for_a_replay(broker):
    script = "function handle(record, state) troupe.schedule('t', 1) end function expired(timer, state) BODY end"
    apply_script(broker, "timed", script.replace("BODY", "error('a bug')"))
    broker.produce("timed-in", ["1"], "--key", "ada")
    skip(broker, "timed")
    expect(lambda: "dead letters in topic 'timed-failed'" in status(broker), True, "the letter")
    apply_script(broker, "timed", script.replace("BODY", "troupe.send('@-out', timer.key, timer.name)"))
    broker.run("actor", "replay", "timed", deadline_s=90)
    expect(lambda: committed(broker, "timed-out"), ["t"], "the outputs after the replay")


@cases.case
def a_record_that_misses_one_of_its_windows_is_a_letter_and_counts_once_in_the_others(broker):
    text = """
        topic = [{name = "@-in", partitions = 1}, {name = "@-out", partitions = 1}]
        [[actor]]
        name = "@"
        type = "aggregate"
        inputs = ["@-in"]
        outputs = ["@-out"]
        options = {by = "user", time = "at", window = "2min", advance = "1min", grace = "0s", idle = "0s"}"""
    apply(broker, "hops", text)
    start_ms = int(time.time() * 1000) // MINUTE_MS * MINUTE_MS - 30 * MINUTE_MS
    punctual, delayed = (json.dumps({"user": "ada", "at": start_ms + ms}) for ms in (70_000, 10_000))
    for line in punctual, delayed:
        broker.produce("hops-in", [line])
        broker.run("actor", "wait", "hops", deadline_s=90)
    check_contains(status(broker), "dead letters in topic 'hops-failed'")
    broker.run("actor", "replay", "hops", deadline_s=90)
    expect(lambda: committed(broker, "hops-failed"), [delayed] * 2, "the letters after a replay")
    broker.run("actor", "close-windows", "hops", "--yes", deadline_s=90)
    counts = {one["start"] - start_ms: one["count"] for one in map(json.loads, committed(broker, "hops-out"))}
    check_equal(counts, {0: 2, MINUTE_MS: 1}, "the counts by the start of their window")


@cases.case
def a_declared_dead_letter_topic_keeps_its_letters_for_at_least_30_days(broker):
    text = """
        topic = [{name = "@-in"}, {name = "@-out"}, {name = "@-dead"}, {name = "@-jobs"}]
        group = [{name = "@-workers", dead_letter_topic = "@-jobs"}]
        actor = [{name = "@", type = "copy", inputs = ["@-in"], outputs = ["@-out"], dead_letter_topic = "@-dead"}]"""

    def keep_30_days(name):
        file = apply(broker, name, text)
        broker.run("plan", "--check", file)
        described = [broker.run("topic", "describe", f"{name}-{role}").out for role in ("out", "dead", "jobs")]
        return [str(30 * DAY_MS) in one or "30d" in one for one in described]

    check_equal(keep_30_days("month"), [False, True, True], "the topics that keep 30 days")
    broker.run("cluster", "config", "alter", "-o", "log.retention.ms=90d")
    check_equal(keep_30_days("longer"), [False] * 3, "the topics that keep 30 days instead of 90")
    broker.run("cluster", "config", "alter", "--reset", "log.retention.ms", "--yes")


@cases.case
def status_warns_of_input_that_is_past_half_of_its_retention(broker):
    apply_script(broker, "slow", "function handle(record) end")
    broker.run("actor", "pause", "slow", deadline_s=90)
    broker.create_topic("jobs")
    broker.run("group", "reset-offsets", "workers", "--queue", "-t", "jobs", "--to", 0)
    now_ms = int(time.time() * 1000)
    for topic in "slow-in", "jobs":
        console_api.produce(broker, topic, ["1"], time_ms=now_ms - 3 * DAY_MS)
    check("half of its retention" not in status(broker), "a warning after three days of seven")
    for topic in "slow-in", "jobs":
        broker.run("topic", "alter", topic, "-o", "retention.ms=5d", "--yes")
    check_contains(
        status(broker),
        "actor slow has unread records in topic 'slow-in' that are older than half of its retention",
        "share group workers has unfinished jobs in topic 'jobs'",
    )
    broker.run("actor", "resume", "slow", deadline_s=90)
    broker.run("consume", "jobs", "--queue", "-g", "workers", "-e")
    expect(lambda: "half of its retention" in status(broker), False, "the warnings")


@cases.case
def a_reset_needs_force_to_repeat_asks_whose_failure_is_forgotten(broker):
    apply_script(
        broker,
        "asked",
        "function handle(record, state) if record.value == '1' then troupe.refuse(409, 'no') end end",
    )
    for _ in range(101):  # an ask that succeeds ends each range
        broker.refused("actor", "ask", "asked", "ada", "1")
        broker.run("actor", "ask", "asked", "ada", "0")
    check_contains(broker.refused("actor", "reset", "asked", "--yes"), "no longer known", "--force")
    broker.run("actor", "reset", "asked", "--to", "end", "--dry-run")
    broker.run("actor", "reset", "asked", "--yes", "--force", deadline_s=90)


def refused_plan(broker, file):
    return broker.run("apply", file, code=1).out


def stage(name, source, target, extra=""):
    return f'[[actor]]\nname = "@-{name}"\ntype = "copy"\ninputs = ["@-{source}"]\noutputs = ["@-{target}"]\n{extra}\n'


def pipeline(broker, name, *stages):
    file = broker.folder / f"{name}.toml"
    topics = 'topic = [{name = "@-in"}, {name = "@-mid"}, {name = "@-other"}, {name = "@-out"}]\n'
    file.write_text((topics + "".join(stages)).replace("@", name))
    return file


@cases.case
def a_new_stage_before_an_actor_repeats_no_record_unasked(broker):
    for name, extra in ("staged", ""), ("queued", 'mode = "queue"'):
        last = f"{name}-last"
        broker.run("apply", pipeline(broker, name, stage("last", "in", "out", extra)))
        broker.produce(f"{name}-in", ["1"])
        broker.run("actor", "wait", last)
        longer = pipeline(broker, name, stage("first", "in", "mid"), stage("last", "mid", "out", extra))
        check_contains(refused_plan(broker, longer), f"records of topic {name}-in that actor {last} has already")
        broker.run("actor", "pause", last)
        broker.run("apply", longer, "--yes")
        broker.run("actor", "wait", f"{name}-first")
        broker.run("group", "reset-offsets", last, "-t", f"{name}-mid", "--to", "end")
        broker.run("actor", "resume", last)
        broker.produce(f"{name}-in", ["2"])
        broker.run("actor", "wait", f"{name}-first")
        broker.run("actor", "wait", last)
        check_equal(committed(broker, f"{name}-out"), ["1", "2"], "the outputs after the remedy")
        shorter = pipeline(broker, name, stage("first", "in", "mid"), stage("last", "in", "out", extra))
        check_contains(refused_plan(broker, shorter), f"that actor {last} has already handled")


@cases.case
def an_input_moves_to_another_actor_with_the_same_output_only_after_a_confirmation(broker):
    def refusal(*stages):
        return refused_plan(broker, pipeline(broker, "joint", *stages))

    first, second = stage("a", "in", "out"), stage("b", "other", "out")
    broker.run("apply", pipeline(broker, "joint", first, second))
    broker.produce("joint-other", ["1"])
    broker.run("actor", "wait", "joint-b")
    repeated = "topic joint-other that actor joint-b has already handled"
    check_contains(refusal(first.replace('["@-in"]', '["@-in", "@-other"]')), repeated)
    check_contains(refusal(first, stage("b", "mid", "out"), stage("c", "other", "out")), repeated)
    check_contains(refusal(first, stage("c", "other", "out", 'options.filter = "1"')), repeated, "renamed_from")
    broker.run("apply", pipeline(broker, "joint", first, second, stage("c", "other", "out", 'options.filter = "2"')))


@cases.case
def an_input_moves_along_a_chain_only_after_a_confirmation(broker):
    def chain(first_inputs, last_inputs):
        first = stage("first", "in", "mid").replace('["@-in"]', first_inputs)
        return pipeline(broker, "chain", first, stage("last", "in", "out").replace('["@-in"]', last_inputs))

    early, late = ('["@-in", "@-other"]', '["@-mid"]'), ('["@-in"]', '["@-mid", "@-other"]')
    broker.run("apply", chain(*late))
    broker.produce("chain-other", ["1"])
    broker.run("actor", "wait", "chain-last")
    check_contains(refused_plan(broker, chain(*early)), "topic chain-other that actor chain-last has already")
    broker.run("apply", chain(*early), "--yes")
    check_contains(refused_plan(broker, chain(*late)), "topic chain-other that actor chain-first has already")


@cases.case
def an_actor_leaves_an_input_that_another_one_writes_only_after_a_confirmation(broker):
    broker.run("apply", pipeline(broker, "fed", stage("first", "in", "mid"), stage("last", "mid", "out")))
    broker.produce("fed-in", ["1"])
    broker.run("actor", "wait", "fed-last")
    moved = pipeline(broker, "fed", stage("first", "in", "other"), stage("last", "other", "out"))
    check_contains(refused_plan(broker, moved), "what actor fed-first still writes to topic fed-mid")


@cases.case
def an_input_that_an_earlier_apply_has_removed_comes_back_elsewhere_only_after_a_confirmation(broker):
    only = stage("a", "in", "out")
    broker.run("apply", pipeline(broker, "later", only.replace('["@-in"]', '["@-in", "@-other"]')))
    broker.produce("later-other", ["1"])
    broker.run("actor", "wait", "later-a")
    broker.run("apply", pipeline(broker, "later", only))
    moved = pipeline(broker, "later", only, stage("b", "other", "out"))
    check_contains(refused_plan(broker, moved), "topic later-other that actor later-a has already")


@cases.case
def an_output_moves_to_a_new_stage_only_after_a_confirmation(broker):
    first = stage("a", "in", "mid")
    broker.run("apply", pipeline(broker, "handed", first.replace('["@-mid"]', '["@-mid", "@-out"]')))
    broker.produce("handed-in", ["1"])
    broker.run("actor", "wait", "handed-a")
    moved = pipeline(broker, "handed", first, stage("b", "mid", "out"))
    check_contains(refused_plan(broker, moved), "topic handed-in that actor handed-a has already")


@cases.case
def an_appended_stage_needs_no_confirmation_but_a_split_and_a_swap_do(broker):
    broker.run("apply", pipeline(broker, "grown", stage("a", "in", "out")))
    broker.produce("grown-in", ["1"])
    broker.run("actor", "wait", "grown-a")
    halves = stage("a", "in", "out", 'options.filter = "1"'), stage("c", "in", "out", 'options.filter = "2"')
    check_contains(refused_plan(broker, pipeline(broker, "grown", *halves)), "that actor grown-a has already")
    broker.run("apply", pipeline(broker, "grown", stage("a", "in", "mid"), stage("b", "mid", "out")))
    broker.produce("grown-in", ["2"])
    broker.run("actor", "wait", "grown-b")
    direct = stage("a", "in", "other"), stage("b", "mid", "out"), stage("c", "in", "out")
    check_contains(refused_plan(broker, pipeline(broker, "grown", *direct)), "that actor grown-a has already")
    swapped = pipeline(broker, "grown", stage("a", "in", "out"), stage("b", "mid", "other"))
    check_contains(refused_plan(broker, swapped), "topic grown-in that actor grown-b has already")


@cases.case
def a_starting_node_applies_no_half_of_an_edit(_):
    folder = pathlib.Path(process.workdir("halves"))
    port = process.free_port()
    settings = {"listen": f"127.0.0.1:{port}", "admin_listener": "off"} | console_api.SMALL_INTERNAL_TOPICS
    first = stage("a", "in", "out")
    versions = (
        (first.replace('["@-in"]', '["@-in", "@-other"]'), "actor half-a: created"),
        (
            first + stage("b", "other", "out"),
            "actor half-b: not applied, because it depends on the change of actor half-a",
        ),
    )
    for number, (actors, message) in enumerate(versions):
        file = folder / "cluster.toml"
        topics = 'topic = [{name = "@-in"}, {name = "@-other"}, {name = "@-out"}]\n'
        defaults = "".join(f"{key} = {json.dumps(value)}\n" for key, value in settings.items())
        file.write_text((topics + actors).replace("@", "half") + "[[node]]\n" + defaults)
        log = folder / f"{number}.log"
        started = process.launch([node.BINARY, "node", "--config", file, "--data", folder / "data"], log)
        try:
            expect(lambda log=log, message=message: message in log.read_text(), True, message, 60)
        finally:
            started.terminate()
            started.wait(60)


@cases.case
def a_source_gets_another_name_or_path_only_after_a_confirmation(broker):
    def source(name, path):
        text = f'[[actor]]\nname = "@-{name}"\ntype = "file_source"\noutputs = ["@-out"]\noptions.path = "{path}"\n'
        return pipeline(broker, "logs", text)

    (broker.folder / "a.log").write_text("one\n")
    broker.run("apply", source("a", broker.folder / "a.log"))
    expect(lambda: committed(broker, "logs-out"), ["one"], "the line")
    check_contains(refused_plan(broker, source("b", broker.folder / "a.log")), "actor logs-a has read", "renamed_from")
    check_contains(refused_plan(broker, source("a", broker.folder / "a.log*")), "may read lines again")


@cases.case
def an_input_with_a_backlog_is_not_removed_unasked(broker):
    for name, extra in ("behind", ""), ("waiting", 'mode = "queue"'):
        broker.run("apply", pipeline(broker, name, stage("a", "in", "out", extra)))
        broker.run("actor", "wait", f"{name}-a")
        broker.run("actor", "pause", f"{name}-a")
        expect(lambda name=name: "members 0" in broker.run("group", "describe", f"{name}-a").out, True, "the pause")
        broker.produce(f"{name}-in", ["1"])
        switched = pipeline(broker, name, stage("a", "other", "out", extra))
        check_contains(refused_plan(broker, switched), f"leaves records of topic {name}-in unhandled")
        broker.run("actor", "resume", f"{name}-a")
        broker.run("actor", "wait", f"{name}-a")
        broker.run("apply", switched)


@cases.case
def a_rename_leaves_no_running_reader_with_the_old_changelog(broker):
    apply_script(broker, "account", "function handle(record, state) state.n = 1 end")
    broker.produce("account-in", ["k:1"], "--key-separator", ":")
    broker.run("actor", "wait", "account")
    apply_script(broker, "looker", "function handle(record) end", 'tables = ["account-changelog"]')
    check_contains(broker.refused("actor", "rename", "account", "wallet"), "actor 'looker' uses", "wallet-changelog")
    broker.run("actor", "pause", "looker")
    copier = stage("a", "in", "out")
    broker.run("apply", pipeline(broker, "audit", copier.replace("@-in", "account-changelog")))
    broker.run("actor", "wait", "audit-a")
    broker.run("actor", "pause", "audit-a")
    broker.run("actor", "rename", "account", "wallet")
    repointed = pipeline(broker, "audit", copier.replace("@-in", "wallet-changelog"))
    check_contains(refused_plan(broker, repointed), "topic account-changelog that actor audit-a has already")


if __name__ == "__main__":
    settings = {
        "authorizer_enable": "true",
        "super_users": "User:ANONYMOUS;User:native",
        "allow_scripts": "true",
        "admin_listener": "off",
        "group_initial_rebalance_delay_ms": 0,
    }
    folder = process.workdir("kept")
    settings["file_directories"] = folder
    with node.Node(folder, settings=settings | console_api.SMALL_INTERNAL_TOPICS) as shared:
        main(cases, shared)
