"""Nodes that are killed with cached records, as the command line shows it. Removing the spool stands for a power cut."""

import contextlib
import shutil

import cluster
import node
import process
from report import Cases, check, check_equal, main

cases = Cases("write-caching")
TOPIC = "clicks"
CACHED = {"write.caching": "true", "flush.ms": "3600000"}


def cut_power(broker):
    broker.kill()
    shutil.rmtree(broker.data / "spool")


def consume(broker):
    done = broker.consume(TOPIC, "--group", "readers")
    return done.out.split(), done.err


@cases.case
def a_group_that_was_stopped_skips_nothing():
    """The log is refilled to below and to beyond the committed offset."""
    with node.Node(process.workdir("write-caching"), settings={"group_initial_rebalance_delay_ms": 0}) as broker:
        broker.create_topic(TOPIC, 1, CACHED)
        broker.produce(TOPIC, ["kept"])
        check_equal(broker.stop(), 0, "the exit code")
        broker.start()
        check("unclean" not in broker.log_text(), "a clean stop is reported as unclean")
        check_equal(consume(broker)[0], ["kept"], "records after a clean stop")
        for count in (2, 8):
            broker.produce(TOPIC, ["lost"] * 5)
            check_equal(consume(broker)[0], ["lost"] * 5, "cached records")
            cut_power(broker)
            broker.start()
            new = [f"new{i}" for i in range(count)]
            broker.produce(TOPIC, new)
            read, warnings = consume(broker)
            check_equal(read, new, "records after the loss")
            check("was truncated" in warnings, f"no warning: {warnings}")
            check_equal(broker.stop(), 0, "the exit code")
            broker.start()
        check(
            "acknowledged records from offset 1 on may be lost" in broker.log_text(),
            "the node does not report the loss",
        )


@cases.case
def killed_processes_lose_nothing():
    with cluster.Cluster(process.workdir("killed")) as made:
        made.create_topic(TOPIC, configs=CACHED)
        written = []
        for round_ in range(2):
            written += [f"{round_}-{i}" for i in range(200)]
            made.produce(TOPIC, written[-200:])
            for member in made.members:
                member.kill()
            made.start()
            check_equal(made.values(TOPIC), written, "records")
        check(not any("unclean" in member.log_text() for member in made.members), "a node counts as unclean")


@cases.case
def the_longest_log_leads_after_a_power_cut():
    """A follower leaves the ISR with everything synced, and is the last to return."""
    with cluster.Cluster(process.workdir("longest"), settings={"unclean_recovery_timeout_ms": 600_000}) as made:
        made.create_topic(TOPIC, configs=CACHED)
        made.produce(TOPIC, ["a", "b"])
        synced, *others = sorted(made.members, key=lambda member: member.node_id == made.leaders(TOPIC)[0])
        check_equal(synced.stop(), 0, "the exit code")
        for member in others:
            member.kill()
        for member in others:
            shutil.rmtree(member.data / "spool")
            member.launch()

        def explanation():
            text = others[0].run("topic", "describe", TOPIC, code=None).out
            return "the longest log leads" in text and text

        check(f"missing: broker {synced.node_id}" in process.wait_until(explanation, 30, "describe"), "who is missing")
        check("waiting" in others[0].run("status", code=None).out, "status does not explain the wait")
        synced.start()
        process.wait_until(lambda: [len(isr) for _, _, isr in made.partitions(TOPIC)] == [3], 30, "all to be in sync")
        check_equal(made.values(TOPIC), ["a", "b"], "records")


@cases.case
def compaction_does_not_lose_a_synced_value_with_a_cached_one():
    """A follower has compacted in favour of a value that the others lose, and returns after the election."""
    settings = {"unclean_recovery_timeout_ms": 0, "log_retention_check_interval_ms": 200}
    with cluster.Cluster(process.workdir("compacted"), settings=settings) as made:
        made.create_topic(TOPIC, configs={"cleanup.policy": "compact", "segment.ms": 1, "min.cleanable.dirty.ratio": 0})
        made.produce(TOPIC, ["key:synced-value"], "-k", ":")
        made.run("topic", "alter", TOPIC, "-o", "write.caching=true", "-o", "flush.ms=1h")
        for member in made.members:
            process.wait_until((member.data / "cached-topics").exists, 20, "write caching")
        made.produce(TOPIC, ["key:cached-value"], "-k", ":")
        made.produce(TOPIC, ["other:cached-too"], "-k", ":")
        late, *others = sorted(made.members, key=lambda member: member.node_id == made.leaders(TOPIC)[0])

        def stored():
            with contextlib.suppress(FileNotFoundError):  # compaction has just removed it
                return b"".join(path.read_bytes() for path in late.data.glob("topics/*/*/*.log"))
            return b""

        late.stop()
        late.start()
        process.wait_until(
            lambda: b"cached-value" in (data := stored()) and b"synced-value" not in data, 60, "compaction"
        )
        late.stop()
        for member in others:
            member.kill()
        for member in others:
            shutil.rmtree(member.data / "spool")
            member.launch()
        process.wait_until(lambda: made.led_by_somebody(TOPIC, 1), 30, "a leader")
        late.start()
        process.wait_until(lambda: [len(isr) for _, _, isr in made.partitions(TOPIC)] == [3], 30, "all to be in sync")
        check_equal(made.values(TOPIC), ["synced-value"], "records")
        process.wait_until(lambda: b"synced-value" in stored(), 30, "the follower to store the synced value")


if __name__ == "__main__":
    main(cases)
