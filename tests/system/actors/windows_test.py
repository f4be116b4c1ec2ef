"""With default options, neither a late record nor a large state costs a count: with ACLs, RocksDB and a kill."""

import json
import time

import console_api
import node
import process
from report import Cases, check, check_contains, check_equal, expect, main

cases = Cases("windows")
HOUR_MS = 3_600_000
COUNTER = """topic = [{name = "sales", partitions = 2}, {name = "counts"}]
[[actor]]
name = "counter"
type = "aggregate"
inputs = ["sales"]
outputs = ["counts"]
options = {by = "user", time = "at", window = "1min", idle = "0s"}
"""


def started(**settings):
    own = {"admin_listener": "off", "group_initial_rebalance_delay_ms": 0}
    return node.Node(process.workdir("windows"), settings=console_api.SMALL_INTERNAL_TOPICS | own | settings)


def apply(broker, text):
    file = broker.folder / "app.toml"
    file.write_text(text)
    broker.run("apply", file, "--yes")


def sale(user, at_ms):
    return json.dumps({"user": user, "at": at_ms, "note": "no window needs this"})


def counted(broker):
    broker.run("actor", "close-windows", "counter", "--yes", deadline_s=120)
    return sum(json.loads(line)["count"] for line in broker.consume("counts").out.splitlines())


@cases.case
def a_granted_actor_keeps_and_replays_its_late_records():
    with started(authorizer_enable="true", super_users="User:ANONYMOUS") as broker:
        apply(broker, COUNTER + 'principal = "User:app"\ngrant_acls = true\n')
        now_ms = int(time.time() * 1000)
        broker.produce("sales", [sale("ada", now_ms - 600_000)])
        check_equal(counted(broker), 1, "the counted records")
        lines = [sale("ada", now_ms - HOUR_MS)]
        broker.produce("sales", lines)
        broker.run("actor", "wait")
        check_equal(broker.consume("counter-failed").out.splitlines(), lines, "the letters")
        check_contains(broker.run("status").text, "dead letters in topic 'counter-failed'", "replay counter --skip")
        broker.run("actor", "replay", "counter", deadline_s=60)
        broker.run("actor", "wait")
        broker.run("actor", "rename", "counter", "renamed", deadline_s=60)
        broker.produce("sales", lines)
        expect(lambda: broker.consume("renamed-failed").out.splitlines(), lines * 2, "the letters after the rename")
        check_contains(broker.run("actor", "replay", "renamed", "--skip").out, "skipped")
        check("dead letters" not in broker.run("status").text, "status warns of skipped letters")


@cases.case
def an_unsorted_backlog_moves_to_disk_through_a_kill():
    with started() as broker:
        apply(broker, COUNTER + 'store_max_bytes = "256KiB"\n')
        broker.run("actor", "pause", "counter")
        start_ms = int(time.time() * 1000) - 3 * HOUR_MS
        log = [sale(f"u{user}", start_ms + 60_000 * minute) for minute in range(100) for user in range(50)]
        broker.produce("sales", log * 2)
        broker.run("actor", "resume", "counter")
        process.wait_until(lambda: list(broker.data.glob("actors/counter.*")), 60, "the state on disk")
        broker.kill()
        broker.start()
        check_equal(counted(broker), 2 * len(log), "the counted records")


if __name__ == "__main__":
    main(cases)
