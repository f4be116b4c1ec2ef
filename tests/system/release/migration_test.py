"""The first start on data below the lowest served metadata.version: with kills, with a lost node, and without a quorum.

CI runs the cases named short/. data_test.py covers the undisturbed start.
"""

import contextlib
import functools
import random
import time

import process
import released
from data_test import check_files, check_whole
from report import Cases, check, check_equal, main
from stored_state import check_state

cases = Cases("release-migration")
READY_LINE = "node: ready"
# A minority is watched for this long: several elections would fit.
WATCH_S = 5


@contextlib.contextmanager
def unpacked(name, release):
    """The node or the cluster of a fixture whose data `release` has created. It is not started."""
    broker = released.deployment(name, released.unpack(name, release), release)
    nodes = list(released.nodes_of(broker))
    try:
        yield broker
    finally:
        for one in nodes:
            one.kill()


def launch_until(nodes, line):
    """Launches the nodes, and returns the first that logs the line. One that is ready is past all such lines."""
    starts = {one: len(one.log_text()) for one in nodes}
    for one in nodes:
        one.launch()

    def has_logged(one):
        text = one.log_text()[starts[one] :]
        check(one.alive(), f"the node ended: {text[-1500:]}")
        return line in text or READY_LINE in text

    return process.wait_until(lambda: next(filter(has_logged, nodes), None), 60, repr(line), step_s=0.001)


def kills(name, release, seed):
    """Kills a first start at each stage: while it recovers, while it waits, and as the level is raised. The last kill
    may spare the other nodes of a cluster."""
    rng, moments = random.Random(f"{name} {release} {seed}"), []
    levels = {released.LEVELS[release], released.LOWEST_SERVED_LEVEL}
    with unpacked(name, release) as broker:
        nodes = released.nodes_of(broker)
        for line in ("", released.WAITING_LINE, released.RAISED_LINE):
            first = launch_until(nodes, line)
            delay_s = 10 ** rng.uniform(-4, -1) if line else rng.uniform(0, 0.1)
            time.sleep(delay_s)
            victims = [first] if line == released.RAISED_LINE and rng.random() < 0.5 else nodes
            for one in victims:
                one.process.kill()
            for one in victims:
                one.process.wait()
            stored = [released.stored_level(one) for one in nodes]
            check(set(stored) <= levels, f"metadata.version after a kill: {stored}")
            moments.append(f"{len(victims)} after {delay_s * 1000:.1f} ms at {stored}")
        for one in victims:
            one.launch()
        process.wait_until(lambda: all(one.answers() for one in nodes), 60, "first responses of all nodes")
        broker.await_settled()
        check_whole(broker, name, release)
        check_files(broker)
    return "killed " + "; ".join(moments)


def await_living_leaders(brokers):
    """A lost node leads its partitions until the controller has fenced it."""
    living = {one.node_id for one in brokers.members}

    def leaders():
        topics = brokers.members[0].command("topic", "describe", code=None)
        return {partition.get("leader") for topic in topics for partition in topic["partitions"]}

    process.wait_until(lambda: set() < leaders() <= living, 60, "leaders on the living nodes", step_s=0.2)


def lost_node(name, release, seed):
    """Two nodes migrate and serve. The third returns later, and then stands in for one of them."""
    with unpacked(name, release) as brokers:
        lost = brokers.members.pop(seed % 3)
        await_living_leaders(brokers.start())
        written = check_whole(brokers, name, release)
        check_equal(released.stored_level(lost), released.LEVELS[release], "metadata.version of the lost node")
        brokers.members.append(lost.launch())
        process.wait_until(lost.answers, 60, "the first response of the lost node")
        brokers.await_settled()
        released.check_level(brokers, release)
        check_equal(brokers.members[0].stop(), 0, "exit code")
        brokers.await_membership()
        check_state(lost, written)
        brokers.members[0].start()
        check_files(brokers)


def minority(name, release, seed):
    """One node alone serves nothing and keeps its level. The cluster migrates once the others are there."""
    with unpacked(name, release) as brokers:
        alone = brokers.members[seed % 3]
        launch_until([alone], released.WAITING_LINE)
        end = time.monotonic() + WATCH_S
        while time.monotonic() < end:
            check(not alone.answers(), "a minority serves clients")
            time.sleep(0.1)
        check_equal(alone.stop(), 0, "exit code of a node that waits")
        check_equal(released.stored_level(alone), released.LEVELS[release], "metadata.version of a minority")
        for line in (released.RAISED_LINE, READY_LINE):
            check(line not in alone.log_text(), f"a minority has logged {line!r}")
        brokers.start().await_settled()
        check_whole(brokers, name, release)
        check_files(brokers)


SHORT = [
    (kills, "single-killed", released.FIRST, 0),
    (kills, "single-from-0.4.0", released.FOURTH, 0),
    (kills, "cluster-from-0.3.0", released.THIRD, 0),
    (lost_node, "cluster-killed", released.THIRD, 0),
    (minority, "cluster-stopped", released.FIRST, 0),
]
OLD_RELEASES = [one for one in released.RELEASES if released.LEVELS[one] < released.LOWEST_SERVED_LEVEL]
OLD_FIXTURES = [(name, release) for release in OLD_RELEASES for name in released.DATA_FIXTURES]
OLD_FIXTURES += [(name, origin) for name, (origin, _) in released.UNFINALIZED_FIXTURES.items()]
LONG = [(kills, name, release, seed) for name, release in OLD_FIXTURES for seed in (1, 2)]
LONG += [(lost_node, "cluster-killed", release, seed) for seed, release in enumerate(OLD_RELEASES)]
LONG += [(minority, "cluster-killed", release, seed) for seed, release in enumerate(OLD_RELEASES)]
for tier, runs in (("short", SHORT), ("long", LONG)):
    for test, fixture, version, number in runs:
        label = f"{tier}/{test.__name__}/{version}/{fixture}/{number}"
        cases.add(label, functools.partial(test, fixture, version, number))

if __name__ == "__main__":
    main(cases)
