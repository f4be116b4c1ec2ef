"""Groups move without a gap or a repeat."""

import functools
import struct

import confluent_kafka
import node
import packages
import process
import share_wire
import wire
from kafka_sources import java, output_of
from linking import PATIENCE_S, Destination, bounds, leader_epoch, numbered, write
from report import Cases, check, check_equal, expect

cases = Cases("groups")


def read_with_librdkafka(protocol, brokers, group, topic, count):
    consumer = confluent_kafka.Consumer(
        {
            "bootstrap.servers": brokers.address,
            "group.id": group,
            "group.protocol": protocol,
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
            "fetch.wait.max.ms": 20,
        }
    )
    consumer.subscribe([topic])
    messages = consumer.consume(count, PATIENCE_S)
    consumer.commit(asynchronous=False)
    consumer.close()
    return [message.value().decode() for message in messages]


def read_with_java(protocol, brokers, group, topic, count):
    return output_of(*java("GroupReader"), protocol, brokers.address, group, topic, count)


@functools.cache
def franz_go():
    binary = packages.CACHE / "go/franz"
    done = process.download(
        ["go", "build", "-buildvcs=false", "-o", binary, "./franz"],
        900,
        cwd=node.ROOT / "tests/system/clients/outside/go",
    )
    check(done.returncode == 0, done.stderr.decode()[-1500:])
    return binary


def read_with_franz_go(brokers, group, topic, count):
    return output_of(franz_go(), brokers.address, group, topic, count)


READERS = {
    "franz-go": read_with_franz_go,
    **{
        f"{name}-{protocol}": functools.partial(read, protocol)
        for protocol in ("classic", "consumer")
        for name, read in (("java", read_with_java), ("librdkafka", read_with_librdkafka))
    },
}


def move_groups(kafka, target, topic, prepare):
    """Each group reads at the source, then from the mirror, and then across the promotion. Each stops inside a
    batch."""

    def read(brokers, first, end):
        for name, reader in READERS.items():
            check_equal(
                reader(brokers, f"{topic}-{name}", topic, end - first),
                [f"v{i}" for i in range(first, end)],
                f"what {name} reads",
            )

    write(kafka, topic, numbered(0, 100))
    link = target.link(kafka, topic)
    prepare()
    read(kafka, 0, 37)
    link.catch_up(*(word for name in READERS for word in ("--group", f"{topic}-{name}")))
    read(target, 37, 70)
    link("promote")
    write(target, topic, numbered(100, 120))
    read(target, 70, 120)


@cases.case
def groups_move_from_a_source_with_higher_epochs(kafka):
    kafka.raise_epochs([kafka.create_topic("higher")], 6)
    with Destination() as target:
        move_groups(kafka, target, "higher", lambda: None)
        check(leader_epoch(target, "higher") < leader_epoch(kafka, "higher"), "the source's epoch is higher")


@cases.case
def groups_move_from_a_source_with_lower_epochs(kafka):
    def raise_epoch():
        member = target.members[0]
        while leader_epoch(target, "lower") < leader_epoch(kafka, "lower") + 2:
            member.stop()
            member.start()
            expect(
                lambda: target.led_by_somebody("lower", 1) and bounds(target, "lower"),
                (0, 100),
                "the mirror after a restart",
            )

    with Destination() as target:
        move_groups(kafka, target, kafka.create_topic("lower"), raise_epoch)


@cases.case
def offsets_follow_resets_until_the_group_has_moved(kafka):
    def metadata():
        """From OffsetFetch 5, because confluent-kafka reads past the end of the metadata."""
        with target.members[0].connect() as connection:
            reader = connection.call(
                9, 5, wire.string("follows") + struct.pack(">i", 1) + wire.string("resets") + struct.pack(">ii", 1, 0)
            )
        reader.number("i")

        def partition():
            _, offset, epoch, text, _ = (
                reader.number("i"),
                reader.number("q"),
                reader.number("i"),
                reader.string(),
                reader.number("h"),
            )
            return offset, text, epoch

        return [
            found
            for _, partitions in reader.array(lambda: (reader.string(), reader.array(partition)))
            for found in partitions
        ]

    write(kafka, kafka.create_topic("resets"), numbered(0, 100))
    with Destination() as target:
        target.link(kafka, "resets")
        for offset, copied in ((80, 80), (30, 30), (500, 100)):
            kafka.commit("follows", "resets", offset, f"at {offset}")
            expect(metadata, [(copied, f"at {offset}", -1)], "the offset, its metadata and no epoch")
        target.members[0].commit("follows", "resets", 55)
        kafka.commit("follows", "resets", 10)
        for offset in (1, 2):  # two further rounds
            kafka.commit("witness", "resets", offset)
            expect(lambda: target.committed("witness", "resets"), offset, "another group's offset")
        check_equal(target.committed("follows", "resets"), 55, "the offset of the group that has moved")


@cases.case
def a_share_group_resumes_at_its_start_offset(kafka):
    write(kafka, kafka.create_topic("jobs"), numbered(0, 60))
    with kafka.connect() as connection:
        share_wire.configure(connection, "workers", {"share.auto.offset.reset": "earliest"})
    check_equal(
        read_with_java("share", kafka, "workers", "jobs", 60), [f"v{i}" for i in range(60)], "jobs at the source"
    )
    write(kafka, "jobs", numbered(60, 70))
    check_equal(
        read_with_java("share", kafka, "workers", "jobs", 10),
        [f"v{i}" for i in range(60, 70)],
        "further jobs at the source",
    )
    write(kafka, "jobs", numbered(70, 100))
    with kafka.connect() as connection:
        start = share_wire.offsets(connection, "workers")[1][0][0]  # Kafka's may be one acknowledgement behind
    check_equal(start in (60, 70), True, f"a start offset of {start} at the source")
    with Destination() as target:
        link = target.link(kafka, "jobs")
        link.catch_up("--group", "workers")
        check_equal(link.differences(), [], "what `link verify` finds")
        link("promote")
        check_equal(
            read_with_java("share", target, "workers", "jobs", 100 - start),
            [f"v{i}" for i in range(start, 100)],
            "jobs after the move",
        )
