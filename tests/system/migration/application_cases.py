"""Applications that keep offsets and state themselves resume with exact results. Each emits a running count for every
input record."""

import collections
import contextlib
import pathlib
import subprocess

import process
from kafka_sources import java, output_of
from linking import PATIENCE_S, Destination, records, write
from report import Cases, check, check_equal, expect

cases = Cases("applications")
WORDS = ("north", "south", "west")


def create_topics(kafka, name):
    """The input starts at offset 7, so that offsets that were counted from 0 would skip records."""
    for topic in ("in", "out"):
        kafka.create_topic(f"{name}-{topic}", 2)
    for partition in (0, 1):
        write(kafka, f"{name}-in", ["x:deleted"] * 7, partition=partition)
    kafka.run("topic", "delete-records", f"{name}-in", "--before", 7)


def feed(brokers, name):
    """Each word 100 times."""
    for partition in (0, 1):
        write(brokers, f"{name}-in", [f"{i}:{word}" for i in range(50) for word in WORDS], partition=partition)


def counts(brokers, name):
    found = collections.defaultdict(list)
    for record in records(brokers, f"{name}-out", "read_committed"):
        found[record["key"]].append(int(record["payload"]))
    return {word: sorted(numbers) for word, numbers in found.items()}


def each_once(total):
    return {word: list(range(1, total + 1)) for word in WORDS}


@contextlib.contextmanager
def running(command, folder):
    """Yields a function that waits for a value. At the end the program's input is closed, at which it stops cleanly."""
    log = folder / "errors.log"
    program = process.launch(command, folder / "output", stdin=subprocess.PIPE, errors_path=log)

    def expect_alive(read, wanted, what):
        def read_alive():
            check(program.poll() is None, f"exit {program.returncode}: {log.read_text()[-4000:]}")
            return read()

        expect(read_alive, wanted, what)

    try:
        yield expect_alive
        program.stdin.close()
        check_equal(program.wait(PATIENCE_S), 0, log.read_text()[-4000:])
    finally:
        program.kill()


def move_application(kafka, name, command, link_options=()):
    """`command(brokers, folder)` counts 100 of each word on Kafka, and on Troupe a backlog of 100 and 100 new ones."""
    folder = pathlib.Path(process.workdir(name))
    create_topics(kafka, name)
    with Destination() as target:
        link = target.link(kafka, f"{name}-.*", *link_options)
        feed(kafka, name)
        with running(command(kafka, folder), folder) as expect_alive:
            expect_alive(lambda: counts(kafka, name), each_once(100), "results on Kafka")
        feed(kafka, name)
        link.catch_up()
        link("promote")
        check_equal(link.differences(), [], "what `link verify` finds")
        with running(command(target, folder), folder) as expect_alive:
            feed(target, name)
            expect_alive(lambda: counts(target, name), each_once(300), "results on Troupe")
        check_equal(counts(target, name), each_once(300), "results after the application has stopped")


@cases.case
def streams_resumes_with_its_local_state(kafka):
    move_application(
        kafka, "kept", lambda brokers, folder: [*java("StreamsCounts"), brokers.address, "kept", folder / "state"]
    )


@cases.case
def streams_restores_its_state_from_mirrored_changelogs(kafka):
    move_application(
        kafka,
        "restored",
        lambda brokers, folder: [*java("StreamsCounts"), brokers.address, "restored", folder / str(id(brokers))],
    )


def flink(name, snapshot):
    def command(brokers, folder):
        saved = folder / "output"
        return [
            *java("FlinkCounts", "flink"),
            brokers.address,
            name,
            snapshot,
            folder,
            *(saved.read_text().split() if saved.exists() else []),
        ]

    return command


@cases.case
def flink_resumes_from_a_savepoint(kafka):
    move_application(kafka, "savepoint", flink("savepoint", "savepoint"), ["--no-groups"])


@cases.case
def flink_resumes_from_a_checkpoint(kafka):
    move_application(kafka, "checkpoint", flink("checkpoint", "checkpoint"), ["--no-groups"])


@cases.case
def spark_resumes_from_a_checkpoint(kafka):
    def totals(brokers):
        spark = java("SparkCounts", "spark", "-Xmx768m", "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED")
        return sorted(
            word for word in output_of(*spark, brokers.address, "spark-in", folder) if word.startswith("total:")
        )

    folder = process.workdir("spark")
    create_topics(kafka, "spark")
    feed(kafka, "spark")
    check_equal(totals(kafka), [f"total:{word}=100" for word in WORDS], "totals on Kafka")
    kafka.run(
        "topic", "delete-records", "spark-in", "--before", 100
    )  # so that only the checkpoint can give the right totals
    feed(kafka, "spark")
    with Destination() as target:
        target.link(kafka, "spark-in", "--no-groups")("promote")
        feed(target, "spark")
        check_equal(totals(target), [f"total:{word}=300" for word in WORDS], "totals on Troupe")
