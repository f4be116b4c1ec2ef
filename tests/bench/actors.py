"""Placed actors on three local nodes: how fast 1,000 instances start, and the rate of a 20 ms call on one partition.

The start is timed from `apply` until every instance runs; the input and the changelog exist before. Every count is checked.
"""
import argparse
import os
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "support"))
import node  # noqa: E402
import process  # noqa: E402
from application import Application  # noqa: E402
from report import check_equal  # noqa: E402

PROGRAM = pathlib.Path(node.BINARY).parent / "tests/bench/compare-actor-load"


def topics(partitions):
    return (f'[[topic]]\nname = "in"\npartitions = {partitions}\n[[topic]]\nname = "out"\n'
            f'[[topic]]\nname = "a-changelog"\npartitions = {partitions}\ncleanup_policy = "compact"\n')


def actor(kind):
    return f'[[actor]]\nname = "a"\ntype = "{kind}"\ninputs = ["in"]\noutputs = ["out"]\nguarantee = "exactly-once"\n'


def most(app, folder):
    return max(len(os.listdir(f"/proc/{member.pid}/{folder}")) for member in app.members)


def many_instances(app, options):
    app.apply(topics(options.instances))
    app.records("in")  # waits for the leaders
    app.records("a-changelog")
    began = time.monotonic()
    app.apply(topics(options.instances) + actor("counter"))
    app.await_actor("a", "all instances", lambda status: status["state"] == "running" and len(status["instances"]) == options.instances)
    seconds = time.monotonic() - began
    app.produce("in", [(key, "") for key in range(options.instances)])
    app.await_actor("a", "all input")
    check_equal(sorted(app.records("out")), sorted((str(key), "1") for key in range(options.instances)), "the counts")
    return [(f"Start of {options.instances:,} instances", f"{seconds:.1f} s"),
            ("Threads of a node", most(app, "task")), ("Open files of a node", most(app, "fd"))]


def slow_calls(app, options):
    app.apply(topics(1))
    app.produce("in", [("key", "")] * options.records)
    app.apply(topics(1) + actor("slow_counter"))
    app.await_actor("a", "all input")
    outputs = app.records("out", "%s %T")
    check_equal([int(count) for count, _ in outputs], list(range(1, options.records + 1)), "the counts")
    rate = (options.records - 1) * 1000 / (int(outputs[-1][1]) - int(outputs[0][1]))
    return [("A 20 ms call on one partition", f"{rate:,.0f} records/s")]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--loads", default="many_instances,slow_calls")
    parser.add_argument("--instances", type=int, default=1_000)
    parser.add_argument("--records", type=int, default=20_000)
    options = parser.parse_args()
    print("| Placed actors | Result |\n|---|---|")
    for load in options.loads.split(","):
        with Application(process.workdir(load), PROGRAM) as app:
            for name, figure in {"many_instances": many_instances, "slow_calls": slow_calls}[load](app, options):
                print(f"| {name} | {figure} |", flush=True)


if __name__ == "__main__":
    main()
