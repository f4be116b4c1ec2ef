"""`troupe tier status` and `troupe tier verify`, and what other commands show of tiered topics."""

import shutil
import threading

import console_api
import process
import report
from backups import COMPACTED, TIERED, WITHOUT_BACKUP, StoreCluster, copy_of, date_snapshots, flip_byte, new_store
from commands import troupe
from report import check, check_contains, check_equal

cases = report.Cases("tier commands")


def verify(store, *arguments, code=0):
    return troupe("tier", "verify", "--from", f"file://{store}", "--json", *arguments, code=code).json


@cases.case
def status_fails_when_the_option_of_a_used_store_is_gone():
    with StoreCluster(new_store()) as brokers:
        brokers.produce_numbers(brokers.add_topic("events", TIERED), range(10))
        brokers.await_backup("events")
        check_equal(brokers.stop(), 0, "exit status")
        del brokers.settings["object_store"]
        brokers.write()
        brokers.start()
        check_contains(brokers.run("status", "--admin", "none", code=1).text, "because topics have records there")


@cases.case
def status_shows_offsets_and_problems():
    with StoreCluster(None) as plain:
        check_contains(plain.run("tier", "status", code=1).text, "has no object store")
    brokers = StoreCluster(new_store(), 3)
    console = console_api.Console(brokers.fresh_port())
    brokers.members[0].admin = f"127.0.0.1:{console.port}"
    brokers.write()
    with brokers:
        brokers.add_topic("plain", WITHOUT_BACKUP)
        brokers.produce_numbers(brokers.add_topic("prices", COMPACTED), range(10))
        brokers.add_topic("events", TIERED | {"segment.bytes": "1048576", "local.retention.ms": "1"}, 3)
        brokers.run("produce", "events", "-p", 0, lines=["x" * 1000] * 3000)
        brokers.await_backup("events", "prices")
        process.wait_until(
            lambda: brokers.tiers("events")[0]["local_start"] > 0, 30, "the removal of local segments", step_s=0.1
        )
        status = brokers.json("tier", "status")
        check_equal(
            [(one["topic"], one["kind"], one["state"]) for one in status["topics"]],
            [("events", "tiered", "ok"), ("prices", "backup", "ok")],
            "topics",
        )
        check_equal(status["object_store"], brokers.url, "the store")
        check_equal(
            [
                (one["start"], one["tiered_end"], one["log_end"], one["pending_bytes"])
                for one in brokers.tiers("events")
            ],
            [(0, 3000, 3000, 0), (0, 0, 0, 0), (0, 0, 0, 0)],
            "the partitions",
        )
        check_equal(brokers.tiers("plain")[0]["kind"], "none", "a topic that does not use the store")
        check_contains(brokers.run("tier", "status", "events").out, "LOCAL START")
        check_contains(brokers.run("tier", "status", "nothing", code=1).text, "no topic 'nothing'")
        check_contains(brokers.run("topic", "describe", "events").out, "tiered to 3000")
        found = console("records/search", topic="events", limit=2)
        check_equal(
            ([one["offset"] for one in found["records"]], found["errors"]),
            ([0, 1], []),
            "the console's search in the store",
        )
        check_equal(len(brokers.records("events")), 3000, "the records up to the end")
        brokers.run("group", "reset-offsets", "readers", "--topic", "events", "--to", "beginning")
        check_contains(brokers.run("group", "describe", "readers", "--json").out, '"lag":3000')

        folder = brokers.folder_of("events", 1)
        shutil.rmtree(folder)
        folder.write_text("not a folder")
        brokers.run("produce", "events", "-p", 1, lines=["stuck"])
        process.wait_until(
            lambda: brokers.run("tier", "status", code=None).returncode == 1, 30, "the problem", step_s=0.1
        )
        stuck = brokers.json("tier", "status", "events", code=1)["topics"][0]["partitions"][1]
        check(
            stuck["state"] == "failing" and stuck["pending_bytes"] > 0 and stuck["lag_ms"] > 0,
            f"the partition: {stuck}",
        )
        check_contains(brokers.run("status", "--admin", "none", code=1).text, "events/1 cannot use the object store")


def check_missing_folders(store, only_partition, one_of_two):
    own, aside = store / one_of_two.parts[0], store.parent / "aside"
    (store / one_of_two).rename(aside)
    date_snapshots(own, 60)
    (found,) = verify(store, code=1)["damage"]
    check_equal((found["topic"], found["partition"]), ("prices", 0), "the partition without a folder")
    check_contains(found["message"], "too new")

    date_snapshots(own, 0)
    late_leader = threading.Timer(0.2, aside.rename, [store / one_of_two])
    late_leader.start()
    verify(store)
    late_leader.join()

    date_snapshots(own, 60)
    shutil.rmtree(store / only_partition.parent)
    check_equal(
        verify(store)["absent_topics"], [{"cluster": own.name, "topic": "events"}], "the topic without a folder"
    )
    check_contains(troupe("tier", "verify", "--from", f"file://{store}").out, "Topic 'events' of cluster")


@cases.case
def verify_names_what_is_damaged():
    store = new_store()
    with StoreCluster(store) as brokers:
        brokers.produce_numbers(brokers.add_topic("prices", COMPACTED, 2), range(10))
        brokers.add_topic("events", TIERED)
        for first in (0, 10, 20):
            brokers.produce_numbers("events", range(first, first + 10))
            brokers.await_backup("events", "prices")
        folder, prices = (brokers.folder_of(name).relative_to(store) for name in ("events", "prices"))
    check_contains(troupe("tier", "verify", "--config", brokers.file, "--full").out, "No damage found")
    check_equal(verify(store / folder.parts[0], "--topic", "events")["clusters"][0]["data_objects"], 3, "the objects")
    check_contains(
        troupe("tier", "verify", "--from", brokers.url, "--topic", "nothing", code=1).text, "has a topic 'nothing'"
    )
    check_contains(troupe("tier", "verify", "--from", f"{brokers.url}-typo", code=1).text, "no snapshot")

    def truncate(path):
        path.write_bytes(path.read_bytes()[:-1])

    for pattern, index, spoil, offsets, flags in (
        ("*.data", 1, lambda path: path.unlink(), (10, 20), []),
        ("*.data", 0, truncate, (0, 10), []),
        ("*.data", 2, lambda path: flip_byte(path, -6), (20, 30), []),
        ("*.data", 1, lambda path: flip_byte(path, 70), (10, 20), ["--full"]),
        ("*.list", -1, lambda path: flip_byte(path, 20), (0, 30), []),
        ("*.list", -1, lambda path: path.unlink(), (0, 30), []),
        ("heads/*", -1, truncate, (-1, -1), []),
        ("heads", 0, shutil.rmtree, (-1, -1), []),
    ):
        damaged = copy_of(store)
        path = sorted((damaged / folder).glob(pattern))[index]
        spoil(path)
        (found,) = verify(damaged, *flags, code=1)["damage"]
        check_equal(
            (found["topic"], found["first_offset"], found["end_offset"]),
            ("events", *offsets),
            f"the damage of {path.name}",
        )
        check_contains(found["message"], path.name.rstrip("s"))
        if found["missing"] and path.suffix:
            check_equal(found["message"], f"object {folder / path.name} is missing", "the message")
        verify(damaged, "--topic", "prices", "--full")
        if flags:
            verify(damaged)
            check_contains(
                troupe("tier", "verify", "--from", f"file://{damaged}", *flags, code=1).text,
                "events/0, offsets 10 to 19",
            )

    check_missing_folders(copy_of(store), folder, prices)
    orphan, stranger = store / folder / f"{99:020}-0-1.data", store / folder.parts[0] / ("A" * 21 + "Q") / "0"
    orphan.write_text("orphan")
    shutil.copytree(store / folder, stranger)
    before, found = sorted(store.rglob("*")), verify(store)
    check({"key": str(orphan.relative_to(store)), "bytes": 6} in found["unreferenced"], f"the orphan in {found}")
    check_equal(
        (found["unknown_folders"], sorted(store.rglob("*"))),
        ([f"{stranger.parent.relative_to(store)}/"], before),
        "the unknown folder",
    )
    flip_byte(max(store.glob("*/cluster/*.snapshot")), -1)
    problem = verify(store, code=1)["problems"][0]
    check("is unreadable: " in problem and not problem.endswith("unreadable: metadata"), f"no cause in: {problem}")


@cases.case
def verify_and_restore_follow_pages():
    store = new_store()
    with StoreCluster(store, remote_object_bytes=65536) as source:
        source.run("produce", source.add_topic("long", TIERED), "--batch-size", "16KiB", lines=["x" * 8000] * 5500)
        source.await_backup("long")
        folder = source.folder_of("long")
    check(verify(store, "--full")["clusters"][0]["data_objects"] > 512, "too few objects for a page")
    with StoreCluster(store) as target:
        target.restore()
        check_equal(
            target.run("consume", "long", "-o", "beginning", "-e", "-f", r"%o\n").out.split(),
            list(map(str, range(5500))),
            "the offsets",
        )
    page = min(folder.glob("*.page"))
    page.unlink()
    check_equal(
        [one["key"] for one in verify(store, code=1)["damage"]],
        [str(page.relative_to(store))],
        "the damage, which is in the source alone",
    )


@cases.case
def verify_tolerates_a_live_cluster():
    with StoreCluster(new_store()) as brokers:
        brokers.add_topic("events", TIERED, 2)
        brokers.await_backup("events")
        done, seen, folder = threading.Event(), set(), brokers.folder_of("events")

        def churn():
            while not done.is_set():
                brokers.produce_numbers("events", range(20))
                brokers.await_heads(
                    "events", folder.parent
                )  # records that are deleted before their upload get no manifest
                brokers.run("topic", "delete-records", "events", "--before", "end")

        writer = threading.Thread(target=churn)
        writer.start()

        def has_removed_some():
            verify(brokers.store, "--full")
            present = set(folder.glob("*.list"))
            seen.update(present)
            return len(seen - present) >= 5

        try:
            process.wait_until(has_removed_some, 30, "removals", step_s=0.05)
        finally:
            done.set()
            writer.join()


if __name__ == "__main__":
    report.main(cases)
