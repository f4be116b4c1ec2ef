"""The rows of `make compare`."""

import dataclasses
from collections.abc import Callable

import loads
import steady_loads
from loads import SMALL_BATCHES, SMALL_BATCHES_SHORT_QUEUE, flood, lean, native, paced
from variants import DEFAULTS, PAIRS

RATE, DELAY = ("mb_s", "broker_cpu_s_per_gb"), ("p50_ms", "p99_ms")
END_TO_END = ("cpu_percent", *DELAY, "p999_ms")
OWN, PAIRS_AND_NULL, DEFAULTS_AND_NULL = ("troupe",), (*PAIRS, "null"), (*DEFAULTS, "null")


@dataclasses.dataclass
class Row:
    name: str
    title: str
    shown: tuple[str, ...]
    once: Callable
    variants: tuple[str, ...] = PAIRS
    nodes: int = 1
    cold: bool = False  # Gets new brokers and no warm-up. The other rows share theirs.
    cloud: bool = False  # Runs on the simulated cloud volume.
    warm_up: bool = True  # Starts with an uncounted run on each system.
    runs: int | None = None  # Replaces --runs, for a figure that hardly varies.
    round_trip_ms: int | None = None  # The brokers reach each other through a relay that adds this.


LEAN = Row("lean", "Lean client, 16 KB batches, 16 connections", RATE, lean(12))
SMALL = Row(
    "small-batches", "librdkafka, idempotent, 16 KB batches", RATE, flood(12, properties=SMALL_BATCHES), PAIRS_AND_NULL
)
JAVA = Row("java-defaults", "Java producer with all defaults", RATE, loads.java_defaults, warm_up=False)
LATENCY = Row("latency-1k", "1,000 records/s, 1 partition", DELAY, paced(1000, settle_ms=500), PAIRS_AND_NULL)
SHORT_QUEUE = flood(12, properties=SMALL_BATCHES_SHORT_QUEUE)


def on_cloud_volume(row: Row, **changes: object) -> Row:
    return dataclasses.replace(row, name=f"cloud-{row.name}", variants=PAIRS, cloud=True, **changes)


ROWS = [
    LEAN,
    Row("connections", "Lean client, 16 KB batches, 1,000 connections", RATE, lean(12, connections=1000, in_flight=1)),
    SMALL,
    JAVA,
    LATENCY,
    Row(
        "written",
        "Bytes written, librdkafka, 16 KB batches",
        ("times",),
        loads.bytes_written(SHORT_QUEUE),
        warm_up=False,
        runs=1,
    ),
    Row("produce-1k", "Produce, 1 partition", RATE, flood(1), DEFAULTS_AND_NULL),
    Row(
        "json",
        "Produce JSON, lz4",
        RATE,
        flood(12, json=True, properties={"compression.type": "lz4"}),
        DEFAULTS_AND_NULL,
    ),
    Row("fetch-cached", "Fetch recent data, 1 partition", RATE, loads.fetch_cached, DEFAULTS),
    Row("lean-fan-out", "Lean client, fetch recent data five times", RATE, loads.lean_fetch(readers=5), DEFAULTS),
    Row("replay", "Lean client, warm replay of 2.5 GB", RATE, loads.lean_fetch(2500), DEFAULTS, warm_up=False),
    Row(
        "cold-replay",
        "Lean client, cold replay of 2.5 GB",
        RATE,
        loads.lean_fetch(2500, cold=True),
        DEFAULTS,
        warm_up=False,
    ),
    Row(
        "fetch-cold",
        "1,000 records/s beside a replay",
        ("cold_p99_ms", "warm_p99_ms", "alone_p99_ms", "warm_mb_s"),
        loads.replay_while_producing,
        warm_up=False,
        runs=2,
    ),
    Row("end-to-end", "1,000 records/s, until a group member has them", DELAY, loads.end_to_end, DEFAULTS),
    Row("produce-1000-partitions", "Produce, 1,000 partitions", RATE, flood(1000), DEFAULTS_AND_NULL),
    Row("native-produce", "Native producer, embedded node, 1 partition", RATE, native("produce"), OWN),
    Row(
        "memory",
        "Peak resident memory after the loads on one node",
        ("rss_mb",),
        loads.peak_memory,
        DEFAULTS,
        warm_up=False,
    ),
    on_cloud_volume(LEAN),
    on_cloud_volume(SMALL, once=SHORT_QUEUE),
    on_cloud_volume(JAVA),
    on_cloud_volume(LATENCY, once=paced(200, settle_ms=500), title="200 records/s, 1 partition"),
    Row("three-lean", "Three replicas: lean client, 16 KB batches", RATE, lean(12), nodes=3),
    Row("three-small-batches", "Three replicas: librdkafka, idempotent, 16 KB batches", RATE, SHORT_QUEUE, nodes=3),
    Row(
        "three-latency-100", "Three replicas: 100 records/s, 6 partitions", DELAY, paced(100, 6, settle_ms=500), nodes=3
    ),
    Row("start", "Startup, empty", ("start_ms", "rss_mb"), loads.start_empty, DEFAULTS, cold=True),
]


def steady(name: str, title: str, once: loads.Load, shown: tuple[str, ...] = END_TO_END, **more: int) -> Row:
    return Row(name, title, shown, once, DEFAULTS, warm_up=False, **more)


def across_zones(round_trip_ms: int) -> list[Row]:
    name, title = f"zones-{round_trip_ms}", f"Three replicas, {round_trip_ms} ms apart"
    where = {"nodes": 3, "round_trip_ms": round_trip_ms}
    return [
        steady(f"{name}-steady", f"{title}: 200 records/s", steady_loads.java(200, 3), **where),
        Row(f"{name}-lean", f"{title}: lean client, one leader", RATE, lean(1, connections=64), DEFAULTS, **where),
    ]


# These give the summary in the manual and the README.
SUMMARY = [
    steady("steady-1", "5,000 records/s, 1 partition", steady_loads.java(5000, 1)),
    steady("steady-100", "5,000 records/s, 100 partitions", steady_loads.java(5000, 100)),
    steady("waiting-12", "200 records/s, 12 partitions", steady_loads.java(200, 12)),
    steady(
        "backlog", "A backlog beside 10,000 records/s", steady_loads.java(10000, 12, 0.5), ("drain_s", "ack_p99_ms")
    ),
    steady("waiting-2000", "200 records/s, 2,000 partitions", steady_loads.java(200, 2000)),
    steady("waiting-4000", "20 records/s, librdkafka on 4,000 partitions", steady_loads.librdkafka(20, 4000)),
    *across_zones(0),
    *across_zones(30),
]
# These run only when --rows names them.
MORE_ROWS = [
    Row("lean-large-batches", "Lean client, 1 MB batches, 16 connections", RATE, lean(12, records=1000)),
    Row(
        "lean-written",
        "Bytes written, lean client, 16 KB batches",
        ("times",),
        loads.bytes_written(LEAN.once),
        warm_up=False,
    ),
    Row("produce-1k-8", "Produce, 8 partitions, 2 producers", RATE, flood(8, producers=2), PAIRS_AND_NULL),
    Row("produce-100b", "Produce 100 B records, 1 partition", RATE, flood(1, size=100), PAIRS_AND_NULL),
    Row("fan-out", "Fetch by five groups, in total", RATE, loads.fan_out, DEFAULTS),
    Row("librdkafka-replay", "Replay 2.5 GB", RATE, loads.replay, DEFAULTS),
    Row("latency-20k", "20,000 records/s", DELAY, paced(20000), PAIRS_AND_NULL),
    Row("latency-100k", "100,000 records/s", DELAY, paced(100000), PAIRS_AND_NULL),
    Row("after-burst", "1,000 records/s right after a burst", DELAY, loads.after_burst),
    Row("produce-9000-partitions", "Produce, 9,000 partitions", RATE, flood(9000), DEFAULTS_AND_NULL),
    Row("native-consume", "Native consumer, embedded node", RATE, native("consume", megabytes=400), OWN),
    Row(
        "native-latency",
        "Native producer, embedded node, 1,000 records/s",
        (*DELAY, "bare_p50_ms"),
        native("latency"),
        OWN,
    ),
    Row("three-produce", "Three replicas: produce, 6 partitions", RATE, flood(6), nodes=3),
    Row("three-latency-1k", "Three replicas: 1,000 records/s", DELAY, paced(1000, 6), nodes=3),
    Row(
        "three-start", "Three nodes: startup, empty", ("start_ms", "rss_mb"), loads.start_three, DEFAULTS, 3, cold=True
    ),
    Row(
        "new-node",
        "1,000 records/s, the first runs of a new node",
        DELAY,
        paced(1000, settle_ms=100),
        DEFAULTS,
        cold=True,
    ),
    Row(
        "restart-9000",
        "Restart after kill -9, 9,000 partitions",
        ("restart_ms",),
        loads.restart_after_kill,
        DEFAULTS,
        cold=True,
    ),
    Row("idle", "Idle", ("rss_mb", "cpu_percent"), loads.idle, DEFAULTS, cold=True),
]


def select(words):
    """A word is a row's name, `summary`, `short`, or else a part of names."""
    known = SUMMARY + ROWS + MORE_ROWS
    names = set()
    for word in words:
        group = {"summary": SUMMARY, "short": ROWS}.get(word, [])
        matches = [row.name for row in known if word in row.name or row in group]
        if not matches:
            raise SystemExit(f"compare: no row is named '{word}'; the rows are {', '.join(row.name for row in known)}")
        names.update([word] if word in matches else matches)
    return [row for row in known if row.name in names] or SUMMARY + ROWS
