"""What the data fixtures hold since 0.4.0: a streams group, and a queue's dead-letter topic under Kafka's rules.

The other modules write 0.4.0's remaining formats: the spool, writers and schema ids in the store, and a repartition topic.
"""

import group_wire
import process
import released
import stored_features
import streams_wire
from report import check_equal, expect

GROUP = "streams"


def connect_coordinator(broker):
    def coordinates(one):
        with one.connect() as c:
            return streams_wire.describe(c, GROUP)["error"] not in group_wire.RETRIABLE

    nodes = released.nodes_of(broker)
    return process.wait_until(lambda: next(filter(coordinates, nodes), None), 60, "the coordinator").connect()


def populate(broker):
    """Returns what check_streams_group() expects."""
    first = released.nodes_of(broker)[0]
    broker.create_topic("dlq.jobs", configs={"errors.deadletterqueue.group.enable": "true"})
    for config in ("topic.name=dlq.jobs", "copy.record.enable=true"):
        first.command("group", "config", "workers", "--config", f"errors.deadletterqueue.{config}")
    shape = streams_wire.topology({"sources": ["events"]})
    member = streams_wire.Member(GROUP, "first", shape, endpoint={"host": "localhost", "port": 7070})
    with connect_coordinator(broker) as c:

        def is_stable():
            check_equal(member.beat(c)["error"], 0, "error of a heartbeat")
            return member.tasks() and streams_wire.describe(c, GROUP)["state"] == "Stable"

        process.wait_until(is_stable, 60, "the streams group's assignment", step_s=0.1)
        return streams_wire.describe(c, GROUP)


def check_streams_group(broker, expected):
    """Call it before the member's session expires."""
    with connect_coordinator(broker) as c:
        check_equal(streams_wire.describe(c, GROUP), expected, "the streams group")


def check_dead_letters(one):
    one.produce("jobs", ["impossible"])
    stored_features.take_jobs(one, 1, "--acknowledge", "reject")
    expect(lambda: one.values("dlq.jobs"), ["impossible"], "dead letters")
