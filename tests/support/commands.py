"""Runs troupe, kcat and other programs, and checks their exit codes. TROUPE_BIN names troupe."""

import functools
import json
import os
import pathlib
import pty
import re
import shlex
import signal
import subprocess

import process

ROOT = pathlib.Path(__file__).resolve().parents[2]
BINARY = os.environ.get("TROUPE_BIN", str(ROOT / "build/release/troupe"))


class Result(subprocess.CompletedProcess):
    """`stdout` and `stderr` are bytes; `out` and `err` are the same as text."""

    @property
    def out(self):
        return self.stdout.decode(errors="replace")

    @property
    def err(self):
        return self.stderr.decode(errors="replace")

    @property
    def text(self):
        return self.out + self.err

    @property
    def json(self):
        return json.loads(self.stdout.decode())

    @property
    def rows(self):
        """One JSON value for each line."""
        return [json.loads(line.decode()) for line in self.stdout.splitlines() if line]


def run(*argv, code=0, input=None, lines=None, deadline_s=30, env=None, cwd=None):
    """The program must exit with `code`, unless that is None. It reads `input`, which is bytes or text, or `lines`."""
    if lines is not None:
        input = "".join(f"{line}\n" for line in lines)
    done = process.run(argv, deadline_s, input.encode() if isinstance(input, str) else input, env, cwd)
    result = Result(argv, done.returncode, done.stdout, done.stderr)
    if code is not None and result.returncode != code:
        command = " ".join(map(str, argv))[:500]
        raise AssertionError(
            f"{command}: exit {result.returncode}, not {code}: {result.out[-2000:]}{result.err[-2000:]}"
        )
    return result


def troupe(*args, **options):
    return run(BINARY, *args, **options)


def on_terminal(broker, typed, *args, redirect="", in_script=False, launcher="", meanwhile=None):
    """(the exit code, the screen). `meanwhile` is called when the first question is on the screen."""
    end = args.index("--exec") if "--exec" in args else len(args)
    line = shlex.join([BINARY, *args[:end], "--server", broker.address, *args[end:]])
    pid, terminal = pty.fork()
    if pid == 0:
        signal.alarm(60)
        os.execvp("sh", ["sh", "-c", f"{line}; exit $?" if in_script else f"exec {launcher} {line} {redirect}"])
    screen = b""
    with open(terminal, "r+b", buffering=0) as device:
        if meanwhile:
            while b"Type yes" not in screen:
                screen += device.read(4096)
            meanwhile()
        device.write(f"{typed}\n".encode())
        try:
            while chunk := device.read(4096):
                screen += chunk
        except OSError:  # the command has closed the terminal
            pass
        return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), screen.decode()


@functools.cache
def all_commands():
    """What `troupe help --json` says of each command, by its path, such as ("topic", "list")."""

    def walk(path, command):
        yield path, command
        for inner in command["commands"]:
            yield from walk((*path, inner["name"]), inner)

    return dict(walk((), troupe("help", "--json").json))


def listed_commands(help_text):
    lists = re.findall(r"^(?:Subcommands|Commands to .*):\n((?:.+\n)+)", help_text, re.M)
    return re.findall(r"^  (\w[\w-]*)", "".join(lists), re.M)


class Target:
    """A broker or a cluster, which commands reach at its `address`. The options of all methods are those of run()."""

    binary = BINARY
    deadline_s = 30

    def run(self, *args, **options):
        end = args.index("--") if "--" in args else len(args)
        options.setdefault("deadline_s", self.deadline_s)
        return run(self.binary, *args[:end], "--server", self.address, *args[end:], **options)

    def command(self, *args, deadline_s=120, **options):
        """The rows that it prints with --json."""
        return self.run(*args, "--json", deadline_s=deadline_s, **options).rows

    def refused(self, *args, code=1, **options):
        """The error output of a command that must fail."""
        return self.run(*args, code=code, **options).err

    def produce(self, topic, lines, *args, **options):
        return self.run("produce", topic, *args, lines=lines, **options)

    def consume(self, topic, *args, **options):
        """From the beginning, or from a group's offsets, to the current end."""
        return self.run("consume", topic, "--from", "beginning", "--until-end", *args, **options)

    def values(self, topic, *args):
        return [row["value"] for row in self.consume(topic, "--json", *args).rows]

    def kcat(self, *args, **options):
        options.setdefault("deadline_s", self.deadline_s)
        return run("kcat", "-b", self.address, *args, **options)


class Listener(Target):
    """A target that is known only by its address."""

    def __init__(self, address):
        self.address = address
