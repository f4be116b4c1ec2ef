"""A fixture since 0.5.0: a killed node with open durable calls, set-aside records, and idempotent producers in its
checkpoint. It is recorded with libfaketime fifty years ahead, because calls have deadlines and set-aside records expire."""

import contextlib
import http.server
import json
import pathlib
import shutil
import threading

import node
import process
import released
import stored_owners
import stored_state
from commands import run, troupe
from report import check_equal, expect

FIXTURE = "open-work"
CARDS = [f"card-{number}" for number in range(6)]
LOST = [f"lost-{number}" for number in range(10)]


@contextlib.contextmanager
def payment_service(responds, port=0):
    """Yields its URL, and the idempotency key that it has seen for each card."""
    keys, ends = {}, threading.Event()

    class Payments(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            key = self.headers["Idempotency-Key"]
            keys[self.rfile.read(int(self.headers["Content-Length"])).decode()] = key
            if responds:
                self.wfile.write(f"HTTP/1.0 200 OK\r\n\r\n{key}".encode())
            else:
                ends.wait(60)

    service = http.server.ThreadingHTTPServer(("127.0.0.1", port), Payments)
    threading.Thread(target=service.serve_forever, daemon=True).start()
    try:
        yield f"http://127.0.0.1:{service.server_port}", keys
    finally:
        ends.set()
        service.shutdown()
        service.server_close()


def fifty_years_ahead():
    library = next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
    return {"LD_PRELOAD": str(library), "FAKETIME": "+50y", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}


@contextlib.contextmanager
def ticket_node(folder, responds):
    """Yields the node, not started, and the keys of its payment service."""
    settings = {
        "admin_listener": "off",
        "extra_data_directories": folder / "data-2",
        "transaction_state_log_num_partitions": 3,
    }
    with payment_service(responds) as (url, keys):
        broker = node.Node(folder, settings=released.SETTINGS | settings, env={"PAYMENT_URL": url, "no_proxy": "*"})
        broker.binary = str(pathlib.Path(node.BINARY).with_name("tickets"))
        try:
            yield broker, keys
        finally:
            broker.kill()


def set_aside_values(broker):
    entries = troupe("log", "set-aside", broker.folder / "data-2", "--json").rows
    return [row["value"] for one in entries for row in troupe("log", "dump", one["path"], "--records", "--json").rows]


def lose_a_topic(broker):
    """The first directory goes back to before the topic, so the second sets its partition aside."""
    run("cp", "-a", "--sparse=always", broker.data, broker.folder / "older")
    broker.create_topic("lost", 2)
    for partition in (0, 1):
        broker.produce("lost", LOST, "-p", partition)
    broker.kill()
    shutil.rmtree(broker.data)
    (broker.folder / "older").rename(broker.data)
    broker.start()
    expect(lambda: set_aside_values(broker), LOST, "set-aside records")


def write_in_turn(broker, producers, sequences):
    """A batch that is already stored must get its first offset again."""
    with broker.connect() as c:
        c.await_leadership("idempotent", 0)
        for sequence in sequences:
            for index, producer in enumerate(producers):
                outcome = c.produce("idempotent", 0, stored_state.idempotent_batch(producer, sequence))
                check_equal(outcome, (0, sequence * len(producers) + index), "error and offset")


def populate(source):
    """Returns a folder, and what to pack of it."""
    folder = pathlib.Path(process.workdir(FIXTURE))
    with ticket_node(folder, responds=False) as (broker, keys):
        broker.env |= fifty_years_ahead()
        lose_a_topic(broker.start())
        with broker.connect_leader(broker.create_topic("idempotent")) as c:
            producers = [c.new_producer() for _ in range(40)]
        write_in_turn(broker, producers, range(4))
        process.wait_until(lambda: stored_state.in_segments(broker, b"number 3"), 60, "a checkpoint", step_s=0.5)
        (folder / "app.toml").write_text((source / "examples/tickets.toml").read_text().split("\n\n", 1)[1])
        broker.command("apply", folder / "app.toml")
        sales = [f"{card}=" + json.dumps({"seat": card, "card": card}) for card in CARDS]
        broker.produce("sales", sales, "-k", "=", "-H", "troupe.type=buy")
        expect(lambda: sorted(keys), CARDS, "open calls")
        write_in_turn(broker, producers, [4])
    (folder / "expected.json").write_text(json.dumps({"producers": producers, "keys": keys}))
    return folder, [folder / "expected.json", *released.data_directories(broker)]


def check_restored(release):
    folder = released.unpack(FIXTURE, release)
    expected = json.loads((folder / "expected.json").read_text())
    with ticket_node(folder, responds=True) as (broker, _):
        released.check_level(broker.start(), release)
        write_in_turn(broker, expected["producers"], range(6))
        paid = sorted(f"paid: {key}" for key in expected["keys"].values())
        expect(lambda: sorted(broker.values("outcomes", "--isolation", "read_committed")), paid, "results of the calls")
        stored_owners.finalize_and_check_adoption(broker)
        for last in (6, 7):  # in today's formats too
            broker.kill()
            write_in_turn(broker.start(), expected["producers"], range(last - 5, last + 1))
        check_equal(set_aside_values(broker), LOST, "set-aside records")
        check_equal(broker.stop(), 0, "exit code")
        released.verify_files(broker)
