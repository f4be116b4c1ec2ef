"""The schema registry in a cluster. FAILOVERS sets how often its leader is killed."""

import concurrent.futures
import http.client
import itertools
import os
import random
import threading

import process
import wire
from report import Cases, check, check_equal, main
from schema_registry import TOPIC, RegistryCluster, avro_record, framed

FAILOVERS = int(os.environ.get("FAILOVERS", "2"))
WRITERS = 6
cases = Cases("registry-cluster")


def register_until(stop, brokers, writer, acknowledged):
    """Writers race for the same schemas, in shared subjects and in their own."""
    choose = random.Random(writer).choice
    for number in itertools.count():
        if stop.is_set():
            return
        subject = choose([f"shared-{number % 5}", f"own-{writer}"])
        try:
            status, answer = choose(brokers.members).registry.call(
                "POST", f"/subjects/{subject}/versions", {"schema": avro_record(f"f{number}?")}
            )
        except OSError, http.client.HTTPException:
            continue  # that node is down
        check(status == 200, f"a living node must retry through the failover: {answer}")
        acknowledged.append((subject, answer["version"], answer["id"], number))


@cases.case
def concurrent_registrations_survive_kill_9():
    with RegistryCluster() as brokers, concurrent.futures.ThreadPoolExecutor(WRITERS) as pool:
        stop, acknowledged = threading.Event(), []
        writers = [pool.submit(register_until, stop, brokers, writer, acknowledged) for writer in range(WRITERS)]

        def await_progress():
            goal = len(acknowledged) + 60
            process.wait_until(lambda: len(acknowledged) >= goal or any(w.done() for w in writers), 60, "registrations")

        try:
            for _ in range(FAILOVERS):
                await_progress()
                leader = brokers.registry_leader()
                leader.kill()
                await_progress()
                leader.start()
        finally:
            stop.set()
        for writer in writers:
            writer.result()
        for member in brokers.members:
            member.kill()
        brokers.start()
        for member in brokers.members:
            stored = {(one["subject"], one["version"]): one for one in member.registry.ok("GET", "/schemas")}
            for subject, version, schema_id, number in acknowledged:
                one = stored.get((subject, version))
                check(
                    one and one["id"] == schema_id and f'"f{number}"' in one["schema"],
                    f"{subject} {version} {schema_id} is now {one}",
                )
            pairs = {(one["id"], one["schema"]) for one in stored.values()}
            check(
                len(pairs) == len(dict(pairs)) == len({schema for _, schema in pairs}),
                "ids and schemas must match one to one",
            )
            check_equal(
                len({(one["subject"], one["id"]) for one in stored.values()}),
                len(stored),
                "versions without a duplicate",
            )
        return f"{len(acknowledged)} acknowledged"


@cases.case
def every_node_serves_and_validates():
    with RegistryCluster(controllers=1) as brokers:
        controller = brokers.controllers[0].registry
        check_equal(controller.ok("GET", "/subjects"), [], "subjects at first")
        schema_id = controller.register("orders-value", avro_record("a"))
        for member in brokers.members * 3:
            check_equal(
                member.registry.ok("GET", f"/schemas/ids/{schema_id}")["id"],
                schema_id,
                "a read after the acknowledgment",
            )
        brokers.create_topic("orders", 3, configs={"confluent.value.schema.validation": "true"})
        brokers.registry_leader().kill()
        process.wait_until(lambda: brokers.led_by_somebody("orders", 3), 30, "new leaders")
        for partition in range(3):
            with brokers.connect_leader("orders", partition) as connection:
                connection.await_leadership("orders", partition)
                codes = [
                    connection.produce("orders", partition, wire.batch([framed(one)]))[0] for one in (schema_id, 99)
                ]
                check_equal(codes, [0, 87], "a valid and an unknown id")
        for member in brokers.alive() * 3:  # fills the caches
            member.registry.ok("GET", f"/schemas/ids/{schema_id}")
        controller.ok("DELETE", "/subjects/orders-value")
        controller.ok("DELETE", "/subjects/orders-value?permanent=true")
        process.wait_until(
            lambda: all(m.registry.error("GET", f"/schemas/ids/{schema_id}") == 40403 for m in brokers.alive()),
            10,
            "the caches to drop a deleted id",
            step_s=0.1,
        )


@cases.case
def known_schemas_are_served_without_a_quorum():
    with RegistryCluster(nodes=1, controllers=1) as brokers:
        (broker,) = brokers.members
        registry, schema = broker.registry, avro_record("a")
        registry.register("orders-value", schema)
        brokers.controllers[0].kill()
        process.wait_until(lambda: registry.error("GET", "/subjects?retry_ms=0"), 60, "the lease to end", step_s=0.1)
        for path in ("/schemas/ids/1", "/subjects/orders-value/versions/1"):
            check_equal(registry.ok("GET", path)["id"], 1, path)
        check_equal(registry.register("orders-value", schema), 1, "a producer that starts now")
        for path in ("/schemas/ids/2", "/subjects/orders-value/versions/latest"):
            check_equal(registry.error("GET", path + "?retry_ms=0"), 50004, f"{path}, which may have changed")
        check_equal(registry.error("POST", "/subjects/new/versions?retry_ms=0", {"schema": schema}), 50004, "a change")
        refusal = broker.run("schema", "list", "--timeout", "4s", code=None).err
        check("lost contact with the controller quorum" in refusal, refusal)


@cases.case
def an_unclean_election_reuses_no_id():
    with RegistryCluster(nodes=2, controllers=1, offsets_topic_replication_factor=2, min_insync_replicas=1) as brokers:
        registry, (lagging, lost) = brokers.controllers[0].registry, brokers.members
        registry.register("first-value", avro_record("a"))
        check_equal(lagging.stop(), 0, "exit code")
        check_equal(registry.register("lost-value", avro_record("b")), 2, "the id that one replica lacks")
        lost.kill()
        lagging.start()
        process.wait_until(lambda: brokers.leaders(TOPIC) == {0: -1}, 30, "the topic to have no leader")
        process.wait_until(
            lambda: lagging.run("cluster", "elect-leaders", TOPIC, "--unclean", code=None).returncode == 0,
            30,
            "the election",
            step_s=0.1,
        )
        check_equal(registry.register("next-value", avro_record("c")), 100_002, "the next id")
        check_equal(registry.error("GET", "/schemas/ids/2"), 40403, "the lost id")


if __name__ == "__main__":
    main(cases)
