"""Real clients that write to one partition while its leader dies again and again: the inside of a case of outside_clients.py."""
import pathlib
import signal
import time

import cluster
import process
from report import check

TOPIC, DEATHS = "deaths", 10
LONGEST_S = 35  # no further death after that: a slow machine has fewer


class Writer:
    """One of them, by outside/steady_writer.py or .js: writes its name and 0, 1, 2, ..., and prints what was acknowledged."""

    def __init__(self, made, folder, name, argv, is_idempotent=True):
        self.name, self.is_idempotent = name, is_idempotent
        self.log, self.errors = folder / f"{name}.log", folder / f"{name}.errors"
        self.process = process.launch([*argv, made.address, TOPIC], self.log, errors_path=self.errors)

    def goes_on(self, since):
        """Whether it was told of more than when its log had that size."""
        check(self.process.poll() is None, f"{self.name} ended with {self.process.returncode}: {self.errors.read_text()[-1500:]}")
        return self.log.stat().st_size > since

    def end(self):
        self.process.send_signal(signal.SIGTERM)
        code = self.process.wait(90)
        check(code == 0, f"{self.name} met errors, exit code {code}: {self.errors.read_text()[-1500:]}")

    def judged(self, stored):
        """What to say of it, given the (name, number) of all records, in the order of their offsets."""
        acknowledged = sorted(map(int, self.log.read_text().split()))
        there = [number for name, number in stored if name == self.name]
        once = list(dict.fromkeys(there))
        lost = sorted(set(acknowledged) - set(there))
        check(not lost, f"{self.name}: of {len(acknowledged)} acknowledged records {len(lost)} are missing: {lost[:20]}")
        check(once == acknowledged, f"{self.name}: records are out of order, or nobody was told of them")
        check(there == once or not self.is_idempotent, f"{self.name}: {len(there) - len(once)} records came twice")
        return f"{self.name} {len(acknowledged)}"


def all_go_on(writers):
    since = [(writer, writer.log.stat().st_size) for writer in writers]
    process.wait_until(lambda: all(writer.goes_on(size) for writer, size in since), 60, "all clients to write on")


def leader(made, of, replicas, before=None):
    """Who leads, as these say, once it is another one than before and so many replicas are in sync."""
    def found():
        node_id, in_sync = (made.ask(lambda c: c.in_sync(TOPIC), of=of) or {0: (-1, [])})[0]
        return len(in_sync) >= replicas and node_id > 0 and made.member(node_id) is not before and made.member(node_id)
    return process.wait_until(found, 30, f"a leader and {replicas} replicas in sync")


def kill_leaders(made, writers):
    """Kills them with -9, and starts each again once all clients write to the next one; how many it were."""
    deaths, until, others = 0, time.monotonic() + LONGEST_S, made.members
    while deaths < DEATHS and time.monotonic() < until:
        victim = leader(made, others, 3)
        others = [m for m in made.members if m is not victim]
        victim.kill()
        leader(made, others, 1, before=victim)
        all_go_on(writers)
        victim.launch()
        deaths += 1
    return deaths


def stored(made):
    """(name, number) of all records."""
    done = process.run(["kcat", "-C", "-b", made.address, "-t", TOPIC, "-p", "0", "-o", "beginning", "-e", "-q", "-f", "%s\\n"], 60)
    check(done.returncode == 0, f"kcat reads: exit {done.returncode}: {done.stderr.decode()[-800:]}")
    return [(name, int(number)) for name, number, *_ in map(str.split, done.stdout.decode().splitlines())]


def survived(clients):
    """What to say of them; they are given as name -> the other arguments of a Writer."""
    folder = pathlib.Path(process.workdir("deaths"))
    with cluster.Cluster(folder / "cluster") as made:
        made.create_topic(TOPIC)
        writers = [Writer(made, folder, name, **given) for name, given in clients.items()]
        all_go_on(writers)
        deaths = kill_leaders(made, writers)
        check(deaths > 2, f"only {deaths} deaths in {LONGEST_S} s")
        for writer in writers:
            writer.end()
        found = stored(made)
        return f"{deaths} deaths; records: {', '.join(writer.judged(found) for writer in writers)}"
