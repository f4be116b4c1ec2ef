"""The commands of docs/schemas.md up to "In a cluster", as they are written."""

import pathlib
import re

import manual
import node
import process
from report import Cases, main

cases = Cases("schema_manual")
GUIDE, _ = (manual.ROOT / "docs/schemas.md").read_text().split("\n## In a cluster\n")


@cases.case
def the_guide_works_from_top_to_bottom():
    folder = pathlib.Path(process.workdir("manual"))
    for name, content in re.findall(r"Save this as `(.+?)`:\n\n```\w+\n(.*?)```", GUIDE, re.S):
        (folder / name).write_text(content)
    terminal = manual.Terminal(
        folder, f"unset TROUPE_SCHEMA_REGISTRY; PATH={pathlib.Path(node.BINARY).resolve().parent}:$PATH"
    )
    start, *others = manual.commands_in(GUIDE)
    server = terminal.start(start)
    server.await_output("node: ready")
    for command in others:
        terminal.run(command)
    server.interrupt()


if __name__ == "__main__":
    manual.claim_default_ports()
    main(cases)
