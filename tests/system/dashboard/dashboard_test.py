"""The console in a real browser, on one node and on three with 1,000 topics.

Run alone: TROUPE_BIN=build/release/troupe tests/system/dashboard/run.sh [part of a case's name ...]
SCREENSHOTS=DIRECTORY saves a picture of each page.
"""
import functools
import json
import pathlib
import re
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import access_cases  # noqa: E402
import application  # noqa: E402
import browser  # noqa: E402
import change_cases  # noqa: E402
import confirmation_cases  # noqa: E402
import console_api  # noqa: E402
import count_cases  # noqa: E402
import exactness_cases  # noqa: E402
import failure_cases  # noqa: E402
import group_wire  # noqa: E402
import linked  # noqa: E402
import node  # noqa: E402
import process  # noqa: E402
import sandbox  # noqa: E402
import schema_samples  # noqa: E402
import search_cases  # noqa: E402
import secure_node  # noqa: E402
import shop  # noqa: E402
import tiered  # noqa: E402
import transaction_wire  # noqa: E402
import web_shop_cases  # noqa: E402
import wire  # noqa: E402
from appearance import check_nothing_is_clipped, check_themes_and_phone  # noqa: E402
from console_page import ConsolePage  # noqa: E402
from report import Cases, check, check_equal, main  # noqa: E402

cases = Cases("dashboard")
MARKUP = "<img src=x onerror=alert(1)> &amp; #/?%+é"


class Bench:
    """A node with the topic orders, a browser, and the console in it."""

    def __init__(self, folder):
        self.admin = process.free_port()
        self.node = node.Node(folder / "node", settings={"admin_listener": f"127.0.0.1:{self.admin}", **console_api.SMALL_INTERNAL_TOPICS})
        self.node.start()
        self.node.create_topic("orders")
        self.browser = browser.Browser(folder)
        self.pages = []

    def open(self, port):
        self.pages.append(ConsolePage(self.browser, port))
        return self.pages[-1]

    @functools.cached_property
    def page(self):
        return self.open(self.admin)

    def tail(self):
        page = self.page.go("topic", name="orders")
        page.fill(start="live")
        page.shows("Following new records")
        return page

    def seconds_until_shown(self, text):
        began = time.monotonic()
        console_api.produce(self.node, "orders", [text])
        self.page.shows(text)
        return time.monotonic() - began


@cases.case
def it_loads(bench):
    page = bench.page.go("topology")
    page.shows("ready", "#state")
    page.until("document.title === 'Topology · Troupe'")
    page.shows("node 1", "#who")
    page.until("document.querySelectorAll('.tree li').length > 5")
    page.shows("disk", ".tree li:has(> [title=broker])")
    outside = page.value("performance.getEntriesByType('resource').map(e => new URL(e.name).host).filter(h => h !== location.host).join()")
    check_equal(outside, "", "hosts beside the node")


@cases.case
def a_record_is_there_within_two_seconds(bench):
    console_api.produce(bench.node, "orders", ["the first"])
    bench.page.go("topics").click("orders")
    bench.page.shows("the first")
    page = bench.tail()
    slowest = max(bench.seconds_until_shown(f"record <b>{i}</b>") for i in range(5))
    check(slowest <= 2, f"{slowest:.2f} s")
    check_equal([row[4] for row in page.rows("Records")[:6]], [f"record <b>{i}</b>" for i in range(4, -1, -1)] + ["the first"], "each once")
    check_equal(page.value("document.querySelectorAll('table b').length"), 0, "markup from a record")
    return f"{slowest:.2f} s at the most"


@cases.case
def a_topic_is_created_used_and_deleted(bench):
    page = bench.page.go("topics")
    page.act("Create topic", name="bad name")
    page.shows("invalid topic", "dialog")
    page.submit(name="made", configs="retention.ms = 1d\n")
    page.act("Produce", key=MARKUP, value='{"id":9007199254740993,"2":[],"1":"a,\\"b"}', headers=f"trace={MARKUP}")
    page.click(page.rows("Records", lambda rows: rows[0][3] == MARKUP)[0][0])
    page.shows('{\n  "id": 9007199254740993,\n  "2": [],\n  "1": "a,\\"b"\n}', "dialog")
    check_equal(page.rows("Headers"), [["trace", MARKUP]], "headers")
    page.screenshot("record")
    page.fill(view="hex")
    page.shows("7b 22 69 64", "dialog")
    page.click("Close")
    page.act("Add partitions", partitions=3)
    page.tile("Partitions", "3")
    page.click("Configuration")
    page.rows("Configuration", lambda rows: ["retention.ms", "86400000 1 d", "topic", "Edit"] in rows)
    page.fill(filter="max.message.bytes")
    page.rows("Configuration", lambda rows: len(rows) == 1)
    page.act("Edit", value=2048)
    page.rows("Configuration", lambda rows: rows[0][1:3] == ["2048 2.0 KiB", "topic"])
    page.fill(filter="retention.ms")
    page.rows("Configuration", lambda rows: rows[0][0] == "retention.ms")
    page.act("Edit", value="7")
    page.shows("discards records older than 7ms", "dialog")
    page.screenshot("discard")
    page.submit(value="3h")
    page.shows("discards records older than 3h", "dialog")
    check_equal(page.rows("Configuration")[0][1], "86400000 1 d", "before the confirmation")
    page.until("!document.querySelector('[name=confirmed]').click()")
    page.submit()
    page.rows("Configuration", lambda rows: rows[0][1] == "10800000 3 h")
    page.act("Delete", name="another")
    page.shows("does not match", "dialog")
    page.submit(name="made")
    page.rows("Topics", lambda rows: "made" not in [row[0] for row in rows])


@cases.case
def records_are_paged_and_searched(bench):
    bench.node.create_topic("log")
    console_api.produce(bench.node, "log", [f"line {i}" for i in range(100)], time_ms=int(time.time() - 7200) * 1000)
    console_api.produce(bench.node, "log", [f"line {i}" for i in range(100, 120)])
    page = bench.page.go("topic", name="log")

    def await_offsets(wanted):
        page.rows("Records", lambda rows: [int(row[2]) for row in rows] == list(wanted))
    await_offsets(range(119, 69, -1))
    page.click("Next")
    await_offsets(range(69, 19, -1))
    page.click("Previous")
    await_offsets(range(119, 69, -1))
    page.submit(start="time", time=time.strftime("%Y-%m-%dT%H:%M", time.localtime(time.time() - 1800)))
    await_offsets(range(100, 120))
    page.submit(start="offset", offset=20, filter="LINE 11")
    await_offsets(range(110, 120))
    page.fill(start="oldest")
    await_offsets([11, *range(110, 120)])


@cases.case
def offsets_are_reset_and_a_transaction_aborted(bench):
    console_api.produce(bench.node, bench.node.create_topic("jobs"), ["x"] * 10)
    bench.node.commit(MARKUP, "jobs", 3)
    page = bench.page.go("groups")
    page.click(MARKUP)
    page.tile("Lag", "7")
    page.act("Reset offsets", to="offset", value=8)
    check_equal(page.rows("New offsets"), [["jobs", "0", "3", "8"]], "the preview")
    page.screenshot("reset")
    page.click("Apply")
    page.until("[7, 2].every(lag => Chart.getChart(document.querySelector('canvas')).data.datasets[0].data.some(point => point.y === lag))")
    with bench.node.connect() as c:
        group_wire.heartbeat(c, MARKUP, "member-1", 0, **group_wire.joining("jobs"))
    page.click("Members")
    check_equal(page.rows("Members")[0][:2], ["member-1", "outside"], "the member")
    page.go("topology").shows(MARKUP, ".graph")
    check_equal(page.value("document.querySelectorAll('main img').length"), 0, "markup from a name")
    transaction_wire.Producer(bench.node, "jobs").run(None)
    page.go("transactions").act("Abort")
    page.rows("Transactions", lambda rows: rows[0][:2] == ["jobs-writer", "Empty"])


def seconds(text):
    """A duration as the page writes it."""
    number, unit = text.split()
    return float(number) * {"µs": 1e-6, "ms": 1e-3, "s": 1}[unit]


@cases.case
def numbers_move(bench):
    page = bench.page.go("node", name=1)
    with shop.repeating(lambda: console_api.produce(bench.node, "orders", ["x" * 10_000])):
        page.until("/In [1-9][0-9.]* .iB.s/.test(document.querySelector('.legend').textContent)")
        latency = {row[0]: row[1:] for row in page.rows("Latency", lambda rows: "–" not in rows[0] + rows[3])}
    check_equal(list(latency), ["Produce", "Fetch", "Metadata", "Journal write"], "what is measured")
    for what in ("Produce", "Journal write"):
        times = [seconds(text) for text in latency[what]]
        check(len(times) == 3 and 0 < times[0] <= times[1] <= times[2] < 10, f"p50, p95, p99 of {what}: {latency[what]}")
    check(page.value("Chart.getChart(document.querySelector('canvas')).scales.y.max") > 1024, "the chart")
    page.until("/Logs[1-9][0-9.]* .iB/.test(document.querySelector('[aria-label=Disk]').textContent)")
    with bench.node.connect() as c:
        c.api_versions()
        page.click("Connections")
        page.rows("Connections", lambda rows: ["outside", "ANONYMOUS", "{}:{}".format(*c.socket.getsockname()), "1"] in [row[:4] for row in rows])
        page.go("security", tab="traffic")
        page.rows("Traffic by client", lambda rows: ["ANONYMOUS", "outside", "1"] in [row[:3] for row in rows])


@cases.case
def it_survives_a_restart(bench):
    page = bench.tail()
    page.value("window.sameDocument = true")
    for end in (bench.node.kill, bench.node.stop):
        end()
        page.shows("unreachable", "#state")
        bench.node.start()
        page.shows("ready", "#state")
        took = bench.seconds_until_shown(f"after {end.__name__}")
        check(took <= 2, f"{took:.2f} s")
    check(page.value("window.sameDocument"), "the page was reloaded")


@cases.case
def restarts_are_shown_and_said(bench):
    """No test can make an actor of a sound node fail from outside, so the responses are edited."""
    page = bench.page.go("node", name=1, tab="supervision")
    page.value("""(() => {
      const real = window.realFetch = window.fetch;
      window.fetch = async (url, options) => {
        const data = await (await real(url, options)).json();
        if (data.status) data.status = 'degraded';
        if (data.supervision) {
          const why = 'out of <i>memory</i>';
          Object.assign(data.supervision.actors.find(a => a.actor === 'reader_keeper'), {state: 'waiting', restarts: 2, why});
          const event = {what: 'ended', actor: 'reader_keeper', why, restart_in_ms: 250};
          data.events = [{...event, when_ms: data.node.now_ms - 3 * 86400 * 1000}, {...event, when_ms: data.node.now_ms}];
        }
        return Response.json(data);
      };
    })()""")
    page.shows("degraded", "#state")
    newest, oldest = page.rows("Failures and restarts")
    for row in (newest, oldest):
        check_equal(row[1:], ["reader_keeper", "exitedout of <i>memory</i>restart in 250 ms"], "who and why")
    check(re.fullmatch(r"\d\d:\d\d:\d\d\.\d{3}", newest[0]), f"a time of today: {newest[0]}")
    days = [time.strftime("%Y-%m-%d", time.localtime(time.time() - 3 * 86400 - late)) for late in (0, 60)]
    check(re.fullmatch(rf"({'|'.join(days)}) \d\d:\d\d:\d\d\.\d{{3}}", oldest[0]), f"a time three days ago: {oldest[0]}")
    page.shows("waiting to be restarted", ".tree")
    page.shows("reader_keeper exited", "#announcement[aria-live=polite]")
    page.value("window.fetch = window.realFetch")
    page.shows("ready", "#state")


@cases.case
def the_cluster_is_shown(bench):
    """Three nodes, of which one dies, and later two."""
    made, port = console_api.three_nodes()
    with made:
        made.create_topic("spread", 3, 3)
        page = bench.open(port)
        brokers = page.rows("Brokers", lambda rows: sum(int(row[4]) for row in rows) == 3)
        check_equal([row[:3] for row in brokers], [["1 (this node)", "alive", "r1"], ["2", "alive", "r2"], ["3", "alive", "r3"]], "brokers")
        page.rows("Metadata quorum", lambda rows: sorted(row[1] for row in rows) == ["leader", "voter", "voter"])
        for partition in range(3):
            console_api.produce(made, "spread", ["x"] * 10, partition)
        page.go("topic", name="spread", tab="partitions").tile("Records, at most", "30")
        page.rows("Partitions", lambda rows: [(row[2].count("lag 0"), f"{row[1]}: leader" in row[2]) for row in rows] == [(2, True)] * 3)
        made.member(2).kill()
        page.rows("Partitions", lambda rows: all("2: down" in row[2] for row in rows))
        page.go("overview").rows("Brokers", lambda rows: (rows[1][1], rows[1][6]) == ("down", "3"))
        for title, value in (("Live brokers", "2 of 3"), ("Offline partitions", "0"), ("Under-replicated", "3")):
            page.tile(title, value)
        page.screenshot("broker-down")
        made.member(2).launch()
        page.tile("Under-replicated", "0")
        for number in (2, 3):
            made.member(number).kill()
        page.tile("Offline partitions", "unknown")
        page.rows("Brokers", lambda rows: [row[1] for row in rows] == ["alive", "unreachable", "unreachable"])
        page.tile("Live brokers", "1 of 3")
        page.screenshot("no-quorum")
        check_nothing_is_clipped(page)
        page.go("topic", name="spread", tab="partitions").tile("Health", "unknown")
        page.rows("Partitions", lambda rows: all("3: unreachable" in row[2] for row in rows))


@cases.case
def a_thousand_topics_and_long_names(bench):
    with shop.running() as port:
        page = bench.open(port).go("topics")
        page.fill(filter="tenant")
        page.shows("1–50 of 1,000")
        page.click("Next")
        page.rows("Topics", lambda rows: rows[0][0] == shop.TENANTS[50])
        page.click("Topic")
        page.rows("Topics", lambda rows: rows[0][0] == shop.TENANTS[-1])
        page.go("actor", name="refund-filter").tile("State", "running")
        for action, state in (("Pause", "paused"), ("Resume", "running"), ("Restart", "running")):
            page.act(action)
            page.shows(f"{action} requested", "#toast")
            page.tile("State", state)
        page.tile("restart.epoch", "1")
        page.go("topology").until("/actor refund-filter: running[^,]*, [1-9]/.test(document.querySelector('.graph').textContent)")
        for number, (name, query, text) in enumerate(shop.PAGES):
            page.go(name, **query).shows(text)
            page.until("!document.querySelector('.problem')")
            page.screenshot(f"{number}-{name}")
            check_nothing_is_clipped(page)
            check_themes_and_phone(page)


@cases.case
def a_keyboard_is_enough(bench):
    page = bench.open(bench.admin).go("topics")
    seen = []
    while "orders" not in seen and len(seen) < 60:
        page.key("Tab", 9)
        seen.append(page.value("(e => e.name || e.textContent)(document.activeElement)"))
        check(page.value("parseFloat(getComputedStyle(document.activeElement).outlineWidth) >= 2"), f"the focus on {seen[-1]} cannot be seen")
    check_equal(seen[0], "Skip to the content", "the first stop")
    check({"Topology", "Create topic", "filter", "Size", "orders"} <= set(seen), f"stops: {seen}")
    page.shows(bench.node.create_topic("added-above"))
    check_equal(page.value("document.activeElement.textContent"), "orders", "the focus after an update")
    page.key("Enter", 13)
    page.fill(start="live")
    page.click("Pause", method="focus")
    for pressed in ("true", "false"):
        page.key("Enter", 13)
        page.until(f"document.activeElement.getAttribute('aria-pressed') === '{pressed}'")
    page.click("Produce", method="focus")
    page.key("Enter", 13)
    page.until("document.activeElement.name === 'key'")
    page.key("Escape", 27)
    page.until("!document.querySelector('dialog') && document.activeElement.textContent === 'Produce'")


@cases.case
def a_screen_reader_finds_its_way(bench):
    roles = set()
    for name, query, regions in (("overview", {}, ["Throughput", "Brokers"]), ("node", {"name": 1}, ["Latency", "Disk"]),
                                 ("node", {"name": 1, "tab": "connections"}, ["Connections"]), ("topics", {}, ["All topics"]),
                                 ("topology", {}, ["Data flow", "Supervision"]), ("topic", {"name": "orders"}, ["Records"])):
        page = bench.page.go(name, **query)
        page.shows(regions[-1])
        nodes = page.call("Accessibility.getFullAXTree")["nodes"]
        named = [(n["role"]["value"], n.get("name", {}).get("value", "")) for n in nodes if not n.get("ignored")]
        roles |= {role for role, _ in named}
        check(all((role, title) in named for title in regions for role in ("heading", "region")), f"the regions of {name}")
        nameless = {role for role, text in named if not text} & {"button", "combobox", "searchbox", "spinbutton", "checkbox", "link", "image"}
        check_equal(nameless, set(), "controls without a name")
        levels = page.value("[...document.querySelectorAll('h1,h2,h3')].map(h => +h.tagName[1])")
        check(levels[0] == 1 and all(b - a <= 1 for a, b in zip(levels, levels[1:])), f"levels of headings: {levels}")
    check({"banner", "main", "contentinfo", "heading", "table", "status", "columnheader", "rowheader"} <= roles, f"roles: {roles}")
    check_equal(page.value("[...document.querySelectorAll('[aria-current=true]')].map(a => a.text)"), ["Topics", "Records"], "the current page")
    check_equal(page.value("document.documentElement.lang"), "en", "language")


@cases.case
def light_dark_small_and_calm(bench):
    check_themes_and_phone(bench.page.go("overview"))


@cases.case
def a_login_enables_what_the_acls_allow(bench):
    port = process.free_port()
    with secure_node.SecureNode(admin_listener=f"127.0.0.1:{port},insecure", authorizer_enable="true", super_users="User:ANONYMOUS") as one:
        one.allow(secure_node.USER, secure_node.READ, secure_node.TOPIC, one.create_topic("mine"))
        one.create_topic("theirs")
        page = bench.open(port).go("topics")
        page.shows("read-onlyLog in", "#who")
        check(page.value("document.querySelector('.page-title button').disabled"), "an anonymous user is offered Create topic")
        page.go("security", tab="acls").rows("ACLs", lambda rows: rows[0][0] == "User:alice" and "mine" in rows[0])
        page.call("Page.navigate", url=f"http://{secure_node.USER}:{secure_node.PASSWORD}@127.0.0.1:{port}/login")
        page.shows("needs Describe on the cluster")
        check_equal([row[0] for row in page.go("topics").rows("Topics")], ["mine"], "topics")
        page.click("mine")
        page.act("Produce", value="x")
        page.shows("topic authorization failed", "dialog")


@cases.case
def another_origin_changes_nothing(bench):
    """A page of a second node's listener, without its CSP, posts to the first."""
    port = process.free_port()
    with node.Node(process.workdir("origin"), settings={"admin_listener": f"127.0.0.1:{port}"}):
        other = bench.browser.open("about:blank")
        other.call("Page.setBypassCSP", enabled=True)
        other.call("Page.navigate", url=f"http://127.0.0.1:{port}/health")
        other.wait(f"location.port === '{port}'", 30, "the other origin")
        other.value(f"""Promise.allSettled(['cors', 'no-cors'].map(mode => fetch('http://127.0.0.1:{bench.admin}/v2/topics/delete',
            {{mode, method: 'POST', headers: {{'Content-Type': 'application/json'}}, body: '{{"name": "orders"}}'}})))""")
    with wire.Connection(bench.node.port) as c:
        check("orders" in c.metadata()[1], "the topic was deleted")


@cases.case
def a_tiered_topic_shows_its_uploads_and_their_errors(bench):
    """Two of the three partitions are led by other nodes. The store's errors name its path, which has markup."""
    with tiered.TieredCluster(process.workdir("tiered"), mount_name="<img src=x onerror=alert(1)>") as brokers:
        brokers.create_tiered_topic("history", 3)
        for partition in range(3):
            brokers.offload("history", partition=partition)
        page = bench.open(brokers.members[0].admin_port).go("topic", name="history", tab="tiering")
        end = str(tiered.RECORDS)
        page.rows("Object store", lambda rows: [(*row[1:3], int(row[3]) > 0, *row[4:6]) for row in rows] == [("ok", "0", True, end, end)] * 3)
        page.tile("Remote size", f"{brokers.metric('troupe_tier_remote_bytes') / 2**20:.1f} MiB")
        page.shows("Largest upload lag: 0 ms")
        check_nothing_is_clipped(page)
        check_themes_and_phone(page)
        page.screenshot("tiering")
        with brokers.store_unavailable():
            brokers.produce_numbers("history", range(1), partition=1)
            page.rows("Object store", lambda rows: rows[1][1] == "failing")
            page.shows("<img src=x", ".problem")
            page.go("overview").shows("cannot use the object store")
            page.shows("<img src=x")
            check_equal(page.value("document.querySelectorAll('main img').length"), 0, "images")
        page.until("!document.querySelector('.problem')")
        page.tab.call("Page.navigate", url="about:blank")  # before its node stops


@cases.case
def links_show_their_progress_and_problems(bench):
    page = bench.page.go("links")
    page.shows("No links")
    with linked.single_node("source") as source:
        for topic in ("payments", "orders"):
            source.create_topic(topic, 2)
        console_api.produce(source, "payments", ["a", "b"])
        source.commit(f"linked {MARKUP}", "payments", 1)
        link = linked.Link(bench.node, "old").create(source, "payments|orders")
        page.rows("Links", lambda rows: rows[0][:4] == ["old", "failed", source.address, "2"])
        check_nothing_is_clipped(page)
        page.screenshot("links")
        page.click("old")
        page.rows("Mirrors", lambda rows: [row[:2] for row in rows] == [["orders", "conflict"], ["payments", "mirroring"]] and rows[1][3] == "0")
        page.rows("Groups", lambda rows: rows == [[f"linked {MARKUP}", "synced", "Now", "1", "0", "Yes"]])
        page.shows("orders: a topic of that name exists here already", ".problem")
        check_equal(page.value("document.querySelectorAll('main img').length"), 0, "images")
        check_nothing_is_clipped(page)
        check_themes_and_phone(page)
        page.screenshot("link")
        link("alter", "--exclude-topics", "orders")
        page.act("Pause")
        page.tile("State", "paused")
        console_api.produce(source, "payments", ["c"])
        page.tile("Lag", "1")
        page.act("Resume")
        page.tile("Lag", "0")
    page.tile("State", "unreachable")
    page.go("topics")
    link("delete", "--delete-mirrors", "--yes")


@cases.case
def schemas_are_listed_compared_and_decode_records(bench):
    bench.page.go("schemas").shows("no schema registry")
    with schema_samples.SchemaNode() as broker:
        broker.register("money", schema_samples.MONEY)
        for fields in ([], [{"name": "note", "type": "string", "default": "", "doc": MARKUP}]):
            broker.register("orders-value", schema_samples.order(*fields), "-r", "shop.Money=money")
        broker.register(MARKUP, f'syntax = "proto3";\nmessage Click {{ string url = 1 [json_name = "{MARKUP}"]; }}\n', suffix=".proto")
        broker.produce_json("orders", [{**schema_samples.an_order(i), "note": MARKUP} for i in (1, 2, 2**53 + 1)], "--schema", "orders-value")
        console_api.produce(broker, "orders", ["\0\0\0\x7f\x7fan unknown id"])
        page = bench.open(broker.admin_port).go("schemas")
        check_equal(page.rows("Subjects"), [[MARKUP, "Protobuf", "1", "4"], ["money", "Avro", "1", "1"], ["orders-value", "Avro", "2", "3"]], "subjects")
        page.screenshot("subjects")
        page.click(MARKUP)
        page.shows("<img src=x", "pre")
        page.go("subject", name="orders-value").tile("Compatibility", "BACKWARD")
        added = page.until("[...document.querySelectorAll('ins')].map(e => e.textContent).join('')")
        check('"name": "note"' in added and MARKUP in added and "total" not in added, added)
        check_equal(page.value("document.querySelectorAll('del, main img').length"), 0, "removed lines and markup")
        check_equal(page.rows("References"), [["shop.Money", "money", "1"]], "references")
        page.screenshot("subject")
        check_nothing_is_clipped(page)
        check_themes_and_phone(page)
        page.fill(version="1")
        page.until("!document.querySelector('ins') && !document.querySelector('pre').textContent.includes('note')")
        page.go("topic", name="orders").shows("Some records are not decoded")
        page.screenshot("decoded-records")
        page.submit(where="id>2")
        page.click(page.rows("Records", lambda rows: len(rows) == 1)[0][0])
        page.shows('{\n  "id": 9007199254740993,', "dialog")
        page.shows(MARKUP, "dialog")
        check_equal(page.value("document.querySelectorAll('main img').length"), 0, "markup from a record")
        page.screenshot("decoded-record")
        page.click("schema 3")
        check_equal(page.rows("Versions"), [["orders-value", "2"]], "the uses of the id")
        page.tab.call("Page.navigate", url="about:blank")  # before its node stops


@cases.case
def an_entity_is_asked_and_its_state_is_paged(bench):
    app = application.Application(process.workdir("entities"), pathlib.Path(node.BINARY).parent / "examples/transfers", 1, peers=False)
    port = app.fresh_port()
    app.members[0].admin = f"127.0.0.1:{port}"
    app.write()
    with app:
        app.apply('[[topic]]\nname = "in"\npartitions = 2\n[[actor]]\nname = "a"\ntype = "account"\ninputs = ["in"]\n')
        app.command("produce", "in", "-k", ":", "--header", "troupe.type=deposit", lines=[f'k{i:03}:{{"amount": 1}}' for i in range(150)])
        app.await_actor("a", "all deposits")
        page = bench.open(port).go("actor", name="a")
        page.submit()
        page.rows("Entries", lambda rows: len(rows) == 50)
        page.click("Next entries")
        page.rows("Entries", lambda rows: (rows[0][0], len(rows)) == ("k050", 50))
        page.click("state")
        page.until("document.querySelector('[name=store]').value === 'state'")
        page.submit(**{"from": "k010", "to": "k012"})
        page.rows("Entries", lambda rows: [row[0] for row in rows] == ["k010", "k011"])
        page.act("Ask", key="k000", type="deposit", value='{"amount": 41}')
        page.shows("42", "[aria-label=Reply]")
        page.tab.call("Page.navigate", url="about:blank")  # before its node stops


@cases.case
def windows_are_charted_as_they_close(bench):
    def send(minutes):
        rows = [{"at": 1769860800000 + minute * 60000, "path": path, "bytes": 10}
                for minute in minutes for n, path in enumerate(["/", "/cart", MARKUP]) for _ in range(1 + minute * (n + 1) % 7)]
        bench.node.produce("hits", map(json.dumps, rows))

    file = bench.node.folder / "windows.toml"
    file.write_text('[[topic]]\nname = "hits"\n[[topic]]\nname = "per-minute"\n[[actor]]\nname = "traffic"\ntype = "aggregate"\ninputs = ["hits"]\n'
                    'outputs = ["per-minute"]\noptions = { by = "path", time = "at", window = "1min", grace = "0s", idle = "1h", sum = ["bytes"] }\n')
    bench.node.run("apply", file)
    page = bench.open(bench.admin).go("actor", name="traffic")
    page.shows("No window has closed yet")
    line = "Chart.getChart(document.querySelector('[aria-label=Windows] canvas')).data.datasets[0].data.map(point => point.y).join(' ')"
    send(range(4))
    page.until(f"{line} === '1 2 3'")
    page.until(f"{line.replace('[0]', '[3]')} === '4'")  # the open window
    page.shows("a newer record")
    send(range(5, 10))
    page.fill(measure="sum of bytes")
    page.until(f"{line} === '10 20 30 40 NaN 60 70 10 20'")
    page.shows(MARKUP, ".legend")
    page.screenshot("windows")
    page.fill(group="cart")
    page.until(f"{line}.startsWith('10 30 50')")


@cases.case
def a_coloured_log_line_is_text(bench):
    bench.node.produce("coloured", ["\x1b[1;31mERROR\x1b(B\x1b[m payment failed"])
    bench.open(bench.admin).go("topic", name="coloured").shows("ERROR payment failed")


cases.cases += change_cases.cases.cases + search_cases.cases.cases + failure_cases.cases.cases + web_shop_cases.cases.cases
cases.cases += exactness_cases.cases.cases + access_cases.cases.cases
cases.cases += confirmation_cases.cases.cases + count_cases.cases.cases


@cases.case
def nothing_was_complained_about(bench):
    check_equal([error for page in bench.pages for error in page.errors()], [], "errors of the pages")


if __name__ == "__main__":
    sandbox.enter()
    main(cases, Bench(pathlib.Path(process.workdir("dashboard"))))
