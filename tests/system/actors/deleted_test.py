"""A node that starts with an old file creates nothing that was deleted since."""

import pathlib

import node
import process
import report
from commands import troupe
from report import check_contains

cases = report.Cases("deleted resources")
RESOURCES = """
[[topic]]
name = "{0}"
[[actor]]
name = "{0}"
type = "copy"
inputs = ["{0}"]
outputs = ["out-{0}"]
[[topic]]
name = "out-{0}"
[[user]]
name = "{0}"
password_env = "PATH"
[[acl]]
principal = "{0}"
topic = "{0}"
operations = ["read"]
[[quota]]
user = "{0}"
producer_byte_rate = 1000000
"""


@cases.case
def only_apply_undoes_a_deletion():
    folder = pathlib.Path(process.workdir("deleted"))
    old, new = folder / "old.toml", folder / "new.toml"
    new.write_text(
        f'data_directory = "{folder}/data"\nlisten = "127.0.0.1:{process.free_port()}"\nadmin_listener = "off"\n'
        'journal_file_bytes = "8MiB"\nauthorizer_enable = true\nsuper_users = "User:ANONYMOUS;User:native"\n'
        + RESOURCES.format("kept")
    )
    old.write_text(new.read_text() + RESOURCES.format("lost"))

    def run_node(log, awaited, count, *command):
        running = process.launch([node.BINARY, "node", old], log)
        process.wait_until(lambda: log.read_text().count(awaited) == count, 60, awaited, 0.1)
        output = troupe(*command).out
        running.terminate()
        running.wait(60)
        return output

    run_node(folder / "first.log", "actor lost: created", 1, "apply", new, "--renamed-from", old, "--prune", "--yes")
    applied = run_node(folder / "second.log", "not created, because it was deleted", 6, "apply", old)
    check_contains(applied, "topic lost", "actor lost", "user lost")


report.main(cases)
