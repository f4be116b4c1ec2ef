"""Lost controllers, as docs/self-healing.md and docs/operating.md describe them: recovery, backups, spares, first
starts.

Run alone: TROUPE_BIN=build/release/troupe tests/system/cli/recover_test.py [part of a case's name ...]
"""

import contextlib
import json
import pathlib
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cluster  # noqa: E402
import node  # noqa: E402
import process  # noqa: E402
from commands import run, troupe  # noqa: E402
from join_test import joining, peer_address, ready  # noqa: E402
from report import Cases, check, check_equal, main  # noqa: E402

cases = Cases("recover")
SMALL = {"journal_file_bytes": '"32MiB"'}
DEADLINE_S = 60


def view(member):
    return json.loads(member.run("cluster", "status", "--json", code=None).stdout or b"{}")


def await_voters(member, voters):
    """Also until every partition is in sync."""

    def settled():
        shown = view(member)
        found = sorted(voter["node"] for voter in shown.get("quorum", {}).get("voters", []))
        return found == voters and shown["led"] and shown["under_replicated"]["count"] == 0

    process.wait_until(settled, DEADLINE_S, f"the voters {voters} and replicas in sync", step_s=0.2)


def move(made, topic, replicas):
    check_equal(made.ask(lambda c: c.reassign(topic, 0, replicas)), 0, "error of the reassignment")
    process.wait_until(
        lambda: all(
            sorted(made.ask(lambda c: c.in_sync(topic), of=[member])[0][1]) == sorted(replicas)
            for member in made.alive()
        ),
        DEADLINE_S,
        "the move",
    )


def recover(made, member, *flags, code=0):
    return troupe("recover", made.file, "--name", member.name, *flags, code=code).text


def await_fencing(member):
    check_equal(member.process.wait(DEADLINE_S), 1, f"exit code of {member.name}")
    check("--rejoin" in member.log_text().splitlines()[-1], member.log_text()[-1500:])


def await_status(member, words):
    def said():
        return words in member.refused("status", "--admin", member.admin, "--timeout", "1s", code=None)

    process.wait_until(said, DEADLINE_S, f"troupe status to say '{words}'", step_s=0.2)


def watched(made):
    """The first node gets an admin listener."""
    made.members[0].admin = f"127.0.0.1:{made.fresh_port()}"
    made.write()
    return made


@cases.background
def one_controller_and_one_broker_survive(folder):
    with watched(cluster.Cluster(folder / "survive", nodes=4, settings=SMALL)) as made:
        n1, n2, n3, n4 = made.members
        for topic, replicas in {"all": [2, 3, 1], "fourth": [4]}.items():
            made.create_topic(topic, replicas=len(replicas))
            move(made, topic, replicas)
            n1.produce(topic, ["a", "b"])
        cluster_id, producer = view(n1)["cluster"], made.ask(lambda c: c.new_producer())
        for lost in (n2, n3):
            process.pause(lost.pid)  # both at once, so that neither is fenced first
        for lost in (n2, n3):
            lost.kill()
            shutil.rmtree(lost.data)
        await_status(n1, "cannot reach nodes 2, 3; start nodes 2, 3 or repair the network")
        await_status(n1, "only if a majority is lost for good, run `troupe recover`")
        check("stop node 1 first" in recover(made, n1, "--yes", code=1), "a running node is not refused")
        check("holds no data" in recover(made, n2, "--yes", code=1), "an empty directory is not refused")
        n1.kill()
        meta = (n1.data / "meta").read_text()
        shown = recover(made, n1, code=1)
        check("fourth/0" in shown and "all/0" not in shown and "nothing was changed" in shown, shown)
        check_equal((n1.data / "meta").read_text(), meta, "the meta file without confirmation")
        check("Next steps" in recover(made, n1, "--yes"), "no next steps")
        check_equal(json.loads(recover(made, n1, "--yes", "--json"))["changed"], False, "a second run changes")
        n1.launch()
        await_fencing(n4)
        recover(made, n4, "--yes", code=1)
        recover(made, n4, "--rejoin", "--yes")
        for member in (n2, n3, n4):
            member.launch()
        await_voters(n1, [1, 2, 3])
        n2.produce("all", ["c"])
        check_equal((n3.consume("all").out, n3.consume("fourth").out), ("a\nb\nc\n", "a\nb\n"), "records")
        check_equal(view(n2)["cluster"], cluster_id, "the cluster id")
        check(made.ask(lambda c: c.new_producer()) > producer, "a producer id is reused")


@cases.case
def an_old_majority_is_fenced_and_rejoins(folder):
    with cluster.Cluster(folder / "majority", settings=SMALL) as made:
        n1, *old = made.members
        made.create_topic("t")
        n1.produce("t", ["kept"])
        move(made, made.create_topic("moved", replicas=1), [2])
        n1.produce("moved", ["only copy"])
        n1.kill()

        def is_led():
            return view(old[0]).get("led")

        process.wait_until(is_led, DEADLINE_S, "a leader")
        check("the cluster has a quorum" in recover(made, n1, "--yes", code=1), "a working quorum is not protected")
        old[0].produce("t", ["lost"])
        old[0].run("topic", "create", "late")
        move(made, "moved", [3])
        for member in old:
            member.kill()
        recover(made, n1, "--yes")
        for member in old:
            member.launch()
        process.wait_until(is_led, DEADLINE_S, "the old majority to elect a leader")
        n1.launch()
        for member in old:
            await_fencing(member)
        n1.kill()
        await_fencing(old[0].launch())  # without meeting the recovered node again
        n1.launch()
        left, took = (
            troupe("recover", made.file, "--name", member.name, "--rejoin", "--json", code=1).json for member in old
        )
        check_equal(
            [(one["topic"], one["complete_on"]) for one in left["moved_away"]],
            [("moved", [3])],
            "what node 2 no longer has",
        )
        doomed = {one["topic"]: one["id"] for one in took["deleted_replicas"]}
        check("moved" in doomed and "t" not in doomed, f"node 3 deletes {doomed}")
        dump = ("log", "dump", old[1].data, f"--topic-partition={doomed['moved']}", "--records")
        check("only copy" in troupe(*dump).out + troupe(*dump, "--journal").out, "the advice does not save the record")
        for member in old:
            check(
                "All records of topic late" in recover(made, member, "--rejoin", "--yes"), "the lost topic is not named"
            )
            member.launch()
        await_voters(n1, [1, 2, 3])
        n1.produce("t", ["new"])
        n1.kill()
        process.wait_until(lambda: made.led_by_somebody("t", 1), DEADLINE_S, "a failover")
        check_equal(old[0].consume("t").out, "kept\nnew\n", "records of a rejoined replica")


@cases.case
def only_a_broker_survives(folder):
    with cluster.Cluster(folder / "observer", nodes=1, controllers=3, settings=SMALL) as made:
        broker = made.members[0]
        made.create_topic("t", replicas=1)
        broker.produce("t", ["a"])
        broker.kill()
        for lost in made.controllers:
            lost.kill()
            shutil.rmtree(lost.data)
        check("remove-controller 1`" in recover(made, broker, "--yes"), "the survivor is not told to give up its vote")
        broker.start()
        for member in made.controllers:
            member.launch()
        await_voters(broker, [1, 101, 102, 103])
        broker.run("cluster", "remove-controller", 1)
        await_voters(broker, [101, 102, 103])
        check_equal(broker.consume("t").out, "a\n", "records")


@cases.case
def a_cold_backup_is_restored_whole_or_from_one_node(folder):
    with cluster.Cluster(folder / "backup", settings=SMALL) as made:
        n1 = made.members[0]
        made.create_topic("t")
        n1.produce("t", ["saved"])
        check_equal(made.stop(), 0, "exit code")
        for member in made.members:
            troupe("log", "verify", member.data)
            run("tar", "-C", member.data, "-cSf", member.folder / "backup.tar", ".")

        def restore(members):
            for member in made.members:
                member.kill()
                shutil.rmtree(member.data)
                member.data.mkdir()
            for member in members:
                run("tar", "-C", member.data, "-xf", member.folder / "backup.tar")

        restore(made.members)
        await_voters(made.start().members[0], [1, 2, 3])
        n1.produce("t", ["after the backup"])
        check_equal(n1.consume("t").out, "saved\nafter the backup\n", "records after restoring every node")
        restore([])
        complete = None
        for member in made.members:  # the nodes stop one after the other, so some have left the ISR
            run("tar", "-C", member.data, "-xf", member.folder / "backup.tar")
            if not troupe("recover", made.file, "--name", member.name, "--json", code=1).json["at_risk"]:
                complete = member
        restore([complete])
        recover(made, complete, "--yes")
        await_voters(made.start().members[0], [1, 2, 3])
        check_equal(n1.consume("t").out, "saved\n", "records after restoring one node")


@cases.case
def a_joined_node_replaces_a_lost_voter(folder):
    settings = {**SMALL, "auto_balance": "true", "broker_replace_after_ms": 2000}
    with cluster.Cluster(folder / "spare", settings=settings) as made:
        n1, n2, n3 = made.members
        with joining(folder / "spare", [peer_address(n1)], settings=settings) as n4:
            ready(n4)
            n3.kill()
            await_voters(n1, [1, 2, 4])
            n1.kill()
            process.wait_until(lambda: view(n2).get("controller") in (2, 4), DEADLINE_S, "a quorum of nodes 2 and 4")


@cases.case
def a_confirmed_majority_starts_a_new_cluster(folder):
    with contextlib.ExitStack() as stack:
        made = stack.push(watched(cluster.Cluster(folder / "first", settings=SMALL)))
        n1, n2, n3 = made.members
        n1.launch()
        n2.launch()
        await_status(n1, "cannot reach node 3; if the cluster is new, `troupe bootstrap`")
        troupe("bootstrap", made.file, "--name", "n1", code=1)
        troupe("bootstrap", made.file, "--name", "n1", "--yes")
        ready(n1)
        ready(n2)
        process.wait_until(lambda: not (n1.data / "new-cluster").exists(), DEADLINE_S, "the confirmation to be used up")
        check(
            "already runs" in troupe("bootstrap", made.file, "--name", "n3", "--yes", code=1).err,
            "a second confirmation",
        )
        n1.run("user", "create", "alice", "--generate")  # needs a recent metadata.version
        ready(n3.launch())
        n1.kill()
        process.wait_until(lambda: view(n2).get("controller") in (2, 3), DEADLINE_S, "a quorum of nodes 2 and 3")


@cases.case
def one_node_grows_into_three(folder):
    seed = f"127.0.0.1:{process.free_port()}"
    common = {"admin_listener": "off", "journal_file_bytes": "32MiB"}
    with contextlib.ExitStack() as stack:
        first = stack.enter_context(node.Node(folder / "grow1", settings=common))
        first.create_topic("t")
        first.produce("t", ["a"])
        check_equal(first.stop(), 0, "exit code")
        first.settings["peer_listener"] = seed
        first.start()
        others = [
            node.Node(
                folder / f"grow{i}",
                settings={**common, "node_id": i, "join": seed, "peer_listener": f"127.0.0.1:{process.free_port()}"},
            )
            for i in (2, 3)
        ]
        for number, other in enumerate(others, 2):
            other.name = f"n{number}"
            ready(stack.push(other).launch())
            first.run("cluster", "add-controller", number)
        first.run("cluster", "reassign", "--replication-factor", 3)
        await_voters(first, [1, 2, 3])
        first.kill()
        process.wait_until(lambda: view(others[0]).get("controller") in (2, 3), DEADLINE_S, "a failover")
        others[0].produce("t", ["b"])
        check_equal(others[0].consume("t").out, "a\nb\n", "records")


if __name__ == "__main__":
    main(cases, pathlib.Path(process.workdir("recover")))
