"""Consumer groups as kcat 1.7.1 takes part in them, on one node or on three: judged by which records come out, and how often.

Run alone: TROUPE_BIN=build/release/troupe [NODES=3] tests/system/clients/groups_test.py [part of a case's name ...]
"""
import concurrent.futures
import contextlib
import os
import pathlib
import re
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cluster  # noqa: E402
import node  # noqa: E402
import process  # noqa: E402
from report import Cases, check_equal, main  # noqa: E402

NODES = int(os.environ.get("NODES", 1))
PARTITIONS = 4
cases = Cases("groups" if NODES == 1 else f"groups-{NODES}")
SETTINGS = [x for option in ("auto.offset.reset=earliest", "session.timeout.ms=6000", "heartbeat.interval.ms=300",
                             "auto.commit.interval.ms=200", "topic.metadata.refresh.interval.ms=2000") for x in ("-X", option)]


class Member:
    """A kcat that reads for a group until it is told to stop."""

    def __init__(self, broker, group, topic, name, *args):
        self.log = broker.folder / f"{group}-{name}.log"
        self.process = process.launch(["kcat", "-b", broker.address, "-G", group, "-u", "-f", "=%p|%o|%s\\n", *SETTINGS, *args, topic],
                                      self.log)

    def text(self):
        return self.log.read_text(errors="replace")

    def rows(self):
        """(partition, offset, value) of everything so far. kcat says what happens in the middle of a row, too."""
        rows = re.sub(r"%[ \d].*\n", "", self.text()).split("\n")[:-1]
        return [(int(p), int(o), value) for p, o, value in (row[1:].split("|", 2) for row in rows if row.startswith("="))]

    def partitions(self):
        """Those that it has now."""
        told = [row for row in self.text().split("\n")[:-1] if "rebalanced" in row]
        return sorted(map(int, re.findall(r"\[(\d+)\]", told[-1]))) if told and "assigned:" in told[-1] else []

    def stop(self, how=signal.SIGTERM):
        self.process.send_signal(how)
        self.process.wait(20)


def send(broker, topic, values):
    """So many to each partition, in turn."""
    for partition in range(PARTITIONS):
        broker.kcat("-P", "-t", topic, "-p", partition, lines=values[partition::PARTITIONS])


def read(broker, group, topic, count):
    """The values that a new member gets, of which there must be as many; it commits and leaves."""
    values = broker.kcat("-G", group, "-q", "-u", "-c", count, *SETTINGS, topic, deadline_s=60).out.split()
    check_equal(len(values), count, f"records read by {group}")
    return values


def numbers(first, last):
    return [f"{i:06}" for i in range(first, last)]


def shared(*members):
    """Whether every partition is with one of them, and each has some."""
    held = [m.partitions() for m in members]
    return all(held) and sorted(sum(held, [])) == list(range(PARTITIONS))


@cases.case
def a_group_goes_on_where_it_was(broker):
    topic = broker.create_topic("once", PARTITIONS)
    send(broker, topic, numbers(0, 1000))
    check_equal(sorted(read(broker, "once", topic, 1000)), numbers(0, 1000), "the first time")
    send(broker, topic, numbers(1000, 1040))
    check_equal(sorted(read(broker, "once", topic, 40)), numbers(1000, 1040), "only what is new")
    check_equal(sorted(read(broker, "another", topic, 1040)), numbers(0, 1040), "another group")


@cases.case
def members_share_partitions_as_they_come_and_go(broker):
    topic = broker.create_topic("shared", PARTITIONS)
    first = Member(broker, "shared", topic, "first")
    process.wait_until(lambda: first.partitions() == [0, 1, 2, 3], 30, "all partitions with the first")
    second = Member(broker, "shared", topic, "second")
    process.wait_until(lambda: shared(first, second), 30, "partitions with both")
    send(broker, topic, numbers(0, 400))
    process.wait_until(lambda: len(first.rows()) + len(second.rows()) >= 400, 20, "all records")
    check_equal(sorted(v for _, _, v in first.rows() + second.rows()), numbers(0, 400), "each record once")
    second.stop()
    process.wait_until(lambda: first.partitions() == [0, 1, 2, 3], 30, "all partitions back with the first")
    third = Member(broker, "shared", topic, "third")
    process.wait_until(lambda: shared(first, third), 30, "partitions with the third")
    third.stop(signal.SIGKILL)
    process.wait_until(lambda: first.partitions() == [0, 1, 2, 3], 40, "those of a member that died")
    send(broker, topic, numbers(400, 440))
    process.wait_until(lambda: set(numbers(400, 440)) <= {v for _, _, v in first.rows()}, 20, "what came later")
    first.stop()


@cases.case
def commits_survive_a_restart_and_a_kill(broker):
    topic = broker.create_topic("kept", PARTITIONS)
    send(broker, topic, numbers(0, 900))
    seen = read(broker, "kept", topic, 300)
    restart(broker, kill=False)
    seen += read(broker, "kept", topic, 300)
    restart(broker, kill=True)
    seen += read(broker, "kept", topic, 300)
    check_equal(sorted(seen), numbers(0, 900), "each record once")


def restart(broker, kill):
    members = broker.members if NODES > 1 else [broker]
    for one in members:
        one.kill() if kill else one.process.send_signal(signal.SIGTERM)
    for one in members:
        one.process.wait(20)
    broker.start()


def commits_do_not_pile_up(broker):
    """Of what is committed again and again the last stays: `__consumer_offsets` is compacted without anybody's doing."""
    topic = broker.create_topic("often", PARTITIONS)
    send(broker, topic, numbers(0, 8))
    read(broker, "often", topic, 8)
    # By default a segment has 100 MiB, and the one that is written to is not compacted.
    broker.run("topic", "alter", "__consumer_offsets", "-o", "segment.bytes=1MiB")

    def stored():
        total = 0
        for file in broker.data.glob("topics/*/*/*.log"):
            with contextlib.suppress(FileNotFoundError):  # replaced in this moment
                total += file.stat().st_size
        return total

    def commit(partition):
        with broker.connect() as c:
            for offset in range(times - 375, times):
                check_equal(c.commit_offset("by hand", topic, partition, offset, "why " * 1000), 0, f"commit of {offset}")
    for times in (375, 750, 1125):
        with concurrent.futures.ThreadPoolExecutor(PARTITIONS) as pool:  # their commits share syncs
            list(pool.map(commit, range(PARTITIONS)))
        process.wait_until(lambda: stored() < 6 << 20, 60, "18 MB of commits in less than 6 MiB")
        broker.kill()
        broker.start()
        with broker.connect() as c:
            process.wait_until(lambda: all(c.committed_offset("by hand", topic, p) == (0, times - 1) for p in range(PARTITIONS)), 20,
                               "the last commits")
    send(broker, topic, numbers(8, 16))
    check_equal(sorted(read(broker, "often", topic, 8)), numbers(8, 16), "only what is new")


def coordinator_of(broker, group):
    """The node that coordinates it."""
    return broker.member(broker.alive()[0].command("group", "describe", group, deadline_s=20)[0]["coordinator"])


def all_committed(broker, group, topic, sent):
    """Whether the coordinator says so; clients take their time to find the next one."""
    with coordinator_of(broker, group).connect() as c:
        return all(c.committed_offset(group, topic, p) == (0, sent // PARTITIONS) for p in range(PARTITIONS))


def the_group_outlives_its_coordinator(broker):
    """Nothing is lost, and nothing read twice that was committed."""
    topic = broker.create_topic("moved", PARTITIONS, configs={"min.insync.replicas": 2})
    members = [Member(broker, "moved", topic, name) for name in ("first", "second")]
    process.wait_until(lambda: shared(*members), 30, "partitions with both")
    sent = 0
    for _ in range(2):
        send(broker, topic, numbers(sent, sent + 200))
        sent += 200
        read_by_all = lambda: {v for m in members for _, _, v in m.rows()}
        process.wait_until(lambda: read_by_all() == set(numbers(0, sent)), 30, "all records before")
        process.wait_until(lambda: all_committed(broker, "moved", topic, sent), 30, "commits of all that was read", step_s=0.1)
        victim = coordinator_of(broker, "moved")
        victim.kill()
        send(broker, topic, numbers(sent, sent + 200))
        sent += 200
        process.wait_until(lambda: read_by_all() == set(numbers(0, sent)), 60, "all records without the coordinator")
        victim.start()
        broker.await_settled(topic)
    process.wait_until(lambda: all_committed(broker, "moved", topic, sent), 30, "commits under the next coordinator", step_s=0.1)
    for member in members:
        member.stop()
    rows = sorted(v for m in members for _, _, v in m.rows())
    check_equal(rows, numbers(0, sent), "each record once")
    send(broker, topic, numbers(sent, sent + 8))
    check_equal(sorted(read(broker, "moved", topic, 8)), numbers(sent, sent + 8), "what a new member reads")


if NODES > 1:
    cases.case(the_group_outlives_its_coordinator)
else:
    cases.case(commits_do_not_pile_up)

if __name__ == "__main__":
    folder = process.workdir("groups")
    settings = {"group_initial_rebalance_delay_ms": 0, "log_retention_check_interval_ms": 200}
    with node.broker(folder, settings=settings) if NODES == 1 else cluster.Cluster(folder, NODES, settings) as started:
        main(cases, started)
