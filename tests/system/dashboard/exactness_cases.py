"""A search, an export and the tail show every record once. The model is the list of acknowledged records."""

import contextlib
import json
import os
import random
import signal

import console_api
import process
from report import Cases, check, check_equal, expect
from search_cases import downloading, exported

cases = Cases("dashboard")
PARTITIONS = 6
TAIL_ROWS = 500


class Model:
    """A topic with one replica, so that the partitions of a node are unavailable whenever the node is."""

    def __init__(self, cluster, topic, seed):
        self.cluster, self.topic, self.random, self.written = cluster, topic, random.Random(seed), 0
        self.create()

    def create(self):
        self.cluster.create_topic(self.topic, PARTITIONS, 1)
        self.leaders = self.cluster.leaders(self.topic)
        self.logs = {partition: [] for partition in range(PARTITIONS)}

    def create_again(self):
        self.cluster.run("topic", "delete", self.topic, "--yes")
        self.create()

    def write(self, count, nodes=(1, 2, 3), batch_max=4):
        """To the partitions of those nodes, in small batches. Returns the values, which are unique."""
        values = []
        while len(values) < count:
            partition = self.random.choice([one for one, leader in self.leaders.items() if leader in nodes])
            size = min(self.random.randint(1, batch_max), count - len(values))
            batch = [f"r{self.written + i} {'x' * self.random.randrange(200)}." for i in range(size)]
            console_api.produce(self.cluster.member(self.leaders[partition]), self.topic, batch, partition)
            self.logs[partition] += batch
            self.written += size
            values += batch
        return values

    def records(self, containing=""):
        return sorted(
            (partition, offset, value)
            for partition, log in self.logs.items()
            for offset, value in enumerate(log)
            if containing in value
        )

    @contextlib.contextmanager
    def hung(self, node):
        process.pause(self.cluster.member(node).pid)
        try:
            yield
        finally:
            os.kill(self.cluster.member(node).pid, signal.SIGCONT)

    @contextlib.contextmanager
    def down(self, node):
        self.cluster.member(node).kill()
        yield
        self.cluster.member(node).launch()
        process.wait_until(self.cluster.member(node).answers, 60, f"node {node}")
        self.cluster.await_settled(self.topic)


@contextlib.contextmanager
def modelled(bench, seed, **settings):
    """(the model, the console of node 1)"""
    made, port = console_api.three_nodes(**settings)
    with made:
        page = bench.open(port)
        try:
            yield Model(made, "t", seed), page
        finally:
            page.call("Page.navigate", url="about:blank")


def table_rows(page):
    """(partition, offset, value) of all pages of the table, from top to bottom."""
    rows = page.value("""(async () => {
      const rendered = () => new Promise(resolve => setTimeout(resolve));
      const pager = text => [...document.querySelectorAll('.pager button:enabled')].find(e => e.textContent === text);
      const rows = [];
      for (let next; ; next.click(), await rendered()) {
        rows.push(...[...document.querySelectorAll('[aria-label=Records] tbody tr')].map(r => [...r.cells].map(c => c.textContent)));
        if (!(next = pager('Next'))) break;
      }
      for (let previous; previous = pager('Previous'); await rendered()) previous.click();
      return rows;
    })()""")
    return [(int(row[1]), int(row[2]), row[4]) for row in rows]


def await_tail(page, wanted, what):
    expect(lambda: sorted(table_rows(page)), wanted, f"the tail {what}")
    rows = table_rows(page)
    for partition in range(PARTITIONS):
        offsets = [offset for one, offset, _ in rows if one == partition]
        check_equal(offsets, sorted(offsets, reverse=True), f"the order of partition {partition} {what}")


@contextlib.contextmanager
def paused(page):
    page.click("Pause")
    page.shows("Paused")
    yield
    page.click("Pause")


@cases.case
def the_tail_shows_every_record_once(bench):
    # The hung node stays the leader of its partitions.
    with modelled(bench, seed=1, broker_session_timeout_ms=60_000) as (model, page):
        model.write(20)
        page.go("topic", name="t", start="live")
        await_tail(page, model.records(), "at its start")
        with paused(page):
            model.write(80)
        await_tail(page, model.records(), "after a pause")
        page.act("Produce", value="typed", partition=0)
        page.shows("Produced to partition 0", "#toast")
        model.logs[0].append("typed")
        await_tail(page, model.records(), "after Produce")

        page.click("Pause")
        page.shows("Paused")
        unreadable = model.write(70, nodes=[2])
        with model.hung(2):
            page.click("Pause")
            page.shows("broker 2, cannot be reached", "[aria-label=Records]")
            model.write(60, nodes=[1, 3])
            await_tail(page, [one for one in model.records() if one[2] not in unreadable], "beside a hung node")
        await_tail(page, model.records(), "after a hang")

        with model.down(1):
            page.shows("unreachable", "#state")
            model.write(90, nodes=[2, 3])
        model.write(10)
        await_tail(page, model.records(), "after a restart of its node")
        check("skipped" not in page.value("document.querySelector('main').textContent"), "a skip is reported")

        with paused(page):
            model.create_again()
            model.write(400)  # beyond the old topic's ends
        await_tail(page, model.records(), "of the new topic")
        page.shows("deleted and created again")


@cases.case
def the_tail_counts_what_it_skips(bench):
    topic = bench.node.create_topic("flood")
    page = bench.page.go("topic", name=topic, start="live")
    page.shows("No records so far")
    with paused(page):
        for first in range(0, 3000, 100):
            console_api.produce(bench.node, topic, map(str, range(first, first + 100)))
    await_tail(page, [(0, i, str(i)) for i in range(3000 - TAIL_ROWS, 3000)], "after a flood")
    page.shows("skipped 2,000 offsets")  # it has shown the first 500
    console_api.produce(bench.node, topic, ["3000"])
    await_tail(page, [(0, i, str(i)) for i in range(3001 - TAIL_ROWS, 3001)], "when it has caught up")


@cases.case
def a_tail_starts_while_a_partition_is_offline(bench):
    with modelled(bench, seed=2) as (model, page):
        late = model.write(15, nodes=[3])
        model.write(15, nodes=[1, 2])
        with model.down(3):
            page.go("topic", name="t", start="live")
            await_tail(page, [one for one in model.records() if one[2] not in late], "without node 3")
        model.write(30)
        await_tail(page, model.records(), "with node 3")


def next_page(page, number):
    """The rows of the page with that number, or None after the last one."""
    if not page.value("[...document.querySelectorAll('button:enabled')].some(e => e.textContent === 'Next')"):
        return None
    page.click("Next")
    page.shows(f"Page {number}")
    return table_rows(page)


@cases.case
def pages_show_every_record_once(bench):
    with modelled(bench, seed=3) as (model, page):
        for start, outage in (("oldest", model.down), ("newest", model.hung)):
            model.write(250)
            wanted = model.records()
            page.go("topic", name="t", start=start).shows("Page 1")
            seen = table_rows(page) + next_page(page, 2)
            model.write(20)  # after the search's end
            with outage(3):
                seen += next_page(page, 3)
                page.shows("partition", ".problem")
            model.cluster.await_settled("t")
            number = 4
            while (rows := next_page(page, number)) is not None:
                seen += rows
                number += 1
            check_equal(sorted(seen), wanted, f"the pages from the {start}")
        page.go("topic", name="t").shows("Page 1")
        model.create_again()
        model.write(100)
        page.click("Next")
        page.shows("deleted and created again", ".problem")
        check_equal(table_rows(page), [], "rows of another topic")


def exported_records(text):
    return [(one["partition"], one["offset"], one["value"]) for one in map(json.loads, text.splitlines())]


@cases.case
def an_export_has_every_record_once(bench):
    with modelled(bench, seed=4) as (model, page):
        model.write(12_000, batch_max=20)
        for start in ("newest", "oldest"):
            for text in ("", "7 ", "r1"):
                page.go("topic", name="t", start=start, **({"filter": text} if text else {}))
                records = exported_records(exported(page, "t", format="jsonl", limit=100_000))
                check_equal(sorted(records), model.records(text), f"from the {start}, with {text!r}")
        page.go("topic", name="t", filter="3 ").shows("Page 1")
        with downloading(page, "t.jsonl") as download, model.hung(2):
            page.act("Export", format="jsonl")
            page.shows("Waiting: partition", "dialog")
        check_equal(sorted(exported_records(download())), model.records("3 "), "through a hang")


@cases.case
def an_export_does_not_continue_in_a_new_topic(bench):
    with modelled(bench, seed=5) as (model, page):
        model.write(300, batch_max=20)
        page.go("topic", name="t").shows("Page 1")
        page.value("""(() => {
          const real = window.fetch;
          const released = new Promise(resolve => { window.release = resolve; });
          window.fetch = async (url, options) => {
            if (options?.body?.includes('"topic_id"')) await (window.isHeld = released);
            return real(url, options);
          };
        })()""")
        page.act("Export", format="jsonl")
        page.until("!!window.isHeld")  # the request for its second page
        model.create_again()
        model.write(300, batch_max=20)
        page.value("window.release()")
        page.shows("deleted and created again", "dialog")
