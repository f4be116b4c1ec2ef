"""What idle partitions cost Troupe's own readers: the CPU time for each record, when one partition of many gets all."""

import argparse
import contextlib
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import node
import process
import wire
from commands import BINARY
from report import check_equal

RATE = 100
READERS = {"consumer": ["--group", "readers"], "share": ["--queue"], "link": ["--partition", 0]}


def measure(kind, partitions, seconds):
    """The milliseconds of the broker, and of the reader. The reader of a link is the node with the mirror."""
    folder = pathlib.Path(process.workdir("bench-idle"))
    with contextlib.ExitStack() as stack:
        broker = read = stack.enter_context(node.Node(folder / "source"))
        broker.create_topic("t", partitions)
        if kind == "link":
            read = stack.enter_context(node.Node(folder / "mirror"))
            made = process.run([BINARY, "link", "create", "l", "--source", broker.address, "-b", read.address])
            check_equal(made.returncode, 0, made.stderr.decode())
            describe = [BINARY, "topic", "describe", "t", "-b", read.address]
            process.wait_until(lambda: process.run(describe).returncode == 0, 120, "the mirror", 0.5)
        output = folder / "records"
        consumer = process.launch([BINARY, "consume", "t", "-b", read.address, *READERS[kind]], output)
        stack.callback(consumer.kill)
        connection = stack.enter_context(broker.connect())

        def write(value, count):
            for _ in range(count):
                connection.produce("t", 0, wire.batch([value]))
                time.sleep(1 / RATE)
            return value in output.read_bytes()

        process.wait_until(lambda: write(b"warm", 5 * RATE), 120, "the first record")
        pids = broker.pid, read.pid if kind == "link" else consumer.pid
        before, count = {pid: process.cpu_seconds(pid) for pid in pids}, RATE * seconds
        write(b"counted", count)
        process.wait_until(lambda: output.read_bytes().count(b"counted") >= count, 60, "all records")
        return [1000 * (process.cpu_seconds(pid) - before[pid]) / count for pid in pids]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--readers", nargs="+", choices=READERS, default=list(READERS))
    parser.add_argument("--partitions", nargs="+", type=int, default=[12, 2000])
    parser.add_argument("--seconds", type=int, default=30)
    options = parser.parse_args()
    print("| Reader | Partitions | Broker, CPU ms per record | Reader |\n|---|---|---|---|")
    for kind in options.readers:
        for partitions in options.partitions:
            broker_ms, reader_ms = measure(kind, partitions, options.seconds)
            print(f"| {kind} | {partitions:,} | {broker_ms:.2f} | {reader_ms:.2f} |", flush=True)


if __name__ == "__main__":
    main()
