"""Transactions over the raw protocol: invalid requests, isolation, recovery, repair, compaction and metrics."""

import struct

import admin_http
import cluster
import node
import process
import released
import wire
from report import Cases, check, check_equal, expect, main
from transaction_wire import CONTROL, TRANSACTIONAL, Producer

cases = Cases("transactions")
INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE, INVALID_MAPPING, INVALID_TIMEOUT, INVALID_RECORD, PRODUCER_FENCED = (
    47,
    48,
    49,
    50,
    87,
    90,
)
DESCRIBE_PRODUCERS, LIST_TRANSACTIONS = 61, 66
SETTINGS = {"transaction_state_log_num_partitions": 1}


def read_committed(broker, topic):
    """(high watermark, last stable offset, first offsets of aborted transactions, offsets of the records and
    markers)"""
    body = struct.pack(">iiiibi", -1, 0, 0, 1 << 20, 1, 1) + wire.string(topic) + struct.pack(">iiqi", 1, 0, 0, 1 << 20)
    with broker.connect_leader(topic) as connection:
        r = connection.call(wire.FETCH, 4, body)
    r.take(8 + len(wire.string(topic)) + 10)
    high, stable, aborted = r.number("q"), r.number("q"), r.array(lambda: (r.number("q"), r.number("q"))[1])
    return high, stable, aborted, [batch.base_offset for batch in wire.batches(r.bytes() or b"") if batch.count]


def await_read(broker, topic, expected):
    expect(lambda: read_committed(broker, topic), expected, "a read_committed fetch", 30)


def stable_offset(broker, topic, timestamp):
    body = struct.pack(">ibi", -1, 1, 1) + wire.string(topic) + struct.pack(">iiq", 1, 0, timestamp)
    with broker.connect() as connection:
        return struct.unpack(">q", connection.call(wire.LIST_OFFSETS, 2, body).data[-8:])[0]


def lose_checkpoint(one):
    for path in one.data.glob("checkpoint*"):
        path.unlink()


@cases.case
def invalid_requests_change_nothing(broker):
    producer = Producer(broker, broker.create_topic("invalid"))
    check_equal(producer.init(timeout_ms=900_001), INVALID_TIMEOUT, "an excessive timeout")
    check_equal([producer.end(True), producer.end(False)], [INVALID_TXN_STATE] * 2, "EndTxn without a transaction")
    check_equal(producer.add(partitions=(0, 7)), 55, "OPERATION_NOT_ATTEMPTED beside an unknown partition")
    check_equal(producer.produce(), INVALID_TXN_STATE, "a write to a partition that was not added")
    check_equal(read_committed(broker, "invalid"), (0, 0, [], []), "the log")
    producer.run(None)
    check_equal(producer.produce(attributes=TRANSACTIONAL | CONTROL), INVALID_RECORD, "a client's control batch")
    check_equal(producer.produce(attributes=0), INVALID_TXN_STATE, "a plain batch inside a transaction")
    check_equal(producer.end(True), 0, "the commit")
    await_read(broker, "invalid", (2, 2, [], [0, 1]))
    check_equal(producer.produce(), INVALID_TXN_STATE, "a write after the marker")
    producer.identity = (producer.identity[0] + 1, 0)
    check_equal(producer.add(), INVALID_MAPPING, "another producer id")
    check_equal(read_committed(broker, "invalid"), (2, 2, [], [0, 1]), "the log")


@cases.case
def a_fenced_producer_changes_nothing(broker):
    zombie = Producer(broker, broker.create_topic("fenced")).run(None)
    Producer(broker, "fenced")
    check_equal([zombie.add(), zombie.end(True)], [PRODUCER_FENCED] * 2, "the coordinator's errors")
    check_equal(
        [zombie.end(True, version=1), zombie.produce()], [INVALID_PRODUCER_EPOCH] * 2, "an old EndTxn, and Produce"
    )
    check_equal(read_committed(broker, "fenced"), (2, 2, [0], [0, 1]), "the log")


@cases.case
def a_duration_filter_also_lists_completed_transactions(broker):
    def is_listed(duration_ms):
        with broker.connect() as connection:  # no tagged fields, no filters by state or producer
            return (
                b"timed-writer"
                in connection.call(LIST_TRANSACTIONS, 1, b"\0\1\1" + struct.pack(">qb", duration_ms, 0)).data
            )

    Producer(broker, broker.create_topic("timed")).run(True)
    process.wait_until(
        lambda: broker.command("transaction", "describe", "timed-writer")[0]["state"] == "CompleteCommit",
        10,
        "the commit",
    )
    check_equal([is_listed(0), is_listed(3_600_000)], [True, False], "ListTransactions")
    check(
        "timed-writer" not in str(broker.command("transaction", "list", "--older-than=1ms")),
        "--older-than lists a completed transaction",
    )


@cases.case
def list_offsets_stops_at_an_open_transaction(broker):
    producer = Producer(broker, broker.create_topic("listed")).run(None)
    check_equal([stable_offset(broker, "listed", at) for at in (-1, 0)], [0, -1], "the latest offset, and one by time")
    producer.end(True)
    await_read(broker, "listed", (2, 2, [], [0, 1]))
    check_equal([stable_offset(broker, "listed", at) for at in (-1, 0)], [2, 0], "after the commit")


@cases.case
def a_deleted_topic_does_not_block_the_commit(broker):
    producer = Producer(broker, broker.create_topic("kept"))
    check_equal(producer.add(broker.create_topic("deleted")), 0, "adding the topic")
    with broker.connect() as connection:
        connection.delete_topic("deleted")
    producer.run(True, True)
    await_read(broker, "kept", (4, 4, [], [0, 1, 2, 3]))
    check("controller: deleted topic deleted " in broker.log_text(), "the deletion is not logged")


@cases.case
def transactions_survive_restarts_and_a_lost_checkpoint(broker):
    port = process.free_port()

    def metrics():
        lines = admin_http.get(port, "/metrics")[2].decode().splitlines()
        return {
            line.split()[0]: float(line.split()[1])
            for line in lines
            if "transaction" in line and "{" not in line and line[0] != "#"
        }

    with node.Node(broker.folder / "restarts", settings={**SETTINGS, "admin_listener": f"127.0.0.1:{port}"}) as one:
        producer = Producer(one, one.create_topic("t")).run(True, False, None)
        seen = metrics()
        check_equal(
            [
                seen["troupe_" + name]
                for name in ("open_transactions", "transactions_committed_total", "transactions_aborted_total")
            ],
            [1, 1, 1],
            "metrics",
        )
        for stop in (one.kill, one.stop, lambda: (one.stop(), lose_checkpoint(one))):
            stop()
            await_read(one.start(), "t", (5, 4, [2], [0, 1, 2, 3]))
        process.wait_until(
            lambda: metrics()["troupe_oldest_open_transaction_age_seconds"] > 0, 10, "the age of the transaction"
        )
        check_equal(producer.end(True), 0, "the commit")
        process.wait_until(lambda: metrics()["troupe_open_transactions"] == 0, 10, "the end of the transaction")
        check_equal(read_committed(one, "t")[:2], (6, 6), "the high watermark and the last stable offset")


@cases.case
def compaction_removes_aborted_records_and_old_markers(broker):
    configs = {
        "cleanup.policy": "compact",
        "segment.ms": "1",
        "min.cleanable.dirty.ratio": "0",
        "delete.retention.ms": "0",
    }
    producer = Producer(broker, broker.create_topic("compacted", configs=configs)).run(True, False, True)

    def is_compacted():
        check_equal(
            (producer.add(), producer.produce(b"x" * wire.FLUSHED_BYTES), producer.end(False)), (0, 0, 0), "an abort"
        )
        return read_committed(broker, "compacted")[3][:2] == [4, 5]

    process.wait_until(is_compacted, 60, "only the last committed record and its marker to be left", step_s=0.3)
    check(
        2 not in read_committed(broker, "compacted")[2], "an aborted transaction is listed after its marker was removed"
    )


@cases.case
def a_marker_that_was_corrupt_at_recovery_counts_after_its_repair(broker):
    with cluster.Cluster(broker.folder / "repair", settings=SETTINGS) as nodes:
        producer = Producer(nodes, nodes.create_topic("t"))
        check_equal(
            (producer.add(), producer.produce(b"aborted" * 50_000), producer.end(False)), (0, 0, 0), "the abort"
        )
        check_equal((producer.add(), producer.produce(b"x" * 350_000), producer.end(True)), (0, 0, 0), "the commit")
        await_read(nodes, "t", (4, 4, [0], [0, 1, 2, 3]))
        victim = nodes.member(nodes.leaders("t")[0])
        victim.stop()
        segment = max(victim.data.glob("topics/*/0/*.log"), key=lambda path: path.stat().st_size)
        data = bytearray(segment.read_bytes())
        data[data.rindex(b"aborted") + 75] ^= 0xFF
        segment.write_bytes(data)
        lose_checkpoint(victim)
        victim.start()
        process.wait_until(lambda: "rebuilt the transaction index" in victim.log_text(), 60, "the rescan", step_s=0.1)

        def leads():
            nodes.run("cluster", "elect-leaders", "t", code=None)
            return nodes.leaders("t")[0] == victim.node_id

        process.wait_until(leads, 60, "the preferred leader", step_s=0.2)
        await_read(nodes, "t", (4, 4, [0], [0, 1, 2, 3]))


@cases.case
def every_replica_describes_its_producers(broker):
    with cluster.Cluster(broker.folder / "followers", settings=SETTINGS) as nodes:
        producer = Producer(nodes, nodes.create_topic("t", replicas=2)).run(None)

        def described(member):
            with member.connect() as connection:
                r = connection.call(DESCRIBE_PRODUCERS, 0, b"\0\2\2t\2" + struct.pack(">ibb", 0, 0, 0))
            r.take(13)
            return r.number("h"), struct.pack(">q", producer.identity[0]) in r.data

        expect(
            lambda: sorted(map(described, nodes.members)),
            [(0, True), (0, True), (6, False)],
            "two replicas and another broker",
        )


@cases.case
def data_of_the_first_release_takes_transactions_without_finalizing(_):
    with released.restore("single-stopped") as old:
        Producer(old, old.create_topic("transactional")).run(False, True)
        await_read(old, "transactional", (4, 4, [0], [0, 1, 2, 3]))


if __name__ == "__main__":
    with node.Node(
        process.workdir("transactions"),
        settings={**SETTINGS, "admin_listener": "off", "log_retention_check_interval_ms": 200},
    ) as shared:
        main(cases, shared)
