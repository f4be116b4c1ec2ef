"""What the tests of a migration share: a destination cluster, its `troupe link` commands, and kcat as the independent
judge."""

import pathlib
import struct

import cluster
import linked
import process
import wire
from report import check, check_equal, expect

SMALL = {
    "offsets_topic_num_partitions": 1,
    "transaction_state_log_num_partitions": 1,
    "group_initial_rebalance_delay_ms": 0,
}
LEVELS = ("read_uncommitted", "read_committed")
PATIENCE_S = 90


def properties(values):
    return "".join(f"{key}={value}\n" for key, value in values.items())


def report_of(brokers, *arguments):
    """(exit code, JSON object)"""
    done = brokers.run(*arguments, "--json", code=None)
    check(done.out.startswith("{"), f"troupe {arguments}: exit {done.returncode}: {done.text[-1500:]}")
    return done.returncode, done.rows[0]


def write(brokers, topic, lines, *options, partition=0):
    """Lines are KEY:VALUE; an empty value is a tombstone."""
    brokers.kcat("-P", "-t", topic, "-p", partition, "-K:", "-Z", *options, lines=lines)


def numbered(first, end, prefix="v"):
    return [f"k{i}:{prefix}{i}" for i in range(first, end)]


def records(brokers, topic, level="read_uncommitted"):
    """Every record with its partition, offset, timestamp and its type, key, value and headers."""
    done = brokers.kcat(
        "-C", "-t", topic, "-e", "-J", "-X", f"isolation.level={level}", "-Xcheck.crcs=true", "-Xfetch.wait.max.ms=20"
    )
    found = [{**row, "broker": None} for row in done.rows]
    return sorted(found, key=lambda record: record["partition"])


def values(brokers, topic, level="read_committed"):
    return [record["payload"] for record in records(brokers, topic, level)]


def check_same_records(source, mirror, topic):
    """Returns how many there are at each isolation level."""
    counts = []
    for level in LEVELS:
        there, here = records(source, topic, level), records(mirror, topic, level)
        for left, right in zip(there, here, strict=False):
            check_equal(right, left, f"a record of {topic} with {level}")
        check_equal(len(here), len(there), f"records of {topic} with {level}")
        counts.append(len(here))
    return tuple(counts)


def bounds(brokers, topic, partition=0):
    """(log start offset, high watermark)"""
    with brokers.connect_leader(topic, partition) as connection:
        return tuple(connection.list_offset(topic, partition, time)[2] for time in (-2, -1))


def leader_epoch(brokers, topic):
    """Of partition 0, from ListOffsets."""
    with brokers.connect_leader(topic) as connection:
        response = connection.call(
            2, 4, struct.pack(">ibi", -1, 0, 1) + wire.string(topic) + struct.pack(">iiiq", 1, 0, -1, -1)
        )
    return struct.unpack(">i", response.data[-4:])[0]


class Destination(cluster.Cluster):
    """A Troupe cluster that may read client.properties files from its folder."""

    deadline_s = 120

    def __init__(self, nodes=1, **settings):
        folder = pathlib.Path(process.workdir("destination"))
        super().__init__(folder, nodes, {**SMALL, "link_config_directory": f'"{folder}"', **settings}, peers=nodes > 1)

    def login_file(self, name, login):
        (self.folder / name).write_text(properties(login))
        return self.folder / name

    def link(self, source, topics, *options, name="old"):
        """Creates a link and waits until it has caught up. `source` is a cluster or an address."""
        self.run(
            "link",
            "create",
            name,
            "--source",
            getattr(source, "address", source),
            "--topics",
            topics,
            "--sync-interval",
            "200ms",
            *options,
        )
        return Link(self, name).catch_up()

    def committed(self, group, topic):
        answers = [
            self.ask(lambda connection: connection.committed_offset(group, topic, 0), of=[member])
            for member in self.alive()
        ]
        return max(answer[1] for answer in answers if answer)


class Link(linked.Link):
    def topic(self, name):
        return next(
            (topic for topic in self.status()["topics"] if topic["name"] == name), {"state": None, "partitions": [{}]}
        )

    def await_fault(self, topic, fault):
        """Returns the messages of the link's problems."""
        expect(lambda: self.topic(topic)["partitions"][0].get("fault"), fault, f"the fault of {topic}")
        return self.problems()

    def problems(self):
        return " | ".join(problem["message"] for problem in self.status()["problems"])

    def differences(self, *options):
        code, report = report_of(self.target, "link", "verify", self.name, *options)
        check_equal(code, 1 if report["differences"] else 0, f"exit code for {report}")
        return report["differences"]


def findings(destination, *options):
    """{(severity, kind, subject): message} of `troupe link check`."""
    code, report = report_of(destination, "link", "check", *options)
    found = {(one["severity"], one["kind"], one["subject"]): one["message"] for one in report["findings"]}
    check_equal(code, int(any(severity == "error" for severity, _, _ in found)), f"exit code for {found}")
    return found
