"""Records the fixtures in data/RELEASE from that release. Run it when a fixture must cover more, never to make a test
pass.

  tests/system/upgrade/build_release.sh 0.9.0
  cmake --build build/released/0.9.0/build/release --target example-tickets
  TROUPE_BIN="$(realpath build/released/0.9.0/program)" PYTHONPATH=tests/support \\
    python3 tests/system/release/make_fixtures.py 0.9.0 build/released/0.9.0 [part of a fixture's name ...]

Only the previous release has example sources and lists of its surface. Delete those of the release before it.
"""

import functools
import json
import os
import pathlib
import subprocess
import sys

import process
import released
import stored_features
import stored_groups
import stored_letters
import stored_pipeline
import stored_restores
import stored_scripts
import stored_services
import stored_state
import stored_web
import stored_work
import surface
from report import Cases, check, check_equal

RELEASE, SOURCE = sys.argv[1], pathlib.Path(sys.argv[2])
DATA = released.DATA / RELEASE
fixtures = Cases("fixtures")
# The fixtures store listener ports; these are outside the range that running tests use.
os.environ["TROUPE_TEST_PORTS"] = "30000-30999"


def pack(name, folder, paths):
    for file in (file for path in paths for file in path.rglob("*.journal")):
        subprocess.run(["fallocate", "--dig-holes", file], check=True)
    subprocess.run(
        [
            "tar",
            "--create",
            "--xz",
            "--sparse",
            "--hole-detection=raw",
            "--sort=name",
            "--owner=0",
            "--group=0",
            "--numeric-owner",
            "--file",
            DATA / f"{name}.tar.xz",
            "--directory",
            folder,
            *(path.relative_to(folder) for path in paths),
        ],
        check=True,
    )


def pack_deployment(name, broker):
    directories = [directory for one in released.nodes_of(broker) for directory in released.data_directories(one)]
    others = [*broker.folder.glob("store"), *broker.folder.glob("source/data")]
    pack(name, broker.folder, [broker.folder / "expected.json", *directories, *others])


def record(part, lines):
    lines = set(lines)
    lines -= {line.rpartition(" ")[0] for line in lines if ": $" in line}  # a JSON key's type implies the key
    (DATA / f"{part}.txt").write_text("".join(f"{line}\n" for line in sorted(lines)))


def data_directories(name):
    with released.deployment(name, process.workdir(name), RELEASE) as broker:
        nodes, producer = released.nodes_of(broker), stored_state.populate(broker)
        features = None if RELEASE == released.FIRST else stored_features.populate(broker, released.COUNTERS[RELEASE])
        services = stored_services.populate(broker) if RELEASE >= released.THIRD else None
        streams = stored_groups.populate(broker) if RELEASE >= released.FOURTH else None
        stored_state.write_idempotent(broker, producer, range(8))
        expected = broker.folder / "expected.json"
        expected.write_text(
            json.dumps(
                {
                    "producer": producer,
                    "features": features,
                    "services": services,
                    "streams": streams,
                    "state": stored_state.observe(nodes[0]),
                },
                indent=1,
            )
        )
        if name.endswith("stopped"):
            check_equal(broker.stop(), 0, "exit code")
    for one in nodes:  # leaving the block has killed them
        check(not stored_state.in_segments(one, b"number 7"), "the last records must be in the journal alone")
    pack_deployment(name, broker)


def unfinalized(name, origin, fixture):
    """Opens a fixture of the release `origin`, and adds records, offsets, state, an object and a metadata snapshot."""
    with released.restore(fixture, origin) as broker:
        file, first = broker.folder / "expected.json", released.nodes_of(broker)[0]
        expected = json.loads(file.read_text())
        stored_state.check_state(first, expected["state"])
        first.produce(broker.create_topic("later", 2), ["one", "two", "three"])
        released.force_snapshot(broker, "later")
        first.produce("events", ["later"], "-p", 0)
        first.command("group", "reset-offsets", "later", "--topic", "later", "--to", "end")
        written = expected["state"]["topic idempotent"]["records"]
        stored_state.write_idempotent(broker, expected["producer"], range(written, written + 2))
        if origin >= released.THIRD:
            stored_features.count_orders(first, released.COUNTERS[origin], 1)
            expected["features"]["rounds of orders"] = 2
            stored_services.archive(broker, "archived later")
            expected["services"]["archived"] = [*stored_services.ARCHIVED, "archived later"]
        expected["state"] = stored_state.observe(first)
        file.write_text(json.dumps(expected, indent=1))
        check_equal(released.feature_levels(broker)["metadata.version"], released.LEVELS[origin], "metadata.version")
        check_equal(broker.stop(), 0, "exit code")
    pack_deployment(name, broker)


for fixture in released.DATA_FIXTURES:
    fixtures.add(fixture, functools.partial(data_directories, fixture))
if RELEASE >= released.FIFTH:
    fixtures.add(stored_work.FIXTURE, lambda: pack(stored_work.FIXTURE, *stored_work.populate(SOURCE)))
if RELEASE >= released.SIXTH:
    fixtures.add(stored_pipeline.FIXTURE, lambda: pack(stored_pipeline.FIXTURE, *stored_pipeline.populate()))
if RELEASE >= released.SEVENTH:
    fixtures.add(stored_scripts.FIXTURE, lambda: pack(stored_scripts.FIXTURE, *stored_scripts.populate()))
if RELEASE >= released.EIGHTH:
    fixtures.add(stored_web.FIXTURE, lambda: pack(stored_web.FIXTURE, *stored_web.populate()))
    fixtures.add(stored_restores.FIXTURE, lambda: pack(stored_restores.FIXTURE, *stored_restores.populate(RELEASE)))
if RELEASE >= released.NINTH:
    fixtures.add(stored_letters.FIXTURE, lambda: pack(stored_letters.FIXTURE, *stored_letters.populate()))
if RELEASE == released.NINTH:  # the last release that serves at every level
    for fixture, older in released.UNFINALIZED_FIXTURES.items():
        fixtures.add(fixture, functools.partial(unfinalized, fixture, *older))
if RELEASE == released.PREVIOUS:
    sources = [*sorted(SOURCE.glob("examples/*.*")), SOURCE / "config/topologies"]
    fixtures.add("sources", lambda: pack("sources", SOURCE, sources))
    fixtures.add("command_line", lambda: record("command_line", surface.command_line()))
    # Only what every run shows: a key that depends on timing is no promise.
    fixtures.add(
        "running_cluster",
        lambda: record("running_cluster", set.intersection(*(set(surface.running_cluster()) for _ in range(5)))),
    )

if __name__ == "__main__":
    sys.exit(fixtures.run(only=sys.argv[3:]))
