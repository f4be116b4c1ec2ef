"""Faults that last, under load. No command is typed, writes go on, and nothing that was acknowledged is lost. See
run.sh."""

import contextlib
import errno
import json
import os
import pathlib
import shutil
import signal
import threading
import time

import cluster
import load
import process
from failing_disk import SMALL, Orders
from failover import PARTITIONS, GapMeter, leeway, settled, whole
from powercut import LoopDisk
from report import Cases, check

cases = Cases("cluster")
METERED = "native"
TOPICS = (load.TOPIC, METERED)
BALANCING = {"auto_balance": "true", "broker_replace_after_ms": 3000}
# The longest that a partition may go without an acknowledgement, before the leeway for a busy machine.
GAP_TARGET_MS = 5000
DEADLINE_S = 120


class Load:
    """Stock producers that record what was acknowledged, and a native one that measures its waits."""

    def __init__(self, made):
        for topic in TOPICS:
            made.create_topic(topic, PARTITIONS)
        self.writers = load.Writers(made, made.folder / "journals", partitions=PARTITIONS, rate=100)
        self.meter = GapMeter(made, METERED, made.folder, "faults-native-gap")
        self.goes_on()
        whole(made, TOPICS)
        self.meter.new_gaps()

    def goes_on(self):
        self.writers.wait_for(100, DEADLINE_S)

    def verdict(self, cycles):
        self.goes_on()
        self.meter.end()
        longest = max((ms for _, ms in self.meter.new_gaps()), default=0)
        self.writers.end()
        verified = self.writers.verify()
        check(
            longest <= GAP_TARGET_MS * leeway(cycles["failover"]), f"a partition acknowledged nothing for {longest} ms"
        )
        return f"longest wait {longest} ms; {verified}"


def seconds_until(condition, what):
    began = time.monotonic()
    process.wait_until(condition, DEADLINE_S, what, step_s=0.1)
    return f"{time.monotonic() - began:.1f} s"


def steps_aside_and_returns(made, running, victim, cure):
    """While the victim is sick it leads nothing, not even of a new topic. After `cure` it leads again."""
    healthy = [m for m in made.members if m is not victim]

    def others_lead(topic):
        return {-1, victim.node_id}.isdisjoint(made.leaders(topic, of=healthy).values() or [-1])

    aside = seconds_until(lambda: all(map(others_lead, TOPICS)), "other leaders")
    error = made.ask(lambda c: c.create_topic("new", PARTITIONS, None, 3), deadline_s=40, of=healthy)
    check(error == 0, f"creating a topic: error {error}")
    seconds_until(lambda: others_lead("new"), "healthy leaders of a new topic")
    running.writers.wait_for(1500, DEADLINE_S)
    check(all(map(others_lead, TOPICS)), "the sick node leads again")
    cure()
    whole(made, (*TOPICS, "new"), DEADLINE_S)
    back = seconds_until(lambda: victim.node_id in made.leaders(load.TOPIC).values(), "the node to lead again")
    return f"others led after {aside}; it led again {back} after it was in sync"


@contextlib.contextmanager
def in_background(step):
    """Repeats `step` until the block ends, or until the function that it yields is called."""
    done = threading.Event()

    def repeat():
        while not done.is_set():
            step()

    def end():
        done.set()
        thread.join()

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield end
    finally:
        end()


def take_free_space(path):
    with open(path, "ab", buffering=0) as file:
        for size in (16 << 20, 1 << 20, 1 << 10):
            try:
                while True:
                    os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, size)
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise
    time.sleep(0.05)


@cases.case
def heals_a_full_disk(cycles):
    """Another program takes every free block of the active controller's disk, and each one that the node frees."""
    folder = pathlib.Path(process.workdir("heal-full"))
    settings = {name: json.dumps(value) for name, value in SMALL.items()}
    with contextlib.ExitStack() as stack:
        disks = [stack.enter_context(LoopDisk(folder / f"disk{i}", 512)) for i in (1, 2, 3)]
        made = stack.enter_context(
            cluster.Cluster(folder / "cluster", settings=settings, data=[d.mountpoint / "data" for d in disks])
        )
        running = Load(made)
        victim = made.member(made.controller())
        other_file = victim.data.parent / "other-program.log"
        stop_filling = stack.enter_context(in_background(lambda: take_free_space(other_file)))

        def free_space():
            stop_filling()
            other_file.unlink()

        return f"{steps_aside_and_returns(made, running, victim, free_space)}; {running.verdict(cycles)}"


@cases.case
def heals_a_hung_disk(cycles):
    """Writes and syncs of the active controller never return, while it answers on the network."""
    made = cluster.Cluster(pathlib.Path(process.workdir("heal-hung")) / "cluster")
    for member in made.members:
        member.env = Orders(member.folder).env
    with made:
        running = Load(made)
        victim = made.member(made.controller())
        orders = Orders(victim.folder)
        orders.give("stall")
        return f"{steps_aside_and_returns(made, running, victim, orders.withdraw)}; {running.verdict(cycles)}"


def stall(members, stalled_s, running_s):
    """One period of a CPU quota."""
    for number, seconds in ((signal.SIGSTOP, stalled_s), (signal.SIGCONT, running_s)):
        for member in members:
            os.kill(member.pid, number)
        time.sleep(seconds)


@cases.case
def heals_a_starved_cpu(cycles):
    """First every node runs only a quarter of the time. Then one stalls for longer than its session, again and
    again."""
    starved_s, fencings_max = 30, 4
    with cluster.Cluster(pathlib.Path(process.workdir("heal-cpu")) / "cluster") as made:
        made.create_topic("idle", 300)
        running, counts = Load(made), []

        def fencings():
            return sum(m.log_text().count("has been fenced") for m in made.members)

        for members, stalled_s in ((made.members, 0.6), ([made.member(made.controller())], 2)):
            before, end = fencings(), time.monotonic() + starved_s
            with in_background(lambda members=members, stalled_s=stalled_s: stall(members, stalled_s, 0.2)):
                while time.monotonic() < end:
                    running.goes_on()
            counts.append(fencings() - before)
            check(
                counts[-1] <= fencings_max, f"{counts[-1]} fencings in {starved_s} s with {len(members)} starved nodes"
            )
            whole(made, (*TOPICS, "idle"), DEADLINE_S)
        settled(made, TOPICS)
        return f"{counts[0]} fencings with all nodes starved, {counts[1]} with one; {running.verdict(cycles)}"


@cases.case
def heals_by_filling_a_new_node(cycles):
    """A fourth node joins and gets its share of replicas and leaders. Then nothing moves any more."""
    with cluster.Cluster(pathlib.Path(process.workdir("heal-add")) / "cluster", settings=BALANCING) as made:
        running = Load(made)
        made.join()
        filled = seconds_until(lambda: made.is_balanced(*TOPICS), "an even share on the new node")

        def is_still():
            before = made.partitions(*TOPICS)
            running.writers.wait_for(4500, DEADLINE_S)
            return made.partitions(*TOPICS) == before and made.is_balanced(*TOPICS)

        seconds_until(is_still, "the moves to end")
        return f"balanced after {filled}; {running.verdict(cycles)}"


def voters(made):
    member = made.alive()[0]
    status = json.loads(member.tool("cluster", "status", "--json", "--bootstrap", member.address).stdout or b"{}")
    return {voter["node"] for voter in (status.get("quorum") or {}).get("voters", [])}


@cases.case
def heals_a_lost_node(cycles):
    """The active controller is lost with its disk, and a new node joins. It takes over the replicas and the vote, so
    that the cluster survives the loss of a second node."""
    with cluster.Cluster(pathlib.Path(process.workdir("heal-lost")) / "cluster", settings=BALANCING) as made:
        running = Load(made)
        lost = made.member(made.controller())
        lost.kill()
        shutil.rmtree(lost.data)
        made.join()
        made.members.remove(lost)
        living = {m.node_id for m in made.members}

        def is_replaced():
            partitions = made.partitions(*TOPICS)
            return (
                partitions
                and all(set(replicas) == set(isr) == living for _, replicas, isr in partitions)
                and voters(made) == living
            )

        replaced = seconds_until(is_replaced, "the new node to hold all replicas and to vote")
        made.members[0].kill()
        return f"replaced after {replaced}; {running.verdict(cycles)}"
