"""Another program takes the last byte of a node's disk. The disks are small tmpfs mounts in a namespace of the test's
own."""

import contextlib
import json
import pathlib
import urllib.request

from cli import cases
import cluster
import node
import process
from commands import troupe
from report import check, check_equal, main
from small_disks import enter_mount_namespace, small_disk

RECORDS = (b"x" * 99_999 + b"\n") * 30


def fill(disk):
    process.run(["dd", "if=/dev/zero", f"of={disk}/foreign", "bs=64k", "oflag=append", "conv=notrunc"])


def page(address, path):
    with urllib.request.urlopen(f"http://{address}{path}", timeout=10) as answer:
        return answer.read().decode()


def sick_brokers(broker):
    status = json.loads(broker.run("cluster", "status", "--json", code=None).out or "{}")
    return {one["node"]: one["sickness"]["cause"] for one in status.get("brokers", []) if "sickness" in one}


def prepare(broker, replicas):
    for topic in ("deleted", "expired", "trimmed", "kept"):
        broker.run("topic", "create", topic, "-r", replicas, "-o", "segment.bytes=1048576")
        broker.run("produce", topic, input=RECORDS)
    broker.run("consume", "kept", "-g", "readers", "--from", "beginning", "-c", 10)
    broker.run("consume", "kept", "--queue", "-g", "workers", "--from-beginning", "-c", 10)


def fill_journal(broker, directory):
    said = broker.run("produce", "deleted", "--delivery-timeout", "5s", input=RECORDS * 22, code=1).err
    check(f"is sick: the disk is full: {directory}" in said, said[:1000])


def read_describe_and_delete(broker):
    def count(topic):
        return broker.run("consume", topic, "--from", "beginning", "--until-end").out.count("\n")

    check_equal(count("kept"), 30, "records")
    for group in ("readers", "workers"):
        described = broker.run("group", "describe", group, "--json").rows[0]
        check_equal([one.get("lag") for one in described["partitions"]], [20], f"lag of {group}")
    broker.run("topic", "delete", "deleted")
    broker.run("topic", "delete-records", "trimmed", "--before", 25)
    check_equal(count("trimmed"), 5, "records after delete-records")
    broker.run("topic", "alter", "expired", "-o", "retention.ms=1", "--yes")
    # The last MiB may be in the journal only, where it stays until it can be flushed.
    process.wait_until(lambda: count("expired") <= 10, 20, "retention", step_s=0.2)


@cases.background
def a_single_node_names_its_full_disk_and_frees_space(folder):
    admin = f"127.0.0.1:{process.free_port()}"
    settings = {
        "journal_file_bytes": "32MiB",
        "journal_files": 2,
        "admin_listener": admin,
        "offsets_topic_num_partitions": 1,
        "group_initial_rebalance_delay_ms": 0,
    }
    with (
        small_disk(folder / "disk") as disk,
        node.Node(folder / "single", data=disk / "data", settings=settings) as broker,
    ):
        prepare(broker, 1)
        fill(disk)
        process.wait_until(lambda: sick_brokers(broker) == {1: "full_disk"}, 20, "the sickness", step_s=0.2)
        named = f"the disk is full: {broker.data}"
        check(named in broker.run("status", code=1).err, "status does not name the disk")
        check(named in json.loads(page(admin, "/health"))["sickness"]["message"], page(admin, "/health"))
        for sample in (
            "troupe_cluster_full_brokers 1",
            f'troupe_disk_sick{{directory="{broker.data}",cause="full_disk"}} 1',
        ):
            check(sample in page(admin, "/metrics"), f"no {sample}")
        fill_journal(broker, broker.data)
        read_describe_and_delete(broker)
        (disk / "foreign").unlink()
        broker.run("produce", "kept", input=RECORDS)
        process.wait_until(
            lambda: json.loads(page(admin, "/health"))["status"] == "ready", 30, "the recovery", step_s=0.2
        )


@cases.case
def a_full_controller_steps_aside_and_a_full_cluster_frees_space(folder):
    settings = {
        "journal_file_bytes": '"32MiB"',
        "journal_files": 2,
        "offsets_topic_num_partitions": 3,
        "group_initial_rebalance_delay_ms": 0,
    }
    with contextlib.ExitStack() as stack:
        disks = {number: stack.enter_context(small_disk(folder / f"disk{number}")) for number in (1, 2, 3)}
        three = stack.enter_context(cluster.Cluster(folder / "three", settings=settings, data=disks.values()))
        prepare(three, 3)
        three.create_topic("spread", 3)
        full = three.controller()
        fill(disks[full])
        process.wait_until(
            lambda: sick_brokers(three) == {full: "full_disk"} and three.controller() != full,
            30,
            "another controller",
            step_s=0.2,
        )
        check(full not in three.leaders("spread").values(), "the full broker still leads")
        for partition in range(3):
            three.run("produce", "spread", "-p", partition, input=b"x\n")
        for disk in disks.values():
            fill(disk)
        process.wait_until(lambda: len(sick_brokers(three)) == 3, 30, "all to be sick", step_s=0.2)
        fill_journal(three, disks[full])
        read_describe_and_delete(three)


@cases.case
def a_rejoin_warns_of_too_little_room(folder):
    with small_disk(folder / "rejoin-disk") as disk:
        sizes = {"journal_file_bytes": '"8MiB"', "log_segment_bytes": '"8MiB"'}
        with cluster.Cluster(folder / "rejoin", nodes=1, peers=False, settings=sizes, data=[disk / "n1"]) as made:
            made.stop()
        troupe("recover", made.file, "--yes")
        for is_full in False, True:
            shown = troupe("recover", made.file, "--rejoin", "--dry-run").err
            check_equal("free space before" in shown, is_full, "the warning")
            fill(disk)


if __name__ == "__main__":
    enter_mount_namespace()
    main(cases, pathlib.Path(process.workdir("full-disk")))
