"""The example's accounts, over HTTP, with ACLs, and through a rescale that is killed or finds a full disk."""

import json
import pathlib
import sys
import time

import node
import process
import report
import small_disks
from application import Application
from console_api import Console
from report import check, check_equal
from secure_cluster import SecureCluster

PROGRAM = pathlib.Path(node.BINARY).parent / "examples/transfers"
TOPOLOGY = """[[topic]]
name = "in"
partitions = 2
[[topic]]
name = "dead"
[[actor]]
name = "a"
type = "account"
inputs = ["in"]
dead_letter_topic = "dead"
"""
cases = report.Cases("entities")


def deposits(keys, partitions):
    """Lines for `produce`: 1 for each key through each partition."""
    header = [{"key": "troupe.type", "value": "deposit"}]
    return [
        json.dumps({"key": key, "value": '{"amount": 1}', "partition": partition, "headers": header})
        for key in keys
        for partition in range(partitions)
    ]


def await_balances(app, actor, keys, balance):
    def is_reached():
        rows = app.run("actor", "get", actor, "--json", "--limit", 2 * len(keys), code=None).rows
        return sorted((row["key"], json.loads(row["value"])["balance"]) for row in rows) == [
            (key, balance) for key in sorted(keys)
        ]

    process.wait_until(is_reached, 120, f"a balance of {balance} for each key", 0.5)


@cases.case
def http_retries_safely_and_pages():
    app = Application(process.workdir("http"), PROGRAM, 1, peers=False)
    port = app.fresh_port()
    app.members[0].admin = f"127.0.0.1:{port}"
    app.write()
    with app:
        app.apply(TOPOLOGY)
        app.await_actor("a", "the instances")
        console = Console(port, headers={"Idempotency-Key": "once", "traceparent": "00-a-b-01"})
        for key in ("ada", "ada", "bob"):
            reply = console("actors/ask", name="a", key=key, type="deposit", value='{"amount": 5}')["reply"]
            check_equal(reply["text"], "5", "the balance")
        console.refuses(400, "used with another value", "actors/ask", name="a", key="ada", type="deposit", value="{}")
        check("00-a-b-01" in app.consume("dead", "--json").out, "the dead letter has lost its trace")
        check_equal(console("entries", name="a", limit=1)["next_key"]["text"], "bob", "the next key")
        check_equal(console("entries", name="a", only_stores="true")["stores"], ["state"], "the stores")
        console.refuses(404, "has no store 'stat'", "entries", name="a", store="stat")
        console("actors/tell", name="a", key="cy", type="deposit", value="no JSON")
        process.wait_until(lambda: len(app.records("dead", "%k")) == 2, 60, "the tell's dead letter", 0.2)
        sent = ["actor a: sent 1 dead letter from in back to the actor"]
        check_equal(app.command("actor", "replay", "a"), sent, "the replay")


@cases.case
def a_killed_rescale_and_a_rename_lose_nothing():
    keys = [f"key-{i}" for i in range(3_000)]
    with Application(process.workdir("killed"), PROGRAM) as app:
        app.apply(TOPOLOGY + 'store = "disk"\nstandbys = 1\n')
        app.command("produce", "in", "--input-format", "json", "--keep-partitions", lines=deposits(keys, 2))
        await_balances(app, "a", keys, 2)
        check("troupe actor rescale a" in app.run("topic", "alter", "in", "--partitions", 3, "--yes").err, "no warning")
        process.wait_until(lambda: "troupe actor rescale a" in app.run("status", code=None).text, 30, "the status", 0.3)
        for step in range(8):
            command = process.launch(
                [PROGRAM, "actor", "rescale", "a", "-p", 5, "--server", app.address], app.folder / "rescale.log"
            )
            time.sleep(0.1 + step / 4)
            command.kill()
            command.wait()
            app.run("actor", "resume", "a")
        app.run("actor", "rescale", "a", "--partitions", 5)
        app.command("produce", "in", "--input-format", "json", "--keep-partitions", lines=deposits(keys, 5))
        renamed = TOPOLOGY.replace('name = "a"', 'name = "b"\nrenamed_from = "a"').replace("= 2", "= 6")
        app.apply(renamed + 'store = "disk"\nstandbys = 1\n')
        await_balances(app, "b", keys, 7)
        check_equal(len(app.await_actor("b", "all instances")["instances"]), 6, "the instances")
        check("former order" in app.run("actor", "reset", "b", "--dry-run").err, "a reset does not warn")


@cases.case
def apply_adds_no_partitions_while_a_key_has_two_states():
    with Application(process.workdir("split"), PROGRAM, 1, peers=False) as app:
        text = '[[topic]]\nname = "a-changelog"\ncleanup_policy = "compact"\n' + TOPOLOGY
        app.command(
            "topic", "create", "a-changelog", "-p", 2, "-o", "cleanup.policy=compact"
        )  # as an earlier release has
        app.apply(text)
        app.command("produce", "in", "--input-format", "json", "--keep-partitions", lines=deposits(["ada"], 2))
        app.await_actor("a", "both deposits")
        file = app.folder / "more.toml"
        file.write_text(text.replace("partitions = 2", "partitions = 3"))
        refusal = app.run("apply", file, code=2).err
        check("'ada' in state" in refusal and "troupe actor rescale a --partitions 3" in refusal, refusal)
        app.run("actor", "rescale", "a", "--partitions", 3, "--keep", "ada=0")
        await_balances(app, "a", ["ada"], 1)


@cases.case
def a_rescale_on_a_full_disk_loses_nothing():
    keys = [f"key-{i}" for i in range(100)]
    folder = process.workdir("full")
    with small_disks.small_disk(pathlib.Path(folder) / "disk") as disk:
        app = Application(folder, PROGRAM, 1, peers=False)
        app.members[0].data = disk / "data"
        app.settings.update({"journal_file_bytes": '"32MiB"', "journal_files": 2})
        app.write()
        with app:
            app.apply(TOPOLOGY)
            app.command("produce", "in", "--input-format", "json", "--keep-partitions", lines=deposits(keys, 2))
            await_balances(app, "a", keys, 2)
            process.run(["dd", "if=/dev/zero", f"of={disk / 'filler'}", "bs=4096"])
            app.run("produce", "dead", "--delivery-timeout", "5s", lines=["x" * 100_000] * 800, code=1)  # the journal
            refusal = app.run("actor", "rescale", "a", "--partitions", 4, "--timeout", "5s", code=1).err
            check("cannot rescale actor 'a'" in refusal, refusal)
            (disk / "filler").unlink()
            process.wait_until(
                lambda: app.run("actor", "rescale", "a", "-p", 4, code=None).returncode == 0, 90, "the rescale", 1
            )
            app.run("actor", "resume", "a")
            await_balances(app, "a", keys, 2)


@cases.case
def an_entity_waits_for_the_acls_for_forwarding():
    with SecureCluster(PROGRAM) as site:
        file = site.folder / "actor.toml"
        file.write_text(TOPOLOGY)
        for resource in (
            ("--topic", "in", "--topic", "dead", "--topic", "a-changelog"),
            ("--group", "a"),
            ("--transactional-id", "*"),
        ):
            site.admin("acl", "add", "--user", "native", "--operation", "all", *resource)
        site.admin("apply", file)
        ask = ("actor", "ask", "a", "ada", '{"amount": 1}', "--type", "deposit", "--json")
        remedy = "needs Create, Read, Write and Delete on that topic"
        process.wait_until(
            lambda: remedy in site.admin("actor", "describe", "a", "--json", code=None).out, 60, "the missing ACL", 0.2
        )
        site.admin("acl", "add", "--user", "native", "--operation", "all", "--topic", "a-repartition")
        check_equal(site.admin(*ask).json["reply"], "1", "the balance")
        site.admin("actor", "rescale", "a", "--partitions", 3)
        check_equal(site.admin(*ask).json["reply"], "2", "the balance after a rescale")


if __name__ == "__main__":
    small_disks.enter_mount_namespace()
    sys.exit(cases.run())
