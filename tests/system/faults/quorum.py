"""The metadata quorum as processes: members of it are killed, too many of them, and come back. See run.sh."""
import os
import pathlib
import signal
import time

import cluster
import load
import process
from failover import PARTITIONS
from report import Cases, check

cases = Cases("cluster")
REPLICAS = 5


@cases.case
def quorum_lost(_):
    """Two of three controllers are gone: reads and writes of what there is go on, changes of the metadata get an error."""
    folder = pathlib.Path(process.workdir("quorum"))
    with cluster.Cluster(folder / "cluster", controllers=3) as made:
        made.create_topic(load.TOPIC, PARTITIONS)
        writers = load.Writers(made, folder / "journals", partitions=PARTITIONS, rate=300)
        writers.wait_for(100, 60)
        gone = made.controllers[:2]
        for controller in gone:
            controller.kill()
        before, began = writers.acknowledged(), time.monotonic()
        time.sleep(3)
        check(writers.acknowledged() - before > 300, f"only {writers.acknowledged() - before} acknowledged without a quorum")
        with made.members[0].connect(40) as c:
            began = time.monotonic()
            error = c.create_topic("new", 1, None, 1)
            waited = time.monotonic() - began
        check(error != 0, "a topic was created without a quorum")
        # Whatever there is can be read while nobody decides.
        with made.member(made.leaders(load.TOPIC)[0]).connect(10) as c:
            check(c.list_offset(load.TOPIC, 0, -1)[0] == 0, "the end of a partition is not told")
            code, _, found = c.fetch(load.TOPIC, 0, 0)
            check(code == 0 and found and found[0].base_offset == 0 and found[0].crc_ok, f"reading from the beginning: error {code}, {len(found)} batches")
        for controller in gone:
            controller.launch()
        made.create_topic("after", 1)
        writers.wait_for(100, 60)
        writers.end()
        verdict = writers.verify()
    return f"creating a topic: error {error} after {waited:.1f} s; {verdict}"


def kill(victims):
    for victim in victims:
        os.kill(victim.pid, signal.SIGKILL)
    for victim in victims:
        victim.process.wait()


def living_controller(made):
    """None: the one that was killed is still taken for it."""
    found = made.member(made.controller())
    return found if found.alive() else None


def in_sync_everywhere(made, count):
    states = made.ask(lambda c: c.in_sync(load.TOPIC))
    return states and all(leader > 0 and len(isr) == count for leader, isr in states.values())


def refused_without_a_quorum(made):
    """What a node says to whoever wants a topic while most controllers are gone."""
    member = made.alive()[0]
    done = member.tool("topic", "create", "never", "--bootstrap", member.address, deadline_s=60)
    said = done.stderr.decode().strip()
    check(done.returncode == 1 and "'never'" in said and "a majority of the controllers are running" in said, f"exit {done.returncode}: {said}")
    return said


@cases.case
def five_controllers(_):
    """Five nodes, each a controller and a broker. Two die, the active controller among them: the others go on. A third dies:
    nothing can be changed, and who tries is told why. They come back."""
    folder = pathlib.Path(process.workdir("five"))
    with cluster.Cluster(folder / "cluster", nodes=5) as made:
        made.create_topic(load.TOPIC, PARTITIONS, REPLICAS)
        writers = load.Writers(made, folder / "journals", partitions=PARTITIONS, rate=300)
        writers.wait_for(300, 60)
        process.wait_until(lambda: in_sync_everywhere(made, 5), 60, "five replicas in sync")
        first = made.member(made.controller())
        began = time.monotonic()
        kill([first, next(m for m in made.members if m is not first)])
        second = process.wait_until(lambda: living_controller(made), 30, "another controller")
        elected = time.monotonic() - began
        writers.wait_for(300, 60)
        made.create_topic("meanwhile", 1)
        kill([second])
        said = refused_without_a_quorum(made)
        for member in made.members:
            if not member.alive():
                member.launch()
        process.wait_until(lambda: in_sync_everywhere(made, 5), 60, "five replicas in sync again")
        made.create_topic("after", 1)
        writers.wait_for(300, 60)
        writers.end()
        verdict = writers.verify()
    return f"two of five killed: another controller after {elected:.2f} s; a third: {said}; {verdict}"
