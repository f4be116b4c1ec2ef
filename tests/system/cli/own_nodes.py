"""Troupe's own commands where a case has nodes of its own. Run by cli_test.py."""
import os
import pathlib
import signal
import socket

from cli import cases
import cluster
import node
import process
from report import check, check_equal


@cases.case
def a_service_manager_hears_of_start_and_stop(broker):
    """The protocol of sd_notify, over a path and over a name in the abstract namespace."""
    for number, address in enumerate((str(broker.folder / "notify"), f"@troupe-test-{os.getpid()}")):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind("\0" + address[1:] if address[0] == "@" else address)
            manager.settimeout(10)
            with node.Node(broker.folder / f"notifying-{number}", settings={"admin_listener": "off"},
                           env={"NOTIFY_SOCKET": address}) as other:
                check_equal(manager.recv(100), b"READY=1", f"heard at {address}")
                check_equal(other.stop(), 0, "exit code")
                check_equal(manager.recv(100), b"STOPPING=1", f"heard at {address}")
    # Nobody there, or no address at all: the node does not care.
    for number, address in enumerate((str(broker.folder / "nobody"), "nonsense", "/" + "x" * 200)):
        with node.Node(broker.folder / f"alone-{number}", settings={"admin_listener": "off"}, env={"NOTIFY_SOCKET": address}) as other:
            check_equal(other.stop(), 0, "exit code")


@cases.case
def a_killed_node_leaves_its_memory_to_an_heir(broker):
    """So that its connections close before gigabytes are freed: the heir has all the memory, and nothing that is open."""
    status = lambda pid: dict(line.split(":", 1) for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines())
    megabytes = lambda pid: int(status(pid).get("VmRSS", "0 kB").split()[0]) // 1024
    with node.Node(broker.folder / "mortal", settings={"admin_listener": "off"}) as mortal:
        heirs = pathlib.Path(f"/proc/{mortal.pid}/task/{mortal.pid}/children").read_text().split()
        check_equal([status(pid)["Name"].strip() for pid in heirs], ["troupe-heir"], "the node's children")
        heir, = map(int, heirs)
        check(abs(megabytes(heir) - megabytes(mortal.pid)) <= 1, f"{megabytes(heir)} MB of {megabytes(mortal.pid)}")
        process.wait_until(lambda: len(os.listdir(f"/proc/{heir}/fd")) == 1, 10, "the heir to have only its node open")
        os.kill(heir, signal.SIGTERM)  # a terminal or a service manager tells all processes
        check(mortal.answers() and megabytes(heir) > 0, "the heir went first")
        mortal.kill()
        process.wait_until(lambda: not os.path.exists(f"/proc/{heir}") or not megabytes(heir), 10, "the heir's end")


@cases.background
def impossible_changes_of_the_quorum_are_refused(broker):
    with node.Node(broker.folder / "only-voter", settings={"admin_listener": "off"}) as single:
        check("only voter" in single.refused("cluster", "remove-controller", 1), "the last one was removed, or something else is said")
        check("DUPLICATE_VOTER" in single.refused("cluster", "add-controller", 1), "it votes already")
        check("VOTER_NOT_FOUND" in single.refused("cluster", "remove-controller", 7), "nobody votes by that number")
        check("is not replicating" in single.refused("cluster", "add-controller", 7), "nobody follows by that number")


@cases.case
def controllers_are_removed_and_added_back(broker):
    """Also by a node that was restarted in between, and the one that leads."""
    def quorum():
        found = three.run("cluster", "status", "--json").json["quorum"]
        return found["leader"], [sorted(one["node"] for one in found[kind]) for kind in ("voters", "observers")]

    with cluster.Cluster(broker.folder / "three") as three:
        leader, members = quorum()
        check_equal(members, [[1, 2, 3], []], "voters and observers")
        for gone in (leader % 3 + 1, leader):
            left = sorted({1, 2, 3} - {gone})
            three.run("cluster", "remove-controller", gone)
            process.wait_until(lambda: quorum()[0] in left, 10, "a leader that votes", step_s=0.1)
            process.wait_until(lambda: quorum()[1] == [left, [gone]], 10, "the node to observe", step_s=0.1)
            three.member(gone).kill()
            three.member(gone).start()
            process.wait_until(lambda: quorum()[1] == [left, [gone]], 10, "the observer to be back", step_s=0.1)
            three.run("cluster", "add-controller", gone)
            check_equal(quorum()[1], [[1, 2, 3], []], "voters and observers")


@cases.case
def a_broker_comes_gets_its_share_and_leaves(broker):
    """A cluster of four in which the last one begins and ends with nothing. What was written stays."""
    def shares():
        """Of each broker: how many replicas it has, and how many partitions it is preferred as the leader of."""
        found = four.ask(lambda c: c.replicas("moved"))
        check(all(sorted(replicas) == sorted(in_sync) for _, replicas, in_sync in found.values()), f"not all in sync: {found}")
        return {b: (sum(b in r for _, r, _ in found.values()), sum(b == r[0] for _, r, _ in found.values())) for b in range(1, 5)}

    brokers = lambda: {b["node"]: not b["fenced"] for b in four.run("cluster", "status", "--json").json["brokers"]}
    with cluster.Cluster(broker.folder / "four", nodes=4) as four:
        four.create_topic("moved", 8)
        four.run("produce", "moved", input=b"".join(b"%d\n" % n for n in range(1000)))
        before = shares()
        shown = four.run("cluster", "reassign", "--without", 4, "--dry-run").out
        check(shown.count("moved-") >= 6 and "6 -> 0" in shown, shown)
        check_equal(shares(), before, "shares after a dry run")
        four.run("cluster", "reassign", "--without", 4)
        check_equal({b: has for b, (has, _) in shares().items()}, {1: 8, 2: 8, 3: 8, 4: 0}, "replicas without broker 4")
        moves = four.run("cluster", "reassign", "moved", "--json", "--dry-run").rows
        four.member(4).process.send_signal(signal.SIGSTOP)
        said = four.refused("cluster", "reassign", "moved", "--give-up", "200ms")
        four.member(4).process.send_signal(signal.SIGCONT)
        process.wait_until(lambda: brokers()[4], 10, "broker 4, which a busy machine may have taken for dead", step_s=0.1)
        check("still being reassigned: 6; the reassignment continues" in said, said)
        check_equal(four.run("cluster", "reassign", "moved", "--json").rows, [], "moves that are not under way already")
        check_equal(shares(), {b: (6, 2) for b in range(1, 5)}, f"replicas and leaderships with it; {moves}")
        check_equal(sum(len(set(m["replicas"]) - set(m["before"])) for m in moves), 6, "copies")
        check_equal(four.run("cluster", "reassign", "--json").rows, [], "moves when all is even")

        check("no broker 9" in four.refused("cluster", "reassign", "--without", 9), "an unknown broker")
        check("no topic 'nope'" in four.refused("cluster", "reassign", "nope"), "an unknown topic")
        check("there are only 2 eligible brokers" in four.refused("cluster", "reassign", "--without", "3,4"), "too few brokers")
        check("is still running" in four.refused("cluster", "unregister", 4), "a broker that lives was forgotten")
        check("is still running" in four.refused("cluster", "unregister", 4, "--dry-run"), "a dry run with a running broker")
        four.member(4).kill()
        process.wait_until(lambda: "--without 4" in four.run("cluster", "reassign", code=None).err, 10,
                           "the refusal to take all from who may come back", step_s=0.1)
        check("move them first" in four.refused("cluster", "unregister", 4), "a broker with replicas was forgotten")
        four.run("cluster", "reassign", "--without", 4, "--replication-factor", 2)
        check_equal(sorted(has for has, _ in shares().values()), [0, 5, 5, 6], "two replicas each, without broker 4")
        check("would unregister" in four.run("cluster", "unregister", 4, "--dry-run").out and 4 in brokers(), "a dry run")
        four.run("cluster", "unregister", 4)
        check_equal(sorted(brokers()), [1, 2, 3], "brokers")
        read = four.run("consume", "moved", "--from", "beginning", "--until-end").out.split()
        check_equal(sorted(map(int, read)), list(range(1000)), "records")
