"""troupe cluster ok-to-stop, and the routes that give the same verdict."""

import concurrent.futures
import http.client
import json

import admin_http
import cluster
import process
from commands import troupe
from report import Cases, check, check_equal, expect, main
from secure_cluster import SecureCluster

cases = Cases("ok-to-stop")


def reasons(nodes, number, *options):
    done = nodes.run("cluster", "ok-to-stop", number, "--json", *options, code=None, deadline_s=120)
    verdict = done.json
    check_equal(done.returncode, int(not verdict["ok"]), f"exit code with {verdict}")
    return [reason["kind"] for reason in verdict["reasons"]]


def pre_stop_status(member, **headers):
    connection = http.client.HTTPConnection("127.0.0.1", member.admin_port, timeout=30)
    connection.request("POST", "/health/pre-stop", "{}", {"Content-Type": "application/json", **headers})
    return connection.getresponse().status


def pre_stop(member):
    return pre_stop_status(member) == 200


@cases.case
def a_node_that_is_down_or_catching_up_holds_the_others():
    with cluster.Cluster(process.workdir("stop"), admin=True) as nodes:
        first, second, third = nodes.members
        nodes.create_topic("orders", 1, configs={"follower.replication.throttled.replicas": "*"})
        check_equal(
            nodes.run("cluster", "ok-to-stop", 1, "--wait", "20s").out, "node 1 can be stopped\n", "a healthy cluster"
        )
        check("there is no node 9" in nodes.refused("cluster", "ok-to-stop", 9), "an unknown node")
        check_equal(third.stop(), 0, "exit code")
        check_equal(reasons(nodes, 1), ["node_down", "quorum", "below_min_isr"], "with a node down")
        check_equal(nodes.run("cluster", "ok-to-stop", 3).out, "node 3 is already down\n", "that node")
        nodes.run("cluster", "config", "alter", "--config", "follower.replication.throttled.rate=1000")
        nodes.run("produce", "orders", input=(b"x" * 100_000 + b"\n") * 40)
        third.start()
        process.wait_until(
            lambda: reasons(nodes, 1) == ["node_catching_up", "below_min_isr"], 60, "a node that catches up"
        )
        status, _, body = admin_http.get(second.admin_port, "/health/ok-to-stop")
        check_equal((status, json.loads(body)["reasons"][0]["kind"]), (503, "node_catching_up"), "the route")
        check_equal(
            [admin_http.get(third.admin_port, f"/health/{page}")[0] for page in ("ready", "caught-up")],
            [200, 503],
            "its probes",
        )
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(reasons, nodes, 1, "--wait", "100s")
            nodes.run("cluster", "config", "alter", "--reset", "follower.replication.throttled.rate")
            check_equal(waiting.result(), [], "after waiting")
        process.wait_until(lambda: admin_http.get(third.admin_port, "/health/caught-up")[0] == 200, 30, "the probe")
        nodes.create_topic("single", 1, replicas=1)
        holder = nodes.leaders("single")[0]
        check_equal(reasons(nodes, holder, "--wait", "1h"), ["single_replica"], "which is not waited for")
        check(
            "warning: 1 partition with a single replica"
            in nodes.run("cluster", "ok-to-stop", holder, "--accept-downtime").out,
            "accepted",
        )
        check_equal(admin_http.get(first.admin_port, "/health/pre-stop")[0], 405, "GET of the hook's route")
        check_equal(pre_stop_status(first, Forwarded="for=192.0.2.7"), 403, "the hook's route through a proxy")
        process.wait_until(lambda: pre_stop(first), 60, "the first node's turn", step_s=0.5)
        check(not pre_stop(second) and "node 1 is about to stop" in second.log_text(), "a second node gets no turn")
        for member in (second, third):
            member.kill()
        expect(lambda: reasons(nodes, 1, "--timeout", "1s"), ["unknown"], "without a quorum")


@cases.case
def a_controller_that_has_just_stopped_is_noticed():
    with cluster.Cluster(process.workdir("apart"), nodes=1, controllers=3, admin=True) as nodes:
        check_equal(reasons(nodes, 1, "--wait", "30s"), [], "a healthy cluster")
        leader = nodes.controller()
        victim, other = (member for member in nodes.controllers if member.node_id != leader)
        check_equal(
            [admin_http.get(other.admin_port, f"/health/{page}")[0] for page in ("caught-up", "ok-to-stop")],
            [200, 200],
            "routes",
        )
        victim.kill()
        check_equal(reasons(nodes, other.node_id), ["node_down", "quorum"], "at once")


@cases.case
def a_user_who_cannot_see_all_topics_gets_no_consent():
    with SecureCluster() as nodes:
        nodes.admin("topic", "create", "hidden")
        nodes.admin("cluster", "ok-to-stop", 1, "--wait", "60s")
        nodes.admin("user", "create", "robot", "--password-file", "-", input=b"robot-password\n")
        ask = ("cluster", "ok-to-stop", 1, "--command-config", nodes.properties_of("robot", "robot-password"))
        process.wait_until(
            lambda: "needs Describe on the cluster" in troupe(*ask, code=1).out, 30, "a refusal without ACLs"
        )
        nodes.admin("acl", "add", "--user", "robot", "--operation", "describe", "--cluster")
        process.wait_until(
            lambda: "not allowed to describe" in troupe(*ask, code=1).out, 30, "a refusal without ACLs on topics"
        )


if __name__ == "__main__":
    main(cases)
