"""The limits of http_listener. Beyond each, a client is refused at once, and other clients and probes are served."""

import contextlib
import gzip
import select

import process
import secure_node
from report import Cases, check, check_equal, expect, main
from web_client import LINES, Web, WebNode, allow_many_sockets, response_on

cases = Cases("http-limits")
MIB = 1 << 20


def check_probes(node):
    for port, path in ((node.admin_port, "/health/live"), (node.web.port, "/health/ready")):
        Web(port).ok(path)


def await_refusals(connections):
    """The statuses of the first half of them to be answered."""
    poll = select.poll()
    for one in connections:
        poll.register(one, select.POLLIN)
    process.wait_until(lambda: len(poll.poll(0)) >= len(connections) / 2, 20, "refusals")
    ready = {descriptor for descriptor, _ in poll.poll(0)}
    return {response_on(one).status for one in connections if one.fileno() in ready}


@cases.case
def bodies_lines_and_headers():
    with WebNode(memory_bytes="256MiB") as node:
        web = node.web
        node.create_topic("large", configs={"max.message.bytes": str(5 * MIB)})
        web.ok("/topics/large", b"x" * 4 * MIB)
        with web.follow("/topics/large?from=beginning") as stream:
            check_equal(len(stream.values(1)[0]), 4 * MIB, "the largest record")
        with web.start_request("/topics/large", b"", announced=4 * MIB + 1) as announced:
            check_equal(response_on(announced).status, 413, "before the body is sent")
        web.refuses(413, "memory_bytes", "/topics/large", iter([b"x" * MIB] * 5))
        for target in ("/topics/failed", "/actors/accounts/ada"):
            web.refuses(413, "raise the topic's max.message.bytes", target, b"1" * (MIB + 100))
        check_equal(len(web.ok("/topics/large", "1\n" * 50_000, LINES).json["offsets"]), 50_000, "offsets")
        web.refuses(413, "50000 lines", "/topics/large", "1\n" * 50_001, LINES)
        web.refuses(413, "50000 elements", "/topics/large?split=array", str([1] * 50_001))
        web.refuses(413, "their headers", "/topics/large?headers=X", "1\n" * 50_000, {**LINES, "X": "x" * 30_000})
        for parameter in ("key", "type"):
            web.refuses(413, "their keys", f"/topics/large?{parameter}={'k' * 6_000}", "1\n" * 50_000, LINES)
        with web.start_request(
            "/topics/large?headers=X&split=array", b"[1" + b",1" * 500 + b"]", lines="X:\r\n" * 6_000
        ) as many:
            check_equal(response_on(many).status, 413, "a header that is empty and repeated")
        compressed = {"Content-Encoding": "gzip"}
        web.ok("/topics/large", gzip.compress(b"x" * 4 * MIB), compressed)
        web.refuses(413, "decompressed", "/topics/large", gzip.compress(b"x" * (4 * MIB + 1)), compressed)
        web.refuses(413, "decompressed", "/topics/large", gzip.compress(b"x" * 200 * MIB, 1), compressed)
        web.ok("/topics/large", "1", {"Cookie": "x" * 30_000})
        web.refuses(431, "header", "/topics/large", "1", {"Cookie": "x" * 33_000})
        node.create_topic("wide", 1_001)
        web.refuses(400, "at most 1000 partitions", "/topics/wide")


@cases.case
def the_largest_write_refuses_no_other_one():
    with WebNode(memory_bytes="256MiB") as node:
        node.create_topic("logs")
        with node.web.start_request(f"/topics/logs?split=lines&key={'k' * 6_000}", b"1\n" * 10_000) as largest:
            while not select.select([largest], [], [], 0)[0]:
                for topic in ("logs", "failed"):
                    node.web.ok(f"/topics/{topic}", b"x" * 100_000)
            check_equal(response_on(largest).status, 200, "the largest write")


@cases.case
def connections():
    with WebNode(http_connections_max=10) as node, contextlib.ExitStack() as crowd:
        for _ in range(10):
            crowd.enter_context(node.web.follow("/topics/failed"))
        response = node.web.refuses(503, "limit of 10 connections", "/actors/accounts/ada", "1")
        check_equal(response.headers["Retry-After"], "1", "Retry-After")
        for _ in range(300):
            crowd.enter_context(contextlib.closing(node.web.connect())).connect()
        check_probes(node)
        crowd.close()
        expect(lambda: node.web.get("/actors/accounts/ada").status, 404, "with room again")


@cases.case
def connections_of_one_address():
    with WebNode() as node, contextlib.ExitStack() as crowd:
        greedy, hasty = Web(node.web.port, source="127.0.0.2"), Web(node.web.port, source="127.0.0.3")
        node.run("cluster", "config", "alter", "--config", "max.connections.per.ip.overrides=127.0.0.2:2")
        secure_node.set_quota(node, "ip", "127.0.0.3", "connection_creation_rate", 1)
        for _ in range(2):
            crowd.enter_context(greedy.follow("/topics/failed"))
        expect(lambda: b"max_connections_per_ip" in greedy.get("/actors/accounts/a").body, True, "the third")
        process.wait_until(lambda: b"connection_creation_rate" in hasty.get("/actors/accounts/a").body, 30, "the quota")
        node.web.ok("/actors/accounts/ada", "1")


@cases.case
def requests_that_wait_for_one_actor():
    with WebNode(memory_bytes="1GiB") as node, contextlib.ExitStack() as crowd:
        node.run("actor", "pause", "gate")
        for _ in range(4_096):  # they count although their clients have gone
            node.web.start_request("/actors/gate/k?timeout=60s", b"knock").close()
        expect(lambda: node.metric("troupe_http_waiting_requests"), 4_096, "waiting requests")
        node.web.refuses(429, "4096 requests are waiting", "/actors/gate/k", "knock")
        asks = [
            crowd.enter_context(node.web.start_request(f"/actors/accounts/{n}?timeout=60s", b"1")) for n in range(2_000)
        ]
        check_equal({response_on(one).body for one in asks}, {b'{"cents":1}'}, "2,000 asks of another actor")
        check_probes(node)


@cases.case
def uploads_stay_within_the_memory_budget():
    with WebNode(memory_bytes="256MiB") as node, contextlib.ExitStack() as crowd:
        partial = [
            crowd.enter_context(node.web.start_request("/topics/failed", b"x" * MIB, 2 * MIB)) for _ in range(100)
        ]
        check_equal(await_refusals(partial), {503}, "partial requests")
        node.web.ok("/actors/accounts/ada", "1")
        # The gauge is sampled, so without this step, the 0 below could be older than the uploads.
        expect(lambda: node.metric("troupe_http_memory_bytes") >= MIB, True, "the memory of the other uploads")
        crowd.close()
        node.run("actor", "pause", "gate")
        expect(lambda: node.metric("troupe_http_memory_bytes"), 0, "the memory of clients that have gone")
        for _ in range(6):
            crowd.enter_context(node.web.start_request("/actors/gate/k?timeout=60s", b"x" * 500_000))
        expect(lambda: node.metric("troupe_http_waiting_requests"), 6, "waiting requests")
        node.web.refuses(429, "6 requests are waiting", "/actors/gate/k", b"x" * 500_000)
        node.web.ok("/topics/failed", b"x" * 500_000)
        node.web.ok("/actors/accounts/ada", "1")
        check_probes(node)


@cases.case
def a_full_table_of_idempotency_keys_is_temporary():
    with WebNode() as node:
        file = node.folder / "small.toml"
        file.write_text(
            '[[topic]]\nname = "small"\n[[actor]]\nname = "small"\ntype = "lua"\ninputs = ["small"]\n'
            'store = "memory"\nstore_max_bytes = "1MiB"\noptions.script = "function handle(record, state) end"\n'
        )
        node.run("apply", file, deadline_s=90)
        target, body = f"/actors/small/{'k' * 30_000}?timeout=60s", "1"  # each entry holds the key
        responses = (node.web.post(target, body, {"Idempotency-Key": str(n)}) for n in range(1_000))
        refused = next(one for one in responses if one.status != 200)
        check_equal((refused.status, refused.headers["Retry-After"]), (503, "1"), refused.body)
        node.web.ok(target, body, {"Idempotency-Key": "0"})


@cases.case
def unfinished_uploads_give_way_to_a_new_one():
    with WebNode(memory_bytes="256MiB") as node, contextlib.ExitStack() as crowd:
        first = crowd.enter_context(node.web.start_request("/topics/failed", b"x" * (4 * MIB - 9_000), 4 * MIB))
        crowd.enter_context(node.web.start_request("/topics/failed", b"x" * (4 * MIB - 9_000), 4 * MIB))
        expect(lambda: node.metric("troupe_http_memory_bytes") > 8 * MIB - 20_000, True, "the memory of the uploads")
        expect(lambda: node.web.post("/topics/failed", b"x" * 500_000).status, 200, "a new upload", 20)
        check_equal(response_on(first).status, 503, "the oldest upload")


@cases.case
def a_large_record_reaches_every_prompt_reader():
    with WebNode(memory_bytes="256MiB") as node, contextlib.ExitStack() as crowd:
        streams = [crowd.enter_context(node.web.follow("/topics/failed")) for _ in range(200)]
        node.web.ok("/topics/failed", "x" * 900_000)
        check_equal({len(one.values(1)[0]) for one in streams}, {900_000}, "the sizes")


@cases.case
def slow_readers_slow_only_themselves():
    with WebNode(memory_bytes="256MiB") as node, contextlib.ExitStack() as crowd:
        node.create_topic("bulk")
        for _ in range(40):
            node.web.ok("/topics/bulk", ("x" * 999 + "\n") * 500, LINES)
        before = process.rss_bytes(node.pid)
        stalled = [crowd.enter_context(node.web.follow(f"/topics/bulk?from={n * 50}")) for n in range(200)]
        with node.web.follow("/topics/bulk?from=beginning") as fast:
            check_equal([one["offset"] for one in fast.records(20_000)], list(range(20_000)), "a fast reader")
        node.web.ok("/actors/accounts/ada", "1")
        pools = node.metric("troupe_http_memory_bytes")
        check(pools < 32 * MIB, f"{pools} bytes in the pools")
        check_equal([one["offset"] for one in stalled[-1].records(10_050)], list(range(9_950, 20_000)), "a slow one")
        return f"the node grew by {(process.rss_bytes(node.pid) - before) // MIB} MiB"


@cases.case
def users():
    acls = {"authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true"}
    with WebNode(memory_bytes="256MiB", **acls) as node, contextlib.ExitStack() as crowd:
        for number in range(64):
            visitor = Web(node.web.port, source=f"127.0.1.{number + 1}")
            crowd.enter_context(visitor.start_request("/actors/gate/k?timeout=60s", b"knock"))
        expect(lambda: node.metric("troupe_http_waiting_requests"), 64, "waiting requests")
        node.web.refuses(503, "64 other users", "/actors/accounts/ada", "1")
        node.run("produce", "knocks", "-k", "|", input=b"k|open\n")
        expect(lambda: node.web.post("/actors/accounts/ada", "1").body, b'{"cents":1}', "in the place of an idle user")


@cases.case
def two_thousand_streams_from_as_many_addresses():
    acls = {"authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true"}
    with WebNode(memory_bytes="256MiB", **acls) as node, contextlib.ExitStack() as crowd:
        visitors = [Web(node.web.port, source=f"127.1.{n // 250}.{n % 250 + 1}") for n in range(2_000)]
        streams = [crowd.enter_context(one.follow(f"/topics/balances?key={n % 10}")) for n, one in enumerate(visitors)]
        for key in range(10):
            node.web.ok(f"/actors/accounts/{key}", str(key))
        check_equal([one.values(1)[0]["cents"] for one in streams], [n % 10 for n in range(2_000)], "the events")
        check_probes(node)


if __name__ == "__main__":
    allow_many_sockets()
    main(cases)
