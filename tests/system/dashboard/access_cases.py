"""Logging in and out, and the lists of users, ACLs and configs."""

import console_api
import process
import secure_node
from change_cases import PASSWORD, act, two_users
from report import Cases, check, check_equal, expect

cases = Cases("dashboard")


def header_click(page, label):
    page.until(f"![...document.querySelectorAll('#who button')].find(e => e.textContent === {label!r}).click()")


def log_in(page, password):
    """Clicks Log in, and fills in the browser's prompt."""
    page.tab.answer_logins("alice", password)
    header_click(page, "Log in")
    page.shows("User:alice", "#who")
    page.tab.answer_logins(None)


def await_logged_out(page):
    """The header says "login refused", or shows the anonymous user if the browser has dropped the password by then."""
    page.until("document.querySelector('#who').textContent", lambda text: "alice" not in text and "Log in" in text)


@cases.case
def a_user_logs_out_and_in_again(bench):
    with two_users(bench) as users:
        page = users.viewer.go("topics")
        page.tab.answer_logins(None)
        header_click(page, "Log out")
        page.shows("User:ANONYMOUS", "#who")
        page.value("window.isOld = true")
        page.call("Page.reload")
        page.until("!window.isOld && document.querySelector('#who').textContent.includes('User:ANONYMOUS')")
        log_in(page, PASSWORD)
        check(page.value("location.hash").startswith("#/topics"), "the page has changed")

        users.broker.run("user", "alter", "alice", "--password-file", "-", input="another")
        await_logged_out(page)
        log_in(page, "another")
        users.broker.run("user", "delete", "alice")
        await_logged_out(page)


@cases.case
def a_user_logs_out_of_a_cluster_without_acls(bench):
    with secure_node.SecureNode(admin_listener=f"127.0.0.1:{process.free_port()}") as broker:
        page = bench.open(broker.admin_port)
        log_in(page, PASSWORD)
        header_click(page, "Log out")
        await_logged_out(page)
        page.call("Page.navigate", url="about:blank")


@cases.case
def users_acls_and_quotas_are_shown_as_they_are(bench):
    with two_users(bench) as users:
        page = users.page.go("security")
        both = "SCRAM-SHA-256, SCRAM-SHA-512"
        check_equal([row[:2] for row in page.rows("SCRAM users")], [["alice", both], ["root", both]], "the users")
        page.go("security", tab="acls")
        act("Add ACLs", principals="alice", topics="*", operations="describe")(page)
        page.shows("nothing to add", ".preview")
        page.submit(operations="describe\nread")
        page.shows("1 ACL exists already", ".preview")
        page.rows("New ACLs", lambda rows: [row[2] for row in rows] == ["read"])
        page.click("Add ACLs")
        page.shows("Added 1 ACL. 1 ACL exists already.", "#toast")
        page.go("security", tab="quotas").act("Set quota", user="User:monitor", value="1MiB")
        page.shows("write 'monitor'", "dialog")
        page.submit(user="carol ")
        page.shows("white space", "dialog")
        check_equal(users.broker.command("quota", "list"), [], "the quotas")


@cases.case
def a_quota_applies_on_a_node_that_does_not_lead(bench):
    made, port = console_api.three_nodes()
    with made:
        made.create_topic("t", 3, 1)
        remote = next(partition for partition, leader in made.leaders("t").items() if leader != 1)
        made.run("quota", "set", "--user", "ANONYMOUS", "producer_byte_rate=1000", "consumer_byte_rate=1000")
        console = console_api.Console(port)
        console.until(lambda body: len(body["quotas"]) == 2, "quotas")
        page = bench.open(port).go("topic", name="t", tab="partitions")
        console("records/produce", topic="t", partition=remote, value="x" * 100_000)
        page.act("Produce", value="more", partition=remote)
        page.shows("has exceeded the quota producer_byte_rate", "dialog")
        console.refuses(429, "producer_byte_rate", "records/produce", topic="t", partition=remote)
        console("records/search", topic="t", partition=remote)
        console.refuses(429, "consumer_byte_rate", "records/search", topic="t", partition=remote)
        page.call("Page.navigate", url="about:blank")


@cases.case
def a_config_is_set_for_all_brokers(bench):
    def stored():
        configs = console_api.Console(bench.admin)("configs", type="broker", name="1")["configs"]
        return next((one["value"], one["source"]) for one in configs if one["name"] == "min.insync.replicas")

    before = stored()
    page = bench.page.go("node", name=1, tab="configuration")
    page.fill(filter="min.insync.replicas")
    page.rows("Configuration", lambda rows: len(rows) == 1)
    page.act("Edit", value="1")
    page.shows("cannot be set for one broker", "dialog")
    page.shows("invalid config", "dialog")
    page.submit(scope="cluster")
    page.rows("Configuration", lambda rows: rows[0][1:3] == ["1", "cluster"])
    page.until("!document.querySelector('dialog')")
    act("Edit", ticks=["inherit"])(page)
    expect(stored, before, "without the override")


@cases.case
def a_drained_broker_is_marked(bench):
    made, port = console_api.three_nodes()
    with made:
        console_api.Console(port)("brokers/drain", id=3)
        page = bench.open(port)
        page.rows("Brokers", lambda rows: [row[1] for row in rows] == ["alive", "alive", "drained"])
        page.call("Page.navigate", url="about:blank")
