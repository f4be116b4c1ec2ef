"""A rolling upgrade of three nodes under load: forward, back, forward, then finalized. run.sh starts it with the
previous release's program, and the metadata.version at which that runs."""

import hashlib
import json
import random
import sys
import time

import cluster
import load
import process
import released
import sandbox
import stored_state
import wire
from confluent_kafka import Producer
from report import check, check_equal, expect
from service_workload import ServiceWorkload
from workload import Workload, client_settings, read_all, send

OLD, START_LEVEL = sys.argv[1], int(sys.argv[2])
NEW = released.program(released.PREVIOUS)
VERSION = {OLD: "old", NEW: "new"}
RELEASED_LEVEL = released.LEVELS[released.PREVIOUS]
SERVED_LEVEL = max(START_LEVEL, released.LOWEST_SERVED_LEVEL)
# Finalizing does not lock out a release that has the newest level too.
LOCKS_OUT_RELEASE = RELEASED_LEVEL < released.NEWEST_LEVEL
# A cluster that starts below the release's level has the data of 0.1.0, and was last finalized at that level.
IS_FINALIZED = START_LEVEL == RELEASED_LEVEL
HAS_SERVICES = START_LEVEL >= released.LEVELS[released.THIRD]
SERVICE_FEATURES = {"group.version": 1, "share.version": 1, "transaction.version": 2}
LARGE_VALUE = random.Random(1).randbytes(10_000_000)  # 0.1.0 stored batches of up to 8 MiB


def file_digests(member):
    return {
        (path, hashlib.sha256(path.read_bytes()).hexdigest())
        for folder in released.data_directories(member)
        for path in folder.rglob("*")
        if path.is_file() and path.name != "lock"
    }


class Upgrade:
    def __init__(self, brokers):
        self.brokers, self.workload = brokers, (ServiceWorkload if HAS_SERVICES else Workload)(brokers)
        self.other_features = self.levels()[1]
        self.topics = {}  # created along the way -> the values in partition 0
        self.mixed_controllers = set()
        self.began = time.monotonic()

    def controller(self):
        return self.brokers.member(self.brokers.controller())

    def levels(self):
        """(metadata.version, the levels of the other features)"""
        levels = released.feature_levels(self.brokers)
        return levels.pop("metadata.version"), levels

    def report(self, what):
        versions = " ".join(VERSION[m.binary] for m in self.brokers.members)
        print(
            f"ok {time.monotonic() - self.began:5.0f} s  {versions}, controller {self.controller().name}: {what}",
            flush=True,
        )

    def stop(self, member, crash):
        if crash:
            member.kill()
        else:
            check_equal(member.stop(), 0, f"exit code of {member.name}")
        self.workload.advance()

    def restart(self, member, binary, crash=False):
        self.stop(member, crash)
        self.create_topic(self.brokers.alive()[0])
        self.start(member, binary)

    def start(self, member, binary):
        member.binary = binary
        member.start()
        self.brokers.await_settled()
        self.workload.advance()
        self.workload.table.verify()

    def create_topic(self, through):
        topic = f"topic-{len(self.topics)}"
        through.command("topic", "create", topic, "--partitions", 1, "--replication-factor", 3)
        through.command("produce", topic, input=b"a\nb\nc\n")
        self.topics[topic] = [b"a", b"b", b"c"]
        return topic

    def administer(self):
        """Admin operations through every node, each with its own version's command line."""
        self.mixed_controllers.add(self.controller().binary)
        for member in self.brokers.members:
            topic = self.create_topic(member)
            member.command("topic", "delete-records", topic, "--before", 1)
            del self.topics[topic][0]
            member.command("group", "reset-offsets", topic, "--topic", topic, "--to", 2)
            check_equal(
                [r["value"] for r in member.command("consume", topic, "--group", topic, "--count", 1)],
                ["c"],
                "after a reset",
            )
            member.command("group", "delete", topic)
            for replicas in (2, 3):
                member.command("cluster", "reassign", topic, "--replication-factor", replicas)
            member.command("topic", "create", f"{topic}-deleted")
            member.command(
                "topic", "alter", f"{topic}-deleted", "--partitions", 2, "--option", "retention.ms=1h", "--yes"
            )
            (found,) = member.command("topic", "describe", f"{topic}-deleted")
            check_equal(len(found["partitions"]), 2, "partitions of an altered topic")
            check_equal(
                {o["name"]: o["value"] for o in found["options"]}["retention.ms"], "3600000", "an altered config"
            )
            member.command("topic", "delete", f"{topic}-deleted")
        self.workload.administer()
        self.report("admin operations")
        if LOCKS_OUT_RELEASE:
            self.finalizing_is_refused()
            self.report("finalizing is refused")

    def finalizing_is_refused(self):
        old = [f"node {m.node_id}" for m in self.brokers.members if m.binary == OLD]
        for member in self.brokers.members:
            done = process.run([NEW, "cluster", "upgrade", "--server", member.address], 60)
            message = done.stderr.decode()
            check(
                done.returncode == 1 and (member.binary == OLD or any(name in message for name in old)),
                f"cluster upgrade through {member.name} with old {old}: exit {done.returncode}: {message}",
            )

    def roll(self, binary, crash_first=False):
        """The controller goes last, and restarts once before that, so that both versions lead a mixed cluster."""
        self.mixed_controllers.clear()
        last = self.controller()
        for index, member in enumerate(m for m in self.brokers.members if m is not last):
            self.restart(member, binary, crash_first and index == 0)
            # The first new node has the old controller raise the level.
            expect(self.levels, (SERVED_LEVEL, self.other_features), "the levels of the mixed cluster")
            self.administer()
        self.restart(last, last.binary)
        self.administer()
        check_equal(self.mixed_controllers, {OLD, NEW}, "controllers of the mixed cluster")
        self.restart(last, binary)
        self.verify_topics()
        self.report("rolled")

    def verify_topics(self):
        for topic, values in self.topics.items():
            check_equal([value for _, _, value in read_all(self.brokers, topic)], values, f"records of {topic}")
        for member in self.brokers.alive():
            names = {row["topic"] for row in member.command("topic", "list")}
            check_equal(
                {name for name in names if name.startswith("topic-")},
                set(self.topics),
                f"topics that {member.name} knows",
            )

    def write_large_record(self):
        error, message = self.brokers.ask(
            lambda c: c.set_config(wire.TOPIC_RESOURCE, "topic-0", "max.message.bytes", 50_000_000)
        )
        check_equal(error, 0, f"error of raising the topic's limit ({message})")
        self.workload.advance()
        producer = Producer(client_settings(self.brokers, enable_idempotence=True, message_max_bytes=20_000_000))
        send(producer, "topic-0", [(None, LARGE_VALUE)])
        self.topics["topic-0"].append(LARGE_VALUE)

    def upgrade_command(self, *flags):
        """metadata.version (before, after)"""
        (result,) = self.brokers.members[0].command("cluster", "upgrade", *flags)
        return next((f["from"], f["to"]) for f in result["features"] if f["name"] == "metadata.version")

    def finalize(self):
        level, newest = self.upgrade_command("--dry-run")
        check_equal((level, newest), (SERVED_LEVEL, released.NEWEST_LEVEL), "levels of a dry run")
        check_equal(self.upgrade_command(), (level, newest), "levels of the upgrade")
        check_equal(self.upgrade_command(), (newest, newest), "levels of a second upgrade")
        self.write_large_record()
        self.verify_topics()
        self.report(f"finalized at level {newest}; a record of 10 MB is stored")

    def old_binary_is_refused(self):
        """On every node in turn, the first after kill -9. Meanwhile the other replicas serve all the data."""
        for index, member in enumerate(self.brokers.members):
            self.stop(member, crash=index == 0)
            before, member.binary = file_digests(member), OLD
            done = process.run(member.argv(), 60)
            message = (done.stdout + done.stderr).decode()
            check(
                done.returncode > 0 and "metadata.version" in message,
                f"the old binary: exit {done.returncode}: {message[-800:]}",
            )
            check_equal(file_digests(member) ^ before, set(), "files that the old binary changed")
            self.verify_topics()
            self.start(member, NEW)
        self.report("the old binary refuses to start and changes no file")

    def run(self):
        self.workload.advance()
        released.force_snapshot(self.brokers, load.TOPIC)
        check_equal(self.levels()[0], START_LEVEL, "metadata.version before the roll")
        self.roll(NEW)
        # The release must read the new version's metadata snapshot and recover from its journal.
        released.force_snapshot(self.brokers, load.TOPIC)
        self.roll(OLD, crash_first=True)
        self.roll(NEW, crash_first=True)
        self.finalize()
        if LOCKS_OUT_RELEASE:
            self.old_binary_is_refused()
        self.report(self.workload.finish())


def check_first_topics(brokers):
    """The topics that 0.1.0 has written."""
    first = brokers.members[0]
    found = {f"topic {topic['topic']}": topic for topic in first.command("topic", "describe")}
    for name, stored in json.loads((brokers.folder / "expected.json").read_text())["state"].items():
        if name.startswith("topic ") and not name.startswith("topic __"):
            check_equal(stored_state.observe_topic(first, found[name]), stored, name)


def main():
    if IS_FINALIZED:
        brokers = cluster.Cluster(process.workdir("upgrade"), settings={"group_initial_rebalance_delay_ms": 0})
    else:
        settings = released.SETTINGS | {"auto_leader_rebalance_enable": "true"}
        brokers = cluster.Cluster(released.unpack("cluster-stopped", released.FIRST), settings=settings)
    for member in brokers.members:
        member.binary, member.start_deadline_s, member.stop_deadline_s = OLD, 60, 60
    if HAS_SERVICES and not IS_FINALIZED:
        with brokers:
            released.raise_features(brokers, {"metadata.version": START_LEVEL, **SERVICE_FEATURES})
            check_equal(brokers.stop(), 0, "exit code of the nodes")
    if HAS_SERVICES:
        released.add_third_options(brokers)
    try:
        with brokers:
            brokers.await_settled()
            Upgrade(brokers).run()
            if not IS_FINALIZED:
                check_first_topics(brokers)
            check_equal(brokers.stop(), 0, "exit code of the nodes")
    except Exception:
        for member in brokers.members:
            print(
                f"--- end of the log of {member.name} ({VERSION[member.binary]})\n{member.log_text()[-2000:]}",
                file=sys.stderr,
            )
        raise
    for member in brokers.members:
        released.verify_files(member)
    print(f"upgrade from metadata.version {START_LEVEL}: passed")


if __name__ == "__main__":
    sandbox.enter()
    main()
