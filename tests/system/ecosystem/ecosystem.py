"""`make ecosystem`: MirrorMaker 2, Kafka Connect, Debezium, Kafka Streams and Spring Kafka, each against three nodes."""

import collections
import contextlib
import json
import pathlib
import urllib.request

import cluster
import node
import postgres
import process
import sandbox
import streams_groups
import wire
from report import Cases, check, check_equal, main

cases = Cases("ecosystem")
HERE = pathlib.Path(__file__).resolve().parent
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
def java(folder, *arguments, jars=(), kafka=f"{node.Kafka.home}/libs/*"):
    """Runs a JVM and kills it afterwards. Yields a function that waits until `read()` returns `wanted`."""
    log = folder / "java.log"
    jvm = process.launch(
        [
            "java",
            *JVM,
            f"-Djava.io.tmpdir={folder}",
            "-cp",
            ":".join([*map(str, jars), kafka]),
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
        with java(
            target.folder, "org.apache.kafka.connect.mirror.MirrorMaker", file, kafka=node.connect_class_path()
        ) as expect:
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


def jars_of(name):
    return node.maven_jars(HERE / "maven" / f"{name}.xml", node.Kafka.home.with_name(name))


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


def connect_worker(brokers, url, settings=(), jars=()):
    file = brokers.folder / "worker.properties"
    values = {
        **WORKER,
        "bootstrap.servers": brokers.address,
        "group.id": "connect",
        "listeners": url,
        "exactly.once.source.support": "enabled",
        "consumer.isolation.level": "read_committed",
        "consumer.session.timeout.ms": 10000,
        "offset.flush.interval.ms": 1000,
        **{f"{kind}.storage.topic": f"connect-{kind}" for kind in ("config", "offset", "status")},
        **{f"{part}.converter": "org.apache.kafka.connect.storage.StringConverter" for part in ("key", "value")},
    }
    file.write_text(properties(values | dict(settings)))
    return java(
        brokers.folder,
        "org.apache.kafka.connect.cli.ConnectDistributed",
        file,
        jars=jars,
        kafka=node.connect_class_path(),
    )


@cases.case
def connect_resumes_after_losing_its_worker_and_a_broker():
    with cluster.Cluster(process.workdir("connect"), settings=SETTINGS) as brokers:
        source, sink = (brokers.folder / name for name in ("source.txt", "sink.txt"))
        url = f"http://127.0.0.1:{process.free_port()}"
        lines = []
        sink.touch()

        def copy_more(expect):
            lines.extend(map(str, range(len(lines), len(lines) + 500)))
            with source.open("a") as out:
                print(*lines[-500:], sep="\n", file=out)
            expect(lambda: set(sink.read_text().split()), set(lines), "the sink, at least once")
            expect(lambda: consume(brokers, "lines"), lines, "the topic, exactly once")

        with connect_worker(brokers, url) as expect:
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
        with connect_worker(brokers, url) as expect:
            copy_more(expect)


@cases.case
def debezium_captures_each_change_once_across_crashes():
    plugins = {"plugin.path": jars_of("debezium").parent}
    with (
        cluster.Cluster(process.workdir("debezium"), settings=SETTINGS) as brokers,
        postgres.Server(brokers.folder) as database,
    ):
        url = f"http://127.0.0.1:{process.free_port()}"
        connector = {
            "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
            "plugin.name": "pgoutput",
            "database.hostname": "127.0.0.1",
            "database.port": str(database.port),
            "database.user": "postgres",
            "database.dbname": "shop",
            "topic.prefix": "shop",
            "topic.creation.default.partitions": "1",
            "topic.creation.default.replication.factor": "3",
            "exactly.once.support": "required",
            "decimal.handling.mode": "string",
            "value.converter": "org.apache.kafka.connect.json.JsonConverter",
            "value.converter.schemas.enable": "false",
        }
        wanted = []

        def insert(first, operation="c"):
            database.sql(f"INSERT INTO orders SELECT generate_series({first}, {first + 199}), 1.5")
            wanted.extend((operation, {"id": i, "price": "1.50"}) for i in range(first, first + 200))

        def changes():
            events = (json.loads(line or "null") for line in consume(brokers, "shop.public.orders"))
            return [(event["op"], event["after"]) if event else "tombstone" for event in events]

        database.sql("CREATE TABLE orders (id int PRIMARY KEY, price numeric(10, 2))")
        insert(0, "r")
        with connect_worker(brokers, url, plugins) as expect:
            expect(lambda: put_connector(url, "shop", connector), "accepted", "the connector")
            expect(changes, wanted, "the snapshot")
            insert(200)
            expect(changes, wanted, "streamed inserts")
            insert(400)  # in flight when the worker is killed
        brokers.member(brokers.leaders("shop.public.orders")[0]).kill()
        database.sql("UPDATE orders SET price = 2.25 WHERE id = 7; DELETE FROM orders WHERE id = 8")
        wanted += [("u", {"id": 7, "price": "2.25"}), ("d", None), "tombstone"]
        with connect_worker(brokers, url, plugins) as expect:
            expect(changes, wanted, "every change, once and in order")


@cases.case
def spring_relays_each_record_once_across_crashes():
    jars = [jars_of("spring") / "*"]
    with cluster.Cluster(
        process.workdir("spring"), settings=SETTINGS | {"auto_create_topics_enable": "false"}
    ) as brokers:
        brokers.create_topic("orders", 2)
        orders = [f"bad-{i}" if i % 50 == 25 else str(i) for i in range(300)]

        def relay(part):
            produce(brokers, "orders", (f"{order}:{order}" for order in part))
            return java(brokers.folder, HERE / "SpringRelay.java", brokers.address, jars=jars)

        with relay(orders[:200]) as expect:
            expect(lambda: bool(consume(brokers, "orders-dlt")), True, "the first dead letter")
        brokers.member(brokers.leaders("invoices")[0]).kill()
        with relay(orders[200:]) as expect:
            good = set(filter(str.isdigit, orders))
            expect(lambda: sorted(consume(brokers, "invoices")), sorted(good), "the invoices")
            expect(lambda: sorted(consume(brokers, "orders-dlt")), sorted(set(orders) - good), "the dead letters")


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
                HERE / "StreamsOrders.java",
                brokers.address,
                brokers.folder / f"state-{run}",
            ) as expect:
                expect(totals, {"north": 200 * run, "south": 100 * run}, "orders by region")
                expect(is_purged, True, "the repartition topic is purged")


if __name__ == "__main__":
    sandbox.enter()
    node.Kafka.fetch()
    for case in streams_groups.CASES:
        cases.case(case)
    main(cases)
