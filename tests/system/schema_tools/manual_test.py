"""The commands of docs/schema-tools.md, as they are written."""

import pathlib
import re

import manual
import node
import process
from report import Cases, main

cases = Cases("schema_manual")
PAGE = "docs/schema-tools.md"


@cases.case
def the_page_works_from_top_to_bottom():
    folder = pathlib.Path(process.workdir("manual"))
    for name, content in re.findall(
        r"Save this as `(.+?)`:\n\n```\w+\n(.*?)```", (manual.ROOT / PAGE).read_text(), re.S
    ):
        (folder / name).write_text(content)
    terminal = manual.Terminal(
        folder, f"unset TROUPE_SCHEMA_REGISTRY; PATH={pathlib.Path(node.BINARY).resolve().parent}:$PATH"
    )
    start, *others = manual.commands(PAGE)
    server = terminal.start(start)
    server.await_output("node: ready")
    for command in others:
        terminal.run(command)
    server.interrupt()


if __name__ == "__main__":
    manual.claim_default_ports()
    main(cases)
