"""Actors in real processes. With TROUPE_PEER=kafka, the cases `jobs` and `queue_workers` run against Apache Kafka."""

import collections
import itertools
import pathlib
import re
import resource
import signal
import time

import node
import process
import report
from application import Application
from report import check, check_equal

UNRULY = pathlib.Path(node.BINARY).parent / "tests/system/actors/unruly"
TOPOLOGY = """
[[topic]]
name = "in"
partitions = 3
[[topic]]
name = "out"
[[topic]]
name = "dead"
[[actor]]
name = "counter"
type = "unruly"
inputs = ["in"]
outputs = ["out"]
dead_letter_topic = "dead"
"""
cases = report.Cases("actors")
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


def stop(program):
    program.terminate()
    check_equal(program.wait(60), 0, "the exit status after SIGTERM")


@cases.case
def worker_only_node():
    """A worker joins a stock broker. Its handler throws, hangs and kills the process, and the broker is unharmed."""
    with Application(process.workdir("worker"), node.BINARY, 1) as app:
        file, log = app.folder / "worker.toml", app.folder / "worker.log"
        file.write_text(
            f'[[node]]\nname = "w9"\nid = 9\nroles = "worker"\njoin = "127.0.0.1:{app.members[0].peer_port}"\n'
            f'peer_listener = "127.0.0.1:{app.fresh_port()}"\nadmin_listener = "off"\ndata_directory = "{app.folder}/w9"\n'
        )
        worker = process.launch([UNRULY, "node", file], log)
        process.wait_until(lambda: "node: ready" in log.read_text(), 30, "the worker")
        app.apply(TOPOLOGY + 'guarantee = "exactly-once"\nhandler_timeout_ms = 1000\nmax_attempts = 2\n')
        app.produce("in", [("x", value) for value in ("a", "hang", "b", "throw", "c")])
        check_equal(app.await_actor("counter", "all input")["nodes"], ["w9"], "the nodes")
        process.wait_until(lambda: app.records("out") == [("x", "1"), ("x", "2"), ("x", "3")], 30, "three counts", 0.2)
        process.wait_until(lambda: app.records("dead") == [("x", "hang"), ("x", "throw")], 30, "two dead letters", 0.2)
        stop(worker)  # although two threads are stuck
        app.produce("in", [("x", "crash")])
        check_equal(process.launch([UNRULY, "node", file], log).wait(60), -signal.SIGKILL, "the worker's end")
        check_equal(app.await_actor("counter", "no owner", lambda status: not status["nodes"])["lag"], 1, "the lag")
        log = app.folder / "idle.log"
        worker = process.launch([UNRULY, "node", file, "--no-actors"], log)
        process.wait_until(lambda: "node: ready" in log.read_text(), 30, "the worker without actors")
        check(
            "none of its nodes" in app.await_actor("counter", "a status", bool)["last_error"],
            "a node has the actor's type",
        )
        status = process.run([app.program, "status", "--admin", "none", "--server", app.address])
        check(status.returncode == 1 and b"actor counter: none of its nodes" in status.stderr, status)
        stop(worker)


@cases.case
def failover():
    """Each node is killed under load, and one is frozen. Reports the longest pause of an instance after each kill."""
    with Application(process.workdir("failover"), UNRULY) as app:
        app.apply(TOPOLOGY)
        ticker = process.launch([UNRULY, "tick", app.address], app.folder / "ticker.log")
        outages = []
        for victim in app.members:
            app.await_spread("counter")
            killed_ms = time.time() * 1000
            victim.kill()
            app.await_spread("counter")
            app.await_actor(
                "counter", "progress", lambda status: all(one["handled"] > 10 for one in status["instances"])
            )
            outages.append((killed_ms, time.time() * 1000))
            victim.start()
        app.await_spread("counter")
        frozen = app.members.pop()
        process.pause(frozen.pid)
        process.wait_until(lambda: app.brokers() == 2, 60, "the frozen node to be fenced", 0.2)
        app.await_spread("counter")
        frozen.process.send_signal(signal.SIGCONT)
        app.members.append(frozen)
        app.await_spread("counter")
        stop(ticker)
        app.await_actor("counter", "all input")

        inputs = collections.Counter(key for key, _ in app.records("in"))
        outputs = app.records("out", "%k %s %T")
        changes = app.records("counter-changelog")
        check_equal(sorted(inputs), ["0", "1", "2"], "the keys")
        pauses = [0] * len(outages)
        for key, total in inputs.items():
            check_equal({int(n) for k, n, _ in outputs if k == key}, set(range(1, total + 1)), f"the counts of {key}")
            state = [int(n) for k, n in changes if k == f"counts/{key}"]
            check(state and state == sorted(set(state)), f"the committed state of {key} went back: {state}")
            times = sorted(int(ms) for k, _, ms in outputs if k == key)
            for i, (begin, end) in enumerate(outages):
                pauses[i] = max([pauses[i], *(b - a for a, b in itertools.pairwise(times) if begin < b and a < end)])
        return f"pauses in ms: {pauses}"


def await_crash(app):
    """Restarts the node that crashes next, after the others have had time to follow it."""
    process.wait_until(lambda: len(app.alive()) < len(app.members), 60, "a crash", 0.1)
    time.sleep(2)
    crashed = [member for member in app.members if member not in app.alive()]
    check_equal(len(crashed), 1, "the nodes that are down")
    crashed[0].start()


@cases.case
def crashing_records():
    """A record aborts the handler of a stream, and then that of a queue. One node is down at a time."""
    app = Application(process.workdir("crashing"), UNRULY)
    app.settings["auto_leader_rebalance_enable"] = (
        "false"  # a delivery that a change of leader interrupts does not count
    )
    app.write()
    with app:
        app.apply(TOPOLOGY.replace('dead_letter_topic = "dead"', 'guarantee = "exactly-once"') + "max_attempts = 2\n")
        app.await_spread("counter")
        app.produce("in", [("x", value) for value in ("a", "boom", "b")])
        await_crash(app)
        await_crash(app)
        failed = app.await_actor("counter", "a failed instance", lambda status: "failed" in status["state"])
        check("offset 1: the handler crashed the process 2 times (signal 6)" in str(failed), f"the status: {failed}")
        check(app.command("actor", "skip", "counter")[0].endswith("offset 1"), "the skipped record")
        app.await_actor("counter", "all input")
        check_equal(app.records("out"), [("x", "1"), ("x", "2")], "the counts")

        app.apply(
            TOPOLOGY.replace("counter", "workers").replace("unruly", "fragile")
            + 'mode = "queue"\ninstances = 3\nmax_attempts = 2\n',
            "--yes",  # the queue is meant to get the same records
        )
        await_crash(app)
        await_crash(app)
        process.wait_until(lambda: ("x", "boom") in app.records("dead"), 60, "the dead letter", 0.5)
        check_equal(len(app.alive()), 3, "the running nodes")


@cases.case
def crashing_caf_actor():
    with Application(process.workdir("caf"), UNRULY, 1, peers=False) as app:
        app.apply(TOPOLOGY.replace('"unruly"', '"fragile_actor"') + "max_attempts = 2\n")
        app.await_actor("counter", "the start")
        app.produce("in", [("x", value) for value in ("a", "boom", "b")])
        for _ in range(2):
            process.wait_until(lambda: not app.alive(), 60, "a crash", 0.1)
            check(re.search(r"with signal 6 at in-\d offset 1", app.members[0].log_text()), "the record is not logged")
            app.members[0].start()
        app.await_actor("counter", "all input")
        check_equal((app.records("dead"), app.records("out")[-1]), ([("x", "boom")], ("x", "b")), "the results")


@cases.case
def crashing_tasks():
    """A call whose task aborts is cancelled by an operator, or fails by itself if there is a dead-letter topic."""
    text = TOPOLOGY.replace("unruly", "caller") + "max_attempts = 1\n"
    with Application(process.workdir("tasks"), UNRULY, 1, peers=False) as app:

        def crash(key):
            app.produce("in", [(key, "boom")])
            process.wait_until(lambda: not app.alive(), 60, "a crash", 0.1)
            app.members[0].start()

        def await_failure(key, error):
            process.wait_until(lambda: (key, f"unknown fragile {error}") in app.records("out"), 60, error, 0.2)

        app.apply(text)
        crash("x")
        await_failure("x", "the task crashed the process")
        app.apply(text.replace('dead_letter_topic = "dead"', ""), "--yes")  # shortens that topic's retention
        crash("y")
        failed = app.await_actor("counter", "a failed instance", lambda status: "failed" in status["state"])
        (call,) = app.run("actor", "calls", "counter", "--json").rows
        check(call["argument"] == "boom" and call["id"] in str(failed), f"{call} in {failed}")
        check_equal(app.run("actor", "calls", "counter", "--key", "", "--json").rows, [], "the calls of the empty key")
        for flag, verb in ("--dry-run", "would cancel"), ("--yes", "cancelled"):
            said = app.command("actor", "cancel", "counter", "--id", call["id"], flag)
            check_equal(said, [f"actor counter: {verb} 1 call"], "the output")
        await_failure("y", "cancelled by `troupe actor cancel`")


@cases.case
def crashing_consumer():
    """A consumer's attempts are counted across its processes."""
    with node.broker(process.workdir("consumer")) as broker:
        kcat, log = ["kcat", "-b", broker.address, "-t"], broker.folder / "consumer.log"
        broker.create_topic("dead")
        process.run([*kcat, broker.create_topic("in"), "-P"], input=b"a\nboom\nb\n")
        ends = [process.launch([UNRULY, "consumer", broker.address], log).wait(90) for _ in range(3)]
        check_equal(ends, [-signal.SIGABRT, -signal.SIGABRT, 0], "the ends of the processes")
        check_equal(process.run([*kcat, "dead", "-Ceq"]).stdout, b"boom\n", "the dead letters")


@cases.case
def jobs():
    """The same handler as a client: a second process takes over the state of one that is killed."""
    with node.broker(process.workdir("jobs")) as broker:
        for topic in ("in", "out"):
            broker.create_topic(topic, 3)

        def counts():
            return sorted(
                process.run(["kcat", "-b", broker.address, "-C", "-t", "out", "-eq", "-f", r"%k=%s\n"])
                .stdout.decode()
                .split()
            )

        for run in (1, 2):
            job = process.launch([UNRULY, "job", broker.address], broker.folder / "job.log")
            process.run(["kcat", "-b", broker.address, "-P", "-t", "in", "-K:"], input=b"a:.\nb:.\nc:.\n")
            wanted = [f"{key}={n}" for key in "abc" for n in range(1, run + 1)]
            process.wait_until(lambda wanted=wanted: counts() == wanted, 90, f"the counts {wanted}", 0.5)
            if run == 1:
                job.kill()
        stop(job)


@cases.case
def queue_workers():
    """The record of a killed process is delivered again long before its lock expires."""
    settings = {"group_share_record_lock_duration_ms": 600_000, "group_share_max_record_lock_duration_ms": 600_000}
    with node.broker(process.workdir("queue"), settings=settings) as broker:
        kcat, command = ["kcat", "-b", broker.address, "-t"], [UNRULY, "work", broker.address]
        broker.create_topic("out")
        process.run([*kcat, broker.create_topic("in"), "-P"], input=b"crash\nthrow\nplain\n")
        check_equal(
            process.launch(command, broker.folder / "first.log").wait(60), -signal.SIGKILL, "the first worker's end"
        )
        second = process.launch(command, broker.folder / "second.log")
        process.wait_until(
            lambda: (
                sorted(process.run([*kcat, "out", "-Ceq", "-K="]).stdout.split())
                == [b"crash=2", b"plain=1", b"throw=3"]
            ),
            60,
            "each record once",
            0.2,
        )
        stop(second)


report.main(cases)
