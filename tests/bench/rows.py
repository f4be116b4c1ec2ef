"""The rows of `make compare`."""
import dataclasses
from collections.abc import Callable

import loads
from loads import SMALL_BATCHES, flood, native, paced

RATE, DELAY = ("mb_s", "broker_cpu_s_per_gb"), ("p50_ms", "p99_ms")
REAL, OWN = ("kafka", "troupe"), ("troupe",)


@dataclasses.dataclass
class Row:
    name: str
    title: str
    shown: tuple[str, ...]
    once: Callable
    systems: tuple[str, ...] = ("kafka", "null", "troupe")
    nodes: int = 1
    cold: bool = False  # Gets new brokers and no warm-up. The other rows share theirs.


ROWS = [
    Row("small-batches", "Produce, idempotent, 16 KB batches, 12 partitions", RATE, flood(12, properties=SMALL_BATCHES)),
    Row("java-defaults", "Produce, Java with all defaults, 12 partitions", RATE, loads.java_defaults, REAL),
    Row("json", "Produce JSON, lz4, 12 partitions", RATE, flood(12, json=True, properties={"compression.type": "lz4"})),
    Row("connections", "Produce, 16 KB batches, 1,000 connections", RATE, loads.many_connections),
    Row("produce-1k", "Produce, 1 partition", RATE, flood(1)),
    Row("fetch-cached", "Fetch recent data", RATE, loads.fetch_cached, REAL),
    Row("fan-out", "Fetch by five groups, in total", RATE, loads.fan_out, REAL),
    Row("replay", "Replay 2.5 GB", RATE, loads.replay, REAL),
    Row("latency-1k", "1,000 records/s", DELAY, paced(1000)),
    Row("end-to-end", "1,000 records/s, until a group member has them", DELAY, loads.end_to_end, REAL),
    Row("after-burst", "1,000 records/s right after a burst", DELAY, loads.after_burst, REAL),
    Row("produce-1000-partitions", "Produce, 1,000 partitions", RATE, flood(1000)),
    Row("native-produce", "Native producer, embedded node, 1 partition", RATE, native("produce"), OWN),
    Row("memory", "Peak resident memory after the rows above", ("rss_mb",), loads.peak_memory, REAL),
    Row("three-small-batches", "Three replicas: produce, idempotent, 16 KB batches", RATE, flood(12, properties=SMALL_BATCHES), REAL, 3),
    Row("three-latency-100", "Three replicas: 100 records/s", DELAY, paced(100, 6), REAL, 3),
    Row("new-node", "1,000 records/s, the first runs of a new node", DELAY, paced(1000, settle_ms=100), REAL, cold=True),
    Row("written", "Bytes written per byte produced, 16 KB batches", ("times",), loads.bytes_written, REAL, cold=True),
    Row("start", "Startup, empty", ("start_ms", "rss_mb"), loads.start_empty, REAL, cold=True),
]
# These run only when --rows names them.
MORE_ROWS = [
    Row("produce-1k-8", "Produce, 8 partitions, 2 producers", RATE, flood(8, producers=2)),
    Row("produce-100b", "Produce 100 B records, 1 partition", RATE, flood(1, size=100)),
    Row("latency-20k", "20,000 records/s", DELAY, paced(20000)),
    Row("latency-100k", "100,000 records/s", DELAY, paced(100000)),
    Row("produce-9000-partitions", "Produce, 9,000 partitions", RATE, flood(9000)),
    Row("native-consume", "Native consumer, embedded node", RATE, native("consume", megabytes=400), OWN),
    Row("native-latency", "Native producer, embedded node, 1,000 records/s", (*DELAY, "bare_p50_ms"), native("latency"), OWN),
    Row("three-produce", "Three replicas: produce, 6 partitions", RATE, flood(6), REAL, 3),
    Row("three-latency-1k", "Three replicas: 1,000 records/s", DELAY, paced(1000, 6), REAL, 3),
    Row("three-start", "Three nodes: startup, empty", ("start_ms", "rss_mb"), loads.start_three, REAL, 3, cold=True),
    Row("fetch-cold", "10,000 records/s during a fetch from disk", ("p99_ms", "alone_p99_ms", "times", "read_mb_s"),
        loads.fetch_cold_while_producing, REAL, cold=True),
    Row("restart-9000", "Restart after kill -9, 9,000 partitions", ("restart_ms",), loads.restart_after_kill, REAL, cold=True),
    Row("idle", "Idle", ("rss_mb", "cpu_percent"), loads.idle, REAL, cold=True),
]


def select(words):
    """A word is a row's name or else a part of names."""
    known = ROWS + MORE_ROWS
    names = set()
    for word in words:
        matches = [row.name for row in known if word in row.name]
        if not matches:
            raise SystemExit(f"compare: no row is named '{word}'; the rows are {', '.join(row.name for row in known)}")
        names.update([word] if word in matches else matches)
    return [row for row in known if row.name in names] or ROWS
