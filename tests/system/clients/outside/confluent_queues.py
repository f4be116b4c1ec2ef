"""librdkafka's share consumer on three nodes: confluent_queues.py BROKERS

PIDS has the process ids of brokers 1 to 3; the last check kills one.
"""

import os
import signal
import sys
import time

import confluent_kafka as kafka
from checks import Checks, same
from confluent_kafka import AcknowledgeType
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewTopic

SERVERS = {"bootstrap.servers": sys.argv[1], "log_level": 2}
admin = AdminClient(SERVERS)


def queue(name, partitions, count, configs=None):
    """A topic with the values 0 to count - 1, and a group of the same name that reads it from the start."""
    changes = [
        ConfigEntry(key, value, incremental_operation=AlterConfigOpType.SET)
        for key, value in {"share.auto.offset.reset": "earliest", **(configs or {})}.items()
    ]
    group = ConfigResource("group", name, incremental_configs=changes)
    admin.incremental_alter_configs([group])[group].result()
    admin.create_topics([NewTopic(name, partitions)])[name].result()
    producer = kafka.Producer(
        {**SERVERS, "enable.idempotence": True, "batch.num.messages": 10, "compression.type": "lz4"}
    )
    for value in range(count):
        producer.produce(name, str(value), partition=value % partitions)
    same(producer.flush(60), 0, "unsent records")


def join(name):
    member = kafka.ShareConsumer(
        {
            **SERVERS,
            "group.id": name,
            "share.acknowledgement.mode": "explicit",
            "max.poll.records": 20,
            "fetch.wait.max.ms": 100,
        }
    )
    member.subscribe([name])
    return member


def take(member):
    deadline = time.monotonic() + 60
    while not (records := list(member.poll(0.1))):
        same(time.monotonic() < deadline, True, "records within a minute")
    return records


def values(records):
    return [int(record.value()) for record in records]


def acknowledge(member, records, choose=lambda _: AcknowledgeType.ACCEPT):
    """The values whose acknowledgement the broker has confirmed."""
    for record in records:
        member.acknowledge(record, choose(record))
    confirmed = {partition.partition for partition, error in member.commit_sync(10).items() if error is None}
    return values(record for record in records if record.partition() in confirmed)


def members_share_a_partition():
    queue("shared", 1, 200)
    with join("shared") as second:
        with join("shared") as first:
            held, done = values(take(first)), []
            while len(held + done) < 200:
                done += acknowledge(second, take(second))
            same(sorted(held + done), list(range(200)), "the records of both")
        again = take(second)
        same(
            (values(again), {record.delivery_count() for record in again}),
            (held, {2}),
            "what the first held when it closed",
        )


def failed_records_become_dead_letters():
    queue("dead", 1, 0)
    queue("jobs", 1, 3, {"share.delivery.count.limit": "2", "errors.deadletterqueue.topic.name": "dead"})
    types, seen, letters = [AcknowledgeType.ACCEPT, AcknowledgeType.RELEASE, AcknowledgeType.REJECT], [], {}
    with join("jobs") as worker, join("dead") as reader:
        while len(seen) < 4:
            seen += acknowledge(worker, take(worker), lambda record: types[record.offset()])
        while len(letters) < 2:
            acknowledge(reader, records := take(reader))
            letters |= {record.value(): dict(record.headers())["__dlq.errors.message"] for record in records}
    same(
        (sorted(seen), letters),
        ([0, 1, 1, 2], {b"1": b"delivery limit reached", b"2": b"rejected"}),
        "deliveries and dead letters",
    )


def released_records_come_out_of_a_large_batch():
    """The broker then sends the batch without its other records."""
    queue("thinned", 1, 0)
    jobs = [os.urandom(200).hex().encode() for _ in range(100)]
    producer = kafka.Producer({**SERVERS, "linger.ms": 1000, "compression.type": "lz4"})
    for job in jobs:
        producer.produce("thinned", job)
    same(producer.flush(60), 0, "unsent records")
    accepted = {}
    with join("thinned") as member:
        while len(accepted) < len(jobs):
            for record in take(member):
                fails = record.offset() % 9 == 4 and record.delivery_count() == 1
                member.acknowledge(record, AcknowledgeType.RELEASE if fails else AcknowledgeType.ACCEPT)
                if not fails:
                    accepted[record.offset()] = record.value()
            member.commit_sync(10)
    same(accepted == dict(enumerate(jobs)), True, "the values")


def confirmed_records_stay_finished_after_a_failover():
    queue("failover", 3, 900)
    seen, confirmed = set(), set()
    with join("failover") as member:

        def work_until(count):
            while len(seen) < count:
                records = take(member)
                same(confirmed & set(values(records)), set(), "confirmed records that came again")
                seen.update(values(records))
                confirmed.update(acknowledge(member, records))

        work_until(200)
        os.kill(int(os.environ["PIDS"].split(",")[0]), signal.SIGKILL)
        work_until(900)
    same(len(confirmed) > 600, True, f"{len(confirmed)} confirmed")


print(f"librdkafka {kafka.libversion()[0]}")
checks = Checks()
for case in (
    members_share_a_partition,
    failed_records_become_dead_letters,
    released_records_come_out_of_a_large_batch,
    confirmed_records_stay_finished_after_a_failover,
):
    checks.run(case.__name__, case)
checks.end()
