"""A _schemas topic of another registry, mirrored by a cluster link."""

import json
import time

import linked
import process
import wire
from report import Cases, check, check_contains, check_equal, main
from schema_registry import TOPIC, RegistryNode, avro_record

COMPACTED_SOON = {
    "cleanup.policy": "compact",
    "segment.ms": 1,
    "min.cleanable.dirty.ratio": 0,
    "max.compaction.lag.ms": 1,
}
cases = Cases("registry-mirror")


def write(source, keytype, value, **key):
    """One record, as Confluent's registry writes it."""

    def encoded(part):
        return part and json.dumps(part, separators=(",", ":")).encode()

    record = wire.record(
        0, encoded({"keytype": keytype, **key, "magic": int(keytype == "SCHEMA")}), encoded(value and key | value)
    )
    with source.connect() as connection:
        check_equal(
            connection.produce(TOPIC, 0, wire.batch([], first_time=time.time_ns() // 10**6, body=record, count=1))[0],
            0,
            "writing to the source",
        )


def write_schema(source, subject, version, schema_id, schema):
    write(source, "SCHEMA", {"id": schema_id, "schema": schema, "deleted": False}, subject=subject, version=version)


@cases.case
def is_served_as_it_grows_and_writable_after_promotion():
    with (
        linked.single_node("source", log_retention_check_interval_ms=100) as source,
        RegistryNode(**linked.SETTINGS) as target,
    ):
        registry = target.registry
        source.create_topic(TOPIC, configs=COMPACTED_SOON)
        write_schema(source, "orders-value", 1, 41, avro_record("a"))

        def has_gap():
            write(source, "NOOP", {"n": "x" * wire.FLUSHED_BYTES})
            with source.connect() as connection:
                return [batch.base_offset for batch in connection.fetch_all(TOPIC, 0)][1] > 1

        process.wait_until(has_gap, 30, "compaction of the source", step_s=0.1)
        write(source, "CONFIG", {"compatibilityLevel": "FULL"}, subject=None)
        check_equal(registry.ok("GET", "/subjects"), [], "subjects before the link")
        link = linked.Link(target, "old").create(source, TOPIC).catch_up()
        process.wait_until(
            lambda: registry.ok("GET", "/config")["compatibilityLevel"] == "FULL", 10, "the mirrored level"
        )
        write_schema(source, "orders-value", 2, 77, avro_record("a", "b?"))
        process.wait_until(lambda: registry.error("GET", "/schemas/ids/77") == 0, 20, "a schema that was added later")
        check_equal(registry.register("orders-value", avro_record("a")), 41, "the id of a mirrored schema")
        new = {"schema": avro_record("a", "b?", "c?")}
        refused = registry.call("POST", "/subjects/orders-value/versions", new)[1]
        check(refused["error_code"] == 42205 and "mirror" in refused["message"], refused)
        write_schema(source, "last-value", 1, 90, '"string"')
        link("promote")
        registered = registry.ok("POST", "/subjects/orders-value/versions", new)
        check_equal((registered["id"], registered["version"]), (91, 3), "the first registration after the promotion")
        check("cannot be read" not in target.log_text(), target.log_text())


@cases.case
def a_failover_skips_the_ids_that_it_may_have_missed():
    with RegistryNode(**linked.SETTINGS) as source, RegistryNode(**linked.SETTINGS) as target:
        source.registry.register("orders-value", avro_record("a"))
        link = linked.Link(target, "old").create(source, TOPIC).catch_up()
        link("pause")
        check_equal(source.registry.register("missed-value", avro_record("b")), 2, "the id that the mirror lacks")
        source.kill()
        link("failover", "--yes")
        process.wait_until(
            lambda: target.registry.ok("GET", "/schemas/ids/1?fetchMaxId=true")["maxId"] == 100_001,
            20,
            "the skip, without a registration",
        )
        target.kill()
        target.start()
        check_equal(
            target.registry.register("people-value", avro_record("c")), 100_002, "the next id, also after a restart"
        )


@cases.case
def is_replaced_by_a_failback_only_without_the_registry():
    with (
        RegistryNode(process.workdir("primary"), **linked.SETTINGS) as primary,
        RegistryNode(process.workdir("standby"), **linked.SETTINGS) as standby,
    ):
        primary.registry.register("orders-value", avro_record("a"))
        linked.Link(standby, "dr").create(primary, TOPIC).catch_up()("failover", "--yes")
        primary.registry.register("unsent-value", '"long"')
        standby.registry.register("new-value", '"string"')
        back = linked.Link(primary, "back").create(standby, TOPIC)
        check_contains(
            back("failback", "--yes", code=1),
            "Schemas that only this cluster has are lost",
            "while schema_registry_listener is set",
        )
        listener = primary.settings.pop("schema_registry_listener")
        primary.stop()
        primary.start()
        back("failback", "--yes")
        primary.settings["schema_registry_listener"] = listener
        primary.stop()
        primary.start()
        back.catch_up()
        process.wait_until(
            lambda: primary.registry.call("GET", "/subjects")[1] == ["new-value", "orders-value"],
            20,
            "the standby's subjects",
        )


if __name__ == "__main__":
    main(cases)
