"""A file that sets no option gives exact results, and no default stalls a running actor."""

import json
import pathlib

import acl_text
import console_api
import node
import process
from commands import Listener, troupe
from report import Cases, check, check_contains, check_equal, expect, main

cases = Cases("defaults")
TOPICS = 'topic = [{name = "in"}, {name = "out"}]\n'
COPY = '[[actor]]\nname = "copier"\ntype = "copy"\ninputs = ["in"]\noutputs = ["out"]\nprincipal = "User:app"\n'
SETTINGS = console_api.SMALL_INTERNAL_TOPICS | {"admin_listener": "off", "group_initial_rebalance_delay_ms": 0}
SECURED = {"authorizer_enable": "true", "super_users": "User:ANONYMOUS"}
# A release before 0.10.0 has stored this for a file without the option.
FORMER_DEFAULT = 'guarantee = "at-least-once"\n'
FORMER_ACLS = ("read on topic in", "read on group copier", "write on topic out")
TRANSACTIONS = "allow User:app write on transactional-id prefix copier-"


def single(**settings):
    return node.Node(process.workdir("defaults"), settings=SETTINGS | settings)


def written(broker, text):
    file = broker.folder / "app.toml"
    file.write_text(TOPICS + text)
    return file


def check_copies(broker, value):
    broker.produce("in", [value])
    expect(lambda: broker.values("out")[-1:], [value], "the last copy")


@cases.case
def a_crash_doubles_no_record_of_a_copy():
    count = 100_000
    totals = '[[actor]]\nname = "totals"\ntype = "aggregate"\ninputs = ["out"]\noptions = {by = []}\n'
    with single() as broker:

        def end():
            return broker.command("topic", "offsets", "out")[0]["end_offset"]

        broker.run("apply", written(broker, COPY + totals))
        broker.run("actor", "pause", "copier")
        broker.produce("in", ["{}"] * count)
        broker.run("actor", "resume", "copier")
        process.wait_until(end, 60, "the first outputs", step_s=0.001)
        broker.kill()
        broker.start().run("actor", "wait", deadline_s=120)
        check_equal(json.loads(broker.run("actor", "get", "totals", "all").out)["count"], count, "the total")
        check_contains(broker.run("transaction", "list").out, "copier-0")


@cases.case
def a_default_that_lacks_an_acl_is_refused():
    with single(**SECURED) as broker:
        for acl in FORMER_ACLS:
            acl_text.add_by_hand(broker, f"allow User:app {acl}")
        broker.run("apply", written(broker, COPY + FORMER_DEFAULT))
        file = written(broker, COPY)
        check_contains(broker.run("plan", file).out, "[REFUSED]", "at-least-once -> exactly-once (default)")
        check_equal(acl_text.lacking(broker.command("plan", file)), [TRANSACTIONS], "the missing ACLs")
        for flag in ("--dry-run", "--yes"):
            check_contains(broker.refused("apply", file, flag), "nothing was changed", "actor 'copier'")
        check_copies(broker, "after the refusal")
        for remedy in ("grant_acls = true\n", FORMER_DEFAULT, 'guarantee = "exactly-once"\n'):
            check_equal(acl_text.lacking(broker.command("plan", written(broker, COPY + remedy))), [], remedy)
        acl_text.add_by_hand(broker, TRANSACTIONS)
        broker.run("apply", written(broker, COPY))
        broker.run("plan", file, "--check")
        check_copies(broker, "with the ACL")


@cases.case
def a_super_user_is_not_refused():
    with single(authorizer_enable="true", super_users="User:ANONYMOUS;User:app") as broker:
        acl_text.add_by_hand(broker, "allow User:app read on topic unrelated")
        broker.run("apply", written(broker, COPY + FORMER_DEFAULT))
        check_contains(broker.run("apply", written(broker, COPY)).out, "exactly-once (default)")
        check_copies(broker, "as a super user")


@cases.case
def up_skips_what_would_stall_or_discard():
    folder, port = pathlib.Path(process.workdir("up")), process.free_ports(3)
    file, broker = folder / "cluster.toml", Listener(f"127.0.0.1:{port}")
    settings = SETTINGS | SECURED | {"listen": broker.address, "data_directory": str(folder / "data")}
    top = "".join(f"{key} = {json.dumps(value)}\n" for key, value in settings.items()).replace('"true"', "true")
    waiter = '[[actor]]\nname = "waiter"\ninputs = ["out"]\ngrant_acls = true\n'
    delay = waiter + 'type = "delay"\noutputs = ["in"]\noptions.after = "1h"\n'
    runs = (
        (COPY + FORMER_DEFAULT + delay, "actor waiter: created"),
        (COPY + waiter + 'type = "aggregate"\n', "actor waiter: not applied, because the change discards data"),
    )
    for number, (actors, last_line) in enumerate(runs):
        file.write_text(top + TOPICS + actors)
        log = folder / f"{number}.log"
        up = process.launch([node.BINARY, "up", file], log)
        try:
            process.wait_until(lambda log=log, line=last_line: line in log.read_text(), 60, f"{last_line!r} in {log}")
            for acl in FORMER_ACLS:
                acl_text.add_by_hand(broker, f"allow User:app {acl}")
            check_copies(broker, f"run {number}")
            expect(lambda: bool(broker.run("actor", "get", "waiter").out), True, "whether a record waits")
        finally:
            up.terminate()
            up.wait(60)
    check_contains(log.read_text(), "actor copier: not applied, because its new defaults need an ACL")
    check(TRANSACTIONS in troupe("config", "check", file).err, "config check does not name the ACL")


@cases.case
def turning_tiering_off_needs_confirmation():
    with single(object_store=f"file://{process.workdir('store')}") as broker:
        file = broker.folder / "tiered.toml"
        file.write_text('[[topic]]\nname = "orders"\nremote.storage.enable = true\n')
        broker.run("apply", file)
        file.write_text('[[topic]]\nname = "orders"\nremote.log.delete.on.disable = true\n')
        check_contains(broker.run("plan", file).out, "[DISCARDS DATA]", "only in the object store")
        check_contains(broker.refused("apply", file), "nothing was changed")
        broker.run("apply", file, "--yes")
        broker.run("plan", file, "--check")


if __name__ == "__main__":
    main(cases)
