"""The tables of docs/design/benchmarks.md, with the facts of the machine, and their summaries in docs/performance.md and the README."""
import os
import pathlib
import platform
import re
import statistics
import subprocess
import tempfile

import chart
import cloud_volume
import node
from rows import Row
from variants import PAIRS, VARIANTS

BEGIN, END = "<!-- measured: written by `make compare` -->", "<!-- end of measured -->"
UNITS = {"mb_s": "MB/s", "broker_cpu_s_per_gb": "CPU s/GB", "p50_ms": "p50 ms", "p99_ms": "p99 ms",
         "bare_p50_ms": "bare 4 KiB write, ms", "alone_p99_ms": "alone, p99 ms", "times": "factor",
         "cold_p99_ms": "cold, p99 ms", "warm_p99_ms": "warm, p99 ms", "warm_mb_s": "warm replay, MB/s",
         "p999_ms": "p99.9 ms", "drain_s": "s to drain", "ack_p99_ms": "producer, p99 ms",
         "start_ms": "ms", "restart_ms": "ms", "rss_mb": "MB", "cpu_percent": "% CPU"}
GLANCE_BEGIN, GLANCE_END = "<!-- at a glance: written by `make compare` -->", "<!-- end of at a glance -->"
STEADY_BEGIN, STEADY_END = "<!-- steady: written by `make compare` -->", "<!-- end of steady -->"
HEADLINES = ("steady-1", "steady-100", "waiting-2000", "zones-30-steady")
SUMMARY_TITLES = {"cpu_percent": "Brokers' CPU, % of a core", "p50_ms": "Latency p50, ms", "p99_ms": "p99, ms", "p999_ms": "p99.9, ms",
                  "drain_s": "Time to drain, s", "ack_p99_ms": "Producer's p99, ms",
                  "mb_s": "Throughput, MB/s", "broker_cpu_s_per_gb": "Brokers' CPU, s/GB"}
# A column is a variant, or the ratio of two.
PAIR_COLUMNS = [("kafka-synced",), ("troupe",), ("troupe", "kafka-synced"), ("kafka",), ("troupe-cached",), ("troupe-cached", "kafka"),
                ("troupe", "kafka"), ("null",)]
DEFAULT_COLUMNS = [("kafka",), ("troupe",), ("troupe", "kafka"), ("null",)]
RATIO_TITLES = {("troupe", "kafka-synced"): "Ratio", ("troupe-cached", "kafka"): "Ratio", ("troupe", "kafka"): "Troupe synced / Kafka default"}
CLIENT_MARK, NULL_SHARE, CLIENT_CORES, LEAN_FACTOR = "†", 0.75, 0.75, 2

Entries = dict[str, dict[str, list[float]]]  # The runs of one row, by variant and figure.


def short(value):
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def is_unsteady(values: list[float]) -> bool:
    return max(values) - min(values) > statistics.median(values)


def figure(values):
    """Median, and half the distance between the lowest and highest run."""
    if is_unsteady(values):
        return "varies"
    median = statistics.median(values)
    spread = round(50 * (max(values) - min(values)) / median) if median else 0
    return short(median) + (f" ±{spread}%" if spread else "")


def client_limits(entries: Entries, variant: str) -> bool:
    """The null broker decides where it ran, because a client with several threads can be busy and still keep up."""
    median = {key: statistics.median(values) for key, values in entries[variant].items()}
    if variant == "null" or "mb_s" not in median:
        return False
    if "null" in entries:
        return median["mb_s"] >= NULL_SHARE * statistics.median(entries["null"]["mb_s"])
    return median.get("client_cores", 0) >= CLIENT_CORES or median.get("lean_mb_s", 0) >= LEAN_FACTOR * median["mb_s"]


def mark(entries: Entries, *variants: str) -> str:
    return f" {CLIENT_MARK}" if any(client_limits(entries, variant) for variant in variants) else ""


def cell(row, entries, column):
    if not all(variant in entries for variant in column):
        return ""
    if len(column) == 1:
        parts = [figure(entries[column[0]][key]) for key in row.shown]
    else:
        parts = [ratio(*(entries[variant][key] for variant in column)) for key in row.shown[:2]]
    parts[0] += mark(entries, *column)
    return stacked(parts)


def stacked(lines: list[str]) -> str:
    """Lines that do not wrap, so that each figure stays level with its unit."""
    return "<br>".join(lines).replace(" ", "\N{NO-BREAK SPACE}")


def ratio(ours, theirs):
    if is_unsteady(ours) or is_unsteady(theirs):
        return ""
    return f"**{statistics.median(ours) / statistics.median(theirs):.2f}**" if statistics.median(theirs) else ""


def sections(rows: list[Row]) -> list[tuple[str, list[Row], list[tuple[str, ...]]]]:
    """The title, rows and columns of each table."""
    paired = [row for row in rows if set(PAIRS) <= set(row.variants)]
    found = [("Local disk", [row for row in paired if not row.cloud], PAIR_COLUMNS),
             (f"Simulated cloud volume, {cloud_volume.SYNC_MS} ms per sync", [row for row in paired if row.cloud], PAIR_COLUMNS),
             ("Other loads, each system with its default", [row for row in rows if row not in paired], DEFAULT_COLUMNS)]
    return [section for section in found if section[1]]


def section_lines(title: str, rows: list[Row], columns: list[tuple[str, ...]], measured: dict[str, Entries]) -> list[str]:
    """Leaves out empty columns."""
    cells = {column: [cell(row, measured.get(row.name, {}), column) for row in rows] for column in columns}
    shown = [column for column in columns if any(cells[column])]
    head = ["Load", "Unit", *(RATIO_TITLES.get(column) or VARIANTS[column[0]].title for column in shown)]
    body = [[row.title, stacked([UNITS[key] for key in row.shown]), *(cells[column][number] for column in shown)]
            for number, row in enumerate(rows)]
    return ["", f"### {title}", "", *("| " + " | ".join(line) + " |" for line in [head, ["---", "---", *["---:"] * len(shown)], *body])]


def said_by(*command):
    return subprocess.run(command, capture_output=True, text=True).stdout.strip()


def disk_of(folder):
    """Its file system; one in memory says so, also where it is an image there."""
    kind, source = (said_by("findmnt", "-no", "FSTYPE,SOURCE", "-T", folder).split() + ["an unknown file system", ""])[:2]
    image = said_by("losetup", "-nO", "BACK-FILE", source) if source.startswith("/dev/loop") else ""
    return f"{kind} in memory" if kind == "tmpfs" or image and disk_of(image).endswith("in memory") else kind


def machine():
    with open("/proc/cpuinfo") as info:
        model = re.search(r"model name\s*: (.*)", info.read())
    with open("/proc/meminfo") as info:
        memory = int(info.readline().split()[1]) // 1024 // 1024
    return (f"{os.cpu_count()} cores ({model.group(1) if model else platform.machine()}), {memory} GiB of memory, "
            f"Linux {platform.release().split('-')[0]}, data on {disk_of(tempfile.gettempdir())}")


def text(rows, results):
    kafka = node.Kafka.fetch()
    disk = {key: figure([probe[key] for probe in results["disk"]]) for key in results["disk"][0]}
    lines = [f"Machine: {results['machine']}.",
             f"Without a broker the disk syncs {disk['write_mb_s']} MB/s, reads {disk['read_mb_s']} MB/s "
             f"and takes {disk['sync_ms']} ms to sync 4 KiB.",
             f"Apache Kafka {kafka}, librdkafka {said_by('pkg-config', '--modversion', 'rdkafka')}. "
             f"Medians of {results['runs']} runs with `RUN_SECONDS={results['seconds']}`; ± is half their range. Ratios are Troupe / Kafka.",
             "",
             f"{CLIENT_MARK} The client limits this rate: it is at least {NULL_SHARE * 100:.0f} % of the null broker's. In rows without "
             f"a null broker, the client used at least {CLIENT_CORES} cores, or the lean client read the same data at least "
             f"{LEAN_FACTOR} times as fast."]
    for section in sections(rows):
        lines += section_lines(*section, results["rows"])
    return "\n".join(lines)


def bars(entries: Entries) -> list[chart.Bar]:
    rates = {variant: statistics.median(entries[variant]["mb_s"]) for variant in PAIRS if variant in entries}
    return [chart.Bar(variant, rate, short(rate) + mark(entries, variant)) for variant, rate in rates.items()]


def summary_table(rows: list[Row], keys: tuple[str, ...], measured: dict[str, Entries]) -> str:
    """One line for each load and system, and one figure in each cell."""
    lines = [["Load", "System", *(SUMMARY_TITLES[key] for key in keys)], ["---", "---", *["---:"] * len(keys)]]
    for row in rows:
        for title, variant in (row.title, "troupe"), ("", "kafka"):
            figures = [figure(measured[row.name][variant][key]) for key in keys]
            figures[0] += mark(measured[row.name], variant)
            lines.append([title, variant.title(), *figures])
    return "\n".join("| " + " | ".join(line) + " |" for line in lines)


def replace_between(path: pathlib.Path, begin: str, end: str, content: str) -> None:
    before, rest = path.read_text().split(begin, 1)
    path.write_text(f"{before}{begin}\n{content}\n{end}{rest.split(end, 1)[1]}")


def write(path, rows, results):
    replace_between(path.parent / "design/benchmarks.md", BEGIN, END, text(rows, results))
    chart.write(path.with_suffix(".svg"),
                {title: {row.title: bars(results["rows"][row.name]) for row in members if "mb_s" in row.shown and "kafka" in row.variants}
                 for title, members, _ in sections(rows)},
                f"MB/s, each load scaled to its longest bar. {CLIENT_MARK} The client is the limit.")


def write_summary(path: pathlib.Path, rows: list[Row], results: dict) -> None:
    if results["steady_seconds"] < 60:
        return
    method = (f"Machine: {results['machine']}. Apache Kafka {node.Kafka.fetch()}.\n"
              f"Runs for each figure: {results['runs']}, of {results['steady_seconds']} s, or {results['seconds']} s with the lean client.")
    tables = [summary_table([row for row in rows if row.shown == keys], keys, results["rows"])
              for keys in dict.fromkeys(row.shown for row in rows)]
    replace_between(path, STEADY_BEGIN, STEADY_END, "\n\n".join([method, *tables]))
    glance = summary_table([row for row in rows if row.name in HEADLINES], ("cpu_percent", "p50_ms", "p99_ms"), results["rows"])
    replace_between(node.ROOT / "README.md", GLANCE_BEGIN, GLANCE_END, glance)
