"""Drains, pins and the progress of moves, from the command line."""

from cli import cases
import cluster
import node
import process
from commands import troupe
from report import check, check_equal, main


def moves(nodes):
    return nodes.run("cluster", "moves", "--json").json


def copying(nodes):
    return next((move for move in moves(nodes)["moves"] if move["copied_bytes"]), None)


@cases.case
def a_drain_is_throttled_and_shown_and_outlasts_a_restart(folder):
    with cluster.Cluster(folder, settings={"balance_bytes_per_second": 1024}) as nodes:
        nodes.create_topic("wide", replicas=3)
        said = nodes.refused("cluster", "drain", 3)
        check("topic wide has replication factor 3, but only 2 broker(s) would remain" in said, said)
        check("there is no broker 9" in nodes.refused("cluster", "drain", 9), "an unknown broker")
        nodes.run("topic", "delete", "wide")

        nodes.create_topic("t", replicas=1)
        source = nodes.leaders("t")[0]
        troupe("produce", "t", "-b", nodes.address, input=(b"x" * 99_999 + b"\n") * 30)
        nodes.run("cluster", "pin", "t")
        check_equal(moves(nodes)["pinned"], [{"topic": "t", "partitions": [0]}], "pinned partitions")
        nodes.run("cluster", "drain", source, "--no-wait")
        move = process.wait_until(lambda: copying(nodes), 30, "a part of the partition to be copied", 0.2)
        check_equal((move["cause"], move["removing"]), ("drain", [source]), "the move")
        check(move["copied_bytes"] < move["size_bytes"] and move["time_left_ms"] > 0, move)
        said = nodes.run("cluster", "status").out
        check("draining" in said and "moving 1 partition" in said, said)
        check_equal(nodes.run("status", "--json", "--admin=none").json["problems"], [], "problems during a move")

        nodes.run("cluster", "config", "alter", "--config", "balance.bytes.per.second=100000000")
        check("is drained" in nodes.run("cluster", "drain", source).out, "the drain ends")
        nodes.member(source).stop()
        nodes.member(source).start()
        process.wait_until(lambda: nodes.brokers() == 3, 30, "the broker to return")
        nodes.create_topic("later", partitions=6, replicas=2)
        check_equal(moves(nodes)["drained"], [{"node": source, "replicas": 0}], "drained brokers")
        check_equal(len(troupe("consume", "t", "-o", 0, "-e", "-b", nodes.address).out.splitlines()), 30, "records")
        nodes.run("cluster", "undrain", source)
        nodes.create_topic("wide-again", replicas=3)


@cases.case
def a_drained_directory_stays_empty_and_can_be_removed(folder):
    nodes = cluster.Cluster(f"{folder}/alone", nodes=1, peers=False, settings={"journal_file_bytes": 32 << 20})
    (only,), going = nodes.members, nodes.folder / "going"
    only.lines = [f'extra_data_directories = "{going}"', 'cordoned.log.dirs = "/nowhere"']
    nodes.write()
    said = troupe("config", "check", nodes.file, code=1).text
    check("names /nowhere, which is not one of the data directories" in said, said)
    only.lines.pop()
    nodes.write()
    drain = ("cluster", "drain", 1, "--directory")
    with nodes:
        nodes.create_topic("t", partitions=4, replicas=1)
        for partition in range(4):
            nodes.produce("t", ["a", "b"], "--partition", partition)
        check(f"it has {only.data}, {going}" in nodes.refused(*drain, "/nowhere"), "an unknown directory")
        nodes.refused(*drain, "", code=2)
        nodes.run(*drain, going, "--dry-run")
        check_equal(nodes.run(*drain, only.data, "--json").json["state"], "drained", "the first directory")
        check("no other data directory" in nodes.refused(*drain, going), "the last directory")
        nodes.run("cluster", "undrain", 1, "--directory", only.data)
        check("is drained" in nodes.run(*drain, f"{going}/").out, "the second directory")
        nodes.create_topic("later", partitions=3, replicas=1)
        only.stop()
        only.lines = []
        nodes.write()
        only.start()
        check_equal(len(nodes.values("t")), 8, "records")


@cases.case
def a_drain_without_both_permissions_changes_nothing(_):
    going = process.workdir("going")
    settings = {"extra_data_directories": going, "authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true"}
    settings["super_users"] = "User:root"
    with node.Node(process.workdir("denied"), settings=settings) as only:
        only.create_topic("t", partitions=4)
        operations = ("--operation", "describe", "--operation", "alter_configs")
        only.run("acl", "add", "--user", "ANONYMOUS", "--cluster", *operations)
        for command in (["drain", "--dry-run"], ["drain"], ["undrain"]):
            said = only.run("cluster", *command, 1, "--directory", going, code=1).err
            check("needs Alter and AlterConfigs" in said, said)
        said = only.run("cluster", "config", "describe", "--broker", 1).out
        check(not any("cordoned" in line and going in line for line in said.splitlines()), said)


if __name__ == "__main__":
    main(cases, process.workdir("cli-balance"))
