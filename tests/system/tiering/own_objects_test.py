"""A restored topic owns its records, and a restore works in a cluster that runs with its real file."""

import shutil

import manual
import node
import process
import report
from backups import PROGRAM, TIERED, StoreCluster, new_store
from report import check, check_contains, check_equal

OFFSETS = "__consumer_offsets"
DECLARED = """
[[topic]]
name = "orders"
partitions = 2
remote.storage.enable = true
[[topic]]
name = "order-counts"
partitions = 2
remote.storage.enable = true
[[topic]]
name = "jobs"
remote.log.copy.disable = true
[[actor]]
name = "counter"
type = "count_orders"
inputs = ["orders"]
outputs = ["order-counts"]
guarantee = "exactly_once"
"""
cases = report.Cases("own_objects")


def add_objects(brokers, topic, count):
    brokers.add_topic(topic, TIERED)
    for first in range(0, 10 * count, 10):
        brokers.produce_numbers(topic, range(first, first + 10))
        brokers.await_heads(topic, brokers.folder_of(topic).parent)
    brokers.await_backup(topic)
    return brokers.records(topic)


def own(brokers, topic, *arguments):
    return brokers.restore(f"--cluster={brokers.cluster_id()}", "--topic", topic, *arguments)


def start_with_file(brokers):
    declared = brokers.folder / "declared.toml"
    declared.write_text(DECLARED)
    brokers.members[0].run("apply", declared)
    brokers.run("actor", "wait", "counter")
    return declared


def total_of(brokers):
    brokers.run("actor", "wait", "counter")
    lines = brokers.run("actor", "get", "counter", "--store", "totals").out.splitlines()
    return sum(int(line.split()[-1]) for line in lines)


@cases.case
def the_topics_and_actors_of_the_file_are_no_obstacle():
    store = new_store()
    with StoreCluster(store, 3, PROGRAM) as source:
        declared = start_with_file(source)
        source.produce_numbers("orders", range(100))
        check_equal(total_of(source), 100, "the total in the source")
        source.await_backup("orders", "order-counts", "counter-changelog", OFFSETS)
        expected = [source.records(topic, "read_committed") for topic in ("orders", "order-counts")]
        check_equal(source.json("tier", "status")["without_backup"], ["jobs"], "the topics without a backup")
        check_contains(source.run("tier", "status").out, "have no backup", "jobs")
        whole = source.folder / "whole.toml"
        whole.write_text(f'object_store = "{source.url}"\n{DECLARED.partition("[[actor]]")[0]}')
        check_contains(process.run([node.BINARY, "config", "check", whole]).stderr.decode(), "'jobs' has no backup")
    with StoreCluster(store, 3, PROGRAM) as target:
        declared = start_with_file(target)
        plan = target.json("restore", "--from", target.url, "--dry-run")
        check_equal({one["action"] for one in plan["topics"]}, {"replace"}, "the plan")
        check_equal(target.json("actor", "describe", "counter")["state"], "running", "the actor after a dry run")
        target.restore()
        check_equal(total_of(target), 100, "the restored total")
        found = [target.records(topic, "read_committed") for topic in ("orders", "order-counts")]
        check_equal(found, expected, "the records, of which the actor has repeated none")
        target.produce_numbers("orders", range(10))
        check_equal(total_of(target), 110, "the total after new records")
        check_contains(target.members[0].run("plan", declared).text, "No changes")


@cases.case
def an_actor_that_has_run_ahead_goes_back_with_its_state():
    store = new_store()
    with StoreCluster(store, 1, PROGRAM) as source:
        start_with_file(source)
        source.produce_numbers("orders", range(20))
        check_equal(total_of(source), 20, "the total in the source")
        source.run("actor", "pause", "counter")
        source.produce_numbers("orders", range(10))
        source.await_backup("orders", "order-counts", "counter-changelog", OFFSETS)
    with StoreCluster(store, 1, PROGRAM) as target:
        start_with_file(target)
        target.restore("--topic", "orders")
        check_equal(total_of(target), 30, "the total from the input alone")
        target.run("actor", "pause", "counter")
        target.run("topic", "delete", "order-counts", "counter-changelog", "--yes")
        check_contains(" ".join(target.restore()["notes"]), "continue at the offsets of the backup", "is paused")
        target.run("actor", "resume", "counter")
        check_equal(total_of(target), 30, "the total from the restored state and the rest of the input")


@cases.case
def a_record_above_the_high_watermark_counts_as_a_use():
    store = new_store()
    with StoreCluster(store) as source:
        add_objects(source, "orders", 1)
    with StoreCluster(store, 3, broker_session_timeout_ms=2000, broker_heartbeat_interval_ms=200) as target:
        target.add_topic("orders", {"min.insync.replicas": 3})
        target.members[2].stop()
        process.wait_until(lambda: len(target.partitions("orders")[0][2]) == 2, 30, "the ISR", step_s=0.1)
        target.produce_numbers("orders", [7], "--acks", 1)
        check_contains(target.restore(code=1)["problems"][0], "'orders' already exists")


@cases.case
def a_topic_that_gets_a_record_during_the_prompt_is_kept():
    store = new_store()
    with StoreCluster(store) as source:
        add_objects(source, "orders", 1)
    with StoreCluster(store) as target:
        target.add_topic("orders")
        command = manual.Command(f"{node.BINARY} restore --config {target.file}")
        text = manual.Terminal(target.folder).confirm(command, lambda: target.produce_numbers("orders", [7]), code=1)
        check_contains(text, "never had a record", "'orders' already exists")
        check_equal(len(target.records("orders")), 1, "the new record")


@cases.case
def a_copy_can_be_undeleted_at_once_and_replaces_an_unused_namesake():
    with StoreCluster(new_store(), remote_upload_interval_ms=2000, remote_deletion_delay_ms='"1h"') as brokers:
        records = add_objects(brokers, "orders", 1)
        own(brokers, "orders", "--as", "copy")
        brokers.run("topic", "delete", "copy")
        brokers.add_topic("copy", TIERED)
        brokers.await_backup("copy")
        own(brokers, "copy", "--deleted")
        brokers.await_backup()
        check_equal(set(own(brokers, "copy", "--deleted")["added"].values()), {0}, "what a second run adds")
        check_equal(brokers.records("copy"), records, "the undeleted copy")


@cases.case
def a_source_that_is_created_again_during_the_prompt_is_refused():
    with StoreCluster(new_store(), remote_deletion_delay_ms='"1h"') as brokers:
        add_objects(brokers, "orders", 1)

        def create_again():
            brokers.run("topic", "delete", "orders")
            add_objects(brokers, "orders", 2)

        line = f"{node.BINARY} restore --config {brokers.file} --topic orders --as copy"
        text = manual.Terminal(brokers.folder).confirm(manual.Command(line), create_again, code=1)
        check_contains(text, "nothing was changed", "deleted and created again", "--deleted")
        check_equal(brokers.run("topic", "list").out.split(), ["orders"], "the topics")


@cases.case
def an_object_that_the_source_loses_first_is_named():
    store = new_store()
    with StoreCluster(store) as source:
        records = add_objects(source, "orders", 3)
        folder = source.folder_of("orders")
    damaged = sorted(folder.glob("*.data"))[1]
    content = damaged.read_bytes()
    damaged.write_bytes(content[:-1])  # the plan sees only that it is there
    with StoreCluster(store) as target:
        check_contains(target.restore(code=1)["problems"][0], "offsets 10 to 19 of orders/0", "troupe tier repair")
        check_contains(target.run("status", code=1).text, "offsets 10 to 19", "still copying")
        check(target.json("tier", "status", "orders", code=1)["topics"][0]["borrowing"], "it does not borrow")
        damaged.write_bytes(content)
        process.wait_until(lambda: not target.run("tier", "status", code=None).returncode, 30, "a retry", step_s=0.1)
        target.restore()
        shutil.rmtree(folder.parents[1])
        check_equal(target.records("orders"), records, "the records without their source")
        check_contains(target.run("tier", "copy").out, "No topic borrows")


@cases.case
def the_dry_run_of_a_copy_needs_alter_on_the_cluster():
    store = new_store()
    with StoreCluster(store) as source:
        add_objects(source, "orders", 2)
        damaged = min(source.folder_of("orders").glob("*.data"))
    damaged.write_bytes(damaged.read_bytes()[:-1])  # so that the topic goes on borrowing
    acls = {"authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true", "super_users": '["User:root"]'}
    with StoreCluster(store, **acls) as target:
        target.restore(code=1)
        target.run(*"acl add --user * --cluster --operation describe --operation describe-configs".split())
        denied = target.run("tier", "copy", "--dry-run", "--check-permissions", code=1)
        check_contains(denied.text, "needs Alter on the cluster")


if __name__ == "__main__":
    report.main(cases)
