"""troupe trace, and the same chain in the console's API"""

import re

import console_api
import process
from linked import single_node
from report import Cases, check, check_contains, check_equal, main

cases = Cases("trace")
TOPOLOGY = """
topic = [{name = "orders", partitions = 1}, {name = "priced", partitions = 1}, {name = "archive", partitions = 1}]

[[actor]]
name = "pricing"
type = "lua"
inputs = ["orders"]
outputs = ["priced"]
options.script = "function handle(record) troupe.send('priced', record.key, {total = record.value.qty * %d}) end"

[[actor]]
name = "archiver"
type = "copy"
inputs = ["priced"]
outputs = ["archive"]
%s
"""


def apply(broker, price, more=""):
    (broker.folder / "app.toml").write_text(TOPOLOGY % (price, more))
    broker.run("apply", broker.folder / "app.toml", "--yes")
    broker.run("actor", "wait", deadline_s=90)


def order(broker, key):
    broker.produce("orders", [key + ':{"qty":3}'], "-k", ":")
    broker.run("actor", "wait", deadline_s=90)


def started(**settings):
    return single_node("trace", group_initial_rebalance_delay_ms=0, allow_scripts="true", **settings)


@cases.case
def a_trace_shows_each_actor_and_its_version():
    port = process.free_port()
    with started(admin_listener=f"127.0.0.1:{port}") as broker:
        apply(broker, 1)
        order(broker, "o-1")
        shown = broker.run("trace", "priced", "--key", "o-1").out
        check_equal(
            re.sub(r"\S+Z", "TIME", shown).splitlines(),
            [
                '  orders-0 offset 0  TIME  key o-1  {"qty":3}',
                '>   priced-0 offset 0  TIME  by pricing version 1  key o-1  {"total":3}',
                '      archive-0 offset 0  TIME  by archiver version 1  key o-1  {"total":3}',
            ],
            "the chain",
        )
        steps = console_api.Console(port)("records/trace", topic="priced", partition=0, offset=0)["steps"]
        check_equal(
            [step["text"] for step in steps], [line[1:].strip() for line in shown.splitlines()], "the console's"
        )

        apply(broker, 10, "causes = false")
        broker.run("plan", broker.folder / "app.toml", "--check")
        order(broker, "o-2")
        start, priced, end = broker.run("trace", "orders", "--offset", 1, "--json").rows
        check_equal((start["role"], priced["role"], priced["depth"]), ("start", "effect", 1), "the roles")
        check_equal((priced["actor"], priced["version"], priced["value"]), ("pricing", 2, '{"total":30}'), "the effect")
        check_equal(
            priced["cause"],
            {"kind": "record", "topic": "orders", "partition": 0, "offset": 1, "timestamp": start["timestamp"]},
            "its cause",
        )
        check_contains(end["note"], "archiver", "causes = false")
        check_equal(broker.consume("archive", "--json").rows[1]["headers"], [], "the headers without causes")

        check_contains(broker.refused("trace", "orders", "--key", "o-2", "--at", "@-1d"), "no record with key 'o-2'")
        check_contains(broker.refused("trace", "nope", "--offset", 0), "nope")
        check_contains(broker.refused("trace", "orders", "-p", 5, "--offset", 0), "partition 5")
        for words in ([], ["--offset", 0, "--key", "k"], ["--offset", -1], ["--key", "k", "--at", "noon"]):
            broker.run("trace", "orders", *words, code=2)


@cases.case
def a_trace_stops_at_what_the_user_may_not_read():
    acls = {"authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true", "super_users": "User:root"}
    with started(**acls) as broker:
        apply(broker, 1)
        order(broker, "o-1")
        for topic in ("orders", "archive"):
            broker.run("acl", "add", "--user", "root", "--topic", topic, "--operation", "read")
        process.wait_until(lambda: broker.run("trace", "archive", "--offset", 0, code=None).err, 10, "the ACLs")
        shown = broker.run("trace", "priced", "--offset", 0).out
        check_contains(shown, "you may not read topic 'orders'", "you may not read topic 'archive'")
        check("qty" not in shown, shown)
        check_contains(broker.refused("trace", "orders", "--key", "o-1"), "you may not read topic 'orders'")


if __name__ == "__main__":
    main(cases)
