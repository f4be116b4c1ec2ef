"""The schema registry: loading 100,000 schemas, lookups, and what validating ids costs producers.

  schema_registry_load.py [--quick] [load] [lookups] [validation]

Each figure is measured beside a baseline: a start without the registry, the admin listener's /health/live, and a topic
without validation. Needs wrk and kcat, and TROUPE_BIN and TROUPE_COMPARE_PROGRAMS unless build/release exists.
"""

import argparse
import json
import pathlib
import re
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import loads
import node
import process
from report import check, check_equal
from schema_registry import TOPIC, RegistryCluster, RegistryNode, avro_record

SCHEMAS, VERSIONS = 100_000, 5


def schema_of(number):
    return avro_record(*(f"field_{number}_{i}?" for i in range(10)), name=f"Event{number // VERSIONS}")


def fill(address):
    """Writes the schemas to _schemas as another registry would."""
    lines = []
    for number in range(SCHEMAS):
        place = {"subject": f"topic-{number // VERSIONS}-value", "version": number % VERSIONS + 1}
        parts = (
            {"keytype": "SCHEMA", **place, "magic": 1},
            {**place, "id": number + 1, "schema": schema_of(number), "deleted": False},
        )
        lines.append("\t".join(json.dumps(part, separators=(",", ":")) for part in parts))
    done = process.run(["kcat", "-P", "-b", address, "-t", TOPIC, "-K", "\t"], 120, "\n".join(lines).encode())
    check_equal(done.returncode, 0, done.stderr.decode())


def load(options):
    broker = RegistryNode()
    with node.Node(broker.folder, settings={"admin_listener": "off"}) as plain:
        plain.create_topic(TOPIC, configs={"cleanup.policy": "compact"})
        fill(plain.address)
        plain.stop()
    times = {plain: [], broker: []}
    for _ in range(options.runs):
        for one, figures in times.items():
            began = time.monotonic()
            with one:
                if one is broker:
                    broker.registry.ok("GET", f"/schemas/ids/{SCHEMAS}")
                figures.append((time.monotonic() - began, process.rss_bytes(one.pid) / 1e6))
                one.stop()
    for name, figures in zip(
        ("without the registry", f"until schema {SCHEMAS:,} is served"), times.values(), strict=True
    ):
        seconds, megabytes = map(statistics.median, zip(*figures, strict=True))
        print(f"start {name}: {seconds:.2f} s, {megabytes:.0f} MB resident", flush=True)


def requests_per_second(url, folder, request, seconds):
    """`request` is a Lua expression with the arguments of wrk.format."""
    script = folder / "requests.lua"
    script.write_text(f"request = function() return wrk.format({request}) end")
    report = process.run(["wrk", "-t1", "-c32", f"-d{seconds}s", "-s", script, url], seconds + 30).stdout.decode()
    check("Non-2xx" not in report and "Socket errors" not in report, report)
    return float(re.search(r"Requests/sec:\s+([\d.]+)", report)[1])


def lookups(options):
    brokers = RegistryCluster()
    option = brokers.settings.pop("schema_registry_listener")
    brokers.settings["auto_leader_rebalance_enable"] = (
        "false"  # a new leader would load the schemas during a measurement
    )
    brokers.members[0].admin = f"127.0.0.1:{brokers.fresh_port()}"
    brokers.write()
    with brokers:
        brokers.create_topic(TOPIC, configs={"cleanup.policy": "compact"})
        fill(brokers.address)
        brokers.stop()
        brokers.settings["schema_registry_listener"] = option
        brokers.write()
        brokers.start()
        leader = brokers.registry_leader()
        follower = next(member for member in brokers.members if member is not leader)
        follower.registry.ok("GET", f"/schemas/ids/{SCHEMAS}")
        baseline = requests_per_second(
            f"http://{brokers.members[0].admin}", brokers.folder, '"GET", "/health/live"', options.seconds
        )
        print(f"/health/live: {baseline:,.0f} requests/s", flush=True)
        body = json.dumps({"schema": schema_of(0)})
        for name, request in (
            ("by id, 1,000 in use", '"GET", "/schemas/ids/" .. math.random(1000)'),
            ("by id, all in use", f'"GET", "/schemas/ids/" .. math.random({SCHEMAS})'),
            (
                "latest version",
                f'"GET", "/subjects/topic-" .. math.random({SCHEMAS // VERSIONS - 1}) .. "-value/versions/latest"',
            ),
            ("by schema", f'"POST", "/subjects/topic-0-value", {{}}, [==[{body}]==]'),
        ):
            here, there = (
                requests_per_second(one.registry.url, brokers.folder, request, options.seconds)
                for one in (leader, follower)
            )
            print(
                f"{name}: {here:,.0f}/s on the leader ({here / baseline:.0%}), {there:,.0f}/s on another node ({there / baseline:.0%})",
                flush=True,
            )


def validation(options):
    for size, records in ((1024, 16), (100, 160)):
        with RegistryNode() as broker:
            results = {
                broker.create_topic(
                    name,
                    configs={
                        "confluent.value.schema.validation": name,
                        "retention.bytes": 256 << 20,
                        "segment.bytes": 64 << 20,
                    },
                ): []
                for name in ("false", "true")
            }
            schema_id = broker.registry.register("true-value", schema_of(0))
            for run in range(options.runs):
                for topic in sorted(results, reverse=run % 2):
                    results[topic].append(
                        loads.load(
                            broker,
                            "produce",
                            topic,
                            1,
                            program=loads.LEAN,
                            size=size,
                            records=records,
                            schema_id=schema_id,
                            messages=options.seconds * records * 10_000,
                        )
                    )
        for key, unit in (("mb_s", "MB/s"), ("broker_cpu_s_per_gb", "CPU s/GB")):
            without, checked = (statistics.median(one[key] for one in figures) for figures in results.values())
            print(
                f"{size} B records: {without:.2f} {unit} without validation, {checked:.2f} with it ({checked / without - 1:+.1%})",
                flush=True,
            )


def main():
    parts = {part.__name__: part for part in (load, lookups, validation)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--runs", type=int, default=5)
    parser.add_argument("parts", nargs="*", metavar="|".join(parts))
    options = parser.parse_args()
    options.seconds = 2 if options.quick else 5
    if unknown := set(options.parts) - set(parts):
        parser.error(f"unknown: {', '.join(unknown)}")
    for name in options.parts or parts:
        parts[name](options)


if __name__ == "__main__":
    main()
