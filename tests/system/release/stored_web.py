"""A fixture since 0.8.0: a killed node with jobs that wait in the broker, a script that has a module and keeps its
state by a field, and the id of an event to resume a stream from."""

import json
import pathlib

import node
import process
import released
import stored_owners
from report import check_equal, expect
from stored_pipeline import committed
from web_client import Web

FIXTURE = "open-web"
MODULE = "return {euros = function(cents) return string.format('%.2f', cents / 100) end}\n"
TOPOLOGY = """
topic = [{name = "payments", partitions = 2}, {name = "receipts", partitions = 2}, {name = "jobs", partitions = 1}]
group = [{name = "workers", backoff = "30s", max_attempts = 3}]
[[actor]]
name = "accounts"
type = "lua"
inputs = ["payments"]
outputs = ["receipts"]
options.key = "user"
options.script = '''
local money = require "lib.money"
function handle(record, state)
  state.cents = (state.cents or 0) + record.value.cents
  troupe.send("receipts", record.key, record.key .. " has " .. money.euros(state.cents))
  return state
end'''
"""
WORKER = "consume jobs --queue --group workers --from-beginning".split()


def web_node(folder):
    """(a node that is not started, a client of its http_listener)"""
    web = Web(process.free_port())
    settings = {
        "admin_listener": "off",
        "http_listener": f"127.0.0.1:{web.port}",
        "transaction_state_log_num_partitions": 3,
        "allow_scripts": "true",
    }
    return node.Node(folder, settings=released.SETTINGS | settings), web


def pay(broker, cents):
    broker.produce("payments", [json.dumps({"user": user, "cents": cents}) for user in ("ada", "bob")])
    broker.run("actor", "wait", deadline_s=90)


def waiting_jobs(broker):
    return sum(group.get("waiting", 0) for group in broker.command("group", "describe", "workers", code=None))


def populate():
    """Returns a folder, and what to pack of it."""
    folder = pathlib.Path(process.workdir(FIXTURE))
    (folder / "app.toml").write_text(TOPOLOGY)
    (folder / "lib").mkdir()
    (folder / "lib/money.lua").write_text(MODULE)
    broker, web = web_node(folder)
    with broker:
        broker.command("apply", folder / "app.toml")
        pay(broker, 150)
        with web.await_ready().follow("/topics/receipts?from=beginning") as stream:
            check_equal(sorted(stream.values(2)), ["ada has 1.50", "bob has 1.50"], "the first events")
            (folder / "last-event-id").write_text(stream.last_id)
        pay(broker, 100)
        check_equal(web.ok("/actors/accounts/eve?timeout=60s", '{"cents": 700}').json, {"cents": 700}, "the reply")
        broker.produce("jobs", list("01234"))
        job = ("sh", "-c", "exit $(($(cat) % 2))")
        worker = process.launch(
            [broker.binary, *WORKER, "--server", broker.address, "--exec", "--", *job], folder / "worker.log"
        )
        expect(lambda: waiting_jobs(broker), 2, "the jobs that wait")
        worker.terminate()
        worker.wait(30)
        check_equal(waiting_jobs(broker), 2, "the jobs that wait without a worker")
    return folder, [folder / "app.toml", folder / "lib", folder / "last-event-id", broker.data]


def check_restored(release):
    broker, web = web_node(released.unpack(FIXTURE, release))
    with broker:
        released.check_level(broker, release)
        released.check_only_defaults_change(broker, broker.folder / "app.toml")
        expect(lambda: waiting_jobs(broker), 2, "the jobs that wait")
        with web.await_ready().follow("/topics/receipts", (broker.folder / "last-event-id").read_text()) as stream:
            check_equal(sorted(stream.values(3)), ["ada has 2.50", "bob has 2.50", "eve has 7.00"], "the missed events")
            pay(broker, 50)
            check_equal(sorted(stream.values(2)), ["ada has 3.00", "bob has 3.00"], "the next events")
        stored_owners.finalize_and_check_adoption(broker)
        broker.kill()
        pay(broker.start(), 1)
        check_equal(
            [one for one in committed(broker, "receipts") if "3.01" in one],
            ["ada has 3.01", "bob has 3.01"],
            "the state",
        )
        job = ("sh", "-c", 'echo "$(cat) $TROUPE_JOB_DELIVERY"')
        runs = broker.run(*WORKER, "-n", 2, "--exec", "--", *job, deadline_s=180).out.splitlines()
        check_equal(sorted(runs), ["1 2", "3 2"], "the jobs that waited, and the numbers of their runs")
        check_equal(broker.stop(), 0, "exit code")
        released.verify_files(broker)
