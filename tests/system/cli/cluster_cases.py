"""Clusters that lack a broker, and metadata.version, through Troupe's own commands. Run by cli_test.py."""

import cluster
import node
import process
import wire
from cli import cases
from commands import troupe
from report import check, check_equal

OFFSETS = "__consumer_offsets"
COORDINATOR_NOT_AVAILABLE = 15


def consume_in_group(nodes):
    return nodes.run("consume", "orders", "--group", "g", "--from", "beginning", "--until-end").out.split()


def coordinator_error(nodes):
    return nodes.ask(lambda c: c.call(wire.FIND_COORDINATOR, 0, wire.string("g")).number("h"))


def wait_for_three_in_sync(nodes, topic):
    def sizes():
        return {len(isr) for _, _, isr in (nodes.ask(lambda c: c.replicas(topic)) or {}).values()}

    process.wait_until(lambda: sizes() == {3}, 30, f"three replicas of {topic} in sync", step_s=0.1)


class FirstBrokerOnly(cluster.Cluster):
    """Starts the controller and one of the brokers."""

    def start(self):
        self.controllers[0].launch()
        self.member(1).launch()
        self.await_membership()
        return self

    def start_the_rest(self):
        for member in self.members[1:]:
            member.launch()
        self.await_membership()


@cases.case
def first_use_with_one_of_three_nodes_down(broker):
    with cluster.Cluster(broker.folder / "degraded") as nodes:
        down = nodes.member(nodes.controller())
        down.kill()
        nodes.await_membership()
        nodes.run("topic", "create", "orders")
        nodes.run("topic", "alter", "orders", "--partitions", 4)
        nodes.run("produce", "orders", input=b"a\n")
        check_equal(consume_in_group(nodes), ["a"], "records")
        check_equal(nodes.run("group", "list").out, "g\n", "groups")
        for command in ("group describe g", "topic describe orders", "cluster status", "cluster upgrade"):
            nodes.run(*command.split())
        down.start()
        for topic in ("orders", OFFSETS):
            wait_for_three_in_sync(nodes, topic)


@cases.case
def offsets_committed_early_survive_their_first_broker(broker):
    with FirstBrokerOnly(
        broker.folder / "growing", settings={"group_initial_rebalance_delay_ms": 0}, controllers=1
    ) as nodes:
        nodes.create_topic("orders", replicas=1)
        nodes.run("produce", "orders", input=b"a\n")
        check_equal(consume_in_group(nodes), ["a"], "records")
        nodes.start_the_rest()
        nodes.run("cluster", "reassign", "orders", "--replication-factor", 3)
        wait_for_three_in_sync(nodes, OFFSETS)
        nodes.member(1).kill()
        nodes.await_membership()
        nodes.run("produce", "orders", input=b"b\n")
        check_equal(consume_in_group(nodes), ["b"], "records after the committed offset")


@cases.case
def an_explicit_offsets_factor_waits_for_its_brokers(broker):
    settings = {"offsets_topic_replication_factor": 3}
    with FirstBrokerOnly(broker.folder / "waiting", settings=settings, controllers=1) as nodes:
        check_equal(coordinator_error(nodes), COORDINATOR_NOT_AVAILABLE, "FindCoordinator")
        process.wait_until(lambda: "only 1 broker(s) are registered" in nodes.member(1).log_text(), 10, "the warning")
        nodes.start_the_rest()
        check_equal(nodes.ask(lambda c: c.replicas(OFFSETS)), None, "the topic before the next request")
        process.wait_until(lambda: coordinator_error(nodes) == 0, 20, "a coordinator", step_s=0.05)
        wait_for_three_in_sync(nodes, OFFSETS)


@cases.case
def a_new_node_is_at_the_newest_level_and_refuses_a_later_one(broker):
    with node.Node(broker.folder / "leveled", settings={"admin_listener": "off"}) as single:
        check_equal(
            single.run("cluster", "upgrade").out,
            "group.version        already at 1\nmetadata.version     already at 16\n"
            "share.version        already at 2\nstreams.version      already at 1\ntransaction.version  already at 2\n",
            "the text",
        )
        check_equal(
            single.run("cluster", "upgrade", "--dry-run", "--json").json,
            {
                "dry_run": True,
                "features": [
                    {"name": "group.version", "from": 1, "to": 1},
                    {"name": "metadata.version", "from": 16, "to": 16},
                    {"name": "share.version", "from": 2, "to": 2},
                    {"name": "streams.version", "from": 1, "to": 1},
                    {"name": "transaction.version", "from": 2, "to": 2},
                ],
            },
            "the JSON",
        )
    meta = single.data / "meta"
    lines = meta.read_bytes().split(b"checksum ")[0].replace(b"metadata.version=16", b"metadata.version=99")
    meta.write_bytes(lines + b"checksum %08x\n" % wire.crc32c(lines))
    said = troupe(*single.argv()[1:], code=1).text
    check("does not support metadata.version 99" in said, said)
