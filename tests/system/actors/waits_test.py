"""With default options, results do not depend on when the records are read, and a reader says what it has left."""

import json
import time

import console_api
import node
import process
import transaction_wire
from report import Cases, check, check_contains, check_equal, expect, main

cases = Cases("waits")
NOON_MS = 1_769_860_800_000
MINUTE_MS = 60_000
MINUTES = [json.dumps({"at": NOON_MS + MINUTE_MS * minute}) for minute in range(10)]


def actor(name, kind, topics, options):
    return f'[[actor]]\nname = "{name}"\ntype = "{kind}"\n{topics}\noptions = {{{options}}}\n'


def counter(name, source, results):
    topics = f'inputs = ["{source}"]\noutputs = ["{results}"]'
    return actor(name, "aggregate", topics, 'by = [], time = "at", window = "1min"')


def declared(broker, text):
    (file := broker.folder / "app.toml").write_text(text)
    return file


def results(broker, topic):
    return [json.loads(line) for line in broker.consume(topic).out.splitlines()]


@cases.case
def minutes_of_a_backlog_add_up_in_their_own_windows(broker):
    topics = 'topic = [{name = "sales"}, {name = "minutes"}, {name = "periods"}]\n'
    later = actor("later", "aggregate", 'inputs = ["minutes"]\noutputs = ["periods"]', 'window = "5min"')
    first = counter("first", "sales", "minutes")
    broker.run("apply", declared(broker, topics + first + later), "--yes")
    broker.produce("sales", MINUTES)
    broker.run("actor", "close-windows", "first", "later", "--yes", deadline_s=120)
    found = [(one["start"], one["count"]) for one in results(broker, "periods")]
    check_equal(found, [(NOON_MS, 5), (NOON_MS + 5 * MINUTE_MS, 5)], "the windows")
    stated = declared(broker, topics + first + 'timestamps = "now"\n' + later)
    check_contains(broker.run("plan", stated).out, "input -> now")


@cases.case
def close_windows_names_the_window_of_a_fast_clock_and_leaves_it_open(broker):
    text = 'topic = [{name = "clocks"}, {name = "ticks"}]\n' + counter("ticker", "clocks", "ticks")
    broker.run("apply", declared(broker, text), "--yes")
    now_ms = int(time.time() * 1000)
    broker.produce("clocks", [json.dumps({"at": at}) for at in (now_ms, now_ms + 20 * MINUTE_MS)])
    check_contains(broker.run("actor", "close-windows", "ticker", "--yes", deadline_s=120).err, "stay open")
    check_equal([one["count"] for one in results(broker, "ticks")], [1], "the closed windows")


@cases.case
def windows_wait_for_a_file_source_that_cannot_start(broker):
    def write_log(name):
        (folder := broker.folder / "new").mkdir()
        (folder / "app.log").write_text("\n".join(MINUTES) + "\n")
        folder.rename(broker.folder / name)

    text = 'topic = [{name = "lines"}, {name = "counts"}]\n' + counter("counter", "lines", "counts")
    for name in ("present", "missing"):
        text += actor(name, "file_source", 'outputs = ["lines"]', f'path = "{name}/*.log"')
    write_log("present")
    broker.run("apply", declared(broker, text), "--yes")
    expect(lambda: len(broker.consume("lines").out.splitlines()), len(MINUTES), "the lines of the first source")
    time.sleep(4)  # many rounds, also between the restarts of the second source
    check_equal(results(broker, "counts"), [], "the windows before the second source has started")
    write_log("missing")
    expect(lambda: len(broker.consume("lines").out.splitlines()), 2 * len(MINUTES), "the lines of both sources")
    broker.run("actor", "close-windows", "counter", "--yes", deadline_s=120)
    check_equal([one["count"] for one in results(broker, "counts")], [2] * len(MINUTES), "the counts")


@cases.case
def a_reader_that_ends_at_an_open_transaction_says_so(broker):
    producer = transaction_wire.Producer(broker, broker.create_topic("jobs")).run(True, None)
    broker.produce("jobs", ["behind"])
    notice = "an open transaction holds back the records of jobs-0 from offset 2"
    check_contains(broker.consume("jobs").err, notice)
    check_contains(broker.run("consume", "jobs", "--queue", "-g", "workers", "-e", "--exec", "--", "cat").err, notice)
    check_equal(producer.end(True), 0, "the commit")
    expect(lambda: broker.values("jobs"), ["v", "v", "behind"], "the records")
    check("transaction" not in broker.consume("jobs").err, "the notice outlasts the transaction")


if __name__ == "__main__":
    directory = process.workdir("waits")
    own = {"admin_listener": "off", "group_initial_rebalance_delay_ms": 0, "file_directories": directory}
    with node.Node(directory, settings=console_api.SMALL_INTERNAL_TOPICS | own) as started:
        main(cases, started)
