"""The object store under a cluster that goes back in time, has a clone, or deletes a topic by mistake."""

import json
import shutil

import linked
import process
import report
import transaction_wire
import wire
from backups import COMPACTED, TIERED, StoreCluster, copy_of, new_store
from commands import troupe
from report import check, check_contains, check_equal

cases = report.Cases("copies of a cluster")
EVICTED = TIERED | {"local.retention.ms": "1"}


def values(brokers, topic):
    return [int(record[4]) for record in brokers.records(topic)]


def await_status(brokers, code, text, *command):
    def has_it():
        done = brokers.run(*(command or ("status", "--admin", "none")), code=None)
        return done.returncode == code and text in done.text

    process.wait_until(has_it, 60, f"exit code {code} with {text!r}", step_s=0.2)


def upkeep(brokers, action, *arguments, code=0):
    return brokers.run("tier", action, "--from", brokers.url, *arguments, code=code).text


def write(brokers, numbers, *topics):
    for topic in topics:
        brokers.produce_numbers(topic, numbers, keys=1000)
    brokers.await_backup(*topics)


def copy_disk(brokers, store=None):
    """A cluster that is not started, with a copy of this one's disk."""
    twin = StoreCluster(store or brokers.store)
    brokers.stop()
    shutil.rmtree(twin.members[0].data, ignore_errors=True)
    process.run(["cp", "-a", str(brokers.members[0].data), str(twin.members[0].data)], 60)
    brokers.start()
    return twin


def lose_future(store):
    """A copy with offsets 0 to 9, of a cluster that went on to 19 and created another topic."""
    with StoreCluster(store) as brokers:
        write(brokers, range(10), brokers.add_topic("events", EVICTED), brokers.add_topic("prices", COMPACTED))
        process.wait_until(lambda: brokers.tiers("events")[0]["local_start"] == 10, 30, "the eviction", step_s=0.1)
        older = copy_disk(brokers)
        write(brokers, range(10, 20), "events", "prices", brokers.add_topic("later", TIERED))
        for path in sorted(brokers.folder_of("events").glob("*.list"))[:-1]:
            path.unlink()  # as the cluster does after a while
        return older, brokers.json("tier", "status")["writer"]


@cases.case
def an_older_copy_gets_the_newer_records_and_topics():
    older, _ = lose_future(new_store())
    with older:
        write(older, [20], "events", "prices")
        for topic in ("events", "prices"):
            check_equal(values(older, topic), list(range(21)), f"the records of {topic}")
        check_contains(upkeep(older, "clean", "--dry-run"), "later")
        older.restore("--topic", "later")
        check_equal(values(older, "later"), list(range(10, 20)), "the topic that the copy did not know")
        upkeep(older, "clean", "--yes")
        check_equal(len(values(older, "later")), 10, "its records after a clean-up")
        troupe("tier", "verify", "--from", older.url, "--full")


@cases.case
def verify_names_what_an_older_copy_does_not_serve():
    with StoreCluster(new_store()) as brokers:
        write(brokers, range(10), brokers.add_topic("grown", TIERED))
        brokers.produce_numbers(brokers.add_topic("plain"), range(10))
        older = copy_disk(brokers)
        brokers.run("topic", "alter", "grown", "-p", 2)
        brokers.run("topic", "alter", "plain", "-o", "remote.storage.enable=true")
        brokers.produce_numbers("grown", range(5), "-p", 1)
        write(brokers, range(10, 20), "plain")
        brokers.await_backup("grown")
    with older:
        older.await_backup("grown")
        verified = troupe("tier", "verify", "--from", older.url).out
        check_contains(verified, "grown/1 has records up to offset 4 that the cluster has forgotten")
        check_contains(verified, "`troupe restore --topic plain --as NAME` reads them")
        older.restore("--topic", "plain", "--as", "whole")
        check_equal(values(older, "whole"), list(range(20)), "the records that were uploaded after the copy")


@cases.case
def two_histories_are_both_kept():
    store = new_store()
    older, writer = lose_future(store)
    store.rename(store.with_name("away"))
    with older:
        older.produce_numbers("events", range(100, 105))
        store.with_name("away").rename(store)
        await_status(older, 1, "troupe tier repair")
        await_status(older, 1, "run `troupe tier repair` first", "tier", "clean", "--from", older.url, "--yes")
        check_contains(upkeep(older, "repair", code=1), "add --yes")
        check_contains(upkeep(older, "repair", "--yes"), "No record is lost")
        check_equal(values(older, "events"), [*range(10), *range(100, 105)], "the records of this history")
        await_status(older, 1, f"--writer {writer}")
        check_contains(
            troupe("tier", "verify", "--from", older.url).out, f"another history up to offset 19, by writer {writer}"
        )
        older.restore("--topic", "events", "--as", "lost", "--writer", writer)
        check_contains(upkeep(older, "clean", "--yes"), "Removed")
        await_status(older, 0, "good")
        check_equal(values(older, "lost"), list(range(20)), "the records of the other history")
        check_equal(values(older, "prices"), list(range(20)), "the topic that nothing was appended to")


@cases.background
def a_clone_removes_nothing_and_both_say_so():
    store = new_store()
    with StoreCluster(store) as production:
        write(production, range(10), production.add_topic("events", EVICTED), production.add_topic("idle", TIERED))
        clone = copy_disk(production)
        write(production, range(10, 20), "events")
        clone.expected_problem = "is using the same object store"
        with clone:
            write(clone, [99], "events", "idle")
            clone.run("topic", "delete-records", "events", "--before", 15)
            for one in (production, clone):
                await_status(one, 1, "is using the same object store")
            check_equal(clone.tiers("idle")[0]["tiered_end"], 11, "the clone's uploads")
            check_contains(upkeep(production, "clean", "--yes", code=1), "is using the same object store")
            clone.run("topic", "delete", "events")
        await_status(production, 0, "troupe tier clean")
        production.stop()
        check_equal(values(production.start(), "idle"), list(range(10)), "the records after a restart")
        check_contains(
            troupe("restore", "--from", production.url, "--dry-run", "--timeout", "100ms", code=2).text, "--writer"
        )
        production.restore("--topic", "events", "--as", "copy")
        check_equal(values(production, "copy"), list(range(20)), "the records that a restore gets")
        upkeep(production, "clean", "--yes")
        await_status(production, 0, "ok", "tier", "status")
        check_equal(values(production, "events"), list(range(20)), "production's records")

        production.stop()
        own_store = copy_of(store)
        with copy_disk(production.start(), own_store) as staging:
            write(staging, [77], "events")
            check_equal(values(staging, "events"), [*range(20), 77], "the records of a clone with its own store")


@cases.case
def a_deleted_topic_comes_back():
    with StoreCluster(new_store(), remote_deletion_delay_ms='"1h"') as brokers:
        write(brokers, range(10), brokers.add_topic("events", EVICTED), brokers.add_topic("prices", COMPACTED))
        brokers.add_topic("plain")
        check_contains(brokers.run("restore", "--from", brokers.url, "--topic", "events", "--yes", code=2).text, "--as")
        brokers.await_backup()
        folder = brokers.folder_of("events").parent
        brokers.run("topic", "delete", "events", "prices", "plain")
        process.wait_until(lambda: any(folder.glob("*.deleted")), 30, "the time of the deletion", step_s=0.1)
        brokers.stop()
        brokers.start().add_topic("prices")  # as a producer would
        for _ in range(4):
            brokers.await_backup()
        for _ in range(2):
            brokers.restore("--topic", "events")
        check_contains(json.dumps(brokers.restore("--topic", "prices", code=1)), "already exists")
        check_contains(json.dumps(brokers.restore("--topic", "prices", "--as", "copy", "--dry-run")), "add --deleted")
        brokers.restore("--topic", "prices", "--deleted", "--as", "old-prices")
        for topic in ("events", "old-prices"):
            check_equal(values(brokers, topic), list(range(10)), f"the records of {topic}")
        check_contains(
            brokers.run("restore", "--from", brokers.url, "--topic", "plain", "--yes", code=1).text,
            "nothing of a deleted topic 'plain'",
        )


@cases.case
def restore_says_which_topic_is_meant_when_the_store_has_two_clusters():
    with StoreCluster(new_store()) as first:
        write(first, range(10), first.add_topic("events", EVICTED))
        first.await_backup()
    with StoreCluster(first.store, remote_deletion_delay_ms='"1h"') as second:
        second.restore()
        write(second, range(10), second.add_topic("later", EVICTED))
        second.await_backup()
        second.run("topic", "delete", "later")
        restore = ("restore", "--from", second.url, "--yes", "--topic")
        check_contains(second.refused(*restore, "later"), "add --deleted")
        check_contains(second.refused(*restore, "events", "--deleted", code=2), "already been restored")
        (owned,) = second.command("tier", "own", "--from", second.url, "--force", "--dry-run")
        check_equal((list(owned["folders"]), owned["changed"]), (["events"], 0), "the plan of tier own")


@cases.case
def a_lost_object_is_named_and_skipped():
    with StoreCluster(new_store()) as brokers:
        brokers.add_topic("events", EVICTED)
        for first in (0, 10, 20):
            write(brokers, range(first, first + 10), "events")
        process.wait_until(lambda: brokers.tiers("events")[0]["local_start"] == 30, 30, "the eviction", step_s=0.1)
        check_contains(upkeep(brokers, "repair"), "No tiered partition lacks")
        sorted(brokers.folder_of("events").glob("*.data"))[1].unlink()
        check_contains(upkeep(brokers, "repair", "--dry-run"), "Offsets 10 to 19 are LOST")
        (plan,) = brokers.command("tier", "repair", "--from", brokers.url, "--dry-run")
        check_equal(plan["partitions"][0]["lost"], [{"from": 10, "until": 20}], "the lost offsets")
        check_contains(upkeep(brokers, "repair", "--topic", "typo", code=1), "no topic 'typo'")
        upkeep(brokers, "repair", "--topic", "events", "--yes")
        write(brokers, [30], "events")
        check_equal(values(brokers, "events"), [*range(10), *range(20, 31)], "the other records")
        troupe("tier", "verify", "--from", brokers.url, "--full")


def interleave(brokers, topic):
    """Commits a transaction whose marker lies behind one that stays open, and returns the latter's producer."""
    second = transaction_wire.Producer(brokers, topic)
    second.name = wire.string("other")
    check_equal(second.init(), 0, "InitProducerId")
    first = transaction_wire.Producer(brokers, topic).run(None)
    second.run(None)
    check_equal(first.end(True), 0, "the commit")
    return second


def await_first_record(brokers, topic):
    folder = brokers.folder_of(topic)
    process.wait_until(
        lambda: any(b".list" in path.read_bytes() for path in folder.glob("heads/*.head")), 30, "the upload", step_s=0.1
    )


@cases.case
def a_restored_topic_has_the_marker_of_its_last_transaction():
    store = new_store()
    with StoreCluster(store) as lost:
        interleave(lost, lost.add_topic("events", TIERED))
        await_first_record(lost, "events")
        lost.await_backup()
    with StoreCluster(store) as restored, StoreCluster(None) as standby:
        restored.restore()
        linked.Link(standby, "dr").create(restored, "events").catch_up()("promote")
        check_equal(linked.values(standby, "events"), ["v"], "the committed record")


@cases.case
def a_mirror_that_loads_its_backup_leaves_the_markers_to_its_source():
    for is_source_lost in (False, True):
        with StoreCluster(None) as source, StoreCluster(new_store()) as standby:
            link = (
                linked.Link(standby, "dr")
                .create(source, source.add_topic("table", COMPACTED), "--no-groups")
                .catch_up()
            )
            older = copy_disk(standby)
            second = interleave(source, "table")
            await_first_record(standby, "table")
            standby.stop()
            if is_source_lost:
                source.stop()
            else:
                check_equal(second.end(True), 0, "the second commit")
            with older:
                link.target = older
                link("failover", "--yes") if is_source_lost else link.catch_up()
                offsets = [record["offset"] for record in linked.records(older, "table")]
                check(offsets == ([0] if is_source_lost else [0, 1]), f"the committed offsets are {offsets}")


if __name__ == "__main__":
    report.main(cases)
