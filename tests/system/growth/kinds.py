"""The kinds of state that a broker collects with clients and age."""

import os
import pathlib
import struct

import cluster
import group_wire
import monitored
import node
import process
import transaction_wire
import wire
from report import Skip, check, check_equal

TOPIC = "state"
JOIN_GROUP, SYNC_GROUP, ELECT_LEADERS = 11, 14, 43
FIRST_TIME_MS = 1_700_000_000_000
SMALL = wire.batch([b"x" * 100])


def keyed(numbers):
    """Its keys are as long as a UUID's text."""
    return wire.batch(numbers, body=b"".join(wire.record(i, b"%036d" % n, b"1") for i, n in enumerate(numbers)))


def chunks(numbers, size):
    return [numbers[first : first + size] for first in range(0, len(numbers), size)]


def write(client, batch, partitions, topic):
    body = struct.pack(">hhii", -1, -1, 120_000, 1) + wire.string(topic) + struct.pack(">i", len(partitions))
    body += b"".join(struct.pack(">ii", partition, len(batch)) + batch for partition in partitions)
    response = client.call(wire.PRODUCE, 3, body)
    response.take(4), response.string()
    check_equal(set(response.array(lambda: response.take(22)[4:6])), {b"\0\0"}, "the errors of a produce")


class Kind:
    """grow() adds the items with the given numbers. step() is this kind's part in each round of the load."""

    size = 0  # the smaller of the two
    nodes, partitions, configs, settings, program = 1, 1, {}, {}, None
    load_topic = TOPIC

    def __init__(self, folder, stack):
        # A small cache makes reads come from segments, and does not hide other growth.
        settings = {"cache_bytes": 1 << 20, "slow_disk_ms": 0, "log_scan_interval_ms": 0}
        settings |= {"journal_files": 2, "journal_file_bytes": 32 << 20}  # so that none is created during a load
        settings |= {key: str(value).format(folder=folder) for key, value in self.settings.items()}
        self.stack, self.count = stack, 0
        self.cluster = stack.enter_context(
            cluster.Cluster(folder, self.nodes, settings, admin=True, program=self.program, peers=self.nodes > 1)
        )
        self.broker = self.cluster.members[0]
        self.client = stack.enter_context(self.broker.connect(120))
        self.cluster.create_topic(TOPIC, self.partitions, self.nodes, {"retention.ms": -1} | self.configs)
        if self.load_topic != TOPIC:
            self.broker.create_topic(self.load_topic, 1, {"retention.ms": -1})
            self.write(SMALL, topic=self.load_topic)  # the first write creates the journal

    def metric(self, name, **labels):
        return sum(monitored.values(self.cluster.members, name, **labels))

    def write(self, batch, partitions=(0,), topic=TOPIC):
        write(self.client, batch, partitions, topic)

    def read(self, offset, partition=0, max_bytes=100):
        check(self.client.fetch(TOPIC, partition, offset, 5000, 1, max_bytes)[2], "a fetch returned nothing")

    def spread(self, number):
        """One of the items, far from that of the previous number."""
        return number * 7919 % self.count

    def step(self, number):
        self.read(number)


class Producers(Kind):
    """An item is one idempotent producer in one partition."""

    size, partitions = 20_000, 100

    def grow(self, numbers):
        for _ in numbers[:: self.partitions]:
            self.write(wire.batch([b"x"], producer=(*self.client.new_producer(), 0)), range(self.partitions))


class AbortedTransactions(Kind):
    size = 500

    def grow(self, numbers):
        transaction_wire.Producer(self.broker, TOPIC).run(*[False] * len(numbers))

    def step(self, number):
        body = wire.fetch_body(TOPIC, 0, 2 * number, max_bytes=100, read_committed=True)
        response = self.client.call(wire.FETCH, 4, body)
        response.take(8), response.string(), response.take(26)
        check(response.number("i") > 0, "a fetch named no aborted transaction")


class LeaderEpochs(Kind):
    size, nodes = 100, 2

    def grow(self, numbers):
        election = struct.pack(">i", 1) + wire.string(TOPIC) + struct.pack(">iii", 1, 0, 30_000)
        for left in range(len(numbers), 0, -1):
            leader = 2 - left % 2  # the load goes to broker 1
            check_equal(self.client.reassign(TOPIC, 0, [leader, 3 - leader]), 0, "a reassignment")
            self.client.call(ELECT_LEADERS, 0, election)
            with self.cluster.member(leader).connect() as connection:
                connection.await_leadership(TOPIC, 0)
                check_equal(connection.produce(TOPIC, 0, SMALL)[0], 0, "a produce")


class Segments(Kind):
    size, configs = 500, {"segment.ms": 3_600_000}

    def grow(self, numbers):
        for number in numbers:  # a batch that is much newer than its segment starts the next one
            self.write(wire.batch([b"x" * 100], first_time=FIRST_TIME_MS + number * 2 * self.configs["segment.ms"]))
        process.wait_until(lambda: len(list(self.broker.data.rglob("*.log"))) >= self.count, 300, "segments", 0.3)


class ReplayedPartitions(Kind):
    size, load_topic = 100, "load"
    batches = 20

    def grow(self, numbers):
        self.cluster.run("topic", "alter", TOPIC, "--partitions", self.count)
        batch = wire.batch([os.urandom(16_000)])
        for partitions in chunks(numbers, 100):
            for _ in range(self.batches):
                self.write(batch, partitions)
        check_equal(self.broker.stop(), 0, "the exit code")  # the memory of these writes is not that of a replay
        self.client = self.stack.enter_context(self.broker.start().connect(120))
        self.client.await_leadership(self.load_topic, 0)
        self.write(
            wire.batch([bytes(wire.FLUSHED_BYTES)]), topic=self.load_topic
        )  # the first checkpoint is a whole one

    def step(self, number):
        for read in range(number * self.size, (number + 1) * self.size):
            self.read(read // self.count % self.batches, read % self.count, 16_384)


class CompactedKeys(Kind):
    size, load_topic = 50_000, "load"
    configs = {"cleanup.policy": "compact", "segment.bytes": 1 << 20}
    settings = {"log_cleaner_dedupe_buffer_size": 8 << 20, "log_retention_check_interval_ms": 500}

    def grow(self, numbers):
        before = self.metric("troupe_compactions_total")
        for some in chunks(numbers, 1000):
            self.write(keyed(some))
        process.wait_until(lambda: self.metric("troupe_compactions_total") > before, 120, "a compaction", 0.2)

    def step(self, number):
        self.write(keyed([self.spread(number)]))


class Groups(Kind):
    """Each has a member and a committed offset."""

    size = 500
    settings = {"group_initial_rebalance_delay_ms": 0, "metrics_group_interval_ms": 3_600_000}

    def grow(self, numbers):
        self.broker.commit("outside", TOPIC, 0)
        for number in numbers:
            self.broker.commit(f"group-{number}", TOPIC, 0)
            group = wire.string(f"group-{number}")
            protocol = wire.string("consumer") + struct.pack(">i", 1) + wire.string("range") + bytes(4)
            joined = self.client.call(JOIN_GROUP, 2, group + struct.pack(">iih", 1_800_000, 60_000, 0) + protocol)
            check_equal(joined.take(6), bytes(6), "JoinGroup")
            generation, _, member = joined.take(4), joined.string(), wire.string(joined.string())
            check_equal(self.client.call(SYNC_GROUP, 0, group + generation + member + bytes(4)).number("h"), 0, "sync")

    def step(self, number):
        check_equal(self.client.commit_offset("outside", TOPIC, 0, number), 0, "a commit")
        check_equal(self.client.committed_offset(f"group-{self.spread(number)}", TOPIC, 0), (0, 0), "an offset")
        for epoch, fields in ((0, group_wire.joining(TOPIC)), (-1, {})):
            check_equal(group_wire.heartbeat(self.client, "brief", "member", epoch, **fields).error, 0, "a heartbeat")


class TieredObjects(Kind):
    size, configs = 200, {"remote.storage.enable": "true"}
    settings = {
        "object_store": '"file://{folder}/store"',
        "remote_object_bytes": 64 << 10,
        "remote_upload_interval_ms": 100,
    }

    def grow(self, numbers):
        batch = wire.batch([os.urandom(64 << 10)])
        for _ in numbers:
            self.write(batch)
        process.wait_until(lambda: self.metric("troupe_tier_uploaded_objects_total") >= self.count, 300, "uploads", 0.2)


class DeletedTopics(Kind):
    size, partitions = 100, 10

    def grow(self, numbers):
        self.batch = wire.batch([b"x"], producer=(*self.client.new_producer(), 0))
        for number in numbers:
            self.step(number)

    def step(self, number):
        name = self.broker.create_topic(f"brief-{number}", self.partitions)
        self.write(self.batch, range(self.partitions), name)
        check_equal(self.client.delete_topic(name), 0, "DeleteTopics")


class Connections(Kind):
    """Half of them wait in a fetch. The load changes the metadata."""

    size, load_topic = 900, "load"

    def grow(self, numbers):
        for number in numbers:
            client = self.stack.enter_context(self.broker.connect(120))
            client.api_versions()
            if number % 2:
                client.send(wire.FETCH, 4, wire.fetch_body(TOPIC, 0, 0, 300_000))

    def step(self, number):
        self.broker.create_topic(f"new-{self.count}-{number}")


class ActorKeys(Kind):
    """No built-in actor has keyed state, so this runs an example from the build folder of TROUPE_BIN."""

    size, load_topic = 20_000, "load"
    example, actor = "count_orders", 'type = "count_orders"\noutputs = ["order-counts"]'

    def __init__(self, folder, stack):
        self.program = pathlib.Path(node.BINARY).parent / f"examples/{self.example}"
        if not self.program.exists():
            raise Skip(f"{self.program} is not built")
        super().__init__(folder, stack)
        self.broker.create_topic("order-counts")
        topology = pathlib.Path(folder, "actor.toml")
        topology.write_text(f'[[actor]]\nname = "keeper"\ninputs = ["{TOPIC}"]\n{self.actor}\n')
        self.cluster.run("apply", topology)

    def grow(self, numbers):
        for some in chunks(numbers, 1000):
            self.write(keyed(some))
        process.wait_until(self.has_caught_up, 300, "the actor", 0.3)

    def has_caught_up(self):
        status = self.cluster.run("actor", "describe", "keeper", "--json").rows[0]
        return (status["state"], status["lag"]) == ("running", 0)

    def step(self, number):
        self.write(keyed([self.spread(100 * number + i) for i in range(100)]))


class ActorTimers(ActorKeys):
    """An item is an entity with a timer."""

    example, actor = "shop", 'type = "cart"'


KINDS = {
    "producers": Producers,
    "aborted_transactions": AbortedTransactions,
    "leader_epochs": LeaderEpochs,
    "segments": Segments,
    "replayed_partitions": ReplayedPartitions,
    "compacted_keys": CompactedKeys,
    "groups": Groups,
    "tiered_objects": TieredObjects,
    "deleted_topics": DeletedTopics,
    "connections": Connections,
    "actor_keys": ActorKeys,
    "actor_timers": ActorTimers,
}
