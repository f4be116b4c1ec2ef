"""The pages on scripts, as they are written."""

import pathlib
import re

import manual
import node
import process
from report import Cases, check, check_equal, main

cases = Cases("script pages")


def follow(text):
    folder = pathlib.Path(process.workdir("script-page"))
    topology = re.search(r"```toml\n(.*?)```", text, re.S)[1]
    check(len(topology.split("'''")[1].strip().splitlines()) <= 15, "a script has more than 15 lines")
    (folder / re.search(r"troupe try (\S+\.toml)", text)[1]).write_text(topology)
    terminal = manual.Terminal(folder, f"PATH='{pathlib.Path(node.BINARY).resolve().parent}':$PATH")
    run_commands(terminal, text, "shop.toml")


def run_commands(terminal, text, file):
    server = None
    try:
        for command in manual.commands_in(text):
            if command.line.startswith("troupe up"):
                server = terminal.start(command)
                server.await_output("all nodes are ready")
                manual.repeat_until_right(terminal.run, manual.Command(f"troupe plan {file} --check"))
            else:
                terminal.run(command)
    finally:
        if server:
            server.interrupt()


@cases.case
def recipes():
    sections = (manual.ROOT / "docs/script-recipes.md").read_text().split("\n## ")[1:]
    check_equal(sum("```text" in text for text in sections), 6, "the recipes that show their output")
    for text in sections:
        follow(text)


@cases.case
def a_trial_is_a_test():
    follow(manual.section("docs/try.md", "Testing a service"))


@cases.case
def a_signed_webhook():
    folder = pathlib.Path(process.workdir("webhook-page"))
    text = manual.section("docs/webhooks.md", "A signed webhook")
    (folder / "hooks.toml").write_text(re.search(r"```toml\n(.*?)```", text, re.S)[1])
    terminal = manual.Terminal(folder, f"PATH='{pathlib.Path(node.BINARY).resolve().parent}':$PATH")
    run_commands(terminal, text, "hooks.toml")


@cases.case
def first_script():
    follow((manual.ROOT / "docs/scripts.md").read_text())


if __name__ == "__main__":
    manual.claim_default_ports()
    main(cases)
