"""A link deletes nothing by itself, and reports what differs."""

import shutil
import time

import node
import process
import wire
from fault_proxy import Proxy
from linked import SETTINGS, Link, records, single_node, values
from report import Cases, check, check_contains, check_equal, main

cases = Cases("link safety")
COMPACTED_SOON = {
    "cleanup.policy": "compact",
    "segment.ms": 1,
    "min.cleanable.dirty.ratio": 0,
    "delete.retention.ms": 100,
}


def put(broker, topic, text):
    broker.run("produce", topic, "-k", "=", input=f"{text}\n".encode())


def copy_of(broker, part=""):
    """Returns a function that puts the copy of its data back."""
    broker.stop()
    copy = shutil.copytree(broker.data / part, broker.folder / f"copy-{time.monotonic_ns()}")
    broker.start()

    def put_back():
        broker.stop()
        shutil.rmtree(broker.data / part)
        copy.rename(broker.data / part)
        broker.start()

    return put_back


def offset_of(broker, group):
    return broker.run("group", "describe", group, "--json").json["partitions"][0]["committed_offset"]


@cases.case
def a_missed_tombstone_is_replaced_in_place(primary, standby):
    primary.create_topic("table", 1, COMPACTED_SOON)
    put(primary, "table", "erased=1\nkept=1")
    link = Link(standby, "table").create(primary, "table").catch_up()
    link("pause")
    primary.run("produce", "table", "--input-format", "json", input=b'{"key": "erased", "value": null}\n')

    def is_removed():
        put(primary, "table", "roll=" + "1" * wire.FLUSHED_BYTES)
        return all(record["key"] != "erased" for record in records(primary, "table"))

    process.wait_until(is_removed, 60, "compaction of the source", step_s=0.1)
    link("resume")
    link.catch_up()("verify")
    latest = {record["key"]: record["value"] for record in records(standby, "table")}
    check_equal((latest.get("erased"), latest["kept"]), (None, "1"), "the mirror")
    check("deleted topic" not in standby.log_text(), "a topic was deleted")


@cases.case
def a_source_that_is_put_back_fails_the_mirror(primary, standby):
    primary.create_topic("again")
    primary.produce("again", ["a"])
    put_back = copy_of(primary)
    primary.produce("again", ["lost-1", "lost-2"])
    link = Link(standby, "again").create(primary, "again").catch_up()
    standby.commit("moved", "again", 3)
    link("pause")
    put_back()
    primary.produce("again", ["new-1"])
    link.until(lambda status: status["has_failed"] and "shorter than the mirror" in str(status["problems"]))
    primary.produce("again", ["new-2"])
    link("resume")
    link.until(lambda status: "shorter than the mirror" not in str(status["problems"]))
    for action in (["status", "--wait"], ["verify", "--sample"], ["promote"]):
        check_contains(
            link(*action, code=1), "other records than the mirror from offset 1 on", "`troupe link repair again`"
        )
    check_equal(values(standby, "again"), ["a", "lost-1", "lost-2"], "the failed mirror")
    check_equal(
        link.json("repair", "--yes")["group_offsets"],
        [{"group": "moved", "topic": "again", "partition": 0, "offset": 3, "becomes": 1}],
        "the groups",
    )
    link.catch_up()
    check_equal(
        (values(standby, "again"), offset_of(standby, "moved")), (["a", "new-1", "new-2"], 1), "the repaired mirror"
    )


@cases.case
def a_lost_promotion_stops_the_mirror(primary, standby):
    primary.create_topic("promoted")
    primary.produce("promoted", ["a"])
    link = Link(standby, "promoted").create(primary, "promoted").catch_up()
    put_back = copy_of(standby, "metadata")
    link("failover", "--yes")
    standby.produce("promoted", ["own"])
    primary.produce("promoted", ["b", "c"])
    primary.run("topic", "delete-records", "promoted", "--before", 1)
    put_back()
    check_contains(link("status", "--wait", code=1), "other records than the mirror from offset 1 on")
    link("failover", "--yes")
    check_equal(values(standby, "promoted"), ["a", "own"], "the records")


@cases.case
def nothing_is_deleted_where_that_is_disabled(primary, standby):
    standby.create_topic("state", 1, {"cleanup.policy": "compact"})
    put(standby, "state", "k=1")
    out = Link(primary, "out").create(standby, "state").catch_up()
    out("failover", "--yes")
    put(standby, "state", "k=2")
    back = Link(standby, "back").create(primary, "state")
    folder = standby.folder / "unsent"
    for how in ("--dry-run", "--yes"):
        check_contains(
            back("failback", how, "--export", folder, code=1),
            "state would have to be deleted",
            "delete.topic.enable=false",
        )
        check_contains(Link(standby, "table")("delete", "--delete-mirrors", how, code=1), "delete.topic.enable=false")
    check_equal((values(standby, "state"), folder.exists()), (["1", "2"], False), "the records and the export")
    primary.run("topic", "delete", "state")
    check_contains(primary.log_text(), "1 partition(s)) by DeleteTopics, requested by User:ANONYMOUS at 127.0.0.1")


@cases.case
def a_topic_counts_as_deleted_only_when_every_source_broker_says_so(_, standby):
    port = process.free_port()
    with Proxy(port) as proxy:
        source = node.Node(process.workdir("doubted"), port, settings=SETTINGS)
        source.argv = lambda: [
            f"{word},advertised=127.0.0.1:{proxy.port}" if word == source.address else word
            for word in node.Node.argv(source)
        ]
        with source:
            source.create_topic("doubted")
            link = Link(standby, "doubted").create(source, "doubt.*").catch_up()
            link("pause")
            asked = []

            def asks_for_it(data):
                is_metadata = bytes(data[4:6]) == b"\0\3" and b"\x08doubted" in bytes(data)
                asked.extend([True] * is_metadata)
                return is_metadata

            proxy.drops = asks_for_it
            source.run("topic", "delete", "doubted")
            process.wait_until(lambda: len(asked) > 10, 60, "several attempts")
            check("deleted at the source" not in link("status", code=None), "a deletion that is not confirmed")
            proxy.drops = lambda _: False
            link.until(lambda status: "deleted at the source" in str(status))
            link("failover", "--yes")
            link("delete", "--yes")


if __name__ == "__main__":
    with (
        single_node("primary", log_retention_check_interval_ms=100) as first,
        single_node("standby", delete_topic_enable="false") as second,
    ):
        main(cases, first, second)
