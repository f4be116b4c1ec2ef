"""Compacted topics in the shapes that consumers find hard, and the records that must survive in each.

The fixtures in tests/system/release/data hold these topics: after a change here, make them again.
"""

import collections
import gzip

import process
import wire
from report import check_equal

START_MS = 1_700_000_000_000
CONFIGS = {
    "cleanup.policy": "compact",
    "segment.bytes": 1 << 20,
    "segment.ms": 1000,
    "min.cleanable.dirty.ratio": 0,
    "delete.retention.ms": 10**14,
}
# records: [(key, value)]. producer: a name for an idempotent one. A batch with a later `second` starts a segment.
Batch = collections.namedtuple("Batch", "records producer compressed second", defaults=[None, False, 0])
END = Batch([(b"end", b"in the active segment")], second=3600)


def keyed(keys, **fields):
    return Batch([(key.encode(), f"{key} of {keys}".encode()) for key in keys], **fields)


SHAPES = {
    # Consecutive batches of an idempotent producer lose all their records.
    "repeated-key": [*(keyed(key, producer="p") for key in "abbbbc"), END],
    # Seven whole segments lose all their records.
    "overwritten": [
        *(Batch([(b"%d" % (i % 100), b"%01000d" % i) for i in range(at, at + 10)]) for at in range(0, 8000, 10)),
        END,
    ],
    # The last batch of each producer is empty, and is kept for its sequence number.
    "idle-producers": [keyed("a"), *(keyed("b", producer=f"p{i}") for i in range(8)), keyed("bc"), END],
    # Batches lose their first, middle or last records; some are compressed, and one has a tombstone.
    "thinned": [
        keyed("xabc"),
        keyed("dxe", compressed=True),
        keyed("fgxy"),
        keyed("hiyx", compressed=True),
        keyed("xy"),
        Batch([(b"b", None)], second=4),
        keyed("xyj", second=4),
        END,
    ],
}


def survivors(topic):
    """[(offset, key, value)] of the last record of each key."""
    records = [record for batch in SHAPES[topic] for record in batch.records]
    return sorted({key: (offset, key, value) for offset, (key, value) in enumerate(records)}.values())


def encode(batch, producer=(-1, -1, -1)):
    body = b"".join(wire.record(i, key, value) for i, (key, value) in enumerate(batch.records))
    return wire.batch(
        batch.records,
        int(batch.compressed),
        START_MS + batch.second * 1001,
        producer,
        gzip.compress(body) if batch.compressed else body,
    )


def write(broker, topic):
    producers, sequences = {}, collections.Counter()
    with broker.connect_leader(topic) as c:
        c.await_leadership(topic, 0)
        for batch in SHAPES[topic]:
            if batch.producer and batch.producer not in producers:
                producers[batch.producer] = c.new_producer()
            data = (
                encode(batch, (*producers[batch.producer], sequences[batch.producer]))
                if batch.producer
                else encode(batch)
            )
            sequences[batch.producer] += len(batch.records)
            check_equal(c.produce(topic, 0, data)[0], 0, f"error of a write to {topic}")


def is_compacted(broker, topic):
    with broker.connect_leader(topic) as c:
        return sum(batch.count for batch in c.fetch_all(topic, 0)) <= len(survivors(topic))


def create_topics(broker):
    """Writes every shape to a node or a cluster, and waits until the leaders have compacted them."""
    for topic in SHAPES:
        write(broker, broker.create_topic(topic, configs=CONFIGS))
    process.wait_until(
        lambda: all(is_compacted(broker, topic) for topic in SHAPES), 120, "compaction of every topic", step_s=0.2
    )
