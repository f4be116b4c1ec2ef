"""Failures of actors and queues: from the overview's warning to the records, and their replay."""

import process
from appearance import check_nothing_is_clipped
from report import Cases, check, check_equal, expect
from web_client import LINES, WebNode

cases = Cases("dashboard")
STATE = "document.querySelector('.tiles .badge')"


def confirm(page, label, previewed, **fields):
    page.act(label, **fields)
    page.shows(previewed, "dialog")
    page.submit()
    page.until("!document.querySelector('dialog')")


def check_same_as_status(page, node):
    status = node.run("status", "--json", "--admin", node.admin, code=None).json
    page.go("overview")
    for message in status["warnings"] + status["problems"]:
        page.shows(message)


@cases.case
def dead_letters_are_listed_replayed_and_skipped(bench):
    with WebNode() as node:
        for key in ("ada", "bob", "<b>eve"):
            node.web.ok(f"/topics/payments?key={key}", "much")
        node.web.refuses(422, "not a number", "/actors/accounts/ada", "more")
        expect(lambda: len(node.values("failed")), 4, "dead letters")
        page = bench.open(node.admin_port)
        check_same_as_status(page, node)
        page.screenshot("problems")
        page.click("Show the dead letters")
        rows = page.rows("Dead letters", lambda rows: len(rows) == 4)
        check_equal(sorted(row[1] for row in rows), ["<b>eve", "ada", "ada", "bob"], "the keys")
        check(all("script:4: not a number" in row[3] for row in rows), f"the errors: {rows}")
        check_nothing_is_clipped(page)
        page.screenshot("failures")
        file = node.folder / "actors.toml"
        file.write_text(file.read_text().replace('error("not a number")', "1"))
        node.run("apply", file, deadline_s=90)
        confirm(page, "Skip", "would be skipped", key="bob")
        page.rows("Dead letters", lambda rows: "bob" not in [row[1] for row in rows])
        confirm(page, "Replay", "2 dead letters would be sent back")
        page.shows("No dead letter is waiting")
        expect(lambda: node.web.get("/actors/accounts/ada").body, b'{"cents":1}', "the replayed record")
        node.web.refuses(404, "no key", "/actors/accounts/bob")
        page.go("overview").shows("No problems")
        page.call("Page.navigate", url="about:blank")  # before its node stops


@cases.case
def a_stuck_script_shows_its_line_and_is_skipped(bench):
    with WebNode() as node:
        node.web.ok("/topics/knocks?key=k", "open\nknock", LINES)  # nothing awaits a reply yet
        page = bench.open(node.admin_port).go("actor", name="gate")
        page.shows("script:3:", "pre.error")
        page.until("document.querySelector('pre.error').clientWidth > 1000")
        page.until("[...document.querySelectorAll('.script li')].findIndex(e => e.className === 'failing') === 2")
        page.until(f"!{STATE}.classList.contains('good')")
        page.resize(height=1200)
        page.screenshot("stuck-script")
        page.act("Skip")
        page.until("document.querySelector('.tiles').textContent.includes('Lag0')")
        page.shows("actor gate has dead letters that wait for a replay")  # the skipped record is kept
        page.until("[...document.querySelectorAll('main td')].some(cell => cell.textContent === 'running')")
        page.call("Page.navigate", url="about:blank")


@cases.case
def the_topology_shows_where_a_sink_writes(bench):
    with WebNode(file_directories=process.workdir("lake")) as node:
        file = node.folder / "lake.toml"
        file.write_text(
            '[[topic]]\nname = "in"\n[[actor]]\nname = "out"\ntype = "file_sink"\ninputs = ["in"]\noptions.directory = "lake<b>"\n'
        )
        node.run("apply", file, deadline_s=90)
        page = bench.open(node.admin_port).go("topology")
        page.shows("lake<b>", ".vertex.external")
        page.screenshot("sink")
        page.call("Page.navigate", url="about:blank")


@cases.case
def an_actor_with_failing_calls_is_not_green(bench):
    url = f"http://127.0.0.1:{process.free_port()}"
    with WebNode(allowed_urls=url) as node:
        file = node.folder / "hook.toml"
        file.write_text(
            f'[[topic]]\nname = "calls"\n[[actor]]\nname = "hook"\ntype = "http"\ninputs = ["calls"]\noptions.url = "{url}"\n'
        )
        node.run("apply", file, deadline_s=90)
        page = bench.open(node.admin_port).go("actor", name="hook")
        page.until(f"{STATE}.classList.contains('good')")
        node.web.ok("/topics/calls", "{}")
        page.until(f"{STATE}.textContent === 'calls failing' && {STATE}.classList.contains('warn')")
        page.shows("a call of instance 0")
        page.go("topology").until("!!document.querySelector('.vertex.actor.warn')")
        page.screenshot("failing-calls")
        page.call("Page.navigate", url="about:blank")


@cases.case
def failed_jobs_lead_to_their_records(bench):
    with WebNode() as node:
        node.create_topic("jobs")
        node.web.ok("/topics/jobs", "ada")
        node.run("group", "config", "lost", "--config=share.discard.failed.enable=true")
        for group in ("kept", "lost"):
            node.run(
                "consume",
                "jobs",
                "--queue",
                "--group",
                group,
                "--until-end",
                "--exec",
                "--",
                "sh",
                "-c",
                "exit 65",
                code=None,
            )
        page = bench.open(node.admin_port)
        check_same_as_status(page, node)
        page.shows("share group lost has discarded")
        page.go("queue", name="lost").click("1")
        page.shows("has no dead-letter topic")
        page.go("queue", name="kept").click("1")
        page.rows("Dead letters", lambda rows: len(rows) == 1)
        confirm(page, "Replay", "1 dead letter would be sent back")
        check_equal(node.values("jobs"), ["ada", "ada"], "the jobs")
        page.call("Page.navigate", url="about:blank")
