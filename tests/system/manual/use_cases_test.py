"""The guides in docs/use-cases, as they are written.

With TROUPE_ARCHIVE, the program and the example files come from that archive of `make dist`.
"""

import functools
import os
import pathlib
import re
import shutil

import manual
import node
import process
from commands import run
from report import Cases, check, check_equal, main

cases = Cases("use cases")


@functools.cache
def programs_and_examples():
    if archive := os.environ.get("TROUPE_ARCHIVE"):
        folder = pathlib.Path(process.workdir("archive"))
        run("tar", "-xf", archive, "--strip-components=1", "-C", folder, deadline_s=120)
        return folder / "bin", folder / "share/use-cases"
    return pathlib.Path(node.BINARY).resolve().parent, manual.ROOT / "examples/use-cases"


def follow(name):
    page = f"docs/use-cases/{name}.md"
    programs, examples = programs_and_examples()
    folder = shutil.copytree(examples, pathlib.Path(process.workdir(name)) / "copy")
    for excerpt in re.findall(r"^```toml\n(.*?)^```", (manual.ROOT / page).read_text(), re.S | re.M):
        check(excerpt in (folder / f"{name}.toml").read_text(), f"{name}.toml lacks this excerpt:\n{excerpt}")
    terminal = manual.Terminal(folder, f"PATH='{programs}':$PATH")
    commands = manual.commands(page)
    check(any(command.output for command in commands), f"{page} shows no output")
    servers = []
    try:
        for command in commands:
            if command.line.startswith("troupe up"):
                servers.insert(0, terminal.start(command))
                servers[0].await_output("all nodes are ready")
                manual.repeat_until_right(terminal.run, manual.Command(f"troupe plan {name}.toml --check"))
            elif command.line.endswith(" &"):
                servers.append(terminal.start(manual.Command(command.line.removesuffix(" &"))))
            else:
                terminal.run(command)
    finally:
        codes = [server.interrupt() for server in servers]
    check_equal(codes[0], 0, "exit code of up")


@cases.case
def queue():
    follow("queue")


@cases.case
def logs():
    follow("logs")


@cases.case
def analytics():
    follow("analytics")


@cases.case
def access_logs():
    follow("access-logs")


@cases.case
def event_sourcing():
    follow("event-sourcing")


@cases.case
def microservices():
    follow("microservices")


if __name__ == "__main__":
    manual.claim_default_ports()
    main(cases)
