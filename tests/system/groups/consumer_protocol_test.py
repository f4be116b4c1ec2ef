"""The error codes and configs of the consumer protocol. Also passes against Kafka: TROUPE_PEER=kafka."""

import node
import process
import released
from group_wire import GROUP_RESOURCE, heartbeat, joining
from report import Cases, Skip, check, check_equal, main

cases = Cases("consumer-protocol")
JOIN = joining("t")


@cases.case
def a_bad_join_creates_no_group(c):
    for change, error in [
        ({"rebalance_ms": -1}, 42),
        ({"topics": None}, 42),
        ({"owned": None}, 42),
        ({"instance": ""}, 42),
        ({"assignor": "sticky"}, 112),
        ({"regex": "("}, 128),
        ({"regex": "(?=t)"}, 128),
    ]:
        reply = heartbeat(c, "bad", "m", 0, **{**JOIN, **change})
        check_equal((reply.error, bool(reply.message)), (error, True), str(change))
    for group, member, epoch in [("", "m", 0), ("bad", "", 0), ("bad", "m", -2), ("bad", "m", -3)]:
        check_equal(heartbeat(c, group, member, epoch, **JOIN).error, 42, str((group, member, epoch)))
    check_equal(heartbeat(c, "bad", "m", 1).error, 69, "a heartbeat without a group")


@cases.case
def members_are_fenced(c):
    epoch = heartbeat(c, "fence", "a", 0, instance="i", **JOIN).epoch
    check_equal(heartbeat(c, "fence", "a", epoch + 5).error, 110, "a future epoch")
    check_equal(heartbeat(c, "fence", "b", epoch).error, 25, "an unknown member")
    check_equal(heartbeat(c, "fence", "b", 0, instance="i", **JOIN).error, 111, "an instance in use")
    check_equal(heartbeat(c, "fence", "a", -2, instance="i").epoch, -2, "a static leave")
    check_equal(
        heartbeat(c, "fence", "b", 0, instance="i", **JOIN).assignment[0][1], [0, 1], "the successor's partitions"
    )
    check_equal(heartbeat(c, "fence", "a", epoch, instance="i").error, 82, "the predecessor")


@cases.case
def version_0_gets_its_member_id(c):
    joined = heartbeat(c, "old", "", 0, version=0, **JOIN)
    check_equal(
        heartbeat(c, "old", joined.member, joined.epoch, version=0, owned=joined.assignment).error, 0, "with that id"
    )


@cases.case
def group_configs_reach_a_running_group(c):
    joined = heartbeat(c, "tuned", "m", 0, **JOIN)
    check_equal(joined.interval_ms, 5000, "the default")
    for key, value in [
        ("consumer.heartbeat.interval.ms", 10),
        ("consumer.session.timeout.ms", 999999),
        ("consumer.nothing", 1),
    ]:
        error, message = c.set_config(GROUP_RESOURCE, "tuned", key, value)
        check(error == 40 and key in message, f"{key}={value}: {error} {message}")
    check_equal(c.set_config(GROUP_RESOURCE, "tuned", "consumer.heartbeat.interval.ms", 7000)[0], 0, "a valid value")
    process.wait_until(lambda: heartbeat(c, "tuned", "m", joined.epoch).interval_ms == 7000, 10, "the new interval")


@cases.case
def an_upgraded_cluster_must_be_finalized(_):
    if node.PEER == "kafka":
        raise Skip("needs Troupe's data")
    with released.restore("single-stopped") as old, old.connect() as c:
        reply = heartbeat(c, "finished", "m", 0, **JOIN)
        check(reply.error == 35 and "troupe cluster upgrade" in reply.message, str(reply))
        old.command("cluster", "upgrade")
        process.wait_until(
            lambda: heartbeat(c, "finished", "m", 0, **joining("stamped")).assignment, 10, "an assignment"
        )


if __name__ == "__main__":
    with node.broker(process.workdir("consumer-protocol"), settings={"offsets_topic_num_partitions": 1}) as broker:
        broker.create_topic("t", 2)
        with broker.connect() as connection:
            main(cases, connection)
