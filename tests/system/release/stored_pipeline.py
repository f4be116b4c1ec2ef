"""A fixture since 0.6.0: a killed node with open windows, open `http` calls, followed files and unfinished jobs."""

import contextlib
import json
import pathlib

import node
import process
import released
import stored_owners
from report import check_equal, expect
from stored_work import CARDS, fifty_years_ahead, payment_service

FIXTURE = "open-pipeline"
SERVICE_PORT = 30999  # the actor's definition stores it
NOON_MS = 1769860800000
TOPOLOGY = f"""
topic = [
  {{name = "lines", partitions = 1}}, {{name = "requests", partitions = 2}}, {{name = "totals"}},
  {{name = "cards", partitions = 2}}, {{name = "receipts"}}, {{name = "jobs", partitions = 1}},
]
[[actor]]
name = "tail"
type = "file_source"
outputs = ["lines"]
guarantee = "exactly-once"
options = {{ path = "*.log" }}
[[actor]]
name = "sums"
type = "aggregate"
inputs = ["requests"]
outputs = ["totals"]
options = {{ by = "status", time = "at", window = "1h", idle = 0, sum = "bytes", max = "bytes", mean = "bytes" }}
[[actor]]
name = "payments"
type = "http"
inputs = ["cards"]
outputs = ["receipts"]
options = {{ url = "http://127.0.0.1:{SERVICE_PORT}/pay" }}
"""
WORKER = "consume jobs --queue --group workers --from-beginning".split()


@contextlib.contextmanager
def pipeline_node(folder, is_recording):
    with payment_service(not is_recording, SERVICE_PORT) as (url, keys):
        settings = {
            "admin_listener": "off",
            "transaction_state_log_num_partitions": 3,
            "allowed_urls": url,
            "file_directories": folder / "logs",
        }
        env = {"no_proxy": "*", "NO_FAKE_STAT": "1"} | (fifty_years_ahead() if is_recording else {})
        with node.Node(folder, settings=released.SETTINGS | settings, env=env) as broker:
            yield broker, keys


def committed(broker, topic):
    return sorted(broker.values(topic, "--isolation", "read_committed"))


def append_lines(broker, number):
    """Each line so far must be sent once."""
    for host in "ab":
        with open(broker.folder / f"logs/{host}.log", "a") as log:
            log.write(f"{host}{number}\n")
    expect(lambda: committed(broker, "lines"), [f"{host}{i}" for host in "ab" for i in range(number + 1)], "lines")


def write_requests(broker, minute, size):
    requests = [{"status": status, "at": NOON_MS + minute * 60_000, "bytes": size} for status in (200, 500)]
    broker.produce("requests", list(map(json.dumps, requests)), "-p", 0)


def populate():
    """Returns a folder, and what to pack of it."""
    folder = pathlib.Path(process.workdir(FIXTURE))
    (folder / "logs").mkdir()
    (folder / "app.toml").write_text(TOPOLOGY)
    with pipeline_node(folder, is_recording=True) as (broker, keys):
        broker.command("apply", folder / "app.toml")
        append_lines(broker, 0)
        write_requests(broker, -30, 1)
        write_requests(broker, 10, 100)
        expect(lambda: len(committed(broker, "totals")), 2, "the windows before the open ones")
        broker.produce("cards", [f"{card}={card}" for card in CARDS], "-k", "=")
        expect(lambda: sorted(keys), CARDS, "open calls")
        broker.produce("jobs", list("012345"))
        job = "job=$(cat); [ $((job % 2)) = 1 ] || sleep 5"
        worker = process.launch(
            [broker.binary, *WORKER, "--server", broker.address, "--parallel", "6", "--exec", "--", "sh", "-c", job],
            folder / "worker.txt",
        )
        expect(lambda: unfinished_jobs(broker), 3, "unfinished jobs")
    worker.kill()
    (folder / "expected.json").write_text(json.dumps(keys))
    return folder, [folder / "expected.json", folder / "app.toml", folder / "logs", broker.data]


def unfinished_jobs(broker):
    return sum(row["lag"] or 0 for row in broker.command("group", "list", "-l") if "workers" in row.values())


def check_restored(release):
    folder = released.unpack(FIXTURE, release)
    keys = json.loads((folder / "expected.json").read_text())
    with pipeline_node(folder, is_recording=False) as (broker, _):
        released.check_level(broker, release)
        expect(lambda: committed(broker, "receipts"), sorted(keys.values()), "responses to the first keys")
        released.check_only_defaults_change(broker, folder / "app.toml")
        append_lines(broker, 1)
        write_requests(broker, 20, 20)
        check_equal(broker.run(*WORKER, "-n", 1).out, "0\n", "the first unfinished job")
        broker.run("actor", "pause", "sums")
        stored_owners.finalize_and_check_adoption(broker)
        broker.run("actor", "resume", "sums")
        broker.kill()
        append_lines(broker.start(), 2)
        check_equal(sorted(broker.run(*WORKER, "-n", 2).out.split()), ["2", "4"], "the other unfinished jobs")
        expect(lambda: unfinished_jobs(broker), 0, "unfinished jobs")
        write_requests(broker, 30, 3)
        write_requests(broker, 90, 0)
        totals = {"count": 3, "sum": {"bytes": 123}, "max": {"bytes": 100}, "mean": {"bytes": 41}}
        window = {"start": NOON_MS, "end": NOON_MS + 3_600_000, **totals}
        expect(lambda: list(map(json.loads, committed(broker, "totals")[2:])), [window] * 2, "the open windows")
        check_equal(broker.stop(), 0, "exit code")
        released.verify_files(broker)
