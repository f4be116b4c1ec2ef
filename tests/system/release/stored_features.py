"""What the data fixtures hold since 0.2.0: transactions, a queue, users, ACLs, quotas and an actor's state.

The nodes must run the counter's example. Transactions time out and their ids expire as a fixture ages, so the checks
hold either way.
"""

import collections

import process
import released
import transaction_wire
from report import check, check_equal

TOPICS = ("ledger", "jobs", "orders", "order-counts", "stock-events", "counter-changelog", "counter-repartition")
GROUPS = ("workers", "counter", "streams")
PASSWORD = b"correct-horse"
ORDERS = ["alice", "bob", "alice", "carol", "alice"]


def values(one, topic, *flags):
    return [(row["key"], row["value"]) for row in one.consume(topic, "--json", *flags).rows]


def committed(one, topic):
    return values(one, topic, "--isolation", "read_committed")


def security(one):
    return {kind: one.command(kind, "list") for kind in ("user", "acl", "quota")}


def take_jobs(one, count, *flags):
    return [
        row["value"]
        for row in one.command("consume", "jobs", "--queue", "--group", "workers", "--count", count, *flags)
    ]


def count_orders(one, counter, earlier):
    """Sends ORDERS again, and checks that the actor continues from its state and counts each order once."""
    one.produce("orders", [f"{name}:1" for name in ORDERS], "-k", ":")
    expected = sorted(
        (name, counter.output.format(n + 1))
        for name, total in collections.Counter(ORDERS * (earlier + 1)).items()
        for n in range(total)
    )
    process.wait_until(
        lambda: len(committed(one, counter.topic)) >= len(expected), 90, "the actor's outputs", step_s=0.3
    )
    check_equal(sorted(committed(one, counter.topic)), expected, "the actor's outputs")


def populate(broker, counter):
    """Returns what check_restored() expects."""
    first = released.nodes_of(broker)[0]
    released.start_counter(first, counter)
    count_orders(first, counter, 0)
    first.command("user", "create", "alice", "--password-file", "-", input=PASSWORD)
    first.command("acl", "add", "--user", "alice", "--consumer", "--topic", "jobs", "--group", "*")
    first.command("acl", "add", "--user", "alice", "--deny", "--operation", "all", "--topic", "led", "--prefixed")
    first.command("quota", "set", "--user", "alice", "producer_byte_rate=10MiB")
    broker.create_topic("jobs")
    first.command("group", "config", "workers", "--config", "share.auto.offset.reset=earliest")
    first.command("produce", "jobs", input=b"0\n1\n2\n3\n4\n5\n")
    check_equal(take_jobs(first, 2) + take_jobs(first, 1, "--acknowledge", "reject"), ["0", "1", "2"], "finished jobs")
    check_equal(take_jobs(first, 1, "--acknowledge", "release"), ["3"], "a released job")
    writer = transaction_wire.Producer(broker, broker.create_topic("ledger"))
    for value, commits in ((b"committed", True), (b"aborted", False), (b"committed too", True), (b"open", None)):
        check_equal(
            (writer.add(), writer.produce(value), 0 if commits is None else writer.end(commits)),
            (0, 0, 0),
            "a transaction",
        )
    return {"security": security(first), "transactional producer": writer.identity}


def check_restored(broker, counter, expected):
    first = released.nodes_of(broker)[0]
    check_equal(security(first), expected["security"], "users, ACLs and quotas")
    check_equal(take_jobs(first, 3), ["3", "4", "5"], "unfinished jobs")
    count_orders(first, counter, expected.get("rounds of orders", 1))
    writer = transaction_wire.Producer(broker, "ledger")
    check(
        list(writer.identity) > expected["transactional producer"],
        f"the release's producer is not fenced by {writer.identity}",
    )
    check_equal((writer.add(), writer.produce(b"new"), writer.end(True)), (0, 0, 0), "a new transaction")
    process.wait_until(lambda: len(committed(first, "ledger")) >= 3, 30, "the new transaction's marker", step_s=0.1)
    check_equal(
        [value for _, value in committed(first, "ledger")], ["committed", "committed too", "new"], "committed records"
    )
    check_equal(len(values(first, "ledger", "--isolation", "read_uncommitted")), 5, "all records")


def check_continues(one, counter, expected):
    """After check_restored(): the actor has kept its state again, and no finished job comes back."""
    count_orders(one, counter, expected.get("rounds of orders", 1) + 1)
    one.produce("jobs", ["last"])
    check_equal(take_jobs(one, 1), ["last"], "the next job")


def check_login(one):
    """Starts a stopped single node with a SASL listener: the stored password logs in, and the stored ACLs apply."""
    address = f"127.0.0.1:{process.free_port()}"
    properties = one.folder / "alice.properties"
    properties.write_text(
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\n"
        f"sasl.username=alice\nsasl.password={PASSWORD.decode()}\n"
    )
    one.process = process.launch([*one.argv(), f"--listen=SASL_PLAINTEXT://{address}"], one.log)
    done = one.tool(
        "topic", "list", "--server", address, "--command-config", properties, "--wait", "20s", deadline_s=60
    )
    check_equal((done.returncode, done.stdout.split()), (0, [b"jobs"]), f"topics that alice sees ({done.stderr})")
    check_equal(one.stop(), 0, "exit code")
