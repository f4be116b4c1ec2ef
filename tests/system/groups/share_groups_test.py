"""Share groups at the level of the protocol. Also passes against Kafka: TROUPE_PEER=kafka."""

import struct

import admin_http
import group_wire
import node
import process
import released
import share_wire
import wire
from report import Cases, Skip, check, check_equal, main
from secure_node import CREATE_ACLS, TOPIC
from share_wire import (
    ACCEPT,
    REJECT,
    RELEASE,
    RENEW,
    Member,
    alter_offset,
    delete_offsets,
    describe,
    heartbeat,
    offsets,
)

cases = Cases("share-groups")
DEAD_LETTERS = "errors.deadletterqueue.topic.name"
ADMIN_PORT = process.free_port()
GROUP, ALL, DENY, DELETE_GROUPS = 3, 2, 2, 42


def needs_troupe():
    if node.PEER == "kafka":
        raise Skip("not in Kafka")


def queue(broker, name, *batch_sizes, configs=None, partitions=1):
    """A topic with these batches in each partition, and a member that reads it from the start."""
    with broker.connect() as c:
        share_wire.configure(c, name, {"share.auto.offset.reset": "earliest", **(configs or {})})
        broker.create_topic(name, partitions)
        for partition in range(partitions):
            c.await_leadership(name, partition)
            for size in batch_sizes:
                check_equal(
                    c.produce(name, partition, wire.batch([b"job %d" % i for i in range(size)]))[0], 0, "produce"
                )
    return Member(broker, name)


def run(first, end, count=1):
    return [(at, count) for at in range(first, end)]


@cases.case
def bad_heartbeats(broker, c):
    bad = [
        ("", "m", 0, ["t"]),
        ("g", "", 0, ["t"]),
        ("g", "m", 0, None),
        ("g", "m", 0, []),
        ("g", "m", -2),
        ("g", "m", 0, ["t"], ""),
    ]
    check_equal([heartbeat(c, *one).error for one in bad], [42] * len(bad), "invalid fields")
    m = queue(broker, "beats")
    check_equal(
        [heartbeat(c, *one).error for one in [("g", m.id, 1), ("beats", "other", 1), ("beats", m.id, m.epoch + 5)]],
        [69, 25, 110],
        "no group, no member, a wrong epoch",
    )


@cases.case
def a_group_has_one_kind(broker, c):
    m = queue(broker, "kind")
    check_equal(describe(c, "kind")[3:7:3], ("Stable", "simple"), "the description")
    m.leave()
    group_wire.heartbeat(c, "consumers", "m", 0, **group_wire.joining("kind"))
    check_equal(
        [
            heartbeat(c, "consumers", m.id, 0, ["kind"]).error,
            describe(c, "consumers")[0],
            alter_offset(c, "consumers", "kind", 0),
            group_wire.heartbeat(c, "kind", "m", 0, **group_wire.joining("kind")).error,
            c.commit_offset("kind", "kind", 0, 1),
        ],
        [69] * 5,
        "requests of the other kind",
    )


@cases.case
def sessions_count_their_requests(broker, _):
    m = queue(broker, "sessions", 1)
    check_equal(
        [
            m.fetch(epoch=1)[0],
            m.acknowledge(epoch=1),
            m.acknowledge(epoch=-1),
            m.acknowledge(epoch=0),
            m.fetch((0, 0, [ACCEPT]))[0],
        ],
        [122, 122, 122, 123, 42],
        "without a session",
    )
    m.take()
    check_equal(
        [
            m.fetch(epoch=9999)[0],
            m.acknowledge(epoch=9999),
            m.fetch(epoch=0)[0],
            m.acknowledge((0, 0, [ACCEPT])),
            m.fetch(renews=True)[0],
        ],
        [123, 123, 0, 0, 42],
        "with one",
    )


@cases.case
def bad_acknowledgements_change_nothing(broker, _):
    a, b = queue(broker, "bad", 3, 3), Member(broker, "bad", version=1)
    check_equal((a.take(records=2), b.take()), (run(0, 3), run(3, 6)), "whole batches")
    malformed = [
        [(1, 0, [1])],
        [(0, 0, [])],
        [(0, 2, [1, 1])],
        [(0, 0, [9])],
        [(0, 0, [RENEW])],
        [(1, 2, [1]), (0, 0, [1])],
        [(7, 7, [1])],
    ]
    check_equal([a.acknowledge(*one) for one in malformed], [42] * len(malformed), "malformed")
    check_equal(
        [a.acknowledge((0, 2, [ACCEPT]), (3, 3, [ACCEPT])), *(b.acknowledge((3, 3, [ACCEPT])) for _ in range(2))],
        [121, 0, 121],
        "not held",
    )
    check_equal([a.acknowledge((0, 2, [ACCEPT])) for _ in range(2)], [0, 0], "held, then below the start offset")


@cases.case
def accept_release_reject_and_renew(broker, c):
    m = queue(broker, "types", 6, configs={"share.delivery.count.limit": 2})
    check_equal(m.take(records=4, exact=True), run(0, 4), "record_limit")
    check_equal(
        m.fetch((0, 3, [ACCEPT, RELEASE, REJECT, RENEW]), records=0, wait_ms=0, max_bytes=0, renews=True)[1][
            0
        ].acknowledge_error,
        0,
        "all four",
    )
    check_equal(m.take(), [(1, 2), (4, 1), (5, 1)], "the released one and the rest")
    check_equal([m.acknowledge((1, 1, [RELEASE]), (4, 5, [ACCEPT])), m.poll()], [0, []], "at the limit")
    check_equal(offsets(c, "types")[1][0][1], 1, "the lag")


@cases.case
def renewal_can_be_disabled(broker, c):
    m = queue(
        broker, "fixed", 1, configs={"share.renew.acknowledge.enable": "false", "consumer.assignment.interval.ms": 0}
    )
    check_equal((m.take(), m.acknowledge((0, 0, [RENEW]), renews=True)), (run(0, 1), 121), "renewing")
    error, message = c.set_config(group_wire.GROUP_RESOURCE, "fixed", "share.renew.acknowledge.enable", "no")
    check(error == 40 and message.endswith("true or false"), message)


@cases.case
def a_session_keeps_a_partition_that_the_broker_learns_of_later(broker, c):
    """A client may have newer metadata than the broker, and names a partition only once."""
    needs_troupe()
    m = queue(broker, "late")
    m.partitions = [0, 1]
    check_equal([one.error for one in m.fetch()[1]], [0, 3], "before it exists")
    m.partitions = []
    broker.command("topic", "alter", "late", "--partitions", 2)
    process.wait_until(lambda: len(heartbeat(c, "late", m.id, 0, ["late"]).assignment[0][1]) == 2, 20, "the assignment")
    c.await_leadership("late", 1)
    c.produce("late", 1, wire.batch([b"job"]))
    check_equal(m.take(), run(0, 1), "its record")
    m.partitions = range(20_003)
    check_equal(m.fetch()[0], 42, "too many unknown partitions")
    m.partitions = []
    check_equal(m.fetch()[0], 0, "the session after that")


@cases.case
def locks_end_with_the_session_the_connection_or_their_timeout(broker, _):
    a, b, c = queue(broker, "ends", 1), Member(broker, "ends"), Member(broker, "ends")
    check_equal((a.take(), b.poll()), ([(0, 1)], []), "locked")
    a.leave()
    check_equal(b.take(), [(0, 2)], "after closing")
    b.connection.socket.close()
    check_equal(c.take(), [(0, 3)], "after a disconnect")
    a, b = queue(broker, "slow", 1, configs={"share.record.lock.duration.ms": 1000}), Member(broker, "slow")
    check_equal((a.take(), b.take(), a.acknowledge((0, 0, [ACCEPT]))), ([(0, 1)], [(0, 2)], 121), "after the timeout")


@cases.case
def partitions_share_the_record_limit_and_take_turns(broker, _):
    m, served = queue(broker, "turns", 200, partitions=3), set()
    m.take(records=2, exact=True)
    for _ in range(60):
        found = [one for one in m.fetch(records=2, exact=True)[1] if one.acquired]
        check(sum(last - first + 1 for one in found for first, last, _ in one.acquired) <= 2, "too many records")
        served |= {one.partition for one in found}
    check_equal(served, {0, 1, 2}, "partitions that were served")


@cases.case
def offsets_are_reset_and_deleted(broker, c):
    def delete_group():
        return c.call(DELETE_GROUPS, 0, struct.pack(">i", 1) + wire.string("reset")).data[-1]

    def reads_from(first):
        m = Member(broker, "reset")
        check_equal((m.take(), m.acknowledge((first, 4, [ACCEPT]))), (run(first, 5), 0), "the records")
        check_equal(
            [alter_offset(c, "reset", "reset", 2), delete_offsets(c, "reset", "reset"), delete_group()],
            [68] * 3,
            "with a member",
        )
        m.leave()

    queue(broker, "reset", 5).leave()
    reads_from(0)
    check_equal(
        [
            alter_offset(c, "reset", "reset", 2),
            alter_offset(c, "reset", "none", 2),
            delete_offsets(c, "reset", "none"),
            delete_offsets(c, "none", "reset"),
        ],
        [0, 3, 3, 69],
        "without members",
    )
    check_equal(
        [offsets(c, "reset"), offsets(c, "reset", version=0), offsets(c, "none"), offsets(c, "reset", [("none", [0])])],
        [(0, [(2, 3, 0)]), (0, [(2, 0)]), (0, []), (0, [(-1, -1, 0)])],
        "offsets",
    )
    reads_from(2)
    check_equal((delete_offsets(c, "reset", "reset"), offsets(c, "reset")), (0, (0, [])), "deleted offsets")
    reads_from(0)
    check_equal((delete_group(), describe(c, "reset")[0]), (0, 69), "a deleted group")
    reads_from(0)


@cases.case
def a_start_beyond_the_end_waits_for_the_log(broker, c):
    queue(broker, "ahead", 2).leave()
    check_equal(alter_offset(c, "ahead", "ahead", 5), 0, "the reset")
    m = Member(broker, "ahead")
    for _ in range(2):
        check_equal([m.poll(wait_ms=500) for _ in range(3)], [[]] * 3, "records below the start")
        check_equal(c.produce("ahead", 0, wire.batch([b"job"] * 2))[0], 0, "produce")
    check_equal(m.take(), run(5, 6), "the records")


@cases.case
def the_start_is_chosen_by_config(broker, c):
    for key, value in [
        ("share.auto.offset.reset", "by_duration:1h"),
        ("share.isolation.level", "x"),
        ("share.delivery.count.limit", 11),
    ]:
        error, message = c.set_config(group_wire.GROUP_RESOURCE, "start", key, value)
        check(error == 40 and key in message, f"{key}={value}: {error} {message}")
    check_equal(
        queue(broker, "old", 2, configs={"share.auto.offset.reset": "by_duration:P18000D"}).take(),
        run(0, 2),
        "by duration",
    )
    m = queue(broker, "new", 2, configs={"share.auto.offset.reset": "latest"})
    check_equal(m.poll(wait_ms=1000), [], "old records")
    c.produce("new", 0, wire.batch([b"new"]))
    check_equal(m.take(), [(2, 1)], "a new record")


@cases.case
def acls_cover_the_group_and_its_topics(broker, c):
    def deny(resource):
        c.call(
            CREATE_ACLS,
            1,
            struct.pack(">ib", 1, resource)
            + wire.string("secret")
            + b"\3"
            + wire.string("User:*")
            + wire.string("*")
            + bytes([ALL, DENY]),
        )

    def errors():
        fetch_error, fetched = m.fetch()
        offsets_error, found = offsets(c, "secret", [("secret", [0])])
        return [
            heartbeat(c, "secret", m.id, 0, ["secret"]).error,
            fetch_error or fetched[0].error,
            m.acknowledge((0, 0, [ACCEPT])),
            describe(c, "secret")[0],
            offsets_error or found[0][2],
        ]

    m = queue(broker, "secret", 1)
    m.take()
    alter_offset(c, "idle", "secret", 0)
    deny(TOPIC)
    process.wait_until(lambda: offsets(c, "secret") == (0, []), 10, "the topic to be hidden")
    check_equal(
        [*errors(), alter_offset(c, "idle", "secret", 0), delete_offsets(c, "idle", "secret")],
        [29] * 7,
        "a denied topic",
    )
    deny(GROUP)
    process.wait_until(lambda: describe(c, "secret")[0] == 30, 10, "the group to be denied")
    check_equal(
        [*errors(), alter_offset(c, "secret", "secret", 0), delete_offsets(c, "secret", "secret")],
        [30] * 7,
        "a denied group",
    )
    if node.PEER != "kafka":
        check_equal(
            c.set_config(group_wire.GROUP_RESOURCE, "idle", DEAD_LETTERS, " secret")[0],
            29,
            "dead letters for a denied topic",
        )


@cases.case
def dead_letters_wait_for_their_topic(broker, c):
    needs_troupe()
    check_equal(
        c.set_config(group_wire.GROUP_RESOURCE, "failing", DEAD_LETTERS, "__consumer_offsets")[0],
        40,
        "an internal topic",
    )
    m = queue(broker, "failing", 2, configs={DEAD_LETTERS: "failed"})
    check_equal((m.take(), m.acknowledge((0, 1, [ACCEPT, REJECT]))), (run(0, 2), 0), "rejecting")
    process.wait_until(lambda: "cannot write to the dead-letter topic failed" in broker.log_text(), 10, "the warning")
    check_equal(offsets(c, "failing")[1], [(1, 1, 0)], "the record is kept")
    broker.create_topic("failed")
    process.wait_until(lambda: offsets(c, "failing")[1] == [(2, 0, 0)], 10, "the copy")
    (letter,) = c.fetch_all("failed", 0)
    check(letter.count == 1 and b"job 1" in letter.raw and b"__dlq.errors.offset\x021" in letter.raw, str(letter))
    check("troupe_share_dead_letters_total 1" in str(admin_http.get(ADMIN_PORT, "/metrics")), "the metric")


@cases.case
def dead_letters_resume_without_a_member(broker, _):
    needs_troupe()
    with node.Node(broker.folder / "resuming", settings={"admin_listener": "off"}) as own:
        m = queue(own, "left", 1, configs={DEAD_LETTERS: "late"})
        check_equal((m.take(), m.acknowledge((0, 0, [REJECT]))), (run(0, 1), 0), "rejecting")
        own.kill()
        own.start()
        own.create_topic("late")
        with own.connect() as c:
            process.wait_until(lambda: offsets(c, "left")[1] == [(1, 0, 0)], 30, "the copy")
            check_equal([batch.count for batch in c.fetch_all("late", 0)], [1], "dead letters")


@cases.case
def a_disconnect_frees_its_session(broker, _):
    needs_troupe()
    with node.Node(
        broker.folder / "limited", settings={"group_share_max_share_sessions": 1, "admin_listener": "off"}
    ) as limited:
        a, b = queue(limited, "full"), Member(limited, "full")
        check_equal((a.fetch()[0], b.fetch()[0]), (0, 133), "at the limit")
        a.connection.socket.close()
        process.wait_until(lambda: b.fetch()[0] == 0, 10, "a free session")


@cases.case
def state_survives_a_crash_of_an_upgraded_node(*_):
    needs_troupe()
    with released.restore("single-stopped") as old:
        reply = heartbeat(old.connect(), "g", "m", 0, ["t"])
        check(reply.error == 35 and "troupe cluster upgrade" in reply.message, str(reply))
        old.command("cluster", "upgrade")
        m = queue(old, "durable", 4)
        check_equal((m.take(), m.acknowledge((1, 3, [ACCEPT, RELEASE, REJECT]))), (run(0, 4), 0), "before")
        old.kill()
        check_equal(Member(old.start(), "durable").take(), [(0, 1), (2, 2)], "after")


if __name__ == "__main__":
    one_broker = node.broker(
        process.workdir("share-groups"),
        settings={"offsets_topic_num_partitions": 1, "group_share_min_record_lock_duration_ms": 1000},
    )
    one_broker.settings |= {**one_broker.open_authorizer, "admin_listener": f"127.0.0.1:{ADMIN_PORT}"}
    with one_broker, one_broker.connect() as connection:
        main(cases, one_broker, connection)
