"""Broker configs that are altered while the node runs take effect."""

import contextlib
import pathlib
import socket
import time

from cli import cases
import node
import process
from report import check, check_equal, main


def alter(broker, *arguments):
    """Returns once the broker has applied the change."""
    before = broker.log_text().count(" is now ")
    broker.run("cluster", "config", "alter", *arguments)
    process.wait_until(
        lambda: (
            broker.log_text().count(" is now ") >= before + sum(one.startswith(("-c", "--reset")) for one in arguments)
        ),
        30,
        f"the effect of {arguments}",
    )


def threads(broker, prefix):
    count = 0
    for file in pathlib.Path(f"/proc/{broker.pid}/task").iterdir():
        with contextlib.suppress(OSError):  # it may have ended
            count += (file / "comm").read_text().startswith(prefix)
    return count


def serves(broker, host):
    with broker.connect(30) as client:
        client.socket.close()
        client.socket = socket.create_connection(("127.0.0.1", broker.port), 30, (host, 0))
        try:
            return client.api_versions()[0] == 0
        except ConnectionError:
            return False


@cases.case
def threads_follow_the_config_also_after_a_restart(broker):
    workers = threads(broker, "worker-")
    alter(broker, "-cnum.network.threads=2", "-cnum.io.threads=9")
    alter(broker, "--broker=1", "-cnum.network.threads=4")
    process.wait_until(
        lambda: threads(broker, "network-") == 4 and threads(broker, "worker-") > workers, 30, "more threads"
    )
    check_equal(broker.stop(), 0, "exit code")
    broker.start()
    process.wait_until(lambda: threads(broker, "network-") == 4, 30, "the stored count")
    alter(broker, "--broker=1", "--reset=num.network.threads")
    process.wait_until(lambda: threads(broker, "network-") == 2, 30, "the count of all brokers")


@cases.case
def connections_are_limited(broker):
    alter(broker, "-cmax.connections.per.ip=0", "-cmax.connections.per.ip.overrides=127.0.0.1:100,127.0.0.3:1")
    check_equal([serves(broker, host) for host in ("127.0.0.2", "127.0.0.3")], [False, True], "served")
    alter(broker, "--reset=max.connections.per.ip", "-cmax.connection.creation.rate=10")
    begin = time.monotonic()
    check(all(serves(broker, "127.0.0.2") for _ in range(8)), "a connection was closed")
    check(
        time.monotonic() - begin >= 0.5, "16 connections were accepted without a delay"
    )  # a slow machine only adds to it
    alter(broker, "--reset=max.connection.creation.rate")


@cases.case
def a_throttled_cleaner_resumes_with_several_threads(broker):
    def values():
        return broker.run("consume", "compacted", "--from-beginning", "-e").out.split()

    alter(broker, "-clog.cleaner.io.max.bytes.per.second=1", "-clog.cleaner.dedupe.buffer.size=8M")
    broker.create_topic("compacted", 4, {"segment.ms": "100", "min.cleanable.dirty.ratio": "0"})
    for partition in range(4):
        broker.run("produce", "compacted", "-k:", "-p", partition, input=b"k:old\n" * 1000 + b"k:new\n")
    time.sleep(0.2)  # after segment.ms, the next record rolls the segment
    for partition in range(4):
        broker.run("produce", "compacted", "-k:", "-p", partition, input=b"other:new\n")
    check_equal(broker.stop(), 0, "exit code")  # writes the segments, which otherwise takes seconds
    broker.start()
    broker.run("topic", "alter", "compacted", "-ccleanup.policy=compact", "--yes")
    time.sleep(1.5)  # an unthrottled cleaner finishes meanwhile
    check(values().count("old") >= 3000, "the throttle had no effect")
    alter(broker, "--reset=log.cleaner.io.max.bytes.per.second", "-clog.cleaner.threads=3")
    process.wait_until(lambda: values() == ["new"] * 8, 60, "compaction", 0.1)


@cases.case
def the_log_level_changes(broker):
    broker.run("cluster", "config", "alter", "-clog.level=WARN", "-cmax.connections.per.ip=777")
    alter(broker, "--reset=log.level")
    check("is now 777" not in broker.log_text(), "a message below the level")


@cases.case
def bad_values_are_refused(broker):
    for setting, cause in {
        "num.network.threads=257": "1 to 256",
        "log.cleaner.threads=0": "1 to 16",
        "log.cleaner.dedupe.buffer.size=5": "from 1048576",
        "max.connections.per.ip.overrides=host": "IP:COUNT",
        "max.connections.per.ip=0": "only together",
    }.items():
        said = broker.refused("cluster", "config", "alter", "--broker=1", "-c", setting)
        check(cause in said, said)


if __name__ == "__main__":
    with node.Node(
        process.workdir("cli-dynamic"),
        settings={
            "admin_listener": "off",
            "num_network_threads": 1,
            "num_io_threads": 1,
            "log_retention_check_interval_ms": 100,
        },
    ) as started:
        main(cases, started)
