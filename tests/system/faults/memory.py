"""A node with 512 MiB survives the loads of `make compare`, and its peak resident memory stays within its budget.

If TROUPE_TEST_CGROUP names a directory of the memory controller (v1 or v2) that is delegated to the test, each node
runs in a child cgroup limited to 512 MiB and derives its budget. Otherwise it gets the same budget as `memory_bytes`.
"""

import concurrent.futures
import contextlib
import os
import pathlib
import re
import resource
import sys
import tempfile
import types

import admin_http
import cluster
import node
import process
import wire
from report import Cases, check, check_equal

sys.path.append(str(node.ROOT / "tests/bench"))
import clusters  # noqa: E402
import loads  # noqa: E402

cases = Cases("memory")
LIMIT, BUDGET = 512 << 20, 384 << 20
PARENT_CGROUP = os.environ.get("TROUPE_TEST_CGROUP")
MEGABYTES = int(os.environ.get("MEMORY_LOAD_MB") or 1000)  # of each load, so that a slow machine fills the pools too
CONNECTIONS = 1000


@contextlib.contextmanager
def in_cgroup(member):
    group = pathlib.Path(tempfile.mkdtemp(prefix="troupe-", dir=PARENT_CGROUP))
    try:
        limits = [path for name in ("memory.max", "memory.limit_in_bytes") if (path := group / name).exists()]
        check(limits, f"{PARENT_CGROUP} does not give its children the memory controller")
        limits[0].write_text(str(LIMIT))
        argv = ["sh", "-c", 'echo $$ > "$0" && exec "$@"', group / "cgroup.procs", *member.argv()]
        member.argv = lambda: argv
        yield
    finally:
        process.wait_until(lambda: not (group / "cgroup.procs").read_text(), 60, "the cgroup to be empty")
        group.rmdir()


class SmallNodes(clusters.Several):
    """Records the peak of every load, and fails at the first one beyond the budget."""

    def __init__(self, stack, count):
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="troupe-memory-")))
        settings = {"group_initial_rebalance_delay_ms": 0, "broker_session_timeout_ms": 6000}
        self.cluster = cluster.Cluster(folder, count, settings | ({} if PARENT_CGROUP else {"memory_bytes": BUDGET}))
        super().__init__(folder, self.cluster.members)
        self.peaks = []
        for member in self.members:
            member.admin, member.start_deadline_s = f"127.0.0.1:{self.cluster.fresh_port()}", 120
            if PARENT_CGROUP:
                stack.enter_context(in_cgroup(member))
            stack.callback(member.kill)
        self.cluster.write()
        self.cluster.start()
        check_equal(self.metric("troupe_memory_budget_bytes"), BUDGET, "the budget")

    def metric(self, name):
        text = admin_http.get(self.members[0].admin_port, "/metrics")[2].decode()
        return float(re.search(rf"^{re.escape(name)} (\S+)", text, re.M)[1])

    def create_topic(self, name, partitions=1, configs=None):
        self.cluster.create_topic(name, partitions, len(self.members), configs)
        for partition in range(min(partitions, 12)):
            with self.cluster.connect_leader(name, partition) as connection:
                connection.await_leadership(name, partition)

    def survived(self, load):
        check(self.alive(), f"{load}: a node ended: {self.log_text()[-800:]}")
        peak = max(process.rss_bytes(member.pid, "VmHWM") for member in self.members)
        self.peaks.append(f"{load} {peak >> 20}")
        check(peak <= BUDGET, f"the budget is {BUDGET >> 20} MiB; {self.summary()}")
        for member in self.members:
            pathlib.Path(f"/proc/{member.pid}/clear_refs").write_text("5")  # resets VmHWM

    def produce(self, topic, partitions, properties=None, **given):
        given["properties"] = {
            "message.timeout.ms": 800_000,
            **(properties or {}),
        }  # a backlog takes long on a slow machine
        found = loads.load(self, "produce", topic, partitions, 900, messages=MEGABYTES * 1000, seconds=800, **given)
        check_equal(found["messages"], MEGABYTES * 1000, f"acknowledged records of {topic}")
        self.survived(topic)

    def consume(self, load, topic, partitions, mode="consume", **given):
        loads.load(self, mode, topic, partitions, 900, messages=MEGABYTES * 1000, **{"deadline-s": 800}, **given)
        self.survived(load)

    def summary(self):
        return f"peak MiB ({'in a cgroup' if PARENT_CGROUP else 'no cgroup'}): {', '.join(self.peaks)}"


def large_requests_at_once(nodes):
    """Every connection sends 1 MB at the same time, and then fetches a different part of the log."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    nodes.create_topic("large")
    batch = wire.batch([os.urandom(1_000_000)])

    def fetch(connection, offset):
        found = process.wait_until(lambda: connection.fetch("large", 0, offset)[2], 300, f"offset {offset}")
        return found[0].base_offset == offset and found[0].raw[21:] == batch[21:]

    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor(CONNECTIONS) as pool:
        connections = [stack.enter_context(nodes.connect(300)) for _ in range(CONNECTIONS)]
        replies = sorted(pool.map(lambda one: one.produce("large", 0, batch, timeout_ms=300_000), connections))
        check_equal(replies, [(0, offset) for offset in range(CONNECTIONS)], "errors and offsets")
        nodes.survived("1-MB-requests")
        check(all(pool.map(fetch, connections, range(CONNECTIONS))), "a fetch returned the wrong batch")
        nodes.survived("1-MB-fetches")


@cases.case
def one_node_in_512_mib():
    """One process takes all loads in a row, so each meets the memory that the earlier ones have left."""
    with contextlib.ExitStack() as stack:
        nodes = SmallNodes(stack, 1)
        for topic, partitions in (("small-batches", 12), ("json", 12), ("partitions", 1000)):
            nodes.create_topic(topic, partitions)
        nodes.produce("small-batches", 12, properties=loads.SMALL_BATCHES)
        nodes.consume("replay", "small-batches", 12)
        nodes.consume("fan-out", "small-batches", 12, "fan-out", program="compare-group-load")
        nodes.produce("json", 12, json=True, properties={"compression.type": "lz4"})
        loads.lean(12, connections=1000, in_flight=1)(
            nodes, "connections", types.SimpleNamespace(seconds=max(1, MEGABYTES // 200))
        )
        nodes.survived("connections")
        large_requests_at_once(nodes)
        nodes.produce("partitions", 1000)
        process.wait_until(
            lambda: nodes.metric('troupe_memory_pool_bytes{pool="requests"}') == 0, 60, "released request memory"
        )
        nodes.kill()
        nodes.members[0].start()
        nodes.consume("restart-and-replay", "partitions", 1000)
        return nodes.summary()


@cases.case
def three_nodes_in_512_mib():
    """The producer keeps a backlog of 256 MB. Then a node misses a whole load and catches up."""
    with contextlib.ExitStack() as stack:
        nodes = SmallNodes(stack, 3)
        nodes.create_topic("backlog", 12)
        nodes.create_topic("one-down", 300)
        nodes.produce("backlog", 12, properties=loads.SMALL_BATCHES | {"queue.buffering.max.kbytes": 262144})
        absent = nodes.members.pop()
        absent.kill()
        nodes.produce("one-down", 300, properties={"acks": 1})
        nodes.members.append(absent.start())

        def all_in_sync():
            check(nodes.alive(), f"a node ended: {nodes.log_text()[-800:]}")
            state = nodes.cluster.ask(lambda connection: connection.in_sync("one-down"))
            return state and all(len(isr) == 3 for _, isr in state.values())

        process.wait_until(all_in_sync, 600, "the node to catch up", step_s=0.2)
        nodes.survived("catch-up")
        return nodes.summary()
