"""Troupe beside Apache Kafka and a broker that keeps nothing, under the same loads on the same machine.

The systems take turns after a warm-up. Results go to build/compare/results.json. A complete run also
replaces the tables and the chart in the manual; a run of selected rows or systems only prints its table.
BASELINE=PROGRAM adds another build of Troupe, whose figures are only printed.
"""
import argparse
import contextlib
import itertools
import json
import os
import pathlib
import shutil
import subprocess
import sys
import time
import traceback

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cloud_volume  # noqa: E402
import clusters  # noqa: E402
import disk  # noqa: E402
import loads  # noqa: E402
import node  # noqa: E402
import process  # noqa: E402
import rows  # noqa: E402
import steady_loads  # noqa: E402
import table  # noqa: E402
from variants import VARIANTS, Configured  # noqa: E402

RESULTS = node.ROOT / "build/compare/results.json"
LEAD_IN_MAX_S = 120


class NullBroker(node.Broker):
    """librdkafka's mock cluster as a process. It gets its topic at startup, so each topic has a new process."""

    def start(self):
        return self

    def create_topic(self, name, partitions=1, configs=None):
        self.kill()
        self.log.unlink(missing_ok=True)
        self.process = process.launch([loads.PROGRAMS / "compare-null-broker", f"{name}:{partitions}"], self.log, stdin=subprocess.PIPE)
        said = process.wait_until(lambda: self.log.read_text().endswith("\n") and self.log.read_text(), 20, "null broker")
        self.port = int(said.strip().rsplit(":", 1)[1])
        return name


@contextlib.contextmanager
def running(system, row, options, volumes):
    folder = pathlib.Path(process.workdir(f"compare-{system}"))
    broker = NullBroker(folder) if system == "null" else clusters.make(system, folder, row.nodes)
    relay = clusters.delay_replication(broker, row.round_trip_ms) if row.round_trip_ms is not None else None
    try:
        if volumes:
            clusters.place_on(broker, volumes)
        elif system != "null" and (row.nodes == 1 or row.tls) and not row.cold:
            clusters.add_tls(broker)
        broker.start()
        if system != "null" and not row.cold:
            warm_up(Configured(broker, VARIANTS[system]), row, options)
        yield broker
    finally:
        if relay:
            relay.kill()
        broker.kill()
        shutil.rmtree(folder, ignore_errors=True)


def warm_up(broker, row, options):
    loads.past_producers(broker)
    warm_at = time.monotonic() + options.warm_up * row.nodes
    warm_up_loads = itertools.cycle([rows.SHORT_QUEUE, rows.LEAN.once])
    while time.monotonic() < warm_at:
        with new_topic(broker) as topic:
            next(warm_up_loads)(broker, topic, options)
    # Kafka answers one request of a connection in each round trip, so it would take minutes for each period.
    if not row.round_trip_ms:
        steady_loads.warm_up(broker)


@contextlib.contextmanager
def new_topic(broker):
    """A name, or a prefix, for a load's topics. Deletes them afterwards, which returns their disk space and page cache."""
    topic = f"load-{time.monotonic_ns()}"
    disk.wait_until_quiet(broker.folder, quiet_s=0.2)
    yield topic
    if broker.alive() and broker.variant.system != "null":
        with broker.connect(120) as connection:
            for name in connection.metadata()[1]:
                if name.startswith(topic):
                    connection.delete_topic(name)
        places = [broker.folder, *str(getattr(broker, "settings", {}).get("log.dirs", getattr(broker, "data", ""))).split(",")]
        process.wait_until(lambda: not any(name.startswith(topic) for place in places for _, names, _ in os.walk(place) for name in names),
                           120, "the topic's files to be deleted", 0.1)


def lead_in(row, broker, topic, options):
    """Runs the load until its rate has stopped rising, and the disk gets as much as the broker does."""
    period, best_mb_s, began = argparse.Namespace(**vars(options) | {"seconds": 2}), 0, time.monotonic()
    while time.monotonic() < began + LEAD_IN_MAX_S:
        before_mb = disk.unwritten_mb()
        figures = row.once(broker, topic, period)
        reaches_disk = disk.unwritten_mb() - before_mb < figures["mb_s"] * figures["seconds"] * row.nodes / 10
        if reaches_disk and figures["mb_s"] < 1.1 * best_mb_s:
            print(f"  {broker.variant.title}: steady after {time.monotonic() - began:.0f} s", flush=True)
            return
        best_mb_s = max(best_mb_s, figures["mb_s"])
    raise AssertionError(f"{broker.variant.title} is not steady after {LEAD_IN_MAX_S} s")


def runs_of(row, brokers, options):
    """Yields the variant and the figures of each counted run."""
    runs = range(row.runs or options.runs)
    if row.sustained:
        for name, broker in brokers.items():
            with new_topic(broker) as topic:
                lead_in(row, broker, topic, options)
                yield from ((name, row.once(broker, topic, options)) for _ in runs)
        return
    if row.warm_up and not row.cold:
        for broker in {broker.variant.system: broker for name, broker in brokers.items() if name != "null"}.values():
            with new_topic(broker) as topic:
                row.once(broker, topic, argparse.Namespace(**vars(options) | {"seconds": 1}))
    for _, (name, broker) in itertools.product(runs, brokers.items()):
        with new_topic(broker) as topic:
            yield name, row.once(broker, topic, options)


def measure(row, brokers, options):
    """The values of each shown figure and of those that reveal a limit in the client, by variant."""
    values = {name: {} for name in brokers if row.runs_on(name)}
    for name, figures in runs_of(row, {name: brokers[name] for name in values}, options):
        kept = {key: figures[key] for key in row.shown}
        if "mb_s" in kept:
            kept |= {key: figures[key] for key in ("client_cores", "lean_mb_s") if key in figures}
        print(f"  {name:13} {row.name}: " + ", ".join(f"{k} {v:.4g}" for k, v in kept.items()), flush=True)
        for key, value in kept.items():
            values[name].setdefault(key, []).append(value)
    return values | {name: values[other] for name, other in row.shares.items() if other in values}


def start_variants(sharing: list[rows.Row], options: argparse.Namespace, stack: contextlib.ExitStack) -> dict[str, Configured]:
    """The variants of one system share its processes."""
    wanted = {name: variant for name, variant in VARIANTS.items()
              if name in options.variants and variant.system in options.systems and any(row.runs_on(name) for row in sharing)}
    volumes = [stack.enter_context(cloud_volume.mounted()) for _ in range(sharing[0].volumes)]
    systems = {system: stack.enter_context(running(system, sharing[0], options, volumes))
               for system in dict.fromkeys(variant.system for variant in wanted.values())}
    brokers = {name: Configured(systems[variant.system], variant) for name, variant in wanted.items()}
    for broker in brokers.values():
        if volumes and broker.variant.syncs:
            cloud_volume.check_delay(broker)
    return brokers


def measure_all(selected, options):
    folder = pathlib.Path(process.workdir("compare-disk"))
    results = {"machine": table.machine(), "runs": options.runs, "seconds": options.seconds, "steady_seconds": options.steady_seconds,
               "disk": [], "rows": {}}
    for _, group in itertools.groupby(selected, lambda row: row.name if row.cold else (row.nodes, row.volumes, row.round_trip_ms, row.tls)):
        sharing = list(group)
        disk.wait_until_quiet(folder)
        results["disk"].append(disk.limits(folder))
        with contextlib.ExitStack() as stack:
            brokers = start_variants(sharing, options, stack)
            for row in sharing:
                print(f"{time.strftime('%T')} {row.name}: {row.title}", flush=True)
                try:
                    results["rows"][row.name] = measure(row, brokers, options)
                except Exception:  # the other rows are still worth having
                    traceback.print_exc()
                RESULTS.parent.mkdir(parents=True, exist_ok=True)
                RESULTS.write_text(json.dumps(results, indent=1))
    return results


def arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rows", default=os.environ.get("ROWS", ""), help="parts of row names, separated by commas")
    parser.add_argument("--systems", default=os.environ.get("SYSTEMS", "kafka,null,troupe"), type=lambda text: text.split(","))
    parser.add_argument("--variants", default=os.environ.get("VARIANTS") or ",".join(VARIANTS), type=lambda text: text.split(","),
                        help=f"of {', '.join(VARIANTS)}")
    parser.add_argument("--runs", type=int, default=int(os.environ.get("RUNS") or 3))
    parser.add_argument("--seconds", type=int, default=int(os.environ.get("RUN_SECONDS") or 3), help="of load in each run")
    parser.add_argument("--steady-seconds", type=int, default=10, help="of each run at a fixed rate with a consumer group")
    parser.add_argument("--warm-up", type=int, default=8, help="seconds of load per node before the first row")
    parser.add_argument("--fetch-mb", type=int, default=1200)
    parser.add_argument("--table-only", action="store_true", help="only write the table again")
    options = parser.parse_args()
    if clusters.BASELINE:
        options.systems.append("baseline")
    if unknown := set(options.variants) - set(VARIANTS):
        parser.error(f"unknown variants {', '.join(sorted(unknown))}: choose from {', '.join(VARIANTS)}")
    return options


def main():
    options = arguments()
    selected = rows.select(filter(None, options.rows.split(",")))
    results = json.loads(RESULTS.read_text()) if options.table_only else measure_all(selected, options)
    print(table.text(selected, results))
    if all(set(results["rows"].get(row.name, ())) >= set(row.variants) for row in rows.ROWS):
        table.write(node.ROOT / "docs/performance.md", rows.ROWS, results)
    failed = sum(row.name not in results["rows"] for row in selected)
    print(f"{len(selected) - failed} passed, {failed} failed, 0 skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
