"""Changes through the console. A user who may only look tries each one first, and both attempts must be audited."""

import contextlib
import json
import pathlib

import console_api
import group_wire
import linked
import process
import secure_node
from appearance import check_nothing_is_clipped, check_themes_and_phone
from report import Cases, check, check_equal, expect

cases = Cases("dashboard")
PASSWORD = secure_node.PASSWORD
# Their previews are refused without that request, so only a call of the route is audited.
UNSENT = {
    "CreateAcls": ("acls/create", {"principals": "bob", "topics": "t", "producer": True}),
    "DeleteRecords": ("records/delete", {"name": "t", "offset": 2}),
    "DeleteTopics": ("topics/delete", {"name": "t"}),
    "/subjects/": ("subjects/register", {"name": "t-value", "format": "AVRO", "schema": '"int"'}),
    "DELETE": ("subjects/delete", {"name": "t-value"}),
}


class TwoUsers:
    """`viewer` is the page of alice, who may describe everything. `page` is that of the super user root."""

    def __init__(self, bench, broker, audit_file):
        self.broker, self.audit_file = broker, audit_file
        broker.run("user", "create", "root", "--password-file", "-", input=PASSWORD)
        looks = ["--operation", "describe", "--operation", "describe-configs"]
        broker.run("acl", "add", "--principal", "alice", "--cluster", "--topic", "*", *looks)
        self.viewer, self.page = (bench.open(broker.admin_port) for _ in range(2))
        # The browser keeps one login for each host name.
        for page, user, host in ((self.viewer, "alice", "localhost"), (self.page, "root", "127.0.0.1")):
            page.call("Page.navigate", url=f"http://{user}:{PASSWORD}@{host}:{broker.admin_port}/login")
            page.shows(f"User:{user}", "#who")

    @contextlib.contextmanager
    def audited(self, user, event, api):
        def count():
            events = map(json.loads, self.audit_file.read_text().split("\n")[:-1])
            return sum(e.get("principal") == f"User:{user}" and event in e["event"] and api in e["api"] for e in events)

        before = count()
        yield
        process.wait_until(lambda: count() > before, 30, f"the event {event} of {api} for {user}")

    def denied(self, api, where, *steps):
        """Takes the steps until one is refused, which may be the preview."""
        refusal = "/authoriz|denied| needs /i.test(document.querySelector('dialog').textContent)"
        with self.audited("alice", "denied", api):
            self.viewer.go(**where)
            for step in steps:
                step(self.viewer)
                self.viewer.until(f"{refusal} || !!document.querySelector('.preview')")
                if self.viewer.value(refusal):
                    break
            self.viewer.until(refusal)
            if api in UNSENT:
                route, arguments = UNSENT[api]
                console_api.Console(self.broker.admin_port, f"alice:{PASSWORD}").refuses(403, "", route, **arguments)

    def change(self, api, where, *steps):
        self.denied(api, where, *steps)
        with self.audited("root", "change", api):
            self.page.go(**where)
            for step in steps:
                step(self.page)
            self.page.until("!document.querySelector('dialog')")
        return self.page


@contextlib.contextmanager
def two_users(bench, **settings):
    audit_file = pathlib.Path(process.workdir("audit"), "audit.log")
    with secure_node.SecureNode(
        admin_listener=f"127.0.0.1:{process.free_port()},insecure",
        authorizer_enable="true",
        super_users="User:ANONYMOUS;User:root",
        audit_log_file=audit_file,
        **console_api.SMALL_INTERNAL_TOPICS,
        **settings,
    ) as broker:
        users = TwoUsers(bench, broker, audit_file)
        yield users
        for page in (users.viewer, users.page):
            page.call("Page.navigate", url="about:blank")


def act(label, only=None, ticks=(), **fields):
    """A step that submits a dialog. `only` first filters the page's table."""

    def step(page):
        if only:
            page.fill(filter=only)
            page.until(f"[...document.querySelectorAll('tbody tr')].every(row => row.textContent.includes({only!r}))")
        page.click(label)
        page.until("document.querySelector('dialog').open")
        for name in ticks:
            page.until(f"!document.querySelector('dialog [name={name}]').click()")
        page.submit(**fields)

    return step


def confirm(label, previewed):
    def step(page):
        page.shows(previewed, ".preview")
        check_nothing_is_clipped(page)
        check_themes_and_phone(page)
        page.screenshot(label.lower().replace(" ", "-"))
        page.click(label)

    return step


@cases.case
def users_acls_and_quotas_are_edited(bench):
    with two_users(bench) as users:
        broker = users.broker

        def logs_in(password):
            return console_api.Console(broker.admin_port, f"bob:{password}").send("GET", "session")[0] == 200

        api, where = "AlterUserScramCredentials", {"page": "security"}
        page = users.change(api, where, act("Create user", name="bob", password="first", repeated="first"))
        expect(lambda: logs_in("first"), True, "the new user's login")
        page.act("Create user", name="bob", password="a", repeated="b")
        page.shows("passwords differ", "dialog")
        page.submit(repeated="a")
        page.shows("already exists", "dialog")
        users.change(api, where, act("Password", only="bob", password="s3cond", repeated="s3cond"))
        expect(lambda: (logs_in("first"), logs_in("s3cond")), (False, True), "the two passwords")
        check("s3cond" not in users.audit_file.read_text() + broker.log_text(), "a password was logged")
        users.change(api, where, act("Delete", only="bob"))
        expect(lambda: logs_in("s3cond"), False, "a deleted user's login")

        where = {"page": "security", "tab": "acls"}
        grant = act("Add ACLs", ticks=["consumer", "prefixed"], principals="bob", topics="shop.\n", groups="billing")
        users.change("CreateAcls", where, grant, confirm("Add ACLs", "User:boballowreadgroupprefixedbilling"))
        same = ["--principal", "bob", "--consumer", "--prefixed", "--topic", "shop.", "--group", "billing"]
        wanted = broker.command("acl", "add", *same, "--dry-run")
        check(all(row.pop("dry_run") for row in wanted), wanted)
        expect(lambda: broker.command("acl", "list", "--principal", "bob"), wanted, "the ACLs")
        check_nothing_is_clipped(page)
        page.screenshot("acls")
        users.change("DeleteAcls", where, act("Delete", only="billing"))
        left = [acl for acl in wanted if acl["name"] != "billing"]
        expect(lambda: broker.command("acl", "list", "--principal", "bob"), left, "the other ACLs")

        for step, values in (
            (act("Set quota", client_id="<default>", value="10MiB"), [10 << 20]),
            (act("Edit", value="2MB"), [2_000_000]),
            (act("Delete"), []),
        ):
            users.change("AlterClientQuotas", {"page": "security", "tab": "quotas"}, step)
            expect(lambda: [row["value"] for row in broker.command("quota", "list")], values, "the quotas")


@cases.case
def only_previewed_records_are_deleted(bench):
    with two_users(bench) as users:
        broker, where = users.broker, {"page": "topic", "name": "t"}
        console_api.produce(broker, broker.create_topic("t"), list("abcde"))
        steps = act("Delete records", offset=2), confirm("Delete records", "loses 2 records")
        page = users.change("DeleteRecords", where, *steps)
        check_equal(broker.values("t"), list("cde"), "the records")
        page.act("Delete records", offset=6)
        page.shows("ends at offset 5", "dialog")
        page.submit(offset=3)
        page.shows("loses 1 record", ".preview")
        page.submit(before="end")  # other fields need a new preview
        page.shows("loses 3 records", ".preview")
        console_api.produce(broker, "t", ["after the preview"])
        page.click("Delete records")
        page.until("!document.querySelector('dialog')")
        check_equal(broker.values("t"), ["after the preview"], "the records")
        page.click("Delete")
        page.shows("loses 1 record", "dialog")
        users.change("DeleteTopics", where, act("Delete", name="t"))


@cases.case
def schemas_are_edited_and_encode_records(bench):
    def record(*fields):
        return json.dumps({"type": "record", "name": "T", "fields": [{"name": "id", "type": "long"}, *fields]})

    with two_users(bench, schema_registry_listener=f"127.0.0.1:{process.free_port()}") as users:
        users.broker.create_topic("t")
        console_api.Console(users.broker.admin_port, f"root:{PASSWORD}")("subjects")  # waits for the registry
        steps = act("Register schema", name="t-value", schema=record()), confirm("Register", "valid and compatible")
        page = users.change("/subjects/", {"page": "schemas"}, *steps)
        page.tile("Versions", "1")
        page.go("topic", name="t").act("Produce", key="k", value='{"id": "seven"}')
        page.shows("the value does not match t-value", "dialog")
        page.screenshot("produce")
        page.submit(value='{"id": 7}')
        page.act("Produce", value="as it is", value_schema="plain")
        page.rows("Records", lambda rows: [row[4] for row in rows] == ["as it is", '{"id":7}'])
        check_equal(users.broker.kcat("-Cet", "t").stdout, b"\0\0\0\0\1\x0e\nas it is\n", "the bytes")

        where = {"page": "subject", "name": "t-value"}
        breaking = act("New version", schema=record({"name": "note", "type": "string"}))
        breaking(page.go(**where))
        page.shows("not compatible", ".preview")
        page.shows("Preview", "dialog button.primary")
        users.change("/config/", where, act("Compatibility", level="NONE")).tile("Compatibility", "NONE")
        users.change("/subjects/", where, breaking, confirm("Register", "compatible")).tile("Versions", "2")
        users.change("DELETE", where, act("Delete"), confirm("Delete", "version 2.")).tile("Versions", "1")
        users.change("DELETE", where, act("Delete", version=""), confirm("Delete", "version 1.")).shows("No subjects")


@cases.case
def a_link_is_created_promoted_and_failed_over(bench):
    with two_users(bench) as users:
        link, where = linked.Link(users.broker, "old"), {"page": "link", "name": "old"}
        with linked.single_node("source") as source:
            for topic in ("a", "b", "c"):
                console_api.produce(source, source.create_topic(topic), ["copied"])
            create = act("Create link", name="old", source=source.address, topics="a\nb")
            page = users.change("AlterLink", {"page": "links"}, create, confirm("Create link", "are valid"))
            link("alter", "--sync-interval", "100ms")
            link.catch_up()
            page.go("topic", name="a").shows("read-only mirror")
            check_equal(page.value("document.querySelector('.page-title .toolbar').textContent"), "Delete", "actions")
            check_themes_and_phone(page)
            page.screenshot("mirror")
            users.change("AlterLink", where, act("Promote", topics="a"), confirm("Promote", "Everything is copied"))
            expect(link.states, {"a": "promoted", "b": "mirroring"}, "the topics")
            page.act("Promote")
            page.shows("Everything is copied", ".preview")
            link("pause", "--topics", "b")
            console_api.produce(source, "b", ["lost", "too"])
            page.click("Promote")
            page.shows("nothing was promoted: b: the mirror is paused", "dialog")
            link.until(lambda status: status["lag"] == 2)
            page.go(**where).act("Fail over")
            check_equal(page.rows("Losses"), [["b", "0", "1 to 2", "2", "not copied yet"]], "the losses")
        page.go("overview").shows("cluster link old", "[aria-label=Problems]")
        page.shows("1 problem", "#state")
        check_themes_and_phone(page)
        page.screenshot("problems")
        users.change("AlterLink", where, act("Fail over"), confirm("Fail over", "1 to unknown"))
        page.tile("State", "promoted")
        page.go("topic", name="b").act("Produce", value="new")
        expect(lambda: users.broker.values("b"), ["copied", "new"], "the records")


@cases.case
def a_broker_is_drained(bench):
    with two_users(bench) as users:
        users.denied("AlterPartitionReassignments", {"page": "node", "name": 1}, act("Drain"))
    made, port = console_api.three_nodes()
    with made:
        made.create_topic("t", 3, 2)
        page = bench.open(port).go("node", name=3)
        page.click("Drain")
        page.shows("can be drained: 2 replicas would move", "dialog")
        page.submit()
        page.shows("Drained", ".page-title")
        page.go("node", name=2).click("Drain")
        page.shows("cannot drain broker 2: topic t has replication factor 2", "dialog")
        page.go("node", name=3).act("Undrain")
        expect(lambda: made.command("cluster", "moves")[0]["drained"], [], "the drained brokers")
        page.call("Page.navigate", url="about:blank")


@cases.case
def an_active_group_is_kept_and_a_warm_standby_is_green(bench):
    bench.node.commit("busy", "orders", 0)
    with bench.node.connect() as connection:
        group_wire.heartbeat(connection, "busy", "member-1", 0, **group_wire.joining("orders"))
    bench.page.go("group", name="busy").act("Delete")
    bench.page.shows("group 'busy' has 1 member: stop it", "dialog")
    tones = bench.page.value("import('/ui/components/basics.js').then(m => ['warm', 'restoring'].map(m.toneOf))")
    check_equal(tones, ["good", "warn"], "the colours of standbys")
