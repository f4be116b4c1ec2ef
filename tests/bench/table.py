"""The tables of docs/performance.md, with the facts of the machine, and their summary in the README."""
import os
import pathlib
import platform
import re
import statistics
import subprocess
import tempfile

import chart
import node
from results import HIGHER_IS_BETTER, Entries, Pair, Results
from rows import Row
from variants import DEFAULTS, PAIRS, RATIOS, VARIANTS
from verdict import quotient

BEGIN, END = "<!-- measured: written by `make compare` -->", "<!-- end of measured -->"
UNITS = {"mb_s": "MB/s", "broker_cpu_s_per_gb": "CPU s/GB", "p50_ms": "p50 ms", "p99_ms": "p99 ms",
         "bare_p50_ms": "bare 4 KiB write, ms", "alone_p99_ms": "alone, p99 ms", "times": "factor",
         "cold_p99_ms": "cold, p99 ms", "warm_p99_ms": "warm, p99 ms", "warm_mb_s": "warm replay, MB/s",
         "drain_s": "s to drain", "ack_p99_ms": "producer, p99 ms",
         "start_ms": "ms", "restart_ms": "ms", "rss_mb": "MB", "cpu_percent": "% CPU"}
GLANCE_BEGIN, GLANCE_END = "<!-- at a glance: written by `make compare` -->", "<!-- end of at a glance -->"
# The README shows the first figure of these rows, for Troupe's default and this variant of Kafka.
HEADLINES = [("lean", "kafka", "Writes, small batches"),
             ("lean", "kafka-synced", "The same, if Kafka also syncs"),
             ("memory", "kafka", "Peak memory"),
             ("replay", "kafka", "Reads from the page cache"),
             ("cloud-latency-1k", "kafka", "Cloud volume: median latency of a write"),
             ("cloud-wide", "kafka", "Cloud volume: writes, one small batch per request"),
             ("cloud-producers", "kafka", "Cloud volume: writes, 60 small batches per request")]
DEFAULTS_PAIR = ("troupe", "kafka")
CLIENT_MARK, NULL_SHARE, CLIENT_CORES, LEAN_FACTOR = "†", 0.75, 0.75, 2


def short(value):
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def figure(values):
    """Median, and half the distance between the lowest and highest run."""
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


def ratio(ours: list[float], theirs: list[float]) -> str:
    """Divides the medians as they are printed, so that a reader gets the same result."""
    value = quotient(*(float(short(statistics.median(runs)).replace(",", "")) for runs in (ours, theirs)))
    return f"{value:.2f}" if value >= 0.1 else f"{value:.2g}"


def figure_cell(results: Results, row: Row, key: str, variant: str) -> str:
    entries = results.entries(row)
    if variant not in entries:
        return ""
    return figure(entries[variant][key]) + (mark(entries, variant) if key == "mb_s" else "")


def ratio_cells(results: Results, row: Row, key: str, pair: Pair) -> list[str]:
    """The ratio and its verdict."""
    if not results.has(row, pair):
        return ["", ""]
    return [ratio(*(results.entries(row)[variant][key] for variant in pair)), results.judge(row, key, pair).value]


def grid(head: list[str], body: list[list[str]], text_columns: int = 2) -> str:
    rule = ["---"] * text_columns + ["---:"] * (len(head) - text_columns)
    return "\n".join("| " + " | ".join(line) + " |" for line in [head, rule, *body])


def defaults_table(rows: list[Row], results: Results) -> str:
    """One line for each load and figure."""
    body = [[row.title if key == row.shown[0] else "", UNITS[key],
             *(figure_cell(results, row, key, variant) for variant in DEFAULTS),
             *ratio_cells(results, row, key, DEFAULTS_PAIR)]
            for row in rows for key in row.shown]
    return grid(["Load", "Unit", "Kafka", "Troupe", "Troupe ÷ Kafka", "Troupe is"], body)


def guarantees_table(rows: list[Row], results: Results) -> str:
    """The first figure of each load that the guarantees affect. Empty if there is none."""
    pairs = [pair for pair in RATIOS if pair != DEFAULTS_PAIR]
    body = []
    for row in rows:
        cells = ["" if set(pair) & set(row.shares) else ", ".join(filter(None, ratio_cells(results, row, row.shown[0], pair)))
                 for pair in pairs]
        if any(cells):
            body.append([row.title, UNITS[row.shown[0]], *cells])
    return grid(["Load", "Unit", *(RATIOS[pair] for pair in pairs)], body) if body else ""


def null_table(rows: list[Row], results: Results) -> str:
    """Empty if the broker that keeps nothing has served none of the loads."""
    body = [[row.title, UNITS[row.shown[0]], figure_cell(results, row, row.shown[0], "null")]
            for row in rows if "null" in results.entries(row)]
    return grid(["Load", "Unit", VARIANTS["null"].title], body) if body else ""


def glance(rows: list[Row], results: Results) -> str:
    """The README's table."""
    body = []
    for name, kafka, title in HEADLINES:
        row, pair = next(row for row in rows if row.name == name), ("troupe", kafka)
        if results.has(row, pair):
            key = row.shown[0]
            ours, theirs = (results.entries(row)[variant][key] for variant in pair)
            unit = f"{UNITS[key].removeprefix('p50 ')}, {'higher' if key in HIGHER_IS_BETTER else 'lower'} is better"
            body.append([title, unit, short(statistics.median(theirs)), short(statistics.median(ours)), ratio(ours, theirs),
                         results.judge(row, key, pair).value])
    return grid(["Load", "Unit", "Kafka", "Troupe", "Troupe ÷ Kafka", "Troupe is"], body)


def sections(rows: list[Row]) -> dict[str, list[Row]]:
    found: dict[str, list[Row]] = {}
    for row in rows:
        found.setdefault("Three nodes" if row.nodes > 1 else "A simulated cloud volume" if row.volumes else "One node", []).append(row)
    return found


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


def setup() -> dict[str, str]:
    return {"machine": machine(), "kafka": node.Kafka.fetch(), "librdkafka": said_by("pkg-config", "--modversion", "rdkafka")}


def text(rows: list[Row], results: Results) -> str:
    facts, measured = results.setup, [row for row in rows if row.name in results.rows]
    lines = [f"Machine: {facts['machine']}."]
    if results.disk:
        disk = {key: figure([probe[key] for probe in results.disk]) for key in results.disk[0]}
        lines += [f"Without a broker the disk syncs {disk['write_mb_s']} MB/s, reads {disk['read_mb_s']} MB/s "
                  f"and takes {disk['sync_ms']} ms to sync 4 KiB."]
    most = max((results.rows[row.name].count(variant) for row in measured for variant in row.variants), default=0)
    runs = f"{facts['runs']} to {most}" if most > facts["runs"] else facts["runs"]
    lines += [f"Apache Kafka {facts['kafka']}, librdkafka {facts['librdkafka']}. "
              f"Each figure is the median of {runs} runs, and ± is half their range.",
              f"A run takes {facts['seconds']} s, or {facts['steady_seconds']} s with a consumer group. "
              f"{CLIENT_MARK} marks a rate that the client limits."]
    if missing := [row.title for row in rows if row not in measured]:
        lines += [f"Not measured: {'; '.join(missing)}."]
    tables = {title: defaults_table(members, results) for title, members in sections(measured).items()}
    tables["With equal guarantees"] = guarantees_table(measured, results)
    tables["Without a log"] = null_table(measured, results)
    for title, content in tables.items():
        lines += ["", f"### {title}", "", content] if content else []
    return "\n".join(lines)


def bars(entries: Entries) -> list[chart.Bar]:
    rates = {variant: statistics.median(entries[variant]["mb_s"]) for variant in PAIRS if variant in entries}
    return [chart.Bar(variant, rate, short(rate) + mark(entries, variant)) for variant, rate in rates.items()]


def replace_between(path: pathlib.Path, begin: str, end: str, content: str) -> None:
    before, rest = path.read_text().split(begin, 1)
    path.write_text(f"{before}{begin}\n{content}\n{end}{rest.split(end, 1)[1]}")


def write_tables(root: pathlib.Path, rows: list[Row], results: Results) -> None:
    replace_between(root / "docs/performance.md", BEGIN, END, text(rows, results))
    replace_between(root / "README.md", GLANCE_BEGIN, GLANCE_END, glance(rows, results))


def write_chart(root: pathlib.Path, rows: list[Row], results: Results) -> None:
    rates = [row for row in rows if "mb_s" in row.shown and "kafka" in results.entries(row)]
    chart.write(root / "docs/performance.svg",
                {title: {row.title: bars(results.entries(row)) for row in members} for title, members in sections(rates).items()},
                f"MB/s, each load scaled to its longest bar. {CLIENT_MARK} The client is the limit.")
