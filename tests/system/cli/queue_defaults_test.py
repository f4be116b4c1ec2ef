"""Queues and readers with no option set: where they start, what they read, and where their failed jobs go."""

import console_api
import node
import process
import released
import transaction_wire
from report import Cases, check, check_contains, check_equal, expect, main

cases = Cases("queue-defaults")
SETTINGS = {**console_api.SMALL_INTERNAL_TOPICS, "group_initial_rebalance_delay_ms": 0}
REJECT = "exit 65"


def filled(broker, topic, *jobs):
    broker.create_topic(topic)
    broker.produce(topic, jobs)
    return topic


def work(broker, topic, script, *flags):
    """The group has the topic's name."""
    return broker.run("consume", topic, "--queue", "-g", topic, "-e", *flags, "--exec", "--", "sh", "-c", script)


def configs(broker, group):
    return {row["name"]: row["value"] for row in broker.command("group", "config", group)}


def topics(broker):
    return [row["topic"] for row in broker.command("topic", "list")]


def apply(broker, text):
    (file := broker.folder / "app.toml").write_text(text)
    return broker.run("apply", file, "--yes").out


@cases.case
def a_first_worker_starts_at_the_first_job_unless_a_start_is_set(broker):
    first = work(broker, filled(broker, "waiting", "a", "b", "c"), "cat")
    check_equal(first.out, "abc", "the jobs")
    check_contains(first.err, "3 jobs are waiting")
    printed = broker.run("consume", filled(broker, "piped", "a", "b"), "--queue", "-g", "piped", "-e")
    check_equal(printed.out, "a\nb\n", "without --exec")
    check("waiting" not in work(broker, "waiting", "cat").err, "a later worker repeats the count")
    check_equal(work(broker, filled(broker, "skipped", "a"), "cat", "--from", "end").out, "", "with --from end")
    broker.run("group", "config", filled(broker, "latest", "a"), "-c", "share.auto.offset.reset=latest")
    check_equal(work(broker, "latest", "cat").out, "", "with the group's config")


@cases.case
def readers_and_workers_skip_aborted_records(broker):
    transaction_wire.Producer(broker, broker.create_topic("payouts")).run(False, True, None)
    expect(lambda: broker.values("payouts"), ["v"], "the records of consume")
    check_equal(broker.values("payouts", "--isolation", "read_uncommitted"), ["v"] * 3, "all records")
    check_equal(broker.values("payouts", "--queue", "-g", "printers"), ["v"], "the records of consume --queue")
    check_equal(work(broker, "payouts", "cat").out, "v", "the jobs")


@cases.case
def failed_jobs_are_kept_and_replayed(broker):
    check_equal(work(broker, filled(broker, "mail", "a"), "cat").out, "a", "the first job")
    check_contains(broker.run("group", "replay", "mail").err, "no new dead letters")
    check("mail-failed" not in topics(broker), "the topic exists before it is needed")
    broker.produce("mail", ["b"])
    check_contains(work(broker, "mail", REJECT).err, "goes to topic 'mail-failed'", "1 failed (0 discarded)")
    check_equal(broker.values("mail-failed"), ["b"], "the dead letters")
    found = console_api.Console(broker.admin_port)("letters", name="mail", queue="true")
    check_equal((found["topic"], len(found["letters"])), ("mail-failed", 1), "the console's letters")
    check_contains(broker.run("status", "--admin", "none", code=None).out, "troupe group replay mail")
    broker.run("group", "replay", "mail")
    check_equal(work(broker, "mail", "cat").out, "b", "the replayed job")
    apply(broker, 'topic = [{name = "mail-failed", retention_ms = "90d"}]')
    check_equal(configs(broker, "mail")["errors.deadletterqueue.topic.name"], "mail-failed", "after a declaration")


@cases.case
def a_group_with_the_name_of_a_deleted_one_starts_at_the_first_job(broker):
    check_equal(work(broker, filled(broker, "again", "a", "b"), "cat").out, "ab", "the jobs of the first group")
    broker.run("group", "delete", "again", "--yes")
    broker.produce("again", ["c"])
    check_equal(work(broker, "again", "cat").out, "abc", "the jobs of the second group")


@cases.case
def a_replay_shares_no_offsets_with_a_consumer_group_of_its_name(broker):
    work(broker, filled(broker, "post", "a"), REJECT)
    broker.run("consume", "post-failed", "--group", "post-replay", "--from", "beginning", "--until-end")
    check_contains(broker.refused("group", "replay", "post", "--yes"), "group 'post-replay'", "consumers")
    broker.run("group", "delete", "post-replay")
    broker.run("group", "replay", "post")
    check_equal(work(broker, "post", "cat").out, "a", "the replayed job")


@cases.case
def a_queue_actor_does_not_replay_the_letters_of_a_deleted_one(broker):
    filled(broker, "large", "x" * 2000)
    broker.create_topic("small", configs={"max.message.bytes": "1000"})
    actor = '[[actor]]\nname = "twin"\ntype = "copy"\nmode = "queue"\ninputs = ["large"]\noutputs = ["small"]\n'

    def fail_the_job(letters):
        apply(broker, actor + "max_attempts = 2")
        expect(lambda: "twin-failed" in topics(broker) and len(broker.values("twin-failed")), letters, "the letters")
        check_equal(broker.command("group", "replay", "twin", "--dry-run")[0]["records"], 1, "the letters to replay")

    fail_the_job(1)
    broker.run("actor", "delete", "twin", "--delete-state", "--yes")
    fail_the_job(2)
    (file := broker.folder / "app.toml").write_text('topic = [{name = "large"}]')
    broker.run("apply", file, "--prune", "--yes")
    fail_the_job(3)
    broker.run("actor", "delete", "twin", "--delete-state", "--yes")


@cases.case
def a_topic_that_only_has_the_name_is_left_alone(broker):
    filled(broker, "payments-failed", "the user's")
    work(broker, filled(broker, "payments", "a"), REJECT)
    check_equal([broker.values(f"payments-failed{end}") for end in ("", "-2")], [["the user's"], ["a"]], "the topics")
    check_equal(broker.command("group", "replay", "payments")[0]["records"], 1, "the replayed letters")


@cases.case
def a_declared_group_gets_the_defaults_that_it_does_not_set(broker):
    broker.run("group", "config", "own", "-c", "share.auto.offset.reset=latest")
    file = 'group = [{name = "plain"}, {name = "own", discard_failed = true}]'
    check_contains(apply(broker, file), "share.isolation.level: read_committed (default)")
    keys = "share.auto.offset.reset", "share.isolation.level", "errors.deadletterqueue.topic.name"
    found = [[configs(broker, group)[key] for key in keys] for group in ("plain", "own")]
    check_equal(found, [["earliest", "read_committed", "plain-failed"], ["latest", "read_committed", ""]], "configs")
    check("group" not in broker.run("plan", broker.folder / "app.toml").out, "a second plan has a step")


@cases.case
def an_actor_needs_no_acl_for_its_failed_jobs(_):
    settings = {**SETTINGS, "authorizer_enable": "true", "super_users": "User:ANONYMOUS"}
    with node.Node(process.workdir("queue-defaults-actor"), settings=settings) as broker:
        filled(broker, "in", "x" * 2000)
        broker.create_topic("out", configs={"max.message.bytes": "1000"})
        actor = '[[actor]]\nname = "a"\ntype = "copy"\nmode = "queue"\ninputs = ["in"]\noutputs = ["out"]\n'
        apply(broker, actor + 'principal = "User:app"\ngrant_acls = true\nmax_attempts = 2')
        expect(lambda: "a-failed" in topics(broker) and len(broker.values("a-failed")), 1, "the dead letters")
        check(not any("a-failed" in str(acl) for acl in broker.command("acl", "list")), "an ACL for the topic")


@cases.case
def failed_jobs_are_shown_only_to_readers_of_their_topic(_):
    settings = {**SETTINGS, "authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true"}
    with node.Node(process.workdir("queue-defaults-acls"), settings=settings) as broker:
        work(broker, filled(broker, "secrets", "a"), REJECT)
        check_equal(broker.values("secrets-failed"), ["a"], "the dead letters")
        broker.run("acl", "add", "--user", "alice", "--operation", "read", "--topic", "secrets")
        refused = broker.consume("secrets-failed", code=1).err
        check_contains(refused, "secrets-failed", "Read", "copied.from")


@cases.case
def a_running_worker_keeps_its_failed_jobs_once_the_upgrade_is_finalized(_):
    broker = released.deployment("single-stopped", released.unpack("single-stopped", "0.9.0"), "0.9.0")
    broker.binary = node.BINARY  # the fixture's actor need not run
    with broker:
        topic, log = filled(broker, "upgraded", "before"), broker.folder / "worker.log"
        worker = ["consume", topic, "--queue", "-g", topic, "-b", broker.address, "--exec", "--", "sh", "-c", REJECT]
        running = process.launch([node.BINARY, *worker], log)
        process.wait_until(lambda: "is discarded" in log.read_text(), 30, "the first job")
        expect(lambda: broker.command("group", "describe", topic)[0]["discarded"], 1, "the discarded jobs")
        check_contains(broker.refused("cluster", "upgrade"), "`troupe actor pause counter`")
        broker.run("actor", "pause", "counter")
        broker.run("cluster", "upgrade")
        broker.produce(topic, ["after"])
        expect(lambda: "upgraded-failed" in topics(broker) and broker.values("upgraded-failed"), ["after"], "letters")
        running.terminate()
        check_equal(running.wait(30), 0, "the exit code")


if __name__ == "__main__":
    shared = {**SETTINGS, "admin_listener": f"127.0.0.1:{process.free_port()}"}
    with node.Node(process.workdir("queue-defaults"), settings=shared) as started:
        main(cases, started)
