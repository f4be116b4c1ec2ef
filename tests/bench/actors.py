"""Placed actors on three local nodes: the start of 1,000 instances, a 20 ms call on one partition, asks and gets, sagas,
a rescale, both kinds of store, and a failover of large state on disk, with a memory budget of 512 MiB for each node.

The start is timed from `apply` until every instance runs; the input and the changelog exist before. Every count is
checked.
"""

import argparse
import json
import os
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "support"))
import node  # noqa: E402
import process  # noqa: E402
from application import Application  # noqa: E402
from commands import ROOT  # noqa: E402
from report import check_equal  # noqa: E402

PROGRAM = pathlib.Path(node.BINARY).parent / "tests/bench/compare-actor-load"


def topics(partitions):
    return (
        f'[[topic]]\nname = "in"\npartitions = {partitions}\n[[topic]]\nname = "out"\n'
        f'[[topic]]\nname = "a-changelog"\npartitions = {partitions}\ncleanup_policy = "compact"\n'
    )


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
    app.await_actor(
        "a",
        "all instances",
        lambda status: status["state"] == "running" and len(status["instances"]) == options.instances,
    )
    seconds = time.monotonic() - began
    app.produce("in", [(key, "") for key in range(options.instances)])
    app.await_actor("a", "all input")
    check_equal(sorted(app.records("out")), sorted((str(key), "1") for key in range(options.instances)), "the counts")
    return [
        (f"Start of {options.instances:,} instances", f"{seconds:.1f} s"),
        ("Threads of a node", most(app, "task")),
        ("Open files of a node", most(app, "fd")),
    ]


def slow_calls(app, options):
    app.apply(topics(1))
    app.produce("in", [("key", "")] * options.records)
    app.apply(topics(1) + actor("slow_counter"))
    app.await_actor("a", "all input")
    outputs = app.records("out", "%s %T")
    check_equal([int(count) for count, _ in outputs], list(range(1, options.records + 1)), "the counts")
    rate = (options.records - 1) * 1000 / (int(outputs[-1][1]) - int(outputs[0][1]))
    return [("A 20 ms call on one partition", f"{rate:,.0f} records/s")]


def client(app, command, options):
    done = process.run([PROGRAM, command, app.address, options.seconds], 60 + 4 * options.seconds)
    check_equal(done.returncode, 0, f"the exit status of the client: {done.stderr.decode()}")
    return [float(figure) for figure in done.stdout.split()]


def calls(app, options):
    app.apply(topics(3) + actor("answer_count"))
    app.await_spread("a")
    ask_ms, get_ms, rate, keyed_rate = client(app, "calls", options)
    return [
        ("ask, p50", f"{ask_ms:.1f} ms"),
        ("get, p50", f"{get_ms:.2f} ms"),
        ("Asks, 2,000 in flight", f"{rate:,.0f} a second"),
        ("The same with idempotency keys", f"{keyed_rate / rate:.0%}"),
    ]


def sagas(app, options):
    app.apply((ROOT / "examples/transfers.toml").read_text())
    app.await_spread("accounts")
    app.await_actor("transfers", "the start")
    (median_ms,) = client(app, "sagas", options)
    peak, overloaded, drain_s = client(app, "overload", options)
    return [
        ("A saga of five hops, p50", f"{median_ms:.0f} ms"),
        ("Sagas, 2,000 in flight", f"{peak:,.0f} a second"),
        ("The same under twice that load", f"{overloaded / peak:.0%}; drained {drain_s:.1f} s after its end"),
    ]


def tasks(app, options):
    app.apply(topics(3) + actor("awaiting"))
    app.await_spread("a")
    rate, drain_s = client(app, "tasks", options)
    alone_ms, beside_ms = client(app, "waiting", options)
    return [
        ("1,000 durable calls of 1 s each per second", f"{rate:,.0f} a second; the last takes {drain_s:.2f} s"),
        ("ask beside 10,000 awaited sagas, p50", f"{beside_ms / alone_ms:.0%} of an ask alone"),
    ]


def rescale(app, options):
    """From 3 to 8 instances. It is timed until all of them run again."""
    app.apply(topics(3) + actor("account"))
    app.command(
        "produce",
        "in",
        "-k",
        ":",
        "--header",
        "troupe.type=deposit",
        lines=[f'{key}:{{"amount": 1}}' for key in range(options.entities)],
    )
    app.await_actor("a", "all deposits")
    began = time.monotonic()
    app.command("actor", "rescale", "a", "--partitions", 8)
    app.await_actor("a", "all instances", lambda now: [one["state"] for one in now["instances"]] == ["running"] * 8)
    seconds = time.monotonic() - began
    check_equal(
        len(app.command("actor", "get", "a", "--limit", 2 * options.entities)), options.entities, "the entities"
    )
    return [(f"A rescale of {options.entities:,} entities", f"{seconds:.1f} s")]


def stores(app, options):
    """The CPU time of all nodes, including the actor's start, for 2,500 keys and a record each millisecond."""

    def cpu_seconds(name, source, kind, store):
        before = sum(process.cpu_seconds(member.pid) for member in app.members)
        app.apply(
            f'[[topic]]\nname = "{source}"\n[[actor]]\nname = "{name}"\ntype = "store_load"\ninputs = ["{source}"]\n'
            f'store = "{store}"\noptions = {{ kind = "{kind}", run = "{name}" }}\n'
        )
        app.await_actor(name, "all input")
        app.command("actor", "pause", name)
        return sum(process.cpu_seconds(member.pid) for member in app.members) - before

    rows = []
    for size in (options.records, 10 * options.records):
        app.command("topic", "create", f"in-{size}")
        app.produce(f"in-{size}", [(i * i % 5_003, i) for i in range(size)])
        for kind in ("counts", "scans", "windows", "sessions", "timers"):
            memory, disk = (
                cpu_seconds(f"{kind}-{size}-{store}", f"in-{size}", kind, store) for store in ("memory", "disk")
            )
            rows.append((f"CPU for {size:,} records of {kind}, on disk and in memory", f"{disk:.2f} s, {memory:.2f} s"))
    return rows


def large_state(app, options):
    """The failover is timed from kill -9 until a new client has the reply to an ask. The changelog has one replica on
    each node."""
    entries = options.state_mb * 100
    app.apply(topics(1) + actor("hoarder") + 'store = "disk"\nstandbys = 1\n')
    began = time.monotonic()
    app.produce("in", [(key, 100) for key in range(options.state_mb)])
    process.wait_until(
        lambda: json.loads(app.command("actor", "describe", "a", "--json")[0])["lag"] == 0, 3_600, "the state", 1
    )
    rate = options.state_mb / (time.monotonic() - began)
    status = app.await_actor("a", "a standby", lambda now: [one["state"] for one in now["standbys"]] == ["warm"])
    time.sleep(options.seconds)  # for the standby's last fetches and RocksDB's compactions
    peak = max(process.rss_bytes(member.pid, "VmHWM") for member in app.members)
    owner = next(member for member in app.members if member.name == status["nodes"][0])
    began = time.monotonic()
    owner.kill()
    check_equal(app.ask_actor("a", "key", 0), str(entries), "the number of entries")
    return [
        (f"Writing {options.state_mb:,} MB of state", f"{rate:.0f} MB/s"),
        ("Peak memory of a node", f"{peak >> 20} MiB"),
        ("Failover to the standby", f"{time.monotonic() - began:.2f} s"),
    ]


LOADS = {
    load.__name__: load for load in (many_instances, slow_calls, calls, sagas, tasks, rescale, stores, large_state)
}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--loads", default=",".join(LOADS))
    parser.add_argument("--seconds", type=int, default=5)
    parser.add_argument("--state-mb", type=int, default=5_000)
    parser.add_argument("--instances", type=int, default=1_000)
    parser.add_argument("--records", type=int, default=20_000)
    parser.add_argument("--entities", type=int, default=1_000_000)
    options = parser.parse_args()
    print("| Placed actors | Result |\n|---|---|")
    for load in options.loads.split(","):
        app = Application(process.workdir(load), PROGRAM)
        if load == "large_state":
            app.settings["memory_bytes"] = 512 << 20
            app.write()
        with app:
            for name, figure in LOADS[load](app, options):
                print(f"| {name} | {figure} |", flush=True)


if __name__ == "__main__":
    main()
