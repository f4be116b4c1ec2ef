"""The table of docs/performance.md: medians, spread and ratios, with the facts of the machine. The rest of the page stays."""
import os
import platform
import re
import statistics
import subprocess
import tempfile

import node

BEGIN, END = "<!-- measured: written by `make compare` -->", "<!-- end of measured -->"
UNITS = {"mb_s": "{} MB/s", "broker_cpu_s_per_gb": "{} CPU s/GB", "p50_ms": "p50 {} ms", "p99_ms": "p99 {} ms",
         "bare_p50_ms": "bare 4 KiB write {} ms", "alone_p99_ms": "alone {} ms", "times": "x {}", "read_mb_s": "reader {} MB/s",
         "stock_mb_s": "librdkafka {} MB/s", "start_ms": "{} ms", "restart_ms": "{} ms", "rss_mb": "{} MB", "cpu_percent": "{} % CPU"}


def short(value):
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def figure(key, values):
    """Median, and the lowest and highest run behind it."""
    text = UNITS[key].format(short(statistics.median(values)))
    return text + (f" ({short(min(values))}–{short(max(values))})" if len(values) > 1 else "")


def cell(row, entry):
    if not entry:
        return ""
    return "<br>".join(figure(k, entry["figures"][k]) for k in row.shown)


def ratio(row, entries, other):
    """Nothing where the two were measured on different machines."""
    if "troupe" not in entries or other not in entries or entries["troupe"]["machine"] != entries[other]["machine"]:
        return ""
    parts = []
    for key in row.shown[:2]:
        ours, theirs = (statistics.median(entries[s]["figures"][key]) for s in ("troupe", other))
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
            f"Linux {platform.release()}, data on {disk_of(tempfile.gettempdir())}")


def measured(entries, machines, before):
    """The letters of a row's machines. `before` holds those of the figures that are kept."""
    for entry in entries.values():
        if entry["machine"] not in machines:
            machines.append(entry["machine"])
    return " ".join(sorted({chr(ord("A") + machines.index(e["machine"])) for e in entries.values()}
                           | set(before.split())))


def updated(row, entries, old, machines):
    """The row with its new figures; a system that was not measured in this copy of the project keeps those of the page."""
    was = next((line.split("|")[2:-1] for line in old.splitlines() if line.startswith(f"| {row.title} |")), [""] * 6)
    systems = ("kafka", "null", "troupe")
    cells = [cell(row, entries.get(s)) or kept.strip() for s, kept in zip(systems, was)]
    stays = any(kept.strip() and s not in entries for s, kept in zip(systems, was))
    return f"| {row.title} | " + " | ".join([*cells, ratio(row, entries, "kafka"), ratio(row, entries, "null"),
                                            measured(entries, machines, was[5] if stays else "")]) + " |"


def write(path, rows, results):
    """Rows that were not measured in this copy of the project stay as the page has them, and so do their machines."""
    before, rest = path.read_text().split(BEGIN, 1)
    old, rest = rest.split(END, 1)
    machines = re.findall(r"^- [A-Z]: (.*)$", old, re.M)
    lines = []
    for row in rows:
        entries = results.get(row.name, {})
        if entries:
            lines.append(updated(row, entries, old, machines))
        else:
            lines += [line for line in old.splitlines() if line.startswith(f"| {row.title} |")]
    kafka = re.search(r"<kafka.version>(.*)</", (node.ROOT / "tests/bench/pom.xml").read_text()).group(1)
    lines = ["Client and broker share the machine:", "",
             *(f"- {chr(ord('A') + number)}: {name}" for number, name in enumerate(machines)), "",
             f"Apache Kafka {kafka}; load by librdkafka {said_by('pkg-config', '--modversion', 'rdkafka')}, acks=all. Medians "
             "(lowest–highest) of up to five runs. Each ratio divides Troupe's median by the other system's.", "",
             "| load | Kafka, not synced | null broker | Troupe, synced | Troupe / Kafka | Troupe / null | machine |",
             "|---|---|---|---|---|---|---|", *lines]
    path.write_text(before + BEGIN + "\n" + "\n".join(lines) + "\n" + END + rest)
    print("\n".join(lines))
