"""Reads, parses and aggregates an access log with the built-in actors, and with DuckDB on one thread.

Troupe's CPU time is that of the whole node. Its results must equal DuckDB's, or be within their stated error.
"""

import argparse
import json
import pathlib
import random
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "support"))
import node  # noqa: E402
import packages  # noqa: E402
import process  # noqa: E402
import sandbox  # noqa: E402
from commands import run  # noqa: E402
from report import check, check_equal  # noqa: E402

START_S = 1_700_000_000
AGENT = "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/120.0.0.0 Safari/537.36"
TOPOLOGY = """
[[actor]]
name = "reader"
type = "file_source"
outputs = ["lines"]
guarantee = "exactly-once"
options.path = "access.log"

[[actor]]
name = "parser"
type = "copy"
inputs = ["lines"]
outputs = ["requests"]
dead_letter_topic = "failed"
guarantee = "exactly-once"
options = { format = "access", columns = "seconds", fields = ["time", "status", "bytes", "client", "seconds"] }

[[actor]]
name = "hours"
type = "aggregate"
inputs = ["requests"]
outputs = ["results"]
options = { by = "status", time = "time", window = "1h", sum = "bytes" SKETCHES }
"""
# DuckDB's CSV reader is several times as fast as its regular expressions.
QUERY = """
SELECT status::VARCHAR, epoch_ms(strptime(time || zone, '[%d/%b/%Y:%H:%M:%S%z]')) // 3600000 * 3600000,
       count(*), sum(bytes) SKETCHES
FROM read_csv(?, delim = ' ', quote = '"', nullstr = '-', auto_detect = false, ignore_errors = true,
              columns = {client: 'TEXT', ident: 'TEXT', name: 'TEXT', time: 'TEXT', zone: 'TEXT', request: 'TEXT',
                         status: 'INT', bytes: 'BIGINT', referrer: 'TEXT', agent: 'TEXT', seconds: 'DOUBLE'})
GROUP BY ALL ORDER BY 2, 1
"""
DUCKDB = """
import duckdb, json, sys, time
database = duckdb.connect(config={"threads": 1})
database.execute("SET enable_progress_bar = false")
began = time.process_time()
rows = database.execute(sys.argv[1], sys.argv[2:]).fetchall()
print(json.dumps([time.process_time() - began, rows]))
"""


def write_log(path, lines, bad_share):
    """The last line is two hours later, and closes the windows before it."""
    draw = random.Random(1).random
    with path.open("w") as log:
        for n in range(lines + 1):
            second = START_S + n // 10 + (7200 if n == lines else 0)
            at = time.strftime("%d/%b/%Y:%H:%M:%S", time.gmtime(second))
            status = (304, 404, 500, 200)[min(int(draw() * 16), 3)]
            line = (
                f'10.0.{int(draw() * 40)}.{int(draw() * 250)} - - [{at} +0000] "GET /item/{n % 1000} HTTP/1.1" {status} '
                f'{"-" if status == 304 else n % 50_000} "https://shop.example/" "{AGENT}" {draw() ** 4:.3f}\n'
            )
            log.write(f"{at} [error] upstream timed out, {AGENT}\n" if draw() < bad_share and n < lines else line)


def measure(name, options, bad_share=0, sketches=False):
    folder = pathlib.Path(process.workdir("access-logs"))
    log = folder / "waiting"
    write_log(log, options.lines, bad_share)
    query = QUERY.replace("SKETCHES", ", quantile_disc(seconds, 0.95), count(DISTINCT client)" * sketches)
    peer_s, (*expected, _) = json.loads(run(options.python, "-c", DUCKDB, query, log, deadline_s=600).out)
    with node.Node(folder, settings={"file_directories": folder}) as site:
        for topic in "lines", "requests", "failed", "results":
            site.create_topic(topic, options.partitions)
        topology = folder / "actors.toml"
        topology.write_text(TOPOLOGY.replace("SKETCHES", ', p95 = "seconds", distinct = "client"' * sketches))
        site.run("apply", topology, deadline_s=120)
        before_s = process.cpu_seconds(site.pid)
        log = log.rename(folder / "access.log")
        read = "consume", "results", "--from", "beginning", "--json", "--isolation", "read_committed"
        rows = site.run(*read, "--count", len(expected), deadline_s=600).rows
        own_s = process.cpu_seconds(site.pid) - before_s
        site.stop()
    stored_bytes = sum(path.stat().st_size for path in pathlib.Path(site.data).rglob("*.log"))
    results = {(row["key"], (value := json.loads(row["value"]))["start"]): value for row in rows}
    for status, start, count, total, *exact in expected:
        result = results[status, start]
        check_equal((result["count"], result["sum"]["bytes"]), (count, total), f"{status} at {start}")
        if exact:
            check(abs(result["p95"]["seconds"] - exact[0]) <= exact[0] * 0.01, f"p95 of {result}, not {exact}")
            check(abs(result["distinct"]["client"] - exact[1]) <= exact[1] * 0.04, f"clients of {result}, not {exact}")
    print(
        f"| {name} | {own_s:.2f} | {peer_s:.2f} | {own_s / peer_s:.2f} | {stored_bytes / log.stat().st_size:.2f} |",
        flush=True,
    )


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--lines", type=int, default=1_000_000)
    parser.add_argument("--partitions", type=int, default=1)
    options = parser.parse_args()
    options.python = packages.environment("duckdb", ["duckdb"])
    sandbox.enter()
    print("| Load | Troupe, CPU s | DuckDB, CPU s | Ratio | Bytes in topics / input |\n|---|---|---|---|---|")
    measure("Count and sum", options)
    measure("With 10 % bad lines", options, bad_share=0.1)
    measure("With p95 and distinct clients", options, sketches=True)


if __name__ == "__main__":
    main()
