"""Nodes with several data directories."""

import json
import pathlib
import struct
import urllib.request

import load
import node
import process
import wire
from cluster import Cluster
from failing_disk import SMALL, Orders
from report import Cases, check, check_equal

cases = Cases("directories")
ALTER_REPLICA_LOG_DIRS = 34


def _page(member, path):
    with urllib.request.urlopen(f"http://{member.admin}{path}", timeout=30) as response:
        return response.read().decode()


def _replicas(member):
    """In each directory."""
    lines = _page(member, "/metrics").splitlines()
    return [int(line.split()[-1]) for line in lines if line.startswith("troupe_data_directory_replicas{")]


def _move_all(member, directory):
    topics = struct.pack(">i", 1) + wire.string(load.TOPIC) + struct.pack(">9i", 8, *range(8))
    with member.connect(30) as connection:
        r = connection.call(ALTER_REPLICA_LOG_DIRS, 1, struct.pack(">i", 1) + wire.string(str(directory)) + topics)
    r.number("i")
    ((_, codes),) = r.array(lambda: (r.string(), r.array(lambda: (r.number("i"), r.number("h"))[1])))
    check_equal(codes, [0] * 8, "the error codes of AlterReplicaLogDirs")


def _all_in_sync(cluster):
    found = cluster.ask(lambda c: c.in_sync(load.TOPIC))
    return found and all(len(isr) == 3 for _, isr in found.values())


@cases.case
def a_second_disk_fails_under_load():
    """The node serves on, names the disk and recreates its replicas; they move to the repaired disk under load too."""
    folder = pathlib.Path(process.workdir("dirs"))
    orders, cluster = Orders(folder), Cluster(folder, settings={key: json.dumps(value) for key, value in SMALL.items()})
    first, second_disk = cluster.members[0], folder / "data"
    first.lines, first.env = [f'extra_data_directories = ["{second_disk}"]'], orders.env
    first.admin = f"127.0.0.1:{cluster.fresh_port()}"
    cluster.write()
    with cluster:
        cluster.create_topic(load.TOPIC, 8)
        writers = load.Writers(cluster, folder / "journals", rate=200)
        writers.wait_for(500, 60)
        check_equal(_replicas(first), [4, 4], "replicas by directory")
        orders.give("write-eio")
        process.wait_until(
            lambda: _replicas(first) == [8, 0] and _all_in_sync(cluster), 60, "recreated replicas", step_s=0.1
        )
        writers.wait_for(500, 60)
        health = json.loads(_page(first, "/health"))
        check_equal([one["online"] for one in health["directories"]], [True, False], "the directories in /health")
        check("Input/output error" in health["directories"][1]["failure"], f"/health says {health}")
        check(f'troupe_data_directory_online{{directory="{second_disk}"}} 0' in _page(first, "/metrics"), "the metric")
        status = first.tool("status", "--server", first.address)
        check(
            status.returncode == 1 and f"{second_disk} has failed" in (status.stdout + status.stderr).decode(),
            str(status),
        )

        check_equal(first.stop(), 0, "exit code")
        orders.withdraw()
        first.start()
        _move_all(first, second_disk)
        process.wait_until(
            lambda: _replicas(first) == [0, 8] and _all_in_sync(cluster), 60, "moved replicas", step_s=0.1
        )
        writers.wait_for(500, 60)
        writers.end()
        first.tool("cluster", "elect", "--server", first.address)
        verdict = writers.verify()
        check_equal(first.stop(), 0, "exit code")
        checked = first.tool("log", "verify", f"{first.data},{second_disk}")
        check(checked.returncode == 0 and b"8 partitions" in checked.stdout, str(checked))
        return verdict


@cases.case
def a_second_disk_hangs():
    """Only its own replica stops leading, and the node goes on taking records for the other."""
    folder = pathlib.Path(process.workdir("dirs-hang"))
    orders, cluster = Orders(folder), Cluster(folder, settings={"journal_file_bytes": 32 << 20, "slow_disk_ms": 0})
    first, second_disk = cluster.members[0], folder / "data"
    first.lines, first.env = [f'extra_data_directories = ["{second_disk}"]'], orders.env
    cluster.write()

    def led():
        return sum(leader == 1 for leader, _ in cluster.ask(lambda c: c.in_sync("sick")).values())

    with cluster:
        for topic, cordoned in (("sick", first.data), ("well", second_disk)):
            cluster.run("cluster", "config", "alter", "--broker", 1, "--config", f"cordoned.log.dirs={cordoned}")
            cluster.create_topic(topic, 3)
        before = cluster.ask(lambda c: c.in_sync("well"))
        orders.give("stall")
        try:
            for topic in ("sick", "well"):
                for partition in range(3):
                    cluster.produce(topic, ["x" * 100_000] * 100, "--partition", partition, deadline_s=90)
            check_equal(led(), 0, "leaderships on the hung disk")
            check_equal(cluster.ask(lambda c: c.in_sync("well")), before, "leaders and ISRs on the other disk")
            said = cluster.members[1].run("status", "--admin=none", code=1).text
            check(f"the disk does not respond: {second_disk}" in said, said)
        finally:
            orders.withdraw()
        process.wait_until(lambda: led() == 1, 90, "the leadership to return", step_s=0.2)


@cases.case
def metrics_are_served_while_the_journal_volume_hangs():
    folder = pathlib.Path(process.workdir("volume-hang"))
    orders = Orders(folder)
    settings = {"journal_directory": folder / "data", "admin_listener": f"127.0.0.1:{process.free_port()}"}
    with node.Node(folder, data=folder / "healthy", settings=settings, env=orders.env) as broker:
        orders.give("stall-space")
        try:
            check("\ntroupe_journal_volume_available_bytes " in _page(broker, "/metrics"), "the last measurement")
        finally:
            orders.withdraw()
