"""librdkafka with group.protocol=consumer, and offsets in transactions: confluent_groups.py BROKERS

With PIDS, the process ids of brokers 1, 2 and so on, the last check kills a coordinator.
"""

import os
import signal
import sys
import time

import confluent_kafka as kafka
from checks import Checks, raises, same
from confluent_kafka.admin import AdminClient, NewPartitions, NewTopic

SERVERS = {"bootstrap.servers": sys.argv[1], "log_level": 2}
CLASSIC = {"group.protocol": "classic", "heartbeat.interval.ms": 200}
admin = AdminClient(SERVERS)


def create(topic, partitions):
    admin.create_topics([NewTopic(topic, partitions)])[topic].result()


class Group:
    """Consumers of a topic with the group's name. Fails if two own a partition, or one loses its partitions."""

    def __init__(self, name):
        self.name, self.members, self.owners, self.revocations = name, [], {}, 0
        create(name, 6)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for member in self.members:
            member.close()

    def assigned(self, member, partitions):
        for p in partitions:
            same(self.owners.setdefault((p.topic, p.partition), member), member, f"the owner of {p}")

    def revoked(self, _, partitions):
        for p in partitions:
            del self.owners[p.topic, p.partition]
            self.revocations += 1

    def add(self, config=None, topics=None):
        member = kafka.Consumer(
            {
                **SERVERS,
                "group.id": self.name,
                "group.protocol": "consumer",
                "enable.auto.commit": False,
                **(config or {}),
            }
        )
        member.subscribe(
            topics or [self.name], self.assigned, self.revoked, lambda _, lost: same(lost, [], "lost partitions")
        )
        self.members.append(member)
        return member

    def remove(self, member):
        self.members.remove(member)
        member.close()

    def describe(self):
        return admin.describe_consumer_groups([self.name])[self.name].result()

    def settle(self, counts, kind="CONSUMER"):
        deadline, found = time.monotonic() + 40, None
        while found != (counts, kind, "STABLE"):
            same(time.monotonic() < deadline, True, f"waiting for {counts} {kind}, at {found}")
            for member in self.members:
                member.poll(0.05)
            if (found := sorted(len(member.assignment()) for member in self.members)) == counts:
                group = self.describe()
                found = counts, group.type.name, group.state.name

    def offsets(self, offset=kafka.OFFSET_INVALID):
        return [kafka.TopicPartition(self.name, 0, offset)]


def incremental():
    with Group("incremental") as group:
        first = group.add()
        group.settle([6])
        group.add()
        group.settle([3, 3])
        group.add()
        group.settle([2, 2, 2])
        same(group.revocations, 5, "partitions moved")
        group.remove(first)
        admin.create_partitions([NewPartitions(group.name, 8)])[group.name].result()
        group.settle([4, 4])
        for kind, expected in ((kafka.ConsumerGroupType.CONSUMER, [group.name]), (kafka.ConsumerGroupType.CLASSIC, [])):
            same([g.group_id for g in admin.list_consumer_groups(types={kind}).result().valid], expected, str(kind))


def regex_and_range():
    with Group("regex") as group:
        for _ in range(2):
            group.add({"group.remote.assignor": "range"}, ["^rege.*"])
        group.settle([3, 3])
        create("regex-2", 6)
        group.settle([6, 6])
        same(
            [group.owners["regex", p] for p in range(6)],
            [group.owners["regex-2", p] for p in range(6)],
            "co-partitioning",
        )
        same(group.describe().partition_assignor, "range", "the assignor")


def static():
    with Group("static") as group:
        first, _ = (group.add({"group.instance.id": name}) for name in "ab")
        group.settle([3, 3])
        group.remove(first)
        before = group.revocations
        group.add({"group.instance.id": "a"})
        group.settle([3, 3])
        same(group.revocations, before, "revocations")


def migration(strategy):
    with Group(strategy) as group:
        classic = {**CLASSIC, "partition.assignment.strategy": strategy}
        first = group.add(classic)
        group.settle([6], "CLASSIC")
        first.commit(offsets=group.offsets(0), asynchronous=False)
        modern = group.add()
        group.settle([3, 3])
        group.add(classic)
        group.settle([2, 2, 2])
        group.remove(modern)
        group.settle([3, 3], "CLASSIC")
        same(first.committed(group.offsets(), 10)[0].offset, 0, "the offset")


def transactional_offsets():
    with Group("pending") as group:
        member = group.add()
        group.settle([6])
        producer = kafka.Producer({**SERVERS, "transactional.id": "pending"})
        producer.init_transactions(30)
        for offset, end in ((5, producer.commit_transaction), (9, producer.abort_transaction)):
            producer.begin_transaction()
            producer.send_offsets_to_transaction(group.offsets(offset), member.consumer_group_metadata(), 30)
            raises(kafka.KafkaException, lambda: member.committed(group.offsets(), 0.5), "TIMED_OUT", "UNSTABLE")
            end(30)
            same(member.committed(group.offsets(), 10)[0].offset, 5, "the stable offset")


def coordinator_failover():
    with Group("failover") as group:
        first = group.add()
        group.settle([6])
        first.commit(offsets=group.offsets(7), asynchronous=False)
        os.kill(int(os.environ["PIDS"].split(",")[group.describe().coordinator.id - 1]), signal.SIGKILL)
        second = group.add()
        group.settle([3, 3])
        same((group.revocations, second.committed(group.offsets(), 20)[0].offset), (3, 7), "revocations and offset")


print(f"librdkafka {kafka.libversion()[0]}")
checks = Checks()
for case in (incremental, regex_and_range, static, transactional_offsets):
    checks.run(case.__name__, case)
checks.run("eager_migration", lambda: migration("range"))
checks.run("cooperative_migration", lambda: migration("cooperative-sticky"))
if "PIDS" in os.environ:
    checks.run("coordinator_failover", coordinator_failover)
checks.end()
