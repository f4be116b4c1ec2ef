"""What `troupe restore` says and refuses before it acts, and that its advice works."""

import re
import shutil

import linked
import manual
import node
import process
import report
import wire
from backups import COMPACTED, DATA_BYTE, TIERED, StoreCluster, copy_of, flip_byte, new_store
from report import check, check_contains, check_equal
from schema_registry import TOPIC, Registry, avro_record, framed

cases = report.Cases("restore-losses")


def with_registry(store):
    registry = Registry(process.free_port())
    brokers = StoreCluster(store, schema_registry_listener=f'"127.0.0.1:{registry.port}"')
    brokers.registry = registry
    return brokers


def restart(brokers, settings):
    brokers.stop()
    brokers.settings = settings
    brokers.write()
    brokers.start()


def follow(brokers, text):
    """Runs the commands that a message quotes."""
    terminal = manual.Terminal(brokers.folder, f'troupe() {{ {node.BINARY} "$@" --server {brokers.address}; }}')
    for line in re.findall(r"`(troupe [^`]+)`", text):
        terminal.run(manual.Command(line))


def write_with_schema(brokers, field):
    schema_id = brokers.registry.register(f"{field}-subject", avro_record(field))
    with brokers.connect_leader("orders") as connection:
        connection.await_leadership("orders", 0)
        check_equal(connection.produce("orders", 0, wire.batch([framed(schema_id)]))[0], 0, "error of the produce")
    brokers.await_backup("orders", TOPIC)


@cases.case
def records_never_decode_with_another_schema():
    store = new_store()
    with with_registry(store) as source:
        source.add_topic("orders", TIERED)
        write_with_schema(source, "first")
        schemas = source.folder_of(TOPIC)
        source.stop()
        earlier = copy_of(schemas)
        write_with_schema(source.start(), "amount")
    shutil.rmtree(schemas)
    shutil.copytree(earlier, schemas)
    with with_registry(store) as target:
        check_equal(
            target.registry.register("people-value", avro_record("age")), 1, "the id of a client that was not stopped"
        )
        for flags in ((), ("--dry-run",), ("--topic", "orders")):
            (refusal,) = target.restore(*flags, code=1)["problems"]
            check_contains(
                refusal,
                "to other schemas: 1;",
                "without schema_registry_listener",
                "records of orders may decode wrongly",
            )
        check_equal(target.run("topic", "list").out.split(), [TOPIC], "the topics after a refusal")
        target.restore("--topic", "orders", "--as", "bytes", "--without-schemas")
        settings = target.settings
        restart(target, {key: value for key, value in settings.items() if key != "schema_registry_listener"})
        follow(target, refusal)
        check_contains(str(target.restore()["notes"]), "topic 'orders' name schema ids that the store lacks: 2;")
        restart(target, settings)
        check_contains(target.registry.ok("GET", "/schemas/ids/1")["schema"], '"first"')
        next_id = target.registry.register("people-value", avro_record("age"))
        check_equal((next_id - 2) // 1_000_000, 1, "the millions of ids that are skipped")
        target.registry.ok("PUT", "/mode/amount-subject", {"mode": "IMPORT"})
        check_equal(target.registry.register("amount-subject", avro_record("amount"), id=2), 2, "the lost schema")
        target.restore()


@cases.case
def a_disk_copy_from_before_the_first_schema_reuses_no_id():
    with with_registry(new_store()) as brokers:
        data = brokers.members[0].data
        brokers.stop()
        earlier = copy_of(data)
        for goes_back, wanted in ((False, 1), (False, 2), (True, 100_003), (True, 200_004)):
            brokers.stop()
            if goes_back:
                shutil.rmtree(data)
                shutil.copytree(earlier, data)
            brokers.start()
            if goes_back:
                brokers.run("tier", "attach", "--from", brokers.url, "--keep", "disks", "--yes")
            check_equal(brokers.registry.register(f"s{wanted}", avro_record(f"f{wanted}")), wanted, "the next id")


@cases.case
def a_link_is_named_and_can_be_created_again():
    store = new_store()
    with linked.single_node("primary") as primary:
        primary.create_topic("orders")
        primary.produce("orders", ["a"])
        with StoreCluster(store) as source:
            before = (
                linked.Link(source, "up")
                .create(primary, "orders|it's", "--no-groups", "--rate-limit", "1MiB")
                .catch_up()
                .status()
            )
            source.await_backup()
        with StoreCluster(store) as target:
            (note,) = (one for one in target.restore()["notes"] if "link 'up'" in one)
            check_contains(note, "clients can write to")
            follow(target, note)
            check_equal(
                linked.Link(target, "up").catch_up().status()["settings"], before["settings"], "the link's settings"
            )
            check_equal(linked.values(target, "orders"), ["a"], "the mirror")


@cases.case
def a_restored_topic_that_has_uploaded_nothing_comes_back_from_its_original():
    store = new_store()
    topics = {"events": TIERED, "table": COMPACTED}
    with StoreCluster(store) as first:
        for name, configs in topics.items():
            first.produce_numbers(first.add_topic(name, configs, 2), range(7))
        first.await_backup(*topics)
        written = [first.records(name) for name in topics]
    with StoreCluster(store) as second:
        second.restore()
        second.await_backup(*topics)
        source = f"--cluster={second.cluster_id()}"
        lost = second.folder_of("events").parent, second.folder_of("table")
    for folder in lost:
        shutil.rmtree(folder)
    with StoreCluster(store) as third:
        check_contains(str(third.restore(source, code=1)["problems"]), "events/1", "table/0", "was restored from")
        third.restore(source, "--skip-damaged")
        check_equal([third.records(name) for name in topics], written, "the records")


@cases.case
def a_dry_run_fails_as_the_restore_would():
    store = new_store()
    with StoreCluster(store) as source:
        source.produce_numbers(source.add_topic("a.b", TIERED), range(5))
        source.produce_numbers(source.add_topic("events", TIERED), range(5))
        source.run("group", "reset-offsets", "readers", "--topic", "events", "--to", 2)
        source.await_backup("a.b", "events", "__consumer_offsets")
    with StoreCluster(store) as target:
        target.produce_numbers(target.add_topic("a_b"), [1])
        check_contains(target.restore("--dry-run", code=1)["problems"][0], "differs from the topic a_b")
        member = process.launch(
            [node.BINARY, "consume", "a_b", "-g", "readers", "--server", target.address], target.folder / "member.log"
        )
        process.wait_until(lambda: "Stable" in target.run("group", "list", "--json").out, 30, "the member", step_s=0.1)
        for flags in (("--dry-run",), ()):
            check_contains(
                target.restore(*flags, code=1)["problems"][0], "group 'readers' are not restored while it has members"
            )
        check_equal(target.run("topic", "list").out.split(), ["a_b"], "the topics after a refusal")
        member.terminate()
        member.wait(30)
        target.run("topic", "delete", "a_b")
        check_equal(target.restore()["added"]["offsets"], 1, "the offsets")


@cases.case
def damaged_and_empty_backups():
    store = new_store()
    with StoreCluster(store) as source:
        source.add_topic("prices", COMPACTED)
        for first in (0, 10):
            source.produce_numbers("prices", range(first, first + 10))
            source.await_backup("prices")
        source.produce_numbers(source.add_topic("expired", {"cleanup.policy": "compact,delete"}), range(300))
        source.run("topic", "delete-records", "expired", "--before", 300)
        source.await_backup("expired")
        newest = max(source.folder_of("prices").glob("*.data"))
    with StoreCluster(store, 2) as target:
        check_contains(target.restore_with_late_damage(newest), "cannot read the store")
        target.produce_numbers("expired", [1])
        check_equal([one[1] for one in target.records("expired")], [300], "the offset after an empty backup")
        target.run("topic", "alter", "prices", "-o", "remote.log.copy.disable=true", "--yes")
        flip_byte(newest, DATA_BYTE)
        check_equal(target.restore(code=1)["unfinished"], False, "whether the topic still refuses writes")
        target.produce_numbers("prices", range(30))
        for flags in (("--dry-run",), ()):
            check_contains(target.restore(*flags, code=1)["problems"][0], "to 19 of prices/0")
        check(target.restore("--skip-damaged")["complete"], "the loss cannot be accepted")

        target.run("topic", "delete", "prices")
        flip_byte(newest, DATA_BYTE)
        check_contains(target.restore("--dry-run", code=1)["problems"][0], "prices/0 is damaged")
        check_contains(str(target.restore("--skip-damaged")["notes"]), "comes back only below offset 10")
        check_equal(len(target.records("prices")), 10, "the records before the damage")
        check_contains(target.restore(code=1)["problems"][0], "offsets 10 to 19 of prices/0")


if __name__ == "__main__":
    report.main(cases)
