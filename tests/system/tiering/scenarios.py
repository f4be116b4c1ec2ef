"""What must hold with every kind of object store. Each scenario takes a running tiered.TieredCluster of three nodes and
leaves it running."""

import shutil

import monitored
import process
import transaction_wire
from report import check, check_contains, check_equal
from tiered import ALL, EARLIEST, EARLIEST_LOCAL, LATEST, LATEST_TIERED, RECORDS, TIERED, check_records

KAFKA_STORAGE_ERROR = 56
SCENARIOS = []


def scenario(function):
    SCENARIOS.append(function)
    return function


def alter(brokers, topic, configs):
    brokers.command(
        "topic", "alter", topic, *(word for key, value in configs.items() for word in ("-o", f"{key}={value}")), "--yes"
    )


@scenario
def clients_read_across_the_local_start(brokers):
    topic = brokers.offload(brokers.create_tiered_topic("across"))
    local_start = brokers.offset(topic, EARLIEST_LOCAL)
    check(local_start < RECORDS, "no record is local")
    check_equal(brokers.offset(topic, EARLIEST), 0, "the log start")
    check_records(brokers.consume_with_kcat(topic), ALL)
    check(brokers.metric("troupe_tier_downloaded_bytes_total") >= local_start * 1000, "the records were not downloaded")
    for start in (1, local_start - 1, local_start):
        check_records(brokers.consume_with_kcat(topic, start=start), ALL[start:])
    check_records(brokers.consume(topic).stdout, ALL)
    times = [int(line) for line in brokers.consume_with_kcat(topic, "-f", r"%T\n").split()]
    for wanted in (
        1,
        times[local_start // 2],
        times[local_start - 1],
        times[local_start - 1] + 1,
        times[-1],
        times[-1] + 1,
    ):
        check_equal(
            brokers.offset(topic, wanted),
            next((at for at, time in enumerate(times) if time >= wanted), -1),
            f"the offset at {wanted}",
        )
    brokers.command("topic", "delete-records", topic, "--before", 7)
    check_equal(brokers.offset(topic, 1), 7, "a time search below the log start")
    check_records(brokers.consume_with_kcat(topic), ALL[7:])


@scenario
def groups_and_queues_begin_in_the_store(brokers):
    topic = brokers.offload(brokers.create_tiered_topic("groups"))
    brokers.commit("readers", topic, 100)
    check_records(brokers.kcat("-q", "-G", "readers", "-e", "-X", "auto.offset.reset=error", topic).stdout, ALL[100:])
    taken = brokers.run("consume", topic, "--queue", "-g", "workers", "--from-beginning", "-c", RECORDS).stdout
    check_records(b"".join(sorted(taken.splitlines(True))), ALL)


@scenario
def one_queue_consumer_is_served_from_many_remote_partitions(brokers):
    """With two partitions for each broker, every share fetch names several remote ones."""
    partitions = 2 * len(brokers.members)
    topic = brokers.create_tiered_topic("many", partitions)
    for partition in range(partitions):
        brokers.offload(topic, range(partition * RECORDS, (partition + 1) * RECORDS), partition)
    taken = brokers.run(
        "consume", topic, "--queue", "-g", "many", "--from-beginning", "-c", partitions * RECORDS
    ).stdout
    check_records(b"".join(sorted(taken.splitlines(True))), range(partitions * RECORDS))


@scenario
def read_committed_skips_aborted_records_in_the_store(brokers):
    """The second transaction ends in a later object than it began."""
    topic = brokers.create_tiered_topic("transactions")
    writer = transaction_wire.Producer(brokers, topic).run(True, None)
    brokers.produce_numbers(topic)
    process.wait_until(
        lambda: brokers.offset(topic, LATEST_TIERED) == 1, 30, "the upload up to the open transaction", step_s=0.05
    )
    check_equal(writer.end(False), 0, "the abort")
    writer.run(True)
    brokers.await_offload(topic, 2)
    for level, count in (("read_committed", 2), ("read_uncommitted", 3)):
        lines = brokers.consume_with_kcat(topic, "-X", f"isolation.level={level}").splitlines(True)
        check_equal(lines.count(b"v\n"), count, f"transactional records with {level}")
        check_records(b"".join(line for line in lines if line != b"v\n"), ALL)


@scenario
def a_new_leader_serves_and_continues_the_uploads(brokers):
    topic = brokers.offload(brokers.create_tiered_topic("failover"))
    victim = brokers.member(brokers.leaders(topic)[0])
    brokers.produce_numbers(topic, range(RECORDS, 2 * RECORDS))
    victim.kill()
    brokers.offload(topic, range(2 * RECORDS, 3 * RECORDS))
    check_records(brokers.consume_with_kcat(topic), range(3 * RECORDS))
    victim.start()
    brokers.await_settled(topic)


@scenario
def a_replaced_broker_copies_only_the_tail(brokers):
    numbers = range(7 * RECORDS)
    topic = brokers.offload(brokers.create_tiered_topic("replaced"), numbers)
    process.wait_until(
        lambda: brokers.metric("troupe_topic_log_size_bytes", topic=topic) < 9e6, 30, "local retention", step_s=0.1
    )
    victim = brokers.member(brokers.leaders(topic)[0])
    victim.kill()
    shutil.rmtree(victim.data)
    victim.start()

    def copied_bytes():
        return sum(monitored.values([victim], "troupe_topic_log_size_bytes", topic=topic))

    process.wait_until(copied_bytes, 60, "the copy", step_s=0.05)
    brokers.await_settled(topic)
    check(sum(monitored.values([victim], "troupe_journal_written_bytes_total")) < 20e6, "the history was copied")
    check(copied_bytes() < 3e6, f"{copied_bytes()} bytes were copied")
    check_equal(brokers.ask(lambda connection: connection.reassign(topic, 0, [victim.node_id])), 0, "a reassignment")
    process.wait_until(lambda: brokers.leaders(topic) == {0: victim.node_id}, 30, "the new broker to lead", step_s=0.05)
    check_records(brokers.consume_with_kcat(topic), numbers)


@scenario
def an_outage_keeps_local_data_and_leaves_no_gap(brokers):
    topic = brokers.offload(brokers.create_tiered_topic("outage"))
    with brokers.store_unavailable():
        brokers.produce_numbers(topic, range(RECORDS, 3 * RECORDS))
        process.wait_until(
            lambda: brokers.metric("troupe_tier_failing_partitions", topic=topic), 30, "a failed upload", step_s=0.1
        )
        process.wait_until(
            lambda: brokers.metric("troupe_tier_upload_lag_seconds", topic=topic) > 1, 30, "the upload lag", step_s=0.1
        )
        check(brokers.metric("troupe_tier_pending_bytes", topic=topic) > RECORDS * 1000, "too few bytes are pending")
        check_records(brokers.consume_with_kcat(topic, start=RECORDS), range(RECORDS, 3 * RECORDS))
        check(brokers.offset(topic, EARLIEST_LOCAL) <= RECORDS, "records were removed before their upload")
    brokers.await_offload(topic, RECORDS)
    check_records(brokers.consume_with_kcat(topic), range(3 * RECORDS))
    for name in ("troupe_tier_failing_partitions", "troupe_tier_upload_lag_seconds", "troupe_tier_pending_bytes"):
        monitored.await_sum(brokers.members, 0, name, topic=topic)


@scenario
def a_damaged_or_missing_object_is_neither_served_nor_skipped(brokers):
    def flip_a_bit(key, content):
        brokers.objects.put(key, content[:500] + bytes([content[500] ^ 1]) + content[501:])

    harms = {
        "flipped": flip_a_bit,
        "truncated": lambda key, content: brokers.objects.put(key, content[:-10]),
        "missing": lambda key, _: brokers.objects.delete(key),
    }
    for topic in harms:
        brokers.produce_numbers(brokers.create_tiered_topic(topic))
    originals = {}
    for topic, harm in harms.items():
        brokers.await_offload(topic)
        key = next(iter(brokers.objects_of(brokers.topic_id(topic), ".data")))
        originals[key] = brokers.objects.get(key)
        harm(key, originals[key])
        before = brokers.metric("troupe_tier_damaged_reads_total")
        with brokers.connect_leader(topic) as connection:
            check_equal(
                connection.fetch(topic, 0, 0, max_wait_ms=5000)[::2],
                (KAFKA_STORAGE_ERROR, []),
                f"a fetch of the {topic} object",
            )
            check_equal(
                connection.list_offset(topic, 0, 1)[0], KAFKA_STORAGE_ERROR, f"a time search in the {topic} object"
            )
        check(brokers.metric("troupe_tier_damaged_reads_total") > before, f"the {topic} object was not counted")
        process.wait_until(
            lambda key=key: key.rpartition("/")[2] in str(brokers.store_problems()),
            30,
            f"the name of the {topic} object",
            step_s=0.2,
        )
    broker = brokers.alive()[0]
    log = broker.log.with_name("consume.log")
    waiting = process.launch(
        [broker.binary, "consume", "missing", "--from", "beginning", "--until-end", "--server", broker.address], log
    )
    process.wait_until(
        lambda: "cannot read from the object store: missing/0" in log.read_text(),
        30,
        "a warning of troupe consume",
        step_s=0.2,
    )
    for key, content in originals.items():
        brokers.objects.put(key, content)
    check_equal(waiting.wait(30), 0, "troupe consume, once the object is back")
    for topic in harms:
        check_records(brokers.consume_with_kcat(topic), ALL)


@scenario
def tiering_is_enabled_on_old_data_disabled_and_enabled(brokers):
    topic = brokers.create_topic("switched", configs={"segment.bytes": 1 << 20})
    brokers.produce_numbers(topic)
    alter(brokers, topic, TIERED)
    brokers.await_offload(topic)
    check_records(brokers.consume_with_kcat(topic), ALL)

    alter(brokers, topic, {"remote.log.copy.disable": "true", "local.retention.bytes": -2})
    brokers.produce_numbers(topic, range(RECORDS, 2 * RECORDS))
    check_records(brokers.consume_with_kcat(topic), range(2 * RECORDS))
    check_equal(brokers.offset(topic, LATEST_TIERED), RECORDS - 1, "the last tiered offset while copying is disabled")

    check_contains(
        brokers.refused("topic", "alter", topic, "-o", "remote.storage.enable=false"), "remote.log.delete.on.disable"
    )
    start, topic_id = brokers.offset(topic, EARLIEST_LOCAL), brokers.topic_id(topic)
    tiered_objects = set(brokers.objects_of(topic_id, ".data"))
    alter(
        brokers,
        topic,
        {"remote.storage.enable": "false", "remote.log.delete.on.disable": "true", "remote.log.copy.disable": "false"},
    )
    process.wait_until(
        lambda: tiered_objects.isdisjoint(brokers.objects_of(topic_id)), 30, "the removal of the objects", step_s=0.2
    )
    process.wait_until(lambda: brokers.objects_of(topic_id, ".data"), 30, "a backup of the rest", step_s=0.2)
    check_records(brokers.consume_with_kcat(topic), range(start, 2 * RECORDS))

    alter(brokers, topic, TIERED)
    brokers.await_offload(topic, RECORDS)
    check_records(brokers.consume_with_kcat(topic), range(start, 2 * RECORDS))


@scenario
def retention_and_deletion_empty_the_store(brokers):
    expired, deleted = (brokers.offload(brokers.create_tiered_topic(name)) for name in ("expired", "deleted"))
    expired_id, deleted_id = brokers.topic_id(expired), brokers.topic_id(deleted)
    check(
        brokers.objects_of(expired_id, ".data") and brokers.objects_of(deleted_id, ".data"), "nothing is in the store"
    )
    alter(brokers, expired, {"retention.ms": 1})
    brokers.command("topic", "delete", deleted)
    process.wait_until(lambda: not brokers.objects_of(expired_id, ".data"), 30, "retention in the store", step_s=0.2)
    check_equal(brokers.offset(expired, EARLIEST), brokers.offset(expired, LATEST), "the log start")
    process.wait_until(lambda: not brokers.objects_of(deleted_id), 30, "the removal of the topic's objects", step_s=0.2)
