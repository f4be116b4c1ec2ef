"""Repair, failover and failback between two nodes."""
import json

import console_api
import process
import transaction_wire
from linked import Link, produce, records, run, says, single_node, values
from monitored import await_sum, scrape
from report import Cases, check, check_equal, main

cases = Cases("link recovery")


def exported(path):
    return [json.loads(line)["value"] for line in path.read_text().splitlines()]


def pause(link):
    link("pause")
    link.until(lambda status: status["state"] == "paused")


@cases.case
def there_are_no_link_metrics_without_a_link(_, standby):
    check("troupe_link_" not in scrape(standby), "link metrics")


@cases.case
def an_http_port_is_no_source(primary, standby):
    says(Link(primary, "http")("create", "--source", standby.admin, code=1), "speaks HTTP")


@cases.case
def repair_skips_what_the_source_has_deleted(primary, standby):
    primary.create_topic("short")
    produce(primary, "short", 0, 1)
    link = Link(standby, "short").create(primary, "short").catch_up()
    says(link("repair"), "no mirror has a failure")
    pause(link)
    await_sum([standby], 1, "troupe_link_paused", link="short")
    produce(primary, "short", 2, 3)
    produce(primary, "short", 4)
    run(primary, "topic", "delete-records", "short", "--before", 4)
    link("resume")
    says(link("status", "--wait", code=1), "short/0: the source deleted offsets 2 to 3", "`troupe link repair short`")
    says(run(standby, "status", "--admin", "none", code=1), "cluster link short: short/0: the source deleted")
    await_sum([standby], 1, "troupe_link_failed_partitions", link="short", topic="short")
    says(link("promote", code=1), "the source deleted", "nothing was promoted")
    says(link("repair", code=1), "2 to 3", "missing", "nothing was changed")
    link("repair", "--yes")
    link.catch_up()
    check_equal(records(standby, "short")[-1:], records(primary, "short"), "the last record")
    link("delete", "--delete-mirrors", "--yes")


@cases.case
def repair_replaces_the_mirror_of_a_recreated_topic(primary, standby):
    primary.create_topic("again")
    produce(primary, "again", "old")
    link = Link(standby, "again").create(primary, "again").catch_up()
    run(primary, "topic", "delete", "again")
    primary.create_topic("again")
    produce(primary, "again", "new")
    link.until(lambda status: status["has_failed"] and "created again" in status["problems"][0]["message"])
    check_equal(values(standby, "again"), ["old"], "the mirror")
    folder = standby.folder / "again"
    says(link("repair", "--yes", "--export", folder), "again is deleted and copied again")
    check_equal(exported(folder / "again.jsonl"), ["old"], "the export")
    link.catch_up()
    check_equal(values(standby, "again"), ["new"], "the new mirror")
    link("delete", "--delete-mirrors", "--yes")


@cases.case
def a_local_topic_of_the_same_name_is_a_conflict(primary, standby):
    for broker in (primary, standby):
        broker.create_topic("both")
    link = Link(standby, "both")
    says(link("create", "--source", primary.address, "--topics", "both", "--sync-interval", "100ms"), "exists here already")
    says(link("promote", code=1), "exists here already")
    says(link("failback", "--yes", code=1), "no topic can fail back")
    link("alter", "--exclude-topics", "both")
    link.catch_up()("delete")


@cases.case
def failover_and_back(primary, standby):
    primary.create_topic("orders", 2)
    primary.create_topic("orders.state", 1, {"cleanup.policy": "compact"})
    produce(primary, "orders", "a", "b")
    run(primary, "produce", "orders.state", "-k", "=", input=b"k=1\n")
    console_api.commit(primary, "billing", "orders", 1)
    link = Link(standby, "dr").create(primary, "orders.*").catch_up().catch_up("--group", "billing")
    pause(link)
    run(primary, "produce", "orders", "-p", 0, "-k", "=", "-H", "trace=7", input=b"key=unsent\n")
    transaction_wire.Producer(primary, "orders").run(False, True)
    run(primary, "produce", "orders.state", "-k", "=", input=b"k=2\n")
    link.until(lambda status: status["lag"] == 6)
    unsent = records(primary, "orders")[2:]
    primary.kill()
    link("resume")
    link.until(lambda status: status["is_source_reachable"] is False)
    says(link("status", code=1), "`troupe link failover dr`")
    says(link("promote", "--give-up", "1s", code=1), "`troupe link failover dr`", "nothing was promoted")
    says(link("failover", code=1), "nothing was changed")
    link("failover", "--yes")
    produce(standby, "orders", "c")
    run(standby, "status", "--admin", "none")

    primary.start()
    link.until(lambda status: status["left_behind"] == 6)
    link("delete")
    back = Link(primary, "back").create(standby, "orders.*")
    says(back("status", code=1), "`troupe link failback back`")
    says(back("failback", code=1), "2 to 6", "orders.state is deleted and copied again", "--export", "nothing was changed")
    folder = primary.folder / "unsent"
    back("failback", "--export", folder, "--dry-run")
    says(back("failback", "--export", folder, "--yes", code=1), "exists, so nothing was changed")
    check_equal(back.states(), {"orders": "conflict", "orders.state": "conflict"}, "the states")
    folder = primary.folder / "unsent-2"
    back("failback", "--export", folder, "--yes")
    check_equal((exported(folder / "orders.jsonl"), exported(folder / "orders.state.jsonl")), (["unsent", "v"], ["2"]), "the export")
    back.catch_up()
    check_equal((values(primary, "orders"), values(primary, "orders.state")), (["a", "b", "c"], ["1"]), "the records after the failback")
    back("promote")
    run(primary, "produce", "orders", "--input-format", "json", "--keep-partitions", folder / "orders.jsonl")
    check_equal(*([{**record, "offset": 0} for record in part] for part in (records(primary, "orders")[3:], unsent)), "the replayed records")

    back("delete")
    link.create(primary, "orders.*")
    says(link("failback", "--yes"), "No record is known to be lost")
    link.catch_up()
    check_equal(records(standby, "orders"), records(primary, "orders"), "the records on the standby")


@cases.case
def an_export_sets_undecided_records_apart(primary, standby):
    primary.create_topic("open")
    link = Link(standby, "open").create(primary, "open").catch_up()
    link("failover", "--yes")
    transaction_wire.Producer(primary, "open").run(True, None)
    produce(primary, "open", "plain")
    folder = primary.folder / "open"
    says(Link(primary, "open").create(standby, "open")("failback", "--export", folder, "--yes"), "follow an open transaction")
    check_equal((exported(folder / "open.jsonl"), exported(folder / "open.undecided.json")), (["v"], ["v", "plain"]), "the export")


@cases.case
def a_failback_warns_of_older_records_on_one_side(primary, standby):
    primary.create_topic("kept")
    produce(primary, "kept", "a", "b", "c")
    link = Link(standby, "kept").create(primary, "kept", "--keep-deleted").catch_up()
    run(primary, "topic", "delete-records", "kept", "--before", "2")
    link("failover", "--yes")
    link("delete")
    back = Link(primary, "kept").create(standby, "kept")
    says(back("failback", "--yes"), "kept does not get back 2 older offset(s)")
    back.catch_up()
    back("promote")
    back("delete")
    says(link.create(primary, "kept")("failback", "--dry-run"), "kept loses its oldest 2 offset(s)", "--keep-deleted")
    link("alter", "--keep-deleted")
    says(link("failback", "--yes"), "No record is known to be lost")
    link.catch_up()
    check_equal(values(standby, "kept"), ["a", "b", "c"], "the records on the standby")


@cases.case
def a_declared_link_waits_for_its_source(primary, _):
    primary.create_topic("late.in")
    primary.stop()
    late = single_node("late")
    file = late.folder / "late.toml"
    file.write_text(f'[[link]]\nname = "late"\nsource = "{primary.address}"\ntopics = "late.*"\n'
                    '[[topic]]\nname = "late.out"\n[[topic]]\nname = "other"\n')
    argv = late.argv()
    late.argv = lambda: [*argv, "--config", str(file)]
    with late:
        process.wait_until(lambda: "other" in run(late, "topic", "list"), 60, "a topic that the link does not select")
        primary.start()
        process.wait_until(lambda: {"late.in", "late.out"} <= set(run(late, "topic", "list").split()), 60, "the link's topics")


if __name__ == "__main__":
    admin = f"127.0.0.1:{process.free_port()}"
    with single_node("primary") as first, single_node("standby", admin_listener=admin) as second:
        second.admin = admin
        main(cases, first, second)
