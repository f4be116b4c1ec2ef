"""How much consumers that fetch and do not read slow down one that does: one node of Troupe, then of Kafka.

  stalled_consumers.py [--connections 2000] [--megabytes 1500] [--runs 3] [--fetches 8] [--systems troupe,kafka]

The default topic is larger than Troupe's cache, so both kinds of consumer read from memory and from disk.
"""

import argparse
import contextlib
import pathlib
import resource
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import loads  # noqa: E402
import node  # noqa: E402
import process  # noqa: E402
import wire  # noqa: E402

TOPIC, PARTITIONS = "stalled", 12


def read_rate(broker, runs):
    """The median MB/s of reading the whole topic."""
    return statistics.median(
        loads.load(broker, "consume", TOPIC, PARTITIONS, program=loads.LEAN)["mb_s"] for _ in range(runs)
    )


def stall(connection, number, records, options):
    """Sends fetches of 1 MiB. The connections' offsets are spread over the topic."""
    offset = records // PARTITIONS * number // options.connections
    for _ in range(options.fetches):
        connection.send(wire.FETCH, 4, wire.fetch_body(TOPIC, number % PARTITIONS, offset))


def measure(broker, options):
    records = loads.fill(broker, TOPIC, PARTITIONS, options.megabytes)
    read_rate(broker, 2)  # warms up the JVM and the caches
    alone = read_rate(broker, options.runs)
    with contextlib.ExitStack() as stack:
        connections = []
        for _ in range(options.connections):
            connections.append(stack.enter_context(broker.connect(60)))
            connections[-1].api_versions()  # so that the listener's backlog does not overflow
        for number, connection in enumerate(connections):
            stall(connection, number, records, options)
        time.sleep(options.settle_s)
        beside = read_rate(broker, options.runs)
        return (
            f"alone {alone:.0f} MB/s, beside {options.connections} stalled connections {beside:.0f} MB/s: "
            f"{alone / beside:.2f} times slower; peak resident memory {process.rss_bytes(broker.pid, 'VmHWM') / 1e6:.0f} MB"
        )


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    for name, default in {"connections": 2000, "megabytes": 1500, "runs": 3, "fetches": 8, "settle-s": 2}.items():
        parser.add_argument(f"--{name}", type=int, default=default)
    parser.add_argument("--systems", default="troupe,kafka")
    options = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    for name in options.systems.split(","):
        with {"troupe": node.Node, "kafka": node.Kafka}[name](process.workdir(f"bench-stalled-{name}")) as broker:
            print(f"{name:7}{measure(broker, options)}", flush=True)


if __name__ == "__main__":
    main()
