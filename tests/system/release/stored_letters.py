"""A fixture since 0.9.0: a killed node with an actor that has granted ACLs and a secret, and dead letters that wait.

| Whose | What waits |
|---|---|
| The actor `guard` | A letter for a replay. Its token is that of the next secret |
| The group `workers` | Two letters for a replay, after one that was sent back and finished |
| The group `stalled` | A rejected job for its dead-letter topic, which does not exist |

The group `late` has lost jobs.
"""

import hmac
import json
import pathlib

import node
import process
import released
import stored_owners
from report import check_contains, check_equal, expect
from stored_pipeline import committed

FIXTURE = "open-letters"
SECRET, NEXT_SECRET = "correct-horse-battery", "staple-and-saddle"
TOPOLOGY = """
topic = [
  {name = "hooks", partitions = 1}, {name = "accepted"}, {name = "forged"}, {name = "failed-jobs", partitions = 1},
  {name = "workers", partitions = 1}, {name = "stalled", partitions = 1}, {name = "late", partitions = 1},
]
group = [{name = "workers", dead_letter_topic = "failed-jobs"}]
[[actor]]
name = "guard"
type = "lua"
inputs = ["hooks"]
outputs = ["accepted"]
dead_letter_topic = "forged"
guarantee = "exactly-once"
principal = "User:guard"
grant_acls = true
options.raw = true
options.secret_files.hook = "hook.txt"
options.script = '''
function handle(record, state)
  assert(troupe.is_secret("hook", record.value) or troupe.is_signed("hook", record.key, record.value), "forged")
  state.count = (state.count or 0) + 1
  troupe.send("accepted", record.key, "call " .. state.count)
end'''
"""


def secured_node(folder):
    settings = {
        "admin_listener": "off",
        "allow_scripts": "true",
        "file_directories": folder / "secrets",
        "super_users": released.SUPER_USERS,
    }
    return node.Node(folder, settings=released.SETTINGS | released.SECOND_SETTINGS | settings)


def call(broker, token):
    broker.produce("hooks", [token], "--key", "ada")


def await_calls(broker, count):
    expect(lambda: committed(broker, "accepted"), [f"call {n + 1}" for n in range(count)], "the accepted calls")


def take(broker, group, count, *flags):
    """Each group works on the topic of its name."""
    rows = broker.command("consume", group, "--queue", "--group", group, "--from-beginning", "--count", count, *flags)
    return [row["value"] for row in rows]


def job_counts(broker):
    groups = broker.command("group", "describe", "workers", "late", code=None)
    return {one["group"]: [one.get("failed", 0), one.get("lost", 0)] for one in groups}


def await_job_counts(broker):
    expect(lambda: job_counts(broker), {"workers": [3, 0], "late": [0, 2]}, "the failed and the lost jobs")


def populate_queues(broker):
    for topic in ("workers", "stalled", "late"):
        broker.produce(topic, list("0123"))
    check_equal(take(broker, "workers", 3, "--acknowledge", "reject"), list("012"), "the rejected jobs")
    expect(lambda: broker.values("failed-jobs"), list("012"), "the dead letters")
    broker.run("group", "replay", "workers", "--count", 1)
    check_equal(take(broker, "workers", 2), list("30"), "the last job, and the one that was sent back")
    broker.run("group", "config", "stalled", "--config", "errors.deadletterqueue.topic.name=missing")
    check_equal(take(broker, "stalled", 1, "--acknowledge", "reject"), ["0"], "the job without a dead-letter topic")
    process.wait_until(lambda: "dead-letter topic missing" in broker.log_text(), 30, "the refused letter")
    check_equal(take(broker, "late", 1), ["0"], "the job before the lost ones")
    broker.run("topic", "delete-records", "late", "--before", 3, "--yes")
    check_equal(take(broker, "late", 1), ["3"], "the job after the lost ones")
    await_job_counts(broker)


def populate():
    """Returns a folder, and what to pack of it."""
    folder = pathlib.Path(process.workdir(FIXTURE))
    (folder / "app.toml").write_text(TOPOLOGY)
    (folder / "secrets").mkdir()
    (folder / "secrets/hook.txt").write_text(SECRET)
    with secured_node(folder) as broker:
        broker.command("apply", folder / "app.toml")
        for token in (NEXT_SECRET, SECRET):
            call(broker, token)
        await_calls(broker, 1)
        expect(lambda: committed(broker, "forged"), [NEXT_SECRET], "the actor's dead letter")
        populate_queues(broker)
        (folder / "expected.json").write_text(json.dumps(broker.command("acl", "list")))
    return folder, [folder / "expected.json", folder / "app.toml", folder / "secrets", broker.data]


def check_actor(broker):
    acls = json.loads((broker.folder / "expected.json").read_text())
    check_equal(broker.command("acl", "list"), acls, "the granted ACLs")
    released.check_only_defaults_change(broker, broker.folder / "app.toml")
    call(broker, hmac.digest(SECRET.encode(), b"ada", "sha256").hex())
    await_calls(broker, 2)
    (broker.folder / "secrets/hook.txt").write_text(NEXT_SECRET)
    broker.run("actor", "replay", "guard", deadline_s=90)
    await_calls(broker, 3)


def check_queues(broker):
    await_job_counts(broker)
    broker.run("group", "replay", "workers", deadline_s=90)
    check_equal(take(broker, "workers", 2), list("12"), "the letters that waited for a replay")
    check_equal(committed(broker, "workers"), list("0011223"), "the jobs, with each letter sent back once")
    broker.create_topic("missing")
    check_equal(take(broker, "stalled", 3), list("123"), "the jobs after the rejected one")
    expect(lambda: broker.values("missing"), ["0"], "the letter that waited for its topic")


def check_adopted_grant(broker):
    """Applying the unchanged file records the grant, which then ends with its actor."""
    broker.run("acl", "add", "--user", "guard", "--operation", "read", "--topic", "late")
    broker.run("apply", broker.folder / "app.toml", "--prune")
    broker.run("actor", "delete", "guard", "--yes")
    check_equal(len(broker.command("acl", "list")), 1, "the ACLs besides the grant")


def check_restored(release):
    with secured_node(released.unpack(FIXTURE, release)) as broker:
        released.check_level(broker, release)
        check_actor(broker)
        check_contains(broker.refused("apply", broker.folder / "app.toml", "--prune"), "troupe cluster upgrade")
        stored_owners.finalize_and_check_adoption(broker)
        broker.kill()
        check_queues(broker.start())
        call(broker, NEXT_SECRET)
        await_calls(broker, 4)
        check_adopted_grant(broker)
        check_equal(broker.stop(), 0, "exit code")
        released.verify_files(broker)
