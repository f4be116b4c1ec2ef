"""Runs the commands of a page of the manual as they are written.

A command is a line of an indented block. A `text` block that follows shows the output of the last command, in any
order.
"""

import atexit
import contextlib
import dataclasses
import os
import pathlib
import pty
import re
import signal
import socket
import subprocess
import sys
import time

import process
import sandbox
from report import check, check_equal

ROOT = pathlib.Path(__file__).resolve().parents[2]
DEFAULT_PORTS = [first + node for first in (9092, 9192, 9644) for node in range(3)]
BLOCK = re.compile(
    r"^```.*?^```$|^<!-- map: begin.*?end -->|(?<=\n\n)((?:    [^\n]+\n)+)(?:\n```text\n(.*?)```)?", re.S | re.M
)


@dataclasses.dataclass
class Command:
    line: str
    output: str | None = None


def section(page, heading):
    """The text from the heading to the next one."""
    return re.search(rf"^#+ {re.escape(heading)}$(.*?)(?=^##+ |\Z)", (ROOT / page).read_text(), re.S | re.M)[1]


def commands_in(text):
    found = []
    for block in BLOCK.finditer(text):
        if block[1]:
            found += [Command(re.sub(r"\s+# .*", "", line.strip())) for line in block[1].splitlines()]
            found[-1].output = block[2]
    return found


def commands(page, heading=None):
    found = commands_in(section(page, heading) if heading else (ROOT / page).read_text())
    check(found, f"{page} has no commands")
    return found


def repeat_until_right(run, command):
    deadline = time.monotonic() + 60
    while True:
        try:
            return run(command)
        except AssertionError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.5)


def claim_default_ports():
    """Restarts this script in its own network and process namespaces. Where that is not allowed, the ports must be
    free."""
    if os.environ.get("TROUPE_TEST_ISOLATED"):
        sandbox.start_loopback()
        return
    unshare = [
        "unshare",
        *(["--map-root-user"] if os.geteuid() else []),
        "--net",
        "--pid",
        "--mount-proc",
        "--kill-child",
    ]
    if process.run([*unshare, "true"]).returncode == 0:
        os.execvpe("unshare", [*unshare, sys.executable, "-B", *sys.argv], {**os.environ, "TROUPE_TEST_ISOLATED": "1"})
    for port in DEFAULT_PORTS:
        try:
            socket.create_server(("127.0.0.1", port)).close()
        except OSError as error:
            sys.exit(f"the manual's commands need port {port}, and a network namespace cannot be created: {error}")


class Terminal:
    """A shell in a folder. Exported variables last from one command to the next."""

    def __init__(self, folder, setup=""):
        self.folder = folder
        self.state = pathlib.Path(process.workdir("terminal"))
        (self.state / "variables").write_text("unset TROUPE_SERVER TROUPE_COMMAND_CONFIG\n")
        self.setup = f"source {self.state}/variables\n{setup}\n"

    def run(self, command, deadline_s=120, downloads=False):
        script = f"{self.setup}{command.line}\nexport -p >> {self.state}/variables"
        print(f"$ {command.line}", flush=True)
        run = process.download if downloads else process.run
        done = run(["bash", "-eo", "pipefail", "-c", script], deadline_s, cwd=self.folder)
        output = done.stdout.decode()
        check(
            done.returncode == 0,
            f"`{command.line}` exited with {done.returncode}: {(output + done.stderr.decode())[-4000:]}",
        )
        if command.output is not None:
            check_equal(sorted(output.splitlines()), sorted(command.output.splitlines()), f"output of `{command.line}`")
        return output

    def start(self, command):
        print(f"$ {command.line} &", flush=True)
        return Server(command.line, self)

    def confirm(self, command, at_prompt=lambda: None, code=0):
        """Runs a command that asks, and types yes. Returns both output streams."""
        print(f"$ {command.line}", flush=True)
        keyboard, terminal = pty.openpty()
        with open(keyboard, "wb", buffering=0) as keys, open(terminal, "rb") as typed:
            asking = Server(command.line, self, typed)
            asking.await_output("Type yes")
            at_prompt()
            keys.write(b"yes\n")
            check_equal(
                asking.process.wait(120), code, f"exit code of `{command.line}`: {asking.log.read_text()[-4000:]}"
            )
        return asking.log.read_text()


class Server:
    """A command that runs until Ctrl-C."""

    def __init__(self, line, terminal, stdin=subprocess.DEVNULL):
        self.line = line
        self.log = pathlib.Path(process.workdir("server")) / "output"
        script = f"trap : INT\n{terminal.setup}{line}"  # the shell outlasts Ctrl-C and passes on the exit code
        # A test that was started as a background job has inherited an ignored SIGINT.
        argv = ["env", "--default-signal=INT", "setsid", "bash", "-c", script]
        self.process = process.launch(argv, self.log, cwd=terminal.folder, stdin=stdin)
        atexit.register(self.signal, signal.SIGKILL)

    def signal(self, number):
        if self.process.poll() is None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, number)

    def await_output(self, pattern):
        def found():
            check(self.process.poll() is None, f"`{self.line}` has ended: {self.log.read_text()[-4000:]}")
            return re.search(pattern, self.log.read_text())

        return process.wait_until(found, 120, f"{pattern!r} from `{self.line}`", step_s=0.05)

    def interrupt(self):
        """Ctrl-C; returns the exit code."""
        self.signal(signal.SIGINT)
        return self.process.wait(90)
