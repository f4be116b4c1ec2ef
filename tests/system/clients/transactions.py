"""Transactions with real clients, Kafka's tool and Kafka Streams. The cases of outside_clients.py that are named
transactions_*.

Each library has a small program that reads steps and prints "ok ..." or "error ..." for each. P names one of its
producers:

  init P TRANSACTIONAL_ID TIMEOUT_MS | begin P | send P TOPIC VALUE | offset P GROUP TOPIC OFFSET | commit P | abort P
  read TOPIC ISOLATION_LEVEL      prints the values before "end"
"""

import collections
import functools
import pathlib
import re
import subprocess
import sys
import time

import cluster
import node
import process
from libraries import HERE, LIBRARIES, go_binary, python_program
from packages import environment
from report import check, check_equal

PROGRAMS = {
    **{
        name: functools.partial(LIBRARIES[name], "transact")
        for name in ("java", "confluent_kafka", "kafka_python", "kafkajs")
    },
    "librdkafka_2_0_2": lambda: python_program(
        environment("confluent-2.0.2", ["confluent-kafka==2.0.2"]), "confluent_kafka", None, "transact"
    ),
    "sarama": lambda: [go_binary("transactor")],
}
FENCED = "fenced|old epoch|producer.?epoch|code = 90"  # sarama has no name for PRODUCER_FENCED
SETTINGS = {
    "group_initial_rebalance_delay_ms": 0,
    "offsets_topic_num_partitions": 3,
    "transaction_state_log_num_partitions": 3,
}


class Transactor:
    def __init__(self, library, brokers):
        self.log = pathlib.Path(process.workdir(library)) / "replies"
        self.errors = self.log.with_name("errors")
        self.process = process.launch(
            [*PROGRAMS[library](), brokers.address], self.log, stdin=subprocess.PIPE, errors_path=self.errors
        )
        self.sent = 0

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def reply(self, step):
        def lines():
            check(self.process.poll() is None, f"the client ended in '{step}': {self.errors.read_text()[-1500:]}")
            return self.log.read_text().split("\n")[self.sent : -1]

        self.process.stdin.write(f"{step}\n".encode())
        self.process.stdin.flush()
        line = process.wait_until(lines, 90, step, 0.02)[0]
        self.sent += 1
        return line

    def run(self, steps):
        """Steps separated by "; ", which must succeed. Returns the words of the last reply."""
        for step in steps.split("; "):
            verdict, *words = self.reply(step).split()
            check(verdict == "ok", f"{step}: {' '.join(words)}")
        return words

    def fails(self, step, pattern):
        said = self.reply(step)
        check(
            said.startswith("error") and re.search(pattern, said, re.IGNORECASE),
            f"{step}: expected {pattern}, got {said}",
        )


def kcat_reads(brokers, topic, isolation="read_committed", form="%s\n"):
    return brokers.kcat(
        "-Ceq", "-t", topic, "-f", form, "-X", f"isolation.level={isolation}", "-X", "fetch.wait.max.ms=20"
    ).out.splitlines()


def committed_offsets(brokers, group, topic):
    """What each broker that coordinates the group reports."""
    found = []
    for member in getattr(brokers, "members", [brokers]):
        with member.connect() as connection:
            found.append(connection.committed_offset(group, topic, 0))
    return [offset for error, offset in found if not error]


def commit_abort_and_fence(library, brokers):
    a, b = (brokers.create_topic(f"{library}-{name}") for name in "ab")
    with Transactor(library, brokers) as client:
        client.run(
            f"init old {library} 60000; begin old; send old {a} kept; send old {b} kept; offset old {library} {a} 7"
        )
        check_equal(kcat_reads(brokers, a), [], "read_committed during the transaction")
        check_equal(kcat_reads(brokers, a, "read_uncommitted"), ["kept"], "read_uncommitted during the transaction")
        check(7 not in committed_offsets(brokers, library, a), "a pending offset is visible")
        client.run(
            f"commit old; begin old; send old {a} aborted; send old {b} aborted; offset old {library} {a} 8; abort old"
        )
        client.run(f"begin old; send old {a} zombie; offset old {library} {a} 9; init new {library} 60000")
        client.fails("commit old", FENCED)
        client.run(f"begin new; send new {a} successor; send new {a} end; send new {b} end; commit new")
        check_equal(client.run(f"read {a} read_committed"), ["kept", "successor"], "read_committed")
        check_equal(client.run(f"read {b} read_committed"), ["kept"], "read_committed of the second topic")
        check_equal(
            client.run(f"read {a} read_uncommitted"), ["kept", "aborted", "zombie", "successor"], "read_uncommitted"
        )
        check_equal(committed_offsets(brokers, library, a), [7], "the group's offset")
        client.fails(f"init slow {library}-slow 2000000000", "transaction.?timeout")


@functools.cache
def shared_brokers(stack):
    """Three nodes, or one of Apache Kafka to check the tests themselves."""
    kind = node.Kafka if node.PEER == "kafka" else cluster.Cluster
    return stack.enter_context(kind(process.workdir("transactions"), settings=SETTINGS))


def kafka_tool(stack):
    brokers = shared_brokers(stack)

    def prints(arguments, pattern):
        done = process.run(
            [
                sys.executable,
                HERE / "java_tool.py",
                node.Kafka.home / "libs",
                brokers.address,
                "transactions",
                *arguments.split(),
            ],
            120,
        )
        check(
            done.returncode == 0 and re.search(pattern, done.stdout.decode()),
            f"{arguments}: {(done.stdout + done.stderr).decode()[-1000:]}",
        )

    def unblocked(topic):
        process.run(["kcat", "-P", "-b", brokers.address, "-t", topic], input=b"end\n")
        check_equal(client.run(f"read {topic} read_committed"), [], f"committed records of {topic}")

    for topic in ("hanging", "terminated"):
        brokers.create_topic(topic)
    with Transactor("java", brokers) as client:
        client.run("init p first 600000; begin p; send p hanging x; init q second 600000; begin q; send q terminated x")
        prints("list", r"first\s+\d+\s+\d+\s+Ongoing")
        prints("describe --transactional-id first", r"Ongoing\s+600000\s.*hanging-0")
        prints("describe-producers --topic hanging --partition 0", r"\d{13}\s+0\s")
        prints("find-hanging --topic hanging --max-transaction-timeout 0", r"Duration\(min\)\s*$")
        prints("abort --topic hanging --partition 0 --start-offset 0", r"^\s*$")
        unblocked("hanging")
        prints("forceTerminateTransaction --transactionalId second", r"^\s*$")
        unblocked("terminated")
        client.fails("commit q", FENCED)


def survive_a_restart_of_all_brokers(_):
    """Open transactions of both protocol versions can still commit, and an abandoned one times out."""
    with cluster.Cluster(process.workdir("transactions-restart"), settings=SETTINGS) as brokers:
        brokers.create_topic("t")
        with Transactor("java", brokers) as java, Transactor("confluent_kafka", brokers) as rdkafka:
            java.run("init p java 600000; begin p; send p t aborted; abort p; begin p; send p t java")
            rdkafka.run(
                "init p rd 600000; begin p; send p t rd; offset p g t 5; init q gone 5000; begin q; send q t abandoned"
            )
            for member in brokers.members:
                member.kill()
            brokers.start()
            rdkafka.run("commit p")
            java.run("send p t end; commit p")
            check_equal(java.run("read t read_committed"), ["java", "rd"], "committed records")
            process.wait_until(lambda: committed_offsets(brokers, "g", "t") == [5], 30, "the committed offset", 0.1)


class StreamsCount:
    """The application, with a steady input of ten keys."""

    def __init__(self, brokers):
        self.brokers, self.rounds, self.log = brokers, 0, brokers.folder / "streams.log"
        self.start()

    def start(self):
        self.process = process.launch(
            [*LIBRARIES["java"]("count"), self.brokers.address, self.brokers.folder / "state"], self.log
        )

    def kill(self):
        self.process.kill()
        self.process.wait()

    def feed(self):
        done = process.run(
            ["kcat", "-P", "-K:", "-b", self.brokers.address, "-t", "words", "-X", "enable.idempotence=true"],
            60,
            b"".join(b"key%d:x\n" % key for key in range(10)) * 20,
        )
        check_equal(done.returncode, 0, f"exit code of kcat: {done.stderr.decode()[-500:]}")
        self.rounds += 20

    def output(self, isolation="read_committed"):
        check(self.process.poll() is None, f"Kafka Streams ended: {self.log.read_text()[-2500:]}")
        return kcat_reads(self.brokers, "counts", isolation, "%k %s\n")

    def catch_up(self):
        self.feed()
        process.wait_until(lambda: len(self.output()) >= self.rounds * 10, 150, "the counts", 0.5)

    def keep_busy(self):
        """Returns while a transaction is most likely open."""
        for _ in range(8):
            self.feed()
            time.sleep(0.05)


def streams_count_is_exact_under_kills(_):
    with cluster.Cluster(process.workdir("streams"), settings=SETTINGS) as brokers:
        for topic in ("words", "counts"):
            brokers.create_topic(topic, 3)
        application = StreamsCount(brokers)
        try:
            for victim in (application, *brokers.members, application):
                application.catch_up()
                application.keep_busy()
                victim.kill()
                application.feed()
                victim.start()
            application.catch_up()
            counts = collections.defaultdict(list)
            for key, count in map(str.split, application.output()):
                counts[key].append(int(count))
            check_equal(
                counts,
                {f"key{key}": list(range(1, application.rounds + 1)) for key in range(10)},
                "each count, once and in order",
            )
            total = application.rounds * 10
            return f"{total} records, {len(application.output('read_uncommitted')) - total} aborted"
        finally:
            application.kill()


def add_cases(cases):
    for library in PROGRAMS:
        cases.add(
            f"transactions_{library}",
            lambda stack, library=library: commit_abort_and_fence(library, shared_brokers(stack)),
        )
    for case in (kafka_tool, survive_a_restart_of_all_brokers, streams_count_is_exact_under_kills):
        cases.add(f"transactions_{case.__name__}", case)
