"""A cluster on free loopback ports."""

import contextlib
import json
import os
import re
import socket
import tempfile
import time
from collections.abc import Mapping, Sequence
from pathlib import Path

from troupe._node import HOST, Node, await_ready
from troupe._process import PROGRAM, TroupeError

# Small and quick rather than fast. Records are still synced before they are acknowledged.
_TEST_OPTIONS = """\
journal_file_bytes = "2MiB"
group_initial_rebalance_delay_ms = 0
offsets_topic_num_partitions = 3
transaction_state_log_num_partitions = 3
num_io_threads = 2
num_network_threads = 1
"""
_OWN_OPTIONS = {
    *("listen", "listeners", "admin_listener", "peer_listener", "schema_registry_listener", "http_listener"),
    *("data_directory", "log_dir", "log_dirs", "node_id", "broker_id", "name"),
}


def _flag(name: str, value: object) -> str:
    if name.lower().replace(".", "_") in _OWN_OPTIONS:
        raise ValueError(f"the option {name} cannot be set: a Cluster chooses its ids, ports and data directories")
    if isinstance(value, bool):
        value = str(value).lower()
    if isinstance(value, Sequence) and not isinstance(value, str):
        value = ",".join(map(str, value))
    return f"--set={name}={value}"


def _write_login(options: Mapping[str, object], file: Path) -> None:
    """Commands log in as the bootstrap user."""
    given = {name.lower().replace(".", "_"): str(value) for name, value in options.items()}
    if given.get("security_protocol", "").upper() == "SASL_PLAINTEXT" and "bootstrap_password_file" in given:
        password = Path(given["bootstrap_password_file"]).read_text("utf-8-sig").rstrip("\r\n")
        mechanism = re.findall(r"[\w-]+", given.get("sasl_enabled_mechanisms") or "SCRAM-SHA-256")[0]
        file.write_text(
            f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\n"
            f"sasl.username={given.get('bootstrap_user')}\nsasl.password={password}\n"
        )


class Cluster:
    """`size` nodes, each both broker and controller. Use it in a `with` block, or call start() and close().

    options: node options under Troupe's or Kafka's names, such as {"num.partitions": 3}.
    schema_registry: whether every node serves the schema registry.
    http_listener: whether every node serves actors and topics over HTTP.
    directory: where to create the temporary folder for data and logs, which close() removes.
    program: a program with your own actors, instead of troupe.
    timeout: the seconds that a start, a stop or a command may take.
    """

    def __init__(
        self,
        size: int = 1,
        *,
        options: Mapping[str, str | int | float | bool | Sequence[str]] | None = None,
        schema_registry: bool = False,
        http_listener: bool = False,
        directory: str | os.PathLike[str] | None = None,
        program: str | os.PathLike[str] = PROGRAM,
        timeout: float = 60,
    ) -> None:
        if size < 1:
            raise ValueError(f"size is {size}: a cluster needs at least one node")
        flags = [_flag(name, value) for name, value in (options or {}).items()]
        self._program, self._timeout = os.path.abspath(program), timeout
        self._resources = contextlib.ExitStack()
        folder = self._resources.enter_context(tempfile.TemporaryDirectory(prefix="troupe-", dir=directory))
        self.directory = Path(folder).absolute()
        self.nodes: list[Node] = []
        listeners = ["listen", "admin_listener"]
        if size > 1:
            listeners.append("peer_listener")
        if schema_registry:
            listeners.append("schema_registry_listener")
        if http_listener:
            listeners.append("http_listener")
        file, text = self.directory / "cluster.toml", _TEST_OPTIONS
        for id in range(1, size + 1):
            ports = {listener: self._reserve_port() for listener in listeners}
            argv = [self._program, "node", str(file), f"--data={self.directory}/n{id}", *flags]
            if size > 1:
                text += f'\n[[node]]\nname = "n{id}"\n'
                argv.append(f"--name=n{id}")
            text += "".join(f'{listener} = "{HOST}:{port}"\n' for listener, port in ports.items())
            self.nodes.append(Node(id, argv, ports, self.directory / f"n{id}.log", timeout))
        file.write_text(text)
        _write_login(options or {}, self.directory / "client.properties")
        self.bootstrap_servers = ",".join(node.bootstrap_servers for node in self.nodes)

    def __enter__(self) -> Cluster:
        try:
            self.start()
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @property
    def schema_registry_url(self) -> str:
        """That of the first running node."""
        return self._running_node().schema_registry_url

    @property
    def http_url(self) -> str:
        """That of the first running node."""
        return self._running_node().http_url

    def start(self) -> None:
        """Starts the nodes that are not running, and waits until all are in sync."""
        if not self.directory.exists():
            raise TroupeError("this cluster is closed: create a new one")
        for node in self.nodes:
            node.start(wait=False)
        await_ready(self.nodes, self._timeout)

    def kill(self) -> None:
        """Ends all nodes with SIGKILL, and keeps their data."""
        for node in self.nodes:
            node.kill()

    def close(self) -> None:
        """Ends all nodes, and removes their data."""
        self.kill()
        self._resources.close()

    def run(self, *arguments: object, input: str = "") -> str:
        """Runs a `troupe` command against the cluster, and returns its output."""
        return self._running_node()._run_at(self.bootstrap_servers, arguments, input)

    def leader(self, topic: str, partition: int = 0) -> Node:
        """Waits until a running node leads the partition, and returns that node."""
        deadline = time.monotonic() + self._timeout
        while time.monotonic() < deadline:
            described = json.loads(self.run("topic", "describe", topic, "--json"))
            leaders = {one["partition"]: one["leader"] for one in described["partitions"]}
            if partition not in leaders:
                raise TroupeError(f"the topic {topic} has no partition {partition}")
            for node in self.nodes:
                if node.id == leaders[partition] and node.pid:
                    return node
            time.sleep(0.05)
        raise TroupeError(f"{topic}-{partition} had no running leader within {self._timeout} s")

    def _running_node(self) -> Node:
        return next((node for node in self.nodes if node.pid), self.nodes[0])

    def _reserve_port(self) -> int:
        """The node can listen on a port that is bound this way, but the kernel assigns it to no other socket."""
        holder = self._resources.enter_context(socket.socket())
        holder.bind((HOST, 0))
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        return int(holder.getsockname()[1])
