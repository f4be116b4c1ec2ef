"""The programs and commands of docs/quickstart.md as they are written, except for the node's port."""

import pathlib
import re
import shlex

import manual
import node
import process
from report import check, check_equal

PAGE, ADDRESS = "docs/quickstart.md", "127.0.0.1:9092"
PACKAGE_MANAGERS = ("venv/bin/pip ", "mvn ", "go get ")


def follow_page(language):
    text = (manual.ROOT / PAGE).read_text()
    title = text.splitlines()[0].removeprefix("# ")
    name, code = re.search(rf"`([\w.]+)`:\n\n```{language.lower()}\n(.*?)```", text, re.S).groups()
    check(ADDRESS in code, f"{name} does not connect to {ADDRESS}")
    steps = manual.commands(PAGE, language)
    check(steps[-1].output, f"the page does not show what {name} prints")

    with node.broker(process.workdir("quickstart-node")) as broker:
        folder = pathlib.Path(process.workdir("quickstart"))
        (folder / name).write_text(code.replace(ADDRESS, broker.address))
        program = shlex.quote(str(pathlib.Path(node.BINARY).resolve()))
        terminal = manual.Terminal(folder, f'troupe() {{ TROUPE_SERVER={broker.address} {program} "$@"; }}')
        for command in [*manual.commands(PAGE, title), *steps, *manual.commands(PAGE, "See what happened")]:
            terminal.run(command, 600, downloads=command.line.startswith(PACKAGE_MANAGERS))
        unread = terminal.run(manual.Command("troupe consume purchases --group shop --from beginning --until-end"))
        check_equal(unread, "", "records that the program's group has not committed")


def add_cases(cases):
    for language in ("Python", "Java", "Go"):
        cases.add(f"quickstart_{language.lower()}", lambda _, language=language: follow_page(language))
