"""After `troupe tier attach`, each topic has the longer of its two retentions. None runs until then."""

import process
import report
from backups import TIERED, StoreCluster, new_store
from copies_test import attach, await_status, copy_disk, copy_disk_of_stopped, upkeep, values, write
from report import check, check_contains, check_equal

cases = report.Cases("retention after an attachment")
DEFAULT_RETENTION = {"remote.storage.enable": "true"}
RECORDS = list(range(10))


def set_default_retention(brokers, retention_ms):
    brokers.run("cluster", "config", "alter", "-c", f"log.retention.ms={retention_ms}", "--yes")


def await_expiry(brokers, topic):
    process.wait_until(lambda: not values(brokers, topic), 30, f"the expiry of {topic}", step_s=0.2)


@cases.case
def a_shorter_retention_in_the_store_deletes_nothing():
    with StoreCluster(new_store()) as brokers:
        backed_up = {
            "tiered": TIERED,
            "compacted": {"cleanup.policy": "compact,delete"},
            "inheriting": DEFAULT_RETENTION,
            "other": TIERED,
        }
        write(brokers, RECORDS, *[brokers.add_topic(*one) for one in backed_up.items()])
        brokers.produce_numbers(brokers.add_topic("plain"), RECORDS)
        brokers.produce_numbers(brokers.add_topic("other-plain"), RECORDS)
        older = copy_disk(brokers)
        for topic in ("tiered", "compacted", "plain", "other"):
            brokers.run("topic", "alter", topic, "-o", "retention.ms=1", "--yes")
        set_default_retention(brokers, 1)
        brokers.run("topic", "delete", "other-plain")
        await_expiry(brokers, "tiered")
        brokers.await_backup()
    kept = ("tiered", "compacted", "inheriting", "plain", "other-plain")
    with older:
        await_status(older, 1, "troupe tier attach")
        for topic in kept:
            attach(older, "disks", "--topic", topic)
        older.stop()
        shown = attach(older.start(), "store")
        check_equal(older.configs("other")["retention.ms"], "-1", "the retention of a topic that takes the store")
        check_equal({topic: values(older, topic) for topic in kept}, dict.fromkeys(kept, RECORDS), "the records")
        retention = {topic: older.configs(topic)["retention.ms"] for topic in kept}
        check_equal(retention, dict.fromkeys(kept, "604800000") | {"tiered": "-1"}, "their retention")
        check_contains(
            shown,
            "'tiered' has retention.ms=-1 on the disks and 1 in the store, and the longer one applies",
            "'other-plain' gets its present retention.ms=604800000",
        )
        check(not any(older.store.rglob("*.kept.*")), "the markers of the kept topics are removed")


@cases.case
def no_retention_runs_until_the_choice_is_complete():
    with StoreCluster(new_store()) as brokers:
        topics = [brokers.add_topic("plain"), brokers.add_topic("compacted", {"cleanup.policy": "compact,delete"})]
        write(brokers, RECORDS, *topics)
        older = copy_disk(brokers, log_retention_ms=1)
        write(brokers, [10], *topics)
    with older:
        await_status(older, 1, "troupe tier attach")
        for topic in topics:
            attach(older, "disks", "--topic", topic)
        older.stop()
        await_status(older.start(), 1, "troupe tier attach")
        check_equal({topic: values(older, topic) for topic in topics}, dict.fromkeys(topics, RECORDS), "the records")
        attach(older, "disks")
        for topic in topics:
            await_expiry(older, topic)


@cases.case
def the_records_of_the_store_keep_its_default_retention():
    with StoreCluster(new_store()) as brokers:
        topics = [brokers.add_topic(name, DEFAULT_RETENTION) for name in ("first", "second")]
        set_default_retention(brokers, 1)
        brokers.await_backup(*topics)
        older = copy_disk(brokers)
        set_default_retention(brokers, -1)
        write(brokers, RECORDS, *topics)
    with older:
        await_status(older, 1, "troupe tier attach")
        attach(older, "store", "--topic", "first")
        attach(older, "store")
        for topic in topics:
            check_equal(older.configs(topic)["retention.ms"], "-1", f"the retention of {topic}")
            check_equal(values(older, topic), RECORDS, f"the records of {topic}")


@cases.case
def one_topic_of_the_store_keeps_a_default_that_the_disks_lack():
    with StoreCluster(new_store(), log_retention_ms=1) as brokers:
        brokers.await_backup(brokers.add_topic("events", DEFAULT_RETENTION))
        older = copy_disk(brokers, log_retention_ms=1)
        set_default_retention(brokers, -1)
        write(brokers, RECORDS, "events")
    with older:
        await_status(older, 1, "troupe tier attach")
        attach(older, "store", "--topic", "events")
        attach(older, "disks")
        check_equal(older.configs("events")["retention.ms"], "-1", "the retention")
        check_equal(values(older, "events"), RECORDS, "the records")


@cases.case
def a_longer_default_applies_before_the_records_arrive():
    with StoreCluster(new_store(), log_retention_ms=1) as brokers:
        topics = [brokers.add_topic(f"events-{n}", {"cleanup.policy": "compact,delete"}) for n in range(6)]
        brokers.await_backup(*topics)
        older = copy_disk(brokers, log_retention_ms=1)
        set_default_retention(brokers, -1)
        write(brokers, RECORDS, *topics)
    with older:
        await_status(older, 1, "troupe tier attach")
        attach(older, "store", "--topic", topics[0])
        attach(older, "store")
        check_equal({topic: values(older, topic) for topic in topics}, dict.fromkeys(topics, RECORDS), "the records")


@cases.case
def the_choice_for_another_copy_does_not_shorten_the_retention():
    with StoreCluster(new_store()) as brokers:
        brokers.await_backup(brokers.add_topic("events", DEFAULT_RETENTION | {"retention.ms": "1"}))
        abandoned = copy_disk(brokers)
        older = copy_disk_of_stopped(abandoned)
        brokers.run("topic", "alter", "events", "-o", "retention.ms=-1")
        write(brokers, RECORDS, "events")
    with abandoned:
        await_status(abandoned, 1, "troupe tier attach")
        attach(abandoned, "disks", "--topic", "events")
    with older:
        await_status(older, 1, "troupe tier attach")
        attach(older, "store")
        check_equal(older.configs("events")["retention.ms"], "-1", "the retention")
        check_equal(values(older, "events"), RECORDS, "the records")


@cases.case
def a_retention_that_compaction_ignores_in_the_store_deletes_nothing():
    with StoreCluster(new_store()) as brokers:
        topics = [brokers.add_topic("own"), brokers.add_topic("inheriting")]
        for topic in topics:
            brokers.produce_numbers(topic, RECORDS, keys=1000)
        write(brokers, RECORDS, brokers.add_topic("events", TIERED))
        older = copy_disk(brokers)
        brokers.run("topic", "alter", "own", "-o", "cleanup.policy=compact", "-o", "retention.ms=1", "--yes")
        brokers.run("topic", "alter", "inheriting", "-o", "cleanup.policy=compact", "--yes")
        set_default_retention(brokers, 1)
        write(brokers, RECORDS, "events")
        brokers.await_backup()
    with older:
        await_status(older, 1, "troupe tier attach")
        attach(older, "store")
        for topic in topics:
            check_equal(older.configs(topic)["retention.ms"], "-1", f"the retention of {topic}")
            check_equal(values(older, topic), RECORDS, f"the records of {topic}")


@cases.case
def a_topic_without_a_backup_gets_the_default_retention_of_the_store():
    with StoreCluster(new_store()) as brokers:
        brokers.produce_numbers(brokers.add_topic("plain", {"retention.ms": "-1"}), RECORDS)
        set_default_retention(brokers, 1)
        write(brokers, RECORDS, brokers.add_topic("events", TIERED))
        older = copy_disk(brokers)
        set_default_retention(brokers, -1)
        brokers.run("topic", "alter", "plain", "--reset", "retention.ms", "--yes")
        write(brokers, RECORDS, "events")
        brokers.await_backup()
    with older:
        await_status(older, 1, "troupe tier attach")
        attach(older, "store")
        check_equal(older.configs("plain")["retention.ms"], "-1", "the retention")
        check_equal(values(older, "plain"), RECORDS, "the records")


@cases.case
def the_default_retention_of_the_store_may_come_from_a_node_file():
    with StoreCluster(new_store(), log_retention_ms=-1) as brokers:
        brokers.add_topic("plain")
        brokers.await_backup(brokers.add_topic("events", DEFAULT_RETENTION))
        older = copy_disk(brokers, log_retention_ms=1)
        write(brokers, RECORDS, "events")
        brokers.await_backup()
    with older:
        await_status(older, 1, "troupe tier attach")
        attach(older, "store")
        check_equal(older.configs("plain")["retention.ms"], "-1", "the retention of a topic that takes nothing")
        check_equal(older.configs("events")["retention.ms"], "-1", "the retention")
        check_equal(values(older, "events"), RECORDS, "the records")


@cases.case
def a_partition_that_a_kept_topic_gains_brings_its_retention():
    with StoreCluster(new_store()) as brokers:
        brokers.await_backup(brokers.add_topic("events", DEFAULT_RETENTION | {"retention.ms": "1"}))
        older = copy_disk(brokers)
        brokers.run("topic", "alter", "events", "-o", "retention.ms=-1", "--partitions", "2", "--yes")
        brokers.produce("events", ["newer"], "-p", "1")
        brokers.await_backup("events")
    with older:
        await_status(older, 1, "troupe tier attach")
        attach(older, "disks", "--topic", "events")
        attach(older, "store")
        check_equal(older.configs("events")["retention.ms"], "-1", "the retention")
        check_equal(older.values("events"), ["newer"], "the records")


@cases.case
def a_cleanup_removes_the_markers_of_an_attachment_that_was_killed_at_its_end():
    with StoreCluster(new_store()) as brokers:
        write(brokers, RECORDS, brokers.add_topic("events", TIERED))
        older = copy_disk(brokers)
        write(brokers, RECORDS, "events")
    with older:
        await_status(older, 1, "troupe tier attach")
        attach(older, "disks", "--topic", "events")
        (marker,) = older.store.rglob("*.kept.*")
        content = marker.read_bytes()
        attach(older, "store")
        marker.parent.mkdir(exist_ok=True)
        marker.write_bytes(content)
        older.await_backup()
        check_contains(upkeep(older, "clean", "--yes"), "an earlier `troupe tier attach`")
        check(not marker.exists(), "the marker is removed")


if __name__ == "__main__":
    report.main(cases)
