"""A share group of Java consumers drains 100-byte records from one node of Troupe and of Kafka, each with its default
durability."""

import argparse
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import node
import process
import share_wire
from report import check_equal

HERE = pathlib.Path(__file__).resolve().parent


def measure(broker, options):
    broker.create_topic("jobs", options.partitions)
    with broker.connect() as connection:
        share_wire.configure(connection, "jobs", {"share.auto.offset.reset": "earliest"})
    cpu_before = process.cpu_seconds(broker.pid)
    load = process.run(
        [
            "java",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            f"{node.Kafka.home}/libs/*",
            HERE / "ShareLoad.java",
            broker.address,
            "jobs",
            options.records,
            options.workers,
            options.max_poll_records,
        ],
        300,
    )
    check_equal(load.returncode, 0, load.stderr.decode()[-1500:])
    return float(load.stdout), process.cpu_seconds(broker.pid) - cpu_before


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    for name, default in (("records", 4_000_000), ("workers", 16), ("partitions", 1), ("max-poll-records", 500)):
        parser.add_argument(f"--{name}", type=int, default=default)
    parser.add_argument("--quick", dest="records", action="store_const", const=1_000_000, help="a million records")
    parser.add_argument("--systems", default="troupe,kafka")
    options = parser.parse_args()
    node.Kafka.fetch()
    print(
        f"| {options.workers} workers, {options.partitions} partition(s) | Accepted records/s | Broker CPU s, with producing |\n|---|---|---|"
    )
    for system in options.systems.split(","):
        with {"troupe": node.Node, "kafka": node.Kafka}[system](process.workdir("bench-share")) as broker:
            rate, cpu_s = measure(broker, options)
        print(f"| {system} | {rate:,.0f} | {cpu_s:.1f} |", flush=True)


if __name__ == "__main__":
    main()
