"""An exactly-once script with state, beside the same job in Kafka Streams with exactly_once_v2.

Each stage keeps a total for each of 1,000 keys, and writes it for each record. The topics have one partition.
CPU time and memory are those of the node, or of the Kafka broker and the application together. A latency runs from
the start of a produce until a read_committed fetch returns the result. Every key's final total is checked.
"""

import argparse
import concurrent.futures
import contextlib
import json
import math
import pathlib
import statistics
import subprocess
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))
import node  # noqa: E402
import process  # noqa: E402
import wire  # noqa: E402
from report import check, check_equal  # noqa: E402

KEYS, CENTS = 1000, 250
ORDER = json.dumps({"id": 1, "email": "ada@example.com", "sku": "tea", "count": 3, "cents": CENTS}).encode()
ACTOR = """
[[actor]]
name = "stage{stage}"
type = "lua"
inputs = ["t{stage}"]
outputs = ["t{next}"]
options.script = '''
function handle(record, state)
  state.total, state.cents = (state.total or 0) + record.value.cents, record.value.cents
  troupe.send("t{next}", record.key, state)
end'''
"""
COLUMNS = [
    "CPU s for a million",
    "Memory, MB",
    "CPU % at 200/s",
    "CPU % at 1,000/s",
    "Latency at 1,000/s, ms",
    "Lone record, ms",
    "Through three stages, ms",
]


@contextlib.contextmanager
def on_troupe(folder, stages):
    """Yields the broker and the ids of all processes."""
    with node.Node(folder, settings={"allow_scripts": "true"}) as site:
        for number in range(stages + 1):
            site.create_topic(f"t{number}")
        (folder / "job.toml").write_text("".join(ACTOR.format(stage=n, next=n + 1) for n in range(stages)))
        site.run("apply", folder / "job.toml")
        yield site, [site.pid]


@contextlib.contextmanager
def on_kafka(folder, stages, *commit_ms):
    with node.Kafka(folder) as broker:
        for number in range(stages + 1):
            broker.create_topic(f"t{number}")
        classes = f"{node.Kafka.home}/libs/*:{folder}"
        subprocess.run(["javac", "-cp", classes, "-d", folder, HERE / "Spending.java"], check=True, timeout=120)
        java = ["java", "-Xmx256m", "-XX:+UseSerialGC", "-cp", classes, "Spending", broker.address, folder / "state"]
        application = process.launch([*java, str(stages), *commit_ms], folder / "streams.log")
        try:
            yield broker, [broker.pid, application.pid]
        finally:
            application.kill()


SYSTEMS = {
    "troupe": ("Troupe", on_troupe),
    "streams": ("Kafka Streams", on_kafka),
    "streams-short": ("Kafka Streams, commits every 5 ms", lambda folder, stages: on_kafka(folder, stages, "5")),
}


class Job:
    def __init__(self, broker, pids, stages):
        self.broker, self.pids, self.output = broker, pids, f"t{stages}"
        self.connection, self.reader = broker.connect(60), broker.connect(60)
        self.rounds, self.offset = 0, 0
        self.each_key = [self.orders([key]) for key in range(KEYS)]
        self.all_keys = self.orders(range(KEYS))

    @staticmethod
    def orders(keys):
        """They have the current time, because retention would delete old ones during the run."""
        body = b"".join(wire.record(i, b"%d" % key, ORDER) for i, key in enumerate(keys))
        return wire.batch(keys, first_time=int(time.time() * 1000), body=body)

    def send(self, batch):
        check_equal(self.connection.produce("t0", 0, batch)[0], 0, "the error of a produce")

    def receive(self, count):
        """Returns when each result came."""
        deadline, times = time.monotonic() + 300, []
        while len(times) < count:
            check(time.monotonic() < deadline, f"{count - len(times)} results are missing")
            for batch in self.reader.fetch(self.output, 0, self.offset, 1000, read_committed=True)[2]:
                self.offset = batch.next_offset
                if not batch.attributes & 0x20:  # a transaction's marker is no result
                    times += [time.monotonic()] * batch.count
        return times

    def cpu_seconds(self):
        return sum(map(process.cpu_seconds, self.pids))

    def backlog(self, rounds):
        """Returns the CPU seconds for a million records."""
        before = self.cpu_seconds()
        for _ in range(rounds):
            self.send(self.all_keys)
        self.receive(rounds * KEYS)
        self.rounds += rounds
        return (self.cpu_seconds() - before) * 1e6 / (rounds * KEYS)

    def send_paced(self, rate, seconds):
        """Sends each record in a request of its own, in whole rounds of the keys. Returns when each was sent."""
        rounds, began, times = math.ceil(rate * seconds / KEYS), time.monotonic(), []
        for number in range(rounds * KEYS):
            time.sleep(max(0, began + number / rate - time.monotonic()))
            times.append(time.monotonic())
            self.send(self.each_key[number % KEYS])
        self.rounds += rounds
        return times

    def steady(self, rate, seconds):
        """Returns the percentage of a core."""
        before, began = self.cpu_seconds(), time.monotonic()
        self.receive(len(self.send_paced(rate, seconds)))
        return 100 * (self.cpu_seconds() - before) / (time.monotonic() - began)

    def steady_latency_ms(self, seconds):
        """The median at 1,000 records a second."""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            received = pool.submit(self.receive, seconds * KEYS)
            sent = self.send_paced(KEYS, seconds)
            return 1000 * statistics.median(end - start for start, end in zip(sent, received.result(), strict=True))

    def latency_ms(self, samples):
        """The pauses have no common period with a commit interval."""
        times, batch = [], self.orders([KEYS])
        for number in range(samples):
            time.sleep(0.1 + number * 0.037 % 0.1)
            began = time.monotonic()
            self.send(batch)
            self.receive(1)
            times.append(time.monotonic() - began)
        return 1000 * statistics.median(times)

    def check_totals(self):
        self.backlog(1)
        last = ["-o", self.offset - 2 * KEYS, "-f", r"%k %s\n"]
        lines = process.run(["kcat", "-Cqe", "-b", self.broker.address, "-t", self.output, *last]).stdout.splitlines()
        totals = {int(key): json.loads(state)["total"] for key, state in (line.split(None, 1) for line in lines)}
        check_equal([totals[key] for key in range(KEYS)], [self.rounds * CENTS] * KEYS, "the totals")


def measure(start, options):
    figures = []
    for stages in 1, 3:
        with start(pathlib.Path(process.workdir("streams")), stages) as (broker, pids):
            job = Job(broker, pids, stages)
            job.backlog(options.records // KEYS // stages)  # warms up the JVMs
            if stages == 1:
                figures.append(job.backlog(options.records // KEYS))
                figures.append(sum(process.rss_bytes(pid, "VmHWM") for pid in pids) / 1e6)
            job.steady(1000, options.seconds)
            if stages == 1:
                figures += [job.steady(rate, options.seconds) for rate in (200, 1000)]
                figures.append(job.steady_latency_ms(options.seconds))
            figures.append(job.latency_ms(10 * options.seconds))
            job.check_totals()
    return figures


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--systems", default=",".join(SYSTEMS))
    parser.add_argument("--records", type=int, default=1_000_000)
    parser.add_argument("--seconds", type=int, default=10)
    options = parser.parse_args()
    print("| System |", " | ".join(COLUMNS), "|\n|---|" + "---:|" * len(COLUMNS))
    for name, start in map(SYSTEMS.get, options.systems.split(",")):
        print("|", name, "|", " | ".join(f"{figure:,.1f}" for figure in measure(start, options)), "|", flush=True)


if __name__ == "__main__":
    main()
