"""Runs the queries of examples/nexmark on a backlog, and checks their results against SQLite.

Each query runs alone, and its cost is the CPU time of the whole node. --check runs them together and measures nothing.
"""

import argparse
import pathlib
import sys
import time
import tomllib

ROOT = pathlib.Path(__file__).resolve().parents[2]
EXAMPLE = ROOT / "examples/nexmark"
sys.path[:0] = [str(ROOT / "tests/support"), str(EXAMPLE)]
import node  # noqa: E402
import process  # noqa: E402
import queries  # noqa: E402
from report import check, check_equal  # noqa: E402

TOPICS, *ENTRIES = (EXAMPLE / "nexmark.toml").read_text().split("[[actor]]")
ACTORS = {tomllib.loads(entry)["name"]: "[[actor]]" + entry for entry in ENTRIES}
FIRST_STAGES = {"q4": ["q9"], "q5": ["q5-counts"], "q7": ["q7-parts"]}
WINDOWED = {"q5-counts", "q5", "q7-parts", "q7", "q8", "q11"}


def apply(site, actors):
    path = site.folder / "nexmark.toml"
    path.write_text(TOPICS + "".join(ACTORS[name] for name in actors))
    site.run("apply", path)


def finish(site, actor):
    def is_idle():
        status = site.run("actor", "describe", actor, "--json").json
        return status["state"] == "running" and status["lag"] == 0

    process.wait_until(is_idle, 300, f"the backlog of {actor}", 0.3)
    if actor in WINDOWED:
        site.run("actor", "close-windows", actor, "--yes")


def check_query(site, query, expected):
    def found():
        rows = site.consume(query, "--isolation", "read_committed").out.splitlines()
        return sorted({row.split(",")[0]: row for row in rows}.values() if query == "q4" else rows)  # the last average

    check(len(expected) >= 5, f"{query} has too few rows to show anything")
    try:
        process.wait_until(lambda: found() == sorted(expected), 30, f"the rows of {query}", 0.5)
    except process.DeadlineExceeded:
        check_equal(sorted(set(found()) ^ set(expected))[:10], [], f"rows of {query} that only one side has")
        raise


def measure(site, database, events):
    print("| Query | Troupe, CPU s | SQLite, CPU s | Ratio |\n|---|---|---|---|")
    costs = {}
    for query in queries.QUERIES:
        began = time.process_time()
        expected = queries.lines(database, query)
        sqlite_s = (time.process_time() - began) * 1e6 / events
        stages = [*FIRST_STAGES.get(query, []), query]
        for actor in stages:
            if actor not in costs:
                began = process.cpu_seconds(site.pid)
                apply(site, [actor])
                finish(site, actor)
                costs[actor] = (process.cpu_seconds(site.pid) - began) * 1e6 / events
        check_query(site, query, expected)
        for actor in stages:
            site.run("actor", "pause", actor)
        troupe_s = sum(costs[actor] for actor in stages)
        print(f"| {query} | {troupe_s:.1f} | {sqlite_s:.2f} | {troupe_s / sqlite_s:.1f} |", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--events", type=int, default=1_000_000, help="figures are scaled to a million")
    parser.add_argument("--program", default=pathlib.Path(node.BINARY).parent / "examples/nexmark-optimized")
    parser.add_argument("--check", action="store_true")
    options = parser.parse_args()
    database = queries.generate(options.events)
    site = node.Node(process.workdir("nexmark"), settings={"group_initial_rebalance_delay_ms": 0})
    site.binary, site.deadline_s = options.program, 300
    with site:
        apply(site, [])
        for topic in queries.INPUTS:
            site.produce(topic, queries.lines(database, topic), "-k", "=")
        if not options.check:
            measure(site, database, options.events)
            return
        apply(site, ACTORS)
        for actor in ACTORS:
            finish(site, actor)
        for query in queries.QUERIES:
            check_query(site, query, queries.lines(database, query))


if __name__ == "__main__":
    main()
