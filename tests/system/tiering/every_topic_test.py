"""A cluster with an object store backs up topics that are neither tiered nor compacted, and a copy has one source."""

import process
import report
import transaction_wire
from backups import TIERED, WITHOUT_BACKUP, StoreCluster, new_store
from commands import troupe
from report import check, check_contains, check_equal

LEVELS = ("read_uncommitted", "read_committed")
cases = report.Cases("every_topic")


def filled(brokers, topic, configs=None):
    brokers.produce_numbers(brokers.add_topic(topic, configs), range(20))
    brokers.await_backup(topic)
    return brokers.records(topic)


@cases.case
def a_topic_with_the_default_configs_comes_back_as_it_was():
    store = new_store()
    with StoreCluster(store, 3) as source:
        source.add_topic("orders", partitions=2)
        transaction_wire.Producer(source, "orders").run(True, False, True)
        source.produce_numbers("orders", range(100))
        source.run("topic", "delete-records", "orders", "-p", 0, "--before", 1)
        source.produce_numbers(source.add_topic("scratch", WITHOUT_BACKUP), range(5))
        source.await_backup("orders")
        expected, configs = [source.records("orders", level) for level in LEVELS], source.configs("orders")
        check_equal(source.json("tier", "status")["without_backup"], ["scratch"], "the topics without a backup")
        check(not source.folder_of("scratch").exists(), "a topic that has opted out has objects")
    with StoreCluster(store, 3) as target:
        check_contains(" ".join(target.restore()["notes"]), "had no backup", "empty: scratch")
        check_equal([target.records("orders", level) for level in LEVELS], expected, "the records")
        check_equal(target.configs("orders") | {"remote.log.restored.from": ""}, configs, "the configs")
        target.run("topic", "alter", "orders", "-o", "cleanup.policy=compact", "--yes")
        target.produce_numbers("orders", range(10))
        target.await_backup("orders")
        troupe("tier", "verify", "--from", target.url, "--full")


@cases.case
def the_cleanup_policy_of_the_source_file_comes_back():
    store = new_store()
    with StoreCluster(store, log_cleanup_policy='"compact,delete"') as source:
        filled(source, "prices")
        filled(source, "orders", {"cleanup.policy": "delete"})
    with StoreCluster(store) as target:
        target.restore()
        found = [target.configs(topic)["cleanup.policy"] for topic in ("prices", "orders")]
        check_equal(found, ["compact,delete", "delete"], "the policies")


@cases.case
def the_default_of_the_target_compacts_no_restored_topic():
    store = new_store()
    with StoreCluster(store) as source:
        filled(source, "orders")
        filled(source, "clicks", TIERED)
    with StoreCluster(store, log_cleanup_policy='"compact"') as target:
        check_contains(" ".join(target.restore()["notes"]), "default compacts: clicks, orders")
        found = [target.configs(topic)["cleanup.policy"] for topic in ("clicks", "orders")]
        check_equal(found, ["delete", "delete"], "the policies")


@cases.case
def a_deleted_topic_comes_back():
    with StoreCluster(new_store(), remote_deletion_delay_ms='"1h"') as brokers:
        expected = filled(brokers, "orders")
        brokers.run("topic", "delete", "orders")
        brokers.await_backup()
        brokers.restore("--topic", "orders", "--deleted")
        check_equal(brokers.records("orders"), expected, "the records")


@cases.case
def the_backup_follows_the_failback_of_a_link():
    store = new_store()
    with StoreCluster(store) as primary, StoreCluster(None) as standby:

        def link(target, source, name):
            target.run(
                "link", "create", name, "--source", source.address, "--topics", "orders", "--sync-interval", "100ms"
            )

        filled(primary, "orders")
        link(standby, primary, "dr")
        standby.run("link", "status", "dr", "--wait")
        standby.run("link", "pause", "dr")
        process.wait_until(
            lambda: standby.json("link", "status", "dr", code=None)["state"] == "paused", 30, "the pause"
        )
        primary.produce_numbers("orders", range(100, 110))
        primary.await_backup("orders")
        folder = primary.folder_of("orders")
        standby.run("link", "failover", "dr", "--yes")
        standby.run("link", "delete", "dr")
        standby.produce_numbers("orders", range(200, 203))
        link(primary, standby, "back")
        primary.run("link", "status", "back", code=1)
        primary.run("link", "failback", "back", "--yes")
        primary.run("link", "status", "back", "--wait")
        expected = standby.records("orders")
        check_equal((len(expected), primary.records("orders")), (23, expected), "the records after the failback")
        check_equal(primary.folder_of("orders"), folder, "the folder of a topic that was only truncated")
        primary.await_backup("orders")
    with StoreCluster(store) as target:
        target.restore()
        check_equal(target.records("orders"), expected, "the restored records")


@cases.case
def tier_own_deletes_the_objects_of_one_cluster():
    store = new_store()
    with StoreCluster(store) as production:
        expected = {topic: filled(production, topic, configs) for topic, configs in (("orders", TIERED), ("jobs", {}))}
        filled(production, "prices")
        live, objects = production.cluster_id(), sorted(store.rglob("*.data"))
        with StoreCluster(store) as staging:
            staging.restore("--topic", "orders", "--topic", "jobs")
            lost, folders = staging.cluster_id(), [staging.folder_of(topic) for topic in expected]
        with StoreCluster(store) as successor:
            successor.restore(f"--cluster={lost}")
            successor.restore(f"--cluster={live}", "--topic", "prices")
            check_contains(successor.own("--yes", "--force", code=2), "several clusters", live, lost, "--source=ID")
            check_contains(successor.own("--source=typo", "--yes", code=1), "no topic was restored from cluster typo")
            check_contains(successor.own(f"--source={lost}", "--yes", code=1), f"--source={lost} --force")
            refused = successor.own(f"--source={lost}", "--topic", "prices", "--force", "--yes", code=1)
            check_contains(refused, f"restored from cluster {live}, not from {lost}")
            check_contains(successor.own(f"--source={lost}", "--force", "--yes"), "on 2 topics")
            process.wait_until(
                lambda: not any(any(one.glob("*.data")) for one in folders), 30, "the removals", step_s=0.1
            )
            check_equal({topic: successor.records(topic) for topic in expected}, expected, "the successor's records")
            own = [successor.folder_of(topic) for topic in expected]
            successor.run("topic", "delete", *expected, "--yes")
            process.wait_until(lambda: not any(any(one.glob("*.list")) for one in own), 30, "the purge", step_s=0.1)
        check_equal([one for one in objects if not one.exists()], [], "the objects that production has lost")


if __name__ == "__main__":
    report.main(cases)
