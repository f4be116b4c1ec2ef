"""What 10,000 ACLs cost, beside Apache Kafka: throughput and broker CPU with and without an authorizer.

  acl_overhead.py [--quick] [--systems troupe,kafka]

The client is no super user and sends small batches without lingering, so that checks are frequent. Half of the ACLs are
prefixed, and all share a prefix with the topic. Runs alternate between the two brokers; the figures are medians.
Needs TROUPE_BIN and TROUPE_COMPARE_PROGRAMS unless build/release exists.
"""

import argparse
import os
import pathlib
import statistics
import struct
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import loads
import node
import process
import wire
from report import check_equal
from secure_node import CREATE_ACLS, TOPIC

ACLS, TOPIC_NAME = 10_000, "team-5001.orders"
LITERAL, ALL, ALLOW = 3, 2, 3
SYSTEMS = {"troupe": node.Node, "kafka": node.Kafka}


def create_acls(broker):
    with broker.connect(60) as connection:
        for first in range(0, ACLS, 1000):
            acls = [
                bytes([TOPIC])
                + wire.string(f"team-{i}.")
                + bytes([LITERAL + i % 2])
                + wire.string("User:ANONYMOUS" if i == 5001 else f"User:{i}")
                + wire.string("*")
                + bytes([ALL, ALLOW])
                for i in range(first, first + 1000)
            ]
            response = connection.call(CREATE_ACLS, 1, struct.pack(">i", len(acls)) + b"".join(acls))
            response.take(8)
            check_equal({(response.number("h"), response.string())[0] for _ in acls}, {0}, "error codes")
        process.wait_until(
            lambda: connection.metadata(["team-9999.x"])[1]["team-9999.x"][0] == 29, 30, "the ACLs to apply"
        )


def measure(system, seconds, runs):
    kind = SYSTEMS[system]
    with (
        kind(process.workdir("open")) as plain,
        kind(process.workdir("acls"), settings=kind.open_authorizer) as guarded,
    ):
        create_acls(guarded)
        results = {plain: [], guarded: []}
        for broker in results:
            broker.create_topic(TOPIC_NAME)
        for _ in range(runs + 1):
            for broker, figures in results.items():
                figures.append(
                    loads.load(broker, "produce", TOPIC_NAME, 1, size=100, linger_ms=0, seconds=seconds, settle_ms=0)
                )
    for key, unit in (("mb_s", "MB/s"), ("broker_cpu_s_per_gb", "CPU s/GB")):
        without, with_acls = (statistics.median(one[key] for one in figures[1:]) for figures in results.values())
        print(
            f"{system}: {without:.2f} {unit} without an authorizer, {with_acls:.2f} with {ACLS} ACLs ({with_acls / without - 1:+.1%})",
            flush=True,
        )


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--systems", default="troupe,kafka")
    parser.add_argument("--runs", type=int, default=5, help="after one for warming up")
    options = parser.parse_args()
    os.environ["RDKAFKA_PROPERTIES"] = "batch.num.messages=10\nqueue.buffering.max.messages=5000"
    for system in options.systems.split(","):
        measure(system, 2 if options.quick else 10, options.runs)


if __name__ == "__main__":
    main()
