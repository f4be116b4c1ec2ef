"""Streams a million inserted rows out of PostgreSQL: with postgres_source, and with Debezium in Kafka Connect.

Both are exactly-once, write JSON without a schema to one partition, and first stream other rows to warm up.
The CPU time of a system is that of all its processes, and its memory is the sum of their peaks.
"""

import argparse
import json
import os
import pathlib
import urllib.request

import node
import postgres
import process
import sandbox
from report import check, check_equal

ROWS_PER_TRANSACTION = 1000
TABLE = """
CREATE TABLE orders (id bigint PRIMARY KEY, customer int, product text, price numeric(10, 2), at timestamptz);
ALTER TABLE orders REPLICA IDENTITY FULL;
CREATE PUBLICATION troupe FOR TABLE orders;
GRANT SELECT ON orders TO troupe;
"""


def insert(database, first, count):
    statements = (
        "INSERT INTO orders SELECT n, n % 10000, 'product-' || n % 1000, n % 9999 / 100.0, now() "
        f"FROM generate_series({start}, {start + ROWS_PER_TRANSACTION - 1}) n;"
        for start in range(first, first + count, ROWS_PER_TRANSACTION)
    )
    database.sql("\n".join(statements), deadline_s=900)


def measure(database, broker, processes, options):
    """The CPU seconds for a million rows of each process, and their memory in MB."""

    def await_row(number):
        def has_arrived():
            check(all(one.poll() is None for one in processes), f"a process has ended; see {broker.folder}")
            tail = "-o-3", "-c3", "-Xqueued.min.messages=1"  # so that looking costs the broker little
            last = broker.kcat("-C", "-t", "shop.public.orders", *tail, "-e", "-q", code=None).out
            return f'"id":{number},' in last

        process.wait_until(has_arrived, 1800, f"row {number}", step_s=1)

    is_streaming = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'"
    process.wait_until(lambda: database.sql(is_streaming) == "1", 300, "the stream", step_s=0.5)
    insert(database, 0, options.warm_up)
    await_row(options.warm_up - 1)
    before = [process.cpu_seconds(one.pid) for one in processes]
    insert(database, options.warm_up, options.rows)
    await_row(options.warm_up + options.rows - 1)
    used = [(process.cpu_seconds(one.pid) - at) * 1e6 / options.rows for one, at in zip(processes, before, strict=True)]
    memory_mb = sum(process.rss_bytes(one.pid, "VmHWM") for one in processes) / 1e6
    keys = broker.kcat("-C", "-t", "shop.public.orders", "-e", "-q", "-f", "%k\n", deadline_s=900).out.splitlines()
    check_equal((len(keys), len(set(keys))), (options.warm_up + options.rows,) * 2, "records and keys")
    return used, memory_mb


def with_troupe(folder, database, options):
    settings = {key: ",".join(value) for key, value in database.node_options().items()}
    source = {**database.actor_options(), "publication": "troupe", 'tables."shop.public.orders"': "public.orders"}
    topology = folder / "source.toml"
    topology.write_text(
        "[[topic]]\nname = 'shop.public.orders'\npartitions = 1\n"
        "[[actor]]\nname = 'shop'\ntype = 'postgres_source'\noutputs = ['shop.public.orders']\n"
        + "".join(f"options.{key} = '{value}'\n" for key, value in source.items())
    )
    with node.Node(folder, settings=settings) as site:
        site.run("apply", topology, deadline_s=120)
        return measure(database, site, [site.process], options)


def start_connect(folder, kafka, url, options):
    worker = {
        "bootstrap.servers": kafka.address,
        "listeners": url,
        "group.id": "connect",
        "plugin.path": options.plugins,
        "plugin.discovery": "service_load",
        "exactly.once.source.support": "enabled",
    }
    for part in ("key", "value"):
        worker[f"{part}.converter"] = "org.apache.kafka.connect.json.JsonConverter"
        worker[f"{part}.converter.schemas.enable"] = "false"
    for store in ("config", "offset", "status"):
        worker |= {f"{store}.storage.topic": f"connect-{store}", f"{store}.storage.replication.factor": 1}
    file = folder / "worker.properties"
    file.write_text("".join(f"{key}={value}\n" for key, value in worker.items()))
    program = ["-cp", node.connect_class_path(), "org.apache.kafka.connect.cli.ConnectDistributed", file]
    return process.launch(["java", *node.Kafka.jvm, *program], folder / "connect.log")


def with_debezium(folder, database, options):
    url = f"http://127.0.0.1:{process.free_port()}"
    connector = {
        "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
        "plugin.name": "pgoutput",
        "publication.name": "troupe",
        "database.hostname": "127.0.0.1",
        "database.port": str(database.port),
        "database.user": "postgres",
        "database.dbname": "shop",
        "topic.prefix": "shop",
        "exactly.once.support": "required",
    }
    headers = {"Content-Type": "application/json"}
    request = urllib.request.Request(
        f"{url}/connectors/shop/config", json.dumps(connector).encode(), headers, method="PUT"
    )

    def is_accepted():
        try:
            return urllib.request.urlopen(request, timeout=60).status in (200, 201)
        except OSError:
            return False

    with node.Kafka(folder, port=process.free_ports(2)) as kafka:
        kafka.create_topic("shop.public.orders")
        connect = start_connect(folder, kafka, url, options)
        try:
            process.wait_until(is_accepted, 300, f"the connector; see {folder}", step_s=1)
            return measure(database, kafka, [kafka.process, connect], options)
        finally:
            connect.kill()
            connect.wait()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rows", type=int, default=1_000_000)
    parser.add_argument("--warm-up", type=int, default=100_000)
    options = parser.parse_args()
    node.Kafka.fetch()
    node.connect_class_path()
    jars = node.maven_jars(
        node.ROOT / "tests/system/ecosystem/maven/debezium.xml", node.Kafka.home.with_name("debezium")
    )
    options.plugins = jars.parent
    sandbox.enter()
    debezium = next(jars.glob("debezium-connector-postgres-*.jar")).stem.rsplit("-", 1)[1]
    print(f"{os.cpu_count()} cores, Debezium {debezium}, Kafka {node.Kafka.version}")
    print("| System | CPU s for a million rows | Of that, the broker | Memory, MB |\n|---|---:|---:|---:|")
    for name, run in (("Troupe", with_troupe), ("Debezium, Kafka Connect and Kafka", with_debezium)):
        folder = pathlib.Path(process.workdir("postgres-source"))
        with postgres.Server(folder) as database:
            database.sql(TABLE)
            used, memory_mb = run(folder, database, options)
        print(f"| {name} | {sum(used):.1f} | {used[0]:.1f} | {memory_mb:,.0f} |", flush=True)


if __name__ == "__main__":
    main()
