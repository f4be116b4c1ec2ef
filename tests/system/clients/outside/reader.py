"""Reads partition 0 of topics from offset FIRST to LAST, and prints "TOPIC OFFSET KEY SHA256_OF_VALUE" for each record.

reader.py kcat|confluent_kafka|kafka_python|aiokafka BROKERS MAX_BYTES TOPIC:FIRST:LAST ...
"""

import asyncio
import hashlib
import io
import subprocess
import sys

CLIENT, BROKERS, MAX_BYTES = sys.argv[1], sys.argv[2], int(sys.argv[3])
# librdkafka accepts no limit below 1000 bytes for the whole response.
LIBRDKAFKA = {
    "bootstrap.servers": BROKERS,
    "max.partition.fetch.bytes": MAX_BYTES,
    "fetch.max.bytes": max(MAX_BYTES, 1000),
    "message.max.bytes": 1000,
    "fetch.wait.max.ms": 50,
    "check.crcs": "true",
    "auto.offset.reset": "error",
}
PYTHON = {
    "bootstrap_servers": BROKERS,
    "max_partition_fetch_bytes": MAX_BYTES,
    "fetch_max_bytes": MAX_BYTES,
    "fetch_max_wait_ms": 50,
    "auto_offset_reset": "none",
}


def show(topic, offset, key, value):
    print(topic, offset, key.decode(), hashlib.sha256(value or b"").hexdigest(), flush=True)
    return offset


def kcat(topic, first, _last):
    options = [word for key, value in LIBRDKAFKA.items() for word in ("-X", f"{key}={value}")]
    out = io.BytesIO(
        subprocess.check_output(
            [
                "kcat",
                "-C",
                "-b",
                BROKERS,
                "-t",
                topic,
                "-p",
                "0",
                "-o",
                str(first),
                "-e",
                "-q",
                "-f",
                "%o %k %S\n%s",
                *options,
            ],
            timeout=60,
        )
    )
    for line in out:
        offset, key, size = line.split()
        show(topic, int(offset), key, out.read(max(int(size), 0)))


def confluent_kafka(topic, first, last):
    from confluent_kafka import Consumer, KafkaException, TopicPartition

    consumer = Consumer({**LIBRDKAFKA, "group.id": "unused", "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, 0, first)])
    for message in iter(consumer.poll, None):
        if message.error():
            raise KafkaException(message.error())
        if show(topic, message.offset(), message.key(), message.value()) >= last:
            break
    consumer.close()


def kafka_python(topic, first, last):
    from kafka import KafkaConsumer, TopicPartition

    consumer = KafkaConsumer(**PYTHON)
    consumer.assign([TopicPartition(topic, 0)])
    consumer.seek(TopicPartition(topic, 0), first)
    for record in consumer:
        if show(topic, record.offset, record.key, record.value) >= last:
            break
    consumer.close()


async def aiokafka(topic, first, last):
    from aiokafka import AIOKafkaConsumer, TopicPartition

    async with AIOKafkaConsumer(**PYTHON) as consumer:
        consumer.assign([TopicPartition(topic, 0)])
        consumer.seek(TopicPartition(topic, 0), first)
        async for record in consumer:
            if show(topic, record.offset, record.key, record.value) >= last:
                break


READERS = {
    "kcat": kcat,
    "confluent_kafka": confluent_kafka,
    "kafka_python": kafka_python,
    "aiokafka": lambda *where: asyncio.run(aiokafka(*where)),
}
for name, *offsets in (argument.split(":") for argument in sys.argv[4:]):
    READERS[CLIENT](name, *map(int, offsets))
