"""Troupe's storage on a modelled network volume (see slow_disk.cpp). Each case gets a new node.

  slow_disk.py [--quick] [--disk "MB_PER_S LATENCY_US IOPS" | --disk real] [--cases a,b] [BINARY...]

Several binaries take turns. Kafka is left out: the kernel does its disk writes, whose bandwidth a preloaded library
cannot limit.
Needs TROUPE_BIN and TROUPE_COMPARE_PROGRAMS unless build/release exists.
"""

import argparse
import collections
import concurrent.futures
import os
import pathlib
import shutil
import struct
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import disk
import loads
import node
import process
import wire
from report import check_equal

TOPIC = "load"


def pipelined(broker, seconds, partitions, batch_kib, in_flight):
    """Sends like the Java producer, with batches for 12 partitions in each request. Returns the megabytes."""
    batch = wire.batch([os.urandom(1000)] * batch_kib, first_time=int(time.time() * 1000))
    head = wire.string(None) + struct.pack(">hii", -1, 60_000, 1) + wire.string(TOPIC) + struct.pack(">i", 12)
    pending, sent, until = collections.deque(), 0, time.monotonic() + seconds
    with broker.connect(60) as connection:
        while (sending := time.monotonic() < until) or pending:
            if sending and len(pending) < in_flight:
                parts = (struct.pack(">ii", (sent + i) % partitions, len(batch)) + batch for i in range(12))
                pending.append(connection.send(wire.PRODUCE, 7, head + b"".join(parts)))
                sent += 12
            else:
                response = connection.answer_to(pending.popleft())
                response.take(10 + len(TOPIC))
                check_equal(
                    {error for _, error in struct.iter_unpack(">ih24x", response.take(12 * 30))}, {0}, "produce errors"
                )
    return sent * batch_kib / 1000


def librdkafka(broker, seconds, partitions, properties=None):
    return (
        loads.load(broker, "produce", TOPIC, partitions, seconds=seconds, properties=properties)["messages"]
        * 1024
        / 1e6
    )


def latency(broker, seconds, suffix=""):
    found = loads.load(broker, "produce", TOPIC, 1, seconds=seconds, rate=1000, linger_ms=0, settle_ms=100)
    return {key + suffix: found[key] for key in ("p50_ms", "p99_ms")}


def flood(send, partitions, *arguments):
    """Throughput after a warm-up, then the latency right after it. `written` counts the flushes during both."""

    def once(broker, seconds):
        broker.create_topic(TOPIC, partitions)
        send(broker, seconds // 2, partitions, *arguments)
        began, cpu, written = time.monotonic(), process.cpu_seconds(broker.pid), loads.written_mb(broker)
        megabytes = send(broker, seconds, partitions, *arguments)
        found = loads.throughput(megabytes, time.monotonic() - began, process.cpu_seconds(broker.pid) - cpu)
        return found | latency(broker, seconds // 2) | {"written": (loads.written_mb(broker) - written) / megabytes}

    return once


def new_node(broker, seconds):
    broker.create_topic(TOPIC)
    return latency(broker, seconds) | latency(broker, seconds, "_later")


def replay(broker, seconds):
    """Three replays after a restart; then one after another restart, beside a producer."""
    broker.create_topic(TOPIC)
    records = loads.fill(broker, "old", 12, 150 * seconds)

    def consume():
        return loads.load(
            broker,
            "consume",
            "old",
            12,
            messages=records,
            properties={"queued.min.messages": 10_000_000, "queued.max.messages.kbytes": 2_000_000},
        )

    found = {}
    broker.stop()
    broker.start()
    for number in (1, 2, 3):
        read = consume()
        found |= {f"mb_s_{number}": read["mb_s"], f"cpu_s_per_gb_{number}": read["broker_cpu_s_per_gb"]}
    broker.stop()
    broker.start()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        reading = pool.submit(consume)
        return found | latency(broker, seconds // 2) | {"mb_s_beside": reading.result()["mb_s"]}


CASES = {
    "new-node": new_node,
    "small-batches": flood(librdkafka, 12, loads.SMALL_BATCHES),
    "one-producer": flood(pipelined, 12, 16, 5),
    "four-producers": flood(pipelined, 12, 16, 20),
    "large-batches": flood(librdkafka, 12, {"queue.buffering.max.kbytes": 65536}),
    "1000-partitions": flood(librdkafka, 1000, {"queue.buffering.max.kbytes": 131072}),
    "replay": replay,
}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--disk", default="190 300 16000")
    parser.add_argument("--cases", default=",".join(CASES))
    parser.add_argument("binaries", nargs="*", default=[node.BINARY])
    options = parser.parse_args()
    env = {} if options.disk == "real" else loads.slow_disk_environment(options.disk)
    for case in options.cases.split(","):
        for binary in options.binaries:
            broker = node.Node(process.workdir("slow-disk"), env=env, settings={"cache_bytes": "64MiB"})
            broker.binary = binary
            disk.wait_until_quiet(broker.folder, quiet_s=0.2)
            with broker:
                figures = CASES[case](broker, 2 if options.quick else 8)
            shutil.rmtree(broker.folder)
            print(f"{case} {binary}:", ", ".join(f"{key} {value:.4g}" for key, value in figures.items()), flush=True)


if __name__ == "__main__":
    main()
