"""aiokafka: aiokafka_client.py BROKERS"""

import asyncio
import os
import sys

import aiokafka
from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition, errors
from aiokafka.admin import AIOKafkaAdminClient, NewPartitions, NewTopic, RecordsToDelete
from aiokafka.admin.config_resource import ConfigResource, ConfigResourceType
from checks import Checks, same
from sample_records import NOW_MS, made

BROKERS = sys.argv[1]
REPLICAS = int(os.environ.get("REPLICAS", "1"))


async def becomes(look, want):
    """Polls until `look` returns `want`; the check's deadline bounds the wait."""
    while await look() != want:
        await asyncio.sleep(0.05)


async def fails(kind, operation):
    (outcome,) = await asyncio.gather(operation, return_exceptions=True)
    same(type(outcome), kind, "the error")


async def partition_count(admin, topic):
    return sum(len(found["partitions"]) for found in await admin.describe_topics() if found["topic"] == topic)


async def creation_error(admin, *topic):
    return errors.for_code((await admin.create_topics([NewTopic(*topic)])).topic_errors[0][1])


async def deletion_error(admin, topic):
    return errors.for_code((await admin.delete_topics([topic])).topic_error_codes[0][1])


async def create(admin, topic, partitions):
    same(await creation_error(admin, topic, partitions, REPLICAS), errors.NoError, f"creating {topic}")
    await becomes(lambda: partition_count(admin, topic), partitions)
    return topic


async def send(topic, records, **settings):
    async with AIOKafkaProducer(bootstrap_servers=BROKERS, acks="all", linger_ms=5, **settings) as producer:
        pending = [
            await producer.send(topic, value, key, partition, stamp, headers)
            for partition, key, value, headers, stamp in records
        ]
        return [written.offset for written in await asyncio.gather(*pending)]


def consumer(*topics, auto_offset_reset="earliest", **settings):
    return AIOKafkaConsumer(
        *topics, bootstrap_servers=BROKERS, auto_offset_reset=auto_offset_reset, enable_auto_commit=False, **settings
    )


async def write_and_read(topic, partitions, **settings):
    records = made(1500, partitions)
    same(await send(topic, records, **settings), [i // partitions for i in range(1500)], "acknowledged offsets")
    async with consumer() as reader:
        reader.assign([TopicPartition(topic, p) for p in range(partitions)])
        got = sorted([await reader.getone() for _ in records], key=lambda r: (r.offset, r.partition))
    same([(r.partition, r.key, r.value, list(r.headers), r.timestamp) for r in got], records, "records")


async def round_trip(admin, suffix, **settings):
    await write_and_read(await create(admin, f"aio-{suffix}", 3), 3, **settings)


async def cluster(admin):
    found = await admin.describe_cluster()
    same(sorted(f"{b['host']}:{b['port']}" for b in found["brokers"]), sorted(BROKERS.split(",")), "brokers")


async def auto_creation(_admin):
    await write_and_read("aio-auto-created", 1)


async def offsets(admin):
    where = TopicPartition(await create(admin, "aio-offsets", 1), 0)
    await send(where.topic, made(100, 1))
    async with consumer(auto_offset_reset="none") as reader:
        reader.assign([where])
        reader.seek(where, 42)
        same((await reader.getone()).offset, 42, "record after a seek into a batch")
        same(await reader.end_offsets([where]), {where: 100}, "end offset")
        for after_ms, want in ((0, 0), (1, 1), (555, 56), (990, 99), (991, None)):
            found = (await reader.offsets_for_times({where: NOW_MS + after_ms}))[where]
            same(found and found.offset, want, f"offset {after_ms} ms after the first")
        same(await admin.delete_records({where: RecordsToDelete(20)}), {where: 20}, "low watermark")
        same(await reader.beginning_offsets([where]), {where: 20}, "first offset")
        reader.seek(where, 5)
        await fails(errors.OffsetOutOfRangeError, reader.getone())


async def refusals(admin):
    topic = await create(admin, "aio-errors", 1)
    same(await creation_error(admin, topic, 1, 1), errors.TopicAlreadyExistsError, "an existing topic")
    same(await creation_error(admin, "no/slash", 1, 1), errors.InvalidTopicError, "an invalid name")
    same(await creation_error(admin, "aio-replicas", 1, 9), errors.InvalidReplicationFactorError, "nine replicas")
    same(await deletion_error(admin, "aio-missing"), errors.UnknownTopicOrPartitionError, "a missing topic")
    await fails(
        errors.MessageSizeTooLargeError,
        send(topic, [(0, None, bytes(3_000_000), [], NOW_MS)], max_request_size=8_000_000),
    )


async def configs(admin):
    resource = ConfigResource(
        ConfigResourceType.TOPIC, await create(admin, "aio-configs", 1), {"retention.ms": "5000000"}
    )

    async def retention():
        return [entry[1] for entry in (await admin.describe_configs([resource]))[0].resources[0][4]]

    await becomes(retention, ["604800000"])
    await admin.alter_configs([resource])
    await becomes(retention, ["5000000"])


async def more_partitions(admin):
    topic = await create(admin, "aio-more", 1)
    await admin.create_partitions({topic: NewPartitions(4)})
    await becomes(lambda: partition_count(admin, topic), 4)
    await fails(errors.InvalidPartitionsError, admin.create_partitions({topic: NewPartitions(2)}))
    await write_and_read(topic, 4)


async def groups(admin):
    """Two members share a topic. When one leaves, the other continues from its commits."""
    topic, seen = await create(admin, "aio-groups", 4), []

    async def share(*members):
        while any(len(member.assignment()) != 4 // len(members) for member in members):
            await asyncio.sleep(0.05)
        await send(topic, made(200, 4))
        for member in members:
            seen.extend([await member.getone() for _ in range(200 // len(members))])
            await member.commit()

    async with consumer(topic, group_id="aio-group", heartbeat_interval_ms=300) as first:
        async with consumer(topic, group_id="aio-group", heartbeat_interval_ms=300) as second:
            await share(first, second)
        await share(first)
    same(
        sorted((r.partition, r.offset) for r in seen),
        [(p, o) for p in range(4) for o in range(100)],
        "each record once",
    )
    same(
        [at.offset for at in (await admin.list_consumer_group_offsets("aio-group")).values()],
        [100] * 4,
        "committed offsets",
    )
    same([group[0] for group in await admin.list_consumer_groups()], ["aio-group"], "groups")


async def deletion(admin):
    topic = await create(admin, "aio-short-lived", 3)
    await send(topic, made(10))
    same(await deletion_error(admin, topic), errors.NoError, "deleting")
    await becomes(lambda: partition_count(admin, topic), 0)
    await write_and_read(await create(admin, topic, 3), 3)


def run(check, *args, **settings):
    async def with_admin():
        admin = AIOKafkaAdminClient(bootstrap_servers=BROKERS)
        await admin.start()
        try:
            await asyncio.wait_for(check(admin, *args, **settings), 60)
        finally:
            await admin.close()

    checks.run(", ".join([check.__name__, *args]), lambda: asyncio.run(with_admin()))


checks = Checks()
print("aiokafka", aiokafka.__version__)
for codec in (None, "gzip", "snappy", "lz4", "zstd"):
    run(round_trip, codec or "none", compression_type=codec)
run(round_trip, "idempotent", enable_idempotence=True)
for each in (cluster, auto_creation, offsets, refusals, configs, more_partitions, groups, deletion):
    run(each)
checks.end()
