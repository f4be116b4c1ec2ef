"""Data directories that the releases wrote open whole and take writes."""

import functools
import json

import released
import stored_features
import stored_groups
import stored_pipeline
import stored_restores
import stored_scripts
import stored_services
import stored_state
import stored_web
import stored_work
from report import Cases, check_equal, expect, main

cases = Cases("release-data")


def check_state(one, expected):
    found = stored_state.observe(one)
    for name in sorted({*found, *expected}):
        check_equal(found.get(name), expected.get(name), name)


def await_skipped_schema_ids(one, state):
    """Since 0.8.0, a cluster notices that it starts from copied files, as those of a fixture are. Its registry then
    appends one record that skips ids. Checks the records before that one, and returns the state with it."""
    recorded = state["topic _schemas"]
    count = recorded["records"]
    expect(lambda: one.command("topic", "offsets", "_schemas")[0]["end_offset"], count + 1, "the end of _schemas")
    (topic,) = one.command("topic", "describe", "_schemas")
    with_skip = {**recorded, "partitions": [[*recorded["partitions"][0][:-1], count + 1]]}
    check_equal(stored_state.observe_topic(one, topic, count), with_skip, "the release's records of _schemas")
    return {**state, "topic _schemas": stored_state.observe_topic(one, topic)}


def check_producer_state(broker, producer, written):
    """A retry of the release's last batch is recognized, the sequence continues, and producer ids are not reused."""
    with broker.connect_leader("idempotent") as c:
        c.await_leadership("idempotent", 0)
        for sequence in (written - 1, written):
            check_equal(
                c.produce("idempotent", 0, stored_state.idempotent_batch(producer, sequence)),
                (0, sequence),
                "error and offset",
            )
        check_equal(c.new_producer()[0] > producer[0], True, "a new producer id is above the release's")


def check_writes(one):
    one.command("topic", "create", "added")
    for topic in ("added", "stamped", "thinned"):
        one.command("produce", topic, "--key-separator", ":", input=b"new:record\n")
    (resumed,) = one.command("consume", "stamped", "--group", "finished", "--from", "beginning", "--count", 1)
    check_equal((resumed["offset"], resumed["value"]), (50, "record"), "where the group resumes")


def opens_whole(name, release):
    with released.restore(name, release) as broker:
        expected = json.loads((broker.folder / "expected.json").read_text())
        first, *others = released.nodes_of(broker)
        if release >= released.FOURTH:
            stored_groups.check_streams_group(broker, expected["streams"])
        if release >= released.EIGHTH:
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
        written = stored_state.observe(first)
        check_equal(first.stop(), 0, "exit code")
        if others:  # their replicas take over
            broker.await_membership()
            check_state(others[0], written)
        first.start()
        broker.await_settled()
        check_state(first, written)
        check_equal(broker.stop(), 0, "exit code")
        for one in (first, *others):
            released.verify_files(one)
        if release != released.FIRST and not others:
            stored_features.check_login(first)


for version in released.RELEASES:
    for fixture in released.DATA_FIXTURES:
        cases.add(f"{version}/{fixture}", functools.partial(opens_whole, fixture, version))
    if version >= released.FIFTH:
        cases.add(f"{version}/{stored_work.FIXTURE}", functools.partial(stored_work.check_restored, version))
    if version >= released.SIXTH:
        cases.add(f"{version}/{stored_pipeline.FIXTURE}", functools.partial(stored_pipeline.check_restored, version))
    if version >= released.SEVENTH:
        cases.add(f"{version}/{stored_scripts.FIXTURE}", functools.partial(stored_scripts.check_restored, version))
    if version >= released.EIGHTH:
        cases.add(f"{version}/{stored_web.FIXTURE}", functools.partial(stored_web.check_restored, version))
        cases.add(f"{version}/{stored_restores.FIXTURE}", functools.partial(stored_restores.check_restored, version))

if __name__ == "__main__":
    main(cases)
