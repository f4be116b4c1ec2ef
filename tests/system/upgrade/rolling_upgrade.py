"""A rolling upgrade of three nodes under load: forward, back, forward, then finalized. run.sh starts it with a release
and its program."""

import hashlib
import random
import sys
import time

import cluster
import load
import process
import released
import sandbox
import wire
from confluent_kafka import KafkaError, KafkaException, Producer
from feature_workload import FeatureWorkload
from report import check, check_equal
from service_workload import ServiceWorkload
from workload import Workload, client_settings, read_all, send

RELEASE, OLD = sys.argv[1:]
NEW = released.program(RELEASE)
IS_FIRST = RELEASE == released.FIRST
VERSION = {OLD: "old", NEW: "new"}
RELEASED_LEVEL, WORKLOAD = {
    released.FIRST: (7, Workload),
    released.SECOND: (8, FeatureWorkload),
    released.THIRD: (9, ServiceWorkload),
    released.FOURTH: (10, ServiceWorkload),
    released.FIFTH: (11, ServiceWorkload),
    released.SIXTH: (12, ServiceWorkload),
    released.SEVENTH: (13, ServiceWorkload),
    released.EIGHTH: (14, ServiceWorkload),
}[RELEASE]
NEWEST_LEVEL = 15  # of this version. Finalizing does not lock out a release that has it too.
LARGE_VALUE = random.Random(1).randbytes(10_000_000)  # 0.1.0 stores batches of up to 8 MiB


def file_digests(member):
    return {
        (path, hashlib.sha256(path.read_bytes()).hexdigest())
        for folder in released.data_directories(member)
        for path in folder.rglob("*")
        if path.is_file() and path.name != "lock"
    }


class Upgrade:
    def __init__(self, brokers):
        self.brokers, self.workload = brokers, WORKLOAD(brokers)
        self.topics = {}  # created along the way -> the values in partition 0
        self.mixed_controllers = set()
        self.began = time.monotonic()

    def controller(self):
        return self.brokers.member(self.brokers.controller())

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
        if all(
            m.binary == NEW for m in self.brokers.alive()
        ):  # the release cannot place a replica on a broker that is down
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
            member.command("topic", "alter", f"{topic}-deleted", "--partitions", 2, "--option", "retention.ms=1h")
            (found,) = member.command("topic", "describe", f"{topic}-deleted")
            check_equal(len(found["partitions"]), 2, "partitions of an altered topic")
            check_equal(
                {o["name"]: o["value"] for o in found["options"]}["retention.ms"], "3600000", "an altered config"
            )
            member.command("topic", "delete", f"{topic}-deleted")
        self.workload.administer()
        self.report("admin operations")
        if RELEASED_LEVEL < NEWEST_LEVEL:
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
        """(error of raising the topic's limit, its message, error of the write)"""
        outcome = self.brokers.ask(
            lambda c: c.set_config(wire.TOPIC_RESOURCE, "topic-0", "max.message.bytes", 50_000_000)
        )
        self.workload.advance()
        try:
            send(
                Producer(client_settings(self.brokers, enable_idempotence=True, message_max_bytes=20_000_000)),
                "topic-0",
                [(None, LARGE_VALUE)],
            )
        except KafkaException as error:
            return *outcome, error.args[0].code()
        self.topics["topic-0"].append(LARGE_VALUE)
        return *outcome, 0

    def large_record_is_refused(self):
        if not IS_FIRST:
            return
        config_error, message, write_error = self.write_large_record()
        check_equal(
            (config_error, write_error),
            (KafkaError.INVALID_CONFIG, KafkaError.MSG_SIZE_TOO_LARGE),
            "errors before finalizing",
        )
        check("metadata.version" in message, f"the refusal does not name the feature level: {message}")
        self.report("a record of 10 MB is refused")

    def upgrade_command(self, *flags):
        """metadata.version (before, after)"""
        (result,) = self.brokers.members[0].command("cluster", "upgrade", *flags)
        return next((f["from"], f["to"]) for f in result["features"] if f["name"] == "metadata.version")

    def finalize(self):
        level, newest = self.upgrade_command("--dry-run")
        check_equal((level, newest), (RELEASED_LEVEL, NEWEST_LEVEL), "levels of a dry run")
        self.large_record_is_refused()
        check_equal(self.upgrade_command(), (level, newest), "levels of the upgrade")
        check_equal(self.upgrade_command(), (newest, newest), "levels of a second upgrade")
        config_error, message, write_error = self.write_large_record()
        check_equal((config_error, write_error), (0, 0), f"errors after finalizing ({message})")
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
        self.roll(NEW)
        self.large_record_is_refused()
        # The release must read the new version's metadata snapshot and recover from its journal.
        released.force_snapshot(self.brokers, load.TOPIC)
        self.roll(OLD, crash_first=True)
        self.roll(NEW, crash_first=True)
        self.finalize()
        if RELEASED_LEVEL < NEWEST_LEVEL:
            self.old_binary_is_refused()
        self.report(self.workload.finish())


def main():
    brokers = cluster.Cluster(process.workdir("upgrade"), settings={"group_initial_rebalance_delay_ms": 0})
    for member in brokers.members:
        member.binary, member.start_deadline_s, member.stop_deadline_s = OLD, 60, 60
    if RELEASE >= released.THIRD:
        released.add_third_options(brokers)
    try:
        with brokers:
            Upgrade(brokers).run()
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
    print("upgrade: passed")


if __name__ == "__main__":
    sandbox.enter()
    main()
