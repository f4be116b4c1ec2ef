"""A cluster of three that loses its members under load: nothing that was acknowledged is missing, no client sees an error.
How long somebody waits is printed, with the load of the machine, and has its limits."""
import collections
import os
import pathlib
import random
import signal
import time

import cluster
import load
import process
import wire
from report import Cases, check, check_equal

cases = Cases("failover")
SEED = int(os.environ.get("SEED") or random.randrange(1 << 32))
PARTITIONS = 6
# librdkafka doubles its wait for a broker with each connection, and forgets that after so long without one
# (reconnect.backoff.max.ms): a round that began earlier would measure those before it.
CALM_S = 10
FULL_RUN = 50  # so many rounds and more are judged by the targets, fewer only by what no machine excuses
# {client: [(share of the partitions that were struck, the longest that they waited)]}
TARGETS_MS = {"native": [(0.5, 100), (0.99, 300)], "stock librdkafka": [(1, 500)]}
# Of a node that stands or cannot be reached: a session, and how long it takes to tell everybody who leads now.
SILENCE_TARGET_MS = 1800
# What is judged: waits in ms, of which a share counts. `calm`: those of the rounds in which only what was struck waited so long.
Target = collections.namedtuple("Target", "what waits share ms calm", defaults=[()])


def leeway(rounds):
    """In a full run twice a target is an error; a short one has too few samples for its percentiles: thrice, and up to
    twelve times as much on a machine that others use, too."""
    return 2 if rounds >= FULL_RUN else 3 * min(4.0, max(1.0, os.getloadavg()[0] / os.cpu_count()))


def judge(targets, rounds):
    """Says of each whether it was met; far from it is an error, whatever else stood still at that time."""
    met = lambda got, target: "met" if got <= target.ms else "MISSED"
    factor, late = leeway(rounds), []
    for one in targets:
        got, calm = percentile(one.waits, one.share), percentile(one.calm, one.share)
        said = f"{one.what}: p{one.share * 100:g} {got} ms, target {one.ms} ms"
        beside = f"; {met(calm, one)} with {calm} ms but for rounds in which all stood still" if 0 < len(one.calm) < len(one.waits) else ""
        print(f"    {met(got, one):6} {said}{beside}", flush=True)
        late += [said] if got > factor * one.ms else []
    check(not late, f"more than {factor:.1f} times the target: " + "; ".join(late))


def judged_silences(led, native, rounds):
    """What to say of {what fell silent: [ms until others led]}, and of the native producer's waits: it is to go on as soon."""
    waits = {f"{what}: others led": of for what, of in led.items()} | {"the native producer went on": native}
    judge([Target(what, of, 1, SILENCE_TARGET_MS) for what, of in waits.items()], rounds)
    return "; ".join(f"{what} within {percentile(of, 0.5)} ms (p50), {max(of, default=0)} ms (max)" for what, of in waits.items())


class GapMeter:
    """A producer that says how long each partition went without an acknowledgement."""

    def __init__(self, made, topic, folder, program="faults-gap", partitions=PARTITIONS):
        self.log = pathlib.Path(folder) / f"{program}.log"
        self.name = program
        self.process = process.launch([str(load.PROGRAMS / program), "run", "--broker", made.address, "--topic", topic,
                                       "--partitions", str(partitions)], self.log)
        self.read = 0

    def lines(self):
        return self.log.read_text().splitlines() if self.log.exists() else []

    def new_gaps(self):
        """[(partition, milliseconds)] since the last call."""
        lines = self.lines()
        new, self.read = lines[self.read:], len(lines)
        return [(int(words[1]), int(words[2])) for words in (line.split() for line in new) if words[0] == "gap"]

    def wait_until_steady(self):
        """A gap shows when it is over, and a client that has met refusals waits before it tries again."""
        begun = len(self.lines())
        process.wait_until(lambda: "steady" in self.lines()[begun:] or self.check_alive(), 60, f"{self.name} to be steady")

    def check_alive(self):
        check(self.process.poll() is None, f"{self.name} ended with {self.process.returncode}: {self.lines()[-3:]}")

    def end(self, may_give_up=False):
        """How many records it wrote. `may_give_up`: some may have timed out, as with a client that can stay with a wrong broker."""
        self.check_alive()
        self.process.send_signal(signal.SIGTERM)
        self.process.wait(150)
        last = self.lines()[-1]
        done, acknowledged, failed, *errors = last.split()
        is_fine = failed == "0" or may_give_up and all(error.startswith("_MSG_TIMED_OUT:") for error in errors)
        check(done == "done" and is_fine, f"{self.name} met errors: {last}")
        return int(acknowledged)


class Reader:
    """A stock consumer that follows a meter's topic, or reads it `afterwards`: no record is missing, comes twice or out of order, and
    it sees no error."""

    def __init__(self, made, folder, topic="gap", afterwards=False):
        self.topic, self.afterwards = topic, afterwards
        self.log = pathlib.Path(folder) / f"reader-{topic}.log"
        self.process = process.launch([str(load.PROGRAMS / "faults-reader"), "run", "--broker", made.address, "--topic", topic,
                                       "--partitions", str(PARTITIONS), *(["--until-end"] if afterwards else [])], self.log)

    def end(self, meters):
        """What it says, once these write no more: all that they were told is written must have come."""
        if not self.afterwards:
            self.process.send_signal(signal.SIGTERM)
        self.process.wait(90)
        said = self.log.read_text()
        check(self.process.returncode == 0, f"the reader of {self.topic} ended with {self.process.returncode}: {said[-1500:]}")
        read = int(said.split()[-2])
        check_equal(read, meters.written[self.topic], f"records read of {self.topic}")
        return f"{read} of {self.topic} read {'afterwards' if self.afterwards else 'meanwhile'}"


class Meters:
    """A stock producer and a native one, and what they waited, by what had happened."""
    names = {"stock librdkafka": ("faults-gap", "gap"), "native": ("faults-native-gap", "native")}
    topics = ("gap", "native")

    def __init__(self, made, folder, only=tuple(names)):
        self.all = {name: GapMeter(made, topic, folder, program) for name, (program, topic) in self.names.items() if name in only}
        self.waits = {}
        self.elsewhere = {}  # what partitions waited in the same time that were not struck: for the disk, say
        self.calm = {}  # `waits` without the rounds in which those waited as long
        self.written = {}  # topic -> records acknowledged, at the end

    def wait_until_steady(self):
        for meter in self.all.values():
            meter.wait_until_steady()

    def note(self, what, affected=None):
        """The longest wait of each partition. `affected`: topic -> its partitions that what happened struck; none: all."""
        for name, meter in self.all.items():
            struck = affected[self.names[name][1]] if affected else range(PARTITIONS)
            longest = dict.fromkeys(range(PARTITIONS), 0)
            for partition, ms in meter.new_gaps():
                longest[partition] = max(longest[partition], ms)
            waits = [longest.pop(p) for p in struck]
            self.waits.setdefault((what, name), []).extend(waits)
            if longest:
                self.elsewhere.setdefault((f"{what}, elsewhere", name), []).extend(longest.values())
            if max(waits, default=0) == 0 or max(longest.values(), default=0) < max(waits):
                self.calm.setdefault((what, name), []).extend(waits)

    def judge(self, rounds):
        """Says of each target whether it was met."""
        judge([Target(f"{what}, {name}", waits, share, target, self.calm.get((what, name), ()))
               for (what, name), waits in sorted(self.waits.items()) for share, target in TARGETS_MS[name]], rounds)

    def forget(self):
        for meter in self.all.values():
            meter.new_gaps()

    def end(self, stock_may_give_up=False):
        tolerated = lambda name: stock_may_give_up and name != "native"
        self.written = {self.names[name][1]: meter.end(tolerated(name)) for name, meter in self.all.items()}
        return ", ".join(f"{name} producer: {self.written[self.names[name][1]]} records{'' if tolerated(name) else ', no error'}"
                         for name in self.all)

    def table(self):
        """What each client waited, by partition; less than 50 ms counts as nothing."""
        rows = [f"    {what:32} {name:18} {len(w):5} partitions  p50 {percentile(w, 0.5):5}  p99 {percentile(w, 0.99):5}  "
                f"max {max(w, default=0):5} ms" for (what, name), w in sorted((self.waits | self.elsewhere).items())]
        return "\n".join(rows + [f"    load average {os.getloadavg()[0]:.1f} on {os.cpu_count()} processors"])


def start_load(made, folder, timeout_ms=120_000):
    for topic in (load.TOPIC, *Meters.topics):
        made.create_topic(topic, PARTITIONS)
    writers = load.Writers(made, folder / "journals", partitions=PARTITIONS, rate=500, timeout_ms=timeout_ms)
    meters = Meters(made, folder)
    writers.wait_for(500, 60)
    whole(made, (load.TOPIC, *Meters.topics))
    return writers, meters


def whole(made, topics, deadline_s=60):
    """Every node answers and every partition has its three replicas in sync."""
    def is_whole():
        dead = [m for m in [*made.members, *made.controllers] if not m.alive()]
        if dead:
            raise AssertionError("a node ended by itself: " + "".join(m.log_text()[-800:] for m in dead))
        states = [made.ask(lambda c: c.in_sync(t)) for t in topics]
        return all(s and all(leader > 0 and len(isr) == 3 for leader, isr in s.values()) for s in states)
    process.wait_until(is_whole, deadline_s, "three replicas in sync everywhere", step_s=0.02)


def settled(made, topics, calm_s=0):
    """After so long all leaders are where they are preferred."""
    def is_home():
        states = [made.ask(lambda c: c.replicas(t)) for t in topics]
        return all(s and all(leader == replicas[0] for leader, replicas, _ in s.values()) for s in states)
    time.sleep(calm_s)
    process.wait_until(is_home, 60, "preferred leaders everywhere", step_s=0.2)


def percentile(values, share):
    return sorted(values)[min(len(values) - 1, int(share * len(values)))] if values else 0


def kill_in_rounds(made, folder, rounds, dice, choose):
    """Kills whom `choose` names, given the round, who leads and the active controller: (what that is, their node ids, the
    leaders among them; none: too few are left to go on). Then those start again at once, as with any supervisor; others are
    away for a moment. What counts is the longest wait until leaders are where they were."""
    writers, meters = start_load(made, folder)
    reader = Reader(made, folder)
    topics, told = (load.TOPIC, *Meters.topics), time.monotonic()
    settled(made, topics, CALM_S)
    for number in range(rounds):
        meters.wait_until_steady()
        meters.forget()
        led = {topic: made.leaders(topic) for topic in Meters.topics}
        what, victims, struck = choose(number, list(led["gap"].values()), made.controller())
        kill_and_start([made.member(v) for v in victims], lambda: writers.wait_for(1, 60), dice.uniform(0.2, 0.6) if struck else 0)
        writers.wait_for(1, 60)
        whole(made, topics)
        settled(made, topics, CALM_S)
        meters.wait_until_steady()
        meters.note(what, {topic: [p for p, l in of.items() if l in struck] for topic, of in led.items()} if struck else None)
        if time.monotonic() - told > 10:
            told = time.monotonic()
            print(f"  round {number + 1}/{rounds}, {writers.acknowledged()} acknowledged\n{meters.table()}", flush=True)
    print(meters.table(), flush=True)
    said = f"{meters.end()}; {reader.end(meters)}, {Reader(made, folder, 'native', afterwards=True).end(meters)}"
    writers.end()
    verdict = f"{rounds} rounds; {said}; {writers.verify()} (seed {SEED})"
    print(f"    {verdict}", flush=True)  # it holds even if a target was missed
    meters.judge(rounds)
    return verdict


def kill_and_start(victims, goes_on, away_s):
    for victim in victims:
        os.kill(victim.pid, signal.SIGKILL)
    for victim in victims:
        victim.process.wait()
        if not away_s:
            victim.launch()
    if away_s:
        time.sleep(away_s)
        goes_on()
        for victim in victims:
            victim.launch()


@cases.case
def kill_leaders(cycles):
    """CYCLES times kill -9 of the leader of a random partition, of the active controller, or of both."""
    dice = random.Random(SEED)

    def choose(number, leaders, controller):
        leader = dice.choice([l for l in leaders if l != controller] or leaders)
        if number % 3 == 2:
            return "two of three killed", {leader, controller}, set()
        victim = controller if number % 3 else dice.choice(leaders)
        return "controller killed" if victim == controller else "leader killed", {victim}, {victim}

    folder = pathlib.Path(process.workdir("failover"))
    with cluster.Cluster(folder / "cluster") as made:
        return kill_in_rounds(made, folder, cycles["failover"], dice, choose)


@cases.case
def kill_leaders_apart(cycles):
    """The same where controllers are processes of their own: a leader and the active controller die together, and the others are
    enough to go on."""
    dice = random.Random(SEED)

    def choose(_, leaders, controller):
        leader = dice.choice(leaders)
        return "leader and controller", {leader, controller}, {leader}

    folder = pathlib.Path(process.workdir("apart"))
    with cluster.Cluster(folder / "cluster", controllers=3) as made:
        return kill_in_rounds(made, folder, max(1, cycles["failover"] // 3), dice, choose)


@cases.case
def rolling_restart(cycles):
    """SIGTERM and start again, one after the other, under load: no client sees an error."""
    folder = pathlib.Path(process.workdir("rolling"))
    with cluster.Cluster(folder / "cluster", settings={"peer_connections": 4}) as made:
        writers, meters = start_load(made, folder)
        check("(peer_connections = 4)" in made.members[0].log_text(), "the log lacks the number of connections")
        reader = Reader(made, folder)
        for _ in range(3 if cycles["failover"] >= 50 else 1):
            for member in made.members:
                whole(made, (load.TOPIC, *Meters.topics))
                check(member.stop() == 0, f"{member.name} did not stop in order: {member.log_text()[-800:]}")
                member.launch()
        whole(made, (load.TOPIC, *Meters.topics))
        meters.note("restarted")
        said = f"{meters.end()}; {reader.end(meters)}"
        writers.end()
        verdict = writers.verify()
    print(meters.table(), flush=True)
    return f"{said}; {verdict}"


@cases.case
def kill_all(cycles):
    """All nodes are killed at once, again and again."""
    folder = pathlib.Path(process.workdir("killall"))
    with cluster.Cluster(folder / "cluster") as made:
        made.create_topic(load.TOPIC, PARTITIONS)
        writers = load.Writers(made, folder / "journals", partitions=PARTITIONS, rate=500)
        times = 10 if cycles["failover"] >= 50 else 3
        for _ in range(times):
            writers.wait_for(200, 60)
            for member in made.members:
                member.kill()
            for member in made.members:
                member.launch()
        whole(made, (load.TOPIC,))
        writers.wait_for(200, 60)
        writers.end()
        return f"{times} times; {writers.verify()}"


class LateWrites:
    """Writes with acks=all that wait in a paused leader's sockets: when it wakes up others lead, and it acknowledges nothing."""

    def __init__(self, member, topic, partitions):
        self.topic, self.name = topic, member.name
        self.connections = {p: member.connect(30) for p in partitions}
        for connection in self.connections.values():
            connection.api_versions()  # it has been accepted

    def send(self):
        for partition, connection in self.connections.items():
            connection.send_produce(self.topic, partition, wire.batch([b"too late"]))

    def all_refused(self):
        """How many there were."""
        for partition, connection in self.connections.items():
            with connection:
                try:
                    error, at = connection.produced()
                except ConnectionError:
                    continue
                check(error != 0, f"{self.name} acknowledged what it got while it stood: {self.topic} {partition}:{at}")
        return len(self.connections)


@cases.case
def paused_leader(cycles):
    """SIGSTOP of a leader, or of the active controller that leads, too: others lead within the session timeout, and what it
    does when it wakes up changes nothing. No native producer sees an error; librdkafka 2.0.2 may stay with the wrong broker
    (docs/design/failover.md), and what it gives up then is not judged, but all that was acknowledged is."""
    dice = random.Random(SEED)
    rounds = 20 if cycles["failover"] >= 50 else 4
    folder = pathlib.Path(process.workdir("paused"))
    waits, refused = {"a leader stood": [], "the controller stood": []}, 0
    with cluster.Cluster(folder / "cluster") as made:
        writers, meters = start_load(made, folder)
        for number in range(rounds):
            writers.wait_for(300, 60)
            whole(made, (load.TOPIC, *Meters.topics))
            settled(made, Meters.topics)
            controller, led = made.controller(), made.leaders("gap")
            what = "the controller stood" if number % 2 else "a leader stood"
            victim = made.member(controller) if number % 2 else next(
                m for m in made.members if m.node_id != controller and m.node_id in led.values())
            late = LateWrites(victim, "gap", [p for p, leader in led.items() if leader == victim.node_id])
            process.pause(victim.pid)
            late.send()
            began = time.monotonic()
            try:
                others = [m for m in made.members if m is not victim]
                process.wait_until(lambda: all(leader not in (-1, victim.node_id) for leader in
                                               made.leaders("gap", of=others).values()), 30, "other leaders")
                waits[what].append(round(1000 * (time.monotonic() - began)))
                time.sleep(dice.uniform(0, 1.5))
            finally:
                os.kill(victim.pid, signal.SIGCONT)
            refused += late.all_refused()
            meters.all["native"].wait_until_steady()  # a gap shows when it is over; the stock one's may last
            meters.note("paused")
        whole(made, (load.TOPIC, *Meters.topics))
        meters.note("paused")
        said = meters.end(stock_may_give_up=True)
        writers.end(failures_allowed=True)
        verdict = writers.verify()
    print(meters.table(), flush=True)
    check(refused, "no paused node led anything")
    silences = judged_silences(waits, meters.waits["paused", "native"], cycles["failover"])
    return f"{rounds} rounds; {silences}; {refused} late writes refused; {said}; {verdict} (seed {SEED})"
