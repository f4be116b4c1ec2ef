"""Drains, pins and the progress of moves, from the command line."""

from cli import cases
import cluster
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


if __name__ == "__main__":
    main(cases, process.workdir("cli-balance"))
