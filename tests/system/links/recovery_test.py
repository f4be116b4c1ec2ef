"""Repair, failover and failback between two nodes."""

import json

import process
import transaction_wire
from linked import Link, records, single_node, values
from monitored import await_sum, scrape
from report import Cases, check, check_contains, check_equal, main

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
    check_contains(Link(primary, "http")("create", "--source", standby.admin, code=1), "speaks HTTP")


@cases.case
def repair_skips_what_the_source_has_deleted(primary, standby):
    primary.create_topic("short")
    primary.produce("short", [0, 1])
    link = Link(standby, "short").create(primary, "short").catch_up()
    check_contains(link("repair"), "no mirror has a failure")
    pause(link)
    await_sum([standby], 1, "troupe_link_paused", link="short")
    primary.produce("short", [2, 3])
    primary.produce("short", [4])
    primary.run("topic", "delete-records", "short", "--before", 4)
    link("resume")
    check_contains(
        link("status", "--wait", code=1), "short/0: the source deleted offsets 2 to 3", "`troupe link repair short`"
    )
    check_contains(
        standby.run("status", "--admin", "none", code=1).text, "cluster link short: short/0: the source deleted"
    )
    await_sum([standby], 1, "troupe_link_failed_partitions", link="short", topic="short")
    check_contains(link("promote", code=1), "the source deleted", "nothing was promoted")
    check_contains(link("repair", code=1), "2 to 3", "missing", "nothing was changed")
    link("repair", "--yes")
    link.catch_up()
    check_equal(records(standby, "short")[-1:], records(primary, "short"), "the last record")
    link("delete", "--delete-mirrors", "--yes")


@cases.case
def repair_replaces_the_mirror_of_a_recreated_topic(primary, standby):
    primary.create_topic("again")
    primary.produce("again", ["old"])
    link = Link(standby, "again").create(primary, "again").catch_up()
    primary.run("topic", "delete", "again")
    primary.create_topic("again")
    primary.produce("again", ["new"])
    link.until(lambda status: status["has_failed"] and "created again" in status["problems"][0]["message"])
    check_equal(values(standby, "again"), ["old"], "the mirror")
    folder = standby.folder / "again"
    check_contains(link("repair", "--yes", "--export", folder), "again is deleted and copied again")
    check_equal(exported(folder / "again.jsonl"), ["old"], "the export")
    link.catch_up()
    check_equal(values(standby, "again"), ["new"], "the new mirror")
    link("delete", "--delete-mirrors", "--yes")


@cases.case
def a_local_topic_of_the_same_name_is_a_conflict(primary, standby):
    for broker in (primary, standby):
        broker.create_topic("both")
    link = Link(standby, "both")
    check_contains(
        link("create", "--source", primary.address, "--topics", "both", "--sync-interval", "100ms"),
        "exists here already",
    )
    check_contains(link("promote", code=1), "exists here already")
    check_contains(link("failback", "--yes", code=1), "no topic can fail back")
    link("alter", "--exclude-topics", "both")
    link.catch_up()("delete")


@cases.case
def failover_and_back(primary, standby):
    primary.create_topic("orders", 2)
    primary.create_topic("orders.state", 1, {"cleanup.policy": "compact"})
    primary.produce("orders", ["a", "b"], "-p", 0)
    primary.run("produce", "orders.state", "-k", "=", input=b"k=1\n")
    primary.commit("billing", "orders", 1)
    link = Link(standby, "dr").create(primary, "orders.*").catch_up().catch_up("--group", "billing")
    pause(link)
    primary.run("produce", "orders", "-p", 0, "-k", "=", "-H", "trace=7", input=b"key=unsent\n")
    transaction_wire.Producer(primary, "orders").run(False, True)
    primary.run("produce", "orders.state", "-k", "=", input=b"k=2\n")
    link.until(lambda status: status["lag"] == 6)
    unsent = records(primary, "orders")[2:]
    primary.kill()
    link("resume")
    link.until(lambda status: status["is_source_reachable"] is False)
    check_contains(link("status", code=1), "`troupe link failover dr`")
    check_contains(link("status", "--group", "billing", code=1), "unconfirmed", "because the source is unreachable")
    check_contains(link("promote", "--give-up", "1s", code=1), "`troupe link failover dr`", "nothing was promoted")
    check_contains(link("failover", code=1), "nothing was changed")
    link("failover", "--yes")
    standby.produce("orders", ["c"], "-p", 0)
    standby.run("status", "--admin", "none")

    primary.start()
    link.until(lambda status: status["left_behind"] == 6)
    link("delete")
    back = Link(primary, "back").create(standby, "orders.*")
    check_contains(back("status", code=1), "`troupe link failback back`")
    check_contains(
        back("failback", code=1),
        "2 to 6",
        "orders.state is deleted and copied again",
        "--export",
        "nothing was changed",
    )
    folder = primary.folder / "unsent"
    back("failback", "--export", folder, "--dry-run")
    check_contains(back("failback", "--export", folder, "--yes", code=1), "exists, so nothing was changed")
    check_equal(back.states(), {"orders": "conflict", "orders.state": "conflict"}, "the states")
    folder = primary.folder / "unsent-2"
    back("failback", "--export", folder, "--yes")
    check_equal(
        (exported(folder / "orders.jsonl"), exported(folder / "orders.state.jsonl")),
        (["unsent", "v"], ["2"]),
        "the export",
    )
    back.catch_up()
    check_contains(back("failback", "--yes", code=1), "already mirrors")
    check_equal(
        (values(primary, "orders"), values(primary, "orders.state")),
        (["a", "b", "c"], ["1"]),
        "the records after the failback",
    )
    back("promote")
    primary.run("produce", "orders", "--input-format", "json", "--keep-partitions", folder / "orders.jsonl")
    check_equal(
        *([{**record, "offset": 0} for record in part] for part in (records(primary, "orders")[3:], unsent)),
        "the replayed records",
    )

    back("delete")
    link.create(primary, "orders.*")
    check_contains(link("failback", "--yes"), "No record is known to be lost")
    link.catch_up()
    check_equal(records(standby, "orders"), records(primary, "orders"), "the records on the standby")


@cases.case
def an_export_sets_undecided_records_apart(primary, standby):
    primary.create_topic("open")
    link = Link(standby, "open").create(primary, "open").catch_up()
    link("failover", "--yes")
    transaction_wire.Producer(primary, "open").run(True, None)
    primary.produce("open", ["plain"])
    folder = primary.folder / "open"
    check_contains(
        Link(primary, "open").create(standby, "open")("failback", "--export", folder, "--yes"),
        "follow an open transaction",
    )
    check_equal(
        (exported(folder / "open.jsonl"), exported(folder / "open.undecided.json")),
        (["v"], ["v", "plain"]),
        "the export",
    )


@cases.case
def an_export_has_whole_transactions(primary, standby):
    primary.create_topic("cut")
    producer = transaction_wire.Producer(primary, "cut")
    producer.run(True)
    check_equal((producer.add(), producer.produce(b"first")), (0, 0), "the transaction's beginning")
    primary.produce("cut", ["copied"] * 6000)
    check_equal(producer.produce(b"second"), 0, "its second record")
    link = Link(standby, "cut").create(primary, "cut")
    link.until(
        lambda status: any(one["local_end"] == 6004 for topic in status["topics"] for one in topic["partitions"])
    )
    link("failover", "--yes")
    check_equal((producer.produce(b"third"), producer.end(True)), (0, 0), "its end")
    primary.produce("cut", ["plain"])
    process.wait_until(lambda: "plain" in values(primary, "cut"), 60, "the marker", 0.2)
    Link(primary, "cut").create(standby, "cut")("failback", "--export", primary.folder / "cut", "--yes")
    check_equal(exported(primary.folder / "cut/cut.jsonl"), ["first", "second", "third", "plain"], "the export")
    link("delete")


@cases.case
def a_failback_warns_of_older_records_on_one_side(primary, standby):
    primary.create_topic("kept")
    primary.produce("kept", ["a", "b", "c"])
    link = Link(standby, "kept").create(primary, "kept", "--keep-deleted").catch_up()
    primary.run("topic", "delete-records", "kept", "--before", "2")
    link("failover", "--yes")
    link("delete")
    back = Link(primary, "kept").create(standby, "kept")
    check_contains(back("failback", "--yes"), "kept does not get back 2 older offset(s)")
    back.catch_up()
    back("promote")
    back("delete")
    check_contains(
        link.create(primary, "kept")("failback", "--dry-run"), "kept loses its oldest 2 offset(s)", "--keep-deleted"
    )
    link("alter", "--keep-deleted")
    check_contains(link("failback", "--yes"), "No record is known to be lost")
    link.catch_up()
    check_equal(values(standby, "kept"), ["a", "b", "c"], "the records on the standby")


@cases.case
def a_declared_link_waits_for_its_source(primary, _):
    primary.create_topic("late.in")
    primary.stop()
    late = single_node("late")
    file = late.folder / "late.toml"
    file.write_text(
        f'[[link]]\nname = "late"\nsource = "{primary.address}"\ntopics = "late.*"\n'
        '[[topic]]\nname = "late.out"\n[[topic]]\nname = "other"\n'
    )
    argv = late.argv()
    late.argv = lambda: [*argv, "--config", str(file)]
    with late:
        process.wait_until(
            lambda: "other" in late.run("topic", "list").text, 60, "a topic that the link does not select"
        )
        primary.start()
        process.wait_until(
            lambda: {"late.in", "late.out"} <= set(late.run("topic", "list").text.split()), 60, "the link's topics"
        )


if __name__ == "__main__":
    admin = f"127.0.0.1:{process.free_port()}"
    with single_node("primary") as first, single_node("standby", admin_listener=admin) as second:
        main(cases, first, second)
