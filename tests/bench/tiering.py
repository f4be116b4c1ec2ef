"""What tiered storage costs and gains. Each figure has its baseline in the same run.

  tiering.py [--runs 3] [--seconds 2] [--megabytes 1000] [--parts produce,replay,replace,metadata]

Needs the programs of tests/bench. The row with MinIO needs micromamba.
"""

import argparse
import contextlib
import itertools
import pathlib
import shutil
import socket
import statistics
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import loads  # noqa: E402
import monitored  # noqa: E402
import object_stores  # noqa: E402
import process  # noqa: E402
import tiered  # noqa: E402
import wire  # noqa: E402
from report import Skip, check, check_equal  # noqa: E402

PARTITIONS = 4
JOURNAL = {"journal_file_bytes": "128MiB", "journal_files": 8}  # the defaults
CLIENTS = {"lean client": {"program": loads.LEAN, "records": 1000, "connections": PARTITIONS}, "librdkafka": {}}
NAMES = (f"topic-{number}" for number in itertools.count())


class MemoryStore:
    """Runs memory_store.py, with the members of an object_stores.Server that a TieredCluster uses."""

    objects = None

    def __init__(self, latency_ms=30, content="keep", checksum="crc32c"):
        self.folder, self.port = pathlib.Path(process.workdir("store")), process.free_port()
        (self.folder / "credentials").write_text("[default]\naws_access_key_id = any\naws_secret_access_key = any\n")
        program = pathlib.Path(__file__).with_name("memory_store.py")
        self.process = process.launch(
            [sys.executable, program, self.port, latency_ms, content, checksum], self.folder / "log"
        )

    def __enter__(self):
        def listens():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", self.port)) == 0

        process.wait_until(listens, 10, "the store")
        return self

    def __exit__(self, *_):
        self.process.kill()

    def node_options(self, prefix, _):
        return {
            "object_store": f"s3://bucket/{prefix}",
            "object_store_endpoint": f"http://127.0.0.1:{self.port}",
            "object_store_credentials": "file",
            "object_store_credentials_file": str(self.folder / "credentials"),
        }


def cluster_with(server, nodes=1, **settings):
    return tiered.TieredCluster(process.workdir("bench-tiering"), nodes, {**JOURNAL, **settings}, server=server)


def await_uploads(brokers, topic, partitions):
    for partition in range(partitions):
        brokers.await_upload(topic, partition)


def fill(brokers, partitions, megabytes, configs):
    topic = brokers.create_topic(next(NAMES), partitions, len(brokers.members), configs)
    loads.load(
        brokers.members[0],
        "produce",
        topic,
        partitions,
        program=loads.LEAN,
        messages=megabytes * 1000,
        records=250,
        size=1000,
        connections=partitions,
    )
    if configs:
        await_uploads(brokers, topic, partitions)
        kept_bytes = len(brokers.members) * partitions * (1.5 * configs["local.retention.bytes"] + 2e6)
        process.wait_until(
            lambda: brokers.metric("troupe_topic_log_size_bytes", topic=topic) < kept_bytes,
            60,
            "local retention",
            step_s=0.1,
        )
    return topic


def medians(runs):
    return {key: statistics.median(run[key] for run in runs) for key in runs[0]}


def produce_once(brokers, server, is_tiered, client, seconds):
    """CPU time includes the uploads that follow the last record."""

    def cpu_seconds():
        return loads.brokers_cpu_seconds(brokers), process.cpu_seconds(server.process.pid) if server else 0

    topic = brokers.create_topic(next(NAMES), PARTITIONS, 1, {"remote.storage.enable": is_tiered})
    before = cpu_seconds()
    found = loads.load(brokers.members[0], "produce", topic, PARTITIONS, seconds=seconds, **client)
    ended = time.monotonic()
    if is_tiered:
        await_uploads(brokers, topic, PARTITIONS)
    behind_s, gigabytes = time.monotonic() - ended, found["mb_s"] * found["seconds"] / 1000
    broker_cpu, store_cpu = ((now - then) / gigabytes for now, then in zip(cpu_seconds(), before, strict=True))
    brokers.ask(lambda connection: connection.delete_topic(topic))
    return {"mb_s": found["mb_s"], "behind_s": behind_s, "broker_cpu": broker_cpu, "store_cpu": store_cpu}


def produce(options):
    with contextlib.ExitStack() as stack:
        servers = {
            "remote store": stack.enter_context(MemoryStore(content="discard")),
            "remote store, MD5": stack.enter_context(MemoryStore(content="discard", checksum="md5")),
            "file://": None,
        }
        with contextlib.suppress(Skip):
            servers["MinIO"] = stack.enter_context(object_stores.Minio(process.workdir("minio")))
        clusters = {name: stack.enter_context(cluster_with(server)) for name, server in servers.items()}
        variants = {
            "not tiered": (clusters["remote store"], None, False),
            **{name: (clusters[name], servers[name], True) for name in servers},
        }
        for brokers in clusters.values():
            produce_once(brokers, None, False, CLIENTS["lean client"], 1)
        for client_name, client in CLIENTS.items():
            names = list(variants) if client else ["not tiered", "remote store"]
            runs = [
                {name: produce_once(*variants[name], client, options.seconds) for name in names}
                for _ in range(options.runs)
            ]
            found = {name: medians([run[name] for run in runs]) for name in names}
            for name, one in found.items():
                print(
                    f"produce, {client_name}, {name}: {one['mb_s']:.0f} MB/s, {one['mb_s'] / found['not tiered']['mb_s']:.0%}; "
                    f"uploaded {one['behind_s']:.1f} s later; CPU s/GB: broker {one['broker_cpu']:.2f}, store {one['store_cpu']:.2f}"
                )


def read(broker, topic, partitions):
    found = loads.load(broker, "consume", topic, partitions, program=loads.LEAN)
    return {"mb_s": found["mb_s"], "cpu": found["broker_cpu_s"] / (found["mb_s"] * found["seconds"] / 1000)}


def latency_beside(broker, topic, partitions, options):
    """Of a producer and a consumer of another topic, while this one is replayed again and again."""
    is_over = threading.Event()

    def replay_until_over():
        while topic and not is_over.is_set():
            read(broker, topic, partitions)

    reader = threading.Thread(target=replay_until_over)
    reader.start()
    try:
        return loads.end_to_end(broker, next(NAMES), options)
    finally:
        is_over.set()
        reader.join()


def replay(options):
    with MemoryStore() as server, cluster_with(server, remote_upload_interval_ms=1000) as brokers:
        broker = brokers.members[0]
        for partitions in (1, PARTITIONS):
            topics = {
                "local": fill(brokers, partitions, options.megabytes, {}),
                "remote": fill(brokers, partitions, options.megabytes, tiered.TIERED),
            }
            before = brokers.metric("troupe_tier_downloaded_bytes_total")
            runs = [
                {name: read(broker, topic, partitions) for name, topic in topics.items()} for _ in range(options.runs)
            ]
            downloaded = (brokers.metric("troupe_tier_downloaded_bytes_total") - before) / (
                options.runs * options.megabytes * 1e6
            )
            local, remote = (medians([run[name] for run in runs]) for name in topics)
            print(
                f"replay, {partitions} partitions: {remote['mb_s']:.0f} MB/s at {remote['cpu']:.2f} CPU s/GB, {downloaded:.0%} of it downloaded; "
                f"local {local['mb_s']:.0f} MB/s at {local['cpu']:.2f}; {remote['mb_s'] / local['mb_s']:.0%}"
            )
        for name, topic in {"no": None, **topics}.items():
            found = latency_beside(broker, topic, PARTITIONS, options)
            print(
                f"end-to-end latency beside {name} replay: p50 {found['p50_ms']:.1f} ms, p99 {found['p99_ms']:.1f} ms"
            )


def replace_once(brokers, topic):
    victim = brokers.members[-1]
    victim.kill()
    shutil.rmtree(victim.data)
    process.wait_until(
        lambda: all(len(isr) == 2 for _, _, isr in brokers.partitions(topic)), 60, "the ISRs to shrink", step_s=0.05
    )
    began = time.monotonic()
    victim.launch()
    brokers.await_settled(topic)
    return {
        "seconds": time.monotonic() - began,
        "mb": sum(monitored.values([victim], "troupe_topic_log_size_bytes", topic=topic)) / 1e6,
    }


def replace(options):
    with MemoryStore(content="discard") as server, cluster_with(server, 3) as brokers:
        for name, configs in {"tiered": {**tiered.TIERED, "local.retention.bytes": 8 << 20}, "not tiered": {}}.items():
            for megabytes in (options.megabytes // 20, options.megabytes // 2):
                topic = fill(brokers, PARTITIONS, megabytes, configs)
                found = medians([replace_once(brokers, topic) for _ in range(options.runs if configs else 1)])
                print(
                    f"replace a broker, {name}, {megabytes} MB of history: {found['seconds']:.2f} s, {found['mb']:.0f} MB copied"
                )
                brokers.ask(lambda connection, topic=topic: connection.delete_topic(topic))


def next_snapshot_bytes(broker, topic):
    """The controller takes a snapshot after 1 MiB of changes. These have the same size every time."""
    file = broker.data / "metadata/snapshot"

    def content():
        return file.read_bytes() if file.exists() else b""

    before, key = content(), "leader.replication.throttled.replicas"
    with broker.connect() as connection:
        for number in range(5000):
            check_equal(
                connection.set_config(wire.TOPIC_RESOURCE, topic, key, ",".join([f"0:{number % 2}"] * 250))[0], 0, key
            )
            if content() != before:
                return len(content())
    raise AssertionError("the controller took no snapshot")


def metadata(_):
    with MemoryStore(0, "discard") as server, cluster_with(server, remote_object_bytes="64KiB") as brokers:
        broker, topic = brokers.members[0], brokers.create_tiered_topic("many", 12)
        for batches in (12, 3600):
            loads.load(
                broker,
                "produce",
                topic,
                12,
                program=loads.LEAN,
                messages=batches * 64,
                records=64,
                connections=12,
                in_flight=1,
            )
            await_uploads(brokers, topic, 12)
            count = brokers.metric("troupe_tier_uploaded_objects_total")
            check(count >= batches, f"only {count} objects")
            print(
                f"metadata snapshot with {count:.0f} objects in 12 partitions: {next_snapshot_bytes(broker, topic)} bytes"
            )


def main():
    parts = {part.__name__: part for part in (produce, replay, replace, metadata)}
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    for name, default in {"runs": 3, "seconds": 2, "megabytes": 1000}.items():
        parser.add_argument(f"--{name}", type=int, default=default)
    parser.add_argument("--parts", type=lambda text: text.split(","), default=list(parts))
    options = parser.parse_args()
    if unknown := set(options.parts) - set(parts):
        parser.error(f"unknown parts: {', '.join(unknown)}")
    sys.stdout.reconfigure(line_buffering=True)
    for name in options.parts:
        parts[name](options)


if __name__ == "__main__":
    main()
