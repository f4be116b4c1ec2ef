"""A cluster of a program that is built on troupe::application, driven through that program's own commands."""
import json

import cluster
import process
from report import check


class Application(cluster.Cluster):
    def __init__(self, folder, program, nodes=3):
        super().__init__(folder, nodes, {"offsets_topic_num_partitions": 3, "transaction_state_log_num_partitions": 3})
        self.program = str(program)
        for member in self.members:
            member.binary = self.program

    def command(self, *arguments, lines=None):
        """The lines of its output."""
        servers = ",".join(member.address for member in self.alive())
        end = arguments.index("--") if "--" in arguments else len(arguments)
        done = process.run([self.program, *arguments[:end], "--server", servers, *arguments[end:]], 60,
                           None if lines is None else "\n".join(lines).encode())
        check(done.returncode == 0, f"{arguments}: {done.stderr.decode()}")
        return done.stdout.decode().splitlines()

    def apply(self, text):
        """The topics and actors of a topology."""
        path = self.folder / "application.toml"
        path.write_text(text[text.index("[[topic]]"):], encoding="utf-8")
        self.command("apply", path)

    def produce(self, topic, pairs):
        self.command("produce", topic, "-k", ":", lines=[f"{key}:{value}" for key, value in pairs])

    def ask_actor(self, actor, key, value):
        """The reply."""
        return self.command("actor", "ask", "--timeout", "50s", actor, key, "--", str(value))[0]

    def records(self, topic, fields="%k %s"):
        found = self.command("consume", topic, "-o", "beginning", "-e", "--isolation", "read_committed", "-f", fields + r"\n")
        return [tuple(line.split(" ", fields.count(" "))) for line in found]

    def await_actor(self, name, what, holds=lambda status: status["state"] == "running" and status["lag"] == 0):
        seen = []

        def poll():
            seen[:] = [json.loads(self.command("actor", "describe", name, "--json")[0])]
            return holds(seen[0])
        try:
            process.wait_until(poll, 60, what, step_s=0.2)
        except process.DeadlineExceeded as late:
            raise AssertionError(f"{late}: {seen}") from None
        return seen[0]

    def await_spread(self, name):
        self.await_actor(name, "instances on all nodes", lambda s: s["state"] == "running" and len(s["nodes"]) == len(self.alive()))
