"""Every dry run checks the permissions of its change, and every denial names the missing one."""

import contextlib
import json
import re

import console_api
import linked
import process
from changes_test import STEPS, path_of, prepared, words_of
from commands import all_commands, troupe
from report import Cases, check, check_contains, check_equal, expect, main

cases = Cases("permissions")

STRICT = ["--dry-run", "--check-permissions"]
NEEDED = re.compile(r"needs (\w+) on the (cluster|topic|group|transactional id)(?: '(.*?)')?")
ACLS = {"authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true", "super_users": "User:root"}
VIEWER = "acl add --user * --topic * --group * --transactional-id * --cluster --operation describe".split()
CONFIG_VIEWER = "acl add --user * --topic * --group * --cluster --operation describe-configs".split()
# These need access to files or the object store instead.
WITHOUT_ACLS = ["bootstrap", "recover", "log set-aside", "tier clean", "user reset-password"]
# These have nothing to change before a disaster. A case below and the tests in tiering/ deny them.
AFTER_DISASTERS = ["restore", "tier attach", "tier copy", "tier own", "tier repair", "link repair", "link failback"]
# The broker validates these, or one node cannot make the change. Every other dry run succeeds for a viewer.
WITHOUT_PREVIEW = re.compile(
    r"(acl|link|quota) .*|actor (pause|rename|restart|resume)|group config|topic (alter|create)"
    r"|cluster (.*-controller|config|(un)?drain|(un)?pin|refill|unregister|upgrade)"
)
# The others that STEPS runs only to be refused, or not at all.
CLUSTER_CHANGES = [
    "cluster reassign old --replication-factor 1",
    "cluster elect-leaders old",
    "cluster refill old --partition 0 --node 1",
    "cluster upgrade",
    "actor restart a",
    "cluster drain 1",
    "cluster undrain 1",
    "cluster add-controller 2",
    "cluster remove-controller 1",
    "cluster unregister 2",
]
ACTOR_CHANGES = [
    "actor adopt later later-changelog --yes",
    "actor close-windows sums",
    "actor skip calls --topic jobs --partition 0 --offset 1",
    "actor replay sums",
    "actor cancel calls --key k --yes",
    "actor reset sums --yes",
    "actor rescale sums --partitions 2",
    "actor rename sums totals",
    "actor delete calls --delete-state --yes",
    "group replay queue",
]
ACTORS = """topic = [{{name = "in", partitions = 1}}, {{name = "jobs", partitions = 1}}, {{name = "dead"}}]
[[actor]]
name = "sums"
type = "aggregate"
principal = "User:root"
inputs = ["in"]
dead_letter_topic = "dead"
options = {{ sum = ["n"] }}
[[actor]]
name = "calls"
type = "http"
principal = "User:root"
inputs = ["jobs"]
options = {{ url = "{url}" }}
"""


def names_a_permission(text):
    return NEEDED.search(text) and all(line.count("AUTHORIZATION_FAILED") < 2 for line in text.splitlines())


def check_denied(broker, commands):
    results = {" ".join(words): broker.run(*words, code=None, input="x\n") for words in commands}
    wrong = [
        f"{line}: {one.text}"
        for line, one in results.items()
        if one.returncode != 1 or not names_a_permission(one.text)
    ]
    check(not wrong, "\n".join(wrong))


@contextlib.contextmanager
def with_actors():
    url = f"http://127.0.0.1:{process.free_port()}"  # nothing listens, so calls stay open
    with linked.single_node("actors", allowed_urls=url, **ACLS) as broker:
        (broker.folder / "actors.toml").write_text(ACTORS.format(url=url))
        broker.run("apply", broker.folder / "actors.toml")
        broker.produce("in", ['k:{"n":1}', "k:no JSON"], "--key-separator", ":")
        broker.produce("jobs", ["k:1"], "--key-separator", ":")
        expect(lambda: len(broker.run("actor", "replay", "sums", "--dry-run", "--json", code=None).rows), 1, "letters")
        expect(lambda: len(broker.run("actor", "calls", "calls", "--json", code=None).rows), 1, "open calls")
        yield broker


@cases.case
def no_dry_run_is_left_out(_):
    commands = all_commands().items()
    found = {path for path, one in commands if any("--dry-run" in option["names"] for option in one["options"])}
    lines = [line for line, _, probe in STEPS if probe] + CLUSTER_CHANGES + ACTOR_CHANGES
    check_equal(found ^ set(map(path_of, lines + WITHOUT_ACLS + AFTER_DISASTERS)), set(), "commands without a test")


@cases.case
def a_viewer_can_change_nothing(source):
    with prepared(source) as broker:
        for line, _, _ in STEPS:
            if line.startswith(("user create", "acl add", "quota set", "schema register", "topic create t")):
                broker.run(*words_of(line, broker, source))
        broker.run(*"acl add --user * --cluster --operation alter".split())
        broker.run(*VIEWER)
        broker.run(*CONFIG_VIEWER)
        broker.run(*"acl remove --user * --cluster --operation alter".split())
        lines = [line.replace("create u", "create w") for line, _, probe in STEPS if probe] + CLUSTER_CHANGES
        changes = [words_of(line, broker, source) + ["--yes"] * (line[0] == "!") for line in lines]
        check_denied(broker, [[*words, *STRICT] for words in changes])
        previews = [(" ".join(words[:2]), broker.run(*words, "--dry-run", code=None)) for words in changes]
        check_equal([name for name, done in previews if not names_a_permission(done.text)], [], "silent dry runs")
        failed = [name for name, done in previews if done.returncode != 0 and not WITHOUT_PREVIEW.fullmatch(name)]
        check_equal(failed, [], "failed dry runs")
        records = [
            line.split() for line in ("produce old", "consume old --from 0 --count 1", "consume old -g g --count 1")
        ]
        # One node has no replica to move, so that command sends nothing.
        check_denied(broker, [words for words in changes if words[1] != "reassign"] + records)
        console = console_api.Console(broker.admin_port)
        for route, given in (route for _, route, probe in STEPS if route and probe):
            arguments = json.loads(json.dumps(given).replace("{source}", source.address))
            arguments |= {"name": "w"} if route == "users/create" else {}
            for is_dry in (True, False):
                status, body = console.request(route, {**arguments, "dry_run": is_dry})[:2]
                check(status == 403 and names_a_permission(body["error"]), f"{route}, {is_dry}: {status} {body}")
        broker.run("plan", broker.folder / "more.toml")


@cases.case
def a_dry_run_does_not_take_a_hidden_resource_for_a_missing_one(source):
    with prepared(source) as broker:
        broker.run(*"acl add --user other --topic * --group * --transactional-id * --cluster --operation all".split())
        lines = [line for line, _, probe in STEPS if probe] + CLUSTER_CHANGES + ["topic delete old --if-exists"]
        check_denied(broker, [[*words_of(line, broker, source), *STRICT] for line in lines])


@cases.background
def a_viewer_cannot_restart_a_mirror(_):
    with linked.single_node("primary", **ACLS) as primary, linked.single_node("standby", **ACLS) as standby:
        primary.run("topic", "create", "moved", "again", "-p", 1)
        link = linked.Link(standby, "l").create(primary, "moved|again").catch_up()
        link("failover", "--topics", "moved", "--yes")
        linked.Link(primary, "back").create(standby, "moved")
        primary.run("topic", "delete", "again")
        primary.run("topic", "create", "again", "-p", 1)
        process.wait_until(lambda: "link repair" in link("status", code=None), 30, "the failure", 0.1)
        for broker, line in (standby, "link repair l"), (primary, "link failback back"):
            broker.run(*"acl add --user * --cluster --operation describe --operation describe-configs".split())
            check_denied(broker, [[*line.split(), *flags] for flags in (STRICT, ["--yes"])])


@cases.background
def a_denied_reader_learns_the_permission(_):
    with linked.single_node("closed", authorizer_enable="true") as broker:
        lines = (
            "topic describe t, group describe g, transaction describe x, acl list, user list, quota list, actor list"
        )
        check_denied(broker, [line.split() for line in lines.split(", ")])


@cases.background
def the_permissions_that_a_dry_run_names_are_enough(_):
    with with_actors() as broker:
        broker.run("actor", "pause", "calls")
        expect(lambda: "Empty" in broker.run("group", "describe", "calls").out, True, "the pause")
        broker.produce("jobs", ["to skip"])
        broker.create_topic("later-changelog")
        broker.run("group", "reset-offsets", "queue", "--queue", "-t", "jobs", "--to", 0)
        broker.run("group", "config", "queue", "-c", "errors.deadletterqueue.topic.name=dead")
        broker.run(*"acl add --user * --cluster --operation alter".split())
        broker.run(*VIEWER)
        broker.run(*CONFIG_VIEWER)
        broker.run(*"acl add --user * --topic * --operation read".split())
        file = broker.folder / "more.toml"
        file.write_text('topic = [{name = "new"}, {name = "dead", partitions = 9, retention_ms = -1}]')
        for line in [*ACTOR_CHANGES, f"apply {file} --yes"]:
            granted = set()
            while (dry := broker.run(*line.split(), *STRICT, code=None)).returncode != 0:
                needed = NEEDED.search(dry.err)
                check(needed and needed[0] not in granted, f"{line}: {dry.err}")
                granted.add(needed[0])
                operation, resource, name = needed.groups()
                name = name or re.findall("'(.*?)'", dry.err)[-1]
                broker.run(
                    "acl", "add", "--user=ANONYMOUS", "--operation", operation, f"--{resource.replace(' ', '-')}", name
                )
            check(granted, f"{line} needs no permission")
            broker.run(*line.split())
            broker.run("acl", "remove", "--user=ANONYMOUS", "--all")


@cases.background
def the_dry_run_of_a_reset_checks_each_topic_that_has_a_commit(_):
    with with_actors() as broker:
        broker.run("actor", "wait", "sums")
        broker.run(*"acl add --user * --cluster --operation alter --operation describe-configs".split())
        broker.run(*"acl add --user * --topic * --operation delete --operation create".split())
        broker.run(*"acl add --user * --topic * --operation describe-configs".split())
        broker.run(*"acl add --user * --topic in --group sums --operation read".split())
        denied = broker.refused("actor", "reset", "sums", *STRICT)
        check_contains(denied, "needs Read on the topic", "'sums-repartition'")
        broker.run(*"acl add --user * --topic sums-repartition --operation read".split())
        broker.run("actor", "reset", "sums", "--yes")


@cases.background
def every_way_to_add_partitions_warns_of_state(_):
    with with_actors() as broker:
        advice = "troupe actor rescale sums --partitions "
        broker.run("actor", "rescale", "sums", "--partitions", 2)
        check_contains(broker.run("topic", "alter", "in", "-p", 3, "--dry-run").err, advice + "3")
        tool = f"kafka-topics --bootstrap-server {broker.address} --alter --topic in --partitions 4"
        check_contains(troupe("kafka-tool", *tool.split()).err, advice + "4")
        expect(lambda: re.findall(advice + r"(\d)", broker.log_text()), ["4"], "the warnings of CreatePartitions")


if __name__ == "__main__":
    with linked.single_node("source") as one:
        one.run("topic", "create", "m1", "m2", "m3", "-p", 1)
        main(cases, one)
