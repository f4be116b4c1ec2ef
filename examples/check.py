#!/usr/bin/env python3
"""Runs an example and judges what it prints.

    PYTHONPATH=tests/support check.py EXAMPLE FOLDER_OF_PROGRAMS PROGRAM_TROUPE
"""

import contextlib
import http.server
import json
import os
import pathlib
import random
import re
import subprocess
import sys
import tempfile
import threading
import time

import node
import process
from application import Application

EXAMPLE, PROGRAMS, node.Node.binary = sys.argv[1], pathlib.Path(sys.argv[2]), sys.argv[3]


def run(name, *arguments):
    done = subprocess.run([PROGRAMS / name, *map(str, arguments)], check=False, capture_output=True, text=True, timeout=100)
    print(f"$ {name} {' '.join(map(str, arguments))}\n{done.stdout}{done.stderr}", end="")
    must(done.returncode == 0, f"{name} ended with {done.returncode}")
    must(done.stderr == "", f"{name} has nothing to complain about")
    return done.stdout


def must(what, why):
    if not what:
        sys.exit(f"FAILED: {why}")


def hello(folder):
    for program in ("hello_producer", "hello_consumer"):
        must(b"6google8protobuf" not in (PROGRAMS / program).read_bytes(), "a client without codecs for schemas links no Protobuf code")
    with node.Node(folder, settings={"group_initial_rebalance_delay_ms": 0}) as broker:
        names = [f"name-{i}" for i in range(100)]
        first = run("hello_producer", broker.address, *names)
        places = dict(re.findall(r"^(\S+): partition 0, offset (\d+)$", first, re.M))
        must(places == {name: str(i) for i, name in enumerate(names)}, "each name has its offset")
        lines = run("hello_consumer", broker.address).splitlines()
        must(lines == [f"{i}  {name}: Hello, {name}!" for i, name in enumerate(names)], "every greeting comes once, in order")
        run("hello_producer", broker.address, "one-more")
        must(run("hello_consumer", broker.address) == "100  one-more: Hello, one-more!\n", "the group resumes at its commit")
        must(broker.stop() == 0, "the node ends in order")


def client_actors(folder):
    for offset in range(2):
        must(run("client_actors", folder / "data") == f"{offset}: 3 apples\n", "each run reads back its own record")


def microservices(folder):
    with Application(folder, PROGRAMS / "microservices") as app:
        app.apply(topology())
        app.await_actor("prices", "the service")
        must(run("microservices", "ask", app.address, "apple", "gold") == "apple: 0.40\ngold: not for sale\n", "each has its reply")


def message_queue(folder):
    with node.Node(folder) as broker:
        def stored(topic):
            return broker.command("consume", topic, "--from-beginning", "--until-end")
        run("message_queue", broker.address, "submit", "twelve", *range(1, 400))
        workers = process.launch([PROGRAMS / "message_queue", broker.address, "work"], folder / "workers.log")
        process.wait_until(lambda: "factorizers-failed" in broker.run("topic", "list").out, 60, "a failed job", 0.2)
        process.wait_until(lambda: len(stored("results")) + len(stored("factorizers-failed")) >= 400, 60, "all jobs", 0.2)
        workers.terminate()
        must(workers.wait(60) == 0, "the workers stop at SIGTERM")
        results = sorted((int(one["key"]), one["value"]) for one in stored("results"))
        must([number for number, _ in results] == list(range(2, 400)), "each job is done once")
        must({(360, "2 * 2 * 2 * 3 * 3 * 5"), (361, "19 * 19"), (397, "397")} <= set(results), "the factors are right")
        must(sorted(one["value"] for one in stored("factorizers-failed")) == ["1", "twelve"], "impossible jobs are dead letters")


def event_sourcing(folder):
    with Application(folder, PROGRAMS / "event_sourcing") as app:
        app.apply(topology())
        must(app.ask_actor("stock", "apples", 10) == "10 in stock" and app.ask_actor("stock", "apples", -3) == "7 in stock", "commands count")
        app.member(1).kill()
        must(app.ask_actor("stock", "apples", -8) == "only 7 in stock", "a command is checked against the state")
        events = app.records("stock-events")
        must(events == [("apples", "#1 received 10"), ("apples", "#2 shipped 3")], "each accepted command has its event")


def shop(folder):
    with Application(folder, PROGRAMS / "shop") as app:
        text = topology().replace("timeout_s = 30", "timeout_s = 8")
        app.apply(text[:text.index("[[actor]]")])
        app.produce("customers", [("ada", "UK"), ("bob", "FR")])
        app.apply(text)
        must(app.ask_actor("carts", "bob", 300) == '{"cents":300,"items":1}', "a cart takes an item")
        must(app.command("actor", "get", "carts", "bob") == ['{"cents":300,"items":1}'], "its state can be read")
        app.ask_actor("carts", "ada", 450)
        must(app.ask_actor("carts", "ada", "pay") == "paid 450" and app.ask_actor("carts", "eve", "pay") == "unknown customer", "the table is joined")
        process.wait_until(lambda: app.records("abandoned-carts") == [("bob", '{"cents":300,"items":1}')], 60, "the timeout", 0.3)
        later = {"key": "FR", "value": "1", "timestamp": int(time.time() * 1000) + 120_000}  # closes the minute without a wait
        app.command("produce", "orders", "--input-format", "json", lines=[json.dumps(later)])
        process.wait_until(lambda: app.records("revenue-per-minute") == [("UK", "450")], 60, "the revenue", 0.3)
        must(app.command("actor", "get", "carts") == [], "no cart is left")


def topology():
    return pathlib.Path(__file__).with_name(f"{EXAMPLE}.toml").read_text(encoding="utf-8")


def count_orders(folder):
    with Application(folder, PROGRAMS / "count_orders") as app:
        app.apply(topology())
        app.produce("orders", [("alice", "apples"), ("bob", "pears"), ("alice", "plums")])
        app.await_actor("counter", "all orders")
        must(dict(app.records("order-counts")) == {"alice": "2", "bob": "1"}, "orders are counted by customer")


def transfers(folder):
    rng = random.Random(1)
    expected = {f"account-{i}": 1_000_000 for i in range(10)}
    with Application(folder, PROGRAMS / "transfers") as app:

        def ask(actor, key, kind, value, once):
            return app.command("actor", "ask", "--timeout", "50s", actor, key, json.dumps(value), "--type", kind, "--idempotency-key", once)[0]

        def start_twice(payments):
            """Each goes to any partition, as from clients with other partitioners."""
            lines = [
                json.dumps({"key": name, "value": json.dumps(order), "partition": rng.randrange(3),
                            "headers": [{"key": "troupe.type", "value": "start"}, {"key": "troupe.idempotency-key", "value": name}]})
                for name, order in payments * 2
            ]
            app.command("produce", "transfers", "--input-format", "json", "--keep-partitions", lines=lines)

        def balances():
            return {row["key"]: json.loads(row["value"])["balance"] for row in app.run("actor", "get", "accounts", "--json", "--timeout", "50s").rows}

        text = topology().replace("timeout_s = 30", "timeout_s = 300")
        app.apply(text)
        for account, amount in [*expected.items()] * 2:
            must(ask("accounts", account, "deposit", {"amount": amount}, "opening") == str(amount), "a repeated deposit counts once")
        must(ask("transfers", "a", "start", {"from": "nobody", "to": "account-0", "amount": 1}, "a") == "insufficient funds", "an overdraft is refused")
        must(ask("transfers", "b", "start", {"from": "account-0", "to": "nobody", "amount": 1}, "b") == "no such account", "a credit is refused")
        changes = [
            lambda: app.command("actor", "rescale", "accounts", "--partitions", 5),
            lambda: app.apply(text.replace("partitions = 3", "partitions = 5")),
            lambda: app.command("actor", "rename", "transfers", "payments"),
        ]
        for number, (victim, change) in enumerate(zip(app.members, changes, strict=True)):
            payments = []
            for i in range(500):
                source, target = rng.sample(sorted(expected), 2)
                amount = rng.randint(1, 100)
                expected[source] -= amount
                expected[target] += amount
                payments.append((f"t-{number}-{i}", {"from": source, "to": target, "amount": amount}))
            start_twice(payments)
            victim.kill()  # while their transactions are open
            victim.start()
            change()
            start_twice(payments)
        name, order = payments[0]
        must(ask("payments", name, "start", order, name) == "done", "a retry gets the first reply")
        app.await_actor("payments", "all transfers")
        process.wait_until(lambda: app.command("actor", "get", "payments") == [], 60, "the end of every transfer", 0.3)
        must(balances() == expected, "every balance is exact, so the sum holds")
        must(app.records("invalid-payments") == [], "no message has failed")


def typed_records(folder):
    app = Application(folder, PROGRAMS / "typed_records", nodes=1, peers=False)
    app.settings["schema_registry_listener"] = f'"127.0.0.1:{app.fresh_port()}"'
    app.write()
    with app:
        app.apply(topology())
        app.command("produce", "orders", "--schema", "orders-value", lines=['{"customer": "ada", "cents": 250}'])
        app.await_actor("billing", "the order")
        invoices = process.wait_until(lambda: app.command("consume", "invoices", "--from-beginning", "--until-end", "--decode"), 30, "the invoice")
        must(invoices == ['{"customer":"ada","cents":250}'], f"an order of the older version has one item: {invoices}")


def embedded_node(folder):
    for starts in (1, 2, 3):
        lines = run("embedded_node", folder / "data").splitlines()
        must([line.split(":")[0] for line in lines[:-1]] == [f"start {i + 1}" for i in range(starts)], "each start is there")
        must(lines[-1] == ("started 1 time" if starts == 1 else f"started {starts} times"), "they are counted")


def wait_until_open(program, file):
    deadline = time.monotonic() + 60
    while True:
        for descriptor in pathlib.Path(f"/proc/{program.pid}/fd").iterdir():
            with contextlib.suppress(OSError):  # closed since it was listed
                if descriptor.samefile(file):
                    return
        must(program.poll() is None and time.monotonic() < deadline, f"{file} is opened")
        time.sleep(0.01)


def log_aggregation(folder):
    rotations, lines = 5, 2_000
    files = [folder / "one.log", folder / "two.log"]
    for file in files:
        file.touch()
    follower = subprocess.Popen([PROGRAMS / "log_aggregation", folder / "data", str(2 * rotations * lines), *files],
                                stdout=subprocess.PIPE, text=True)
    for rotation in range(rotations):
        for file in files:
            with open(file, "a", encoding="utf-8") as out:
                for i in range(lines):
                    out.write(f"rotation {rotation}, line {i}, ")
                    if i % 500 == 0:
                        out.flush()  # a line that comes in two pieces
                        time.sleep(0.01)
                    out.write("which ends here\n")
        if rotation + 1 < rotations:
            # As logrotate does it; a follower that looks less often than files are rotated would miss one.
            for file in files:
                wait_until_open(follower, file)
                os.rename(file, f"{file}.{rotation}")
                file.touch()
    try:
        out, _ = follower.communicate(timeout=60)
    except subprocess.TimeoutExpired:
        follower.kill()
        sys.exit("FAILED: log_aggregation does not end")
    print(out, end="")
    must(follower.returncode == 0, "log_aggregation ends in order")
    must(out.splitlines() == [f"{file}: {rotations * lines} lines" for file in files], "each line is counted once")


def realtime_analytics(folder):
    for _ in range(2):  # the second run does not count what the first one left
        lines = run("realtime_analytics", folder / "data", 2).splitlines()
        must(lines[-1] == "counted 5000 views", "all views are counted")
        counts = {(second, page): int(n) for second, page, n in re.findall(r"second (\d+) +(/\w+) (\d+)", "\n".join(lines))}
        must(len(counts) == len(lines) - 1 and 2 <= len({second for second, _ in counts}) <= 20, "each window closes once")
        must(sum(counts.values()) == 5000, "each view is in one window")
        home, pay = (sum(n for (_, page), n in counts.items() if page == name) for name in ("/home", "/pay"))
        must(home > pay, "few pay")


def sensors(folder):
    with Application(folder, PROGRAMS / "sensors", 1, peers=False) as app:
        app.apply(topology())
        for name in "wall", "desk":
            app.await_actor(name, "the start")
            latest = lambda: {row["key"]: row["value"] for row in app.run("actor", "get", name, "--json").rows}
            process.wait_until(lambda: latest() == {"kitchen": "21", "cellar": "12"}, 30, "both readings", 0.2)
        process.wait_until(lambda: app.records("readings").count(("cellar", "12")) > 1, 30, "a second reading", 0.2)
        must(app.members[0].stop() == 0, "the node ends in order")


def tickets(folder):
    ids, rng = {}, random.Random(1)

    class Payments(http.server.BaseHTTPRequestHandler):
        """The first attempt for a card is slow, fails or hangs."""

        def do_POST(self):
            card = self.rfile.read(int(self.headers["Content-Length"])).decode()
            ids.setdefault(card, []).append(self.headers["Idempotency-Key"])
            pause_s, status = (0, 402) if card == "bad" else (0, 200) if len(ids[card]) > 1 else rng.choice([(0.5, 200), (0, 503), (6, 200)])
            time.sleep(pause_s)
            with contextlib.suppress(OSError):
                self.wfile.write(f"HTTP/1.0 {status} X\r\n\r\n{ids[card][0]}".encode())

    http.server.ThreadingHTTPServer.request_queue_size = 256
    service = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Payments)
    threading.Thread(target=service.serve_forever, daemon=True).start()
    os.environ.update(PAYMENT_URL=f"http://127.0.0.1:{service.server_port}", no_proxy="*")
    with Application(folder, PROGRAMS / "tickets") as app:
        app.apply(topology())
        reply = app.command("actor", "ask", "--timeout", "50s", "sales", "bad", '{"seat": "x", "card": "bad"}', "--type", "buy")[0]
        must(reply.startswith("not paid"), "a refusal is final")
        for number, victim in enumerate(app.members):
            lines = [f"{n}=" + json.dumps({"seat": str(n), "card": str(n)}) for n in range(number * 100, number * 100 + 100)]
            app.command("produce", "sales", "-k", "=", "-H", "troupe.type=buy", lines=lines)
            process.wait_until(lambda: len(ids) > number * 130, 60, "open calls", 0.01)
            victim.kill()
            victim.start()
        app.command("actor", "rescale", "sales", "--partitions", 5)
        process.wait_until(lambda: len(app.records("outcomes")) > 300, 90, "all sales", 0.5)
        must(all(len(set(seen)) == 1 for card, seen in ids.items() if card), "each call has one id")
        expected = [("bad", reply), *((str(n), f"paid: {ids[str(n)][0]}") for n in range(300))]
        must(sorted(app.records("outcomes")) == sorted(expected), "each result takes effect once")


def tickets_test(_):
    must(run("tickets_test") == "passed\n", "the saga passes its test")


def test_your_actor(_):
    must(run("test_your_actor") == "20 runs of 1000 orders: all totals are correct\n", "the totals are correct")


def main():
    with tempfile.TemporaryDirectory(prefix="troupe-example-") as folder:
        globals()[EXAMPLE](pathlib.Path(folder))
    print("ok")


main()
