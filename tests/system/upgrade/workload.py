"""Clients that run through the whole upgrade. Any error that reaches the application fails the test."""

import threading

import failover
import load
import process
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from report import check, check_equal

PARTITIONS = 6
TABLE = "table"
TABLE_CONFIGS = {"cleanup.policy": "compact", "segment.ms": 1000, "min.cleanable.dirty.ratio": 0.01}


def client_settings(brokers, **more):
    return {
        "bootstrap.servers": brokers.address,
        "reconnect.backoff.max.ms": 500,
        "log_level": 0,
        **{key.replace("_", "."): value for key, value in more.items()},
    }


def read_all(brokers, topic):
    """[(offset, key, value)] of partition 0."""
    consumer = Consumer(
        client_settings(
            brokers,
            group_id="unused",
            enable_auto_commit=False,
            enable_partition_eof=True,
            check_crcs=True,
            auto_offset_reset="earliest",
            fetch_wait_max_ms=20,
        )
    )
    consumer.assign([TopicPartition(topic, 0, 0)])
    records = []
    while (message := consumer.poll(60)) is not None and not message.error():
        records.append((message.offset(), message.key(), message.value()))
    consumer.close()
    check(message is not None, f"timed out reading {topic}")
    check_equal(message.error().code(), KafkaError._PARTITION_EOF, f"what ended the reading of {topic}")
    return records


def send(producer, topic, records):
    """Writes [(key, value)] to partition 0 and waits for the acknowledgements."""
    errors = []
    for key, value in records:
        producer.produce(topic, value, key, 0, on_delivery=lambda error, _: errors.append(error))
    check_equal(producer.flush(120), 0, f"unacknowledged records for {topic}")
    for error in filter(None, errors):
        raise KafkaException(error)


class Client(threading.Thread):
    """Repeats step(), which returns the number of records that it has handled."""

    def __init__(self):
        super().__init__(daemon=True)
        self.count, self.failure, self.stopping = 0, None, threading.Event()
        self.start()

    def run(self):
        try:
            while not self.stopping.wait(0.05):
                self.count += self.step()
        except Exception as error:
            self.failure = error

    def progress(self):
        check(self.failure is None, f"{type(self).__name__}: {self.failure!r}")
        return self.count

    def advance(self, records):
        goal = self.count + records
        process.wait_until(lambda: self.progress() >= goal, 120, f"progress of {type(self).__name__}")

    def stop(self):
        self.stopping.set()
        self.join(150)
        check(not self.is_alive(), f"{type(self).__name__} did not stop")
        self.progress()


class TableWriter(Client):
    """Overwrites and deletes keys of a compacted topic with an idempotent producer."""

    def __init__(self, brokers):
        self.brokers, self.producer = brokers, Producer(client_settings(brokers, enable_idempotence=True))
        super().__init__()

    @staticmethod
    def record(offset):
        """Some keys are written once only, so that records from every stage must survive."""
        key = b"once %d" % offset if offset % 37 == 0 else b"key %d" % (offset % 50)
        return key, None if offset % 11 == 0 else b"%0200d" % offset

    def step(self):
        send(self.producer, TABLE, [self.record(self.count + i) for i in range(5)])
        return 5

    def verify(self):
        """Returns the number of stored records. Safe while writing goes on."""
        acknowledged, stored = self.count, read_all(self.brokers, TABLE)
        offsets = [offset for offset, _, _ in stored]
        check_equal(
            stored,
            [(offset, *self.record(offset)) for offset in sorted(set(offsets))],
            "records of the compacted topic",
        )
        latest = {self.record(offset)[0]: offset for offset in range(max(acknowledged, offsets[-1] + 1))}
        check_equal(set(latest.values()) - set(offsets), set(), "latest records missing from the compacted topic")
        return len(stored)


class GroupMember(Client):
    """Reads the writers' topic in a group and commits what it has read."""

    more_settings = {}

    def __init__(self, brokers):
        self.consumer = Consumer(
            client_settings(
                brokers,
                group_id="readers",
                enable_auto_commit=False,
                auto_offset_reset="earliest",
                heartbeat_interval_ms=500,
                check_crcs=True,
                **self.more_settings,
            )
        )
        self.seen, self.assigned = [], 0
        self.consumer.subscribe(
            [load.TOPIC], on_assign=lambda _, partitions: setattr(self, "assigned", len(partitions))
        )
        super().__init__()

    def step(self):
        messages = self.consumer.consume(1000, 0.1)
        check_equal([m.error() for m in messages if m.error()], [], "consumer errors")
        if messages:
            self.seen += [(m.partition(), m.offset()) for m in messages]
            process.wait_until(self.commit, 30, "a coordinator that has loaded its groups")
        return len(messages)

    def commit(self):
        """librdkafka retries only a few times while a new coordinator loads, which a busy machine can outlast."""
        try:
            check_equal([p.error for p in self.consumer.commit(asynchronous=False) if p.error], [], "commit errors")
        except KafkaException as failure:
            if failure.args[0].code() != KafkaError.COORDINATOR_LOAD_IN_PROGRESS:
                raise
            return False
        return True


class Workload:
    def __init__(self, brokers):
        self.brokers = brokers
        brokers.create_topic(load.TOPIC, PARTITIONS)
        brokers.create_topic(TABLE, configs=TABLE_CONFIGS)
        self.members = [GroupMember(brokers), GroupMember(brokers)]
        process.wait_until(lambda: all(m.assigned == PARTITIONS // 2 for m in self.members), 60, "a balanced group")
        self.table = TableWriter(brokers)
        self.writers = load.Writers(brokers, brokers.folder / "journals", PARTITIONS, rate=100)

    def advance(self):
        """Waits until every client has made progress."""
        self.writers.wait_for(200, 120)
        for client in (self.table, *self.members):
            client.advance(50)

    def administer(self):
        """Uses, through every node of a mixed cluster, what the workload has beyond topics and groups."""

    def finish(self):
        """Stops the clients, and checks that nothing was lost or duplicated."""
        # The checks query end offsets, which librdkafka does not retry if a preferred leader takes over just then.
        failover.settled(self.brokers, [load.TOPIC])
        self.advance()
        self.writers.end()
        self.table.stop()
        process.wait_until(
            lambda: sum(m.progress() for m in self.members) >= self.writers.acknowledged(), 120, "the group to catch up"
        )
        for member in self.members:
            member.stop()
        consumer, partitions = self.members[0].consumer, [TopicPartition(load.TOPIC, p) for p in range(PARTITIONS)]
        ends = [row["end_offset"] for row in self.brokers.members[0].command("topic", "offsets", load.TOPIC)]
        check_equal([p.offset for p in consumer.committed(partitions, 30)], ends, "committed offsets")
        check_equal(
            sorted(place for m in self.members for place in m.seen),
            [(p, offset) for p, end in enumerate(ends) for offset in range(end)],
            "records that the group has read",
        )
        for member in self.members:
            member.consumer.close()
        process.wait_until(lambda: self.table.verify() < self.table.count / 2, 60, "compaction", step_s=1)
        return f"{self.writers.verify()}; the group read {sum(ends)}; {self.table.count} written to the compacted topic"
