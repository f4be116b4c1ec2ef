"""Data directories that the releases wrote open whole, at the lowest served level or above, and take writes."""

import functools
import json
import re

import released
import stored_features
import stored_groups
import stored_letters
import stored_owners
import stored_pipeline
import stored_restores
import stored_scripts
import stored_services
import stored_state
import stored_web
import stored_work
from report import Cases, check_equal, expect, main
from stored_state import check_state

cases = Cases("release-data")


def other_features(release):
    """The levels that the release has finalized beside metadata.version."""
    levels = {}
    if release >= released.SECOND:
        levels |= {"group.version": 1, "share.version": 1, "transaction.version": 2}
    if release >= released.FOURTH:
        levels |= {"share.version": 2, "streams.version": 1}
    return levels


def await_skipped_schema_ids(one, state):
    """A cluster notices that it starts from copied files, as those of a fixture are, if 0.8.0 or later wrote them. Its
    registry then appends one record that skips ids. Checks the records before that one, and returns the state with it."""
    recorded = state["topic _schemas"]
    count = recorded["records"]
    expect(lambda: one.command("topic", "offsets", "_schemas")[0]["end_offset"], count + 1, "the end of _schemas")
    (topic,) = one.command("topic", "describe", "_schemas")
    with_skip = {**recorded, "partitions": [[*recorded["partitions"][0][:-1], count + 1]]}
    check_equal(stored_state.observe_topic(one, topic, count), with_skip, "the release's records of _schemas")
    return {**state, "topic _schemas": stored_state.observe_topic(one, topic)}


def check_producer_state(broker, producer, written):
    """A retry of the release's last batch is recognized, the sequence continues, and producer ids are not reused."""
    stored_state.write_idempotent(broker, producer, (written - 1, written))
    with broker.connect_leader("idempotent") as c:
        check_equal(c.new_producer()[0] > producer[0], True, "a new producer id is above the release's")


def check_writes(one):
    one.command("topic", "create", "added")
    for topic in ("added", "stamped", "thinned"):
        one.command("produce", topic, "--key-separator", ":", input=b"new:record\n")
    (resumed,) = one.command("consume", "stamped", "--group", "finished", "--from", "beginning", "--count", 1)
    check_equal((resumed["offset"], resumed["value"]), (50, "record"), "where the group resumes")


def recorded(broker):
    return json.loads((broker.folder / "expected.json").read_text())


def check_whole(broker, name, release):
    """Checks the level and all that the release has stored, and adds to it. Returns the state after that."""
    expected, first = recorded(broker), released.nodes_of(broker)[0]
    released.check_level(broker, release)
    if release >= released.FOURTH:
        stored_groups.check_streams_group(broker, expected["streams"])
    if release >= released.THIRD and released.last_writer(name, release) >= released.EIGHTH:
        expected["state"] = await_skipped_schema_ids(first, expected["state"])
    check_state(first, expected["state"])
    check_producer_state(broker, expected["producer"], expected["state"]["topic idempotent"]["records"])
    if release != released.FIRST:
        stored_features.check_restored(broker, released.COUNTERS[release], expected["features"])
    if release >= released.THIRD:
        stored_services.check_restored(broker, expected["services"])
    if release >= released.FOURTH:
        stored_groups.check_dead_letters(first)
    check_writes(first)
    return stored_state.observe(first)


def check_migration(broker, release):
    """Only a level below the lowest is raised, and no other feature."""
    stored, lowest = released.LEVELS[release], released.LOWEST_SERVED_LEVEL
    levels = {"metadata.version": max(stored, lowest), **other_features(release)}
    check_equal(released.feature_levels(broker), levels, "the finalized levels")
    logs = "".join(one.log_text() for one in released.nodes_of(broker))
    raises = set(re.findall(rf"{released.RAISED_LINE} (\d+) to (\d+)", logs))
    check_equal(raises, {(str(stored), str(lowest))} if stored < lowest else set(), "the raises in the logs")


def check_files(broker):
    check_equal(broker.stop(), 0, "exit code")
    for one in released.nodes_of(broker):
        released.verify_files(one)


def opens_whole(name, release):
    with released.restore(name, release) as broker:
        first, *others = released.nodes_of(broker)
        written = check_whole(broker, name, release)
        check_migration(broker, release)
        stored_owners.finalize_and_check_adoption(first)
        expect(lambda: released.stored_level(first), released.NEWEST_LEVEL, "metadata.version after finalizing")
        check_equal(first.stop(), 0, "exit code")
        if others:  # their replicas take over
            broker.await_membership()
            check_state(others[0], written)
        first.start()
        broker.await_settled()
        check_state(first, written)
        if release != released.FIRST:
            stored_features.check_continues(first, released.COUNTERS[release], recorded(broker)["features"])
        check_files(broker)
        if release != released.FIRST and not others:
            stored_features.check_login(first)


# The first release that has each module's fixture.
SINCE = {
    stored_work: released.FIFTH,
    stored_pipeline: released.SIXTH,
    stored_scripts: released.SEVENTH,
    stored_web: released.EIGHTH,
    stored_restores: released.EIGHTH,
    stored_letters: released.NINTH,
}
for version in released.RELEASES:
    for fixture in released.DATA_FIXTURES:
        cases.add(f"{version}/{fixture}", functools.partial(opens_whole, fixture, version))
    for module, since in SINCE.items():
        if version >= since:
            cases.add(f"{version}/{module.FIXTURE}", functools.partial(module.check_restored, version))
for fixture, (origin, _) in released.UNFINALIZED_FIXTURES.items():
    cases.add(f"{released.NINTH}/{fixture}", functools.partial(opens_whole, fixture, origin))

if __name__ == "__main__":
    main(cases)
