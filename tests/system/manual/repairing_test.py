"""The guide docs/repairing.md as it is written, on three secured nodes, one of which is killed during the repair."""

import json
import os
import pathlib
import re
import shutil
import signal

import manual
import node
import postgres
import process
from report import Cases, check, check_contains, check_equal, main

cases = Cases("repairing")
PAGE = "docs/repairing.md"
EXAMPLES = manual.ROOT / "examples/use-cases"


def without_times_and_offsets(text):
    return re.sub(r"offset \d+", "offset", re.sub(r"\d{4}-\d\d-\d\dT[\d:.]+Z", "TIME", text))


def descendants(pid):
    tasks = pathlib.Path(f"/proc/{pid}/task").glob("*/children")
    children = [int(child) for task in tasks for child in task.read_text().split()]
    return children + [below for child in children for below in descendants(child)]


class Guide:
    def __init__(self):
        folder = shutil.copytree(EXAMPLES, pathlib.Path(process.workdir("repairing")) / "copy")
        self.terminal = manual.Terminal(folder, f"PATH='{pathlib.Path(node.BINARY).resolve().parent}':$PATH")
        self.up, self.kills = None, 0

    def shell(self, line):
        return self.terminal.run(manual.Command(line))

    def follow(self, command):
        if command.line.startswith("troupe up"):
            self.up = self.terminal.start(command)
            self.up.await_output("all nodes are ready")
            check_plan = manual.Command(command.line.replace("troupe up", "troupe plan") + " --check")
            manual.repeat_until_right(self.terminal.run, check_plan)
        elif command.line.startswith("troupe actor reset") and "--yes" in command.line:
            self.repair_with_a_kill(command)
        else:
            output = without_times_and_offsets(self.shell(command.line))
            if command.output is not None:
                check_equal(output, without_times_and_offsets(command.output), f"output of `{command.line}`")

    def node_of_an_instance(self):
        """The process, among those that `troupe up` has started."""
        name = json.loads(self.shell("troupe actor describe pricing --json"))["instances"][0]["node"]
        for pid in descendants(self.up.process.pid):
            if name in pathlib.Path(f"/proc/{pid}/cmdline").read_text().split("\0"):
                return pid
        raise AssertionError(f"no process runs node {name}")

    def repair_with_a_kill(self, command):
        """The kill comes once the reset has paused the actor. `troupe up` starts the node again."""
        victim = self.node_of_an_instance()

        def pauses():
            return sum(log.read_text().count("paused") for log in self.terminal.folder.glob("cluster/audit/*.log"))

        before = pauses()
        reset = self.terminal.start(command)
        process.wait_until(lambda: pauses() > before, 120, "the pause in the audit log", step_s=0.002)
        os.kill(victim, signal.SIGKILL)
        self.kills += 1
        print(f"killed a node {'during' if reset.process.poll() is None else 'just after'} the command", flush=True)
        if reset.process.wait(240) != 0:  # as the page says
            print(reset.log.read_text(), flush=True)
            manual.repeat_until_right(self.terminal.run, command)
            self.shell("troupe actor resume pricing")

    def check_state_against_a_script_that_was_always_right(self):
        first = self.shell("troupe actor history pricing --show 1")
        check_contains(first, "price = 350", "grant_acls = true")
        twin = first.replace("pricing", "twin").replace("priced", "unused")
        (self.terminal.folder / "twin.toml").write_text('topic = [{name = "unused"}]\n' + twin)
        self.shell("troupe apply twin.toml && troupe actor wait")
        repaired, right = (sorted(self.shell(f"troupe actor get {name}").splitlines()) for name in ("pricing", "twin"))
        check_equal(len(right), 167, "the number of orders")
        check_equal(repaired, right, "the state")
        check_equal(
            len(self.shell("troupe consume lines --from beginning --until-end").splitlines()), 168, "the inputs"
        )


@cases.case
def the_guide_repairs_the_orders_despite_a_kill():
    for excerpt in re.findall(r"^```toml\n(.*?)^```", (manual.ROOT / PAGE).read_text(), re.S | re.M):
        check(excerpt in (EXAMPLES / "repair.toml").read_text(), f"repair.toml lacks this excerpt:\n{excerpt}")
    server = postgres.Server(process.workdir("database"))
    server.port = 5432
    with server:
        server.sql("DROP DATABASE shop; DROP ROLE troupe", database="postgres")  # the guide creates them
        os.environ["PATH"] += f":{server.programs}"
        guide = Guide()
        try:
            for command in manual.commands(PAGE):
                guide.follow(command)
            check_equal(guide.kills, 1, "the number of kills")
            guide.check_state_against_a_script_that_was_always_right()
        finally:
            if guide.up:
                guide.up.interrupt()


if __name__ == "__main__":
    manual.claim_default_ports()
    main(cases)
