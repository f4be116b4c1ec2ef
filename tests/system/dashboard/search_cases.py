"""The URL of a search, its export, and what Back restores."""

import contextlib
import csv
import io
import json
import os
import pathlib
import signal
import time

import console_api
import process
from report import Cases, check, check_equal

cases = Cases("dashboard")


@contextlib.contextmanager
def downloading(page, name):
    """Yields a function that waits for the file and returns its text."""
    file = pathlib.Path(process.workdir("downloads"), name)
    page.call("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(file.parent))
    yield lambda: process.wait_until(lambda: file.exists() and file.read_bytes(), 60, "the download").decode()


def exported(page, topic, **fields):
    with downloading(page, f"{topic}.{fields['format']}") as download:
        page.act("Export", **fields)
        page.until("!document.querySelector('dialog')")
        return download()


@cases.case
def a_search_has_a_url(bench):
    topic = bench.node.create_topic("linked-search")
    console_api.produce(bench.node, topic, ["a&b #0"], time_ms=int(time.time() - 7200) * 1000)
    console_api.produce(bench.node, topic, ["a&b #1", "other", "a& #2"])
    page = bench.page.go("topic", name=topic)
    page.until("!document.querySelector('[name=regex]').click()")
    since = time.strftime("%Y-%m-%dT%H:%M:07", time.localtime(time.time() - 1800))
    fields = {"start": "time", "time": since, "filter": "a&b? #", "field": "value"}

    def shows_the_search(tab):
        tab.rows("Records", lambda rows: [row[4] for row in rows] == ["a&b #1", "a& #2"])
        form = tab.value("Object.fromEntries(new FormData(document.querySelector('form')))")
        check_equal({name: value for name, value in form.items() if value}, {**fields, "regex": "true"}, "the form")

    page.submit(**fields)
    shows_the_search(page)
    url = page.value("location.href")
    page.submit(filter="other")
    page.rows("Records", lambda rows: len(rows) == 1)
    page.value("history.back()")
    shows_the_search(page)
    other = bench.open(bench.admin)
    other.call("Page.navigate", url=url)
    shows_the_search(other)
    other.call("Page.navigate", url="about:blank")


@cases.case
def an_export_has_whole_records_and_text_stays_text(bench):
    topic = bench.node.create_topic("exported")
    guarded = ["=1+1", "+1", "-1", "@SUM(A1)", "\t=1", " =1", "007", "9007199254740993", "TRUE", "SEPT2", "'quoted"]
    plain = ['a,"b"\r\n=c', "", "é" * 40_000, *(f"line {i}" for i in range(450))]
    console_api.produce(bench.node, topic, guarded + plain)
    binary = {"key": "k", "value_base64": "//79", "headers": [{"key": f"h{i}", "value": "v"} for i in range(20)]}
    bench.node.produce(topic, [json.dumps(binary)], "--input-format", "json")
    page = bench.page.go("topic", name=topic, start="oldest")
    lines = exported(page, topic, format="jsonl").splitlines()
    check_equal(list(map(json.loads, lines)), bench.node.consume(topic, "--json").rows, "the JSON lines")
    rows = list(csv.DictReader(io.StringIO(exported(page, topic, format="csv"), newline="")))
    check_equal([row["value"] for row in rows], [f"'{text}" for text in guarded] + plain + ["//79"], "the CSV")
    check_equal((rows[0]["key_encoding"], rows[-1]["value_encoding"]), ("null", "base64"), "the encodings")
    page.go("topic", name=topic, filter="line 44")
    lines = exported(page, topic, format="jsonl", limit=2).splitlines()
    check_equal([json.loads(line)["value"] for line in lines], ["line 448", "line 449"], "a limited search")
    page.shows("The limit left out", "#toast")


@cases.case
def bytes_are_saved_as_consume_prints_them(bench):
    topic = bench.node.create_topic("binary")
    surrogates = "7aC97biA"  # ed a0 bd ed b8 80
    records = [{"key_base64": key, "value_base64": surrogates} for key in ("AAAAAQ==", "77u/AQ==", "//79")]
    bench.node.produce(topic, map(json.dumps, records), "--input-format", "json")
    printed = bench.node.consume(topic, "--json").rows
    page = bench.page.go("topic", name=topic, start="oldest")
    check_equal(page.rows("Records")[0][3:5], ["0x00000001", "0xeda0bdedb880"], "the table")
    check_equal(list(map(json.loads, exported(page, topic, format="jsonl").splitlines())), printed, "the export")
    for offset, wanted in enumerate(printed):
        with downloading(page, f"{topic}-0-{offset}.json") as download:
            page.until(f"!document.querySelectorAll('tbody button')[{offset}].click()")
            page.click("Download")
            check_equal(json.loads(download()), wanted, "the download")
        page.value("window.closing = new Promise(done => document.querySelector('dialog').onclose = () => done()); 0")
        page.click("Close")
        page.value("window.closing")  # the event comes later, and would close the next dialog


@cases.case
def a_record_shows_its_causes(bench):
    cause, effect = bench.node.create_topic("cause"), bench.node.create_topic("effect")
    bench.node.produce(cause, [json.dumps({"value": "<b>order</b>", "timestamp": 7})], "--input-format", "json")
    named = {"value": "price", "headers": [{"key": "troupe.cause", "value": f"pricing 2 record {cause} 0 0 7"}]}
    bench.node.produce(effect, [json.dumps(named)], "--input-format", "json")
    page = bench.page.go("topic", name=effect, start="oldest")
    page.rows("Records")
    page.until("!document.querySelector('tbody button').click()")
    page.click("Trace")
    shown = page.until("document.querySelector('pre[aria-label=\"Causes and effects\"]').textContent")
    check_equal(shown, bench.node.run("trace", effect, "--offset", 0).out, "the chain")
    check("<b>order</b>" in shown and "by pricing version 2" in shown, shown)
    page.until("!document.querySelector('dialog pre a').click()")
    page.rows("Records", lambda rows: [row[4] for row in rows] == ["<b>order</b>"])
    page.until("!document.querySelector('dialog')")


@cases.case
def a_header_is_stored_as_typed(bench):
    topic = bench.node.create_topic("typed")
    bench.page.go("topic", name=topic).act("Produce", value="v", headers="sp= x \n\nempty=")
    bench.page.rows("Records")
    wanted = [{"key": "sp", "value": " x "}, {"key": "empty", "value": ""}]
    check_equal(bench.node.consume(topic, "--json").rows[0]["headers"], wanted, "the headers")


@cases.case
def results_belong_to_their_search(bench):
    topic = bench.node.create_topic("stopped")
    console_api.produce(bench.node, topic, [f"line {i}" for i in range(120)])
    page = bench.page.go("topic", name=topic)
    page.shows("70 more offsets")
    page.fill(filter="line 7")
    page.click("Export")
    page.shows("the last search: all records, without a filter", "dialog")
    page.click("Cancel")
    process.pause(bench.node.pid)
    try:
        page.submit()
        page.click("Stop")
        page.shows("Stopped before")
        check_equal(page.value("document.querySelectorAll('tbody tr').length"), 0, "rows of the previous search")
        check(
            page.value("[...document.querySelectorAll('button')].find(e => e.textContent === 'Next').disabled"), "Next"
        )
    finally:
        os.kill(bench.node.pid, signal.SIGCONT)
    page.submit()
    page.rows("Records", lambda rows: len(rows) == 11)
    page.click("Export")
    page.shows('the last search: records containing "line 7"', "dialog")
    page.click("Cancel")


@cases.case
def back_restores_the_filter_and_the_page(bench):
    names = [f"back-{i:02}" for i in range(55)]
    with bench.node.connect() as connection:
        for name in names[:-1]:
            check_equal(connection.create_topic(name), 0, name)
    console_api.produce(bench.node, bench.node.create_topic(names[-1]), [str(i) for i in range(120)])
    page = bench.page.go("topics")
    page.fill(filter="back-")
    page.shows("1–50 of 55")
    page.click("Next")
    page.click(names[-1])
    page.shows("70 more offsets")
    page.click("Next")
    page.shows("20 more offsets")
    page.click("Partitions")
    page.rows("Partitions")
    page.value("history.back()")
    page.rows("Records", lambda rows: rows[0][4] == "69")
    page.shows("Page 2")
    page.value("history.back()")
    page.rows("Topics", lambda rows: [row[0] for row in rows] == names[50:])
    check_equal(page.value("document.querySelector('[name=filter]').value"), "back-", "the filter")
    with bench.node.connect() as connection:
        for name in names:
            connection.delete_topic(name)
