"""A workload that also has transactions, an actor with state, a queue and users."""

import collections

import process
import released
from confluent_kafka import KafkaException, Producer
from report import check, check_equal
from workload import Client, Workload, client_settings


class OrderWriter(Client):
    """Writes the actor's input in transactions, and aborts every third."""

    def __init__(self, brokers):
        self.producer = Producer(client_settings(brokers, transactional_id="orders", transaction_timeout_ms=120_000))
        self.producer.init_transactions(60)
        self.transactions, self.totals = 0, collections.Counter()
        super().__init__()

    def step(self):
        self.transactions += 1
        keys = [f"customer {(self.transactions + i) % 7}" for i in range(3)]
        self.producer.begin_transaction()
        for key in keys:
            self.producer.produce("orders", b"1", key)
        self.producer.flush(120)
        if self.transactions % 3 == 0:
            self.end(self.producer.abort_transaction)
            return 0
        self.end(self.producer.commit_transaction)
        self.totals.update(keys)
        return len(keys)

    @staticmethod
    def end(call):
        def attempt():
            try:
                call(60)
            except KafkaException as error:
                if not error.args[0].retriable():
                    raise
                return False
            return True

        process.wait_until(attempt, 120, "the end of a transaction")


class FeatureWorkload(Workload):
    counter = released.COUNTERS[released.PREVIOUS]

    def __init__(self, brokers):
        super().__init__(brokers)
        released.start_counter(brokers.members[0], self.counter)
        brokers.create_topic("jobs")
        brokers.members[0].command("group", "config", "workers", "--config", "share.auto.offset.reset=earliest")
        self.orders, self.jobs, self.users = OrderWriter(brokers), 0, []

    def advance(self):
        super().advance()
        self.orders.advance(6)

    def administer(self):
        """Each node leaves one job in the queue for the next, so that some are unfinished at every restart."""
        for member in self.brokers.members:
            member.command("produce", "jobs", input=f"{self.jobs}\n".encode())
            if self.jobs > 0:
                taken = member.command("consume", "jobs", "--queue", "--group", "workers", "--count", 1)
                check_equal([row["value"] for row in taken], [str(self.jobs - 1)], f"the job that {member.name} takes")
            self.jobs += 1
            self.users.append(f"user-{len(self.users):03}")
            member.command("user", "create", self.users[-1], "--generate")
        self.verify_users()

    def verify_users(self):
        for member in self.brokers.members:
            process.wait_until(
                lambda one=member: sorted(row["user"] for row in one.command("user", "list")) == self.users,
                30,
                f"all users on {member.name}",
                step_s=0.2,
            )

    def counts(self):
        rows = self.brokers.members[0].command(
            "consume", self.counter.topic, "--from-beginning", "-e", "--isolation", "read_committed"
        )
        return sorted((row["key"], row["value"]) for row in rows)

    def finish(self):
        summary = super().finish()
        self.orders.stop()
        self.administer()
        expected = sorted(
            (key, self.counter.output.format(n + 1)) for key, total in self.orders.totals.items() for n in range(total)
        )
        check(expected, "no transaction was committed")
        process.wait_until(lambda: len(self.counts()) >= len(expected), 120, "the actor to catch up", step_s=0.5)
        check_equal(self.counts(), expected, "the actor's running totals")
        return f"{summary}; the actor counted {len(expected)} committed orders once each; {self.jobs} jobs; {len(self.users)} users"
