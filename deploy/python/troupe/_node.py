"""One node of a test cluster."""

import socket
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path

from troupe import _process
from troupe._process import TroupeError

HOST = "127.0.0.1"
_LOG_LINES = 60


def _responds(port: int, path: str) -> bool:
    try:
        with socket.create_connection((HOST, port), timeout=1) as connection, connection.makefile("rb") as response:
            connection.sendall(f"GET {path} HTTP/1.1\r\nHost: {HOST}\r\nConnection: close\r\n\r\n".encode())
            return response.readline().startswith(b"HTTP/1.1 200")
    except OSError:
        return False


class Node:
    """A broker process, created by a Cluster. It keeps its ports and data across restarts."""

    def __init__(self, id: int, argv: Sequence[str], ports: dict[str, int], log_file: Path, timeout: float) -> None:
        self.id = id
        self.bootstrap_servers = f"{HOST}:{ports['listen']}"
        self.admin_url = f"http://{HOST}:{ports['admin_listener']}"
        self.log_file = log_file
        self._argv, self._ports, self._timeout = argv, ports, timeout
        self._child: subprocess.Popen[bytes] | None = None

    def __repr__(self) -> str:
        return f"<troupe.Node {self.id} at {self.bootstrap_servers}>"

    @property
    def schema_registry_url(self) -> str:
        if "schema_registry_listener" not in self._ports:
            raise TroupeError("the schema registry is off: pass schema_registry=True to Cluster or pytest.mark.troupe")
        return f"http://{HOST}:{self._ports['schema_registry_listener']}"

    @property
    def http_url(self) -> str:
        if "http_listener" not in self._ports:
            raise TroupeError("the HTTP listener is off: pass http_listener=True to Cluster or pytest.mark.troupe")
        return f"http://{HOST}:{self._ports['http_listener']}"

    @property
    def pid(self) -> int | None:
        """None unless the node is running."""
        return self._child.pid if self._child and self._child.poll() is None else None

    def log_tail(self) -> str:
        text = self.log_file.read_text("utf-8", "replace") if self.log_file.exists() else ""
        return "\n".join(text.splitlines()[-_LOG_LINES:])

    def start(self, *, wait: bool = True) -> None:
        """Starts the node unless it is running, and waits until it is in sync. That needs a majority of the nodes."""
        if self.pid is None:
            self.kill()
            self._child = _process.launch(self._argv, self.log_file)
        if wait:
            await_ready([self], self._timeout)

    def kill(self) -> None:
        """Ends the node with SIGKILL, as in a crash."""
        if self._child:
            _process.kill(self._child)

    def stop(self) -> None:
        """Shuts the node down gracefully, so that it hands over its partitions first."""
        try:
            if self._child:
                self._child.terminate()
                self._child.wait(self._timeout)
        except subprocess.TimeoutExpired:
            raise self._failure(f"did not stop within {self._timeout} s, and was killed") from None
        finally:
            self.kill()

    def run(self, *arguments: object, input: str = "") -> str:
        """Runs a `troupe` command against this node, and returns its output."""
        return self._run_at(self.bootstrap_servers, arguments, input)

    def _run_at(self, servers: str, arguments: Sequence[object], input: str) -> str:
        admin, login = self.admin_url.removeprefix("http://"), self.log_file.with_name("client.properties")
        return _process.run([self._argv[0], *map(str, arguments)], servers, admin, login, input, self._timeout)

    def _is_ready(self) -> bool:
        if self._child and self._child.poll() is not None:
            raise self._failure(f"exited with status {self._child.returncode}")
        if "http_listener" in self._ports and not _responds(self._ports["http_listener"], "/health/ready"):
            return False
        return _responds(self._ports["admin_listener"], "/health/caught-up")

    def _failure(self, what: str) -> TroupeError:
        return TroupeError(f"node {self.id} {what}. Its log ends with:\n{self.log_tail()}")


def await_ready(nodes: Sequence[Node], timeout: float) -> None:
    deadline = time.monotonic() + timeout
    while nodes := [node for node in nodes if not node._is_ready()]:
        if time.monotonic() > deadline:
            raise nodes[0]._failure(f"was not ready within {timeout} s")
        time.sleep(0.005)
