"""TLS, logins, ACLs, quotas, the audit log and the rules for browsers on http_listener."""

import pathlib
import socket
import time

import process
import web_client
from commands import troupe
from identity_provider import IdentityProvider
from report import Cases, check, check_contains, check_equal, expect, main
from secure_cluster import WRITE, audit_events
from secure_node import DENY, PASSWORD, READ, TOPIC, USER, SecureNode, set_quota
from web_client import Web, WebNode

cases = Cases("http-security")
CALLS = [
    ("/actors/accounts/ada", "1"),
    ("/actors/accounts/ada", None),
    ("/topics/failed", "1"),
    ("/topics/balances", None),
]


def secure(**settings):
    port = process.free_port()
    return SecureNode(http_listener=f"127.0.0.1:{port},tls", **web_client.SETTINGS, **settings), port


@cases.case
def logins_and_acls_are_those_of_the_cluster():
    broker, port = secure(
        authorizer_enable="true", ssl_client_auth="requested", super_users="User:ANONYMOUS;User:native;User:CN=root"
    )
    audit = broker.settings["audit_log_file"] = broker.folder / "audit.log"
    with broker:
        tls = broker.authority.context()
        alice = Web(port, (USER, PASSWORD), tls)
        root = Web(port, tls=broker.authority.context(broker.authority.issue("root")))
        web_client.start_actors(broker, root)
        for call in CALLS:
            challenge = Web(port, tls=tls).refuses(401, "Authentication required", *call)
            check_contains(challenge.headers["WWW-Authenticate"], "Basic")
            alice.refuses(403, "needs", *call)
            Web(port, (USER, "incorrect-horse"), tls).refuses(401, "Authentication failed", *call)
        for path in ("/topics/none", "/actors/none/ada"):
            alice.refuses(403, "needs", path)
        broker.allow(USER, WRITE, TOPIC, "payments")
        expect(lambda: alice.post(*CALLS[0]).status, 200, "an ask with Write on the input")
        alice.refuses(403, "accounts-changelog", *CALLS[1])
        for operation, topic in ((READ, "accounts-changelog"), (WRITE, "failed"), (READ, "balances"), (READ, "knocks")):
            broker.allow(USER, operation, TOPIC, topic)
        expect(lambda: alice.send("HEAD", "/topics/knocks").status, 200, "the last ACL")
        check_equal(alice.ok(*CALLS[1]).json, {"cents": 1}, "the state")
        alice.ok(*CALLS[2])
        with alice.follow("/topics/balances?from=beginning") as denied, alice.follow("/topics/knocks") as deleted:
            check_equal(denied.values(1), [{"cents": 1}], "the stream")
            broker.allow(USER, READ, TOPIC, "balances", DENY)
            check((denied.event() or ["stopped"])[0] == "stopped" and not denied.event(), "a stream after a DENY")
            broker.delete_user()
            check_equal(deleted.event(), None, "the stream of a deleted user")
        alice.refuses(401, "Authentication failed", *CALLS[0])
        check_equal(broker.stop(), 0, "exit code")
    events = [set(map(str, event.values())) for event in audit_events(audit)]
    for wanted in ({"denied", "failed"}, {"denied", "payments"}, {"login", "http"}, {"login_failed", "http"}):
        check(any(wanted | {f"User:{USER}"} <= event for event in events), f"no audit event {wanted}")
    check(PASSWORD not in audit.read_text() + broker.log_text(), "the password was logged")


@cases.case
def each_user_has_its_own_idempotency_keys():
    broker, port = secure(ssl_client_auth="requested")
    with broker:
        alice = Web(port, (USER, PASSWORD), broker.authority.context())
        root = Web(port, tls=broker.authority.context(broker.authority.issue("root")))
        web_client.start_actors(broker, root)
        asked = [user.ok("/actors/accounts/club", "10", {"Idempotency-Key": "1"}).json for user in (alice, root, alice)]
        check_equal([reply["cents"] for reply in asked], [10, 20, 10], "the replies")
        for user in (alice, root, alice):
            user.ok("/topics/payments?key=club", "5", {"Idempotency-Key": "2"})
        check_equal(root.ok("/actors/accounts/club", "5", {"Idempotency-Key": "2"}).json, {"cents": 30}, "a repeat")
        check_equal(root.ok("/actors/accounts/club", "0").json, {"cents": 30}, "the balance")


@cases.case
def an_ask_without_write_is_refused_and_has_no_effect_later():
    broker, port = secure(
        authorizer_enable="true", ssl_client_auth="requested", super_users="User:ANONYMOUS;User:native;User:CN=root"
    )
    with broker:
        alice = Web(port, (USER, PASSWORD), broker.authority.context())
        root = Web(port, tls=broker.authority.context(broker.authority.issue("root")))
        web_client.start_actors(broker, root)
        hidden = [alice.post(f"/actors/{name}/ada", "1").json["error"].replace(name, "") for name in ("accounts", "xy")]
        check_equal(*hidden, "a refusal does not tell whether the actor exists")
        broker.allow(USER, WRITE, TOPIC, "failed")
        broker.allow(USER, READ, TOPIC, "accounts-changelog")
        expect(lambda: alice.send("GET", "/actors/accounts/ada").status, 404, "a read with Read on the changelog")
        alice.refuses(403, "Write on its first input", "/actors/accounts/ada?timeout=1s", "100")
        broker.allow(USER, WRITE, TOPIC, "payments")
        expect(lambda: alice.post(*CALLS[0]).status, 200, "an ask with Write on the input")
        check_equal(alice.ok(*CALLS[1]).json, {"cents": 1}, "the state")


@cases.case
def a_stream_ends_with_its_token():
    provider = IdentityProvider()
    broker, port = secure(**provider.node_settings(), sasl_oauthbearer_clock_skew_seconds=0)
    with broker:
        broker.create_topic("t")
        Web(port, tls=broker.authority.context()).await_ready()
        token = provider.token("bob", exp=int(time.time()) + 5)
        bob = Web(port, tls=broker.authority.context(), headers={"Authorization": f"Bearer {token}"})
        with bob.follow("/topics/t") as stream:
            check_equal(stream.event(), None, "the stream")
        expect(lambda: bob.post("/topics/t", "1").status, 401, "an expired token")


@cases.case
def an_acl_sees_the_address_of_the_client():
    with WebNode(authorizer_enable="true", allow_everyone_if_no_acl_found="true") as node:
        node.create_topic("t")
        node.run(
            "acl", "add", "--principal", "User:ANONYMOUS", "--host", "127.0.0.2", "--operation", "write", "--topic", "t"
        )
        expect(lambda: node.web.post("/topics/t", "1").status, 403, "from another address")
        Web(node.web.port, source="127.0.0.2").ok("/topics/t", "1")


@cases.case
def streams_that_share_a_consumer_keep_their_own_permissions():
    with WebNode(authorizer_enable="true", allow_everyone_if_no_acl_found="true") as node:

        def add_acl(host, *more):
            node.run(
                "acl",
                "add",
                "--principal",
                "User:ANONYMOUS",
                "--host",
                host,
                "--operation",
                "all",
                "--topic",
                "t",
                *more,
            )

        node.create_topic("t")
        first, second = (Web(node.web.port, source=f"127.0.0.{n}") for n in (2, 3))
        for host in ("127.0.0.2", "127.0.0.3"):
            add_acl(host)
        expect(lambda: second.post("/topics/t", "").status, 200, "the last ACL")
        expect(lambda: node.web.send("HEAD", "/topics/t").status, 403, "another address")
        with first.follow("/topics/t") as revoked, second.follow("/topics/t") as kept:
            add_acl("127.0.0.2", "--deny")
            check_equal(revoked.event(), None, "the stream of the first address")
            for value in "abc":
                second.ok("/topics/t", value)
                check_equal(kept.values(1), [value], "the stream of the second address")


@cases.case
def a_stream_ends_or_is_refused_if_describe_is_denied():
    with WebNode(authorizer_enable="true", allow_everyone_if_no_acl_found="true") as node:
        node.create_topic("t")
        add_acl = ("acl", "add", "--principal", "User:ANONYMOUS", "--topic", "t", "--operation")
        node.run(*add_acl, "all")
        with node.web.follow("/topics/t") as stream:
            node.run(*add_acl, "describe", "--deny")
            check_equal(stream.event(), None, "the stream")
        node.web.refuses(403, "needs Describe", "/topics/t", headers={"Last-Event-ID": stream.last_id})


@cases.case
def a_write_or_an_ask_is_refused_if_describe_is_denied():
    with WebNode(authorizer_enable="true", allow_everyone_if_no_acl_found="true", super_users="User:native") as node:
        acl = ("--principal", "User:ANONYMOUS", "--topic", "payments", "--operation")
        node.run("acl", "add", *acl, "all")
        node.run("acl", "add", *acl, "describe", "--deny")
        expect(lambda: node.web.send("HEAD", "/topics/payments").status, 403, "the last ACL")
        node.web.refuses(403, "needs Describe", "/topics/payments?key=ada", "10")
        node.web.refuses(403, "needs Describe", "/actors/accounts/ada?timeout=1s", "100")
        node.run("acl", "remove", *acl, "describe", "--deny")
        expect(lambda: node.web.send("HEAD", "/topics/payments").status, 200, "the removal of the ACL")
        check_equal(node.web.ok("/actors/accounts/ada", "1").json, {"cents": 1}, "the state")


@cases.case
def it_needs_a_login_if_every_kafka_listener_does():
    folder = pathlib.Path(process.workdir("password"))
    (folder / "password").write_text(PASSWORD)
    node = WebNode(security_protocol="SASL_PLAINTEXT", bootstrap_user=USER, bootstrap_password_file=folder / "password")
    try:
        node.launch().web.await_ready()
        node.web.refuses(401, "Authentication required", "/topics/t", "1")
        alice = Web(node.web.port, (USER, PASSWORD))
        alice.refuses(404, "no topic", "/topics/t", "x" * 1_000_000)
        Web(node.web.port, (USER, "incorrect-horse")).refuses(401, "failed", "/topics/t", "x" * 1_000_000)
        with node.web.start_request("/topics/t", b"x", announced=4_000_000) as upload:
            check_equal(web_client.response_on(upload).status, 401, "before the body has arrived")
    finally:
        node.kill()


@cases.case
def a_user_beyond_a_quota_gets_429():
    with WebNode() as node:
        set_quota(node, "client-id", "troupe-http", "producer_byte_rate", 1_000)
        process.wait_until(lambda: node.web.post("/topics/failed", "x" * 100_000).status == 429, 60, "the quota")
        response = node.web.refuses(429, "producer_byte_rate", "/actors/accounts/ada", "1")
        check(int(response.headers["Retry-After"]) > 1, "Retry-After")
        node.web.refuses(404, "no key", "/actors/accounts/ada")


@cases.case
def a_page_of_another_site_gets_nothing():
    shop = "https://shop.example"
    with WebNode(http_allowed_origins=shop, admin_allowed_hosts="api.example") as node:
        web = node.web
        for call in CALLS:
            for headers in ({"Origin": "https://other.example"}, {"Origin": "null"}, {"Sec-Fetch-Site": "cross-site"}):
                response = web.refuses(403, "http_allowed_origins", *call, headers)
                check_equal(response.headers["Access-Control-Allow-Origin"], None, "CORS")
            web.refuses(403, "admin_allowed_hosts", *call, {"Host": "rebound.example"})
        check_equal(node.values("failed"), [], "the records")
        web.ok(*CALLS[0], {"Host": "api.example", "Origin": "https://api.example", "Sec-Fetch-Site": "same-origin"})
        listed = {"Origin": shop, "Sec-Fetch-Site": "cross-site"}
        preflight = web.send(
            "OPTIONS", CALLS[0][0], None, {**listed, "Access-Control-Request-Headers": "idempotency-key"}
        )
        check_equal(
            (preflight.status, preflight.headers["Access-Control-Allow-Headers"]), (204, "idempotency-key"), "preflight"
        )
        for status, body in ((200, "1"), (422, "much"), (413, "x" * 5_000_000)):
            response = web.post(CALLS[0][0], body, listed)
            check_equal((response.status, response.headers["Access-Control-Allow-Origin"]), (status, shop), "listed")


@cases.case
def only_brokers_listen_and_a_taken_port_stops_the_node():
    file = pathlib.Path(process.workdir("file")) / "cluster.toml"
    nodes = '[[node]]\nroles = "controller"\n{}[[node]]\nroles = "broker"\n[[node]]\nroles = "broker"\n{}'
    option = 'http_listener = "127.0.0.1:8080"\n'
    file.write_text(option + nodes.format("", ""))
    troupe("config", "check", file)
    file.write_text(option + nodes.format("", option))
    check_contains(troupe("config", "check", file, code=1).text, "127.0.0.1:8080")
    file.write_text(nodes.format(option, ""))
    check_contains(troupe("config", "check", file, code=1).text, "without a Kafka listener")
    node = WebNode()
    with socket.create_server(("127.0.0.1", node.web.port)):
        check_equal(node.launch().ended(), 1, "the exit code")
    check_contains(node.log_text(), "http_listener cannot listen")
    check("node: ready" not in node.log_text() and "kafka_listener" not in node.log_text(), node.log_text())


if __name__ == "__main__":
    main(cases)
