"""Where a node spends its CPU time, by thread, and how many cores it can use before one thread is the limit.

  threads.py [--quick | --seconds N] [--loads NAME,...]

A pool grows with the cores. Any other thread is a serial stage: with a share s of its node's CPU time it is fully busy
when the node uses 1/s cores. That is a projection, and a low one for a thread that batches, which wakes less often per
byte as load rises.
Each load gets new nodes, so the figures include the page faults of a growing cache. MB/s are those of the whole
cluster.
Needs TROUPE_BIN and TROUPE_COMPARE_PROGRAMS unless build/release exists.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import dataclasses
import os
import pathlib
import re
import shutil
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cluster
import clusters
import loads
import process
import rows

TARGET_CORES = 16
PEER_THREADS = 8
POOLS = ("network", "login", "worker", "reader", "flusher-io")


def live_fan_out(broker, topic, options):
    """Five consumers follow one producer. Only the produced bytes count."""
    broker.create_topic(topic, 12)
    records, began, before = 20_000 * options.seconds, time.monotonic(), loads.brokers_cpu_seconds(broker)
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        list(
            pool.map(
                lambda mode: loads.load(
                    broker, mode, topic, 12, messages=records, properties=loads.SMALL_BATCHES, seconds=120
                ),
                ["consume"] * 5 + ["produce"],
            )
        )
    return loads.throughput(records * 1024 / 1e6, time.monotonic() - began, loads.brokers_cpu_seconds(broker) - before)


LOADS = {
    row.name: row
    for row in [
        *rows.select(
            [
                "lean",
                "small-batches",
                "java-defaults",
                "connections",
                "produce-1k-8",
                "three-small-batches",
                "three-produce",
            ]
        ),
        dataclasses.replace(
            *rows.select(["connections"]), name="three-connections", title="Three replicas: 1,000 connections", nodes=3
        ),
        rows.Row("three-16k", "Three replicas: 16 KB batches", rows.RATE, loads.lean(48, connections=192), nodes=3),
        rows.Row(
            "three-1k",
            "Three replicas: 1 KB batches, 900 partitions",
            rows.RATE,
            loads.lean(900, connections=192, records=1, batches=16),
            nodes=3,
        ),
        rows.Row("live-fan-out", "Produce 16 KB batches to five waiting consumers", rows.RATE, live_fan_out),
    ]
}


def usage(pids):
    """CPU seconds and context switches so far, by thread name without its number."""
    seconds, switches = collections.Counter(), collections.Counter()
    for task in (task for pid in pids for task in pathlib.Path(f"/proc/{pid}/task").iterdir()):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has ended
            name = re.sub(r"-\d+$", "", (task / "comm").read_text().strip())
            running_ns, _, timeslices = map(int, (task / "schedstat").read_text().split())
            seconds[name] += running_ns / 1e9
            switches[name] += timeslices
    return seconds, switches


def client_seconds():
    return sum(os.times()[:4])


def measure(row, broker, options):
    pids = [member.pid for member in getattr(broker, "members", [broker])]
    before, client_before = usage(pids), client_seconds()
    figures = row.once(broker, "measured", options)
    cpu, switches = (now - then for now, then in zip(usage(pids), before, strict=True))
    gigabytes = cpu.total() / figures["broker_cpu_s_per_gb"]
    print(
        f"\n{row.title}: {figures['mb_s']:.0f} MB/s, {cpu.total() / gigabytes:.2f} CPU s/GB "
        f"(clients {(client_seconds() - client_before) / gigabytes:.2f}), {switches.total() / gigabytes / 1000:.0f} context switches/MB\n"
    )
    print("| Thread | CPU s/GB | Share | Switches/MB | Saturates at |\n|---|---|---|---|---|")
    for thread, used in cpu.most_common():
        if used < cpu.total() / 200:
            break
        serial = used / PEER_THREADS if thread == "peer" else used
        cores = cpu.total() / serial
        limit = f"{cores:.1f} cores, {gigabytes * 1000 * len(pids) / serial:,.0f} MB/s" + (
            " (below target)" if cores < TARGET_CORES else ""
        )
        print(
            f"| {thread} | {used / gigabytes:.2f} | {used / cpu.total():.0%} | {switches[thread] / gigabytes / 1000:.1f} | "
            f"{'pool' if thread in POOLS else limit} |",
            flush=True,
        )


def large_cluster(folder):
    """Three nodes with TLS between them, and the peer connections and threads of a large node."""
    nodes = cluster.Cluster(folder, settings={"peer_connections": PEER_THREADS})
    clusters.add_peer_tls(nodes)
    return clusters.Several(folder, nodes.members)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=5, help="of each load")
    parser.add_argument("--quick", action="store_const", const=2, dest="seconds")
    parser.add_argument("--loads", default=",".join(LOADS))
    options = parser.parse_args()
    if unknown := set(options.loads.split(",")) - set(LOADS):
        parser.error(f"unknown loads {', '.join(sorted(unknown))}: choose from {', '.join(LOADS)}")
    for name in options.loads.split(","):
        folder = pathlib.Path(process.workdir("threads"))
        broker = clusters.make("troupe", folder, 1) if LOADS[name].nodes == 1 else large_cluster(folder)
        try:
            measure(LOADS[name], broker.start(), options)
        finally:
            broker.kill()
            shutil.rmtree(folder)


if __name__ == "__main__":
    main()
