"""Trouble at the source stops a mirror visibly, and never changes it silently."""

import shutil

import process
from commands import BINARY
from kafka_sources import Source
from linking import Destination, bounds, check_same_records, numbered, records, values, write
from record_cases import COMPACTED, compact
from report import Cases, check, check_contains, check_equal, expect

cases = Cases("trouble")


def repair(link, source, topic):
    link("repair", "--yes")
    link.catch_up()
    return check_same_records(source, link.target, topic)[0]


@cases.case
def an_unclean_election_fails_the_partition_until_it_is_repaired(kafka):
    def leader():
        with kafka.connect() as connection:
            return connection.replicas("unclean")[0][0]

    kafka.create_topic("unclean", 1, {"unclean.leader.election.enable": "true"})
    write(kafka, "unclean", numbered(0, 50))
    with Destination(3) as target, kafka.broker(2) as second, kafka.broker(3) as third:
        link = target.link(kafka, "unclean")
        kafka.move("unclean", [2, 3])
        write(kafka, "unclean", numbered(50, 100))
        third.stop()
        write(kafka, "unclean", numbered(100, 120, "lost"))
        link.catch_up()
        check_equal(
            check_same_records(kafka, target, "unclean"), (120, 120), "records after a clean change of the leader"
        )
        second.stop()
        third.start()
        expect(leader, 3, "the unclean leader")
        write(kafka, "unclean", numbered(100, 130, "new"))
        check("100" in link.await_fault("unclean", "diverged"), link.problems())
        check_equal(
            values(target, "unclean")[99:],
            ["v99", *(f"lost{i}" for i in range(100, 120))],
            "the mirror keeps its records",
        )
        check_equal(
            [(one["kind"], one["offset"]) for one in link.differences() if one["kind"] == "record"],
            [("record", 100)],
            "what `link verify` finds",
        )
        check_equal(repair(link, kafka, "unclean"), 130, "records after the repair")
        kafka.run("topic", "delete", "unclean")
        third.stop()


@cases.case
def records_that_retention_deleted_are_skipped_only_on_request(kafka):
    write(kafka, kafka.create_topic("overtaken"), numbered(0, 50))
    with Destination() as target:
        link = target.link(kafka, "overtaken")
        link("pause")
        write(kafka, "overtaken", numbered(50, 100))
        kafka.run("topic", "alter", "overtaken", "-o", "retention.ms=1", "--yes")
        expect(lambda: bounds(kafka, "overtaken"), (100, 100), "retention")
        kafka.run("topic", "alter", "overtaken", "--reset", "retention.ms")
        write(kafka, "overtaken", numbered(100, 110))
        link("resume")
        problems = link.await_fault("overtaken", "records_lost")
        check("50" in problems and ("99" in problems or "100" in problems), problems)
        check_equal(bounds(target, "overtaken"), (0, 50), "the mirror is unchanged")
        link("repair", "--yes")
        expect(lambda: bounds(target, "overtaken"), (100, 110), "the mirror after the repair")
        check_same_records(kafka, target, "overtaken")


@cases.case
def a_source_that_went_back_or_was_replaced_fails_the_link(_):
    with Source() as source, Destination() as target:
        write(source, source.create_topic("restored"), numbered(0, 50))
        process.pause(source.pid)
        shutil.copytree(source.data, source.folder / "backup")
        source.kill()
        source.start()
        source.raise_epochs(["restored"], 6)  # beyond any epoch of the backup, so that Kafka reports no divergence
        write(source, "restored", numbered(50, 100))
        link = target.link(source, "restored")
        source.kill()
        shutil.rmtree(source.data)
        (source.folder / "backup").rename(source.data)
        source.start()
        check("50" in link.await_fault("restored", "source_behind"), link.problems())
        check_equal(bounds(target, "restored"), (0, 100), "the mirror keeps its records")
        link("repair", "--yes")
        write(source, "restored", numbered(50, 60, "new"))
        link.catch_up()
        check_equal(check_same_records(source, target, "restored"), (60, 60), "records after the repair")

        kept = records(target, "restored")
        source.kill()
        shutil.rmtree(source.data)
        source.cluster_id = "YW5vdGhlci1jbHVzdGVyIQ"
        source.start()
        write(source, source.create_topic("restored"), numbered(0, 200, "foreign"))
        expect(lambda: source.cluster_id in link.problems(), True, "the other cluster's id among the problems")
        check(link.status()["has_failed"], "the link has failed")
        check_contains(target.run("link", "verify", "old", code=1).text, source.cluster_id)
        link("failover", "--yes")
        check_equal(records(target, "restored"), kept, "the mirror keeps its records")


@cases.case
def a_deleted_or_recreated_topic_fails_and_keeps_its_data(kafka):
    write(kafka, kafka.create_topic("recreated"), numbered(0, 50))
    with Destination() as target:
        link = target.link(kafka, "recreated")
        kept = records(target, "recreated")
        kafka.run("topic", "delete", "recreated")
        expect(lambda: link.topic("recreated")["state"], "failed", "the state after the deletion")
        write(kafka, kafka.create_topic("recreated"), numbered(0, 80, "new"))
        expect(
            lambda: "again" in link.problems() or "recreated" in link.problems().replace("recreated", "", 1),
            True,
            "the new topic among the problems",
        )
        check_equal((link.topic("recreated")["state"], records(target, "recreated")), ("failed", kept), "the mirror")
        check_equal([one["kind"] for one in link.differences()], ["topic", "failure"], "what `link verify` finds")
        check_equal(repair(link, kafka, "recreated"), 80, "records after the repair")


@cases.case
def a_compacted_mirror_that_missed_a_tombstone_gets_another(kafka):
    kafka.create_topic("stale", 1, {**COMPACTED, "delete.retention.ms": "3000"})
    write(kafka, "stale", numbered(0, 10))
    with Destination() as target:
        link = target.link(kafka, "stale")
        link("pause")
        write(kafka, "stale", ["k3:"])
        compact(kafka, "stale", lambda found: all(record["key"] != "k3" for record in found))
        check_equal([one["offset"] for one in link.differences()], [3], "what `link verify` finds")
        link("resume")
        expect(
            lambda: (
                link.topic("stale")["lag"] == 0
                and [record["payload"] for record in records(target, "stale") if record["key"] == "k3"][-1:]
                in ([], [None])
            ),
            True,
            "the deletion at the mirror",
        )
        check_equal(link.differences(), [], "what `link verify` finds afterwards")


@cases.case
def new_topics_partitions_and_configs_follow(kafka):
    write(kafka, kafka.create_topic("grows-first"), numbered(0, 10))
    with Destination() as target:
        link = target.link(kafka, "grows-.*")
        kafka.run("topic", "alter", "grows-first", "--partitions", 3, "-o", "max.message.bytes=2000000")
        write(
            kafka,
            "grows-first",
            [f"big:{'x' * 1_500_000}", *numbered(0, 10)],
            "-Xmessage.max.bytes=2000000",
            partition=2,
        )
        write(kafka, kafka.create_topic("grows-second"), numbered(0, 10))
        kafka.commit("grows", "grows-first", 4)
        with kafka.connect() as connection:
            check_equal(connection.commit_offset("grows", "grows-first", 2, 7), 0, "a commit to the new partition")
        link.catch_up("--group", "grows")
        check_equal(
            [check_same_records(kafka, target, f"grows-{name}")[0] for name in ("first", "second")], [21, 10], "records"
        )
        check_equal(
            target.ask(lambda connection: connection.committed_offset("grows", "grows-first", 2)),
            (0, 7),
            "the new partition's offset",
        )
        check("2000000" in target.run("topic", "describe", "grows-first").text, "max.message.bytes follows")
        check_equal(link.differences(), [], "what `link verify` finds")


@cases.case
def idle_partitions_wake_a_link_and_a_consumer_in_fetch_sessions(kafka):
    kafka.create_topic("sparse", 100)
    with Destination() as target:
        link = target.link(kafka, "sparse")
        read = target.folder / "read"
        consumer = process.launch([BINARY, "consume", "sparse", "-b", kafka.address, "--from-beginning"], read)
        for count in range(1, 31):
            write(kafka, "sparse", ["key:awake"], partition=count * 35 % 100)
            expect(lambda: read.read_text().count("awake"), count, "records at the consumer")
        consumer.kill()
        link.catch_up()
        check_equal(check_same_records(kafka, target, "sparse"), (30, 30), "records in the mirror")
