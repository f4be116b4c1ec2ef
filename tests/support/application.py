"""A cluster of a program that is built on troupe::application, driven through that program's own commands.

The examples/check.py of the previous release, in tests/system/release/data, uses this class: keep its methods as they are.
"""

import cluster
import process


class Application(cluster.Cluster):
    deadline_s = 60

    def __init__(self, folder, program, nodes=3, **options):
        super().__init__(
            folder,
            nodes,
            {"offsets_topic_num_partitions": 3, "transaction_state_log_num_partitions": 3},
            program=program,
            **options,
        )
        self.program = self.binary = str(program)

    def command(self, *arguments, lines=None):
        """The lines of its output."""
        return self.run(*arguments, lines=lines).out.splitlines()

    def apply(self, text, *flags):
        """The topics and actors of a topology."""
        path = self.folder / "application.toml"
        path.write_text(text[text.index("[[topic]]") :], encoding="utf-8")
        self.command("apply", path, *flags)

    def produce(self, topic, pairs):
        super().produce(topic, [f"{key}:{value}" for key, value in pairs], "-k", ":")

    def ask_actor(self, actor, key, value):
        """The reply."""
        return self.command("actor", "ask", "--timeout", "50s", actor, key, "--", str(value))[0]

    def records(self, topic, fields="%k %s"):
        found = self.consume(topic, "--isolation", "read_committed", "-f", fields + r"\n").out.splitlines()
        return [tuple(line.split(" ", fields.count(" "))) for line in found]

    def await_actor(self, name, what, holds=lambda status: status["state"] == "running" and status["lag"] == 0):
        seen = []

        def poll():
            seen[:] = [self.run("actor", "describe", name, "--json").rows[0]]
            return holds(seen[0])

        try:
            process.wait_until(poll, 60, what, step_s=0.2)
        except process.DeadlineExceeded as late:
            raise AssertionError(f"{late}: {seen}") from None
        return seen[0]

    def await_spread(self, name):
        self.await_actor(
            name, "instances on all nodes", lambda s: s["state"] == "running" and len(s["nodes"]) == len(self.alive())
        )
