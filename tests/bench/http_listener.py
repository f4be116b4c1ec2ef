"""Asks, reads and writes through http_listener on one node with synced commits, beside the admin listener's routes.

  http_listener.py [--quick]

Needs wrk, and TROUPE_BIN unless build/release exists. CPU time is that of the whole node, including the actor's script.
"""

import argparse
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import process
from report import check
from web_client import WebNode, allow_many_sockets

KEY = "math.random(1000)"
ASK = f'"POST", "/actors/accounts/k" .. {KEY}, nil, "1"'
ASK_ONCE = f'"POST", "/actors/accounts/k" .. {KEY}, {{["Idempotency-Key"] = tostring(math.random())}}, "1"'
ADMIN_ASK = (
    '"POST", "/v2/actors/ask", {["Content-Type"] = "application/json"}, '
    f"""'{{"name": "accounts", "value": "1", "key": "k' .. {KEY} .. '"}}'"""
)
# A name, whether it uses the admin listener, the connections, and the arguments of wrk.format.
LOADS = [
    ("Ask through the admin listener", True, 1, ADMIN_ASK),
    ("Ask through the admin listener", True, 32, ADMIN_ASK),
    ("Ask", False, 1, ASK),
    ("Ask", False, 32, ASK),
    ("Ask", False, 200, ASK),
    ("Ask", False, 2_000, ASK),
    ("Ask with `Idempotency-Key`", False, 200, ASK_ONCE),
    ("Read of state", False, 200, '"GET", "/actors/accounts/k1"'),
    ("Write of 100 bytes", False, 200, f'"POST", "/topics/events?key=" .. {KEY}, nil, string.rep("x", 100)'),
]
SUMMARY = """done = function(summary, latency)
  print("figures", summary.requests, summary.duration, latency:percentile(50), latency:percentile(99))
end"""


def measure(node, port, connections, request, seconds):
    script = node.folder / "requests.lua"
    script.write_text(f"request = function() return wrk.format({request}) end\n{SUMMARY}")
    argv = ["wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "--timeout", "20s", "-s", script]
    before = process.cpu_seconds(node.pid)
    report = process.run([*argv, f"http://127.0.0.1:{port}"], seconds + 60).stdout.decode()
    cpu_s = process.cpu_seconds(node.pid) - before
    check("Non-2xx" not in report and "Socket errors" not in report, report)
    requests, duration_us, median_us, p99_us = map(float, re.search(r"figures(.*)", report)[1].split())
    return (
        f"{requests / duration_us * 1e6:,.0f} | {median_us / 1000:.1f} | {p99_us / 1000:.1f} | "
        f"{cpu_s / requests * 1000:.3f}"
    )


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--quick", action="store_true")
    seconds = 1 if parser.parse_args().quick else 10
    allow_many_sockets()
    print(
        "| Request | Connections | Requests/s | Median, ms | p99, ms | CPU ms for each |\n|---|---:|---:|---:|---:|---:|"
    )
    with WebNode() as node:
        node.create_topic("events", 3)
        node.web.ok("/actors/accounts/k1", "1")
        for name, is_admin, connections, request in LOADS:
            figures = measure(node, node.admin_port if is_admin else node.web.port, connections, request, seconds)
            print(f"| {name} | {connections:,} | {figures} |", flush=True)


if __name__ == "__main__":
    main()
