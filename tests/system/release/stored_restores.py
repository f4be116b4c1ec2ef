"""A fixture since 0.8.0: a stopped node with restored topics, and the object store that has their records.

| Topic | Restored from |
|---|---|
| orders-copy | orders, which still exists |
| orders-copy-copy | orders-copy |
| undeleted | The deleted topic of the same name |
| imported | The topic `shipments` of another cluster, whose folder is in the same store |

Each topic has had records of its own added since, and none is on the node's disk any more. expected.json has them all.
The topics of 0.8.0 borrow their sources' objects. Those of later releases have finished their copies.
"""

import json
import pathlib
import re

import node
import process
import released
import stored_state
from commands import troupe
from report import check, check_contains, check_equal

FIXTURE = "restored-topics"
PARTITIONS = 2
TIERED = {"remote.storage.enable": "true", "retention.ms": "-1", "local.retention.ms": "1"}
TOPICS = ("orders", "orders-copy", "orders-copy-copy", "undeleted", "imported")


def store_node(folder, name="data", **settings):
    """A node with the data directory `name` and the store in `folder`. It is not started."""
    own = {
        "admin_listener": "off",
        "object_store": f"file://{folder}/store",
        "remote_upload_interval_ms": 200,
        "log_retention_check_interval_ms": 200,
    }
    return node.Node(folder, data=folder / name, settings=released.SETTINGS | own | settings)


def records(broker, topic):
    """[partition, offset, timestamp, key, value] of each record, sorted."""
    rows = broker.consume(topic, "--json").rows
    return sorted([row[field] for field in ("partition", "offset", "timestamp", "key", "value")] for row in rows)


def append(broker, topic, label):
    """Adds ten records to each partition, and waits until only the object store has them."""
    for partition in range(PARTITIONS):
        broker.produce(topic, [f"k{i}:{label} {partition} {i}" for i in range(10)], "-k", ":", "-p", partition)

    def is_evicted():
        (status,) = broker.command("tier", "status", topic, code=None)
        return all(one.get("local_start", -1) == one.get("log_end") for one in status["topics"][0]["partitions"])

    process.wait_until(is_evicted, 90, f"the upload of {topic}", step_s=0.2)


def cluster_id(broker):
    return broker.command("cluster", "status")[0]["cluster"]


def await_restorable(broker, topic):
    """Waits until a restore would find the topic with all its records."""
    ends = sum(row["end_offset"] for row in broker.command("topic", "offsets", topic))
    plan = ("restore", "--from", released.store_url(broker), "--topic", topic, "--as", "probe", "--dry-run", "--json")

    def is_complete():
        done = broker.run(*plan, code=None)
        return done.returncode == 0 and sum(one["end"] for one in done.json["topics"][0]["partitions"]) == ends

    process.wait_until(is_complete, 90, f"the backup of {topic}", step_s=0.5)


def create(broker, topic):
    broker.create_topic(topic, PARTITIONS, TIERED)
    for part in ("first", "second"):
        append(broker, topic, f"{part} of {topic}")
    await_restorable(broker, topic)


def restore(broker, url, source, name, *flags):
    renamed = ("--as", name) if name != source else ()
    broker.command("restore", "--from", url, "--topic", source, *renamed, "--yes", *flags)
    append(broker, name, f"added to {name}")
    await_restorable(broker, name)


def populate(release):
    """Returns a folder, and what to pack of it."""
    folder = pathlib.Path(process.workdir(FIXTURE))
    with store_node(folder, "other-data") as other:
        create(other, "shipments")
        other_url = released.store_url(other)
        check_equal(other.stop(), 0, "exit code")
    with store_node(folder) as broker:
        own_url = released.store_url(broker)
        create(broker, "orders")
        restore(broker, own_url, "orders", "orders-copy")
        restore(broker, own_url, "orders-copy", "orders-copy-copy")
        append(broker, "orders", "after its copy")
        create(broker, "undeleted")
        broker.run("topic", "delete", "undeleted", "--yes")
        restore(broker, own_url, "undeleted", "undeleted", "--deleted")
        restore(broker, other_url, "shipments", "imported")
        expected = {topic: records(broker, topic) for topic in TOPICS}
        check_equal([len(expected[topic]) for topic in TOPICS], [60, 60, 80, 60, 60], "numbers of records")
        (folder / "expected.json").write_text(json.dumps(expected))
        if release != released.EIGHTH:
            await_borrowers(broker, [])
        check_equal(broker.stop(), 0, "exit code")
    check(not stored_state.in_segments(broker, b"first of"), "the restored records must be in the store alone")
    return folder, [folder / "expected.json", folder / "store", broker.data]


def check_records(broker, expected, when):
    for topic, wanted in expected.items():
        check_equal(records(broker, topic), wanted, f"the records of {topic} {when}")


def await_borrowers(broker, topics):
    def borrowers():
        return {one["topic"] for one in broker.command("tier", "status", code=None)[0]["topics"] if one["borrowing"]}

    process.wait_until(lambda: borrowers() == set(topics), 60, f"{topics} to be the topics that borrow", step_s=0.1)


def upgrade_with_first_backups(broker):
    """Finalizes the upgrade, which begins the backup of an ordinary topic. Returns its other notes."""
    for topic, configs in (("plain", {}), ("scratch", {"remote.log.copy.disable": "true"})):
        broker.create_topic(topic, configs=configs)
        broker.produce(topic, ["x" * 1000] * 100, "--compression", "none")

    def status():
        return broker.command("tier", "status", code=None)[0]

    check_equal(sorted(status()["without_backup"]), ["plain", "scratch"], "the topics without a backup")
    *others, backups = broker.command("cluster", "upgrade")[0]["notes"]
    check(re.search(r"upload about (9\d|10\d)(\.\d+)? (kB|KiB) of 1 topic", backups), f"the first upload: {backups}")
    process.wait_until(
        lambda: any(one["topic"] == "plain" and one["remote_bytes"] > 100_000 for one in status()["topics"]),
        30,
        "the first backup",
        step_s=0.1,
    )
    check_equal(status()["without_backup"], ["scratch"], "the topics without a backup after the upgrade")
    return others


def check_restored(release):
    folder = released.unpack(FIXTURE, release)
    expected = json.loads((folder / "expected.json").read_text())
    borrowers, foreign = (TOPICS[1:], ["imported"]) if release == released.EIGHTH else ([], [])
    with store_node(folder) as broker:
        released.check_level(broker, release)
        broker.await_settled()
        check_records(broker, expected, "before finalizing")
        await_borrowers(broker, borrowers)
        check_equal(len(upgrade_with_first_backups(broker)), len(borrowers), "the notes on restored topics")
        check_records(broker, expected, "after finalizing")
        await_borrowers(broker, foreign)
        if foreign:
            check_contains(broker.run("status").text, "troupe tier copy --topic imported")
        for topic in TOPICS:
            append(broker, topic, "after the upgrade")
            before, expected[topic] = expected[topic], records(broker, topic)
            check_equal([one for one in expected[topic] if "upgrade" not in one[-1]], before, f"{topic} after a write")
            check_equal(len(expected[topic]), len(before) + 10 * PARTITIONS, f"the number of records of {topic}")
        for source in ("orders", "orders-copy"):
            broker.run("topic", "delete", source, "--yes")
            del expected[source]
        check_equal(broker.stop(), 0, "exit code")
        broker.start().await_settled()  # which empties the cache of downloads
        check_records(broker, expected, "after their sources were deleted")
        await_borrowers(broker, foreign)
        if foreign:
            broker.run("tier", "copy", "--yes")
            await_borrowers(broker, [])
        needed = {broker.command("topic", "describe", topic)[0]["id"] for topic in [*expected, "plain"]}
        check_equal(broker.stop(), 0, "exit code")
        for path in list((folder / "store").glob("*/*/*/*.data")):
            if path.parents[1].name not in needed:
                path.unlink()
        broker.start().await_settled()
        check_records(broker, expected, "without the objects of any source")
        troupe("tier", "verify", "--from", released.store_url(broker), "--full")
        check_equal(broker.stop(), 0, "exit code")
        released.verify_files(broker)
