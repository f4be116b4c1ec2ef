"""A keyed count: examples/count_orders on a Troupe worker and broker, beside Kafka Streams and a Kafka broker.

Each works through a backlog with 10,000 keys in two partitions. The rate leaves out the first third, as warm-up.
Memory is the peak resident size; the Streams JVM gets a 256 MB heap. Every final count is checked.
`--job windows` counts in windows of a second, and `--job join` looks each key up in a table; both also emit a record
for each input.
"""

import argparse
import contextlib
import pathlib
import subprocess
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))
import cluster  # noqa: E402
import node  # noqa: E402
import process  # noqa: E402
from report import check, check_equal  # noqa: E402

KEYS, PARTITIONS = 10_000, 2


@contextlib.contextmanager
def on_troupe(folder, guarantee, job):
    """Yields the broker, and a function that starts the application and returns its process."""
    site = cluster.Cluster(folder, nodes=2)
    broker, worker = site.members
    program, kind = (
        ("examples/count_orders", "count_orders") if job == "count" else ("tests/bench/compare-actor-load", job)
    )
    worker.lines, worker.binary = ['roles = "worker"'], pathlib.Path(node.BINARY).parent / program
    site.write()

    def start():
        actor = folder / "actor.toml"
        actor.write_text(
            f"[[actor]]\nname = 'counter'\ntype = '{kind}'\ninputs = ['orders']\n"
            f"tables = {['customers'] if job == 'join' else []}\n"
            f"outputs = ['order-counts']\nguarantee = '{guarantee}'\n"
        )
        worker.launch()
        process.wait_until(
            lambda: broker.tool("apply", actor, "--server", broker.address).returncode == 0, 30, "apply", 0.2
        )
        return worker.process

    with broker:
        yield broker, start


@contextlib.contextmanager
def on_kafka(folder, guarantee, job):
    with node.Kafka(folder) as broker:
        classes = f"{node.Kafka.home}/libs/*:{folder}"
        subprocess.run(["javac", "-cp", classes, "-d", folder, HERE / "KeyedCount.java"], check=True, timeout=120)
        yield (
            broker,
            lambda: process.launch(
                [
                    "java",
                    "-Xmx256m",
                    "-XX:+UseSerialGC",
                    "-cp",
                    classes,
                    "KeyedCount",
                    broker.address,
                    folder / "state",
                    "exactly_once_v2" if guarantee == "exactly-once" else "at_least_once",
                    job,
                ],
                folder / "streams.log",
            ),
        )


def records_per_second(broker, records):
    with broker.connect(60) as connection:

        def reach(target):
            def sample():
                written = sum(connection.list_offset("order-counts", p, -1)[2] for p in range(PARTITIONS))
                return written >= target and (written, time.monotonic())

            return process.wait_until(sample, 300, f"{target} output records", 0.02)

        (first, began), (last, ended) = reach(records // 3), reach(records)
    check(first < records, "too few records to measure")
    return (last - first) / (ended - began)


def measure(system, guarantee, job, rounds):
    folder = pathlib.Path(process.workdir("keyed-count"))
    with {"troupe": on_troupe, "kafka": on_kafka}[system](folder, guarantee, job) as (broker, start):
        for topic in "orders", "order-counts", "customers":
            broker.create_topic(topic, PARTITIONS)
        backlog = "".join(f"customer-{key}:one pot of tea\n" for key in range(KEYS)).encode() * rounds
        names = "".join(
            f"customer-{key}:{rounds}\n" for key in range(KEYS)
        ).encode()  # a join gives what a count ends with
        for topic, lines in ("customers", names), ("orders", backlog):
            subprocess.run(
                [node.BINARY, "produce", topic, "--key-separator", ":", "--server", broker.address],
                input=lines,
                check=True,
                timeout=300,
                capture_output=True,
            )
        application = start()
        rate = records_per_second(broker, rounds * KEYS)
        memory = [process.rss_bytes(pid, "VmHWM") / 1e6 for pid in (application.pid, broker.pid)]

        def final_counts():
            tail = process.run(
                ["kcat", "-Cqe", "-b", broker.address, "-t", "order-counts", "-o", -2 * KEYS, "-f", r"%k %s\n"]
            )
            counts = dict(line.split() for line in tail.stdout.splitlines())
            return len(counts) == KEYS and min(map(int, counts.values())) >= rounds and set(map(int, counts.values()))

        if job != "windows":  # whose counts depend on when the backlog was written
            check_equal(process.wait_until(final_counts, 30, "the final counts", 0.2), {rounds}, "final counts")
        application.kill()
    return rate, *memory


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--systems", default="troupe,kafka")
    parser.add_argument("--job", default="count", choices=["count", "windows", "join"])
    parser.add_argument("--guarantee", default="at-least-once", choices=["at-least-once", "exactly-once"])
    parser.add_argument("--records", type=int, default=20_000_000)
    parser.add_argument("--quick", dest="records", action="store_const", const=6_000_000, help="6 million records")
    options = parser.parse_args()
    print(f"| Keyed {options.job}, {options.guarantee} | Records/s | Application MB | Broker MB |\n|---|---|---|---|")
    for system in options.systems.split(","):
        figures = measure(system, options.guarantee, options.job, options.records // KEYS)
        print("|", system, "|", " | ".join(f"{figure:,.0f}" for figure in figures), "|", flush=True)


if __name__ == "__main__":
    main()
