"""A migration from a cluster that other teams go on using."""

import process
import transaction_wire
from linked import Link, single_node, values
from report import Cases, check, check_contains, check_equal, main

cases = Cases("links from a shared source")


def filled(broker, topic, partitions=1):
    broker.create_topic(topic, partitions)
    broker.produce(topic, ["a", "b"], "-p", 0)
    return topic


def committed(broker, group, topic, partition=0):
    with broker.connect() as connection:
        return connection.committed_offset(group, topic, partition)


def checked(source, target, *args, code=0):
    return target.run("link", "check", "--source", source.address, *args, code=code, deadline_s=120).text


@cases.case
def offsets_in_an_open_transaction_delay_only_their_topic(source, target):
    for topic in ("txn.free", "txn.held", "theirs"):
        source.commit("job", filled(source, topic), 1)
    link = Link(target, "txn").create(source, "txn.*").catch_up()
    job = transaction_wire.Producer(source, "theirs")
    for topic in ("txn.held", "theirs"):
        check_equal(job.commit_offset("job", topic, 2), 0, "TxnOffsetCommit")
    link.catch_up()
    check_contains(link("promote", "--dry-run", code=1), "group 'job'", "transaction", "nothing was promoted")
    link("promote", "--give-up", "1s", code=1)
    link("promote", "--topics", "txn.free")
    check_equal(link.states(), {"txn.free": "promoted", "txn.held": "mirroring"}, "the states")
    check_equal(job.end(True), 0, "the commit")
    link("promote")
    check_equal(committed(target, "job", "txn.held"), (0, 2), "the offset")
    link("delete")


@cases.case
def long_commit_metadata_is_copied_and_announced(source, target):
    filled(source, "loaded", 40)
    for partition in range(40):  # more than one batch may hold
        source.commit("loader", "loaded", 0, "m" * 30_000, partition)
    warning = ("loader", "30000 bytes", "more than 5000", "offset_metadata_max_bytes")
    check_contains(checked(source, target, "--topics", "loaded"), *warning)
    link = Link(target, "loaded").create(source, "loaded").catch_up()
    check_contains(link("promote"), *warning)
    check_equal(committed(target, "loader", "loaded", 39), (0, 0), "the last offset")
    link("delete")


@cases.case
def deleted_groups_go_unless_they_have_moved_or_are_kept(source, target):
    filled(source, "indexed")
    for group in ("indexer", "moved"):
        source.commit(group, "indexed", 1)
    link = Link(target, "indexed").create(source, "indexed", "--keep-deleted")
    link.catch_up("--group", "indexer", "--group", "moved")
    target.commit("moved", "indexed", 2)
    for group in ("moved", "indexer"):
        source.run("group", "delete", group)
    link.until(lambda status: "'indexer': it has offsets here that the source lacks" in "".join(status["notes"]))
    check_contains(link("verify"), "indexer")
    check_contains(link("alter", "--no-keep-deleted", code=1), "lose the records", "--yes")
    link("alter", "--no-keep-deleted", "--yes")
    process.wait_until(lambda: "indexer" not in target.run("group", "list").text, 60, "the deletion", step_s=0.05)
    link("promote")
    check_equal(committed(target, "moved", "indexed"), (0, 2), "the group that has moved")
    check_contains(target.log_text(), "the source of their cluster link no longer has them")
    link("delete")


@cases.case
def a_topic_with_two_underscores_is_copied_once_it_is_named(source, target):
    filled(source, "plain_offsets")
    filled(source, "__connect_offsets")
    left_behind = "__connect_offsets: it is not copied"
    check_contains(checked(source, target, "--topics", ".*_offsets"), left_behind)
    link = Link(target, "named").create(source, ".*_offsets").catch_up()
    for action in (["status"], ["verify"], ["promote", "--dry-run"]):
        check_contains(link(*action), left_behind)
    link("alter", "--topics", ".*_offsets,__.*")
    link.until(lambda status: status["topic_count"] == 2)
    check("not copied" not in link.catch_up()("promote"), "a topic is left behind")
    check_equal(values(target, "__connect_offsets"), ["a", "b"], "the records")
    link("delete")


@cases.case
def the_status_keeps_the_groups_of_a_source_that_is_down(source, target):
    source.commit("two\nlines", filled(source, "watched"), 1)
    link = Link(target, "watched").create(source, "watched").catch_up("--group", "two\nlines")
    source.kill()
    (group,) = link.until(lambda status: status["is_source_reachable"] is False)["groups"]
    check_equal((group["name"], group["is_stale"], group["can_move"]), ("two\nlines", True, False), "the group")
    check_contains(link("status", code=1), "lag unknown", "time left unknown", "last known state")
    source.start()
    link.until(lambda status: status["lag"] == 0 and [one["can_move"] for one in status["groups"]] == [True])


if __name__ == "__main__":
    with (
        single_node("shared", offset_metadata_max_bytes=32_000) as first,
        single_node("new", offset_metadata_max_bytes=5_000) as second,
    ):
        main(cases, first, second)
