"""Disaster recovery and failing back, with the commands of docs/cluster-links.md. Only the two addresses are
replaced."""

import pathlib

import linked
import manual
import node
import process
from linked import Link, values
from report import Cases, check_contains, check_equal, main
from schema_registry import RegistryNode, avro_record

cases = Cases("links manual")


class Steps:
    """The commands of one section, in order."""

    def __init__(self, heading, terminal, primary, standby):
        self.terminal = terminal
        self.lines = [
            command.line.replace("primary1:9092", primary.address).replace("standby1:9092", standby.address)
            for command in manual.commands("docs/cluster-links.md", heading)
        ]

    def through(self, words):
        """Runs them up to the next one with these words, and returns its output."""
        while True:
            line = self.lines.pop(0)
            output = self.terminal.run(manual.Command(line))
            if words in line:
                return output


def offsets(broker):
    """By group and topic."""
    found = {}
    for group in ("billing", "audit", "jobs"):
        described = broker.run("group", "describe", group, "--json").json
        found[group] = {
            one["topic"]: one.get("committed_offset", one.get("start_offset")) for one in described["partitions"]
        }
    return found


def set_offset(broker, group, topic, offset, *more):
    broker.run("group", "reset-offsets", group, "--topic", topic, "--to", offset, *more)


@cases.case
def a_failover_and_the_way_back(primary, standby):
    terminal = manual.Terminal(process.workdir("operator"), f"PATH={pathlib.Path(node.BINARY).resolve().parent}:$PATH")
    disaster, back = (Steps(heading, terminal, primary, standby) for heading in ("Disaster recovery", "Failing back"))
    primary.create_topic("orders")
    primary.create_topic("prices", 1, {"cleanup.policy": "compact"})
    primary.produce("orders", ["a", "b"])
    primary.run("produce", "prices", "-k", "=", input=b"k=1\n")
    first_schema = primary.registry.register("orders-value", avro_record("a"))
    primary.commit("billing", "orders", 1)
    disaster.through("create")
    Link(standby, "dr").catch_up().catch_up("--group", "billing")

    standby.stop()
    primary.produce("orders", ["unsent"])
    primary.run("produce", "prices", "-k", "=", input=b"k=2\n")
    for topic, end in (("orders", 3), ("prices", 2)):
        primary.commit("audit", topic, end)
        set_offset(primary, "jobs", topic, end, "--queue")
    primary.kill()
    standby.start()
    disaster.through("failover")
    standby.produce("orders", ["c", "d"])
    standby.run("produce", "prices", "-k", "=", input=b"j=1\nk=3\n")
    second_schema = standby.registry.register("orders-value", avro_record("a", "b?"))
    standby.commit("billing", "orders", 4)

    primary.start()
    listed = " ".join(back.through("--dry-run").split())
    check_contains(
        listed,
        "orders 0 2 to 2 1 discarded",
        "audit orders 0 3 2",
        "jobs prices 0 2 1",
        "prices is deleted and copied again",
        "Not copied from the source: users and passwords",
    )
    back.through("promote")
    check_equal(
        offsets(primary),
        {"billing": {"orders": 4}, "audit": {"orders": 2, "prices": 1}, "jobs": {"orders": 2, "prices": 1}},
        "the offsets",
    )
    check_equal(
        [primary.registry.error("GET", f"/schemas/ids/{one}") for one in (first_schema, second_schema)],
        [0, 0],
        "the schemas",
    )
    check_contains(primary.log_text(), "to copy it again through link back, requested by User:ANONYMOUS at 127.0.0.1")
    back.through("status dr")
    check_equal(disaster.lines + back.lines, [], "the steps that are left")
    for broker in (primary, standby):
        check_equal(
            (values(broker, "orders"), values(broker, "prices")),
            (["a", "b", "c", "d", "unsent"], ["1", "1", "3"]),
            "the records",
        )


if __name__ == "__main__":
    with (
        RegistryNode(process.workdir("primary"), **linked.SETTINGS) as first,
        RegistryNode(process.workdir("standby"), **linked.SETTINGS) as second,
    ):
        main(cases, first, second)
