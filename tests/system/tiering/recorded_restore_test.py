"""A restore is recorded in the metadata, so it races neither with a starting node nor with its own interruption."""

import json

import manual
import node
import process
import report
from backups import DATA_BYTE, StoreCluster, flip_byte, new_store
from copies_test import NOT_ENOUGH_REPLICAS, attach, await_status, copy_disk, values, write
from report import check, check_contains, check_equal
from wire import batch

cases = report.Cases("recorded restore")
OFFSETS = "__consumer_offsets"


def actors_on_orders(*names):
    entries = [f'[[actor]]\nname = "{name}"\ntype = "aggregate"\ninputs = ["orders"]\n' for name in names]
    return '[[topic]]\nname = "orders"\n' + "".join(entries)


def declaring(brokers, text):
    """Adds to the file that the nodes start with."""
    brokers.file.write_text(f"{brokers.file.read_text()}\n{text}")
    return brokers


def await_actors(brokers, state, *names):
    def have_state():
        listed = brokers.run("actor", "list").out.splitlines()[1:]
        return {words[0] for words in map(str.split, listed) if state in words} >= set(names)

    process.wait_until(have_state, 60, f"{state} actors", step_s=0.1)


def total(brokers, name):
    brokers.run("actor", "wait", name)
    return json.loads(brokers.json("actor", "get", name, "all")["value"])["count"]


def lost_cluster(*names):
    """The store of a cluster whose actors have counted 20 orders, and one object of those."""
    with declaring(StoreCluster(new_store()), actors_on_orders(*names)) as source:
        await_actors(source, "running", *names)
        source.produce("orders", ["{}"] * 20)
        check_equal({total(source, name) for name in names}, {20}, "the totals in the source")
        source.await_backup("orders", *[f"{name}-changelog" for name in names], OFFSETS)
        return source.store, next(source.folder_of("orders").glob("*.data"))


def error_of_write(brokers):
    with brokers.connect_leader("orders") as connection:
        return connection.produce("orders", 0, batch([b"{}"]))[0]


@cases.case
def a_restore_right_after_the_start_counts_nothing_twice():
    names = [f"count{number}" for number in range(6)]
    store, _ = lost_cluster(*names)
    with declaring(StoreCluster(store, delete_topic_enable="false"), actors_on_orders(*names)) as target:
        target.restore()
        await_actors(target, "running", *names)
        target.produce("orders", ["{}"])
        check_equal({total(target, name) for name in names}, {21}, "the totals")
        await_status(target, 0, "")


@cases.case
def an_unfinished_restore_outlasts_a_restart_until_it_is_run_again():
    store, damaged = lost_cluster("count")
    with declaring(StoreCluster(store), actors_on_orders("count")) as target:
        await_actors(target, "running", "count")
        check_contains(target.restore_with_late_damage(damaged), "stays stopped", "troupe restore --abandon")
        target.stop()
        flip_byte(damaged, DATA_BYTE)
        declaring(target, '[[topic]]\nname = "later"\n').start()
        await_status(target, 1, "holds actor count, topic orders")
        await_status(target, 1, "finish it with `troupe restore --cluster=")
        process.wait_until(lambda: error_of_write(target) == NOT_ENOUGH_REPLICAS, 30, "a refused write", step_s=0.1)
        await_actors(target, "paused", "count")
        for verb in ("describe", "resume"):
            check_contains(target.run("actor", verb, "count").text, "stays stopped until `troupe restore")
        member = target.members[0]
        process.wait_until(lambda: "once the restore has finished" in member.log_text(), 30, "the file", step_s=0.1)
        check("later" not in target.run("topic", "list").out, "the node has created a topic during the restore")
        check_equal(target.restore()["unfinished"], False, "whether the second run has left something")
        check_equal((error_of_write(target), total(target, "count")), (0, 21), "a write, and the total")
        process.wait_until(lambda: "later" in target.run("topic", "list").out, 30, "the declared topic", step_s=0.1)
        await_status(target, 0, "")


@cases.case
def an_abandoned_restore_pauses_the_actors_that_lack_their_offsets():
    store, damaged = lost_cluster("count")
    with declaring(StoreCluster(store), actors_on_orders("count")) as target:
        await_actors(target, "running", "count")
        target.restore_with_late_damage(damaged)
        flip_byte(damaged, DATA_BYTE)
        check_contains(target.refused("restore", "--abandon"), "add --yes")
        check_contains(target.run("restore", "--abandon", "--dry-run").out, "is unfinished", "Nothing was changed")
        check_contains(target.refused("restore", "--abandon", "--topic", "orders", code=2), "--topic")
        check_equal(target.json("restore", "--abandon", "--yes")["paused_actors"], ["count"], "the paused actors")
        check_contains(target.run("restore", "--abandon").out, "No restore is unfinished")
        process.wait_until(lambda: error_of_write(target) == 0, 60, "a write", step_s=0.1)
        await_actors(target, "paused", "count")


@cases.case
def a_restore_that_goes_on_during_the_prompt_is_not_abandoned():
    store, damaged = lost_cluster("count")
    with declaring(StoreCluster(store), actors_on_orders("count")) as target:
        await_actors(target, "running", "count")
        target.restore_with_late_damage(damaged)
        flip_byte(damaged, DATA_BYTE)
        command = manual.Command(f"{node.BINARY} restore --config {target.file} --abandon")
        check_contains(manual.Terminal(target.folder).confirm(command, target.restore, code=1), "has gone on")
        await_actors(target, "running", "count")


@cases.case
def an_actor_continues_in_an_undeleted_input():
    with declaring(StoreCluster(new_store(), remote_deletion_delay_ms='"1h"'), actors_on_orders("count")) as brokers:
        await_actors(brokers, "running", "count")
        brokers.produce("orders", ["{}"] * 20)
        check_equal(total(brokers, "count"), 20, "the total")
        brokers.await_backup("orders", OFFSETS)
        brokers.run("topic", "delete", "orders", "--yes", "--force")
        undelete = ("--topic", "orders", "--deleted")

        def knows_position():
            return "continues in topic 'orders' where it was" in str(brokers.restore(*undelete, "--dry-run")["notes"])

        process.wait_until(knows_position, 30, "the upload of the offset's deletion", step_s=0.2)
        brokers.restore(*undelete)
        brokers.produce("orders", ["{}"])
        check_equal(total(brokers, "count"), 21, "the total after one more record")


@cases.case
def keeping_the_store_replaces_the_topics_of_a_newer_file():
    with StoreCluster(new_store()) as brokers:
        write(brokers, range(10), brokers.add_topic("orders"))
        older = copy_disk(brokers)
        write(brokers, range(10, 20), "orders", brokers.add_topic("refunds"))
        brokers.commit("billing", "refunds", 6)
        brokers.await_backup(OFFSETS)
    with declaring(older, '[[topic]]\nname = "refunds"\n'):
        process.wait_until(lambda: "refunds" in older.run("topic", "list").out, 30, "the declared topic", step_s=0.1)
        await_status(older, 1, "troupe tier attach")
        check_contains(attach(older, "store"), "so they are replaced")
        check_equal(values(older, "orders"), list(range(20)), "the records of the older topic")
        check_equal(older.values("refunds", "-g", "billing"), ["16", "17", "18", "19"], "what the group has left")
        check("a restore has not finished" not in older.run("status", "--admin", "none", code=None).text, "a hold")


if __name__ == "__main__":
    report.main(cases)
