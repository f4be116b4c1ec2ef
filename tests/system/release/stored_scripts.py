"""A fixture since 0.7.0: a killed node with a journal volume, scripts' state and timers, delayed records, and jobs that
wait for a retry. The timers, the records and the jobs are due a minute after the recording."""

import json
import pathlib

import node
import process
import released
import stored_owners
import stored_state
from report import check, check_equal, expect
from stored_pipeline import committed

FIXTURE = "open-scripts"
TOPOLOGY = """
topic = [
  {name = "deposits", partitions = 2}, {name = "reminders"}, {name = "scheduled", partitions = 2}, {name = "mail"},
  {name = "jobs", partitions = 1}, {name = "last", partitions = 1},
]
group = [{name = "workers", backoff = "1m"}]
[[actor]]
name = "accounts"
type = "lua"
inputs = ["deposits"]
outputs = ["reminders"]
options.script = '''
function handle(record, state)
  state.balance = (state.balance or 0) + record.value
  troupe.schedule("reminder", "1m")
  return state
end
function expired(timer, state)
  troupe.send("reminders", timer.key, timer.key .. " has " .. state.balance)
end'''
[[actor]]
name = "scheduler"
type = "delay"
inputs = ["scheduled"]
outputs = ["mail"]
options.after = "1m"
"""
WORKER = "consume jobs --queue --group workers --from-beginning".split()
USERS = ["ada", "bob", "eve"]


def script_node(folder):
    settings = {
        "admin_listener": "off",
        "transaction_state_log_num_partitions": 3,
        "allow_scripts": "true",
        "journal_directory": folder / "journal-volume",
    }
    return node.Node(folder, settings=released.SETTINGS | settings)


def populate():
    """Returns a folder, and what to pack of it."""
    folder = pathlib.Path(process.workdir(FIXTURE))
    (folder / "app.toml").write_text(TOPOLOGY)
    (folder / "journal-volume").mkdir()
    with script_node(folder) as broker:
        broker.command("apply", folder / "app.toml")
        broker.produce("deposits", [f"{user}=50" for user in USERS * 2], "-k", "=")
        broker.produce("scheduled", [f"{user}=to {user}" for user in USERS], "-k", "=")
        broker.run("actor", "wait")
        broker.produce("jobs", list("01234"))
        broker.run(*WORKER, "-n", 5, "--retry-for", 0, "--exec", "--", "sh", "-c", "exit $(($(cat) % 2))", code=None)
        check_equal(committed(broker, "reminders") + committed(broker, "mail"), [], "what is due later")
        broker.produce("last", ["the last record"])
    check(not stored_state.in_segments(broker, b"the last record"), "the last record must be in the journal alone")
    return folder, [folder / "app.toml", folder / "journal-volume", broker.data]


def check_restored(release):
    with script_node(released.unpack(FIXTURE, release)) as broker:
        released.check_level(broker, release)
        check_equal(broker.values("last"), ["the last record"], "the record in the journal")
        released.check_only_defaults_change(broker, broker.folder / "app.toml")
        expect(lambda: committed(broker, "reminders"), [f"{user} has 100" for user in USERS], "the timers")
        expect(lambda: committed(broker, "mail"), [f"to {user}" for user in USERS], "the delayed records")
        stored_owners.finalize_and_check_adoption(broker)
        broker.kill()
        waited = broker.start().run(*WORKER, "-n", 2, deadline_s=180)  # their back-off starts again
        check_equal(sorted(waited.out.split()), ["1", "3"], "the jobs that waited")
        check_equal(json.loads(broker.run("actor", "ask", "accounts", "ada", "1").out), {"balance": 101}, "the state")
        check_equal(broker.stop(), 0, "exit code")
        released.verify_files(broker)
