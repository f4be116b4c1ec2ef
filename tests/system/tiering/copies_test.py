"""The object store under a cluster that goes back in time, has a clone, or deletes a topic by mistake."""

import json
import shutil
import signal
import time

import linked
import process
import report
import transaction_wire
import wire
from backups import COMPACTED, DATA_BYTE, TIERED, WITHOUT_BACKUP, StoreCluster, copy_of, flip_byte, new_store
from commands import BINARY, troupe
from report import check, check_contains, check_equal

TURN_ON = ("-o", "remote.storage.enable=true", "-o", "remote.log.copy.disable=false")
cases = report.Cases("copies of a cluster")
EVICTED = TIERED | {"local.retention.ms": "1"}
NOT_ENOUGH_REPLICAS = 19


def values(brokers, topic):
    return [int(record[4]) for record in brokers.records(topic)]


def await_status(brokers, code, text, *command):
    def has_it():
        done = brokers.run(*(command or ("status", "--admin", "none")), code=None)
        return done.returncode == code and text in done.text

    process.wait_until(has_it, 60, f"exit code {code} with {text!r}", step_s=0.2)


def upkeep(brokers, action, *arguments, code=0):
    return brokers.run("tier", action, "--from", brokers.url, *arguments, code=code).text


def attach(brokers, keep, *arguments, code=0):
    if keep == "disks":
        brokers.expected_problem = "keeps another history"
    return upkeep(brokers, "attach", "--keep", keep, "--yes", *arguments, code=code)


def unread(brokers, group, topic):
    return [int(value) for value in brokers.values(topic, "-g", group)]


def write(brokers, numbers, *topics):
    for topic in topics:
        brokers.produce_numbers(topic, numbers, keys=1000)
    brokers.await_backup(*topics)


def copy_disk_of_stopped(brokers, **settings):
    """A cluster that is not started, with a copy of this one's disk."""
    twin = StoreCluster(brokers.store, **settings)
    shutil.rmtree(twin.members[0].data, ignore_errors=True)
    process.run(["cp", "-a", str(brokers.members[0].data), str(twin.members[0].data)], 60)
    return twin


def copy_disk(brokers, **settings):
    """Likewise for a running cluster, which it restarts."""
    brokers.stop()
    twin = copy_disk_of_stopped(brokers, **settings)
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
        await_status(older, 1, "troupe tier attach")
        with older.connect_leader("events") as connection:
            check_equal(connection.produce("events", 0, wire.batch([b"0"]))[0], NOT_ENOUGH_REPLICAS, "a write")
        check_contains(upkeep(older, "attach", code=2), "0 to 9", "0 to 19", "'later' is only in the store", "--keep")
        check_contains(upkeep(older, "attach", "--keep", "store", code=1), "add --yes")
        attach(older, "store", "--dry-run")
        check_contains(upkeep(older, "clean", "--yes", code=1), "troupe tier attach")
        attach(older, "Store")
        check_contains(attach(older, "disks"), "nothing to choose")
        write(older, [20], "events", "prices")
        for topic in ("events", "prices"):
            check_equal(values(older, topic), list(range(21)), f"the records of {topic}")
        check_contains(upkeep(older, "clean", "--dry-run"), "later")
        check_equal(values(older, "later"), list(range(10, 20)), "the topic that the copy did not know")
        upkeep(older, "clean", "--yes")
        check_equal(len(values(older, "later")), 10, "its records after a clean-up")
        troupe("tier", "verify", "--from", older.url, "--full")


def lose_deletions(configs):
    """A copy with offsets 0 to 9, of a cluster that deleted 0 to 3 of each topic, and wrote up to 19 to "grown"."""
    with StoreCluster(new_store()) as brokers:
        topics = [brokers.add_topic(name, configs) for name in ("events", "kept", "grown")]
        write(brokers, range(10), *topics)
        older, running = StoreCluster(brokers.store), brokers.members[0]
        shutil.rmtree(older.members[0].data, ignore_errors=True)
        process.pause(running.process.pid)  # after a restart, the deletion would get a sequence
        process.run(["cp", "-a", str(running.data), str(older.members[0].data)], 60)
        running.process.send_signal(signal.SIGCONT)
        for topic in topics:
            brokers.run("topic", "delete-records", topic, "--before", 4)
        process.wait_until(lambda: all(brokers.tiers(topic)[0]["start"] == 4 for topic in topics), 30, "the starts")
        brokers.await_backup(*topics)
        write(brokers, range(10, 20), "grown")
    return older


@cases.case
def a_deletion_that_removed_no_object_follows_the_choice():
    for configs in (TIERED, {"cleanup.policy": "compact,delete"}):
        with lose_deletions(configs) as older:
            await_status(older, 1, "troupe tier attach")
            check_equal(upkeep(older, "attach", "--dry-run").count("the store has DELETED 0 to 3"), 3, "the notes")
            attach(older, "disks", "--topic", "kept")
            attach(older, "store")
            expected = {"events": [*range(4, 10)], "kept": [*range(10)], "grown": [*range(4, 20)]}
            check_equal({topic: values(older, topic) for topic in expected}, expected, f"the records with {configs}")
            older.await_backup(*expected)
            older.restore("--topic", "kept", "--as", "copy")
            check_equal(values(older, "copy"), expected["kept"], "the records that a restore gets")


@cases.case
def attach_names_a_deletion_that_the_cleanup_policy_refuses():
    with lose_deletions({"cleanup.policy": "compact,delete"}) as older:
        await_status(older, 1, "troupe tier attach")
        older.run("topic", "alter", "grown", "-o", "cleanup.policy=compact", "--yes")
        check_contains(attach(older, "store"), "grown/0 keeps the records below offset 4", "is attached")


@cases.case
def status_names_a_topic_that_an_unfinished_restore_of_another_history_holds():
    with StoreCluster(new_store()) as brokers:
        write(brokers, range(10), brokers.add_topic("events", TIERED))
        older = copy_disk(brokers)
        (data,) = brokers.folder_of("events").glob("*.data")
        content = data.read_bytes()
        data.write_bytes(content[:-1])  # so that the copy cannot finish
        brokers.restore("--topic", "events", "--as", "copy", code=1)
        process.wait_until(lambda: any(brokers.folder_of("copy").glob("heads/*.head")), 30, "its head", step_s=0.1)
        brokers.await_backup()
    data.write_bytes(content)
    with older:
        await_status(older, 1, "troupe tier attach")
        attach(older, "disks")
        await_status(older, 1, "no object of topic 'events' is removed", "tier", "status")
        await_status(older, 0, "run `troupe tier clean`")
        older.await_backup()
        upkeep(older, "clean", "--yes")
        await_status(older, 0, "ok", "tier", "status")


@cases.case
def attach_names_a_history_whose_records_were_all_deleted():
    with StoreCluster(new_store()) as brokers:
        brokers.add_topic("emptied", WITHOUT_BACKUP)
        older = copy_disk(brokers)
        brokers.run("topic", "alter", "emptied", *TURN_ON)
        write(brokers, range(10), "emptied")
        brokers.run("topic", "delete-records", "emptied", "--before", "end")
        verify = ("tier", "verify", "--from", brokers.url, "--topic", "emptied", "--json")
        process.wait_until(lambda: troupe(*verify).json["clusters"][0]["data_objects"] == 0, 30, "the new head")
    with older:
        check_contains(upkeep(older, "attach", "--dry-run"), "emptied/0")
        attach(older, "disks")


@cases.case
def verify_names_what_an_older_copy_does_not_serve():
    with StoreCluster(new_store()) as brokers:
        write(brokers, range(10), brokers.add_topic("grown", TIERED))
        brokers.produce_numbers(brokers.add_topic("plain", WITHOUT_BACKUP), range(10))
        older = copy_disk(brokers)
        brokers.run("topic", "alter", "grown", "-p", 2)
        brokers.run("topic", "alter", "plain", *TURN_ON)
        brokers.produce_numbers("grown", range(5), "-p", 1)
        write(brokers, range(10, 20), "plain")
        brokers.run("topic", "alter", "plain", "-p", 2)
        brokers.produce_numbers("plain", [20], "-p", 1)
        brokers.await_backup("plain")
        brokers.await_backup("grown")
    with older:
        (plan,) = older.command("tier", "attach", "--from", older.url, "--keep", "store", "--dry-run")
        kept = {one["topic"]: one["keeps"] for one in plan["partitions"] if one["partition"] == 1}
        check_equal(kept, {"grown": "store", "plain": "disks"}, "what the new partitions would get")
        check_contains(attach(older, "disks"), "grown/1", "plain/0")
        older.await_backup("grown")
        verified = troupe("tier", "verify", "--from", older.url).out
        check_contains(verified, "grown/1 has records up to offset 4 that the cluster has forgotten")
        check_contains(verified, "`troupe restore --topic plain --as NAME` reads them")
        older.restore("--topic", "plain", "--as", "whole")
        check_equal(values(older, "whole"), list(range(21)), "the records that were uploaded after the copy")


@cases.case
def two_histories_are_both_kept():
    store = new_store()
    older, writer = lose_future(store)
    store.rename(store.with_name("away"))
    with older:
        older.produce_numbers("events", range(100, 105))
        store.with_name("away").rename(store)
        await_status(older, 1, "detached")
        check_contains(upkeep(older, "repair", "--yes", code=1), "troupe tier attach")
        check_contains(attach(older, "store", code=1), "--keep disks --topic events", f"--writer {writer}")
        attach(older, "disks", "--topic", "events")
        attach(older, "store")
        older.await_backup("events")
        check_equal(values(older, "events"), [*range(10), *range(100, 105)], "the records of this history")
        await_status(older, 0, "keeps another history")
        check_contains(
            troupe("tier", "verify", "--from", older.url).out, f"another history up to offset 19, by writer {writer}"
        )
        older.restore("--topic", "events", "--as", "lost", "--writer", writer)
        check_contains(upkeep(older, "clean", "--yes"), "Removed")
        await_status(older, 0, "good")
        check_equal(values(older, "lost"), list(range(20)), "the records of the other history")
        check_equal(values(older, "prices"), list(range(20)), "the topic that nothing was appended to")


@cases.case
def a_rollback_undoes_deletions_and_tombstones():
    with StoreCluster(new_store()) as brokers:
        topics = [brokers.add_topic(*one) for one in (("events", TIERED), ("prices", COMPACTED), ("gone", TIERED))]
        write(brokers, range(10), *topics)
        older = copy_disk(brokers)
        folders = [brokers.folder_of(topic) for topic in ("events", "gone")]
        brokers.run("topic", "delete-records", "events", "--before", 10)
        brokers.run("topic", "delete", "gone")
        brokers.kcat("-P", "-t", "prices", "-K:", "-Z", lines=[f"k{key}:" for key in range(10)])
        brokers.await_backup("events", "prices")
    for path in [path for folder in folders for path in folder.glob("*.data")]:
        path.unlink()  # as the cluster does after a while
    troupe("recover", older.file, "--name", "n1", "--yes")
    with older:
        await_status(older, 1, "troupe tier attach")
        check_contains(upkeep(older, "attach", "--dry-run"), "the store has DELETED 0 to 9")
        attach(older, "disks")
        write(older, [10], *topics)
        check_equal([values(older, topic) for topic in topics], [list(range(11))] * 3, "the records")
    with StoreCluster(older.store) as restored:
        restored.restore()
        check_equal([values(restored, topic) for topic in topics], [list(range(11))] * 3, "the restored records")


@cases.case
def a_recovery_takes_only_additions_unless_it_is_told_more():
    for flags, count in (((), 10), (("--keep", "store"), 20)):
        older, _ = lose_future(new_store())
        troupe("recover", older.file, "--name", "n1", "--yes", *flags)
        with older:
            log, done = older.members[0].log_text, "is attached" if flags else "Done."
            process.wait_until(lambda log=log, done=done: done in log(), 60, "the choice", step_s=0.1)
            await_status(older, 0 if flags else 1, "good" if flags else "troupe tier attach")
            check_equal([len(values(older, name)) for name in ("events", "prices")], [20, count], "the records")


@cases.case
def the_store_brings_configs_partitions_and_the_offsets_that_have_records():
    with StoreCluster(new_store()) as brokers:
        topics = [
            brokers.add_topic("events", TIERED),
            brokers.add_topic("plain", WITHOUT_BACKUP),
            brokers.add_topic("kept", TIERED),
        ]
        for first in (0, 10):
            older = copy_disk(brokers) if first else None
            topics += [brokers.add_topic("later", TIERED)] if first else []
            for topic in topics:
                brokers.produce_numbers(topic, range(first, first + 10))
                brokers.commit("billing", topic, len(values(brokers, topic)) - 1)
            brokers.await_backup("events", "__consumer_offsets", *topics[2:])
        brokers.run("topic", "alter", "events", "-p", 2, "-o", "max.message.bytes=5000")
        brokers.produce_numbers("events", [77], "-p", 1)
        brokers.await_backup("events")
    with older:
        attach(older, "disks", "--topic", "kept")
        for topic in ("plain", "kept"):
            older.produce_numbers(topic, range(100, 115))
        attach(older, "store")
        check_equal(older.configs("events")["max.message.bytes"], "5000", "the newer config")
        got = [sorted(unread(older, "billing", topic)) for topic in topics]
        check_equal(got, [[19, 77], [9, *range(100, 115)], [*range(100, 115)], [19]], "what the group reads next")


@cases.case
def an_attachment_that_fails_half_way_continues_and_no_group_skips_records():
    with StoreCluster(new_store()) as brokers:
        brokers.add_topic("plain", WITHOUT_BACKUP)
        for first in (0, 10):
            older = copy_disk(brokers) if first else None
            brokers.produce_numbers("plain", range(first, first + 10))
            brokers.commit("billing", "plain", first + 9)
            brokers.await_backup("__consumer_offsets")
    with older:
        await_status(older, 1, "troupe tier attach")
        older.produce_numbers("plain", range(100, 115))
        argv = [BINARY, "tier", "attach", "--from", older.url, "--keep", "store", "--yes", "--server", older.address]
        command = process.launch(argv, older.store.with_name("attach.log"))
        process.wait_until(lambda: any(older.store.rglob("attaching/*.json")), 60, "the saved offsets", step_s=0.001)
        time.sleep(0.05)  # it commits the store's offsets, and pauses for twice as long
        command.kill()
        command.wait()
        attach(older, "store")
        check_equal(unread(older, "billing", "plain"), [9, *range(100, 115)], "what the group reads next")


@cases.case
def a_drill_on_another_machine_leaves_nothing_in_production():
    with StoreCluster(new_store()) as production:
        write(production, range(10), production.add_topic("events", EVICTED))
        production.commit("billing", "events", 8)
        production.await_backup("__consumer_offsets")
        production.stop()
        drill = StoreCluster(production.store)
        process.run(["cp", "-aT", str(production.members[0].data), str(drill.members[0].data)], 60)
        with drill:
            write(drill, [99], "events")
            drill.commit("billing", "events", 11)
            drill.await_backup("__consumer_offsets")
        await_status(production.start(), 1, "troupe tier attach")
        attach(production, "disks")
        check_equal(unread(production, "billing", "events"), [8, 9], "what the group reads next")
        production.stop()
        write(production.start(), [10], "events")
        await_status(production, 0, "good")


@cases.case
def an_attachment_outranks_a_clones_head_with_the_same_records():
    with StoreCluster(new_store()) as production:
        write(production, range(10), production.add_topic("events", TIERED))
        heads = production.folder_of("events") / "heads"
        production.stop()
        clone = StoreCluster(copy_of(production.store))
        process.run(["cp", "-aT", str(production.members[0].data), str(clone.members[0].data)], 60)
        await_status(production.start(), 0, "ok", "tier", "status")
        clones_heads = clone.store / heads.relative_to(production.store)
        for _ in range(4):  # each start takes a sequence, and replaces a missing head
            shutil.rmtree(clones_heads)
            with clone:
                process.wait_until(lambda: any(clones_heads.glob("*.head")), 60, "the clone's head")
        shutil.copytree(clones_heads, heads, dirs_exist_ok=True)
        attach(production, "disks")
        write(production, [10], "events")
        production.restore("--topic", "events", "--as", "copy")
        check_equal(values(production, "copy"), list(range(11)), "the records that a restore gets")
        await_status(production, 0, "good")


@cases.background
def an_older_clone_changes_nothing():
    store = new_store()
    with StoreCluster(store) as production:
        write(production, range(10), production.add_topic("events", EVICTED), production.add_topic("idle", TIERED))
        clone = copy_disk(production)
        write(production, range(10, 20), "events")
        with clone:
            await_status(clone, 1, "is using the same object store")
            clone.produce_numbers("idle", [99])
            clone.run("topic", "delete", "events")
            check_contains(upkeep(clone, "clean", "--yes", code=1), "is using the same object store")
            write(production, [20], "events")
        production.stop()
        check_equal(values(production.start(), "idle"), list(range(10)), "the records after a restart")
        production.restore("--topic", "events", "--as", "copy")
        check_equal(values(production, "copy"), list(range(21)), "the records that a restore gets")
        await_status(production, 0, "ok", "tier", "status")

        production.stop()
        staging = StoreCluster(copy_of(store))
        shutil.rmtree(staging.members[0].data, ignore_errors=True)
        process.run(["cp", "-a", str(production.members[0].data), str(staging.members[0].data)], 60)
        production.start()
        with staging:
            write(staging, [77], "events")
            check_equal(values(staging, "events"), [*range(21), 77], "the records of a clone with its own store")


@cases.case
def a_deleted_topic_comes_back():
    with StoreCluster(new_store(), remote_deletion_delay_ms='"1h"') as brokers:
        write(brokers, range(10), brokers.add_topic("events", EVICTED), brokers.add_topic("prices", COMPACTED))
        brokers.add_topic("plain", WITHOUT_BACKUP)
        check_contains(brokers.run("restore", "--from", brokers.url, "--topic", "events", "--yes", code=2).text, "--as")
        brokers.await_backup()
        folder = brokers.folder_of("events").parent
        brokers.run("topic", "delete", "events", "prices", "plain")
        process.wait_until(lambda: any(folder.glob("*.deleted")), 30, "the time of the deletion", step_s=0.1)
        brokers.stop()
        brokers.start().produce_numbers(brokers.add_topic("prices"), [7])  # as a producer would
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
def a_restore_keeps_the_retention_of_its_source_and_the_deletions_of_its_target():
    secured = {"authorizer_enable": "true", "super_users": '["User:ANONYMOUS"]', "remote_backup_users": "true"}
    with StoreCluster(new_store(), log_retention_ms=-1, **secured) as source:
        for user in ("gone", "stays"):
            source.run("user", "create", user, "--generate")
            source.run("acl", "add", "--user", user, "--topic", "events", "--operation", "read")
        write(source, range(10), source.add_topic("events", {"remote.storage.enable": "true"}))
    with StoreCluster(source.store, log_retention_ms=1, log_retention_bytes=1, **secured) as target:
        check_contains(json.dumps(target.restore()), "events (retention.ms=-1)", "events (retention.bytes=-1)")
        target.run("acl", "remove", "--user", "gone", "--topic", "events", "--operation", "read")
        target.run("user", "delete", "gone")
        check_contains(json.dumps(target.restore()), "user 'gone'", "an ACL of User:gone")
        for kind in ("user", "acl"):
            listed = target.run(kind, "list").out
            check("stays" in listed and "gone" not in listed, listed)
        check_equal(values(target, "events"), list(range(10)), "the restored records")


@cases.case
def dry_runs_need_alter_on_the_cluster():
    acls = {"authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true", "super_users": '["User:root"]'}
    deny = "acl add --user * --cluster --operation describe --operation describe-configs".split()
    denial = "needs Alter on the cluster"
    with StoreCluster(new_store(), **acls) as first:
        write(first, range(10), first.add_topic("events", EVICTED), first.add_topic("other", TIERED))
        older = copy_disk(first, **acls)
        write(first, range(10, 20), "events")
        first.await_backup()
    with older:
        await_status(older, 1, "detached")
        older.run(*deny)
        check_contains(upkeep(older, "attach", "--keep", "store", "--dry-run", "--check-permissions", code=1), denial)
    with StoreCluster(first.store, **acls) as second:
        second.restore("--topic", "events")
        write(second, range(10), second.add_topic("later", TIERED))
        min(second.folder_of("later").glob("*.data")).unlink()
        second.run(*deny)
        stray = second.store / second.cluster_id() / "writers/1-0-0-0"
        stray.parent.mkdir(exist_ok=True)
        stray.write_text("troupe\n")
        upkeep(second, "clean", "--yes")
        check(not stray.exists(), "tier clean works without Alter")
        check_contains(upkeep(second, "own", "--force", "--dry-run", "--check-permissions", code=1), denial)
        check_contains(upkeep(second, "repair", "--dry-run", "--check-permissions", code=1), denial)
        check_contains(
            second.run("restore", "--from", second.url, "--topic", "other", "--dry-run", code=1).text, denial
        )


@cases.case
def a_lost_object_is_named_and_skipped():
    with StoreCluster(new_store()) as brokers:
        brokers.add_topic("events", EVICTED)
        for first in (0, 10, 20):
            write(brokers, range(first, first + 10), "events")
        process.wait_until(lambda: brokers.tiers("events")[0]["local_start"] == 30, 30, "the eviction", step_s=0.1)
        check_contains(upkeep(brokers, "repair"), "Nothing in this cluster needs a repair")
        sorted(brokers.folder_of("events").glob("*.data"))[1].unlink()
        brokers.stop()  # a new leader soon lists its objects
        await_status(brokers.start(), 1, "has lost 1 of the objects", "tier", "status")
        check_contains(upkeep(brokers, "repair", "--dry-run"), "Offsets 10 to 19 are LOST")
        (plan,) = brokers.command("tier", "repair", "--from", brokers.url, "--dry-run")
        check_equal(plan["partitions"][0]["lost"], [{"from": 10, "until": 20}], "the lost offsets")
        check_contains(upkeep(brokers, "repair", "--topic", "typo", code=1), "no topic 'typo'")
        upkeep(brokers, "repair", "--topic", "events", "--yes")
        write(brokers, [30], "events")
        check_equal(values(brokers, "events"), [*range(10), *range(20, 31)], "the other records")
        troupe("tier", "verify", "--from", brokers.url, "--full")


def verify_exit_code(brokers):
    return troupe("tier", "verify", "--from", brokers.url, "--full", code=None).returncode


def repair_and_verify(brokers, *flags):
    check_contains(upkeep(brokers, "repair", "--yes", *flags), "No record is lost")
    process.wait_until(lambda: verify_exit_code(brokers) == 0, 30, "a whole store", step_s=0.2)
    await_status(brokers, 0, "ok", "tier", "status")
    brokers.await_backup("events", "prices")


@cases.case
def repair_covers_what_verify_reports():
    with StoreCluster(new_store()) as brokers:
        topics = brokers.add_topic("events", TIERED), brokers.add_topic("prices", COMPACTED)
        write(brokers, range(10), *topics)
        folders = [brokers.folder_of(topic) for topic in topics]
        for pattern, position, flags in (("*.data", DATA_BYTE, ["--full"]), ("*.list", -1, []), ("*/*.head", -1, [])):
            for folder in folders:
                flip_byte(max(folder.glob(pattern)), position)
            check_equal(verify_exit_code(brokers), 1, f"verify after a flipped byte in {pattern}")
            repair_and_verify(brokers, *flags)
        own = brokers.store / brokers.cluster_id()
        own.rename(brokers.store.with_name("expired"))

        def lacks_claim():
            shutil.rmtree(own / "claims", ignore_errors=True)  # the next claim may have been in flight
            return "claim is missing" in brokers.run("status", "--admin", "none", code=None).text

        def lacks_snapshot():
            shutil.rmtree(own / "cluster", ignore_errors=True)  # the lost claim may still allow one more snapshot
            return verify_exit_code(brokers) == 1

        process.wait_until(lacks_claim, 60, "the missing claim", step_s=0.2)
        await_status(brokers, 1, "claim is missing")
        process.wait_until(lacks_snapshot, 30, "a failure of verify", step_s=0.2)
        repair_and_verify(brokers)
    with StoreCluster(brokers.store) as restored:
        restored.restore()
        check_equal([values(restored, topic) for topic in topics], [list(range(10))] * 2, "the restored records")


@cases.case
def repair_keeps_a_corrupt_object_that_is_the_last_copy():
    with StoreCluster(new_store()) as brokers:
        write(brokers, range(10), brokers.add_topic("events", EVICTED))
        process.wait_until(lambda: brokers.tiers("events")[0]["local_start"] == 10, 30, "the eviction", step_s=0.1)
        damaged = min(brokers.folder_of("events").glob("*.data"))
        flip_byte(damaged, -1)
        check_contains(upkeep(brokers, "repair", "--yes", code=1), "cannot be repaired", damaged.name, "delete it")
        flip_byte(damaged, -1)
        check_equal(values(brokers, "events"), list(range(10)), "the records")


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
                attach(older, "store")
                link.target = older
                link("failover", "--yes") if is_source_lost else link.catch_up()
                offsets = [record["offset"] for record in linked.records(older, "table")]
                check(offsets == ([0] if is_source_lost else [0, 1]), f"the committed offsets are {offsets}")


@cases.case
def a_link_goes_on_copying_the_offsets_that_come_from_the_store():
    with StoreCluster(None) as source, StoreCluster(new_store()) as standby:
        source.produce_numbers(source.add_topic("events"), range(10))
        link = linked.Link(standby, "dr").create(source, "events")

        def follow(offset):
            source.commit("billing", "events", offset)
            with link.target.members[0].connect() as connection:
                report.expect(lambda: connection.committed_offset("billing", "events", 0), (0, offset), "the offset")

        follow(1)
        standby.await_backup("__consumer_offsets")
        older = copy_disk(standby)
        with standby.connect_leader("events") as connection:
            for number in range(300):  # so the copy's metadata version stays lower
                connection.create_topic(f"filler-{number}", 1, None, 1)
        standby.run("topic", "delete", *(f"filler-{number}" for number in range(300)))
        follow(5)
        standby.await_backup("__consumer_offsets")
        standby.stop()
        with older:
            attach(older, "store")
            link.target = older
            follow(8)


if __name__ == "__main__":
    report.main(cases)
