"""Workers of `troupe consume --exec` when things fail, replays of their dead letters, and groups in a topology."""

import json
import os
import pathlib
import signal
import subprocess
import time

import node
import process
from commands import on_terminal
from report import Cases, check, check_contains, check_equal, main

cases = Cases("jobs")

SETTINGS = {"offsets_topic_num_partitions": 1, "transaction_state_log_num_partitions": 1, "admin_listener": "off"}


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
def failed_jobs_wait_in_the_broker_and_outlast_their_worker(broker):
    worker, log = queue(broker, "outage", range(20))[:-1], broker.folder / "outage.log"
    running = process.launch([node.BINARY, *worker, "-b", broker.address, *shell("[ $(cat) -ge 15 ]")], log)

    def described():
        return broker.run("group", "describe", "outage", "--json").rows[0]

    process.wait_until(lambda: "exited with 1" in log.read_text(), 30, "a failure")
    process.wait_until(lambda: described()["partitions"][0]["lag"] == 15, 30, "the jobs behind the failed ones")
    running.terminate()
    check_equal((running.wait(30), described()["waiting"], described()["failed"]), (0, 15, 0), "the counts")
    check(abs(described()["waiting_since_ms"] / 1000 - time.time()) < 600, described())
    for text in status(broker), broker.run("group", "describe", "outage").out:
        check_contains(text, "15 jobs waiting for a retry, the oldest since 20")
    deliveries = broker.run(*worker, "-e", *shell("echo $TROUPE_JOB_DELIVERY")).out.split()
    check(len(deliveries) == 15 and "1" not in deliveries, deliveries)
    check("outage" not in status(broker), "a warning without waiting jobs")


def without_pauses(broker, group):
    broker.run("group", "config", group, "-c", "share.delivery.backoff.ms=1")


@cases.case
def the_retries_of_every_partition_get_their_turn(broker):
    runs, log = broker.folder / "turns.runs", broker.folder / "turns.log"
    runs.touch()
    broker.run("topic", "create", "turns", "--partitions", 2)
    for partition in range(2):
        broker.run("produce", "turns", "--partition", partition, input=f"{partition}\n".encode() * 4)
    broker.run("group", "config", "turns", "-c", "share.delivery.backoff.ms=1", "-c", "share.delivery.backoff.max.ms=2")
    worker = ["consume", "turns", "--queue", "-g", "turns", "--from-beginning", "-b", broker.address]
    running = process.launch([node.BINARY, *worker, *shell(f"echo $(cat) >> {runs}; sleep 0.02; exit 1")], log)
    process.wait_until(lambda: len(runs.read_text().split()) >= 100, 60, "100 runs")
    running.terminate()
    running.wait(30)
    partitions = runs.read_text().split()
    check(min(map(partitions.count, "01")) >= 15, partitions)


@cases.case
def until_end_leaves_a_failing_job_in_the_queue(broker):
    worker = queue(broker, "cron", [0, 127, 0])
    without_pauses(broker, "cron")
    said = broker.run(*worker, *shell("exit $(cat)")).err
    check_contains(said, "delivery 5: the job is left in the queue", "2 succeeded, 0 failed (0 discarded), 1 returned")
    said = broker.run(*worker, "--retry-for", "1s", *shell("exit $(cat)")).err
    check_contains(said, "the job has kept failing for 1s, and goes to topic 'cron-failed'")


@cases.case
def until_end_exits_with_75_if_it_finishes_no_job_and_leaves_some(broker):
    worker = queue(broker, "nightly", range(3))
    without_pauses(broker, "nightly")
    check_contains(broker.run(*worker, *shell("exit 1"), code=75).err, "no job was finished", "3 returned")
    check_equal(broker.run(*worker, *shell("echo $TROUPE_JOB_DELIVERY; [ $(cat) = 0 ]")).out.split(), ["6"] * 3, "runs")
    broker.run(*worker, *shell("exit 1"), code=75)
    for _ in ("the last jobs", "an empty queue"):
        broker.run(*worker, *shell("true"))


@cases.case
def until_end_exits_with_0_if_the_job_that_it_left_is_no_longer_queued(_):
    settings = {**SETTINGS, "authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true"}
    with node.Node(process.workdir("cli-jobs-acls"), settings=settings) as broker:
        worker = queue(broker, "unseen", [0])
        without_pauses(broker, "unseen")
        broker.run("group", "config", "unseen", "-c", "share.delivery.count.limit=5")
        broker.run("acl", "add", "--user", "ANONYMOUS", "--operation", "read", "--group", "unseen")  # hides the configs
        check_contains(broker.run(*worker, *shell("exit 1")).err, "unless it has reached the group's max_attempts")
        check_equal(broker.run("group", "describe", "unseen", "--json").rows[0]["failed"], 1, "the failed jobs")


@cases.case
def until_end_runs_every_left_job_although_a_new_one_arrives(broker):
    worker = queue(broker, "leftovers", range(6))
    without_pauses(broker, "leftovers")
    broker.run(*worker, *shell("exit 1"), code=75)
    # The new job goes before the other retries, and lasts until the command has checked for the end.
    arrive = f"echo new | {node.BINARY} produce leftovers -b {broker.address} > /dev/null"
    job = f"job=$(cat); echo $job; case $job in 0) {arrive}; exit 1;; new) sleep 1;; esac"
    check_equal(sorted(set(broker.run(*worker, *shell(job)).out.split()) - {"new"}), list("012345"), "the jobs")


@cases.case
def several_until_end_workers_end_together(broker):
    worker, runs = queue(broker, "crew", range(12)), broker.folder / "crew.runs"
    broker.run(*worker, "-c", 1, *shell("true"))
    broker.run("group", "config", "crew", "-c", "share.delivery.backoff.ms=300")  # time for all to begin
    command = [node.BINARY, *worker, "-b", broker.address, *shell(f"echo $(cat) >> {runs}; exit 1")]
    crew = [process.launch(command, broker.folder / f"crew{i}.log") for i in range(3)]
    check_equal([one.wait(60) for one in crew], [75] * 3, "the exit codes")
    check_equal(sorted(map(int, runs.read_text().split())), sorted([*range(1, 12)] * 5), "the runs")


@cases.case
def until_end_workers_end_if_the_topic_is_created_again_with_fewer_jobs(broker):
    worker, log = queue(broker, "shrunk", range(5)), broker.folder / "shrunk.log"
    broker.run("group", "config", "shrunk", "-c", "share.delivery.backoff.ms=60000")
    waiting = process.launch([node.BINARY, *worker, "-b", broker.address, *shell("exit 1")], log)
    process.wait_until(lambda: log.read_text().count("the job is retried") == 5, 30, "the first runs")
    waiting.send_signal(signal.SIGSTOP)
    broker.run("topic", "delete", "shrunk", "--yes")
    queue(broker, "shrunk", ["poison"])
    without_pauses(broker, "shrunk")
    broker.run("group", "config", "shrunk", "-c", "share.auto.offset.reset=earliest")
    broker.run("consume", "shrunk", "--queue", "-g", "shrunk", "-e", *shell("exit 1"), code=75)
    waiting.send_signal(signal.SIGCONT)
    check_equal(waiting.wait(30), 75, "the exit code")


@cases.case
def from_beginning_also_holds_for_a_topic_that_is_created_again(broker):
    worker, log = queue(broker, "reborn", ["old"])[:-1], broker.folder / "reborn.log"
    running = process.launch([node.BINARY, *worker, "-b", broker.address, *shell('echo "ran $(cat)"')], log)
    process.wait_until(lambda: "ran old" in log.read_text(), 30, "the first job")
    running.send_signal(signal.SIGSTOP)  # so that the new jobs come before its first fetch
    broker.run("topic", "delete", "reborn", "--yes")
    queue(broker, "reborn", ["new"] * 5)
    running.send_signal(signal.SIGCONT)
    process.wait_until(lambda: log.read_text().count("ran new") == 5, 60, "the jobs of the new topic")
    running.terminate()
    check_equal(running.wait(30), 0, "the exit code")


@cases.case
def status_warns_of_jobs_that_were_deleted(broker):
    worker = queue(broker, "expired", range(10))
    broker.run(*worker, "-c", 1)
    broker.run("topic", "delete-records", "expired", "--before", 7, "--yes")
    check_contains(status(broker), "share group expired has no worker, and retention has deleted")
    check_equal(broker.run(*worker).out.split(), ["7", "8", "9"], "the other jobs")
    check_contains(status(broker), "share group expired has lost 6 unfinished jobs")
    check_equal(broker.run("group", "describe", "expired", "--json").rows[0]["lost"], 6, "the lost jobs")


@cases.case
def max_attempts_can_be_one(broker):
    worker = queue(broker, "once", range(3), True)
    broker.run("group", "config", "once", "-c", "share.delivery.count.limit=1")
    check_equal(broker.run(*worker, *shell("cat; exit 1")).out, "012", "the runs")
    check_equal(replayed(broker, "once"), 3, "the dead letters")


@cases.case
def a_job_that_kills_its_worker_fails_alone(broker):
    for name, max_attempts, deaths in ("killer", None, 5), ("killer-once", 1, 2):
        worker, pid = queue(broker, name, range(4), True), broker.folder / "killer.pid"
        if max_attempts:
            broker.run("group", "config", name, "-c", f"share.delivery.count.limit={max_attempts}")
        command = ["sh", "-c", f'echo $$ > {pid}; exec "$@"', "sh", node.BINARY, *worker, "-b", broker.address]
        command += ["--parallel", "4", *shell(f"[ $(cat) != 2 ] || kill -9 $(cat {pid}); sleep 0.5")]
        ends = [process.run(command, 60).returncode for _ in range(deaths + 1)]
        check_equal(ends, [-9] * deaths + [0], "the ends of the workers")
        check_equal(broker.run("consume", f"{name}-dead", "--from-beginning", "-e").out, "2\n", "the dead letters")


@cases.case
def discarded_jobs_are_counted(broker):
    worker = queue(broker, "lossy", [0, 1, 65])
    without_pauses(broker, "lossy")
    broker.run("group", "config", "lossy", "-c", "share.discard.failed.enable=true")
    said = broker.run(*worker, "--retry-for", 0, *shell("exit $(cat)")).err
    check_contains(said, "delivery 5: the job has reached the delivery limit, and is discarded")
    check_contains(said, "1 succeeded, 2 failed (2 discarded)")
    check_equal(said.count("is retried"), 4, said)
    check_contains(broker.run("group", "describe", "lossy").out, "failed 2  discarded 2")
    check_contains(status(broker), "share group lossy has discarded 2 failed jobs")


@cases.case
def a_missing_group_is_named(broker):
    queue(broker, "nameless", [0])
    check_contains(broker.run("consume", "nameless", "--queue", "-e").err, "no --group", "starting at the first job")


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
    reader, writer = os.pipe()
    os.close(reader)
    command = [node.BINARY, *worker, "-b", broker.address, *shell("cat")]
    ended = subprocess.run(command, stdout=writer, stderr=subprocess.PIPE, timeout=60, check=False)
    os.close(writer)
    check(ended.returncode == 1 and b"closed pipe" in ended.stderr, ended.stderr)
    check_equal(broker.run(*worker, *shell("echo $TROUPE_JOB_DELIVERY")).out.split(), ["1"] * 10, "deliveries")


@cases.case
def only_a_job_that_is_stopped_loses_its_processes(broker):
    worker, log = queue(broker, "orphans", range(3)), broker.folder / "orphans.log"
    start = "timeout 100 sleep 100 & echo $!; "  # in a process group of its own

    def is_gone(pid):
        return not pathlib.Path(f"/proc/{int(pid)}").exists()

    survivor = broker.run(*worker, "-c", 1, *shell("setsid sleep 30 > /dev/null 2>&1 & echo $!")).out
    check(not is_gone(survivor), "the background process of a job that has succeeded was killed")
    os.kill(int(survivor), signal.SIGKILL)
    late = broker.run(*worker, "-c", 1, "--job-timeout", "2s", *shell(start + "wait"), code=75)
    check(is_gone(late.out) and "timed out after 2s" in late.err, late.err)
    running = process.launch([node.BINARY, *worker, "-b", broker.address, *shell(start + "wait")], log)
    process.wait_until(log.read_text, 30, "the job")
    running.kill()
    process.wait_until(lambda: is_gone(log.read_text()), 30, "the end of the killed worker's job")


@cases.case
def a_job_that_reads_the_terminal_fails(broker):
    worker = queue(broker, "prompts", ["asks", "good"])
    broker.run("group", "config", "prompts", "-c", "share.delivery.count.limit=1")
    job = shell('[ "$(cat)" = good ] && echo finished || head -n 1 /dev/tty')
    _, seen = on_terminal(broker, "", *worker, *job)
    check_contains(seen, "tried to use the terminal")
    check_contains(seen, "finished")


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
        check_equal(values, {"unsent", f"{seconds}000", "3", "earliest", "read_committed", "true"}, "the configs")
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
    with node.Node(process.workdir("cli-jobs"), settings=SETTINGS) as started:
        main(cases, started)
