"""A native consumer shares a group with librdkafka, as its leader and as a follower. With KAFKA_HOME set, also with
Java."""

import functools
import os
import pathlib

import node
import process
from report import Cases, check_equal, main

PARTITIONS = 4
JAVA_ASSIGNORS = {"range": "RangeAssignor", "cooperative-sticky": "CooperativeStickyAssignor"}
cases = Cases("mixed_groups")


def native(server, topic, assignor):
    return [os.environ["TROUPE_NATIVE_MEMBER"], server, topic, assignor]


def kcat(server, topic, assignor):
    strategy = [] if assignor == "default" else ["-X", f"partition.assignment.strategy={assignor}"]
    return [
        "kcat",
        "-qu",
        "-b",
        server,
        *strategy,
        "-X",
        "auto.offset.reset=earliest",
        "-X",
        "heartbeat.interval.ms=100",
        "-X",
        "auto.commit.interval.ms=50",
        "-X",
        "fetch.wait.max.ms=50",
        "-G",
        topic,
        topic,
    ]


def java(server, topic, assignor):
    settings = (
        ["group.protocol=consumer"]
        if assignor == "default"
        else [
            f"partition.assignment.strategy=org.apache.kafka.clients.consumer.{JAVA_ASSIGNORS[assignor]}",
            "heartbeat.interval.ms=100",
        ]
    )
    return [
        "java",
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "-cp",
        f"{node.Kafka.home}/libs/*",
        "org.apache.kafka.tools.consumer.ConsoleConsumer",
        "--bootstrap-server",
        server,
        "--topic",
        topic,
        "--group",
        topic,
        "--from-beginning",
        *(word for setting in settings for word in ("--command-property", setting)),
    ]


def share_and_take_over(topic, clients, assignor, broker):
    broker.create_topic(topic, PARTITIONS)
    outputs = [broker.folder / f"{topic}-{i}" for i in range(2)]
    written = []

    def start(i):
        return process.launch(
            clients[i](broker.address, topic, assignor), outputs[i], errors_path=broker.folder / "errors"
        )

    def seen(i):
        return (
            [line for line in outputs[i].read_text().split() if line.startswith("value-")]
            if outputs[i].exists()
            else []
        )

    def shares():
        """Writes a value to each partition; how many of them each member has printed."""
        values = [f"value-{len(written) + p}" for p in range(PARTITIONS)]
        written.extend(values)
        for partition, value in enumerate(values):
            broker.kcat("-P", "-t", topic, "-p", partition, lines=[value])
        process.wait_until(lambda: set(written) <= {*seen(0), *seen(1)}, 60, "every value")
        return [len(set(values) & set(seen(i))) for i in range(2)]

    members = [start(0)]
    check_equal(shares(), [4, 0], "partitions of the first member alone")
    members.append(start(1))
    process.wait_until(lambda: shares() == [2, 2], 60, "an even split", 0.5)
    mine = clients.index(native)
    members[mine].terminate()
    check_equal(members[mine].wait(30), 0, "exit code of the native member")
    check_equal(shares()[1 - mine], 4, "partitions after the native member has left")
    members[1 - mine].kill()
    # The other client may fail to commit during a rebalance, which makes the native member repeat a value; not the reverse.
    repeated = [value for value in seen(mine)[0 if mine == 0 else -2 :] if (seen(0) + seen(1)).count(value) > 1]
    check_equal(repeated, [], "values that were printed again after the native member had them")


PAIRINGS = [(kcat, name) for name in ("range", "roundrobin", "cooperative-sticky", "default")]
if "KAFKA_HOME" in os.environ:
    PAIRINGS += [(java, name) for name in (*JAVA_ASSIGNORS, "default")]
for other, strategy in PAIRINGS:
    for order in ([native, other], [other, native]):
        title = f"{order[0].__name__}_then_{order[1].__name__}_{strategy}"
        cases.add(title, functools.partial(share_and_take_over, title, order, strategy))

if __name__ == "__main__":
    SETTINGS = {
        "group_initial_rebalance_delay_ms": 0,
        "offsets_topic_num_partitions": 2,
        "group_consumer_heartbeat_interval_ms": 100,
        "group_consumer_min_heartbeat_interval_ms": 100,
    }
    with node.Node(pathlib.Path(process.workdir("mixed-groups")), settings=SETTINGS) as running:
        main(cases, running)
