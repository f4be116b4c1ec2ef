"""Offsets in transactions: verification, and their state across compaction and kill -9."""

import struct
import time

import group_wire
import node
import process
import wire
from report import Cases, check_equal, main
from transaction_wire import Producer, retried
from transactions_test import INVALID_MAPPING, INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE, SETTINGS

cases = Cases("pending-offsets")
OFFSET_FETCH, ADD_OFFSETS, TXN_OFFSET_COMMIT = 9, 25, 28
OFFSETS = "__consumer_offsets"
UNSTABLE = (-1, 88)


class Committer(Producer):
    """Its group has the name of its topic."""

    def send(self, offset, adds=True):
        name, identity = wire.string(self.topic), struct.pack(">qh", *self.identity)
        if adds:
            check_equal(self.ask(ADD_OFFSETS, 0, identity + name), 0, "AddOffsetsToTxn")
        body = name + identity + struct.pack(">i", 1) + name + struct.pack(">iiqh", 1, 0, offset, 0)
        return self.ask(TXN_OFFSET_COMMIT, 0, body, lambda r: r.data[-1])

    def expect(self, offset_and_error, require_stable=True):
        name = group_wire.compact_string(self.topic)
        body = b"\0" + name + b"\2" + name + struct.pack(">bix?x", 2, 0, require_stable)

        def matches():
            data = connection.call(OFFSET_FETCH, 7, body).data
            return data[-2] == 0 and struct.unpack(">q5xh5x", data[-20:]) == offset_and_error

        with self.broker.connect() as connection:
            process.wait_until(matches, 30, f"{offset_and_error} for {self.topic}")


def commit_filler(broker):
    with broker.connect() as c:
        c.call(group_wire.FIND_COORDINATOR, 0, wire.string("filler"))
        check_equal(
            retried(
                lambda: c.call(group_wire.OFFSET_COMMIT, 2, group_wire.commit_body("filler", "filler", 1)).data[-1]
            ),
            0,
            "a commit",
        )


@cases.case
def a_commit_outside_its_transaction_changes_nothing(broker):
    zombie = Committer(broker, broker.create_topic("outside"))
    check_equal(zombie.send(1, adds=False), INVALID_TXN_STATE, "without AddOffsetsToTxn")
    check_equal(zombie.send(2), 0, "with it")
    successor = Committer(broker, "outside")
    check_equal(zombie.send(3, adds=False), INVALID_PRODUCER_EPOCH, "a fenced producer")
    successor.identity = (999_999, 0)
    check_equal(successor.send(4, adds=False), INVALID_MAPPING, "another producer id")
    successor.expect((-1, 0))


@cases.case
def offsets_survive_compaction_and_a_crash(broker):
    with broker.connect() as c:
        first = c.list_offset(OFFSETS, 0, -1)[-1]
        for key, value in {"segment.ms": 1, "min.cleanable.dirty.ratio": 0, "delete.retention.ms": 0}.items():
            check_equal(c.set_config(wire.TOPIC_RESOURCE, OFFSETS, key, value)[0], 0, key)
        producer = Committer(broker, broker.create_topic("compacted"))
        for offset, commits in ((1, True), (2, True), (3, False)):
            check_equal((producer.send(offset), producer.end(commits)), (0, 0), "a transaction")
        time.sleep(0.01)  # more than segment.ms: the segment that holds an open transaction is not compacted
        check_equal(producer.send(4), 0, "the open transaction")

        def is_compacted():
            commit_filler(broker)
            return {batch.base_offset - first for batch in c.fetch_all(OFFSETS, 0) if batch.count} & {0, 2, 4, 6} == {
                2,
                6,
            }

        process.wait_until(is_compacted, 60, "the replaced and the aborted offset to be removed", step_s=0.2)
    broker.kill()
    broker.start()
    producer.expect(UNSTABLE)
    producer.expect((2, 0), require_stable=False)
    check_equal(producer.end(True), 0, "the commit")
    producer.expect((4, 0))


if __name__ == "__main__":
    settings = {
        **SETTINGS,
        "admin_listener": "off",
        "offsets_topic_num_partitions": 1,
        "log_retention_check_interval_ms": 100,
    }
    with node.Node(process.workdir("pending-offsets"), settings=settings) as shared:
        shared.create_topic("filler")
        commit_filler(shared)
        main(cases, shared)
