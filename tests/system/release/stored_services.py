"""What the data fixtures hold since 0.3.0: a tiered and a cached topic, a link and schemas, in two data directories.

stored_state compares the records of these topics.
"""

import process
import released
import stored_state
from commands import run
from report import check, check_equal
from schema_registry import avro_record

PROTOBUF = 'syntax = "proto3";\nmessage Click { string page = 1; }\n'
ARCHIVED = ["archived first", "archived second"]


def archive(broker, value):
    """Appends to the tiered topic, and waits until only the object store has the record."""
    nodes = released.nodes_of(broker)
    (before,) = nodes[0].command("topic", "offsets", "archive")
    nodes[0].produce("archive", [value])
    process.wait_until(
        lambda: (
            released.tier_status(nodes[0], "archive").get("local_start", 0) > before["end_offset"]
            and not any(stored_state.in_segments(one, value.encode()) for one in nodes)
        ),
        60,
        "local retention",
        step_s=0.2,
    )


def schemas(one):
    return {
        path: one.registry.ok("GET", path) for path in ("/schemas?deleted=true", "/subjects", "/config/orders-value")
    }


def populate(broker):
    """Returns what check_restored() expects."""
    nodes = released.nodes_of(broker)
    first = nodes[0]
    broker.create_topic("clicks", configs={"write.caching": "true", "flush.ms": 100})
    first.produce("clicks", ["home", "cart"])
    broker.create_topic("archive", configs={"remote.storage.enable": "true", "local.retention.ms": 1})
    for value in ARCHIVED:
        archive(broker, value)
    for fields in (["a"], ["a", "b?"]):
        first.registry.register("orders-value", avro_record(*fields))
    first.registry.ok("PUT", "/config/orders-value", {"compatibility": "FULL"})
    first.registry.register("clicks-value", PROTOBUF, schemaType="PROTOBUF")
    first.registry.ok("DELETE", "/subjects/clicks-value")
    with released.link_source(broker) as source:
        source.produce(source.create_topic("shipments"), ["one", "two"])
        source.command("group", "reset-offsets", "couriers", "--topic", "shipments", "--to", 1)
        first.command("link", "create", "old", "--source", source.address)
        first.command("link", "status", "old", "--wait", "--group", "couriers")
        check_equal(source.stop(), 0, "exit code of the source")
    for one in nodes:
        check(
            all(any(directory.glob("topics/*/*/*.log")) for directory in released.data_directories(one)),
            "segments in both directories",
        )
    return {"schemas": schemas(first)}


def check_schemas(one, expected):
    check_equal(schemas(one), expected, "schemas")
    check_equal(
        one.registry.error("POST", "/subjects/orders-value/versions", {"schema": avro_record("c")}),
        409,
        "an incompatible schema",
    )
    check(
        one.registry.register("orders-value", avro_record("a", "c?"))
        > max(row["id"] for row in expected["/schemas?deleted=true"]),
        "a new schema's id is above the release's",
    )


def check_store(broker, archived):
    first = released.nodes_of(broker)[0]
    first.command("restore", "--from", released.store_url(broker), "--topic", "archive", "--as", "copy", "--yes")
    check_equal(first.values("copy"), archived, "records that are restored from the release's objects")
    archive(broker, "archived third")
    run(first.binary, "tier", "verify", "--from", released.store_url(broker), "--topic", "archive", "--full")


def check_link(broker):
    first = released.nodes_of(broker)[0]
    with released.link_source(broker) as source:
        first.command("link", "alter", "old", "--source", source.address, "--sync-interval", "100ms")
        source.produce("shipments", ["three"])
        first.command("link", "promote", "old")
    first.produce("shipments", ["four"])
    check_equal(first.values("shipments"), ["one", "two", "three", "four"], "records of the promoted mirror")


def check_restored(broker, expected):
    first = released.nodes_of(broker)[0]
    first.produce("clicks", ["pay"])
    check_equal(first.values("clicks"), ["home", "cart", "pay"], "records of the cached topic")
    check_schemas(first, expected["schemas"])
    check_store(broker, expected.get("archived", ARCHIVED))
    check_link(broker)
