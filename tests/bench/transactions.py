"""Transactions on one node of Troupe and of Apache Kafka, each with its default durability, through Kafka's Java
client."""

import argparse
import pathlib
import shutil
import struct
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))
import node  # noqa: E402
import process  # noqa: E402
import wire  # noqa: E402
from report import check, check_equal  # noqa: E402

ROWS = {
    "idempotent": "Idempotent, 1 KiB records/s",
    "transactional": "Commit every 100 ms, 1 KiB records/s",
    "share": "Transactional as % of idempotent",
    "small_1": "One-record transactions/s, 1 producer",
    "small_16": "One-record transactions/s, 16 producers",
    "idle": "Resident MB with {ids:,} idle transactional ids",
}
FIND_COORDINATOR = 10
COORDINATOR_NOT_READY = (14, 15, 16)


def register_ids(broker, count):
    """InitProducerId for each id, over many connections so that the writes share their syncs."""
    connections = [broker.connect(60) for _ in range(200)]
    connections[0].call(FIND_COORDINATOR, 1, wire.string("idle-0") + b"\1")
    waiting = list(range(count))

    def send_some():
        sent = [(connection, waiting.pop()) for connection in connections if waiting]
        for connection, number in sent:
            connection.send(wire.INIT_PRODUCER_ID, 0, wire.string(f"idle-{number}") + struct.pack(">i", 60000))
        for connection, number in sent:
            _, error = struct.unpack(">ih", connection.answer_to(connection.correlation).take(6))
            if error:
                check(error in COORDINATOR_NOT_READY, f"InitProducerId: error {error}")
                waiting.append(number)
        return not waiting

    process.wait_until(send_some, 300, "the transactional ids", step_s=0)


def measure(system, seconds, ids):
    kind, settings = (node.Kafka, {}) if system == "kafka" else (node.Node, {"admin_listener": "off"})
    with kind(process.workdir("bench-transactions"), settings=settings) as broker:
        register_ids(broker, ids)
        found = {"idle": process.rss_bytes(broker.pid) / 1e6}
        broker.create_topic("load", 4)
        done = process.run(
            [
                "java",
                "-XX:+UseSerialGC",
                "-cp",
                f"{node.Kafka.home}/libs/*",
                HERE / "TransactionLoad.java",
                broker.address,
                seconds,
            ],
            120 + 10 * seconds,
        )
        check_equal(done.returncode, 0, f"exit code of the load: {done.stderr.decode()[-1500:]}")
    shutil.rmtree(broker.data)
    found.update((name, float(rate)) for name, rate in map(str.split, done.stdout.decode().splitlines()))
    return {**found, "share": 100 * found["transactional"] / found["idempotent"]}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--systems", default="troupe,kafka")
    parser.add_argument("--seconds", type=float, default=8, help="of each load")
    parser.add_argument("--quick", dest="seconds", action="store_const", const=3, help="3 seconds each")
    parser.add_argument("--ids", type=int, default=100_000)
    options = parser.parse_args()
    node.Kafka.fetch()
    results = {system: measure(system, options.seconds, options.ids) for system in options.systems.split(",")}
    print("| Load |", " | ".join(results), "|\n|---|" + "---|" * len(results))
    for name, title in ROWS.items():
        print(
            "|",
            title.format(ids=options.ids),
            "|",
            " | ".join(f"{found[name]:,.0f}" for found in results.values()),
            "|",
        )


if __name__ == "__main__":
    main()
