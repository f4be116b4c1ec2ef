"""Health, host names, port 0 and file descriptors of real nodes, and client-chosen text in their output."""

import contextlib
import json
import os
import pathlib
import re
import resource
import socket
import struct
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import admin_http
import cluster
import node
import process
import wire
from report import Cases, Skip, check, check_equal, main

cases = Cases("listeners")
JOIN_GROUP = 11


def single(**settings):
    """A node that has not been started, and its admin port."""
    port = process.free_port()
    return node.Node(process.workdir("listeners"), settings={"admin_listener": f"127.0.0.1:{port}", **settings}), port


def status(port, path, host="localhost"):
    with contextlib.suppress(ConnectionError):
        return admin_http.get(port, path, headers={"Host": host})[0]


def health(port):
    """The status in /health, and the quorum's metric."""
    metric = re.search(rb"^troupe_quorum_has_leader (\d)$", admin_http.get(port, "/metrics")[2], re.M)
    return json.loads(admin_http.get(port, "/health")[2])["status"], int(metric[1])


def check_live_but_not_ready(port):
    process.wait_until(lambda: status(port, "/health/live") == 200, 20, "the admin listener")
    paths = ["/health/ready", "/health", "/metrics", "/v1/overview", "/"]
    check_equal([status(port, path) for path in paths], [503, 503, 200, 200, 200], paths)
    check_equal(health(port), ("starting", 0), "health")


def check_restarted_controller(port):
    """Once it has read a broker from its stored metadata, it withholds its pages until a broker reports the rules."""
    process.wait_until(lambda: status(port, "/health/live") == 200, 20, "the admin listener")
    paths = ["/health/ready", "/health"]
    check_equal([status(port, path) for path in paths], [503, 503], paths)
    check_equal(json.loads(admin_http.get(port, "/health")[2])["status"], "starting", "health")
    for path in ("/metrics", "/v1/overview", "/"):
        code, _, body = admin_http.get(port, path)
        check_equal(code, 503 if b"the brokers have not reported yet" in body else 200, path)
        if path == "/metrics" and code == 200:
            check_equal(b"\ntroupe_quorum_has_leader 0\n" in body, True, "the quorum's metric")


def logged(one, pattern):
    return process.wait_until(lambda: re.search(pattern, one.log_text()), 20, f"the log line {pattern}")


@cases.case
def live_during_recovery():
    one, port = single()
    one.data.mkdir()
    os.mkfifo(one.data / "meta")  # reading it blocks
    one.launch()
    check_live_but_not_ready(port)
    check_equal(one.stop(), 0, "exit code")


@cases.case
def health_follows_the_quorum():
    """On a controller, and on a broker that only observes the quorum."""
    nodes = cluster.Cluster(process.workdir("quorum"), nodes=1, controllers=3)
    watched, others = [nodes.members[0], nodes.controllers[0]], nodes.controllers[1:]
    ports = [nodes.fresh_port() for _ in watched]
    for member, port in zip(watched, ports, strict=True):
        member.admin = f"127.0.0.1:{port}"
    nodes.write()
    with contextlib.ExitStack() as stack:
        stack.push(nodes)
        for member, port in zip(watched, ports, strict=True):
            member.launch()
            check_live_but_not_ready(port)
        for action, expected in [("launch", ("ready", 1)), ("kill", ("no_quorum", 0)), ("launch", ("ready", 1))]:
            for member in others:
                getattr(member, action)()
            process.wait_until(lambda want=expected: all(health(port) == want for port in ports), 30, expected, 0.05)
        for member in [*others, *watched]:
            member.kill()
        for member, port in zip(watched, ports, strict=True):  # now with data, and a vote that counts
            member.launch()
            (check_restarted_controller if member in nodes.controllers else check_live_but_not_ready)(port)


@cases.case
def host_names():
    for allowed, other in [("a.example,troupe", 403), ("*", 200)]:
        one, port = single(admin_allowed_hosts=allowed)
        with one:
            for path in ("/metrics", "/metrics?detail=partitions", "/health", "/health/live", "/health/ready"):
                check_equal(status(port, path, "b.example:9644"), 200, path)
            for path in ("/", "/v1/overview"):
                seen = [status(port, path, host) for host in ("A.example", "troupe:9644", "b.example", "example")]
                check_equal(seen, [200, 200, other, other], f"{path} with {allowed}")


@cases.case
def port_zero_is_advertised_as_the_chosen_port():
    one, _ = single()
    one.port = 0
    one.port = int(logged(one.launch(), r"served at 127\.0\.0\.1:(\d+)")[1])
    process.wait_until(one.answers, 20, "the broker")
    check_equal(one.tool("produce", "t", "--bootstrap", one.address, input=b"x\n").returncode, 0, "produce")
    seen = json.loads(one.tool("cluster", "status", "--json", "--bootstrap", one.address).stdout)
    check_equal([broker["port"] for broker in seen["brokers"]], [one.port], "advertised ports")
    check_equal(one.stop(), 0, "exit code")


def limit_open_files(one, limit):
    argv = one.argv()
    one.argv = lambda: ["prlimit", f"--nofile={limit}", *argv]
    return one


@cases.case
def idle_clients_leave_descriptors_for_storage():
    one, port = single()
    with limit_open_files(one, 256), one.connect(30) as client, contextlib.ExitStack() as idle:
        one.create_topic("t", 300)
        for _ in range(300):
            idle.enter_context(socket.create_connection(("127.0.0.1", one.port), 10))
        logged(one, "the most that the open-file limit allows")
        for partition in range(300):
            check_equal(client.produce("t", partition, wire.batch([b"x"]))[0], 0, "produce")
        check_equal(status(port, "/health/ready"), 200, "health")
        check_equal(one.stop(), 0, "exit code")
        with one.start().connect(30) as reader:
            check_equal([len(reader.fetch_all("t", partition)) for partition in range(300)], [1] * 300, "batches")
        check("Too many open files" not in one.log_text(), one.log_text()[-1500:])


@cases.case
def a_limit_without_room_for_clients_is_refused():
    one = limit_open_files(single()[0], 40).launch()
    check_equal(one.ended(), 1, "exit code")
    logged(one, "the limit of 40 open files")


@cases.case
def accepting_pauses_while_no_descriptor_is_free():
    one, port = single()
    with one:
        if b"__ubsan_handle" in pathlib.Path(f"/proc/{one.pid}/exe").read_bytes():
            raise Skip("the undefined-behaviour sanitizer aborts when it cannot open a pipe")
        before = resource.prlimit(one.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(one.pid, resource.RLIMIT_NOFILE, (3, before[1]))
        with one.connect() as waiting:
            logged(one, "accepting no connections")
            resource.prlimit(one.pid, resource.RLIMIT_NOFILE, before)
            check_equal(waiting.api_versions()[0], 0, "the client that waited")
        check_equal(status(port, "/health/ready"), 200, "health")


@cases.case
def client_text_is_escaped():
    name, shown = "a\x1b[2J\nb\u009b", r"a\x1b[2J\nb\xc2\x9b"
    join = (
        wire.header(JOIN_GROUP, 0, client=name)
        + wire.string(name)
        + struct.pack(">i", 60_000)
        + wire.string("")
        + wire.string(name)
        + struct.pack(">i", 1)
        + wire.string(name)
        + struct.pack(">i", 0)
    )

    def joined():
        client.call(wire.FIND_COORDINATOR, 0, wire.string(name))
        client.socket.sendall(struct.pack(">i", len(join)) + join)
        return client.receive()[1].number("h") == 0

    with single(group_initial_rebalance_delay_ms=0, log_level="debug")[0] as one, one.connect() as client:
        process.wait_until(joined, 20, "the group")
        for words, lines in [(["list"], 1), (["describe"], 3), (["delete", name], 1), (["describe", "--json"], 1)]:
            done = one.tool("group", *words, "--bootstrap", one.address)
            text = (done.stdout + done.stderr).decode()
            check(text.count("\n") == lines and text.replace("\n", "").isprintable(), repr(text))
            check(json.loads(text)["group"] == name if "--json" in words else shown in text, repr(text))
        check(one.log_text().replace("\n", "").isprintable(), repr(one.log_text()))


if __name__ == "__main__":
    main(cases)
