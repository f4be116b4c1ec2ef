"""The built-in copy and aggregate beside handwritten handlers, and http against a slow and a fast service.

Each works through a backlog in one partition of one node. The time runs from its first commit or request until it has
handled all records, and the CPU time is that of the whole node. Every count is checked.
"""

import argparse
import asyncio
import contextlib
import json
import pathlib
import re
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "support"))
import node  # noqa: E402
import process  # noqa: E402
import sandbox  # noqa: E402
from report import check, check_equal, expect  # noqa: E402

PROGRAM = pathlib.Path(node.BINARY).parent / "tests/bench/compare-actor-load"
PARSE = r"""parse = '"\w+ (?P<path>\S+)[^"]*" (?P<status>\d+) (?P<bytes>\d+)'
numbers = ["status", "bytes"]
key = "path"
drop = "path"
"""


@contextlib.contextmanager
def running(kind, options, lines, **settings):
    site = node.Node(process.workdir("builtin-bench"), settings=settings)
    site.binary, site.deadline_s = PROGRAM, 300
    with site:
        for topic in "in", "out":
            site.create_topic(topic)
        site.produce("in", lines, "-k", "|")
        path = site.folder / "actor.toml"
        path.write_text(
            f"[[actor]]\nname = 'a'\ntype = '{kind}'\ninputs = ['in']\noutputs = ['out']\n[actor.options]\n{options}"
        )
        site.run("apply", path)
        yield site


def measure(name, site, handled, records):
    process.wait_until(lambda: handled() > 0, 120, "the first record", 0.02)
    first, began, cpu = handled(), time.monotonic(), process.cpu_seconds(site.pid)
    process.wait_until(lambda: handled() >= records, 600, "all records", 0.02)
    check(first < records / 2, "too few records to measure")
    rate = (records - first) / (time.monotonic() - began)
    cost_us = (process.cpu_seconds(site.pid) - cpu) / (records - first) * 1e6
    print(f"| {name} | {rate:,.0f} | {cost_us:.1f} |", flush=True)


def committed(site, *topics):
    """The mean of the actor's offsets."""
    with site.connect(60) as connection:
        return sum(max(connection.committed_offset("a", topic, 0)[1], 0) for topic in topics) / len(topics)


def parse(name, kind, records):
    lines = (
        f'log|192.0.2.1 - - [31/Jan/2026:12:00:00 +0000] "GET /item/{n % 1000} HTTP/1.1" 200 {n}'
        for n in range(records)
    )
    with running(kind, PARSE, lines) as site:
        measure(name, site, lambda: committed(site, "in"), records)
        last = site.run("consume", "out", "--from", records - 1, "--until-end").rows[-1:]
        check_equal(last, [{"status": 200, "bytes": records - 1}], "the last record")


def aggregate(name, kind, records):
    lines = (f'log|{{"status":{200 + n % 100},"bytes":{n}}}' for n in range(records))
    with running(kind, "by = 'status'\nwindow = '1s'\nsum = 'bytes'", lines) as site:
        topics = ["in"] if kind == "aggregate" else ["in", "a-repartition"]  # one instance of it forwards nothing
        measure(name, site, lambda: committed(site, *topics), records)
        expect(lambda: sum(json.loads(value)["count"] for value in site.values("out")), records, "the counts")


def post(records, delay_ms):
    """The service is a bare event loop, because http.server would use more CPU than the node."""
    answered = []

    async def serve(reader, writer):
        with contextlib.suppress(asyncio.IncompleteReadError, ConnectionError):
            while head := await reader.readuntil(b"\r\n\r\n"):
                body = await reader.readexactly(int(re.search(rb"Content-Length: (\d+)", head)[1]))
                await asyncio.sleep(delay_ms / 1000)
                writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")
                answered.append(int(body))

    loop, port = asyncio.new_event_loop(), process.free_port()
    loop.run_until_complete(asyncio.start_server(serve, "127.0.0.1", port, backlog=1024))
    threading.Thread(target=loop.run_forever, daemon=True).start()
    url = f"http://127.0.0.1:{port}"
    with running("http", f"url = '{url}'", (f"{n % 1000}|{n}" for n in range(records)), allowed_urls=url) as site:
        measure(f"`http`, 1,000 ordered keys, {delay_ms} ms", site, lambda: len(answered), records)
        check_equal(sorted(answered), list(range(records)), "the requests")
        expect(lambda: len(site.values("out")), records, "the responses")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--records", type=int, default=1_000_000)
    parser.add_argument("--requests", type=int, default=30_000)
    options = parser.parse_args()
    print("| Load | Records/s | CPU µs/record |\n|---|---|---|")
    parse("Parsing, `copy`", "copy", options.records)
    parse("Parsing, C++", "parse_request", options.records)
    aggregate("Windows, `aggregate`", "aggregate", options.records)
    aggregate("Windows, C++", "sum_traffic", options.records)
    post(options.requests, delay_ms=50)
    post(options.requests, delay_ms=0)


if __name__ == "__main__":
    sandbox.enter()
    main()
