"""A cluster with an object store, which is a directory or one of object_stores.py, and tiered topics of numbered
records."""

import contextlib
import json
import os
import pathlib

import admin_http
import cluster
import monitored
import process
import share_wire
import wire

RECORDS = 3000
ALL = range(RECORDS)
TIERED = {"remote.storage.enable": "true", "local.retention.bytes": 1 << 20}
SETTINGS = {
    "remote_upload_interval_ms": 300,
    "remote_deletion_delay_ms": 0,
    "log_retention_check_interval_ms": 200,
    "offsets_topic_num_partitions": 1,
    "transaction_state_log_num_partitions": 1,
    "group_initial_rebalance_delay_ms": 0,
    "journal_file_bytes": "32MiB",
    "journal_files": 2,
}
LATEST, EARLIEST, EARLIEST_LOCAL, LATEST_TIERED = -1, -2, -4, -5


def lines_of(numbers):
    return b"".join(b"%09d" % number * 111 + b"\n" for number in numbers)


def check_records(got, numbers):
    if got != lines_of(numbers):
        found = [line[:9] for line in got.splitlines()]
        first = next(
            (at for at, (a, b) in enumerate(zip(found, numbers, strict=False)) if a != b"%09d" % b),
            min(len(found), len(numbers)),
        )
        raise AssertionError(
            f"got {len(found)} records, want {len(numbers)}; from position {first} on: {found[first : first + 3]}"
        )


class StoreDirectory:
    """A file:// store below a symbolic link that stands for a mount, with the methods of s3_client.S3Client."""

    def __init__(self, folder, mount_name):
        self.mount, self.disk = folder / mount_name, folder / "shared-disk"
        self.root = self.disk / "store"
        self.disk.mkdir(parents=True)
        self.heal()

    def list(self, prefix=""):
        found = {}
        for folder, _, names in os.walk(self.root):
            for path in (pathlib.Path(folder, name) for name in names):
                with contextlib.suppress(FileNotFoundError):
                    found[str(path.relative_to(self.root))] = path.stat().st_size
        return {key: size for key, size in sorted(found.items()) if key.startswith(prefix)}

    def get(self, key):
        return (self.root / key).read_bytes()

    def put(self, key, content):
        (self.root / key).write_bytes(content)

    def delete(self, key):
        (self.root / key).unlink()

    def fail(self):
        self._link_to(self.disk.with_name("absent"))

    def heal(self):
        self._link_to(self.disk)

    def _link_to(self, target):
        link = self.mount.with_name("new-link")
        link.symlink_to(target)
        link.replace(self.mount)


class TieredCluster(cluster.Cluster):
    """`objects` lists and changes the store's content. `link`, the directory or `proxy`, can fail() and heal()."""

    deadline_s = 60

    def __init__(self, folder, nodes=3, settings=None, data=None, server=None, proxy=None, mount_name="mount"):
        folder = pathlib.Path(folder)
        if server:
            self.objects, self.link, store = server.objects, proxy, server.node_options(folder.name, proxy)
        else:
            self.objects = self.link = StoreDirectory(folder, mount_name)
            store = {"object_store": f"file://{self.link.mount}/store"}
        super().__init__(
            folder,
            nodes,
            {key: json.dumps(value) for key, value in {**SETTINGS, **store, **(settings or {})}.items()},
            data,
            admin=True,
            peers=nodes > 1,
        )

    @contextlib.contextmanager
    def store_unavailable(self):
        self.link.fail()
        try:
            yield
        finally:
            self.link.heal()

    def metric(self, name, **labels):
        return sum(monitored.values(self.alive(), name, **labels))

    def create_tiered_topic(self, name, partitions=1, configs=None):
        return self.create_topic(name, partitions, len(self.members), {**TIERED, **(configs or {})})

    def objects_of(self, topic_id, suffix=""):
        """Key -> size, in the order in which a partition's data objects were written."""
        return {
            key: size
            for key, size in sorted(self.objects.list().items())
            if f"/{topic_id}/" in key and key.endswith(suffix)
        }

    def topic_id(self, topic):
        return self.command("topic", "describe", topic)[0]["id"]

    def produce_numbers(self, topic, numbers=ALL, partition=0):
        self.kcat(
            "-q",
            "-P",
            "-t",
            topic,
            "-p",
            partition,
            "-X",
            "batch.size=50000",
            "-X",
            "enable.idempotence=true",
            input=lines_of(numbers),
        )

    def consume_with_kcat(self, topic, *arguments, start="beginning", partition=0):
        return self.kcat(
            "-q",
            "-C",
            "-t",
            topic,
            "-p",
            partition,
            "-o",
            start,
            "-e",
            "-X",
            "fetch.wait.max.ms=50",
            "-X",
            "auto.offset.reset=error",
            *arguments,
        ).stdout

    def offset(self, topic, timestamp, partition=0):
        """From ListOffsets v9, at the leader."""

        def attempt():
            if (leader := self.leaders(topic).get(partition, -1)) < 0 or not self.member(leader).alive():
                return None
            with self.member(leader).connect() as connection:
                (topics,) = share_wire.call(
                    connection,
                    wire.LIST_OFFSETS,
                    9,
                    ("i", "b", [("s", [tuple("iiq")])]),
                    (-1, 0, [(topic, [(partition, -1, timestamp)])]),
                    ([("s", [tuple("ihqqi")])],),
                )
            _, error, _, found, _ = topics[0][1][0]
            return not error and (found,)

        return process.wait_until(attempt, 30, f"offset {timestamp} of {topic}", step_s=0.05)[0]

    def await_upload(self, topic, partition=0):
        process.wait_until(
            lambda: self.offset(topic, LATEST_TIERED, partition) + 1 == self.offset(topic, LATEST, partition),
            30,
            f"the upload of {topic}",
            step_s=0.05,
        )

    def offload(self, topic, numbers=ALL, partition=0):
        """Produces, and waits until the first of these records is only in the store."""
        first = self.offset(topic, LATEST, partition)
        self.produce_numbers(topic, numbers, partition)
        self.await_offload(topic, first, partition)
        return topic

    def await_offload(self, topic, offset=0, partition=0):
        self.await_upload(topic, partition)
        process.wait_until(
            lambda: self.offset(topic, EARLIEST_LOCAL, partition) > offset,
            30,
            f"the local start of {topic}",
            step_s=0.05,
        )

    def store_problems(self):
        """The warnings on the console's overview."""
        page = admin_http.get(self.alive()[0].admin_port, "/v2/cluster")[2]
        return [text for one in json.loads(page)["nodes"] for text in one.get("store_problems", [])]
