"""`troupe link` and the records on both sides of a link."""

import node
import process

SETTINGS = {"offsets_topic_num_partitions": 3, "transaction_state_log_num_partitions": 1, "admin_listener": "off"}


def single_node(name, **settings):
    return node.Node(process.workdir(name), settings={**SETTINGS, **settings})


def records(broker, topic):
    rows = broker.consume(topic, "--json", "--isolation", "read_committed", deadline_s=120).rows
    return sorted(rows, key=lambda record: (record["partition"], record["offset"]))


def values(broker, topic):
    return [record["value"] for record in records(broker, topic)]


class Link:
    """Calling it runs one of its subcommands."""

    def __init__(self, target, name):
        self.target, self.name = target, name

    def __call__(self, action, *args, code=0):
        return self.target.run("link", action, self.name, *args, code=code, deadline_s=120).text

    def json(self, action, *args, code=0):
        return self.target.command("link", action, self.name, *args, code=code)[0]

    def create(self, source, topics, *args):
        self("create", "--source", source.address, "--topics", topics, "--sync-interval", "100ms", *args)
        return self

    def catch_up(self, *args):
        self("status", "--wait", "--give-up", "90s", *args)
        return self

    def status(self):
        done = self.target.run("link", "status", self.name, "--json", code=None, deadline_s=60)
        return done.json if done.stdout else None

    def states(self):
        return {topic["name"]: topic["state"] for topic in self.status()["topics"]}

    def until(self, accept):
        seen = []

        def attempt():
            seen[:] = [self.status()]
            return seen[0] and accept(seen[0]) and seen[0]

        try:
            return process.wait_until(attempt, 60, f"the status of link {self.name}", step_s=0.05)
        except process.DeadlineExceeded as late:
            raise AssertionError(f"{late}; it is {seen}") from None
