"""Each built-in type works with the ACLs of its grant. Without any one of them, `plan` and `config check` name it, and
the actor either works or `troupe status` reports it. All these actors run on one node at the same time."""

import dataclasses
import json
import pathlib
import re

import console_api
import mock_service
import node
import process
from commands import troupe
from report import Cases, check, check_equal, expect, main

cases = Cases("actor-acls")
KEYS = ("ada", "bob", "eve", "joe")
SCRIPT = "function handle(record, state) state.n = 1 troupe.send('@-out', record.key, 'done') end"
FLOW = 'inputs = ["@-in"]\noutputs = ["@-out"]\n'
# The actor @ of each setup, and the actors before it. It works once @-out has as many records as there are keys.
SETUPS = {
    "copy": f'type = "copy"\n{FLOW}dead_letter_topic = "@-dead"',
    "repeating": f'type = "copy"\n{FLOW}guarantee = "at-least-once"',
    "queue": f'type = "copy"\n{FLOW}mode = "queue"',
    "delay": f'type = "delay"\n{FLOW}options.after = "1ms"',
    "http": f'type = "http"\n{FLOW}options.url = "URL"',
    "script": f'type = "lua"\n{FLOW}tables = ["@-table"]\noptions.script = "{SCRIPT}"',
    "source": 'type = "file_source"\noutputs = ["@-out"]\noptions.path = "lines.log"',
    "sink": 'type = "file_sink"\ninputs = ["@-in"]\noptions.path = "@.out"',
    "windows": """type = "aggregate"
        inputs = ["@-middle"]
        outputs = ["@-out"]
        options = {by = "user", window = "1s", grace = "0s", idle = "1s"}
        [[actor]]
        name = "before-@"
        type = "delay"
        principal = "User:root"
        inputs = ["@-in", "@-lines"]
        outputs = ["@-middle"]
        options.after = "1ms"
        [[actor]]
        name = "reader-@"
        type = "file_source"
        principal = "User:root"
        outputs = ["@-lines"]
        options.path = "empty.log"
        """,
}
SETUPS_WITH_LETTERS = ("copy", "windows")
# Why an actor may work without an ACL, and yet needs it.
LATER_USES = (
    r"write on topic .*-dead",  # no record fails here
    r"(read|delete) on topic .*-replay",  # likewise
    r"(create|write) on topic .*-failed",  # no record is late or skipped here
    r"write on topic sink-.*-changelog",  # it stores only replies and idempotency keys
    r"describe on topic reader-.*-changelog",  # after a minute, it goes on as if the source's node were down
    r"alter on topic",  # no input grows here
    r"describe-configs on topic",  # it only checks the cleanup policy
    r"delete on topic .*-repartition",  # the topic grows
    r"script-\d+ write on topic .*-repartition",  # each record reaches the instance of its key at once
)


@dataclasses.dataclass
class Trial:
    name: str
    setup: str
    acls: list
    missing: str | None

    def topology(self, url):
        return entries(self.name, self.setup, url) + "".join(map(acl_entry, self.acls))


def entries(name, setup, url, extra=""):
    actors = f'[[actor]]\nname = "@"\nprincipal = "User:@"\n{extra}\n{SETUPS[setup]}\n'.replace("URL", url)
    topics = sorted(set(re.findall(r'"(@-\w+)"', actors)))
    return ("".join(f'[[topic]]\nname = "{one}"\npartitions = 2\n' for one in topics) + actors).replace("@", name)


def acl_entry(text):
    principal, operation, resource, is_prefixed, name = re.fullmatch(
        r"allow (\S+) (\S+) on (\S+) (prefix )?(\S+)", text
    ).groups()
    prefixed = "true" if is_prefixed else "false"
    return (
        f'[[acl]]\nprincipal = "{principal}"\noperations = "{operation}"\n'
        f'{resource.replace("-", "_")} = "{name}"\nprefixed = {prefixed}\n'
    )


def trials_of(broker, setup, url):
    file = broker.folder / "granted.toml"
    file.write_text(entries("NAME", setup, url, "grant_acls = true"))
    granted = [step["name"] for step in broker.command("plan", file) if step["kind"] == "acl"]
    for number, missing in enumerate([None, *granted]):
        name = f"{setup}-{number}"
        acls = [one.replace("NAME", name) for one in granted if one != missing]
        yield Trial(name, setup, acls, missing and missing.replace("NAME", name))


def noted(text):
    return sorted(re.findall(r"note: actor '(\S+)' lacks the ACL `(.*)`", text))


def works(broker, trial):
    if trial.setup == "sink":
        file = broker.folder / f"files/{trial.name}.out"
        return file.exists() and len(file.read_text().splitlines()) >= len(KEYS)
    return len(broker.values(f"{trial.name}-out", "--isolation", "read_committed")) >= len(KEYS)


def reported(broker):
    return set(re.findall(r"actor ([\w-]+)", broker.run("status", code=None, deadline_s=120).text))


@cases.case
def each_missing_acl_is_noted(broker, trials):
    def is_only_for_an_operator(trial):
        """A repair, or a skip."""
        return trial.missing.endswith(("-replay", "-failed")) and trial.setup not in SETUPS_WITH_LETTERS

    wanted = sorted((one.name, one.missing) for one in trials if one.missing and not is_only_for_an_operator(one))
    check_equal(noted(broker.run("plan", broker.folder / "all.toml").err), wanted, "the notes of plan")
    checked = troupe("config", "check", broker.folder / "all.toml")
    check_equal(noted(checked.err), wanted, "the notes of config check")
    return f"{len(wanted)} ACLs"


@cases.case
def each_actor_works_or_is_reported(broker, trials):
    broker.run("apply", broker.folder / "all.toml", deadline_s=300)
    for trial in trials:
        if trial.setup != "source":
            broker.produce(
                f"{trial.name}-in",
                [f'one:{{"user": "{key}"}}' for key in KEYS] + [f'{key}:{{"user": "one"}}' for key in KEYS],
                "-k",
                ":",
            )
    working, named = set(), set()

    def undecided():
        named.clear()
        named.update(reported(broker))
        working.update(one.name for one in trials if one.name not in working | named and works(broker, one))
        return [(one.name, one.missing) for one in trials if one.name not in working | named]

    expect(undecided, [], "actors that neither work nor are reported", deadline_s=150)
    check_equal([one.name for one in trials if not one.missing and one.name in named], [], "reported with all ACLs")
    unnoticed = [one.missing for one in trials if one.missing and one.name not in named]
    check_equal([one for one in unnoticed if not re.search("|".join(LATER_USES), one)], [], "needless ACLs")
    return f"{len(working)} work, {len(named)} are reported"


@cases.case
def the_wait_and_the_console_name_a_lasting_obstacle(broker, trials):
    for lacks, words in (("create on topic delay-.*-changelog", "cannot create"), ("read on group copy", "group")):
        (name,) = [trial.name for trial in trials if re.search(lacks, trial.missing or "")]
        waited = broker.refused("actor", "wait", name, "--give-up", "8s")
        check(words in waited and "AUTHORIZATION_FAILED" in waited, f"actor wait {name}: {waited}")
        console_api.Console(broker.admin_port).until(
            lambda body, words=words: words in str(body["problems"]), "actor", name=name
        )


if __name__ == "__main__":
    folder = pathlib.Path(process.workdir("actor-acls"))
    (folder / "files").mkdir()
    (folder / "files/lines.log").write_text("".join(f"{key}\n" for key in KEYS))
    (folder / "files/empty.log").write_text("")
    with mock_service.Service(lambda request: (200, {}, "done")) as service:
        options = {
            "authorizer_enable": "true",
            "super_users": "User:ANONYMOUS;User:root",
            "allow_scripts": "true",
            "allowed_urls": service.url,
            "file_directories": str(folder / "files"),
        }
        settings = {"admin_listener": f"127.0.0.1:{process.free_port()}", "group_initial_rebalance_delay_ms": 0}
        with node.Node(folder, settings=options | settings | console_api.SMALL_INTERNAL_TOPICS) as shared:
            everything = [trial for setup in SETUPS for trial in trials_of(shared, setup, service.url)]
            top = "".join(
                f"{key} = {value if value == 'true' else json.dumps(value)}\n" for key, value in options.items()
            )
            (folder / "all.toml").write_text(top + "".join(trial.topology(service.url) for trial in everything))
            main(cases, shared, everything)
