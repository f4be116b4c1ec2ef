"""Clusters that share a directory as their object store, for the tests of `troupe restore` and `troupe tier`."""

import pathlib
import shutil
import struct
import time

import cluster
import manual
import node
import process

PROGRAM = pathlib.Path(node.BINARY).parent / "examples/count_orders"
TIERED = {"remote.storage.enable": "true", "retention.ms": "-1"}
COMPACTED = {"cleanup.policy": "compact"}
WITHOUT_BACKUP = {"remote.log.copy.disable": "true"}
DATA_BYTE = 70  # of a data object, within its first batch


def new_store():
    return pathlib.Path(process.workdir("store")) / "objects"


def copy_of(store):
    """No cluster may be writing to it."""
    return pathlib.Path(shutil.copytree(store, new_store()))


def flip_byte(path, position):
    content = bytearray(path.read_bytes())
    content[position] ^= 0x55
    path.write_bytes(content)


def date_snapshots(folder, age_s):
    """Renames a stopped cluster's snapshots, as if they were that old."""
    for path in list(folder.glob("cluster/*.snapshot")):
        number, taken = path.stem.split("-")
        path.rename(path.with_stem(f"{number}-{int((time.time() - age_s) * 1000):0{len(taken)}}"))


class StoreCluster(cluster.Cluster):
    deadline_s = 90
    expected_problem = None  # the only one that `tier status` may report

    def __init__(self, store, nodes=1, program=None, **settings):
        self.store, self.url = store, f"file://{store}"
        super().__init__(
            process.workdir("cluster"),
            nodes,
            {
                **({"object_store": f'"{self.url}"'} if store else {}),
                "remote_upload_interval_ms": 200,
                "remote_deletion_delay_ms": 0,
                "offsets_topic_num_partitions": 2,
                "transaction_state_log_num_partitions": 1,
                "log_retention_check_interval_ms": 200,
                "group_initial_rebalance_delay_ms": 0,
                **settings,
            },
            program=program,
            peers=nodes > 1,
        )

    def json(self, *arguments, **options):
        return self.command(*arguments, **options)[0]

    def restore(self, *arguments, code=0):
        return self.json("restore", "--from", self.url, "--yes", *arguments, code=code)

    def restore_with_late_damage(self, data_object):
        """Flips DATA_BYTE after the restore has checked the backups, so that it fails while the brokers load them."""
        command = manual.Command(f"{node.BINARY} restore --config {self.file} --stall-timeout 1s")
        return manual.Terminal(self.folder).confirm(command, lambda: flip_byte(data_object, DATA_BYTE), code=1)

    def own(self, *arguments, code=0):
        return self.run("tier", "own", "--from", self.url, *arguments, code=code).text

    def cluster_id(self):
        return self.json("cluster", "status")["cluster"]

    def add_topic(self, name, configs=None, partitions=1):
        return self.create_topic(name, partitions, len(self.members), configs)

    def folder_of(self, topic, partition=0):
        return self.store / self.cluster_id() / self.json("topic", "describe", topic)["id"] / str(partition)

    def configs(self, topic):
        return {one["name"]: one["value"] for one in self.json("topic", "describe", topic, "--options")["options"]}

    def produce_numbers(self, topic, numbers, *arguments, keys=7):
        self.produce(topic, [f"k{number % keys}:{number}" for number in numbers], "-k", ":", *arguments)

    def records(self, topic, isolation="read_uncommitted"):
        """(partition, offset, timestamp, key, value), sorted."""
        text = self.consume(topic, "--isolation", isolation, "-f", r"%p %o %T %k %s\n").out
        return sorted((*map(int, words[:3]), *words[3:]) for words in map(str.split, text.splitlines()))

    def tiers(self, topic):
        code = None if self.expected_problem else 0
        done = self.run("tier", "status", topic, "--json", code=code, deadline_s=self.deadline_s)
        (status,) = done.rows
        if done.returncode != 0:
            problems = [self.expected_problem in one for one in status["problems"]]
            if (done.returncode, problems, status["topics"][0]["state"]) != (1, [True], "ok"):
                raise AssertionError(f"tier status: exit {done.returncode}: {done.text}")
        return status["topics"][0]["partitions"]

    def await_backup(self, *topics):
        """Waits until the store has the current metadata, and heads for all records of the topics."""
        own, began_ms = self.store / self.cluster_id(), time.time() * 1000
        for topic in topics:
            self.await_heads(topic, self.folder_of(topic).parent)
        process.wait_until(
            lambda: any(int(path.stem.split("-")[1]) > began_ms for path in own.glob("cluster/*.snapshot")),
            30,
            "a new snapshot",
            step_s=0.05,
        )

    def await_heads(self, topic, folder):
        def has_head(one):
            heads = sorted(folder.glob(f"{one['partition']}/heads/*.head"))
            # A head has the start and the end as two adjacent 64-bit integers.
            return (
                heads
                and "log_end" in one
                and struct.pack(">qq", one["start"], one["log_end"]) in heads[-1].read_bytes()
            )

        process.wait_until(lambda: all(map(has_head, self.tiers(topic))), 90, f"the upload of {topic}", step_s=0.1)
