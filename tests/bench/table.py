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
from rows import Row
from variants import PAIRS, VARIANTS

BEGIN, END = "<!-- measured: written by `make compare` -->", "<!-- end of measured -->"
UNITS = {"mb_s": "MB/s", "broker_cpu_s_per_gb": "CPU s/GB", "p50_ms": "p50 ms", "p99_ms": "p99 ms",
         "bare_p50_ms": "bare 4 KiB write, ms", "alone_p99_ms": "alone, p99 ms", "times": "factor",
         "cold_p99_ms": "cold, p99 ms", "warm_p99_ms": "warm, p99 ms", "warm_mb_s": "warm replay, MB/s",
         "drain_s": "s to drain", "ack_p99_ms": "producer, p99 ms",
         "start_ms": "ms", "restart_ms": "ms", "rss_mb": "MB", "cpu_percent": "% CPU"}
GLANCE_BEGIN, GLANCE_END = "<!-- at a glance: written by `make compare` -->", "<!-- end of at a glance -->"
# The README shows these rows, each with this figure.
HEADLINES = {"lean": "mb_s", "replay": "mb_s", "memory": "rss_mb", "cloud-latency-1k": "p50_ms", "cloud-wide": "mb_s", "three-tls": "p99_ms"}
RATIOS = {("troupe", "kafka"): "Ratio: defaults", ("troupe-cached", "kafka"): "Ratio: Kafka's guarantees",
          ("troupe", "kafka-synced"): "Ratio: Troupe's guarantees", ("troupe", "baseline"): "Troupe / baseline"}
# A column is a variant, or the ratio of two.
GLANCE_COLUMNS = [("kafka",), ("troupe",), ("troupe-cached", "kafka"), ("troupe", "kafka-synced")]
COLUMNS = [("kafka",), ("troupe",), ("troupe", "kafka"), ("troupe-cached",), ("troupe-cached", "kafka"),
           ("kafka-synced",), ("troupe", "kafka-synced"), ("null",)]
BASELINE_COLUMNS = [("baseline",), ("troupe", "baseline")]
CLIENT_MARK, NULL_SHARE, CLIENT_CORES, LEAN_FACTOR = "†", 0.75, 0.75, 2

Entries = dict[str, dict[str, list[float]]]  # The runs of one row, by variant and figure.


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


def ratio(entries: Entries, key: str, ours: str = "troupe", theirs: str = "kafka") -> float:
    divisor = statistics.median(entries[theirs][key])
    return statistics.median(entries[ours][key]) / divisor if divisor else float("nan")


def cell(entries: Entries, key: str, column: tuple[str, ...], has_spread: bool) -> str:
    if not all(variant in entries for variant in column):
        return ""
    if len(column) == 2:
        ours, theirs = (entries[variant][key] for variant in column)
        overlaps = min(ours) <= max(theirs) and min(theirs) <= max(ours)
        value = ratio(entries, key, *column)
        return "even" if overlaps else f"**{value:{'.2f' if value >= 0.01 else '.1g'}}**"
    values = entries[column[0]][key]
    return (figure(values) if has_spread else short(statistics.median(values))) + (mark(entries, *column) if key == "mb_s" else "")


def markdown(lines: list[tuple[Row, str]], columns: list[tuple[str, ...]], measured: dict[str, Entries], has_spread: bool = True) -> str:
    """One line for each load and figure. Leaves out empty columns."""
    cells = {column: [cell(measured.get(row.name, {}), key, column, has_spread) for row, key in lines] for column in columns}
    shown = [column for column in columns if any(cells[column])]
    head = ["Load", "Unit", *(RATIOS[column] if column[1:] else VARIANTS[column[0]].title for column in shown)]
    body = [["" if number and lines[number - 1][0] is row else row.title, UNITS[key], *(cells[column][number] for column in shown)]
            for number, (row, key) in enumerate(lines)]
    return "\n".join("| " + " | ".join(line) + " |" for line in [head, ["---", "---", *["---:"] * len(shown)], *body])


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


def text(rows, results, columns=(*COLUMNS, *BASELINE_COLUMNS)):
    kafka = node.Kafka.fetch()
    disk = {key: figure([probe[key] for probe in results["disk"]]) for key in results["disk"][0]}
    lines = [f"Machine: {results['machine']}.",
             f"Without a broker the disk syncs {disk['write_mb_s']} MB/s, reads {disk['read_mb_s']} MB/s "
             f"and takes {disk['sync_ms']} ms to sync 4 KiB.",
             f"Apache Kafka {kafka}, librdkafka {said_by('pkg-config', '--modversion', 'rdkafka')}. "
             f"Each figure is the median of {results['runs']} runs, and ± is half their range.",
             f"A run takes {results['seconds']} s, or {results['steady_seconds']} s with a consumer group. "
             f"{CLIENT_MARK} marks a rate that the client limits."]
    for title, members in sections(rows).items():
        lines += ["", f"### {title}", "", markdown([(row, key) for row in members for key in row.shown], columns, results["rows"])]
    return "\n".join(lines)


def bars(entries: Entries) -> list[chart.Bar]:
    rates = {variant: statistics.median(entries[variant]["mb_s"]) for variant in PAIRS if variant in entries}
    return [chart.Bar(variant, rate, short(rate) + mark(entries, variant)) for variant, rate in rates.items()]


def replace_between(path: pathlib.Path, begin: str, end: str, content: str) -> None:
    before, rest = path.read_text().split(begin, 1)
    path.write_text(f"{before}{begin}\n{content}\n{end}{rest.split(end, 1)[1]}")


def write(path, rows, results):
    replace_between(path, BEGIN, END, text(rows, results, COLUMNS))
    headlines = [(row, HEADLINES[row.name]) for row in rows if row.name in HEADLINES]
    glance = markdown(headlines, GLANCE_COLUMNS, results["rows"], has_spread=False)
    replace_between(node.ROOT / "README.md", GLANCE_BEGIN, GLANCE_END, glance)
    chart.write(path.with_suffix(".svg"),
                {title: {row.title: bars(results["rows"][row.name]) for row in members if "mb_s" in row.shown and "kafka" in row.variants}
                 for title, members in sections(rows).items()},
                f"MB/s, each load scaled to its longest bar. {CLIENT_MARK} The client is the limit.")
