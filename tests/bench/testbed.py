"""Runs the brokers of one section of `make compare` at a time, and measures rounds of runs on them."""

import argparse
import contextlib
import glob
import itertools
import pathlib
import shutil
import subprocess
import time
from collections.abc import Iterator

import cloud_volume
import clusters
import disk
import loads
import node
import process
import rows
import steady_loads
from results import Measured, Results
from rows import Row
from variants import VARIANTS, Configured

LEAD_IN_MAX_S = 120


class NullBroker(node.Broker):
    """librdkafka's mock cluster as a process. It gets its topic at startup, so each topic has a new process."""

    def start(self) -> NullBroker:
        return self

    def create_topic(self, name: str, partitions: int = 1, configs: dict[str, str] | None = None) -> str:
        self.kill()
        self.log.unlink(missing_ok=True)
        program = loads.PROGRAMS / "compare-null-broker"
        self.process = process.launch([program, f"{name}:{partitions}"], self.log, stdin=subprocess.PIPE)
        process.wait_until(lambda: self.log.read_text().endswith("\n"), 20, "null broker")
        self.port = int(self.log.read_text().strip().rsplit(":", 1)[1])
        return name


def lasting(options: argparse.Namespace, seconds: int) -> argparse.Namespace:
    return argparse.Namespace(**vars(options) | {"seconds": seconds})


@contextlib.contextmanager
def running(system: str, row: Row, options: argparse.Namespace, volumes: list[pathlib.Path]) -> Iterator[node.Broker]:
    folder = pathlib.Path(process.workdir(f"compare-{system}"))
    broker = NullBroker(folder) if system == "null" else clusters.make(system, folder, row.nodes)
    relay = clusters.delay_replication(broker, row.round_trip_ms) if row.round_trip_ms is not None else None
    try:
        if volumes:
            clusters.place_on(broker, volumes)
        elif system != "null" and row.nodes == 1 and not row.cold:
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


def warm_up(broker: Configured, row: Row, options: argparse.Namespace) -> None:
    """Only Kafka compiles its code at run time, so Troupe gets each load just once."""
    loads.past_producers(broker)
    warm_up_loads = [rows.SHORT_QUEUE, rows.LEAN.once]
    if broker.variant.system != "kafka":
        for load in warm_up_loads:
            with new_topic(broker) as topic:
                load(broker, topic, lasting(options, 1))
        return
    warm_at = time.monotonic() + options.warm_up * row.nodes
    in_turn = itertools.cycle(warm_up_loads)
    while time.monotonic() < warm_at:
        with new_topic(broker) as topic:
            next(in_turn)(broker, topic, options)
    # Kafka answers one request of a connection in each round trip, so it would take minutes for each period.
    if options.warm_up and not row.round_trip_ms:
        steady_loads.warm_up(broker)


def delete_topics(broker: Configured, prefix: str) -> None:
    patterns = loads.file_patterns(broker, prefix)
    with broker.connect(120) as connection:
        for name in connection.metadata()[1]:
            if name.startswith(prefix):
                connection.delete_topic(name)
    process.wait_until(lambda: not any(map(glob.glob, patterns)), 120, "the topic's files to be deleted", 0.1)


@contextlib.contextmanager
def new_topic(broker: Configured) -> Iterator[str]:
    """A name, or a prefix, for a load's topics. Deletes them afterwards, to return their disk space and page cache."""
    topic = f"load-{time.monotonic_ns()}"
    disk.wait_until_quiet(broker.folder, quiet_s=0.2)
    yield topic
    if broker.alive() and broker.variant.system != "null":
        delete_topics(broker, topic)


def lead_in(row: Row, broker: Configured, topic: str, options: argparse.Namespace) -> None:
    """Runs the load until its rate has stopped rising, and the disk gets as much as the broker does."""
    best_mb_s, began = 0, time.monotonic()
    while time.monotonic() < began + LEAD_IN_MAX_S:
        before_mb = disk.unwritten_mb()
        figures = row.once(broker, topic, lasting(options, 2))
        reaches_disk = disk.unwritten_mb() - before_mb < figures["mb_s"] * figures["seconds"] * row.nodes / 10
        # The unwritten data are those of the whole machine, so another process can hide their growth.
        exceeds_volumes = row.volumes and figures["mb_s"] > row.volumes * cloud_volume.MB_S
        if reaches_disk and not exceeds_volumes and figures["mb_s"] < 1.1 * best_mb_s:
            print(f"  {broker.variant.title}: steady after {time.monotonic() - began:.0f} s", flush=True)
            return
        best_mb_s = max(best_mb_s, figures["mb_s"])
    raise AssertionError(f"{broker.variant.title} is not steady after {LEAD_IN_MAX_S} s")


def turn(row: Row, broker: Configured, options: argparse.Namespace, runs: int) -> list[loads.Figures]:
    """So many runs of one variant on a new topic."""
    with new_topic(broker) as topic:
        if row.series:
            return row.once(broker, topic, options, runs)
        if row.sustained and options.warm_up:
            lead_in(row, broker, topic, options)
        return [row.once(broker, topic, options) for _ in range(runs)]


def kept_figures(row: Row, figures: loads.Figures) -> loads.Figures:
    """Those that are shown, and those that reveal a limit in the client."""
    kept = {key: figures[key] for key in row.shown}
    if "mb_s" in kept:
        kept |= {key: figures[key] for key in ("client_cores", "lean_mb_s") if key in figures}
    return kept


class Testbed(contextlib.AbstractContextManager):
    def __init__(self, selected: list[Row], options: argparse.Namespace, results: Results, build: str) -> None:
        self.selected, self.options, self.results, self.build = selected, options, results, build
        self.section: str | None = None
        self.brokers: dict[str, Configured] = {}
        self.warm_rows: set[tuple[str, str]] = set()  # the rows and systems that have had their uncounted run
        self.stack = contextlib.ExitStack()
        self.began = time.monotonic()

    def __exit__(self, *_: object) -> None:
        self.stop()

    def announce(self, text: str) -> None:
        minutes, seconds = divmod(int(time.monotonic() - self.began), 60)
        print(f"{minutes:02}:{seconds:02} {text}", flush=True)

    def stop(self) -> None:
        self.section, self.brokers, self.warm_rows = None, {}, set()
        self.stack.close()

    def start(self, row: Row) -> None:
        """The variants of one system share its processes. Troupe starts first, and settles while Kafka warms up."""
        self.stop()
        self.announce(f"section {row.section}")
        if not row.volumes:
            folder = pathlib.Path(process.workdir("compare-disk"))
            disk.wait_until_quiet(folder)
            self.results.disk.append(disk.limits(folder))
        members = [one for one in self.selected if one.section == row.section]
        wanted = {name: VARIANTS[name] for name in self.options.variants if any(one.runs_on(name) for one in members)}
        volumes = [self.stack.enter_context(cloud_volume.mounted()) for _ in range(row.volumes)]
        systems = {}
        for system in sorted({variant.system for variant in wanted.values()}, key=lambda name: (name == "kafka", name)):
            self.announce(f"starting {system}")
            systems[system] = self.stack.enter_context(running(system, row, self.options, volumes))
        self.brokers = {name: Configured(systems[variant.system], variant) for name, variant in wanted.items()}
        for broker in self.brokers.values():
            if volumes and broker.variant.syncs:
                cloud_volume.check_delay(broker)
        self.section = row.section

    def prepare(self, row: Row) -> None:
        if row.section != self.section:
            self.start(row)
        for name, broker in self.brokers.items():
            if row.replays and row.runs_on(name) and not broker.backlogs:
                self.announce(f"writing the topics that {name} replays")
                loads.write_backlogs(broker, self.options)
                # Otherwise the variant that wrote last would read a part from its broker's own cache.
                with new_topic(broker) as topic:
                    loads.lean_fill(broker, topic, self.options.fetch_mb // 3)

    def measure(self, row: Row, variants: list[str] | None, round_number: int) -> Measured:
        brokers = {
            name: one for name, one in self.brokers.items() if row.runs_on(name) and name in (variants or [name])
        }
        if round_number % 2:  # No variant always follows the same one.
            brokers = dict(reversed(brokers.items()))
        self.announce(f"{row.name}: {row.title}" + (", more runs" if round_number else ""))
        try:
            self.run_uncounted(row, brokers)
            return self.run_round(row, brokers)
        except Exception:
            self.section = None  # The next row gets new brokers, without what this one has left behind.
            raise

    def run_uncounted(self, row: Row, brokers: dict[str, Configured]) -> None:
        if not row.warm_up or row.cold or row.sustained:
            return
        for system, broker in {broker.variant.system: broker for broker in brokers.values()}.items():
            if system != "null" and (row.name, system) not in self.warm_rows:
                turn(row, broker, lasting(self.options, 1), 1)
                self.warm_rows.add((row.name, system))

    def run_round(self, row: Row, brokers: dict[str, Configured]) -> Measured:
        measured = Measured({name: {} for name in brokers}, dict.fromkeys(brokers, 0.0), build=self.build)
        runs = row.runs or self.options.runs
        turns = [runs] if row.sustained or row.series else [1] * runs
        for runs_in_turn, (name, broker) in itertools.product(turns, brokers.items()):
            began = time.monotonic()
            for figures in turn(row, broker, self.options, runs_in_turn):
                kept = kept_figures(row, figures)
                print(f"  {name:13} " + ", ".join(f"{key} {value:.4g}" for key, value in kept.items()), flush=True)
                for key, value in kept.items():
                    measured.runs[name].setdefault(key, []).append(value)
            measured.round_s[name] += time.monotonic() - began
        for broker in brokers.values():
            if broker.alive():
                measured.peak_mb[broker.variant.system] = loads.peak_mb(broker)
        return measured
