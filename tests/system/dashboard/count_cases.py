"""Counts and failures: each figure is true or says "at least", and a warning lasts as long as its cause."""

import console_api
from appearance import check_nothing_is_clipped
from change_cases import two_users
from report import Cases, check, check_equal, expect
from web_client import LINES, WebNode

cases = Cases("dashboard")
STATE = "document.querySelector('.tiles .badge').textContent"


def apply(node, text):
    file = node.folder / "more.toml"
    file.write_text(text)
    node.run("apply", file, deadline_s=90)


def script(name, source, options=""):
    return (
        f'[[topic]]\nname = "{name}-in"\n[[actor]]\nname = "{name}"\ntype = "lua"\ninputs = ["{name}-in"]\n'
        f"{options}\noptions.script = '''\n{source}'''\n"
    )


def confirm_in_row(page, value, label):
    row = f"[...document.querySelectorAll('tbody tr')].find(row => row.cells[2].textContent === {value!r})"
    page.until(f"![...{row}.querySelectorAll('button')].find(e => e.textContent === {label!r}).click()")
    page.shows("1 dead letter would be", ".preview")
    page.submit()
    page.until("!document.querySelector('dialog')")


@cases.case
def failed_jobs_without_keys_are_selected_and_their_count_clears(bench):
    jobs = [f'{{"n":{n}}}' for n in range(6)]
    with WebNode() as node:
        source = 'function handle(job)\n  error("no printer")\nend'
        apply(node, script("print", source, 'mode = "queue"\ninstances = 1'))
        node.web.ok("/topics/print-in", "\n".join(jobs), LINES)
        page = bench.open(node.admin_port).go("actor", name="print")
        page.tile("Dead letters", "6")
        page.until(f"{STATE} === 'has a warning'")
        node.run("actor", "pause", "print")
        page.tile("State", "paused")
        page.go("queue", name="print").tile("Failed", "6")
        rows = page.go("queue-failures", name="print").rows("Dead letters")
        check(all("script:2: no printer" in row[3] for row in rows), f"the errors: {rows}")
        check_nothing_is_clipped(page)
        page.screenshot("failed-jobs")
        confirm_in_row(page, jobs[2], "Replay")
        confirm_in_row(page, jobs[1], "Skip")
        for label, fields, previewed in (("Replay", {"where": "n>3"}, 2), ("Skip", {"count": 1}, 1)):
            page.act(label, **fields)
            page.shows(f"{previewed} dead letter", ".preview")
            page.submit()
        page.rows("Dead letters", lambda rows: [row[2] for row in rows] == [jobs[3]])
        check_equal(node.values("print-in"), [*jobs, jobs[2], jobs[4], jobs[5]], "the jobs")
        confirm_in_row(page, jobs[3], "Skip")
        page.go("queue", name="print").tile("Failed", "0")
        page.until("!document.querySelector('.flagged')")
        node.run("actor", "resume", "print")  # the three fail again
        page.go("actor", name="print").tile("Dead letters", "3")
        console_api.Console(node.admin_port)("letters/skip", name="print", queue=True)
        page.until(f"{STATE} === 'running'")
        page.go("overview").shows("No problems")
        page.call("Page.navigate", url="about:blank")


@cases.case
def actors_that_share_a_topic_show_their_own_letters(bench):
    with WebNode() as node:
        source = 'function handle(record)\n  error("no")\nend'
        apply(node, '[[topic]]\nname = "failed"\n' + script("refunds", source, 'dead_letter_topic = "failed"'))
        node.web.ok("/topics/payments?key=ada", "much\n" * 1300, LINES)
        node.run("actor", "wait", "accounts")
        node.web.ok("/topics/refunds-in?key=ada", "a\nb\nc", LINES)
        page = bench.open(node.admin_port)
        page.go("actor", name="accounts").tile("Dead letters", "at least 1,000")
        page.go("actor", name="refunds").tile("Dead letters", "3")
        page.go("overview").shows("actor refunds has dead letters")
        page.go("topology").shows("actor refunds: has a warning", ".graph")
        node.run("actor", "restart", "refunds")
        console = console_api.Console(node.admin_port)
        console.until(lambda actor: actor["state"] == "running" and not actor["last_error"], "actor", name="refunds")
        page.go("actor", name="refunds")
        page.until("[...document.querySelectorAll('.script li')].findIndex(e => e.className === 'failing') === 1")
        page.screenshot("waiting-letters")
        page.call("Page.navigate", url="about:blank")


@cases.case
def a_long_state_is_readable(bench):
    with WebNode() as node:
        apply(node, script("notes", "function handle(record, state) state.text = record.value end"))
        node.web.ok("/topics/notes-in?key=k", "x" * 900 + "END")
        expect(lambda: node.web.get("/actors/notes/k").status, 200, "the state")
        page = bench.open(node.admin_port).go("actor", name="notes")
        page.submit()
        page.shows("END", "[aria-label=Entries]")
        cell = "document.querySelector('[aria-label=Entries] td code')"
        page.until(
            f"{cell}.getClientRects().length > 2 && {cell}.parentNode.scrollWidth <= {cell}.parentNode.clientWidth"
        )
        page.call("Page.navigate", url="about:blank")


@cases.case
def a_group_lists_the_partitions_without_an_offset(bench):
    bench.node.create_topic("halfway", 2)
    for partition in (0, 1):
        console_api.produce(bench.node, "halfway", list("abcde"), partition)
    bench.node.commit("halfway", "halfway", 2)
    page = bench.page.go("group", name="halfway")
    page.tile("Lag", "at least 3")
    page.rows("Offsets", lambda rows: [row[3:] for row in rows] == [["2", "5", "3"], ["–", "5", "–"]])
    check_nothing_is_clipped(page)


@cases.case
def the_topology_calls_a_topic_without_describe_hidden(bench):
    with two_users(bench) as users:
        topics = '[[topic]]\nname = "open"\n[[topic]]\nname = "secret"\n'
        apply(users.broker, topics + '[[actor]]\nname = "c"\ntype = "copy"\ninputs = ["open"]\noutputs = ["secret"]\n')
        users.broker.run("acl", "add", "--deny", "--principal", "alice", "--topic", "secret", "--operation", "describe")
        users.viewer.go("topology").shows("topic secret: hidden", ".graph")
