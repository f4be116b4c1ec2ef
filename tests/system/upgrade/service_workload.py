"""A workload that also has a tiered and a cached topic, a link, schemas, and asks to entities."""

import process
import released
from confluent_kafka import Producer
from feature_workload import FeatureWorkload
from report import check, check_equal
from schema_registry import avro_record
from workload import Client, client_settings, read_all, send


class NumberWriter(Client):
    """Writes each record's offset as its value."""

    def __init__(self, brokers, topic, configs=None):
        self.topic = brokers.create_topic(topic, configs=configs)
        self.producer = Producer(client_settings(brokers, enable_idempotence=True))
        super().__init__()

    def step(self):
        send(self.producer, self.topic, [(None, b"%d" % (self.count + i)) for i in range(5)])
        return 5

    def verify(self, brokers):
        check_equal(
            read_all(brokers, self.topic), [(n, None, b"%d" % n) for n in range(self.count)], f"records of {self.topic}"
        )


class ServiceWorkload(FeatureWorkload):
    def __init__(self, brokers):
        super().__init__(brokers)
        self.source = released.link_source(brokers)
        self.source.binary = brokers.members[0].binary
        self.numbers = [
            NumberWriter(
                brokers, "archive", {"remote.storage.enable": "true", "local.retention.ms": 2000, "segment.ms": 2000}
            ),
            NumberWriter(brokers, "clicks", {"write.caching": "true"}),
            NumberWriter(self.source.start(), "shipments"),
        ]
        brokers.members[0].command("link", "create", "old", "--source", self.source.address)
        self.schemas = {}  # by id

    def advance(self):
        super().advance()
        for writer in self.numbers:
            writer.advance(10)

    def administer(self):
        super().administer()
        for member in self.brokers.members:
            self.orders.totals["asked"] += 1
            (answer,) = member.command("actor", "ask", "counter", "asked", 1, "--timeout", "60s")
            check_equal(
                answer["reply"], f"{self.orders.totals['asked']} in stock", f"the entity's reply through {member.name}"
            )
            schema = avro_record(f"field{len(self.schemas)}?")
            schema_id = member.registry.register("orders-value", schema)
            check(schema_id not in self.schemas, f"the schema id {schema_id} was given out twice")
            self.schemas[schema_id] = schema.replace(" ", "")
        for member in self.brokers.members:
            check_equal(
                {row["id"]: row["schema"] for row in member.registry.ok("GET", "/schemas")},
                self.schemas,
                f"schemas on {member.name}",
            )

    def is_uploaded(self):
        row = released.tier_status(self.brokers.members[0], "archive")
        return row["tiered_end"] == self.numbers[0].count and row.get("local_start", 0) > 0

    def finish(self):
        summary, first = super().finish(), self.brokers.members[0]
        for writer in self.numbers:
            writer.stop()
        first.command("link", "promote", "old")
        check_equal(self.source.stop(), 0, "exit code of the link's source")
        process.wait_until(self.is_uploaded, 60, "the last upload, and local retention", step_s=0.5)
        for writer in self.numbers:
            writer.verify(self.brokers)
        done = first.tool("tier", "verify", "--from", released.store_url(self.brokers), "--full", deadline_s=120)
        check(done.returncode == 0, f"troupe tier verify: {(done.stdout + done.stderr).decode()[-800:]}")
        return f"{summary}; {', '.join(f'{w.count} in {w.topic}' for w in self.numbers)}; {len(self.schemas)} schemas"
