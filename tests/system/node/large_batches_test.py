"""Batches near the request limit on three real nodes with the smallest journal and cache, through the CLI.

Run alone: TROUPE_BIN=build/release/troupe tests/system/node/large_batches_test.py [part of a case's name ...]
"""

import os
import pathlib
import sys
import zlib

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import process  # noqa: E402
import wire  # noqa: E402
from cluster import Cluster  # noqa: E402
from report import Cases, check_contains, check_equal, main  # noqa: E402

MIB = 1 << 20
UNLIMITED = {"max.message.bytes": str(2**31 - 1)}
cases = Cases("large_batches")


def noise(size):
    return os.urandom(size).replace(b"\n", b" ")


def digest(values):
    return [(len(value), zlib.crc32(value)) for value in values]


def stored(cluster, topic):
    return digest(cluster.consume(topic).stdout.split(b"\n")[:-1])


def leader_of(cluster, topic):
    process.wait_until(lambda: cluster.led_by_somebody(topic, 1), 60, f"a leader of {topic}", 0.1)
    return cluster.member(cluster.leaders(topic)[0])


def segments(member):
    return sorted(member.data.glob("topics/*/0/*.log"))


def crash(cluster):
    for member in cluster.members:
        member.kill()


@cases.case
def recovered_replicated_and_repaired(cluster):
    topic = cluster.create_topic("large", configs=UNLIMITED)
    values = [noise(100 * MIB - 1024), b"small", noise(40 * MIB)]
    absent = next(member for member in cluster.members if member is not leader_of(cluster, topic))
    absent.kill()
    cluster.run("produce", topic, input=b"\n".join(values))
    crash(cluster)
    cluster.start()
    check_equal(stored(cluster, topic), digest(values), "records after kill -9 of all nodes")
    process.wait_until(
        lambda: any(values[-1][-64:] in path.read_bytes() for path in segments(absent)),
        90,
        "the third replica to catch up",
        1,
    )
    check_equal(cluster.stop(), 0, "exit code")
    for member in cluster.members:
        if member is not absent:
            with segments(member)[0].open("r+b") as file:
                file.seek(50 * MIB)
                file.write(b"corruption")
    cluster.start()
    if leader_of(cluster, topic) is absent:
        absent.kill()
        leader_of(cluster, topic)
        absent.start()
    check_equal(stored(cluster, topic), digest(values), "records that only the third replica had intact")
    peak = max(process.rss_bytes(member.pid, "VmHWM") for member in cluster.members)
    return f"peak memory {peak // MIB} MiB"


@cases.case
def compressed_and_compacted(cluster):
    topic = cluster.create_topic(
        "compacted",
        configs={**UNLIMITED, "cleanup.policy": "compact", "segment.ms": "1", "min.cleanable.dirty.ratio": "0"},
    )
    last = "x" * wire.FLUSHED_BYTES
    kept = noise(10 * MIB) + b"x" * (70 * MIB)
    cluster.run(
        "produce",
        topic,
        "-k",
        ":",
        "--compression",
        "zstd",
        "--batch-size",
        "99MiB",
        "--linger",
        "60s",
        input=b"a:old\nb:" + kept,
    )
    cluster.produce(topic, ["a:new"], "-k", ":")
    cluster.produce(topic, ["c:" + last], "-k", ":")
    process.wait_until(lambda: stored(cluster, topic) == digest([kept, b"new", last.encode()]), 90, "compaction", 1)


@cases.case
def beyond_the_request_limit(cluster):
    topic = cluster.create_topic("refused", configs=UNLIMITED)
    check_contains(cluster.refused("produce", topic, input=b"x" * (100 * MIB)), "request limit")


if __name__ == "__main__":
    settings = {
        "journal_file_bytes": '"32MiB"',
        "journal_files": 2,
        "cache_bytes": '"1MiB"',
        "log_retention_check_interval_ms": 500,
    }
    with Cluster(process.workdir("large-batches"), settings=settings) as started:
        started.deadline_s = 120
        main(cases, started)
