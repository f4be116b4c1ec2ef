"""Runs the steps of ../transactions.py from standard input: transactor.py confluent_kafka|kafka_python BROKERS"""

import importlib
import sys

LIBRARY, BROKERS = sys.argv[1:]
kafka = importlib.import_module("kafka" if LIBRARY == "kafka_python" else LIBRARY)


class Steps:
    def __init__(self):
        self.producers = {}

    def init(self, name, transactional_id, timeout_ms):
        self.producers[name] = self.producer(transactional_id, int(timeout_ms))
        self.producers[name].init_transactions()

    def begin(self, name):
        self.producers[name].begin_transaction()

    def commit(self, name):
        self.producers[name].commit_transaction()

    def abort(self, name):
        self.producers[name].abort_transaction()

    def read(self, topic, isolation):
        return b" ".join(iter(self.values(topic, isolation).__next__, b"end")).decode()


class Confluent(Steps):
    def producer(self, transactional_id, timeout_ms):
        return kafka.Producer(
            {"bootstrap.servers": BROKERS, "transactional.id": transactional_id, "transaction.timeout.ms": timeout_ms}
        )

    def send(self, name, topic, value):
        errors = []
        self.producers[name].list_topics(topic)
        self.producers[name].produce(topic, value, partition=0, on_delivery=lambda error, _: errors.append(error))
        self.producers[name].flush()
        if errors[0]:
            raise kafka.KafkaException(errors[0])

    def offset(self, name, group, topic, offset):
        consumer = kafka.Consumer({"bootstrap.servers": BROKERS, "group.id": group})
        self.producers[name].send_offsets_to_transaction(
            [kafka.TopicPartition(topic, 0, int(offset))], consumer.consumer_group_metadata()
        )

    def values(self, topic, isolation):
        consumer = kafka.Consumer(
            {
                "bootstrap.servers": BROKERS,
                "group.id": "reader",
                "enable.auto.commit": False,
                "isolation.level": isolation,
            }
        )
        consumer.assign([kafka.TopicPartition(topic, 0, 0)])
        while True:
            yield consumer.poll().value()


class KafkaPython(Steps):
    def producer(self, transactional_id, timeout_ms):
        return kafka.KafkaProducer(
            bootstrap_servers=BROKERS.split(","), transactional_id=transactional_id, transaction_timeout_ms=timeout_ms
        )

    def send(self, name, topic, value):
        self.producers[name].send(topic, value.encode(), partition=0).get()

    def offset(self, name, group, topic, offset):
        offsets = {kafka.TopicPartition(topic, 0): kafka.structs.OffsetAndMetadata(int(offset), "", -1)}
        self.producers[name].send_offsets_to_transaction(offsets, group)

    def values(self, topic, isolation):
        consumer = kafka.KafkaConsumer(
            bootstrap_servers=BROKERS.split(","), auto_offset_reset="earliest", isolation_level=isolation
        )
        consumer.assign([kafka.TopicPartition(topic, 0)])
        return (record.value for record in consumer)


steps = KafkaPython() if LIBRARY == "kafka_python" else Confluent()
for line in sys.stdin:
    verb, *words = line.split()
    try:
        print("ok", getattr(steps, verb)(*words) or "", flush=True)
    except Exception as error:
        print("error", repr(error), flush=True)
