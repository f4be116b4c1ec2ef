"""Walks every command and console route that changes something. Its dry run changes nothing, fails where the real run
fails, and has the same JSON. A terminal is asked before data is discarded."""

import contextlib
import json
import re

import console_api
import linked
import node
import process
import transaction_wire
from commands import all_commands, on_terminal
from report import Cases, check, check_contains, check_equal, main

cases = Cases("changes")

# By their first or last word: the commands that read, send records, run nodes or write the user's own files.
UNCHANGING = set(
    "ask bench bundle calls cert check completion consume describe doctor draw dump get help history init list man moves "
    "node offsets ok-to-stop plan produce profile search show status tell trace traffic try up verify version wait".split()
)
# These need several nodes or a disaster, so the tests of their features run them. A "!" marks what discards data.
ELSEWHERE = (
    "!bootstrap, !recover, !restore, !log set-aside, !link repair, !link failback, !tier attach, !tier clean, !tier own, "
    "!tier repair, tier copy, !cluster elect-leaders, cluster reassign, cluster upgrade, actor replay, group replay, "
    "!cluster refill, !actor cancel, !actor delete, !actor adopt, user reset-password"
).split(", ")
ROUTES_ELSEWHERE = {"letters/replay", "letters/skip", "actors/skip"}  # see node/console_failures_test.py

ACL = {"principal": "User:u", "permission": "allow", "operation": "read", "resource": "topic", "pattern": "literal"}
# The command, the same change in the console, and a command whose output it changes. Without that, it is refused.
STEPS = [
    ("topic create t -p 1", ("topics/create", {"name": "t", "partitions": 1}), "topic list"),
    ("topic create in", ("topics/create", {"name": "in"}), None),
    ("topic alter t -p 2", ("topics/partitions", {"name": "t", "partitions": 2}), "topic offsets t"),
    (
        "!topic alter old -o retention.ms=1d",
        ("configs/alter", {"type": "topic", "name": "old", "configs": {"retention.ms": "1d"}}),
        "topic describe old",
    ),
    ("!cluster config alter -o log.retention.ms=2d", None, "cluster config describe"),
    ("cluster pin old", None, "cluster moves"),
    ("cluster unpin old", None, "cluster moves"),
    ("cluster pin missing", None, None),
    ("cluster drain 9", ("brokers/drain", {"id": 9}), None),
    ("cluster undrain 9", ("brokers/undrain", {"id": 9}), None),
    ("cluster add-controller 1", None, None),
    ("cluster remove-controller 1", None, None),
    ("cluster unregister 1", None, None),
    ("!group reset-offsets g --to end", ("groups/reset", {"name": "g", "to": "latest"}), "group offsets g"),
    ("group config g -o share.auto.offset.reset=earliest", None, "group config g"),
    ("!group delete-offsets g -t old", None, "group offsets g"),
    ("!group delete h", ("groups/delete", {"name": "h"}), "group offsets h"),
    ("!topic delete-records old --before 1", ("records/delete", {"name": "old", "offset": 1}), "topic offsets old"),
    ("topic delete-records old --before 9", ("records/delete", {"name": "old", "offset": 9}), None),
    ("topic delete-records table --before 0", ("records/delete", {"name": "table", "offset": 0}), None),
    ("topic delete-records m1 --before 0", ("records/delete", {"name": "m1", "offset": 0}), None),
    ("!topic delete old", ("topics/delete", {"name": "old"}), "topic list"),
    ("!transaction abort open-writer", ("transactions/abort", {"id": "open-writer"}), "transaction list"),
    ("transaction abort open-writer", ("transactions/abort", {"id": "open-writer"}), None),
    ("user create u --password-env HOME", ("users/create", {"name": "u", "password": "p"}), "user list"),
    ("user alter u --password-env HOME --iterations 8192", None, "user list"),
    ("user alter v --password-env HOME", ("users/alter", {"name": "v", "password": "p"}), None),
    ("user delete u", ("users/delete", {"name": "u"}), "user list"),
    (
        "acl add --user u -t x --operation read",
        ("acls/create", {"principals": "u", "topics": "x", "operations": "read"}),
        "acl list",
    ),
    ("acl remove --user u --all", ("acls/delete", {**ACL, "name": "x", "host": "*"}), "acl list"),
    (
        "quota set --user u request_percentage=5",
        ("quotas/set", {"user": "u", "quota": "request_percentage", "value": "5"}),
        "quota list",
    ),
    ("quota delete --user u", ("quotas/delete", {"user": "u", "quota": "request_percentage"}), "quota list"),
    (
        "schema register s {folder}/s.avsc",
        ("subjects/register", {"name": "s", "format": "AVRO", "schema": '"int"'}),
        "schema list",
    ),
    (
        "schema compatibility s --level full",
        ("subjects/compatibility", {"name": "s", "level": "FULL"}),
        "schema compatibility s",
    ),
    ("!schema delete s --permanent", ("subjects/delete", {"name": "s"}), "schema list"),
    ("apply {folder}/more.toml", None, "topic list"),
    ("actor restart missing", ("actors/restart", {"name": "missing"}), None),
    ("actor pause a", ("actors/pause", {"name": "a"}), "actor describe a | paused +true"),
    ("!actor reset a", None, "group offsets a"),
    ("actor resume a", ("actors/resume", {"name": "a"}), "actor describe a | paused +true"),
    ("actor skip a", None, None),
    ("actor close-windows missing", None, None),
    ("actor rescale missing", None, None),
    ("actor rename a b", None, "actor list | ^b "),
    (
        "link create new --source {source} --topics none",
        ("links/create", {"name": "new", "source": "{source}", "topics": "none"}),
        "link list | ^new",
    ),
    ("link alter l --keep-deleted", None, "link status l --json | keeps?_deleted.:true"),
    ("link pause l", ("links/pause", {"name": "l"}), "link list | paused"),
    ("link resume l", ("links/resume", {"name": "l"}), "link list | paused"),
    ("!link failover l --topics m1", ("links/failover", {"name": "l", "topics": "m1"}), "link status l | m1 +promoted"),
    ("link promote l --topics m2", ("links/promote", {"name": "l", "topics": "m2"}), "link status l | m2 +promoted"),
    ("!link delete l --delete-mirrors", None, "topic list"),
]
# These tell a dry run from the real one, or what only the real one knows.
OUTCOME = {"dry_run", "changed", "done", "deleted", "created", "validated_only", "id", "topic_id", "version"}


@contextlib.contextmanager
def prepared(source):
    listeners = {f"{name}_listener": f"127.0.0.1:{process.free_port()}" for name in ("admin", "schema_registry")}
    acls = {"authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true", "super_users": "User:root"}
    with linked.single_node("changes", **listeners, **acls) as broker:
        broker.run("topic", "create", "old", "in", "out", "open", "-p", 1)
        broker.create_topic("table", configs={"cleanup.policy": "compact"})
        broker.produce("old", list("abc"))
        broker.produce("in", ["a"])
        broker.run("group", "reset-offsets", "g", "h", "-t", "old", "--to", 0)
        transaction_wire.Producer(broker, "open").run(None)
        actor = {"name": "a", "type": "copy", "principal": "User:ANONYMOUS", "inputs": ["in"], "outputs": ["out"]}
        (broker.folder / "a.toml").write_text("[[actor]]\n" + "".join(f"{k} = {v!r}\n" for k, v in actor.items()))
        (broker.folder / "more.toml").write_text('[[topic]]\nname = "more"\n')
        (broker.folder / "s.avsc").write_text('"int"')
        broker.run("apply", broker.folder / "a.toml")
        linked.Link(broker, "l").create(source, "m.").catch_up()
        process.wait_until(lambda: look(broker, "group offsets a") == ["in,0,1"], 30, "the commit of the actor")
        yield broker


def words_of(line, broker, source):
    return line.lstrip("!").format(folder=broker.folder, source=source.address).split()


def look(broker, probe):
    """Its output, or after a bar only what matches."""
    line, _, pattern = probe.partition(" | ")
    return re.findall(pattern or ".+", broker.run(*line.split(), code=None).out, re.M)


def await_change(broker, probe, before):
    process.wait_until(lambda: look(broker, probe) != before, 30, f"a change in `{probe}`: {before}", 0.05)


def path_of(line):
    words = line.lstrip("!").split()
    return max((path for path in all_commands() if list(path) == words[: len(path)]), key=len)


@cases.case
def no_command_or_route_is_left_out(_):
    lines = [line for line, _, _ in STEPS] + ELSEWHERE
    leaves = {path for path, command in all_commands().items() if not command["commands"]}
    check_equal({path for path in leaves if not {path[0], path[-1]} & UNCHANGING} ^ set(map(path_of, lines)), set(), "")
    for line in lines:
        flags = {name for option in all_commands()[path_of(line)]["options"] for name in option["names"]}
        check({"--dry-run", "--json"} <= flags and ("--yes" in flags or line[0] != "!"), line)
    code = "".join(file.read_text() for file in (node.ROOT / "actors/admin/console").glob("*_api.cpp"))
    routes = {
        name
        for name, verb in re.findall(r'"(\w+/(\w+))",\s*(?:\.kind = )?route_kind::write', code)
        if verb not in UNCHANGING
    }
    check_equal(routes, {route[0] for _, route, _ in STEPS if route} | ROUTES_ELSEWHERE, "the routes")


@cases.case
def every_command_has_a_true_dry_run(source):
    with prepared(source) as broker:
        for line, _, probe in STEPS:
            words = words_of(line, broker, source)
            before = probe and look(broker, probe)
            dry = broker.run(*words, "--dry-run", "--json", code=0 if probe else 1).rows
            if line[0] == "!":
                code, screen = on_terminal(broker, "no", *words)
                check_equal(code, 1, screen)
                check_contains(screen, "Type yes", "This changes ")
            check_equal(probe and look(broker, probe), before, f"after the dry run of `{line}`")
            real = broker.run(*words, "--json", *["--yes"] * (line[0] == "!"), code=0 if probe else 1).rows
            if probe:
                check(dry and real and all(row["dry_run"] for row in dry) and not real[0].get("dry_run"), line)
                shared = (dry[0].keys() & real[0].keys()) - OUTCOME
                check(shared and all(dry[0][key] == real[0][key] for key in shared), f"{line}: {dry} and {real}")
                await_change(broker, probe, before)


@cases.case
def every_route_has_a_true_dry_run(source):
    with prepared(source) as broker:
        console = console_api.Console(broker.admin_port)
        for _, (route, given), probe in (step for step in STEPS if step[1]):
            arguments = json.loads(json.dumps(given).replace("{source}", source.address))
            before = probe and look(broker, probe)
            dry = console.request(route, {**arguments, "dry_run": True})
            check_equal(probe and look(broker, probe), before, f"after the dry run of {route}")
            real = console.request(route, arguments | dry[1].get("plan", {}))
            check(dry[0] == real[0] and (dry[0] == 200) == bool(probe), f"{route}: {dry} and {real}")
            check_equal([dry[1].get("dry_run"), real[1].get("dry_run")], [probe and True, None], route)
            check("dry_run" not in dry[1].get("error", ""), dry)
            if probe:
                await_change(broker, probe, before)


@cases.case
def a_registered_schema_passes_at_any_level(source):
    with prepared(source) as broker:
        (broker.folder / "other.avsc").write_text('"string"')
        for name in "s", "other":
            broker.run("schema", "register", "s", broker.folder / f"{name}.avsc", "--compatibility", "none")
        broker.run("schema", "compatibility", "s", "--level", "full")
        check_contains(broker.run("schema", "register", "s", broker.folder / "s.avsc", "--dry-run").out, "already")


@cases.case
def a_dry_run_fails_without_a_quorum(_):
    with console_api.three_nodes()[0] as nodes:
        for member in nodes.members[1:]:
            member.kill()
        words = "user create u --generate --dry-run --timeout 1s".split()
        process.wait_until(lambda: nodes.members[0].run(*words, code=None).returncode == 1, 30, "a refusal")


if __name__ == "__main__":
    with linked.single_node("source") as one:
        one.run("topic", "create", "m1", "m2", "m3", "-p", 1)
        main(cases, one)
