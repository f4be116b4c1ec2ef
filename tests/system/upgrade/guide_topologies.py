"""Rolls three nodes from the previous release while the topologies of its guides run, and then applies the unchanged
files. No actor may stall, and no record may be lost or doubled. run.sh starts it with the release's program."""

import json
import pathlib
import re
import sys
import time
import tomllib

import acl_text
import cluster
import mock_service
import node
import process
import released
import sandbox
from commands import ROOT, run
from report import Cases, check, check_contains, check_equal, expect

cases = Cases("upgrade of the guides' topologies")
OLD, NEW = sys.argv[1], node.BINARY
COMMIT = tomllib.loads(released.EXCEPTIONS.read_text())["commit"]
GUIDES = ("logs", "access-logs", "analytics", "event-sourcing", "microservices", "queue")
ACCESS_LINE = '203.0.113.7 - - [29/Mar/2025:09:15:02 +0000] "GET / HTTP/1.1" 200 5120 "-" "Mozilla/5.0" 0.012\n'
BATCH = 5
# The guides state a guarantee for each copy. These actors of the manual leave it out.
SHORTEST = """
[[topic]]
name = "refunds"
[[topic]]
name = "reminders"
[[actor]]
name = "refund-filter"
type = "copy"
inputs = ["commands"]
outputs = ["refunds"]
options = { filter = "refund" }
[[actor]]
name = "reminder"
type = "delay"
inputs = ["refunds"]
outputs = ["reminders"]
options = { after = "100ms" }
"""
SAGA = """
topic = [{name = "work"}, {name = "reports"}, {name = "counts"}]
[[actor]]
name = "saga"
type = "lua"
inputs = ["work"]
outputs = ["work", "reports"]
options.script = '''
function handle(record, state)
  troupe.send("reports", record.key, record.value)
  if record.value == "begun" then troupe.tell("saga", record.key, "done") end
end'''
[[actor]]
name = "counter"
type = "aggregate"
inputs = ["reports"]
outputs = ["counts"]
options.window = "1min"
"""


def resources_of(guide):
    """The release's file without its settings of nodes."""
    text = run("git", "show", f"{COMMIT}:examples/use-cases/{guide}.toml", cwd=ROOT).out
    if guide == "access-logs":  # other guides use these names too
        text = re.sub(r'"(lines|requests|reader|parser)"', r'"access-\1"', text)
    return text[text.index("[[topic]]") :]


def with_principals(text, extra=""):
    return re.sub(r'\[\[actor\]\]\nname = "([\w-]+)"\n', rf'\g<0>principal = "User:\1"\n{extra}', text)


class Site:
    def __init__(self, service, is_secured):
        folder = pathlib.Path(process.workdir("guides"))
        self.logs = folder / "logs"
        (self.logs / "web").mkdir(parents=True)
        settings = {
            "allow_scripts": "true",
            "allowed_urls": json.dumps([service.url]),
            "file_directories": json.dumps([str(self.logs)]),
            "group_initial_rebalance_delay_ms": 0,
            "offsets_topic_num_partitions": 3,
            "transaction_state_log_num_partitions": 3,
        }
        if is_secured:
            settings |= {"authorizer_enable": "true", "super_users": '"User:ANONYMOUS"'}
        self.brokers = cluster.Cluster(folder, settings=settings, program=OLD)
        self.brokers.binary, self.brokers.deadline_s = OLD, 180
        for member in self.brokers.members:
            member.start_deadline_s = member.stop_deadline_s = 60
        self.text = "".join(map(resources_of, GUIDES)).replace("http://127.0.0.1:8000", service.url) + SHORTEST
        self.file = folder / "app.toml"
        self.sent = 0

    def steps(self):
        return [step for step in self.brokers.command("plan", self.file) if step["kind"] != "node"]

    def definitions(self):
        """What the release's command would change. That is nothing while the actors are as it has stored them."""
        rows = run(OLD, "plan", self.file, "--json", "--server", self.brokers.address).rows
        return [(step["name"], step["details"]) for step in rows if step["kind"] == "actor"]

    def feed(self):
        numbers = range(self.sent, self.sent + BATCH)
        self.sent += BATCH
        with open(self.logs / "shop.log", "a") as log:
            log.writelines(f"2026-01-31T12:00:01Z INFO order {number}\n" for number in numbers)
        with open(self.logs / "web/access.log", "a") as log:
            log.write(ACCESS_LINE * BATCH)
        request = json.dumps({"at": "2026-01-31T12:00:03Z", "path": "/", "status": 200, "bytes": 1, "ms": 1})
        self.brokers.produce("requests", [request] * BATCH)
        self.brokers.produce("commands", ['ada:{"reason":"refund","cents":1}'] * BATCH, "-k", ":")
        self.brokers.produce("new-orders", [f'{number}:{{"item":"tea","count":1}}' for number in numbers], "-k", ":")

    def counts(self):
        topics = ("events", "access-requests", "ledger", "reminders", "priced-orders")
        return {topic: len(self.brokers.values(topic, "--isolation", "read_committed")) for topic in topics}

    def advance(self, stage):
        """New records pass through every actor, once."""
        self.feed()
        expect(lambda: set(self.counts().values()), {self.sent}, f"the counts of results {stage}", deadline_s=120)
        self.brokers.run("actor", "wait", "--give-up", "2m")
        for actor, key in (("levels", "INFO"), ("statements", "ada")):
            total = json.loads(self.brokers.run("actor", "get", actor, key).out)
            check_equal(total["count"], self.sent, f"the count of actor {actor} {stage}")

    def restart(self, member, binary):
        check_equal(member.stop(), 0, f"exit code of {member.name}")
        member.binary = binary
        member.start()
        self.brokers.await_settled()

    def roll(self):
        self.advance("before the upgrade")
        for member in self.brokers.members:
            self.restart(member, NEW)
            self.advance(f"after the upgrade of {member.name}")
        check_equal(self.definitions(), [], "definitions that the roll has changed")
        self.brokers.binary = NEW

    def finalize(self):
        self.brokers.run("cluster", "upgrade")
        self.advance("after finalizing")

    def apply_unchanged(self):
        """Returns the details of the actors' steps."""
        steps = self.steps()
        check_equal([step["name"] for step in steps if step["discards_data"]], [], "steps that discard data")
        details = {step["name"]: step["details"] for step in steps if step["kind"] == "actor"}
        for name, lines in details.items():
            changes = [line for line in lines if " -> " in line]
            check(changes and all(line.endswith("(default)") for line in changes), f"actor {name}: {lines}")
        self.brokers.run("apply", self.file)
        check_equal(self.steps(), [], "the plan after applying the file")
        self.advance("after applying the unchanged file")
        return details

    def finish(self):
        """The actors now have this release's defaults, so a crash repeats no output."""
        self.feed()
        self.brokers.members[0].kill()
        self.brokers.members[0].start()
        self.brokers.await_settled()
        self.advance("after a crash")
        self.brokers.run("actor", "close-windows", "traffic", "--yes")
        self.brokers.run("actor", "wait", "--give-up", "2m")
        return f"{self.sent} records through each pipeline"


def check_becomes_exactly_once(details):
    for name in ("refund-filter", "reminder"):
        check("guarantee: at-least-once -> exactly-once (default)" in details[name], f"actor {name}: {details}")


@cases.case
def applied_before_finalizing_and_rolled_back(service):
    site = Site(service, is_secured=False)
    site.file.write_text(site.text)
    with site.brokers:
        site.brokers.run("apply", site.file)
        site.roll()
        check_becomes_exactly_once(site.apply_unchanged())
        for binary in (OLD, NEW):
            for member in site.brokers.members:
                site.restart(member, binary)
            site.advance("after a rollback" if binary == OLD else "after the second roll")
            if binary == OLD:
                steps = run(OLD, "plan", site.file, "--json", "--server", site.brokers.address).rows
                check_equal([step["name"] for step in steps if step["discards_data"]], [], "what the release discards")
        site.finalize()
        site.apply_unchanged()
        return site.finish()


@cases.case
def granted_acls_in_the_file_of_the_nodes(service):
    site = Site(service, is_secured=True)
    site.file = site.brokers.file
    site.file.write_text(site.file.read_text() + with_principals(site.text, "grant_acls = true\n"))
    with site.brokers:
        expect(site.steps, [], "what the nodes have not created")
        site.roll()
        site.finalize()
        check_becomes_exactly_once(site.apply_unchanged())
        return site.finish()


@cases.case
def acls_written_by_hand(service):
    site = Site(service, is_secured=True)
    with site.brokers:
        site.file.write_text(with_principals(site.text, "grant_acls = true\n"))
        for step in site.steps():
            if step["kind"] == "acl":
                acl_text.add_by_hand(site.brokers, step["name"])
        site.file.write_text(with_principals(site.text))
        site.brokers.run("apply", site.file)
        site.roll()
        site.finalize()
        steps = site.steps()
        lacking = acl_text.lacking(steps)
        check("allow User:refund-filter write on transactional-id prefix refund-filter-" in lacking, str(lacking))
        check_contains(site.brokers.refused("apply", site.file, "--yes"), "nothing was changed", "lacks an ACL")
        check_equal(site.steps(), steps, "the plan after the refusal")
        site.advance("after the refusal")
        for acl in lacking:
            acl_text.add_by_hand(site.brokers, acl)
        check_becomes_exactly_once(site.apply_unchanged())
        return site.finish()


@cases.case
def an_import_through_a_saga_counts_whole_before_finalizing(_service):
    settings = {"allow_scripts": "true", "admin_listener": "off", "group_initial_rebalance_delay_ms": 0}
    broker = node.Node(process.workdir("saga"), settings=settings)
    file = broker.folder / "app.toml"
    file.write_text(SAGA)
    broker.binary = OLD
    with broker:
        broker.run("apply", file)
        start_ms = int(time.time() * 1000) - 3_600_000
        for part in range(3):
            if part > 0:  # an upgrade, and then a restart
                check_equal(broker.stop(), 0, "the node's exit code")
                broker.binary = NEW
                broker.start()
            numbers = range(part * BATCH, (part + 1) * BATCH)
            rows = [
                {"key": str(number), "value": "begun", "timestamp": start_ms + number * 60_000} for number in numbers
            ]
            broker.produce("work", map(json.dumps, rows), "--input-format", "json")
            broker.run("actor", "wait")
        broker.run("actor", "close-windows", "counter", "--yes")
        counts = [json.loads(line)["count"] for line in broker.consume("counts").out.splitlines()]
        check_equal(sum(counts), 2 * 3 * BATCH, "the counted reports")
        check_equal(counts[0], 1, "the reports in the window of the first record")


if __name__ == "__main__":
    sandbox.enter()
    with mock_service.Service(lambda request: (200, {}, '{"cents": 700}')) as pricing:
        sys.exit(cases.run(pricing, only=sys.argv[2:]))
