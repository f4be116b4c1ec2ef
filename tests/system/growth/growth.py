"""`make growth`: runs one small load beside each kind of state, at two sizes that are ten times apart.

A case fails if the load writes or reads a fifth more beside the larger state, or takes twice the CPU time.
Arguments select cases. TROUPE_BIN names the program, and GROWTH_SCALE multiplies the sizes.
"""

import collections
import concurrent.futures
import contextlib
import functools
import os
import pathlib
import resource
import signal
import sys
import tempfile
import threading
import time

import kinds
import login_storm
import node
import process
import secure_node
import wire
from report import Cases, check, check_equal

SCALE = float(os.environ.get("GROWTH_SCALE", 1))
ROUNDS = 20
LARGE = wire.batch([os.urandom(wire.FLUSHED_BYTES)])
Cost = collections.namedtuple("Cost", "written_mb read_mb cpu_ms memory_mb")
# A factor, and an amount for background work that falls into only one of the two measurements.
ALLOWED = {"written_mb": (1.2, 0.3), "read_mb": (1.2, 0.3), "cpu_ms": (2, 30)}
cases = Cases("growth")
machine = threading.Lock()  # the cases wait for their flushes together, but only one works at a time
rows = []
HEADER = [
    "| State | Items | Written, MB | Read, MB | CPU, ms | Memory, MB | Memory for an item, bytes |",
    "|---" * 7 + "|",
]


def usage(brokers):
    """Since their start. The bytes are those of files, and not of sockets."""

    def of(pid):
        io = dict(line.split(": ") for line in pathlib.Path(f"/proc/{pid}/io").read_text().splitlines())
        return int(io["wchar"]), int(io["rchar"]), process.cpu_seconds(pid) * 1e9, process.rss_bytes(pid, "RssAnon")

    return Cost(*(sum(column) / 1e6 for column in zip(*(of(one.pid) for one in brokers), strict=True)))


def since(before, after):
    return Cost(*(b - a for a, b in zip(before, after, strict=True)))


def usage_at_rest(kind):
    def at_rest():
        before = usage(kind.cluster.members)
        time.sleep(0.5)
        after = usage(kind.cluster.members)
        change = since(before, after)
        return change.written_mb + change.read_mb < 0.05 and after

    return process.wait_until(at_rest, 300, "the end of the background work")


def grow(kind, count):
    """Returns when the new state is in segments."""
    numbers, kind.count = range(kind.count, count), count
    with machine:
        kind.grow(numbers)
    process.wait_until(lambda: kind.metric("troupe_memory_pool_bytes", pool="unflushed") == 0, 120, "a flush", 1)


def run_load(kind):
    for number in range(ROUNDS):
        for batch in [kinds.SMALL] * 10 + [LARGE]:
            error, offset = kind.client.produce(kind.load_topic, 0, batch)
            check(not error and kind.client.fetch(kind.load_topic, 0, offset)[2], f"the load failed with error {error}")
        kind.step(number)
        time.sleep(0.05)


def usage_around_load(kind, count):
    grow(kind, count)
    with machine:
        before = usage_at_rest(kind)
        run_load(kind)
        return before, usage_at_rest(kind)


def measure(name):
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="troupe-growth-"))
        with machine:
            kind = kinds.KINDS[name](folder, stack)
        size = int(kind.size * SCALE)
        usual, large = (usage_around_load(kind, count) for count in (size, 10 * size))
    costs = [since(before, after)._replace(memory_mb=after.memory_mb) for before, after in (usual, large)]
    cells = [f"{a:,.{digits}f} / {b:,.{digits}f}" for a, b, digits in zip(*costs, (1, 1, 0, 0), strict=True)]
    cells.append(f"{since(*costs).memory_mb * 1e6 / (9 * size):,.0f}")
    rows.append(f"| {name} | {size:,} / {10 * size:,} | {' | '.join(cells)} |")
    for column, (factor, noise) in ALLOWED.items():
        a, b = (getattr(cost, column) for cost in costs)
        check(b <= a * factor + noise, f"{column} grows from {a:.1f} to {b:.1f}")


for kind_name in kinds.KINDS:
    cases.add(kind_name, functools.partial(measure, kind_name))
    if kind_name != "connections":  # it would compete with the logins for file descriptors
        cases.in_background.add(cases.cases[-1])


def limit_to_a_third_of_a_core(broker, is_done):
    """Stops the node for two thirds of the time, as a cgroup's quota would."""
    for thread in os.listdir(f"/proc/{broker.pid}/task"):
        with contextlib.suppress(ProcessLookupError):
            os.sched_setaffinity(int(thread), {min(os.sched_getaffinity(0))})
    while not is_done():
        for number, seconds in ((signal.SIGSTOP, 0.067), (signal.SIGCONT, 0.033)):
            broker.process.send_signal(number)
            time.sleep(seconds)


@cases.case
def logins():
    """10,000 clients log in to a node with a third of a core, which serves a connected producer meanwhile."""
    count = int(10_000 * SCALE)
    broker = secure_node.SecureNode(connections_max=count + 100, slow_disk_ms=0)
    with machine, broker, contextlib.ExitStack() as stack:
        topic, producer = broker.create_topic("load"), stack.enter_context(broker.connect_to("SASL_SSL"))
        check_equal(secure_node.log_in(producer), 0, "the producer's login")
        before, began, slowest_s = usage([broker]), time.monotonic(), 0
        with concurrent.futures.ThreadPoolExecutor() as threads:
            storm = threads.submit(login_storm.log_in_all, broker, count, stack)
            limit = threads.submit(limit_to_a_third_of_a_core, broker, storm.done)
            while not storm.done():
                sent = time.monotonic()
                check_equal(producer.produce(topic, 0, kinds.SMALL)[0], 0, "a produce")
                slowest_s = max(slowest_s, time.monotonic() - sent)
                time.sleep(0.1)
        storm.result(), limit.result()
        cost = since(before, usage([broker]))
    return (
        f"{count:,} in {time.monotonic() - began:.0f} s, each with {cost.cpu_ms / count:.1f} CPU ms and "
        f"{cost.memory_mb * 1000 / count:.0f} KB; the slowest produce took {slowest_s:.2f} s"
    )


def cost_of_actors(count):
    """Exactly-once copies with topics of their own: the CPU seconds of their start, and what they take when idle."""
    with tempfile.TemporaryDirectory(prefix="troupe-growth-") as folder, node.Node(pathlib.Path(folder)) as broker:
        topology = pathlib.Path(folder, "actors.toml")
        topology.write_text(
            "".join(
                f'[[topic]]\nname = "in{n}"\n[[topic]]\nname = "out{n}"\n[[actor]]\nname = "copy{n}"\ntype = "copy"\n'
                f'inputs = ["in{n}"]\noutputs = ["out{n}"]\nguarantee = "exactly-once"\n'
                for n in range(count)
            )
        )
        broker.run("apply", topology, deadline_s=600)
        with broker.connect(120) as client:
            for n in range(count):
                client.produce(f"in{n}", 0, kinds.SMALL)
            for n in range(count):
                check(client.fetch(f"out{n}", 0, 0, 100_000)[2], f"actor copy{n} has copied nothing")
        start_s = usage([broker]).cpu_ms / 1000
        time.sleep(60)  # until they have closed the connections and ended the checks of their start
        before = usage([broker])
        time.sleep(30)
        after = usage([broker])
    return start_s, since(before, after).cpu_ms / 300, after.memory_mb


@cases.case
def actors():
    """An idle actor costs no more beside many others."""
    with machine:
        costs = {count: cost_of_actors(count) for count in (10, 100, int(1000 * SCALE))}
    *_, some, many = (idle / count for count, (_, idle, _) in costs.items())
    check(many <= 2 * some, f"an idle actor's percentage of a core grows from {some:.3f} to {many:.3f}")
    text = "{:,} start in {:.1f} CPU s, and idle with {:.1f} % of a core and {:.0f} MB"
    return "; ".join(text.format(count, *cost) for count, cost in costs.items())


def sizing_example():
    """The example of docs/sizing.md without its stored data. It runs only if it is named."""
    with machine, contextlib.ExitStack() as stack:
        broker = stack.enter_context(
            secure_node.SecureNode(memory_bytes="3GiB", connections_max=12_000, slow_disk_ms=0)
        )
        broker.create_topic(kinds.TOPIC, 4000, {"retention.ms": -1})
        client = stack.enter_context(broker.connect(120))
        for _ in range(int(500 * SCALE)):
            kinds.write(client, wire.batch([b"x"], producer=(*client.new_producer(), 0)), range(4000), kinds.TOPIC)
        login_storm.log_in_all(broker, int(10_000 * SCALE), stack)
        peak_mib = process.rss_bytes(broker.pid, "VmHWM") >> 20
    check(peak_mib < 3072, f"{peak_mib} MiB exceed the budget")
    return f"at most {peak_mib} MiB were resident"


if __name__ == "__main__":
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    if "sizing_example" in sys.argv:
        cases.case(sizing_example)
    code = cases.run(only=sys.argv[1:])
    print("", *HEADER, *sorted(rows), sep="\n")
    sys.exit(code)
