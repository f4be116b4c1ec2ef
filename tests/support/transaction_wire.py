"""A transactional producer over the raw protocol."""

import struct
import time

import process
import wire
from report import check_equal

INIT_PRODUCER_ID, ADD_PARTITIONS, ADD_OFFSETS, END_TXN, TXN_OFFSET_COMMIT = 22, 24, 25, 26, 28
RETRIABLE = {6, 14, 15, 16, 19, 51}
TRANSACTIONAL, CONTROL = 0x10, 0x20


def retried(request):
    """The first error code that is not retriable."""
    return process.wait_until(lambda: {request()} - RETRIABLE, 30, "a final response").pop()


class Producer:
    """Uses the flow before KIP-890 on partition 0 of a topic. Each request returns its error code."""

    def __init__(self, broker, topic):
        self.broker, self.topic, self.name = broker, topic, wire.string(topic + "-writer")
        self.identity, self.sequence = (-1, -1), 0
        check_equal(self.init(), 0, "InitProducerId")

    def ask(self, api, version, body, error_of=lambda reader: reader.number("h")):
        def once():
            with self.broker.connect_leader(self.topic) as connection:
                r = connection.call(wire.FIND_COORDINATOR, 1, self.name + b"\1")
            _, error, _, _, _, port = r.number("i"), r.number("h"), r.string(), r.number("i"), r.string(), r.number("i")
            if error:
                return error
            with wire.Connection(port) as connection:
                r = connection.call(api, version, self.name + body)
            r.number("i")
            return error_of(r)

        return retried(once)

    def init(self, timeout_ms=600_000):
        def take(reader):
            error = reader.number("h")
            if not error:
                self.identity, self.sequence = (reader.number("q"), reader.number("h")), 0
            return error

        return self.ask(INIT_PRODUCER_ID, 1, struct.pack(">i", timeout_ms), take)

    def add(self, topic=None, partitions=(0,)):
        body = struct.pack(">qhi", *self.identity, 1) + wire.string(topic or self.topic)
        body += struct.pack(f">{len(partitions) + 1}i", len(partitions), *partitions)
        return self.ask(
            ADD_PARTITIONS,
            2,
            body,
            lambda r: r.array(lambda: (r.string(), dict(r.array(lambda: (r.number("i"), r.number("h"))))))[0][1][0],
        )

    def commit_offset(self, group, topic, offset):
        """Needs a single broker, which coordinates both the group and the transaction."""
        identity = struct.pack(">qh", *self.identity)
        body = wire.string(group) + identity + struct.pack(">i", 1) + wire.string(topic)
        body += struct.pack(">iiqh", 1, 0, offset, 0)
        return self.ask(ADD_OFFSETS, 1, identity + wire.string(group)) or self.ask(
            TXN_OFFSET_COMMIT, 1, body, lambda reader: struct.unpack(">h", reader.data[-2:])[0]
        )

    def end(self, commits, version=2):
        return self.ask(END_TXN, version, struct.pack(">qh?", *self.identity, commits))

    def produce(self, value=b"v", attributes=TRANSACTIONAL):
        batch = wire.batch(
            [value],
            attributes,
            int(time.time() * 1000),
            (*self.identity, self.sequence),
            body=wire.record(0, b"key", value),
        )
        body = (
            self.name
            + struct.pack(">hii", -1, 10_000, 1)
            + wire.string(self.topic)
            + struct.pack(">iii", 1, 0, len(batch))
        )

        def once():
            with self.broker.connect_leader(self.topic) as connection:
                connection.send(wire.PRODUCE, 7, body + batch)
                return connection.produced()[0]

        error = retried(once)
        self.sequence += not error
        return error

    def run(self, *outcomes):
        """A transaction of one record for each outcome; None leaves it open."""
        for commits in outcomes:
            check_equal(
                (self.add(), self.produce(), 0 if commits is None else self.end(commits)), (0, 0, 0), "a transaction"
            )
        return self
