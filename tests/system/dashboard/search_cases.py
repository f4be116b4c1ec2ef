"""The URL of a search, and its export."""

import csv
import io
import json
import pathlib
import time

import console_api
import process
from report import Cases, check_equal

cases = Cases("dashboard")


def exported(page, topic, **fields):
    folder = pathlib.Path(process.workdir("downloads"))
    page.call("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder))
    page.act("Export", **fields)
    page.until("!document.querySelector('dialog')")
    file = folder / f"{topic}.{fields['format']}"
    return process.wait_until(lambda: file.exists() and file.read_bytes(), 60, "the download").decode()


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
