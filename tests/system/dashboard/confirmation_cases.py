"""The cluster changes while a dialog is open. The confirmation does what was shown, or the dialog asks again."""

import console_api
import linked
from appearance import check_nothing_is_clipped
from report import Cases, check_equal, expect
from web_client import LINES, WebNode

cases = Cases("dashboard")
CLOSED = "!document.querySelector('dialog')"
OUT_OF_DATE = "the preview was out of date"


@cases.case
def only_the_previewed_letters_are_skipped(bench):
    with WebNode() as node:
        node.web.ok("/topics/payments?key=ada", "a\nb", LINES)
        expect(lambda: len(node.values("failed")), 2, "dead letters")
        page = bench.open(node.admin_port).go("actor-failures", name="accounts")
        page.act("Skip")
        page.shows("2 dead letters would be skipped", ".preview")
        node.web.ok("/topics/payments?key=ada", "c\nd\ne", LINES)
        expect(lambda: len(node.values("failed")), 5, "dead letters")
        page.submit()
        page.shows("Skipped 2 dead letters", "#toast")
        page.rows("Dead letters", lambda rows: [row[2] for row in rows] == list("cde"))
        page.call("Page.navigate", url="about:blank")


@cases.case
def a_reset_applies_the_previewed_offsets(bench):
    console_api.produce(bench.node, bench.node.create_topic("resets"), list("abcde"))
    bench.node.commit("resetting", "resets", 1)

    def committed():
        return bench.node.command("group", "describe", "resetting")[0]["partitions"][0]["committed_offset"]

    page = bench.page.go("group", name="resetting")
    page.click("Reset offsets")
    page.fill(to="latest")
    page.until("!document.querySelector('dialog [name=partition]').focus()")
    page.key("Enter", 13)
    page.key("Enter", 13)
    page.shows("skips 4 records", ".preview")
    page.until("document.querySelector('dialog button.primary:enabled').textContent === 'Apply'")
    page.key("Enter", 13)
    console_api.produce(bench.node, "resets", ["after the preview"])
    check_equal(committed(), 1, "the offset after Enter was pressed again")
    page.click("Apply")
    page.until(CLOSED)
    check_equal(committed(), 5, "the offset")
    page.click("Delete")
    page.shows("loses its offsets in 1 partition", ".preview")
    page.submit()
    page.shows("Deleted group resetting", "#toast")


@cases.case
def deleting_a_growing_topic_asks_again(bench):
    console_api.produce(bench.node, bench.node.create_topic("growing"), list("ab"))
    page = bench.page.go("topic", name="growing")
    page.click("Delete")
    page.shows("loses 2 records", ".preview")
    for total in (3, 4):
        console_api.produce(bench.node, "growing", ["more"])
        page.submit(name="growing")
        page.shows(f"loses {total} records", ".preview")
        page.shows(OUT_OF_DATE, ".preview")
    check_nothing_is_clipped(page)
    page.screenshot("asks-again")
    page.until("!document.querySelector('[name=force]').click()")
    console_api.produce(bench.node, "growing", ["more"])
    page.submit()
    page.shows("Deleted topic growing", "#toast")


@cases.case
def a_shorter_retention_says_when_records_go(bench):
    bench.node.create_topic("aging", configs={"retention.ms": "-1"})
    console_api.produce(bench.node, "aging", list("abc"), time_ms=10**12)
    console_api.produce(bench.node, "aging", ["new"])
    page = bench.page.go("topic", name="aging", tab="configuration")
    page.fill(filter="retention.ms")
    page.rows("Configuration", lambda rows: rows[0][0] == "retention.ms")
    page.act("Edit", value="1d")
    page.shows("has 3 records in 1 partition past that age", ".preview")
    page.shows("up to 7d (segment.ms)", ".preview")
    page.click("Cancel")


@cases.case
def a_pause_dialog_never_resumes(bench):
    with WebNode() as node, linked.single_node("source") as source:
        source.create_topic("copied")
        console_api.Console(node.admin_port)("links/create", name="old", source=source.address)
        page = bench.open(node.admin_port)
        for kind, name in (("link", "old"), ("actor", "gate")):
            page.go(kind, name=name).click("Pause")
            node.run(kind, "pause", name)
            page.shows(f"{name} has been paused since this dialog was opened", "dialog")
            page.click("Pause")
            page.until(CLOSED)
            page.tile("State", "paused")
        page.call("Page.navigate", url="about:blank")


@cases.case
def an_ask_that_is_repeated_after_its_timeout_counts_once(bench):
    with WebNode() as node:
        node.run("actor", "pause", "accounts")
        page = bench.open(node.admin_port).go("actor", name="accounts")
        page.act("Ask", key="ada", value="5")
        page.until("!!document.querySelector('dialog .problem')")
        node.run("actor", "resume", "accounts")
        for cents in (5, 10):  # after a reply, the same message is a new ask
            page.submit()
            page.shows(f'{{"cents":{cents}}}', "[aria-label=Reply]")
        check_equal(node.web.get("/actors/accounts/ada").body, b'{"cents":10}', "the state")
        page.call("Page.navigate", url="about:blank")
