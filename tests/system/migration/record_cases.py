"""Mirrors have the source's records at the source's offsets."""

import time

import confluent_kafka
import kafka_sources
import wire
from linking import PATIENCE_S, Destination, bounds, check_same_records, findings, numbered, records, values, write
from report import Cases, check, check_contains, check_equal, expect

cases = Cases("records")
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
COMPACTED = {"cleanup.policy": "compact", "segment.ms": "100", "min.cleanable.dirty.ratio": "0"}


def transactor(brokers, name, **settings):
    producer = confluent_kafka.Producer(
        {
            "bootstrap.servers": brokers.address,
            "transactional.id": name,
            "transaction.timeout.ms": 600_000,
            "log_level": 0,
            **settings,
        }
    )
    producer.init_transactions(PATIENCE_S)
    return producer


def transact(producer, topic, lines, commits):
    """`commits=None` leaves the transaction open."""
    producer.begin_transaction()
    for line in lines:
        producer.produce(topic, partition=0, key=line.split(":")[0], value=line.split(":")[1])
    check_equal(producer.flush(PATIENCE_S), 0, "unsent records")
    if commits is not None:
        (producer.commit_transaction if commits else producer.abort_transaction)(PATIENCE_S)


def write_varied(source, topic, first):
    """Into two partitions: each codec, null and empty keys and values, repeated and null headers, and unordered
    timestamps."""
    now_ms = int(time.time() * 1000)
    for codec in CODECS:
        producer = confluent_kafka.Producer(
            {
                "bootstrap.servers": source.address,
                "compression.type": codec,
                "enable.idempotence": True,
                "linger.ms": 200,
            }
        )
        for i in range(first, first + 100):
            producer.produce(
                topic,
                partition=i % 2,
                key=(None, "", f"k{i}")[i % 3],
                value=(None, "", f"{codec}-{i}-" * 50, "é")[i % 4 or i % 3],
                timestamp=now_ms - i * 7919 % 1000,
                headers=[("h", "1"), ("h", None), ("codec", codec)][: i % 4],
            )
        check_equal(producer.flush(PATIENCE_S), 0, "unsent records")


def write_interleaved(source, topic):
    """30 committed, 20 aborted and 5 plain records. A commit and an abort lie inside another producer's transaction."""
    before = len(values(source, topic))
    outer, inner = (
        transactor(source, f"{topic}-outer", **{"compression.type": "zstd"}),
        transactor(source, f"{topic}-inner"),
    )
    for commits in (False, True):
        transact(outer, topic, numbered(0, 10, f"outer-{commits}"), None)
        transact(inner, topic, numbered(10, 20, f"inner-{commits}"), not commits)
        (outer.commit_transaction if commits else outer.abort_transaction)(PATIENCE_S)
    write(source, topic, numbered(20, 25))
    transact(outer, topic, numbered(25, 35), True)
    expect(lambda: len(values(source, topic)), before + 35, "the last commit marker")


def compact(source, topic, is_done):
    """Compacts a topic of Kafka until `is_done(records)`, and then stops its compaction."""

    def roll():
        write(source, topic, ["roll:x"])
        return is_done(records(source, topic))

    source.run("topic", "alter", topic, "-o", "min.compaction.lag.ms=0", "--yes")
    expect(roll, True, f"compaction of {topic}")
    source.run("topic", "alter", topic, "-o", "min.compaction.lag.ms=86400000")


def every_kind_of_record(source, prefix, nodes):
    varied, stamped, aborts, compacted = topics = [
        f"{prefix}-{name}" for name in ("varied", "stamped", "aborts", "compacted")
    ]
    source.create_topic(varied, 2, {"retention.ms": "123456789"})
    source.create_topic(stamped, 1, {"message.timestamp.type": "LogAppendTime", "compression.type": "gzip"})
    source.create_topic(aborts)
    source.create_topic(compacted, 1, {**COMPACTED, "min.compaction.lag.ms": "86400000"})
    write_varied(source, varied, 0)
    source.run("topic", "delete-records", varied, "--before", 17)  # inside a batch
    write(source, stamped, numbered(0, 50))
    write_interleaved(source, aborts)
    write(source, compacted, numbered(0, 40, "old"), "-z", "lz4")
    write_interleaved(source, compacted)
    write(source, compacted, ["k3:", "k39:"])
    compact(source, compacted, lambda found: sum(record["key"] in ("k3", "k39") for record in found) == 2)
    source.commit(f"{prefix}-group", stamped, 20)
    with Destination(nodes) as target:
        link = target.link(source, f"{prefix}-.*")
        write_varied(source, varied, 100)
        write(source, compacted, ["late:x"])
        link.catch_up()
        counts = [check_same_records(source, target, topic) for topic in topics]
        check_equal(counts[:3], [(966, 966), (50, 50), (55, 35)], "records at both isolation levels")
        check(counts[3][0] < bounds(source, compacted)[1] - 40, "compaction has left gaps")
        for topic in topics[:3]:
            expect(lambda topic=topic: bounds(target, topic), bounds(source, topic), f"the offsets of {topic}")
        with target.connect_leader(varied) as here, source.connect() as there:
            copied, original = (connection.fetch_all(varied, 0, 17) for connection in (here, there))
        check_equal(
            [batch.raw[61:] for batch in copied], [batch.raw[61:] for batch in original], "the compressed records"
        )
        check_equal({batch.attributes & 7 for batch in copied}, set(range(5)), "codecs")
        check("123456789" in target.run("topic", "describe", varied).text, "retention.ms is copied")
        expect(lambda: target.committed(f"{prefix}-group", stamped), 20, "the group's offset")
        check_equal(link.differences(), [], "what `link verify` finds")
        link("promote")
        for topic in topics:
            check_same_records(source, target, topic)
            check_equal(bounds(target, topic)[1], bounds(source, topic)[1], f"the end of {topic} after the promotion")
        check_equal(link.differences(), [], "what `link verify` finds after the promotion")


@cases.case
def both_sides_are_equal_at_every_offset(kafka):
    every_kind_of_record(kafka, "equal", nodes=3)


@cases.case
def kafka_2_8_is_a_source_except_for_old_message_formats(_):
    with kafka_sources.old_kafka("2.8") as source:
        every_kind_of_record(source, "equal", nodes=1)
        source.create_topic("ancient", 1, {"message.format.version": "0.10.2"})
        write(source, "ancient", numbered(0, 5))
        with Destination() as target:
            errors = [key for key in findings(target, "--source", source.address) if key[0] == "error"]
            check_equal(errors, [("error", "message_format", "ancient")], "what `link check` finds")
            link = target.link(source, "equal-stamped")
            link("alter", "--topics", "equal-stamped,ancient")
            check("format" in link.await_fault("ancient", "old_format"), link.problems())


@cases.case
def kafka_2_7_is_refused(_):
    with kafka_sources.old_kafka("2.7") as source, Destination() as target:
        check_equal(
            list(findings(target, "--source", source.address)),
            [("error", "source_version", "")],
            "what `link check` finds",
        )
        check_contains(target.run("link", "create", "old", "--source", source.address, code=1).text, "2.8")


@cases.case
def a_failover_inside_a_transaction_aborts_it(kafka):
    kafka.create_topic("half")
    producer = transactor(kafka, "half")
    transact(producer, "half", ["a:committed"], True)
    transact(producer, "half", ["b:open"], None)
    write(kafka, "half", ["c:behind"])
    with Destination(3) as target:
        link = target.link(kafka, "half")
        check_equal(check_same_records(kafka, target, "half"), (3, 1), "records while the transaction is open")
        check(
            ("warning", "open_transaction", "half") in findings(target, "--source", kafka.address, "--topics", "half"),
            "`link check` reports it",
        )
        check_contains(target.run("link", "promote", "old", "--give-up", "3s", code=1).text, "transaction")
        link("failover", "--yes")
        transact(transactor(target, "half"), "half", ["d:new"], True)
        expect(lambda: values(target, "half"), ["committed", "behind", "new"], "committed records")
        target.member(target.leaders("half")[0]).kill()
        expect(lambda: target.led_by_somebody("half", 1), True, "a new leader")
        check_equal(values(target, "half"), ["committed", "behind", "new"], "committed records at a new leader")
    producer.abort_transaction(PATIENCE_S)


@cases.case
def a_new_producer_with_an_id_of_the_source_is_no_duplicate(kafka):
    topics = ("reused-now", "reused-later")
    with Destination(3) as target:
        producer = (*target.ask(lambda connection: connection.new_producer()), 0)

        def send(brokers, topic, value):
            with brokers.connect_leader(topic) as connection:
                connection.await_leadership(topic, 0)
                return connection.produce(
                    topic, 0, wire.batch([value], first_time=int(time.time() * 1000), producer=producer)
                )

        for topic in topics:
            check_equal(send(kafka, kafka.create_topic(topic), b"old"), (0, 0), "the batch at the source")
        target.link(kafka, "reused-.*")("promote")
        check_equal(send(target, topics[0], b"new"), (0, 1), "the same id and sequence")
        target.member(target.leaders(topics[1])[0]).kill()
        expect(lambda: target.led_by_somebody(topics[1], 1), True, "a new leader")
        for attempted in ("the same id and sequence at a new leader", "a real duplicate"):
            check_equal(send(target, topics[1], b"new"), (0, 1), attempted)
        check_equal(values(target, topics[1]), ["old", "new"], "records")


@cases.case
def a_chain_of_three_clusters_keeps_offsets_and_transactions(kafka):
    kafka.create_topic("chain")
    write_interleaved(kafka, "chain")
    kafka.commit("chain-group", "chain", 12)
    with Destination() as middle, Destination() as last:
        first_link, second_link = middle.link(kafka, "chain"), last.link(middle, "chain")
        check_equal(check_same_records(kafka, last, "chain"), (55, 35), "records at the end of the chain")
        expect(lambda: last.committed("chain-group", "chain"), 12, "the group's offset at the end of the chain")
        first_link("promote")
        write_interleaved(middle, "chain")
        second_link.catch_up()
        check_equal(check_same_records(middle, last, "chain"), (110, 70), "records after the middle was promoted")
        check_equal(first_link.differences() + second_link.differences(), [], "what `link verify` finds")
