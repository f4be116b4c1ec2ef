"""Topics that every client must read whole, whatever its fetch limit.

A source takes an ExitStack, starts its brokers once for all clients, and returns (address, {topic: [(offset, key,
value)]}).
"""

import functools
import hashlib
import random

import cluster
import compaction
import node
import process
import released
from report import check, check_equal

SETTINGS = {"group_initial_rebalance_delay_ms": 0}  # kafkajs reads only in a group
SURVIVORS = {topic: compaction.survivors(topic) for topic in compaction.SHAPES}
# (fetch limit in bytes, first offset): 100 bytes hold an empty batch and little more; in most topics offset 2 was removed.
READS = ((1 << 20, 0), (100, 0), (4096, 2))


@functools.cache
def compacted(stack):
    broker = stack.enter_context(node.broker(process.workdir("compacted"), settings=SETTINGS))
    compaction.create_topics(broker)
    return broker.address, SURVIVORS


@functools.cache
def compacted_by_release(stack):
    return stack.enter_context(released.restore("single-stopped")).address, SURVIVORS


@functools.cache
def large_record(stack):
    """An incompressible record of 10 MB between small ones, read from a replica that has copied it."""
    brokers = stack.enter_context(cluster.Cluster(process.workdir("large"), settings=SETTINGS))
    topic = brokers.create_topic("large", configs={"max.message.bytes": 50_000_000, "retention.ms": -1})
    records = [(0, b"before", b"small"), (1, b"large", random.Random(1).randbytes(10_000_000)), (2, b"after", b"small")]
    leader = brokers.member(brokers.leaders(topic)[0])
    with leader.connect(60) as c:
        c.await_leadership(topic, 0)
        for offset, key, value in records:
            check_equal(
                c.produce(topic, 0, compaction.encode(compaction.Batch([(key, value)])), timeout_ms=60_000),
                (0, offset),
                "write",
            )
    check_equal(leader.stop(), 0, "exit code of the first leader")
    process.wait_until(lambda: brokers.led_by_somebody(topic, 1), 30, "a new leader")
    return ",".join(m.address for m in brokers.alive()), {topic: records}


def judged(reader, address, topics):
    for max_bytes, first in READS:
        what = f"from offset {first} with a limit of {max_bytes} bytes"
        done = process.run(
            [*reader, address, max_bytes, *(f"{topic}:{first}:{records[-1][0]}" for topic, records in topics.items())],
            90,
        )
        check(done.returncode == 0, f"{what}: exit {done.returncode}: {done.stderr.decode(errors='replace')[-1500:]}")
        rows = [line.split() for line in done.stdout.decode().splitlines()]
        for topic, records in topics.items():
            check_equal(
                [row[1:] for row in rows if row[0] == topic],
                [
                    [str(offset), key.decode(), hashlib.sha256(value or b"").hexdigest()]
                    for offset, key, value in records
                    if offset >= first
                ],
                f"{topic} {what}",
            )
    return f"{sum(map(len, topics.values()))} records, {len(READS)} fetch limits"
