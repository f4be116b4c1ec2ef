"""One node grows to three and then moves to dedicated controllers, as `troupe plan` says, while a producer writes."""

import contextlib
import subprocess
import threading

import cluster
import process
from commands import BINARY, troupe
from report import Cases, check_equal, expect, main

cases = Cases("growth")


@contextlib.contextmanager
def load(made):
    """Writes numbers throughout, and checks afterwards that each is stored once."""
    log = made.folder / "producer.log"
    argv = [BINARY, "produce", "orders", "--server", made.address, "--timeout", "90s"]
    producer = process.launch(argv, log, stdin=subprocess.PIPE)
    is_over, sent = threading.Event(), []

    def write():
        with producer.stdin:
            while not is_over.wait(0.002):
                sent.append(len(sent))
                producer.stdin.write(b"%d\n" % sent[-1])
                producer.stdin.flush()

    threading.Thread(target=write, daemon=True).start()
    try:
        # The command gives up if its first connection fails, so no node may restart before that.
        process.wait_until(lambda: made.consume("orders").out, 60, "the first record", 0.1)
        yield
    finally:
        is_over.set()
    check_equal(producer.wait(120), 0, log.read_text())
    check_equal(sorted(map(int, made.consume("orders").out.split())), sent, "records")


def quorum(made, role):
    shown = made.run("cluster", "status", "--json", code=None).rows
    return [one["node"] for row in shown for one in row.get("quorum", {}).get(role, [])]


def take_manual_steps(made):
    made.write()
    with made.file.open("a") as file:
        file.write('[[topic]]\nname = "orders"\nreplication_factor = 3\n')
    nodes = {one.name: one for one in [*made.members, *made.controllers]}
    for step in troupe("plan", made.file, "--json").rows:
        if step["action"] == "restart":
            check_equal(nodes[step["name"]].stop(), 0, "exit code")
        if step["status"] == "manual":
            nodes[step["name"]].launch()


def apply(made, voters):
    troupe("apply", made.file, deadline_s=120)
    expect(lambda: quorum(made, "voters"), voters, "voters")
    expect(lambda: troupe("plan", made.file, "--json").rows, [], "the plan")


@cases.case
def one_node_grows_to_three_and_moves_to_dedicated_controllers():
    settings = {"journal_file_bytes": '"8MiB"'}
    with cluster.Cluster(process.workdir("growth"), nodes=1, settings=settings, admin=True, peers=False) as made:
        first = made.members[0]
        made.create_topic("orders", partitions=3, replicas=1)

        def warnings():
            return first.run("status", "--admin", first.admin, code=None).text.count("does not vote")

        with load(made):
            first.peer_port = made.fresh_port()
            made.members += [cluster.Member(made, f"n{i}", i) for i in (2, 3)]
            take_manual_steps(made)
            expect(warnings, 2, "warnings before the file is applied")
            apply(made, [1, 2, 3])

            made.controllers = [cluster.Member(made, f"c{i}", i) for i in (4, 5, 6)]
            for one in [*made.members, *made.controllers]:
                one.lines = ['roles = "broker"' if one in made.members else 'roles = "controller"']
            take_manual_steps(made)
            expect(lambda: quorum(made, "observers"), [4, 5, 6], "observers")
            expect(lambda: troupe("plan", made.file).out.count("[manual]"), 0, "manual steps")
            apply(made, [4, 5, 6])
            expect(warnings, 0, "warnings afterwards")
            first.kill()


if __name__ == "__main__":
    main(cases)
