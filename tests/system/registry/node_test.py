"""The schema registry on one node: HTTP, its topic, and the validation of schema ids."""

import json
import shutil
import socket

import admin_http
import node
import process
import wire
from report import Cases, check, check_contains, check_equal, main
from schema_registry import TOPIC, RegistryNode, avro_record, framed

INVALID_TOPIC, INVALID_REQUEST, INVALID_RECORD = 17, 42, 87
VALIDATED = {"confluent.value.schema.validation": "true"}
cases = Cases("registry")


def topics(broker):
    with broker.connect() as connection:
        return set(connection.metadata()[1])


@cases.case
def serves_http_and_keeps_schemas_through_a_restart():
    admin_port = process.free_port()
    with RegistryNode(admin_listener=f"127.0.0.1:{admin_port}") as broker:
        registry, path = broker.registry, "/subjects/shop%2Forder.avsc/versions"
        body = json.dumps({"schema": avro_record("a")}).encode()
        check_equal(registry.ok("GET", "/subjects"), [], "subjects at first")
        check_equal(registry.error("POST", path, {"schema": "{"}), 42201, "an invalid schema")
        check_equal(topics(broker), set(), "topics before the first change")
        check_equal(registry.ok("POST", path, iter([body[:9], body[9:]]))["id"], 1, "the id of a chunked request")
        for headers, code in (
            ({"Content-Type": "application/octet-stream"}, 0),
            ({"Content-Type": "Application/JSON; charset=utf-8"}, 0),
            ({"Authorization": "Basic Og=="}, 0),  # an empty name and password
            ({"Content-Type": "text/plain"}, 415),
            ({"Origin": "http://other.example"}, 403),
            ({"Host": "other.example"}, 403),
        ):
            check_equal(registry.error("POST", path, body, headers), code, headers)
        check_equal(registry.error("POST", path, b"", {"Content-Length": str(5 << 20)}), 413, "a huge body")
        large = json.dumps({"type": "enum", "name": "E", "symbols": ["A"], "doc": "x" * (3 << 20)})
        check_equal(registry.register("large", large), 2, "the id of a large schema")
        metrics = admin_http.get(admin_port, "/metrics")[2].decode()
        check(
            "troupe_schema_registry_versions 2\n" in metrics and "troupe_schema_registry_leader 1\n" in metrics,
            "metrics",
        )
        broker.kill()
        broker.start()
        check_equal(registry.ok("GET", "/subjects"), ["large", "shop/order.avsc"], "subjects after kill -9")
        for _ in range(3):  # fills the cache
            registry.ok("GET", "/schemas/ids/2")
        registry.ok("DELETE", "/subjects/large")
        registry.ok("DELETE", "/subjects/large?permanent=true")
        check_equal(registry.error("GET", "/schemas/ids/2"), 40403, "a deleted id")
        check_equal(broker.stop(), 0, "exit code")


@cases.case
def a_start_from_copied_files_gives_no_id_out_again():
    with RegistryNode() as broker:
        check_equal(broker.registry.register("first", avro_record("a")), 1, "the first id")
        broker.stop()
        backup = shutil.copytree(broker.data, broker.folder / "backup")
        check_equal(broker.start().registry.register("lost", avro_record("b")), 2, "the id after a restart")
        broker.stop()
        shutil.rmtree(broker.data)
        shutil.copytree(backup, broker.data)
        skipped = broker.start().registry.register("new", avro_record("c"))
        check(skipped > 100_000, f"the id after the restore is {skipped}")
        broker.stop()
        check_equal(broker.start().registry.register("next", avro_record("d")), skipped + 1, "the next id")


@cases.case
def the_topic_is_guarded_only_while_the_registry_is_on():
    record = wire.batch([], body=wire.record(0, b"key", b"value"), count=1)
    with RegistryNode() as broker:
        check("cleanup.policy=compact" in broker.refused("topic", "create", TOPIC), "creating it without compaction")
        broker.registry.register("a", avro_record("a"))
        with broker.connect() as connection:
            check_equal(connection.produce(TOPIC, 0, record)[0], INVALID_TOPIC, "producing")
            check_equal(
                connection.delete_topic(TOPIC),
                INVALID_REQUEST,
                "deleting, in a version without TOPIC_DELETION_DISABLED",
            )
        check(
            "cleanup.policy=compact" in broker.refused("topic", "alter", TOPIC, "-o", "cleanup.policy=compact,delete"),
            "retention",
        )
        check("more partitions" in broker.refused("topic", "alter", TOPIC, "--partitions", 2), "adding partitions")
        check_equal(broker.stop(), 0, "exit code")
    with node.Node(broker.folder, settings={"admin_listener": "off"}) as plain, plain.connect() as connection:
        connection.await_leadership(TOPIC, 0)
        check_equal(connection.produce(TOPIC, 0, record)[0], 0, "producing without the registry")
        plain.command("topic", "alter", TOPIC, "-o", "cleanup.policy=delete", "--yes")
        plain.create_topic("orders", configs=VALIDATED)
        check_equal(
            connection.produce("orders", 0, wire.batch([framed(1)]))[0], INVALID_RECORD, "validation without a registry"
        )
    with broker:
        check_equal(broker.registry.ok("GET", "/subjects"), ["a"], "subjects beside an unreadable record")
        check("cannot be read" in broker.log_text(), "the unreadable record is reported")
        check(
            "cleanup.policy=compact" in broker.registry.call("DELETE", "/subjects/a")[1]["message"],
            "a change on a topic with retention",
        )


@cases.case
def a_port_in_use_stops_the_node():
    broker = RegistryNode()
    with socket.create_server(("127.0.0.1", broker.registry.port)):
        check(broker.launch().ended() != 0, "the node must fail")
    check("schema_registry_listener cannot listen" in broker.log_text(), broker.log_text())


@cases.case
def batches_wait_for_their_ids_in_order():
    with RegistryNode() as broker, broker.connect() as connection:
        broker.create_topic("orders", configs=VALIDATED)
        check_equal(
            connection.produce("orders", 0, wire.batch([framed(1)]))[0], INVALID_RECORD, "an id before it is registered"
        )
        ids = [broker.registry.register("orders-value", avro_record("a", f"f{i}?")) for i in range(4)]
        other = broker.registry.register("other-value", '"string"')
        sent = [
            framed(ids[0]),
            None,
            framed(other),
            framed(ids[1]),
            framed(ids[0]),
            b"{}",
            framed(ids[2]),
            framed(ids[3]),
            None,
        ]
        first = connection.correlation + 1
        for value in sent:
            connection.send_produce("orders", 0, wire.batch([value]))
        outcomes = []
        for connection.correlation in range(first, first + len(sent)):
            outcomes.append(connection.produced())
        refused = (INVALID_RECORD, -1)
        check_equal(
            outcomes, [(0, 0), (0, 1), refused, (0, 2), (0, 3), refused, (0, 4), (0, 5), (0, 6)], "errors and offsets"
        )
        check_contains(broker.refused("produce", "orders", lines=["plain"]), "does not start with a schema id")


if __name__ == "__main__":
    main(cases)
