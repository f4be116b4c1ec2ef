"""file_source under each mode of the real logrotate, while its node runs and while it is down."""

import collections
import os
import pathlib
import shutil

import node
import process
from commands import run
from report import Cases, check, check_equal, main

cases = Cases("logrotate")
LOGROTATE = shutil.which("logrotate") or "/usr/sbin/logrotate"
MOVES = ["create", "nocreate", "copytruncate", "copy", "renamecopy"]
NAMES = ["start 1", "extension .log", "addextension .log", "dateext\ndateformat -%Y%m%dROUND", "olddir old"]
PACKING = ["nocompress", "compress", "compress\ndelaycompress"]
MODES = [f"{move}\n{name}\n{packing}" for move in MOVES for name in NAMES for packing in PACKING]
PATTERNS = {"exact": "*/app.log", "wide": "*/app*"}
READER = """
[[topic]]
name = "{0}"
[[actor]]
name = "{0}"
type = "file_source"
outputs = ["{0}"]
guarantee = "exactly-once"
options.path = "{1}"
"""


class Logs:
    """One directory for each mode."""

    def __init__(self):
        self.root = pathlib.Path(process.workdir("logs"))
        self.modes = {f"mode{number}/app.log": mode for number, mode in enumerate(MODES)}
        self.lines = []
        for name in self.modes:
            (self.root / name).with_name("old").mkdir(parents=True)

    def write(self):
        added = [f"line {len(self.lines) + i}" for i in range(3)]
        self.lines += added
        for name in self.modes:
            with (self.root / name).open("a") as log:
                log.writelines(f"{name} {line}\n" for line in added)

    def rotate(self):
        self.write()
        rules = "".join(f"{self.root / name} {{\nrotate 9\n{mode}\n}}\n" for name, mode in self.modes.items())
        (self.root / "rules").write_text(rules.replace("ROUND", f"{len(self.lines):03}"))
        run(LOGROTATE, "--force", "--state", self.root / "state", self.root / "rules", deadline_s=120)
        self.write()

    def check_read(self, broker, topic):
        def read():
            found = collections.defaultdict(list)
            for row in broker.consume(topic, "--json", "--isolation", "read_committed").rows:
                found[row["key"]].append(row["value"].removeprefix(row["key"] + " "))
            return all(self.lines[-1] in found[name] for name in self.modes) and found

        found = process.wait_until(read, 90, f"the last lines in {topic}", 0.5)
        wrong = {self.modes.get(name, name): lines for name, lines in found.items() if lines != self.lines}
        check_equal(wrong, {}, f"modes with other records in {topic}")


@cases.case
def every_line_arrives_once_and_in_order():
    os.umask(0o022)  # logrotate refuses what a group may write
    logs = Logs()
    settings = {"file_directories": logs.root, "group_initial_rebalance_delay_ms": 0}
    with node.Node(process.workdir("logrotate"), settings=settings) as broker:

        def check_all():
            for topic in PATTERNS:
                logs.check_read(broker, topic)

        logs.write()
        (broker.folder / "logs.toml").write_text("".join(READER.format(*one) for one in PATTERNS.items()))
        broker.run("apply", broker.folder / "logs.toml")
        check_all()
        for _ in range(2):
            logs.rotate()
        check_all()
        broker.kill()
        for _ in range(3):
            logs.rotate()
        broker.start()
        check_all()
        check("may be missing" not in broker.log_text(), broker.log_text()[-3000:])
    return f"{len(MODES)} modes"


if __name__ == "__main__":
    main(cases)
