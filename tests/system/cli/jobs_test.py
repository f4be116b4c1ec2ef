"""Workers of `troupe consume --exec` when things fail, replays of their dead letters, and groups in a topology."""

import json
import os
import pathlib
import subprocess

import node
import process
from report import Cases, check, check_contains, check_equal, main

cases = Cases("jobs")


def queue(broker, name, values, keeps_letters=False):
    """The topic and the group have one name. The keys count from 0."""
    broker.create_topic(name)
    broker.run("produce", name, "-k:", input="".join(f"{i}:{value}\n" for i, value in enumerate(values)).encode())
    if keeps_letters:
        broker.create_topic(f"{name}-dead")
        broker.run("group", "config", name, "-c", f"errors.deadletterqueue.topic.name={name}-dead")
    return ["consume", name, "--queue", "-g", name, "--from-beginning", "-e"]


def shell(script):
    return ["--exec", "--", "sh", "-c", script]


def replayed(broker, group, *flags, **options):
    return sum(row["records"] for row in broker.run("group", "replay", group, "--json", *flags, **options).rows)


def status(broker):
    return broker.run("status", "--admin", "none", code=None).out


@cases.case
def an_outage_uses_up_no_delivery(broker):
    worker, up, log = queue(broker, "outage", range(20)), broker.folder / "up", broker.folder / "outage.log"
    script = shell(f"[ -e {up} ] && echo done.$TROUPE_JOB_DELIVERY")
    running = process.launch([node.BINARY, *worker, "-b", broker.address, "--parallel", 4, *script], log)
    process.wait_until(lambda: log.read_text().count("exited with 1") >= 10, 30, "probes")
    up.touch()
    check_equal((running.wait(60), log.read_text().count("done.1")), (0, 20), "the exit code and the jobs")
    check_contains(log.read_text(), "20 succeeded, 0 failed")


@cases.case
def discarded_jobs_are_counted(broker):
    said = broker.run(*queue(broker, "lossy", [0, 1, 65]), "--retry-for", 0, *shell("exit $(cat)")).err
    check_contains(said, "delivery 5: the job has reached the delivery limit, and is discarded")
    check_contains(said, "1 succeeded, 2 failed (2 discarded)")
    check_equal(said.count("is retried"), 4, said)
    check_contains(broker.run("group", "describe", "lossy").out, "failed 2  discarded 2")
    check_contains(status(broker), "share group lossy has discarded 2 failed jobs")


@cases.case
def a_topic_is_not_its_own_dead_letter_topic(broker):
    worker = queue(broker, "circle", [0])
    broker.run("group", "config", "circle", "-c", "errors.deadletterqueue.topic.name=circle")
    said = broker.run(*worker, *shell("exit 65")).err
    check_contains(said, "'circle' is also the group's dead-letter topic")
    check_contains(said, "1 failed (1 discarded)")


@cases.case
def a_broken_worker_stops_and_uses_up_no_delivery(broker):
    worker = queue(broker, "broken", range(10))
    check_contains(broker.run(*worker, "--exec", "--", "timeout", 9, "./misspelt", code=1).err, "a program is missing")
    reader, writer = os.pipe()
    os.close(reader)
    command = [node.BINARY, *worker, "-b", broker.address, *shell("cat")]
    ended = subprocess.run(command, stdout=writer, stderr=subprocess.PIPE, timeout=60, check=False)
    os.close(writer)
    check(ended.returncode == 1 and b"closed pipe" in ended.stderr, ended.stderr)
    check_equal(broker.run(*worker, *shell("echo $TROUPE_JOB_DELIVERY")).out.split(), ["1"] * 10, "deliveries")


@cases.case
def no_process_outlives_its_job(broker):
    worker, log = queue(broker, "orphans", range(3)), broker.folder / "orphans.log"
    start = "timeout 100 sleep 100 & echo $!; "  # in a process group of its own

    def is_gone(pid):
        return not pathlib.Path(f"/proc/{int(pid)}").exists()

    check(is_gone(broker.run(*worker, "-c", 1, *shell(start + "sleep 0.2")).out), "after a success")
    late = broker.run(*worker, "-c", 1, "--job-timeout", "2s", *shell(start + "wait"))
    check(is_gone(late.out) and "timed out after 2s" in late.err, late.err)
    running = process.launch([node.BINARY, *worker, "-b", broker.address, *shell(start + "wait")], log)
    process.wait_until(log.read_text, 30, "the job")
    running.kill()
    process.wait_until(lambda: is_gone(log.read_text()), 30, "the end of the killed worker's job")


@cases.case
def selections_send_each_letter_once_and_to_one_group(broker):
    worker = queue(broker, "picked", (json.dumps({"odd": i % 2}) for i in range(2000)), True)
    broker.run(*worker, "--acknowledge", "reject")
    check_contains(status(broker), "troupe group replay picked")
    odd = ["--where", "odd=1"]
    selections = [["--key", 7], ["--key", 7], [*odd, "--count", 10], odd, ["--count", 5], ["--dry-run"], [], []]
    check_equal([replayed(broker, "picked", *one) for one in selections], [1, 0, 10, 989, 5, 995, 995, 0], "letters")
    check("picked" not in status(broker), "a warning without waiting letters")
    for group in ("picked", "other"):
        keys = broker.run("consume", "picked", "--queue", "-g", group, "--from-beginning", "-e", "-f", "%k ").out
        check_equal(sorted(map(int, keys.split())), list(range(2000)), f"the jobs of {group}")


@cases.case
def a_refused_letter_blocks_no_other_and_is_kept(broker):
    sizes = [400_000 if i == 3 else 100_000 for i in range(60)]  # more than one transaction
    worker = [*queue(broker, "large", (os.urandom(size // 2).hex() for size in sizes), True), "-f", "%k "]
    broker.run(*worker, "--acknowledge", "reject")
    broker.run("topic", "alter", "large", "--option", "max.message.bytes=150000")
    check_equal([replayed(broker, "large", code=1) for _ in range(2)], [59, 0], "letters")
    broker.run("topic", "alter", "large", "--option", "max.message.bytes=1000000")
    check_equal(replayed(broker, "large"), 1, "letters after the fix")
    check_equal(sorted(map(int, broker.run(*worker).out.split())), list(range(60)), "the jobs")


@cases.case
def a_topology_declares_a_group(broker):
    file = broker.folder / "group.toml"
    head = '[[topic]]\nname = "unsent"\n[[group]]\nname = "declared"\n'
    for seconds in (5, 7):
        file.write_text(f'{head}dead_letter_topic = "unsent"\nbackoff = "{seconds}s"\nshare.delivery.count.limit = 3\n')
        broker.run("apply", file)
        values = {row["value"] for row in broker.command("group", "config", "declared") if row["source"] == "group"}
        check_equal(values, {"unsent", f"{seconds}000", "3"}, "the configs")
        check("group declared" not in broker.run("plan", file).out, "a second plan")
    for line, error in (
        ('dead_letter_topic = "typo"', "declare its dead-letter topic"),
        ('backoff = "soon"', "line 5"),
        ("colour = 1", "no group config colour"),
        ('[[group]]\nname = "declared"', "declared twice"),
    ):
        file.write_text(head + line)
        check_contains(broker.run("plan", file, code=2).err, error)


if __name__ == "__main__":
    SETTINGS = {"offsets_topic_num_partitions": 1, "transaction_state_log_num_partitions": 1, "admin_listener": "off"}
    with node.Node(process.workdir("cli-jobs"), settings=SETTINGS) as started:
        main(cases, started)
