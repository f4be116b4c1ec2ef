"""Asks, reads, windows, timers, a table and state on disk, in real processes."""

import collections
import concurrent.futures
import json
import os
import pathlib
import random
import sys

import node
import process
import report
from application import Application
from commands import run
from console_api import Console
from report import check, check_equal
from secure_cluster import SecureCluster

PROGRAM = pathlib.Path(node.BINARY).parent / "tests/system/actors/stateful"
TOPICS = '[[topic]]\nname = "in"\n[[topic]]\nname = "names"\npartitions = 2\n[[topic]]\nname = "out"\n[[topic]]\nname = "dead"\n'
ACTOR = """[[actor]]
name = "a"
type = "ledger"
inputs = ["in"]
tables = ["names"]
outputs = ["out", "dead"]
guarantee = "exactly-once"
store = "disk"
standbys = 1
"""
NAMES = {"0": "ada", "1": "bob", "2": "cy"}
cases = report.Cases("stateful actors")


def start(app):
    app.apply(TOPICS)
    app.produce("names", NAMES.items())
    app.apply(TOPICS + ACTOR)


def owner_with_standby(app):
    status = app.await_actor(
        "a", "a warm standby", lambda s: s["state"] == "running" and [one["state"] for one in s["standbys"]] == ["warm"]
    )
    return next(member for member in app.members if member.name == status["nodes"][0])


class Model:
    def __init__(self):
        self.random, self.clock_ms, self.latest_ms = random.Random(1), 0, 0
        self.windows, self.outputs, self.late = collections.Counter(), [], []

    def events(self, count):
        for _ in range(count):
            self.clock_ms += 10
            key, time_ms = self.random.choice("012"), self.clock_ms + self.random.randrange(90)
            self.latest_ms = max(self.latest_ms, time_ms)
            start_ms = time_ms // 100 * 100
            if self.latest_ms >= start_ms + 120:
                self.late.append((key, str(time_ms)))
            else:
                self.windows[f"{key}@{start_ms}"] += 1
                self.outputs.append(f"join {time_ms}={NAMES[key]}")
            yield key, time_ms


@cases.case
def everything_takes_effect_once_under_kill_9():
    with Application(process.workdir("ledger"), PROGRAM) as app, concurrent.futures.ThreadPoolExecutor(4) as pool:
        start(app)
        model, replies = Model(), []
        for round_ in range(3):
            owner = owner_with_standby(app)
            app.produce("in", model.events(500))
            ids = [f"add{round_}-{i}" for i in range(8)]
            model.outputs += [f"timer={one}" for one in ids]
            asks = [pool.submit(app.ask_actor, "a", "0", one) for one in ids]
            asks[0].result()
            owner.kill()
            replies += [int(ask.result()) for ask in asks]
            check_equal(app.command("actor", "get", "a", "0", "--store", "sums"), [str(len(replies))], "the sum")
            owner.start()
        check_equal(sorted(replies), list(range(1, 25)), "the replies")
        app.produce("in", [("0", 1_000_000)])
        expected = sorted(
            [*model.outputs, "join 1000000=ada", *(f"window {name}={n}" for name, n in model.windows.items())]
        )
        process.wait_until(lambda: len(app.records("out", "%k=%s")) >= len(expected), 60, "all outputs", 0.3)
        check_equal(sorted(line for (line,) in app.records("out", "%k=%s")), expected, "the outputs")
        check_equal(app.records("dead"), model.late, "the late records")


@cases.case
def damaged_files_are_restored_and_http_reaches_the_actor():
    app = Application(process.workdir("damage"), PROGRAM, 1, peers=False)
    only, port = app.members[0], app.fresh_port()
    only.admin = f"127.0.0.1:{port}"
    app.write()
    with app:
        start(app)
        console = Console(port)
        app.await_actor("a", "the instance")
        check_equal(console("actors/ask", name="a", key="k", value="add1")["reply"]["text"], "1", "the reply")
        console.refuses(400, "cannot decode 'ten' as an integer", "actors/ask", name="a", key="k", value="ten")
        console.refuses(404, "does not exist", "entries", name="nobody")
        only.stop()
        check_equal(
            [
                line
                for line in only.log_text().splitlines()
                if " error " in line and "decode it as an integer" not in line
            ],
            [],
            "errors",
        )
        for manifest in (only.data / "actors/a.0").glob("MANIFEST-*"):
            manifest.write_bytes(b"x" * 100)
        only.start()
        app.await_actor("a", "the restore")
        check_equal(
            [(one["key"]["text"], one["value"]["text"]) for one in console("entries", name="a")["entries"]],
            [("k", "1")],
            "entries",
        )
        check(
            "instead of the local state, because it is damaged" in only.log_text(), "the log does not name the damage"
        )

        app.run("actor", "pause", "a")
        app.await_actor("a", "the pause", lambda status: status["state"] == "paused")
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            body = json.dumps({"name": "a", "key": "k", "value": "add2"})
            asks = [pool.submit(console.send, "POST", "actors/ask", body) for _ in range(8)]
            process.wait_until(lambda: len(app.records("in")) == 10, 30, "eight waiting asks", 0.1)
            check_equal(console.send("GET", "cluster")[0], 200, "the console's status")
            check(not any(ask.done() for ask in asks), "the console waited for an ask to time out")
            app.run("actor", "resume", "a")


def give_small_state_disk(member):
    unshare = ["unshare", *(["--map-root-user"] if os.geteuid() else []), "--mount"]
    if process.run([*unshare, "true"]).returncode != 0:
        raise report.Skip("a mount namespace cannot be created")
    # RocksDB tries to preallocate 4 MiB. A smaller tmpfs refuses that at once, instead of filling up for a moment.
    argv, script = member.argv(), 'mkdir "$0" && mount -t tmpfs -o size=3m test "$0" && exec "$@"'
    member.stop()
    member.argv = lambda: [*unshare, "sh", "-c", script, member.data / "actors", *argv]
    member.start()


def fill_state_disk(member):
    foreign = pathlib.Path(f"/proc/{member.pid}/root{member.data}/actors/foreign")
    process.run(["dd", "if=/dev/zero", f"of={foreign}", "bs=4k"])
    return foreign


@cases.case
def instances_leave_a_node_without_room_for_their_state():
    with Application(process.workdir("leaving"), PROGRAM) as app:
        give_small_state_disk(app.members[0])
        app.apply(TOPICS.replace('"in"', '"in"\npartitions = 3') + ACTOR)
        app.await_spread("a")  # no instance moves to a node whose disk is full already
        fill_state_disk(app.members[0])
        app.produce("in", [(f"k{i}", f"add{i:0>1000}") for i in range(50)])
        process.wait_until(lambda: "moving the instances" in app.members[0].log_text(), 60, "the warning", 0.2)
        check_equal({app.ask_actor("a", str(key), "add1") for key in range(9)}, {"1"}, "the replies")


@cases.case
def an_instance_that_starts_on_a_full_disk_runs_once_there_is_room():
    with Application(process.workdir("full-start"), PROGRAM, 1, peers=False) as app:
        give_small_state_disk(app.members[0])
        foreign = fill_state_disk(app.members[0])
        app.apply(TOPICS + ACTOR)
        app.await_actor("a", "the cause", lambda status: "No space left" in status["last_error"])
        foreign.unlink()
        check_equal(app.ask_actor("a", "k", "add1"), "1", "the reply afterwards")


@cases.case
def a_full_disk_under_the_state_stops_only_the_instance():
    with Application(process.workdir("full"), PROGRAM, 1, peers=False) as app:
        give_small_state_disk(app.members[0])
        start(app)
        check_equal(app.ask_actor("a", "k", "add1"), "1", "the reply")
        foreign = fill_state_disk(app.members[0])
        app.produce("in", [("k", f"add{i:0>1000}") for i in range(50)])
        app.await_actor(
            "a", "the cause", lambda status: "No space left" in status["last_error"] and status["restarts"] >= 4
        )
        foreign.unlink()
        check_equal(app.ask_actor("a", "k", "add2"), "52", "the reply afterwards")


@cases.case
def asking_needs_write_and_reading_needs_read():
    with SecureCluster(PROGRAM) as site:
        file = site.folder / "actor.toml"
        file.write_text(TOPICS + ACTOR)
        for resource in (("--topic", "*"), ("--group", "a"), ("--transactional-id", "*")):
            site.admin("acl", "add", "--user", "native", "--operation", "all", *resource)
        site.admin("apply", file)
        site.admin("user", "create", "bob", "--password-env", "SECRET", env={"SECRET": "a long secret"})

        def as_bob(*arguments):
            login = site.properties_of("bob", "a long secret")
            return run(PROGRAM, "actor", *arguments, "--command-config", login, code=None).text.strip()

        def becomes(text, *arguments):
            process.wait_until(lambda: text in as_bob(*arguments), 60, f"{arguments} to say {text!r}", 0.2)

        becomes("needs Write on its first input", "ask", "a", "k", "add1")
        site.admin("acl", "add", "--user", "bob", "--operation", "write", "--topic", "in")
        becomes('"reply":"', "ask", "a", "k", "add2", "--json")
        check("needs Read on topic 'a-changelog'" in as_bob("get", "a", "k"), "Write allows a read")
        site.admin("acl", "add", "--user", "bob", "--operation", "read", "--topic", "a-changelog")
        becomes('"value":', "get", "a", "k", "--json")
        check(int(json.loads(as_bob("get", "a", "k", "--json"))["value"]) >= 1, "the sum")


if __name__ == "__main__":
    sys.exit(cases.run())
