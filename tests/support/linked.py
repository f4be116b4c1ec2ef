"""`troupe link` and the records on both sides of a link."""
import json

import node
import process
from report import check

SETTINGS = {"offsets_topic_num_partitions": 3, "transaction_state_log_num_partitions": 1, "admin_listener": "off"}


def single_node(name, **settings):
    return node.Node(process.workdir(name), settings={**SETTINGS, **settings})


def run(broker, *args, code=0, input=None):
    """Both output streams of a command that must exit with `code`. `broker` may be a cluster."""
    done = process.run([node.BINARY, *map(str, args), "--server", broker.address], 120, input)
    text = (done.stdout + done.stderr).decode()
    check(done.returncode == code, f"troupe {' '.join(map(str, args))}: exit {done.returncode}, not {code}: {text[-1500:]}")
    return text


def says(text, *parts):
    for part in parts:
        check(part in text, f"{part!r} is not in {text[-2000:]!r}")


def records(broker, topic):
    lines = run(broker, "consume", topic, "--from-beginning", "--until-end", "--json", "--isolation", "read_committed").splitlines()
    return sorted(map(json.loads, lines), key=lambda record: (record["partition"], record["offset"]))


def values(broker, topic):
    return [record["value"] for record in records(broker, topic)]


def produce(broker, topic, *texts, partition=0, code=0):
    return run(broker, "produce", topic, "-p", partition, input="".join(f"{text}\n" for text in texts).encode(), code=code)


class Link:
    """Calling it runs one of its subcommands."""

    def __init__(self, target, name):
        self.target, self.name = target, name

    def __call__(self, action, *args, code=0):
        return run(self.target, "link", action, self.name, *args, code=code)

    def json(self, action, *args, code=0):
        return json.loads(self(action, *args, "--json", code=code).splitlines()[0])

    def create(self, source, topics, *args):
        self("create", "--source", source.address, "--topics", topics, "--sync-interval", "100ms", *args)
        return self

    def catch_up(self, *args):
        self("status", "--wait", "--give-up", "60s", *args)
        return self

    def status(self):
        done = process.run([node.BINARY, "link", "status", self.name, "--json", "--server", self.target.address], 60)
        return json.loads(done.stdout or b"null")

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
