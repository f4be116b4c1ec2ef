"""troupe plan, apply and actor against real processes."""

import concurrent.futures
import fcntl
import os
import pathlib
import pty
import signal
import subprocess
import threading

import node
import process
from commands import run
from report import Cases, check, check_equal, main

cases = Cases("apply")
TOPICS = "[[topic]]\nname = 'in'\npartitions = 4\n[[topic]]\nname = 'out'\n"
COPY = "[[actor]]\nname = 'copier'\ntype = 'copy'\ninputs = ['in']\noutputs = ['out']\n"


class Deployment:
    """A topology file on free ports, and the `troupe up` processes that run it."""

    def __init__(self, text):
        self.folder = pathlib.Path(process.workdir("apply"))
        self.file, self.port, self.running = self.folder / "c.toml", process.free_ports(10), []
        self.env = {"TROUPE_SERVER": f"127.0.0.1:{self.port}"}
        self.overlay = self.folder / "local.toml"
        self.overlay.write_text(
            f"kafka_port = {self.port}\npeer_port = {self.port + 5}\nadmin_listener = 'off'\n"
            f"offsets_topic_num_partitions = 3\ndata_directory = '{self.folder}/data'\n"
        )
        self.file.write_text(text)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for one in self.running:
            one.kill()
            one.wait()

    def argv(self, command, *args):
        return [
            node.BINARY,
            command,
            *([self.file, "--overlay", self.overlay] if command in ("up", "plan", "apply") else []),
            *args,
        ]

    def launch(self, *args, until="", **more):
        log = self.folder / f"{len(self.running)}.log"
        self.running.append(process.launch(self.argv(*args), log, self.env, **more))
        process.wait_until(lambda: until in log.read_text(), 60, f"{until!r} in {log}")
        return self.running[-1]

    def run(self, *args, **options):
        return run(*self.argv(*args), env=self.env, deadline_s=120, **options)

    def json(self, *args):
        return self.run(*args, "--json").rows

    def plan(self):
        return [f"{one['action']} {one['name']}" + "!" * one["discards_data"] for one in self.json("plan")]

    def read(self, topic):
        return self.run(
            "consume", topic, "--from", "beginning", "--until-end", "--isolation", "read_committed"
        ).out.splitlines()

    def await_actor(self, name="copier", **expected):
        def reached():
            status = self.json("actor", "describe", name)[0]
            return status if all(status[key] == value for key, value in expected.items()) else None

        return process.wait_until(reached, 60, f"actor {name} with {expected}", 0.2)

    def replicas(self):
        return {broker["node"]: broker["replicas"] for broker in self.json("cluster", "status")[0]["brokers"]}


@cases.case
def changes_are_planned_applied_and_confirmed():
    with Deployment("[[node]]\n") as site:
        site.launch("up", until="all nodes are ready")
        site.file.write_text("[[node]]\n" + TOPICS + COPY)
        check_equal(site.plan(), ["create in", "create out", "create copier"], "plan")
        site.run("plan", "--check", code=1)
        site.run("apply")
        check("No changes" in site.run("apply").out, "apply is not idempotent")
        site.run("produce", "in", input=b"one\n")
        site.await_actor(state="running", lag=0)

        site.file.write_text(
            "num_partitions = 2\n[[node]]\n[[topic]]\nname = 'in'\npartitions = 5\nretention.ms = '1h'\n"
        )
        planned = ["update in!", "update in!", "delete copier!", "delete out!", "restart n1"]
        check("--yes" in site.run("apply", "--prune", code=1).text, "no hint at --yes")
        for typed, code, left in (b"no\n", 1, planned), (b"yes\n", 0, planned[2:]):
            keyboard, terminal = pty.openpty()
            applying = site.launch("apply", until="Type yes", stdin=terminal)
            os.write(keyboard, typed)
            check_equal((applying.wait(30), site.plan()), (code, left), f"after {typed}")
        check_equal(site.read("out"), ["one"], "records without --prune")
        site.run("apply", "--prune", "--yes")
        check_equal(
            (site.plan(), site.json("actor", "list"), site.json("group", "list")),
            (["restart n1"], [], []),
            "after --prune",
        )


@cases.case
def errors_have_a_line_and_change_nothing():
    start = "[[node]]\n[[topic]]\nname = 'new'\n"
    errors = {
        TOPICS + COPY.replace("'copy'", "'cpy'"): "unknown actor type 'cpy' at line 11",
        TOPICS + COPY.replace("['in']", "['gone']"): "missing topic 'gone' at line 12",
        TOPICS + COPY + "options.filter = '('": "is invalid at line 14",
        "partitions = ${TROUPE_NOT_SET}": "variable TROUPE_NOT_SET is not set at line 4",
    }
    with Deployment("") as site:

        def check_refused(command):
            for text, message in errors.items():
                site.file.write_text(start + text)
                said = site.run(command, code=2).text
                check(message in said and str(site.file) in said, said)

        check_refused("up")
        check(not (site.folder / "data").exists(), "a node was started")
        site.file.write_text("[[node]]\n" + TOPICS)
        site.launch("up", until="topic out: created")
        errors[TOPICS.replace("4", "2")] = "cannot have fewer partitions at line 6"
        check_refused("apply")
        check("new" not in site.run("topic", "list").out, "a topic was created")
        for file in site.file, site.overlay:
            file.write_text("")
        check("declares nothing" in site.run("apply", "--prune", "--yes", code=2).text, "an empty file was accepted")


@cases.case
def dedicated_controllers_are_added_and_missed():
    controller = "[[node]]\nroles = 'controller'\ncount = 2\n"
    with Deployment("[[node]]\n[[node]]\nroles = 'broker'\n" + TOPICS + "replication_factor = 1\n") as site:
        site.launch("up", until="topic out: created")
        site.file.write_text(site.file.read_text().replace("factor = 1", "factor = 2") + controller)
        added = [site.launch("up", "--nodes", name, until="all nodes are ready") for name in ("n3", "n4")]
        process.wait_until(lambda: site.plan() == ["reassign ", "update 3", "update 4"], 30, "a plan with both", 0.2)
        site.run("apply")
        check_equal(site.replicas(), {1: 5, 2: 5}, "replicas")
        added[1].kill()
        process.wait_until(lambda: site.plan() == ["start n4"], 30, "the controller to be missed", 0.3)


@cases.case
def up_applies_an_edited_file_but_discards_nothing():
    with Deployment("[[node]]\n" + TOPICS) as site:
        first = site.launch("up", until="topic out: created")
        first.terminate()
        first.wait(40)
        site.file.write_text("[[node]]\n" + TOPICS.replace("4", "6") + "retention.ms = 1\n" + COPY)
        site.launch("up", until="actor copier: created")
        check_equal(site.plan(), ["update out!"], "left for apply")


@cases.case
def up_only_creates_topics_if_the_file_has_an_error():
    with Deployment("[[node]]\n" + TOPICS) as site:
        first = site.launch("up", until="topic out: created")
        first.terminate()
        first.wait(40)
        site.file.write_text(
            "[[node]]\n" + TOPICS.replace("4", "2") + "retention.ms = -1\n" + COPY + "[[topic]]\nname = 'zzz'\n"
        )
        site.launch("up", until="topic zzz: created")
        site.file.write_text("[[node]]\n" + TOPICS + "retention.ms = -1\n" + COPY + "[[topic]]\nname = 'zzz'\n")
        check_equal(site.plan(), ["update out", "create copier"], "left for apply")


@cases.case
def taking_over_a_group_needs_confirmation():
    with Deployment("[[node]]\n" + TOPICS) as site:
        site.launch("up", until="topic out: created")
        site.run("group", "reset-offsets", "copier", "-t", "in", "--to", "end")
        site.file.write_text("[[node]]\n" + TOPICS + COPY)
        check_equal(site.plan(), ["create copier!"], "the plan")


@cases.case
def actors_on_a_worker_are_paused_resumed_and_restarted():
    files = pathlib.Path(process.workdir("files"))
    text = (
        f"[[node]]\n[[node]]\nname = 'w2'\nroles = 'worker'\nfile_directories = '{files}'\n"
        + TOPICS
        + COPY
        + "nodes = ['w2']\noptions = { filter = '^a', exclude = 'z', key_filter = 'k' }\n"
        "[[actor]]\nname = 'sink'\ntype = 'file_sink'\ninputs = ['out']\nnodes = ['w2']\nrestart = 'never'\n"
        "options = { path = 'later/{partition}.txt', key_separator = '=' }\n"
    )
    with Deployment(text) as site:
        site.launch("up", until="actor sink: created")
        site.await_actor(state="running", nodes=["w2"])
        site.run("actor", "pause", "copier")
        site.await_actor(state="paused")
        site.run("plan", "--check")
        site.run("produce", "in", "--key-separator", ":", input=b"k:ab\nk:ba\nk:az\nx:ac\n")
        site.await_actor(state="paused", lag=4)
        site.run("actor", "resume", "copier")
        site.await_actor(state="running", lag=0)
        site.await_actor("sink", state="failed")
        for command in ["list"], ["describe", "sink"]:
            check("later: No such file" in site.run("actor", *command).out, f"no error in actor {command}")
        (files / "later").mkdir()
        site.run("actor", "restart", "sink")
        site.await_actor("sink", state="running", lag=0)
        check_equal((files / "later/0.txt").read_text(), "k=ab\n", "output")
        check("there is no actor 'other'" in site.run("actor", "pause", "other", code=1).text, "unknown actor")


def produce_until(stop, producer):
    """Returns the lines, all of them acknowledged."""
    lines = []
    while not stop.wait(0.05):
        lines += [f"{len(lines) + i:08}" for i in range(20)]
        producer.stdin.write("".join(f"{line}:{line}\n" for line in lines[-20:]).encode())
        producer.stdin.flush()
    producer.stdin.close()
    check_equal(producer.wait(60), 0, "exit code of the producer")
    return lines


def grow_and_drain(site):
    three = site.file.read_text()
    site.file.write_text(three.replace("count = 3", "count = 5"))
    check_equal(site.plan(), ["start n4", "start n5"], "before the new nodes run")
    added = site.launch("up", "--nodes", "n4,n5", until="all nodes are ready")
    process.wait_until(lambda: site.plan() == ["reassign ", "update 4", "update 5"], 30, "a plan to fill both", 0.2)
    check(site.json("plan")[0]["bytes_to_move"] > 0, "no bytes to move")

    kill_apply_in_its_first_step(site)
    site.run("plan", "--check", code=1)
    site.run("apply")
    site.run("plan", "--check")
    counts = site.replicas().values()
    check(len(counts) == 5 and max(counts) - min(counts) <= 1, f"replicas: {counts}")

    site.file.write_text(three)
    check("drain broker 5" in site.run("apply").out, "no drain in the plan")
    check_equal([site.replicas()[broker] for broker in (4, 5)], [0, 0], "replicas on drained brokers")
    added.kill()
    process.wait_until(lambda: site.plan() == ["update 4", "update 5"], 30, "both to be fenced", 0.2)
    site.run("apply")
    check_equal(
        (list(site.replicas()), len(site.json("cluster", "status")[0]["quorum"]["voters"])),
        ([1, 2, 3], 3),
        "brokers, voters",
    )


def kill_apply_in_its_first_step(site):
    """Its output pipe has room for the plan but not for the line that ends a step, so it cannot start the second
    one."""
    room = len(site.run("plan").out) + len("[1/3] reassign")
    reader, writer = os.pipe()
    os.write(writer, bytes(fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 1) - room))
    applying = process.launch(
        site.argv("apply"), f"/proc/self/fd/{writer}", site.env, errors_path=site.folder / "apply.log"
    )
    process.wait_until(lambda: site.replicas()[4], 60, "the reassignment to start")
    applying.kill()
    check_equal(applying.wait(), -signal.SIGKILL, "how apply ended")
    os.close(reader)
    os.close(writer)


@cases.case
def three_brokers_grow_to_five_and_drain_to_three_under_load():
    text = (
        "transaction_state_log_num_partitions = 3\n[[node]]\ncount = 3\n"
        + TOPICS
        + COPY
        + "guarantee = 'exactly-once'\n"
    )
    with Deployment(text) as site, concurrent.futures.ThreadPoolExecutor() as pool:
        site.launch("up", until="actor copier: created")
        site.await_actor(state="running")
        stop = threading.Event()
        sent = pool.submit(
            produce_until, stop, site.launch("produce", "in", "--key-separator", ":", stdin=subprocess.PIPE)
        )
        try:
            grow_and_drain(site)
        finally:
            stop.set()
        lines = sent.result()
        process.wait_until(lambda: len(site.read("out")) >= len(lines), 60, "the actor's output", 0.3)
        for topic in "in", "out":
            check_equal(sorted(site.read(topic)), lines, f"records in {topic}")
        return f"{len(lines)} records"


if __name__ == "__main__":
    main(cases)
