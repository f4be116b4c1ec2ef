"""`make ecosystem`: a migration with MirrorMaker 2, Kafka Connect and Kafka Streams, each against three nodes."""

import collections
import contextlib
import json
import pathlib
import urllib.request

import cluster
import node
import process
import wire
from report import Cases, check, check_equal, main

cases = Cases("ecosystem")
SETTINGS = {
    "offsets_topic_num_partitions": 3,
    "transaction_state_log_num_partitions": 3,
    "group_initial_rebalance_delay_ms": 0,
}
JVM = ["-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
WORKER = {
    "plugin.discovery": "service_load",
    "offset.storage.partitions": 3,
    "status.storage.partitions": 1,
    "scheduled.rebalance.max.delay.ms": 0,
}


@contextlib.contextmanager
def java(folder, *arguments, jars=()):
    """Runs a JVM and kills it afterwards. Yields a function that waits until `read()` returns `wanted`."""
    log = folder / "java.log"
    jvm = process.launch(
        [
            "java",
            *JVM,
            f"-Djava.io.tmpdir={folder}",
            "-cp",
            ":".join([f"{node.Kafka.home}/libs/*", *map(str, jars)]),
            *arguments,
        ],
        log,
    )

    def expect(read, wanted, what):
        try:
            process.wait_until(lambda: jvm.poll() is not None or read() == wanted, 240, what, step_s=1)
        except process.DeadlineExceeded:
            check_equal(read(), wanted, what)
        check(jvm.poll() is None, f"the JVM exited with {jvm.returncode}: {log.read_text()[-2000:]}")

    try:
        yield expect
    finally:
        jvm.kill()
        jvm.wait()


def properties(values):
    return "".join(f"{key} = {value}\n" for key, value in values.items())


def produce(brokers, topic, lines, *options):
    brokers.kcat("-P", "-t", topic, "-K:", "-Xenable.idempotence=true", *options, lines=lines)


def consume(brokers, topic, layout="%s"):
    return brokers.kcat("-C", "-t", topic, "-e", "-f", layout + "\n", code=None).out.splitlines()


@cases.case
def mirror_maker_moves_records_configs_and_group_offsets():
    """Follows docs/migrating.md. The source starts at offset 40, so an untranslated offset would skip records."""
    source = node.Kafka(process.workdir("kafka"), port=process.free_ports(2), settings=SETTINGS)
    source.jvm = JVM
    with source, cluster.Cluster(process.workdir("target"), settings=SETTINGS) as target, source.connect(60) as kafka:
        source.create_topic("orders", 2, {"retention.ms": "123456789"})
        for partition in (0, 1):
            produce(
                source, "orders", (f"k{i}:{partition}-{i}" for i in range(100)), "-p", partition, "-H", "origin=kafka"
            )
        source.run("topic", "delete-records", "orders", "--before", 40)
        kafka.call(10, 0, wire.string("billing"))  # FindCoordinator creates the offsets topic
        for partition in (0, 1):
            process.wait_until(
                lambda index=partition: kafka.commit_offset("billing", "orders", index, 100) == 0,
                60,
                "a commit",
                step_s=0.2,
            )
        file = target.folder / "mm2.properties"
        file.write_text(
            (node.ROOT / "deploy/mirror/mm2.properties").read_text()
            + properties(
                {**WORKER, "kafka.bootstrap.servers": source.address, "troupe.bootstrap.servers": target.address}
            )
        )

        def records(brokers):
            return sorted(consume(brokers, "orders", "%p %T %h %k %s"), key=lambda line: line[0])

        def committed(partition):
            answers = [
                target.ask(lambda c: c.committed_offset("billing", "orders", partition), of=[member])
                for member in target.members
            ]
            return max(answer[1] for answer in answers if answer)

        check_equal(len(records(source)), 120, "records in Kafka")
        with java(target.folder, "org.apache.kafka.connect.mirror.MirrorMaker", file) as expect:
            expect(lambda: "orders" in target.ask(lambda c: c.metadata())[1], True, "the topic")
            expect(lambda: (committed(0), committed(1)), (60, 60), "translated offsets")
            produce(source, "orders", (f"k{i}:1-{i}" for i in range(100, 110)), "-p", 1)
            expect(lambda: records(target), records(source), "mirrored records")
        check(
            "123456789" in json.dumps(target.members[0].command("topic", "describe", "orders")),
            "the topic's retention.ms",
        )
        produce(target, "orders", ["k:new"], "-p", 0)
        read = process.run(["kcat", "-b", target.address, "-G", "billing", "-e", "orders"], 120).stdout.decode().split()
        check_equal(sorted(read), [*(f"1-{i}" for i in range(100, 110)), "new"], "what the group reads after the move")


def file_connectors():
    version = node.Kafka.fetch()
    jar = node.Kafka.home / f"connect-file-{version}.jar"
    if not jar.exists():
        done = process.run(
            [
                "mvn",
                "-q",
                "-B",
                "dependency:copy",
                f"-Dartifact=org.apache.kafka:connect-file:{version}",
                f"-DoutputDirectory={jar.parent}",
            ],
            600,
        )
        check(done.returncode == 0, done.stdout.decode()[-2000:])
    return jar


def put_connector(url, name, config):
    request = urllib.request.Request(
        f"{url}/connectors/{name}/config",
        json.dumps(config).encode(),
        {"Content-Type": "application/json"},
        method="PUT",
    )
    try:
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=120).close()
    except OSError as error:
        return str(error)
    return "accepted"


@cases.case
def connect_resumes_after_losing_its_worker_and_a_broker():
    with cluster.Cluster(process.workdir("connect"), settings=SETTINGS) as brokers:
        source, sink, file = (brokers.folder / name for name in ("source.txt", "sink.txt", "worker.properties"))
        url = f"http://127.0.0.1:{process.free_port()}"
        file.write_text(
            properties(
                {
                    **WORKER,
                    "bootstrap.servers": brokers.address,
                    "group.id": "connect",
                    "listeners": url,
                    "exactly.once.source.support": "enabled",
                    "consumer.isolation.level": "read_committed",
                    "consumer.session.timeout.ms": 10000,
                    "offset.flush.interval.ms": 1000,
                    **{f"{kind}.storage.topic": f"connect-{kind}" for kind in ("config", "offset", "status")},
                    **{
                        f"{part}.converter": "org.apache.kafka.connect.storage.StringConverter"
                        for part in ("key", "value")
                    },
                }
            )
        )
        lines = []
        sink.touch()

        def worker():
            return java(
                brokers.folder, "org.apache.kafka.connect.cli.ConnectDistributed", file, jars=[file_connectors()]
            )

        def copy_more(expect):
            lines.extend(map(str, range(len(lines), len(lines) + 500)))
            with source.open("a") as out:
                print(*lines[-500:], sep="\n", file=out)
            expect(lambda: set(sink.read_text().split()), set(lines), "the sink, at least once")
            expect(lambda: consume(brokers, "lines"), lines, "the topic, exactly once")

        with worker() as expect:
            expect(
                lambda: put_connector(
                    url, "in", {"connector.class": "FileStreamSource", "file": str(source), "topic": "lines"}
                ),
                "accepted",
                "the source",
            )
            expect(
                lambda: put_connector(
                    url, "out", {"connector.class": "FileStreamSink", "file": str(sink), "topics": "lines"}
                ),
                "accepted",
                "the sink",
            )
            copy_more(expect)
        brokers.member(brokers.leaders("connect-config")[0]).kill()
        with worker() as expect:
            copy_more(expect)


@cases.case
def streams_restores_windows_and_purges_its_repartition_topic():
    with cluster.Cluster(process.workdir("streams"), settings=SETTINGS) as brokers:
        for topic in ("customers", "orders", "totals"):
            brokers.create_topic(topic, 2)
        produce(brokers, "customers", ["0:north", "1:north", "2:south"])

        def totals():
            sums = collections.Counter()
            for window, count in dict(map(str.split, consume(brokers, "totals", "%k %s"))).items():
                sums[window.split("@")[0]] += int(count)
            return sums

        def is_purged():
            produce(brokers, "orders", ["0:unknown"])  # Streams purges only after a commit
            (topic,) = (name for name in brokers.ask(lambda c: c.metadata())[1] if name.endswith("-repartition"))
            return not consume(brokers, topic)

        for run in (1, 2):  # the second starts without local state
            produce(brokers, "orders", (f"{i}:{i % 3}" for i in range(300)))
            with java(
                brokers.folder,
                pathlib.Path(__file__).with_name("StreamsOrders.java"),
                brokers.address,
                brokers.folder / f"state-{run}",
            ) as expect:
                expect(totals, {"north": 200 * run, "south": 100 * run}, "orders by region")
                expect(is_purged, True, "the repartition topic is purged")


if __name__ == "__main__":
    node.Kafka.fetch()
    main(cases)
