"""Which files a file_source reads, and what it sends with their lines."""

import json
import os
import pathlib
import shutil
import time

import node
import process
from cluster import Cluster
from report import Cases, check_contains, check_equal, expect, main

cases = Cases("choice of files")
READER = """
[[topic]]
name = "{0}"
[[actor]]
name = "{0}"
type = "file_source"
outputs = ["{0}"]
options = {{ {1} }}
"""
PARSER = """
[[topic]]
name = "sales"
[[actor]]
name = "parser"
type = "copy"
inputs = ["rows"]
outputs = ["sales"]
options = { format = "csv", columns = ["sold", "note"], numbers = ["sold"] }
"""


def append(path, text):
    with path.open("a", newline="") as file:
        file.write(text)


def values(broker, topic):
    broker.run("actor", "wait")
    return sorted(row["value"] for row in broker.consume(topic, "--json", "--isolation", "read_committed").rows)


@cases.case
def existing_lines_are_skipped_once():
    logs = pathlib.Path(process.workdir("chosen-logs"))
    for name in ("old.log", "recent.log", "debug.log"):
        append(logs / name, f"{name} 1\n")
    os.utime(logs / "old.log", (0, time.time() - 8 * 86400))
    readers = {
        "ends": 'path = "*.log", start_at = "end", exclude_files = "debug.*"',
        "ages": 'path = "*.log", skip_older_than = "7d", exclude_files = ["debug.*", "*.gz"]',
        "later": 'path = "*.txt", start_at = "end"',
    }
    with node.Node(process.workdir("chosen"), settings={"file_directories": logs}) as broker:
        (broker.folder / "logs.toml").write_text("".join(READER.format(*one) for one in readers.items()))
        broker.run("apply", broker.folder / "logs.toml")
        check_equal(values(broker, "ages"), ["recent.log 1"], "the lines of the recent file")
        broker.kill()
        for name in ("old.log", "debug.log", "new.log", "new.txt"):
            append(logs / name, f"{name} 2\n")
        broker.start()
        check_equal(values(broker, "ends"), ["new.log 2", "old.log 2"], "the lines since the first start")
        check_equal(values(broker, "ages"), ["new.log 2", "old.log 2", "recent.log 1"], "the lines by age")
        check_equal(values(broker, "later"), ["new.txt 2"], "the first file, which appeared during the outage")
        for options, error in (
            ('path = "a.log", exclude_files = "b"', "needs a wildcard"),
            ('path = "*", exclude_files = "old/"', "archive/**"),
            ('path = "*", exclude_files = "gz$"', "no regular expressions"),
            ('path = "*", start_at = "now"', '"beginning" or "end"'),
            ('path = "*", skip_older_than = 7', "with a unit"),
        ):
            (broker.folder / "wrong.toml").write_text(READER.format("wrong", options))
            check_contains(broker.run("apply", broker.folder / "wrong.toml", code=2).err, error)


@cases.case
def a_source_that_returns_to_a_node_sends_no_line_twice():
    for is_shared in (False, True):
        cluster = Cluster(process.workdir("moving"), nodes=2)
        logs = {one.name: cluster.folder / ("logs" if is_shared else f"logs-{one.name}") for one in cluster.members}
        for one in cluster.members:
            logs[one.name].mkdir(exist_ok=True)
            one.lines = [f'file_directories = "{logs[one.name]}"']
        cluster.write()
        written = []
        with cluster:
            for name in ("n1", "n2", "n1", "n2"):
                (cluster.folder / "logs.toml").write_text(
                    READER.format("app", 'path = "app.log"') + f'nodes = ["{name}"]'
                )
                cluster.run("apply", cluster.folder / "logs.toml", "--yes", deadline_s=90)
                expect(lambda: cluster.command("actor", "list")[0]["nodes"], [name], "the node of the actor")  # noqa: B023
                written.append(f"{name} {len(written)}")
                append(logs[name] / "app.log", written[-1] + "\n")
                check_equal(values(cluster, "app"), sorted(written), "the lines")
                if len(written) == 2 and not is_shared:  # copytruncate, while the actor is elsewhere
                    shutil.copy(logs["n1"] / "app.log", logs["n1"] / "app.log.1")
                    os.truncate(logs["n1"] / "app.log", 0)


@cases.case
def a_file_that_is_no_longer_excluded_starts_at_its_end():
    logs = pathlib.Path(process.workdir("included-logs"))
    append(logs / "debug.log", "debug 1\n")
    options = 'path = "*.log", start_at = "end"'
    with node.Node(process.workdir("included"), settings={"file_directories": logs}) as broker:
        topology = broker.folder / "logs.toml"
        topology.write_text(READER.format("lines", options + ', exclude_files = "debug.log"'))
        broker.run("apply", topology)
        check_equal(values(broker, "lines"), [], "the lines at the first start")
        broker.run("actor", "pause", "lines")
        append(logs / "new.log", "new 1\n")
        topology.write_text(READER.format("lines", options))
        broker.run("apply", topology)
        broker.run("actor", "resume", "lines")
        check_equal(values(broker, "lines"), ["new 1"], "the lines after the change")
        append(logs / "debug.log", "debug 2\n")
        check_equal(values(broker, "lines"), ["debug 2", "new 1"], "the later lines")


@cases.case
def each_csv_file_is_read_by_its_own_header():
    logs = pathlib.Path(process.workdir("exports"))
    append(logs / "a.csv", "sold,note\n1,plain\n")
    append(logs / "b.csv", 'Sales;;\r\nNote;Shop;Sold\r\n"two\r\nlines";x;2\r\n')
    with node.Node(process.workdir("csv"), settings={"file_directories": logs}) as broker:
        (broker.folder / "csv.toml").write_text(READER.format("rows", 'path = "*.csv"') + PARSER)
        broker.run("apply", broker.folder / "csv.toml")
        expected = [{"sold": 1, "note": "plain"}, {"sold": 2, "note": "two\nlines"}]
        check_equal([json.loads(one) for one in values(broker, "sales")], expected, "the rows")


if __name__ == "__main__":
    main(cases)
