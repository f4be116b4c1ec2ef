"""What records that wait in a `delay` actor with a disk store cost, and whether all come out after a kill."""

import argparse
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import node
import process
from report import check, check_equal

IDLE_S = 20
TOPOLOGY = """
[[topic]]
name = "later"
[[topic]]
name = "due"
[[actor]]
name = "scheduler"
type = "delay"
inputs = ["later"]
outputs = ["due"]
store = "disk"
options.after = "{}s"
"""


def await_caught_up(broker, deadline_s):
    def is_caught_up():
        (actor,) = broker.command("actor", "describe", "scheduler")
        return (actor["state"], actor["lag"]) == ("running", 0)

    process.wait_until(is_caught_up, deadline_s, "the actor has stored its input", 1)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--records", type=int, default=1_000_000)
    parser.add_argument("--delay", type=int, default=300, help="seconds; must outlast the loading and the restart")
    options = parser.parse_args()
    with node.Node(process.workdir("bench-delay")) as broker:
        file = broker.folder / "delay.toml"
        file.write_text(TOPOLOGY.format(options.delay))
        broker.run("apply", file)
        due = time.monotonic() + options.delay
        values = "".join(f"{i}\n" for i in range(options.records))
        broker.run("produce", "later", input=values.encode())
        await_caught_up(broker, options.delay)
        print(f"loading: {process.cpu_seconds(broker.pid):.1f} CPU s", flush=True)
        broker.kill()
        broker.start()
        await_caught_up(broker, options.delay)
        for phase in "after the restart", "waiting", "waiting":  # the changelog is compacted first
            before = process.cpu_seconds(broker.pid)
            time.sleep(IDLE_S)
            after = process.cpu_seconds(broker.pid)
            check(time.monotonic() < due, "the records came due during the measurement; raise --delay")
            print(f"{phase}: {(after - before) / IDLE_S:.1%} of a core", flush=True)
        sent = broker.run("consume", "due", "--from-beginning", "-c", options.records, deadline_s=options.delay + 300)
        check_equal(len(set(sent.out.split())), options.records, "different records")
        print(f"sending: {process.cpu_seconds(broker.pid) - after:.1f} CPU s")


if __name__ == "__main__":
    main()
