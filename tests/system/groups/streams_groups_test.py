"""Streams groups, and the other requests that Kafka 4.4 added. Also passes against Kafka: TROUPE_PEER=kafka."""

import struct

import console_api
import monitored
import group_wire
import node
import process
import released
import streams_wire as streams
import transaction_wire
import wire
from flexible_wire import decode, request, response
from report import Cases, Skip, check, check_contains, check_equal, expect, main
from secure_node import CREATE_ACLS
from streams_wire import ERROR, Member, describe, internal, topology

cases = Cases("streams-groups")
SIMPLE = topology({"sources": ["four"]})
INVALID_REQUEST, NOT_FOUND, INVALID_TOPOLOGY = 42, 69, 130


def needs_troupe():
    if node.PEER == "kafka":
        raise Skip("not in Kafka")


def counting(name, **changelog):
    return topology(
        {"sources": ["four", "two"], "sinks": [f"{name}-r"]},
        {"repartitions": [internal(f"{name}-r")], "changelogs": [internal(f"{name}-c", **changelog)]},
    )


def beat_until(c, members, condition):
    def step():
        for member in members:
            reply = member.beat(c)
            check_equal(reply["error"], 0, reply["message"])
        active = [task for member in members for task in member.tasks()]
        check_equal(len(active), len(set(active)), "active owners")
        return condition()

    process.wait_until(step, 30, "the group", step_s=0.05)


def settle(c, *members):
    beat_until(c, members, lambda: describe(c, members[0].identity["group"])["state"] == "Stable")
    return members[0]


def configure(c, group, key, value):
    return c.set_config(group_wire.GROUP_RESOURCE, group, f"streams.{key}", value)[0]


def delete(c, group):
    reader = c.call(42, 3, request({"groups": [str]}, {"groups": [group]}))
    return response({"results": [{"group": str, **ERROR}]}, reader)["results"][0]["error"]


@cases.case
def creates_internal_topics_and_assigns_standbys(broker, c):
    shape = counting("count", configs=[{"key": "retention.ms", "value": "123456789"}])
    a, b = (Member("count", name, shape, endpoint={"host": name, "port": 40000}) for name in "ab")
    a.beat(c)
    check_equal((list(a.status), describe(c, "count")["state"]), ([streams.MISSING_INTERNAL], "NotReady"), "at first")
    check_equal(len(settle(c, a).tasks()), 8, "tasks")
    inputs = {one["id"]: len(one["partitions"]) for one in a.endpoints[0]["active"]}
    check_equal(inputs, {"four": 4, "two": 2, "count-r": 4}, "the partitions for interactive queries")
    check_contains(broker.run("topic", "describe", "count-c").out, "123456789")
    settle(c, a, b)
    check_equal([configure(c, "count", "num.standby.replicas", n) for n in (3, 1)], [40, 0], "standby configs")
    beat_until(c, [a, b], lambda: len(a.tasks("standby") | b.tasks("standby")) == 4)
    settle(c, a, b)
    check_equal((len(a.tasks()), a.tasks("standby")), (4, {task for task in b.tasks() if task[0] == "1"}), "a's tasks")
    offsets = [{"id": "1", "partition": 0, "offset": 7}]
    a.beat(c, offsets=offsets, end_offsets=offsets)
    group = describe(c, "count")
    check(offsets in [member["offsets"] for member in group["members"]], str(group))
    check_equal((group["assignor"], group["description_status"]), ("sticky", 1), "the description")
    check_equal(group["topology"]["subtopologies"][1]["changelogs"][0]["partitions"], 4, "the changelog")
    check_equal(delete(c, "count"), 68, "deleting it with members")
    a.beat(c, epoch=-1, shutdown=True)
    check_equal((len(settle(c, b).tasks()), list(b.status)), (8, [streams.SHUTDOWN]), "after a has left")
    b.beat(c, epoch=-1)
    check_equal((delete(c, "count"), describe(c, "count")["error"]), (0, NOT_FOUND), "deleted")
    check_equal(settle(c, Member("count", "c", SIMPLE)).status, {}, "a new group")


@cases.case
def a_restarted_application_may_change_and_stays_up(broker, c):
    needs_troupe()
    old = settle(c, Member("restart", "old", SIMPLE))
    old.beat(c, shutdown=True)
    new = settle(c, Member("restart", "new", SIMPLE), old)
    check_equal((list(old.status), list(new.status)), ([streams.SHUTDOWN], []), "the statuses")
    check_equal(Member("restart", "early", counting("restart")).beat(c)["error"], INVALID_REQUEST, "with members")
    for member in old, new:
        member.beat(c, epoch=-1)
    broker.run("group", "reset-offsets", "restart", "-t", "two", "--to", 0)
    check_equal(len(settle(c, Member("restart", "changed", counting("restart"))).tasks()), 8, "the new tasks")
    check_equal(broker.run("group", "offsets", "restart").out, "two,0,0\ntwo,1,0\n", "the offsets")


@cases.case
def statuses_explain_why_there_are_no_tasks(_, c):
    both = [{"sources": [0, 1], "regex": [], "repartitions": []}]
    for i, (shape, status, detail) in enumerate(
        [
            (topology({"sources": ["absent"]}), streams.MISSING_SOURCE, "absent"),
            (topology({"sources": ["four"], "changelogs": [internal("two")]}), streams.BAD_PARTITIONS, "two"),
            (counting("wide", replicas=7), streams.MISSING_INTERNAL, "7"),
            (topology({"sources": ["four", "two"], "copartitions": both}), streams.BAD_PARTITIONS, "two"),
        ]
    ):
        m = Member(f"status-{i}", "m", shape)
        beat_until(c, [m], lambda m=m, status=status, detail=detail: detail in m.status.get(status, ""))
        group = describe(c, f"status-{i}")
        check_equal(
            (m.tasks(), group["state"], bool(group["topology"]["subtopologies"])), (set(), "NotReady", True), detail
        )


@cases.case
def statuses_of_configs_and_topology_epochs(_, c):
    m = settle(c, Member("tags", "m", SIMPLE | {"epoch": 2}))
    stale = Member("tags", "old", SIMPLE)
    beat_until(c, [stale], lambda: streams.STALE in stale.status)
    check_equal([configure(c, "tags", "assignor.name", name) for name in ("range", "sticky")], [40, 0], "assignors")
    check_equal(configure(c, "delayed", "initial.rebalance.delay.ms", 600000), 0, "the delay")
    check_equal(configure(c, "tags", "rack.aware.assignment.tags", "zone,cell"), 0, "the tags")
    beat_until(c, [m], lambda: "zone" in m.status.get(streams.MISSING_TAGS, ""))
    m = Member("delayed", "m", SIMPLE)
    check_equal((m.beat(c)["epoch"], list(m.status), m.tasks()), (1, [streams.DELAYED], set()), "during the delay")


@cases.case
def a_copartitioned_repartition_topic_follows_the_source(_, c):
    both = [{"sources": [0], "regex": [], "repartitions": [0]}]
    join = {"sources": ["two"], "repartitions": [internal("join-r")], "copartitions": both}
    settle(c, Member("join", "m", topology({"sources": ["four"], "sinks": ["join-r"]}, join)))
    check_equal(len(c.replicas("join-r")), 2, "partitions")


@cases.case
def refusals(_, c):
    task = {"active": [{"id": "0", "partitions": [4]}], "standby": [], "warmup": []}
    for i, (fields, error) in enumerate(
        [
            ({"member": ""}, INVALID_REQUEST),
            ({"group": ""}, INVALID_REQUEST),
            ({"rebalance_ms": -1}, INVALID_REQUEST),
            ({"topology": None}, INVALID_REQUEST),
            (task, INVALID_REQUEST),
            ({"topology": None, "epoch": 1}, NOT_FOUND),
            ({"topology": topology({"regex": ["f.*"]})}, INVALID_REQUEST),
            ({"topology": topology({})}, INVALID_TOPOLOGY),
            ({"topology": topology({"sources": ["a b"]})}, INVALID_TOPOLOGY),
            ({"topology": topology({"sources": ["__consumer_offsets"]})}, INVALID_TOPOLOGY),
            ({"topology": counting("fixed", partitions=4)}, INVALID_TOPOLOGY),
            ({"topology": topology({"repartitions": [internal("loop")], "sinks": ["loop"]})}, INVALID_TOPOLOGY),
        ]
    ):
        check_equal(Member(f"bad-{i}", "m", SIMPLE).beat(c, **fields)["error"], error, str(fields))
        check_equal(describe(c, f"bad-{i}")["error"], NOT_FOUND, "the group of a refused member")
    m = settle(c, Member("strict", "m", SIMPLE))
    for fields, error in [
        (task, INVALID_REQUEST),
        (task | {"warmup": None}, INVALID_REQUEST),
        ({"topology": SIMPLE}, INVALID_REQUEST),
        ({"epoch": -2}, INVALID_REQUEST),
        ({"epoch": 99}, 110),
        ({"member": "other"}, 25),
    ]:
        check_equal(m.beat(c, **fields)["error"], error, str(fields))
    check_equal(Member("strict", "n", SIMPLE | {"epoch": 1}).beat(c)["error"], INVALID_REQUEST, "a newer topology")
    check_equal(group_wire.heartbeat(c, "strict", "x", 0, **group_wire.joining("four")).error, NOT_FOUND, "a consumer")
    group_wire.heartbeat(c, "consumers", "x", 0, **group_wire.joining("four"))
    check_equal(Member("consumers", "m", SIMPLE).beat(c)["error"], NOT_FOUND, "a consumer group")
    description = request({"group": str, "member": str, "epoch": "i", "lists": "3s"}, m.identity | {"lists": b"\1\1\0"})
    check_equal(response(ERROR, c.call(93, 0, description))["error"], 35, "a topology description")


@cases.case
def a_static_member_keeps_its_tasks(_, c):
    a, b, again = (Member("static", name, SIMPLE, instance=name[0], process=name[0]) for name in ("a", "b", "a2"))
    settle(c, a, b)
    check_equal(again.beat(c)["error"], 111, "while the instance is in use")
    check_equal(a.beat(c, epoch=-2, instance="a")["epoch"], -2, "leaving")
    check_equal((b.beat(c)["active"], again.beat(c)["error"], again.tasks()), (None, 0, a.tasks()), "its successor")


@cases.case
def transactional_commits_name_topics_by_id(broker, c):
    m = settle(c, Member("exact", "m", SIMPLE))
    four = group_wire.heartbeat(c, "ids", "x", 0, **group_wire.joining("four")).assignment[0][0]
    producer = transaction_wire.Producer(broker, "four")
    topics = [{"id": "16s", "partitions": [{"index": "i", "offset": "q", "leader_epoch": "i", "metadata": str}]}]
    schema = {
        "id": str,
        "group": str,
        "producer": "10s",
        "epoch": "i",
        "member": str,
        "instance": str,
        "topics": topics,
    }

    def commit(topic=four, **fields):
        values = {"id": "four-writer", "producer": struct.pack(">qh", *producer.identity), **m.identity, **fields}
        reader = c.call(28, 6, request(schema, values | {"topics": [{"id": topic, "partitions": [{"offset": 5}]}]}))
        (reply,) = response({"topics": [{"id": "16s", "partitions": [{"index": "i", "error": "h"}]}]}, reader)["topics"]
        check_equal(reply["id"], topic, "the topic id")
        return reply["partitions"][0]["error"]

    check_equal(transaction_wire.retried(commit), 0, "the commit")
    errors = commit(b"x" * 16), commit(epoch=99), commit(epoch=1), commit(member="x"), commit(group="absent")
    check_equal(errors, (100, 113, 113, 25, NOT_FOUND), "errors")
    check_equal(producer.end(True), 0, "EndTxn")
    expect(lambda: c.committed_offset("exact", "four", 0)[1], 5, "the offset")


@cases.case
def api_versions_checks_the_cluster_and_the_node(_, c):
    cluster = decode({"skipped": "5s", **ERROR, "id": str}, c.call(60, 0, b"\0\0\0"))["id"]
    schema = {"name": str, "version": str, "cluster": str, "node": "i"}
    for wanted, number, error in [
        (cluster, 1, 0),
        (None, -1, 0),
        (cluster, 2, 129),
        ("x", 1, 129),
        (None, 1, 42),
        (cluster, -1, 42),
    ]:
        body = request(schema, {"name": "test", "version": "1", "cluster": wanted, "node": number})
        check_equal(c.call(wire.API_VERSIONS, 5, body).number("h"), error, f"node {number} of {wanted}")


@cases.case
def unregister_controller_refuses_the_leader_and_strangers(_, c):
    errors = [response(ERROR, c.call(94, 0, request({"id": "i"}, {"id": number})))["error"] for number in (1, 77)]
    check_equal(errors, [INVALID_REQUEST, 136], "errors")


@cases.case
def commands_console_and_metrics_show_the_group(broker, c):
    needs_troupe()
    broker.produce("two", ["a", "b", "c"], "--partition", 0)
    broker.commit("shown", "two", 1)
    m = settle(c, Member("shown", "thread-1", counting("shown")))
    check_contains(broker.run("group", "describe", "shown").out, "type streams", "sticky", "shown-r", "thread-1")
    shown = console_api.Console(broker.admin_port)("group", name="shown")
    check_equal((shown["type"], shown["member_count"]), ("streams", 1), "the console")
    monitored.await_sum([broker], 2, "troupe_group_lag", group="shown", topic="two")
    monitored.await_sum([broker], 1, "troupe_group_info", group="shown", type="streams")
    broker.refused("group", "delete", "shown")
    m.beat(c, epoch=-1)
    broker.run("group", "delete", "shown")


@cases.case
def an_upgraded_node_keeps_its_groups_across_a_crash(*_):
    needs_troupe()
    with released.restore("single-stopped") as old:
        m, c = Member("durable", "m", SIMPLE), old.connect()
        check_contains(m.beat(c)["message"], "troupe cluster upgrade")
        old.command("cluster", "upgrade")
        old.create_topic("four", 4)
        configure(c, "durable", "initial.rebalance.delay.ms", 0)
        settle(c, m)
        before = describe(c, "durable")
        old.kill()
        c = old.start().connect()
        check_equal((m.beat(c)["error"], describe(c, "durable")), (0, before), "after the crash")


@cases.case
def internal_topics_need_the_permissions_of_the_client(_, c):
    topic, cluster, everything, create, describing, deny, allow = 2, 4, 2, 5, 8, 2, 3

    def forbid(resource, name, operation):
        for rule in ((everything, allow), (operation, deny)):
            acl = bytes([resource]) + wire.string(name) + b"\3" + wire.string("User:*") + wire.string("*") + bytes(rule)
            check_equal(c.call(CREATE_ACLS, 1, struct.pack(">i", 1) + acl).take(10)[-2:], b"\0\0", "CreateAcls")

    settle(c, Member("hidden", "m", counting("hidden")))
    forbid(cluster, "kafka-cluster", create)
    forbid(topic, "denied-c", create)
    forbid(topic, "hidden-c", describing)
    expect(lambda: describe(c, "hidden")["error"], 29, "describing a group with a hidden topic")
    check_equal(Member("hidden", "n", counting("hidden")).beat(c)["error"], 29, "joining it")
    m = Member("denied", "m", counting("denied"))
    m.beat(c)
    check_contains(m.status[streams.MISSING_INTERNAL].lower(), "create", "denied-c")
    check_equal({"denied-c", "denied-r"} & c.metadata()[1].keys(), set(), "created topics")


if __name__ == "__main__":
    settings = {
        "offsets_topic_num_partitions": 1,
        "transaction_state_log_num_partitions": 1,
        "group_streams_initial_rebalance_delay_ms": 0,
    }
    one_broker = node.broker(process.workdir("streams-groups"), settings=settings)
    one_broker.settings |= {
        **monitored.SETTINGS,
        **settings,
        **one_broker.open_authorizer,
        "admin_listener": f"127.0.0.1:{process.free_port()}",
    }
    with one_broker, one_broker.connect(60) as connection:
        one_broker.create_topic("four", 4)
        one_broker.create_topic("two", 2)
        main(cases, one_broker, connection)
