"""Unclean elections, older copies, and the records that a node sets aside."""

import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cluster
import node
import process
import transaction_wire
from commands import troupe
from report import Cases, check_contains, check_equal, expect, main

cases = Cases("set aside")
RECORDS = [f"record-{number}-" + "x" * 1000 for number in range(3000)]
ELECT = ("cluster", "elect-leaders", "orders", "--unclean")


def set_aside(data):
    return troupe("log", "set-aside", data, "--json").rows


def kept_values(data):
    folders = [one["path"] for one in set_aside(data) if one["reason"]]
    return [row["value"] for path in folders for row in troupe("log", "dump", path, "--records", "--json").rows]


def lose_both_complete_replicas(made):
    """Returns the third, which is stopped. Its log has several segments."""
    survivor, *lost = made.members
    made.produce(made.create_topic("orders", configs={"segment.bytes": "1048576"}), RECORDS)
    survivor.stop()
    expect(lambda: len(made.partitions("orders")[0][2]), 2, "the size of the ISR")
    for member in lost:
        member.stop()
        shutil.rmtree(member.data)
    for member in lost:
        member.start()
    expect(lambda: made.partitions("orders")[0][0], -1, "the leader")
    return survivor


@cases.case
def the_log_with_records_wins():
    with cluster.Cluster(process.workdir("best"), controllers=1) as made:
        lose_both_complete_replicas(made).start()
        made.await_membership()
        shown = made.run(*ELECT, "--dry-run").out
        check_contains(shown, "broker 1 would lead", "has offsets 0 to 2999 and loses none", "broker 2 has no records")
        check_equal(made.partitions("orders")[0][0], -1, "the leader after a dry run")
        made.run(*ELECT)
        made.await_settled("orders")
        check_equal(made.values("orders") == RECORDS, True, "that all records are there")


@cases.case
def a_replica_that_returns_too_late_sets_its_records_aside():
    with cluster.Cluster(process.workdir("late"), controllers=1) as made:
        late = lose_both_complete_replicas(made)
        check_contains(
            made.run(*ELECT).err, "will lead", "broker 1 is not available, and loses whatever it has from offset 0 on"
        )
        late.start()
        made.await_settled("orders")
        made.produce("orders", [one.upper() for one in RECORDS])
        expect(lambda: kept_values(late.data) == RECORDS, True, "that all records are set aside")
        expect(lambda: f"troupe log set-aside {late.data}" in made.run("status", code=None).text, True, "the warning")
        check_contains(troupe("log", "set-aside", late.data, "--free", code=1).text, "orders-0, offsets 0 to 2999")
        troupe("log", "set-aside", late.data, "--free", "--yes")
        expect(lambda: "set aside" in made.run("status", code=None).text, False, "the warning")


@cases.case
def a_topic_that_older_metadata_lack_stays_for_a_day():
    folder = pathlib.Path(process.workdir("older"))
    first, second = folder / "first", folder / "second"
    with node.Node(folder, data=first, settings={"log.dirs": f"{first},{second}"}) as broker:
        process.run(["cp", "-a", "--sparse=always", str(first), str(folder / "snapshot")], 60)
        broker.create_topic("orders", 2)
        for partition in (0, 1):
            broker.produce("orders", RECORDS[:10], "-p", partition)
        broker.kill()  # so the records are only in the journal
        shutil.rmtree(first)
        (folder / "snapshot").rename(first)
        broker.start()
        expect(lambda: kept_values(second), RECORDS[:10], "the records")
        entry = pathlib.Path(set_aside(second)[0]["path"])
        entry.rename(entry.with_name(f"{int(entry.name.split('-')[0]) - 86_400_000}-1"))
        expect(lambda: set_aside(second), [], "what is left after a day")


@cases.case
def a_dump_has_committed_records_unless_asked_otherwise():
    settings = {"transaction_state_log_num_partitions": 1}
    with cluster.Cluster(process.workdir("dump"), settings=settings, controllers=1) as made:
        transaction_wire.Producer(made, made.create_topic("orders")).run(False, True, None)
        absent = made.members[2]
        absent.stop()
        made.run("topic", "delete", "orders", "--yes")
        absent.start()
        expect(lambda: len(kept_values(absent.data)), 1, "the committed records")
        dump = ("log", "dump", set_aside(absent.data)[0]["path"], "--records", "--json")
        shown = troupe(*dump)
        check_equal(shown.rows[0]["offset"], 2, "the offset of the committed record")
        check_contains(set_aside(absent.data)[0]["reason"], "orders (")
        check_contains(shown.err, "Left out 1 aborted record and 1 record of unfinished")
        check_equal([row["offset"] for row in troupe(*dump, "--uncommitted").rows], [0, 1, 2, 3, 4], "all offsets")
        absent.stop()
        check_contains(troupe("log", "dump", f"{absent.data}/set-aside/").err, "in the folders below")
        check_contains(troupe("log", "dump", absent.data).err, "--journal")


@cases.case
def a_voter_from_a_copy_is_named_and_a_recovery_keeps_the_newer_topic():
    with cluster.Cluster(process.workdir("voter")) as made:
        # Only followers stop in order, so no term begins that the copy could repeat.
        copied = made.member(made.controller())
        current, behind = (member for member in made.members if member is not copied)
        process.run(["cp", "-a", "--sparse=always", str(copied.data), str(made.folder / "snapshot")], 60)
        behind.stop()
        current.produce(made.create_topic("orders", replicas=2), RECORDS[:10])
        current.stop()  # which stores its commit index
        copied.kill()
        shutil.rmtree(copied.data)
        (made.folder / "snapshot").rename(copied.data)
        copied.launch()
        behind.start()
        process.wait_until(copied.answers, 60, "the copy's first answer")
        made.controller()
        current.launch()
        expect(lambda: "lacks committed metadata" in current.log_text(), True, "the error")
        for member in made.members:
            member.kill()
        troupe("recover", made.file, "--name", current.name, "--yes")
        current.start()
        for member in (copied, behind):
            member.launch().ended()
            troupe("recover", made.file, "--name", member.name, "--rejoin", "--yes")
            member.start()
        made.await_settled("orders")
        check_equal(made.values("orders"), RECORDS[:10], "the records")


if __name__ == "__main__":
    main(cases)
