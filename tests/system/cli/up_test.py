"""troupe up and troupe cluster status with real processes: started, killed, stopped, refused.

Run alone: TROUPE_BIN=build/release/troupe tests/system/cli/up_test.py [part of a case's name ...]
"""
import fcntl
import os
import pathlib
import pty
import re
import signal
import socket
import struct
import sys
import termios
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cluster  # noqa: E402
import node  # noqa: E402
import process  # noqa: E402
import wire  # noqa: E402
from commands import troupe  # noqa: E402
from report import Cases, check, check_equal, main  # noqa: E402

cases = Cases("up")


class Up:
    """`troupe up` of a file, with its output in a file of its own; killed at the end of the block."""

    def __init__(self, folder, name, text, *args, data=None):
        self.folder = pathlib.Path(folder) / name
        self.folder.mkdir(parents=True)
        self.file, self.out, self.data = self.folder / "cluster.toml", self.folder / "out", data or self.folder / "data"
        self.file.write_text(text)
        self.process = process.launch([node.BINARY, "up", self.file, "--data", self.data, *args], self.out)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()

    def text(self):
        return self.out.read_text(errors="replace")

    def wait_for(self, what, deadline_s=10, count=1):
        """The last match of a regular expression among its lines, once there are so many."""
        def found():
            all_of_them = re.findall(what, self.text(), re.M)
            if len(all_of_them) < count and self.process.poll() is not None:
                raise AssertionError(f"up ended with {self.process.returncode} before {what!r}: {self.text()[-1500:]}")
            return all_of_them[-1] if len(all_of_them) >= count else None
        return process.wait_until(found, deadline_s, f"{what!r} of troupe up: {self.text()[-1500:]}")

    def pid_of(self, name, start=1):
        return int(self.wait_for(rf"{name}: started, process (\d+)", count=start))

    def signal(self, number=signal.SIGTERM):
        self.process.send_signal(number)

    def code(self, deadline_s=15):
        process.wait_until(lambda: self.process.poll() is not None, deadline_s, f"end of troupe up: {self.text()[-1500:]}")
        return self.process.returncode

    def log(self, name):
        return (self.data / name / "log").read_text(errors="replace")


def alone(port, more=""):
    return f'admin_listener = "off"\n{more}\n[[listeners]]\nport = {port}\n'


def is_gone(pid):
    return not os.path.exists(f"/proc/{pid}")


@cases.case
def a_cluster_comes_up_with_its_topics_and_stops_in_order(folder):
    port = process.free_port()
    topic = '[[topic]]\nname = "orders"\npartitions = 3\nretention.ms = "1h"\n'
    with Up(folder, "comes-up", alone(port) + topic, "--plain") as up:
        pid = up.pid_of("n1")
        up.wait_for("n1: ready after")
        up.wait_for("all nodes are ready")
        up.wait_for("topic orders: created")
        server = f"127.0.0.1:{port}"
        described = troupe("topic", "describe", "orders", "--json", "--server", server).json
        check_equal(len(described["partitions"]), 3, "partitions")
        troupe("produce", "orders", "--server", server, input=b"hello\n")
        check_equal(troupe("consume", "orders", "--from", "beginning", "--until-end", "--server", server).out, "hello\n", "read")
        up.signal()
        check_equal(up.code(), 0, "exit code")
        check(is_gone(pid), "the node outlived up")
        check("n1: stopped" in up.text() and "node: stopped" in up.log("n1"), up.text())
        check("\x1b" not in up.text(), "control characters where there is no terminal")
    # The topic is there already, and so is its data.
    with Up(folder, "again", alone(port) + topic, "--plain", data=up.data) as up:
        up.wait_for("topic orders: already exists")
        check_equal(troupe("consume", "orders", "--from", "beginning", "--until-end", "--server", server).out, "hello\n", "read")
        up.signal(signal.SIGINT)
        check_equal(up.code(), 0, "exit code after SIGINT")


@cases.case
def another_cluster_on_the_same_port_is_not_changed(folder):
    with node.Node(pathlib.Path(folder) / "other") as other:
        with Up(folder, "occupied", alone(other.port) + '[[topic]]\nname = "orders"\n', "--plain") as up:
            check_equal(up.code(), 1, "exit code")
            check("Address already in use" in up.text(), up.text())
        check_equal(other.command("topic", "list"), [], "the other cluster's topics")


@cases.case
def ready_means_that_every_broker_is_unfenced(folder):
    nodes = cluster.Cluster(pathlib.Path(folder) / "unfenced")
    text = re.sub("data_directory.*\n", "", nodes.file.read_text())
    for name in ("first-start", "restart"):
        with Up(folder, name, text, "--plain", data=nodes.folder / "data") as up:
            up.wait_for("all nodes are ready", 60)
            listed = [nodes.ask(lambda connection: sorted(connection.metadata([])[0]), of=[member]) for member in nodes.members]
            check([1, 2, 3] in listed, f"the brokers after the {name}: {listed}")
            up.signal()
            check_equal(up.code(60), 0, "exit code")


@cases.case
def a_node_that_is_killed_is_started_again(folder):
    with Up(folder, "killed", alone(process.free_port()), "--plain") as up:
        up.wait_for("all nodes are ready")
        first = up.pid_of("n1")
        os.kill(first, signal.SIGKILL)
        up.wait_for("n1: killed by SIGKILL; restarting in 250 ms")
        up.wait_for("n1: ready after", count=2)
        second = up.pid_of("n1", 2)
        check(second != first, "the same process")
        # As for a rolling restart.
        os.kill(second, signal.SIGTERM)
        up.wait_for("n1: exited normally; restarting in 500 ms")
        up.wait_for("n1: ready after", count=3)
        up.signal()
        check_equal(up.code(), 0, "exit code")


@cases.case
def data_that_a_new_node_leaves_unused_is_named(folder):
    with node.Node(pathlib.Path(folder) / "single", settings={"admin_listener": "off"}) as single:
        single.stop()
    for name, warnings in (("beside", 1), ("beside-again", 0)):
        with Up(folder, name, alone(process.free_port()), "--plain", data=single.data) as up:
            up.wait_for("all nodes are ready")
            up.signal()
            check_equal((up.code(), up.text().count(f"warning: {single.data} holds a single node's data")), (0, warnings), up.text())
    check_equal(up.log("n1").count("holds a single node's data"), 1, "warnings in the node's log")
    (single.data / "n1").rename(up.folder / "n1")
    with node.Node(pathlib.Path(folder) / "above", data=up.folder, settings={"admin_listener": "off"}) as above:
        check(f"{up.folder}/n1 holds the data of a cluster's node" in above.log_text(), above.log_text())


@cases.case
def nodes_die_with_up(folder):
    with Up(folder, "dies", alone(process.free_port()), "--plain") as up:
        pid = up.pid_of("n1")
        up.wait_for("all nodes are ready")
        up.process.kill()
        up.process.wait()
        process.wait_until(lambda: is_gone(pid), 5, "the end of the node")


@cases.case
def a_second_signal_kills(folder):
    with Up(folder, "second", alone(process.free_port()), "--plain") as up:
        up.wait_for("all nodes are ready")
        pid = up.pid_of("n1")
        os.kill(pid, signal.SIGSTOP)
        up.signal()
        up.wait_for("stopping")
        up.signal()  # the same one again, as timeout(1) sends it
        time.sleep(0.4)
        check(up.process.poll() is None, "two signals at once are one")
        up.signal()
        check_equal(up.code(5), 130, "exit code")
        check(is_gone(pid), "the node is still there")


@cases.case
def a_node_that_hangs_is_killed_at_the_deadline(folder):
    with Up(folder, "hangs", alone(process.free_port(), "shutdown_timeout_ms = 1"), "--plain") as up:
        up.wait_for("all nodes are ready")
        os.kill(up.pid_of("n1"), signal.SIGSTOP)
        up.signal()
        check_equal(up.code(6), 1, "exit code")
        check("n1: still running after 2001 ms: killed" in up.text(), up.text())


@cases.case
def once_is_once(folder):
    with Up(folder, "once", alone(process.free_port()), "--plain", "--once") as up:
        up.wait_for("all nodes are ready")
        os.kill(up.pid_of("n1"), signal.SIGKILL)
        check_equal(up.code(), 1, "exit code")
    with Up(folder, "once-in-order", alone(process.free_port()), "--plain", "--once") as up:
        up.wait_for("all nodes are ready")
        os.kill(up.pid_of("n1"), signal.SIGTERM)
        check_equal(up.code(), 0, "exit code")


@cases.background
def what_cannot_start_is_given_up_with_its_last_words(folder):
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        taken.listen()
        with Up(folder, "taken", alone(taken.getsockname()[1]), "--plain") as up:
            check_equal(up.code(20), 1, "exit code")
            said = up.text()
            check_equal(len(re.findall("n1: started", said)), 5, "attempts")
            check(re.search(r"n1: exited with code 1: .*attempt 5. It will not be restarted", said), said)
            check("stopping all nodes" in said, said)
            check(str(taken.getsockname()[1]) in said, f"the last words name the address: {said}")


@cases.case
def a_node_that_refuses_its_file_is_not_started_again(folder):
    with Up(folder, "refuses", alone(process.free_port()), "--plain") as up:
        up.wait_for("all nodes are ready")
        up.file.write_text("nonsense = 1\n")
        os.kill(up.pid_of("n1"), signal.SIGKILL)
        check_equal(up.code(), 1, "exit code")
        check(re.search("n1: exited with code 2: troupe: unknown key 'nonsense'.* It will not be restarted", up.text()), up.text())


@cases.case
def mistakes_start_nothing(folder):
    file = pathlib.Path(folder) / "wrong.toml"
    file.write_text("[[node]]\n[[node]]\nid = 1\nname = 'x'\nrak = 'a'\n")
    done = troupe("up", file, code=2)
    check(done.out == "" and "two nodes have the id 1 at line 3" in done.err and "did you mean 'rack'?" in done.err, done.err)
    three = node.ROOT / "config/topologies/three-nodes.toml"
    err = troupe("up", three, "--nodes", "n7", code=2).err
    check("there is no node 'n7' in the file: there are n1, n2 and n3" in err, err)


@cases.case
def a_terminal_gets_a_table(folder):
    port = process.free_port()
    file = pathlib.Path(folder) / "table.toml"
    file.write_text(alone(port))
    pid, terminal = pty.fork()
    if pid == 0:
        os.execv(node.BINARY, [node.BINARY, "up", str(file), "--data", str(pathlib.Path(folder) / "table")])
    try:
        fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", 40, 140, 0, 0))
        os.set_blocking(terminal, False)
        seen = [""]

        def shows(what):
            try:
                seen[0] += os.read(terminal, 65536).decode(errors="replace")
            except (BlockingIOError, OSError):
                pass
            return re.search(what, seen[0])

        def ended():
            shows("")
            done, status = os.waitpid(pid, os.WNOHANG)
            return (os.waitstatus_to_exitcode(status),) if done else None
        process.wait_until(lambda: shows(r"1 of 1 nodes ready, controller 1, \d+ partitions"), 10, "the table", 0.05)
        check(re.search(rf"n1 +1 +both +\d+ +ready, controller +\d+s +0 +0 of 0 +127.0.0.1:{port}", seen[0]), seen[0][-800:])
        fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", 3, 140, 0, 0))
        process.wait_until(lambda: shows("not shown: 1 of 1 nodes"), 10, "a table for three lines", 0.05)
        os.write(terminal, b"\x03")  # Ctrl-C
        process.wait_until(lambda: shows("n1: stopped"), 15, f"the stop: {seen[0][-500:]}", 0.05)
        code = process.wait_until(ended, 15, "the end of up", 0.05)[0]
        check_equal(code, 0, "exit code after Ctrl-C")
        pid = None
    finally:
        if pid:
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)
        os.close(terminal)


@cases.case
def status_of_a_cluster(folder):
    port = process.free_port()
    with Up(folder, "status", alone(port, 'rack = "r1"'), "--plain") as up:
        up.wait_for("all nodes are ready")
        server = f"127.0.0.1:{port}"
        view = troupe("cluster", "status", "--json", "--server", server).json
        check(view["led"] and view["controller"] == 1 and view["leaderless"]["count"] == 0, view)
        check_equal([(b["node"], b["port"], b["fenced"]) for b in view["brokers"]], [(1, port, False)], "brokers")
        text = troupe("cluster", "status", "--bootstrap", server).out
        check(f"127.0.0.1:{port}" in text and "leaderless" in text and "quorum" in text, text)
    err = troupe("cluster", "status", "--server", server, code=1).err
    check("specify another broker with --server" in err, err)


def on_free_ports(nodes, text):
    """The first broker's address, and the file of a cluster on ports that nobody has, each kind from a place of its own."""
    first = process.free_ports(3 * nodes)
    ports = f"kafka_port = {first}\npeer_port = {first + nodes}\nadmin_port = {first + 2 * nodes}\n"
    return f"127.0.0.1:{first}", ports + text


def three(more=""):
    return on_free_ports(3, "[[node]]\n" * 3 + more)


def view_of(server, code=0):
    return troupe("cluster", "status", "--json", "--server", server, code=code).json


@cases.case
def three_nodes_lose_one_and_get_it_back(folder):
    server, text = three('[[topic]]\nname = "orders"\npartitions = 6\n')
    with Up(folder, "three", text, "--plain") as up:
        up.wait_for("all nodes are ready")
        up.wait_for("topic orders: created")
        process.wait_until(lambda: all(b["leads"] == 2 and b["replicas"] == 6 and not b["lagging"] for b in view_of(server)["brokers"]),
                           10, "leaders everywhere")
        view = view_of(server)
        check_equal((view["partitions"], len(view["brokers"]), len(view["quorum"]["voters"])), (6, 3, 3), "what there is")
        os.kill(up.pid_of("n2"), signal.SIGKILL)
        up.wait_for("n2: ready after", count=2)
        up.signal()
        check_equal(up.code(40), 0, "exit code")


@cases.case
def nodes_without_up_make_the_topics(folder):
    """As on machines of their own: one of them makes it, whoever is ready first; with --without-topics nobody does."""
    for more, made in (["--without-topics"], 0), ([], 1):
        data = pathlib.Path(folder) / f"alone-{made}"
        data.mkdir()
        server, text = three('[[topic]]\nname = "orders"\npartitions = 6\n')
        (data / "cluster.toml").write_text(f'data_directory = "{data}"\n{text}')
        logs = [data / f"n{n}.log" for n in (1, 2, 3)]
        nodes = [process.launch([node.BINARY, "node", data / "cluster.toml", "--name", log.stem, *more], log) for log in logs]
        try:
            said = lambda what: sum(log.read_text().count(what) for log in logs)
            process.wait_until(lambda: said("node: ready") == 3 and said("topic orders: created") == made, 20, "nodes and topic")
            check_equal(view_of(server)["partitions"], 6 * made, "partitions")
        finally:
            for one in nodes:
                one.kill()
                one.wait()


def is_in_all_racks(server, topic):
    racks = {b["node"]: b["rack"] for b in view_of(server)["brokers"]}
    with wire.Connection(int(server.rsplit(":", 1)[1]), 30) as c:
        placed = process.wait_until(lambda: c.replicas(topic), 10, "word of the topic")
    check_equal({tuple(sorted(racks[n] for n in replicas)) for _, replicas, _ in placed.values()}, {("a", "b", "c")}, "racks")


@cases.case
def the_files_that_come_along_run_as_they_are(folder):
    """Only their ports are others. Nobody says --plain: where there is no terminal, `up` prints lines by itself."""
    for name, nodes in {"three-nodes": 3, "controllers-apart": 6, "racks": 6}.items():
        server, text = on_free_ports(nodes, (node.ROOT / f"config/topologies/{name}.toml").read_text())
        with Up(folder, name, text) as up:
            up.wait_for("all nodes are ready", 30)
            check_equal(len(re.findall(": ready after", up.text())), nodes, f"nodes of {name} that are ready")
            if name == "racks":
                up.wait_for("topic orders: created")
                is_in_all_racks(server, "orders")
            up.signal()
            check_equal(up.code(40), 0, f"exit code of {name}")
            lines = up.text().splitlines()
            check(all(re.match(r"\d{4}-\d\d-\d\dT[\d:.]+Z [^\x1b]+$", line) for line in lines), f"other than plain lines: {lines}")


@cases.case
def deleting_the_first_section_renumbers_no_node(folder):
    troupe("init", pathlib.Path(folder) / "init")
    written = (pathlib.Path(folder) / "init/cluster.toml").read_text()
    check_equal(re.findall(r"^\[\[node]]\nid = (\d)$", written, re.M), ["1", "2", "3"], "the ids that init writes")

    ports = [process.free_port() for _ in range(3)]
    sections = [f'listen = "127.0.0.1:{port}"\npeer_listener = "127.0.0.1:{process.free_port()}"\n' for port in ports]
    top = 'admin_listener = "off"\n'
    shortened = "[[node]]\n".join([top, *sections[1:]])
    with Up(folder, "numbered", "[[node]]\n".join([top, *sections])) as up:
        up.wait_for("all nodes are ready", 30)
        changed, server = up.folder / "changed.toml", f"127.0.0.1:{ports[1]}"
        changed.write_text(shortened)
        for command in ("plan", "apply"):
            refusal = troupe(command, changed, "--server", server, code=2).text
            check("has the address of broker 2" in refusal and "write id = 3" in refusal, refusal)
        changed.write_text("[[node]]\n".join([top, "id = 2\n" + sections[1], "id = 3\n" + sections[2]]))
        plan = troupe("plan", changed, "--server", server).text
        check("node 1" in plan and "remove from the controller quorum" in plan, plan)
        up.signal()
        check_equal(up.code(40), 0, "exit code")
    with Up(folder, "renumbered", shortened, data=up.data) as up:
        check_equal(up.code(), 2, "exit code with renumbered nodes")
        check("write id = 2" in up.text() and "started" not in up.text(), up.text())


if __name__ == "__main__":
    os.environ.pop("TROUPE_SERVER", None)
    main(cases, process.workdir("up"))
