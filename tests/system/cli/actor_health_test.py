"""What the commands, the console and http_listener say while a disk is full or a partition is offline."""

import pathlib

import cluster
import process
import small_disks
from console_api import Console
from report import Cases, check_contains, check_equal, expect, main
from web_client import LINES, WebNode

cases = Cases("actor-health")
FULL = "the disk of node 1 is full"


def fill(disk, node):
    """The node takes writes until it has used up the space that its journal has already, however much that is."""
    lines = (b"x" * 99_999 + b"\n") * 200
    for _ in range(6):  # more than the disk holds
        process.run(["dd", "if=/dev/zero", f"of={disk}/filler", "bs=64k", "oflag=append", "conv=notrunc"])
        produced = node.run("produce", "balances", "--delivery-timeout", "5s", input=lines, code=None)
        if produced.returncode != 0:
            break
    check_equal(produced.returncode, 1, "the exit code of produce")
    check_contains(produced.err, "the disk is full")


@cases.case
def a_full_disk_is_named_wherever_an_actor_waits_for_it():
    node = WebNode()
    with small_disks.small_disk(pathlib.Path(process.workdir("disk")) / "small") as disk:
        node.data = disk / "data"
        node.settings["journal_file_bytes"] = "8MiB"
        with node:
            node.run("actor", "pause", "accounts")
            node.web.ok("/topics/payments?key=ada", "1")
            fill(disk, node)
            node.run("actor", "resume", "accounts")
            expect(lambda: FULL in node.run("actor", "describe", "accounts").out, True, "actor describe")
            check_contains(node.refused("actor", "wait", "accounts", "--give-up", "5s"), FULL)
            check_contains(str(Console(node.admin_port)("actor", name="accounts")["problems"]), FULL)
            for target in ("/actors/accounts/ada?timeout=1s", "/topics/payments"):
                check_contains(node.web.post(target, "1").json["error"], FULL)
            (disk / "filler").unlink()
            node.run("actor", "wait", "accounts", deadline_s=120)
            expect(lambda: node.command("actor", "describe", "accounts")[0]["problems"], [], "the problems afterwards")
            fill(disk, node)
            check_contains(
                node.refused("actor", "delete", "accounts", "--delete-state", "--yes", "--timeout", "2s"), FULL
            )


@cases.background
def an_actor_that_cannot_join_its_group_is_a_problem():
    """A node that has joined, but has got no instance, is none."""
    file = pathlib.Path(process.workdir("file")) / "app.toml"
    file.write_text("""topic = [{name = "in", partitions = 1}, {name = "out"}]
        actor = [{name = "copier", type = "copy", inputs = ["in"], outputs = ["out"]}]""")
    with (
        cluster.Cluster(process.workdir("joined")) as joined,
        cluster.Cluster(process.workdir("stuck"), settings={"offsets_topic_replication_factor": 4}) as stuck,
    ):
        joined.run("apply", file)
        joined.run("actor", "wait", deadline_s=90)
        stuck.run("apply", file)
        expect(
            lambda: "to join the group 'copier'" in stuck.run("status", code=None, deadline_s=90).err,
            True,
            "the status",
            150,
        )
        check_equal(joined.command("actor", "describe", "copier")[0]["problems"], [], "the problems of the other actor")


@cases.case
def the_console_counts_the_waiting_letters_after_a_restart():
    with WebNode() as node:
        node.web.ok("/topics/payments?key=ada", "much\n" * 3, LINES)
        node.run("actor", "wait", "accounts")
        node.stop()
        node.start().web.await_ready()
        console = Console(node.admin_port)
        console.until(lambda body: body["letters_to_replay"] == 3, "actor", name="accounts")
        console("letters/skip", name="accounts")
        console.until(lambda body: body["letters_to_replay"] == 0, "actor", name="accounts")


@cases.case
def records_without_a_key_avoid_an_offline_partition():
    with cluster.Cluster(process.workdir("offline")) as brokers:
        brokers.create_topic("events", partitions=3, replicas=1)
        stopped = brokers.member(brokers.leaders("events")[0])
        stopped.stop()
        alive = brokers.alive()[0]
        expect(lambda: brokers.leaders("events")[0], -1, "the leader of the first partition")
        done = alive.produce("events", range(100), "--json")
        check_contains(done.err, "without a leader")
        check_equal(sum(one["records"] for one in done.json["partitions"] if one["partition"] != 0), 100, "the records")


if __name__ == "__main__":
    small_disks.enter_mount_namespace()
    main(cases)
