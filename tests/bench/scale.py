"""Restart time, memory and CPU time per request of one node, at the usual size and at ten times that size.

Each row raises one dimension. The exit code is 1 if a figure grows more than tenfold. TROUPE_BIN names the program.
"""

import argparse
import contextlib
import os
import pathlib
import resource
import statistics
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import node  # noqa: E402
import process  # noqa: E402
import wire  # noqa: E402
from report import check, check_equal  # noqa: E402

FACTOR = 10
USUAL = {"data_mb": 200, "segments": 500, "partitions": 1000, "connections": 900}
COLUMNS = ("Restart, ms", "Memory under load, MB", "Memory after restart, MB", "Produce, CPU us", "Fetch, CPU us")
TOPIC = "scale"
SEGMENT_MS = 60_000


def cpu_ns(pid):
    """Of all threads, and finer than the ticks in /proc. The clock id is what clock_getcpuclockid(3) returns."""
    return time.clock_gettime_ns(~pid << 3 | 2)


def fill(broker, dimension, size):
    """Returns the (partition, offset) of every batch. A batch that is much newer than its segment starts the next
    one."""
    partitions = size if dimension == "partitions" else 1
    broker.create_topic(TOPIC, partitions, {"retention.ms": -1, "segment.ms": SEGMENT_MS})
    if dimension == "segments":
        batches = [
            wire.batch([b"x" * 100], first_time=1_700_000_000_000 + 2 * SEGMENT_MS * number) for number in range(size)
        ]
    elif dimension == "data_mb":
        batches = [wire.batch([os.urandom(100_000)])] * size * 10
    else:
        batches = [wire.batch([os.urandom(1024)])] * partitions
    with broker.connect(120) as connection:
        for first in range(0, len(batches), 200):
            numbers = range(first, min(first + 200, len(batches)))
            for number in numbers:
                connection.send_produce(TOPIC, number % partitions, batches[number], timeout_ms=120_000)
            for _ in numbers:
                connection.receive()
        check_equal(connection.list_offset(TOPIC, partitions - 1, -1)[2], len(batches) // partitions, "the end offset")
    if dimension == "segments":
        process.wait_until(lambda: len(list(broker.data.rglob("*.log"))) >= size, 600, "the segments", step_s=0.3)
    return [(number % partitions, number // partitions) for number in range(len(batches))]


def cost_us(broker, connections, places, requests, call):
    """One request at a time, spread over all connections and places."""
    before = cpu_ns(broker.pid)
    for number in range(requests):
        call(connections[number * 7919 % len(connections)], *places[number * 7919 % len(places)])
    return (cpu_ns(broker.pid) - before) / requests / 1000


def restart_ms(broker, last_partition):
    broker.kill()
    began = time.monotonic()
    with broker.start().connect(120) as connection:
        connection.await_leadership(TOPIC, last_partition)
    return (time.monotonic() - began) * 1000


def measure(dimension, size, requests):
    batch = wire.batch([os.urandom(1024)])

    def produce(connection, partition, _):
        check_equal(connection.produce(TOPIC, partition, batch)[0], 0, "error of a produce")

    def fetch(connection, partition, offset):
        check(connection.fetch(TOPIC, partition, offset, max_bytes=1024)[2], "a fetch returned nothing")

    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="troupe-scale-"))
        # With a small cache both sizes read from segments, and the cache does not hide other growth.
        broker = stack.enter_context(node.Node(folder, settings={"cache_bytes": 16 << 20, "admin_listener": "off"}))
        broker.start_deadline_s = 300
        places = fill(broker, dimension, size)
        connections = []
        for _ in range(size if dimension == "connections" else 1):
            connections.append(stack.enter_context(broker.connect(120)))
            fetch(connections[-1], 0, 0)
        costs = [cost_us(broker, connections, places, requests, call) for call in (produce, fetch)]
        loaded_mb = process.rss_bytes(broker.pid) / 1e6
        restart = statistics.median(restart_ms(broker, places[-1][0]) for _ in range(3))
        return [restart, loaded_mb, process.rss_bytes(broker.pid) / 1e6, *costs]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="a tenth of the sizes and requests")
    parser.add_argument("--only", nargs="+", choices=USUAL, default=USUAL, help="the dimensions to measure")
    options = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    divisor = 10 if options.quick else 1
    print(f"| Dimension | {' | '.join(COLUMNS)} |\n|{'---|' * (len(COLUMNS) + 1)}")
    too_steep = []
    for dimension in options.only:
        size = USUAL[dimension] // divisor
        usual, large = (measure(dimension, one, 2000 // divisor) for one in (size, size * FACTOR))
        cells = [f"{a:,.0f} / {b:,.0f}" for a, b in zip(usual, large, strict=True)]
        print(f"| {dimension}: {size:,} / {size * FACTOR:,} | {' | '.join(cells)} |", flush=True)
        too_steep += [
            f"{dimension}: {name}" for name, a, b in zip(COLUMNS, usual, large, strict=True) if b > a * FACTOR
        ]
    return f"faster than linear: {'; '.join(too_steep)}" if too_steep else 0


if __name__ == "__main__":
    sys.exit(main())
