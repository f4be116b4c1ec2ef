"""The table of docs/performance.md: medians, spread and ratios, with the facts of the machine. The rest of the page stays."""
import os
import platform
import re
import statistics
import subprocess
import tempfile

import chart
import node

BEGIN, END = "<!-- measured: written by `make compare` -->", "<!-- end of measured -->"
UNITS = {"mb_s": "{} MB/s", "broker_cpu_s_per_gb": "{} CPU s/GB", "p50_ms": "p50 {} ms", "p99_ms": "p99 {} ms",
         "bare_p50_ms": "bare 4 KiB write {} ms", "alone_p99_ms": "alone {} ms", "times": "x {}", "read_mb_s": "reads {} MB/s",
         "write_mb_s": "{} MB/s", "sync_ms": "{} ms", "start_ms": "{} ms", "restart_ms": "{} ms", "rss_mb": "{} MB", "cpu_percent": "{} % CPU"}


def short(value):
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def figure(key, values):
    """Median, and the lowest and highest run behind it."""
    text = UNITS[key].format(short(statistics.median(values)))
    return text + (f" ({short(min(values))}–{short(max(values))})" if min(values) < max(values) else "")


def cell(row, entry):
    if not entry:
        return ""
    return "<br>".join(figure(k, entry[k]) for k in row.shown)


def ratio(row, entries, other):
    if "troupe" not in entries or other not in entries:
        return ""
    parts = []
    for key in row.shown[:2]:
        ours, theirs = (statistics.median(entries[s][key]) for s in ("troupe", other))
        parts.append(f"{ours / theirs:.2f}" if theirs else "")
    return "<br>".join(parts)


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
    kafka = re.search(r"<kafka.version>(.*)</", (node.ROOT / "tests/bench/pom.xml").read_text()).group(1)
    disk = {key: figure(key, [probe[key] for probe in results["disk"]]) for key in results["disk"][0]}
    lines = [f"Machine: {results['machine']}.",
             f"Without a broker the disk syncs {disk['write_mb_s']}, {disk['read_mb_s']} and takes {disk['sync_ms']} to sync 4 KiB.",
             f"Apache Kafka {kafka}, librdkafka {said_by('pkg-config', '--modversion', 'rdkafka')}. "
             f"Medians (lowest–highest) of {results['runs']} runs with `RUN_SECONDS={results['seconds']}`.", "",
             "| Load | Kafka, not synced | Null broker | Troupe, synced | Troupe / Kafka |", "|---|---|---|---|---|"]
    for row in rows:
        entries = results["rows"].get(row.name, {})
        cells = [cell(row, entries.get(system)) for system in ("kafka", "null", "troupe")]
        lines.append("| " + " | ".join([row.title, *cells, ratio(row, entries, "kafka")]) + " |")
    return "\n".join(lines)


def write(path, rows, results):
    before, rest = path.read_text().split(BEGIN, 1)
    path.write_text(f"{before}{BEGIN}\n{text(rows, results)}\n{END}{rest.split(END, 1)[1]}")
    chart.write(path.with_suffix(".svg"),
                [(row.title, *(statistics.median(results["rows"][row.name][system]["mb_s"]) for system in ("kafka", "troupe")))
                 for row in rows if "mb_s" in row.shown and "kafka" in row.systems])
