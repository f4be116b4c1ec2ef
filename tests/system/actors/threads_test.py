"""Handlers that block: calls that overlap, and instances that share threads."""

import contextlib
import pathlib
import resource

import node
import process
import report
from application import Application
from report import check, check_equal

PATIENT = pathlib.Path(node.BINARY).parent / "tests/system/actors/patient"
cases = report.Cases("actor threads")
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


def topology(kind, partitions=1):
    return (
        f'[[topic]]\nname = "in"\npartitions = {partitions}\n[[topic]]\nname = "out"\n[[topic]]\nname = "dead"\n'
        f'[[actor]]\nname = "a"\ntype = "{kind}"\ninputs = ["in"]\noutputs = ["out"]\n'
    )


CALLER = topology("caller") + 'guarantee = "exactly-once"\ndead_letter_topic = "dead"\nmax_attempts = 2\n'


def check_outcome(app, values, dead):
    """Each output names the offset that its result was prepared for, and its place in the order."""
    app.await_actor("a", "all input")
    handled = [str(offset) for offset, value in enumerate(values) if value not in dead]
    expected = [(offset, str(count)) for count, offset in enumerate(handled, 1)]
    process.wait_until(lambda: len(app.records("out")) >= len(expected), 30, "the outputs", 0.2)
    check_equal(app.records("out"), expected, "the outputs")
    check_equal([value for _, value in app.records("dead")], dead, "the dead letters")


@cases.case
def a_slow_call_is_shown():
    with Application(process.workdir("slow"), PATIENT, 1, peers=False) as app:
        app.apply(CALLER + "handler_timeout_ms = 8000\n")
        app.produce("in", [("x", ""), ("x", "hang")])
        shown = "instance 0 is still handling in-0 offset 1, for at least"
        process.wait_until(lambda: shown in app.run("actor", "describe", "a").out, 60, "the slow call", 0.2)
        check_equal(app.records("out"), [("0", "1")], "what is committed meanwhile")
        app.members[0].kill()


@cases.case
def a_repeat_is_not_prepared():
    with Application(process.workdir("repeat"), PATIENT, 1, peers=False) as app:
        app.apply(CALLER)
        for key in "aab":
            app.command("produce", "in", "--key", "x", "-H", f"troupe.idempotency-key={key}", lines=["charge"] * 20)
            app.await_actor("a", "all input")
        process.wait_until(lambda: len(app.records("out")) == 2, 30, "the outputs", 0.2)
        check_equal(app.records("out"), [("charge-1", "1"), ("charge-2", "2")], "the charges")


@cases.case
def records_that_arrive_singly_overlap():
    with Application(process.workdir("singly"), PATIENT, 1, peers=False) as app:
        app.apply(topology("crowd"))
        app.await_actor("a", "the start")
        for _ in range(12):
            app.produce("in", [("x", "")])
        check_equal(app.await_actor("a", "all input")["restarts"], 0, "the timeouts")


@cases.case
def overlapping_calls():
    """Results are applied in order, and a retry, an exception and a timeout each concern only their own record."""
    values = ["meet"] * 8 + ["", "busy", "", "throw"] + [""] * 30 + ["hang"] + [""] * 5
    with Application(process.workdir("calls"), PATIENT, 1, peers=False) as app:
        app.apply(CALLER + "handler_timeout_ms = 1500\n")
        app.await_actor("a", "the start")
        app.produce("in", [("x", value) for value in values])
        check_outcome(app, values, ["throw", "hang"])
        app.members[0].kill()


@cases.case
def merged_inputs_and_queues():
    """Calls also overlap across inputs, and in a queue, where a retry uses no delivery."""
    with Application(process.workdir("merged"), PATIENT, 1, peers=False) as app:
        app.apply('[[topic]]\nname = "other"\n' + CALLER.replace('["in"]', '["in", "other"]'))
        app.await_actor("a", "the start")
        for topic in "in", "other":
            app.produce(topic, [("x", "meet")] * 4)
        process.wait_until(
            lambda: app.records("out") == [(str(n % 4), str(n + 1)) for n in range(8)], 30, "both inputs", 0.2
        )
        app.command("actor", "pause", "a")
        app.produce("in", [("x", value) for value in [""] * 20 + ["busy"] + [""] * 5])
        app.apply(topology("caller").replace('"a"', '"q"') + 'mode = "queue"\n', "--yes")  # shortens dead's retention
        process.wait_until(lambda: app.records("out")[8:] == [(str(n), "1") for n in range(30)], 30, "the queue", 0.2)


@cases.case
def crashing_call():
    """A call crashes the process while the handler still waits for an earlier record."""
    values = ["slow", "", "boom", ""]
    with Application(process.workdir("crash"), PATIENT, 1, peers=False) as app:
        app.apply(CALLER)
        app.await_actor("a", "the start")
        app.produce("in", [("x", value) for value in values])
        for _ in range(2):
            process.wait_until(lambda: not app.alive(), 60, "a crash", 0.1)
            app.members[0].start()
        check_outcome(app, values, ["boom"])


@cases.background
def shared_threads():
    """All instances can block at once, and idle ones give their threads back."""
    instances = 80
    with Application(process.workdir("shared"), PATIENT, 1, peers=False) as app:
        app.apply(topology("gatherer", instances) + f"options = {{ meet = {instances} }}\n")
        status = app.await_actor("a", "all instances", lambda status: status["state"] == "running")
        check(len(status["instances"]) == instances and status["restarts"] == 0, f"the status: {status}")

        def handler_threads():
            names = []
            for task in pathlib.Path(f"/proc/{app.members[0].pid}/task").iterdir():
                with contextlib.suppress(OSError):  # it has just ended
                    names.append((task / "comm").read_text().strip())
            return names.count("actor_handler")

        process.wait_until(lambda: 32 <= handler_threads() < 40, 60, "idle threads to end", 0.2)


report.main(cases)
