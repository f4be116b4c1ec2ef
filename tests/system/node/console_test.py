"""The console's JSON API: the whole cluster from one node, changes, ACLs and bad input."""

import contextlib
import pathlib
import time

import admin_http
import group_wire
import node
import process
import secure_node
import share_wire
import transaction_wire
from console_api import SMALL_INTERNAL_TOPICS, Console, produce, three_nodes
from identity_provider import IdentityProvider
from report import Cases, check, check_equal, main
from secure_node import PASSWORD, USER, SecureNode

cases = Cases("console")
LOGIN = f"{USER}:{PASSWORD}"
WRITES = {
    "topics/create": {"name": "new"},
    "topics/delete": {"name": "t"},
    "topics/partitions": {"name": "t", "partitions": 2},
    "configs/alter": {"type": "topic", "name": "t", "configs": {"retention.ms": "1"}},
    "records/produce": {"topic": "t"},
    "groups/reset": {"name": "g", "to": "latest"},
    "groups/delete": {"name": "g"},
    "transactions/abort": {"id": "x"},
    **{f"actors/{verb}": {"name": "a"} for verb in ("pause", "resume", "restart")},
    **{f"links/{verb}": {"name": "l"} for verb in ("pause", "resume")},
}


@contextlib.contextmanager
def serving(is_secure=False, flags="", **settings):
    """(a node with the topic t, its console)"""
    port = process.free_port()
    settings = {
        "admin_listener": f"127.0.0.1:{port}{flags}",
        **SMALL_INTERNAL_TOPICS,
        "offsets_topic_num_partitions": 1,
        **settings,
    }
    with SecureNode(**settings) if is_secure else node.Node(process.workdir("console"), settings=settings) as one:
        one.create_topic("t")
        yield one, Console(port)
        check_equal(one.stop(), 0, "exit code")


def values(page):
    return [record["value"] and record["value"]["text"] for record in page["records"]]


@cases.case
def one_node_shows_the_cluster_without_adding_traffic():
    made, port = three_nodes(broker_session_timeout_ms=30_000)
    console = Console(port)
    with made:
        console("topics/create", name="t", partitions=3, replication_factor=1)
        now_ms = int(time.time() * 1000)
        for i in range(6):
            produce(made, "t", [str(i)], i % 3, time_ms=now_ms + i)
        topic = console.until(lambda body: body["records"] == 6, "topic", name="t")
        check_equal(
            sorted((row["leader"], row["end"]) for row in topic["list"]), [(1, 2), (2, 2), (3, 2)], "partitions"
        )
        first = console("records/search", topic="t", newest_first=True, limit=4)
        rest = console("records/search", topic="t", newest_first=True, **{key: first[key] for key in ("from", "to")})
        check_equal((values(first), values(rest), rest["remaining"]), (list("5432"), list("10"), 0), "two pages")
        check_equal(
            values(console("records/search", topic="t", time_ms=first["records"][1]["timestamp_ms"])),
            list("45"),
            "from a time",
        )
        for number in (1, 2, 3):
            details = console("node", id=number)
            counted = {
                one["labels"]["api"] for one in details["metrics"]["troupe_kafka_requests_total"] if one["value"]
            }
            check_equal(
                (details["node"]["node"], counted & {"Produce", "Fetch"}), (number, {"Produce"}), "counted requests"
            )
        check(
            b'"fetched_bytes":0,"fetches":0' in admin_http.get(port, "/v1/topics")[2],
            "the topic counted the console's reads",
        )
        made.member(3).kill()
        # Until the controller has noticed, the error says that the leader cannot be reached.
        partial = console.until(lambda body: "no leader" in "".join(body["errors"]), "records/search", topic="t")
        check(len(partial["records"]) == 4, partial)
        console.until(
            lambda body: [(one["offline"], one["records"]) for one in body["topics"]] == [(1, None)], "topics"
        )
        check_equal(
            console.send("GET", "node?id=3"),
            (503, {"error": "node 3: it is not connected to this node"}),
            "a dead node",
        )


@cases.case
def records_and_transactions():
    with serving() as (one, console):
        large = "x" + "é" * 100_000 + "needle"
        console("records/produce", topic="t", key="k", value=large)
        check_equal(
            console("records/produce", topic="t", headers=[["h", "Needle"], ["h", None]]),
            {"partition": 0, "offset": 1},
            "written",
        )
        check_equal(values(console("records/search", topic="t", filter="NEEDLE")), [large[:512], None], "matches")
        check_equal(
            values(console("records/search", topic="t", filter="needle", field="headers")), [None], "in headers"
        )
        check_equal(
            values(console("records/search", topic="t", filter="^k$", regex=True, limit=1)), [large], "a whole record"
        )
        transaction_wire.Producer(one, "t").run(True, False, None)
        for uncommitted, offsets in ((False, [2]), (True, [6, 4, 2])):
            page = console("records/search", topic="t", offset=2, newest_first=True, uncommitted=uncommitted)
            check_equal(
                ([record["offset"] for record in page["records"]], page["errors"]),
                (offsets, []),
                f"uncommitted={uncommitted}",
            )
        check_equal(
            [(row["state"], row["partitions"]) for row in console("transactions")["transactions"]],
            [("Ongoing", {"t": [0]})],
            "open",
        )
        console.refuses(404, "no such transactional id", "transactions/abort", id="other")
        console("transactions/abort", id="t-writer")
        check_equal(
            values(console.until(lambda body: body["ends"] == {"0": 8}, "records/search", topic="t", offset=3)),
            [],
            "aborted",
        )


@cases.case
def groups_and_queues_are_reset():
    with serving() as (one, console), one.connect() as connection:
        produce(one, "t", ["x"] * 10)
        one.commit("g", "t", 3)
        check_equal(share_wire.alter_offset(connection, "q", "t", 3), 0, "a share group")
        for name, share in (("g", "false"), ("q", "true")):
            planned = console("groups/reset", name=name, to="offset", value=99, dry_run=True)
            check_equal(planned["offsets"], [{"topic": "t", "partition": 0, "before": 3, "offset": 10}], "clamped")
            console.until(
                lambda body: [group["lag"] for group in body["groups"]] == [7], "groups", share=share, topic="t"
            )
            console("groups/reset", name=name, to="earliest")
            console.until(lambda body: body["lag"] == 10, "group", name=name)
        group_wire.heartbeat(connection, "g", "m", 0, **group_wire.joining("t"))
        console.refuses(409, "has 1 member", "groups/reset", name="g", to="latest")
        console("groups/delete", name="q")
        console.refuses(404, "no such group", "group", name="q")


@cases.case
def bad_input_is_named():
    with serving() as (_, console):
        console.refuses(400, "'name' is required", "topics/create")
        console.refuses(400, "unknown parameter 'partition'", "topics/create", name="n", partition=3)
        for wrong in (0, 1.5, "x", 2**64 - 1, [1]):
            console.refuses(400, "'partitions' must be an integer from 1", "topics/create", name="n", partitions=wrong)
        for wrong in ("a=b", {"a": 1}, [["a"]]):
            console.refuses(400, "'configs' must be", "topics/create", name="n", configs=wrong)
        console.refuses(400, "at most 32767 bytes", "groups/delete", name="g" * 40_000)
        console.refuses(400, "needs a 'value'", "groups/reset", name="g", to="offset")
        console.refuses(400, "internal topic", "topics/delete", name="__consumer_offsets")
        console.refuses(
            400,
            "internal topic",
            "configs/alter",
            type="topic",
            name="__consumer_offsets",
            configs={"cleanup.policy": "delete"},
        )
        console.refuses(400, "RE2", "records/search", topic="t", filter="(", regex=True)
        console.refuses(404, "no partition 7", "records/produce", topic="t", partition=7)
        console.refuses(404, "no topic 'n'", "records/produce", topic="n")
        console.refuses(409, "already exists", "topics/create", name="t")
        for body in ("", "[]", b'{"name": "\xff"}', '{"configs":' + "[" * 50_000 + "]" * 50_000 + "}"):
            check_equal(console.send("POST", "topics/create", body)[0], 400, body[:20])
        check_equal(console.send("GET", "topics/delete?name=t")[0], 405, "a change by GET")
        check_equal([topic["name"] for topic in console("topics")["topics"]], ["t"], "topics")


@cases.case
def configs_take_units_and_a_dry_run_warns():
    with serving() as (_, console):

        def configs_of(kind, name):
            return {row["name"]: row["value"] for row in console("configs", type=kind, name=name)["configs"]}

        console("topics/create", name="n", configs={"segment_bytes": "64MiB", "cleanup.policy": "Compact"})
        check_equal(
            [configs_of("topic", "n")[name] for name in ("segment.bytes", "cleanup.policy")],
            ["67108864", "compact"],
            "created",
        )
        for kind, name, key in (("topic", "t", "retention.ms"), ("broker", "1", "log.retention.ms")):
            console("configs/alter", type=kind, name=name, configs={key: "3d"})
            console.until(lambda body: "259200000" in str(body), "configs", type=kind, name=name)
            warnings = [
                console("configs/alter", type=kind, name=name, configs={key: value}, dry_run=True)["warnings"]
                for value in ("7", "4d")
            ]
            check_equal(
                warnings, [[f"{key}=7 discards records older than 7ms. They cannot be restored."], []], "warnings"
            )
            check_equal(configs_of(kind, name)[key], "259200000", "after a dry run")
        check_equal(
            len(console("topics/create", name="m", configs={"retention.ms": "7"}, dry_run=True)["warnings"]),
            1,
            "a new topic",
        )
        console.refuses(404, "'m'", "topic", name="m")
        console.refuses(
            400,
            "3 parsecs",
            "configs/alter",
            type="topic",
            name="t",
            configs={"retention.ms": "3 parsecs"},
            dry_run=True,
        )


@cases.case
def anonymous_changes_need_loopback():
    with serving(admin_allowed_hosts="*") as (_, console):
        for headers in ({"Host": "rebound.example"}, {"X-Forwarded-For": "192.0.2.1"}, {"X-Real-IP": "192.0.2.1"}):
            Console(console.port, headers=headers).refuses(403, "need a login", "topics/delete", name="t")
        Console(console.port, "nobody:x", {"Host": "rebound.example"}).refuses(
            401, "invalid credentials", "topics/delete", name="t"
        )
    for settings, words in (({"flags": ",insecure"}, "need a login"), ({"admin_read_only": "true"}, "admin_read_only")):
        with serving(**settings) as (_, console):
            for route, arguments in WRITES.items():
                console.refuses(403, words, route, **arguments)
            check(words in console("session")["read_only"], "the session")
            check_equal(values(console("records/search", topic="t")), [], "reading")


@cases.case
def the_users_acls_apply():
    audit = pathlib.Path(process.workdir("audit")) / "audit.log"
    with serving(True, ",insecure", authorizer_enable="true", super_users="User:ANONYMOUS", audit_log_file=audit) as (
        one,
        root,
    ):
        produce(one, "t", ["secret"])
        one.commit("g", one.create_topic("hidden"), 0)
        one.allow(USER, secure_node.DESCRIBE, secure_node.TOPIC, "t")
        console = Console(root.port, LOGIN)
        console.until(lambda body: [topic["name"] for topic in body["topics"]] == ["t"], "topics", internal="true")
        reads = {
            "records/search": {"topic": "t"},
            "topic": {"name": "hidden"},
            "group": {"name": "g"},
            "acls": {},
            "users": {},
            "quotas": {},
            "configs": {"type": "topic", "name": "t"},
            "actor": {"name": "a"},
        }
        for route, arguments in {**reads, **WRITES}.items():
            console.refuses(403, "authorization failed", route, **arguments)
        for route in ("cluster", "node"):
            console.refuses(403, "Describe on the cluster", route)
        check_equal(["hidden" in str(who("topology")) for who in (root, console)], [True, False], "who sees the topic")
        check_equal(
            ([acl["name"] for acl in root("acls")["acls"]], root("users")["users"][0]["user"]),
            (["t"], USER),
            "ACLs and users",
        )
        all_operations = 2
        one.allow(USER, all_operations, secure_node.TOPIC, "t")
        console.until(lambda page: values(page) == ["secret"], "records/search", topic="t")
        console("topics/delete", name="t")
    check(
        any(
            "DeleteTopics" in line and USER in line and "denied" not in line for line in audit.read_text().splitlines()
        ),
        "the audit log",
    )


@cases.case
def paths_and_other_topics_need_a_permission():
    folder = pathlib.Path(process.workdir("private"))
    settings = {
        "extra_data_directories": folder / "hidden-disk",
        "object_store": f"file://{folder}/hidden-store",
        "file_directories": folder,
        "remote_upload_interval_ms": 100,
        "schema_registry_url": f"http://127.0.0.1:{process.free_port()}",
        "schema_registry_properties_file": folder / "hidden.properties",
        "group_initial_rebalance_delay_ms": 0,
    }
    (folder / "hidden-store").mkdir()
    with serving(True, authorizer_enable="true", super_users="User:ANONYMOUS", **settings) as (one, root):
        user = Console(root.port, LOGIN)
        one.run("acl", "add", "--user", USER, "--topic", "tiered", "--consumer", "--group", "g")
        one.create_topic("tiered", configs={"remote.storage.enable": "true"})
        while not (store := folder / "hidden-store").is_file():  # an upload may create the directory again
            store.rename(process.workdir("moved"))
            with contextlib.suppress(IsADirectoryError):
                store.touch()
        produce(one, "tiered", ["a"])
        member = process.launch(["kcat", "-b", one.address, "-G", "g", one.create_topic("hidden")], folder / "kcat.log")
        for route, name in (("topic", "tiered"), ("group", "g")):
            root.until(lambda body: "hidden" in str(body), route, name=name)
            check("hidden" not in str(page := user(route, name=name)), page)
        member.kill()
        errors = [client.send("GET", "subjects")[1]["error"] for client in (root, user)]
        check_equal(["hidden" in error for error in errors], [True, False], errors)
        for client in (root, user, Console(root.port, f"{USER}:wrong")):
            status, _, body = admin_http.get(root.port, "/health", headers=client.headers)
            check_equal((status, b"online" in body, b"hidden" in body), (200, True, client is root), body)
        (folder / "a.toml").write_text(
            '[[topic]]\nname = "hidden"\n[[actor]]\nname = "a"\ntype = "file_sink"\ninputs = ["hidden"]\n'
            f'options = {{ path = "{folder}/out" }}\n'
        )
        one.run("apply", folder / "a.toml")
        for route, arguments in (
            ("actors/ask", {"key": "k"}),
            ("actors/tell", {"key": "k"}),
            ("entries", {}),
            ("windows", {}),
            ("link", {}),
        ):
            status, body = user.request(route, {"name": "a", **arguments})
            check(status == 403 and "hidden" not in body["error"], f"{route}: {status} {body}")


@cases.case
def insecure_does_not_open_a_secured_node():
    class LoginOnly(SecureNode):
        def argv(self):
            return [
                word for word in super().argv() if word != self.address and word != "--listen" and "=SSL:" not in word
            ]

        def answers(self):
            return True

    port = process.free_port()
    for acls in ({}, {"authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true"}):
        with LoginOnly(admin_listener=f"127.0.0.1:{port},insecure", **acls):
            paths = ("/health", "/metrics", "/v2/topic?name=t", "/v2/users")
            check_equal([admin_http.get(port, path)[0] for path in paths], [200, 200, 401, 401], "without a login")
            check_equal(Console(port, LOGIN)("users")["users"][0]["user"], USER, "with a login")


@cases.case
def the_users_quotas_apply():
    with serving(True) as (one, root):
        console = Console(root.port, LOGIN)
        for quota, route, arguments in (
            ("producer_byte_rate", "records/produce", {"value": "x" * 100_000}),
            ("consumer_byte_rate", "records/search", {}),
        ):
            secure_node.set_quota(one, "user", USER, quota, 1_000)
            console.until(lambda body, name=quota: name in str(body), "quotas")
            console(route, topic="t", **arguments)
            console.refuses(429, quota, route, topic="t", **arguments)
        check_equal(len(values(root("records/search", topic="t"))), 1, "records")


@cases.case
def logins_need_an_enabled_mechanism():
    provider = IdentityProvider()
    for mechanisms, wanted in (("PLAIN", [200, 401]), ("SCRAM-SHA-256,OAUTHBEARER", [401, 200])):
        settings = {**provider.node_settings(), "sasl_enabled_mechanisms": mechanisms}
        with serving(True, authorizer_enable="true", allow_everyone_if_no_acl_found="true", **settings) as (_, console):
            logins = Console(console.port, LOGIN).headers, {"Authorization": "Bearer " + provider.token(USER)}
            responses = [admin_http.get(console.port, "/v1/cluster", headers=headers) for headers in logins]
            check_equal([status for status, _, _ in responses], wanted, f"Basic and Bearer with {mechanisms}")
            check(b"sasl_enabled_mechanisms" in responses[wanted.index(401)][2], "the cause")


if __name__ == "__main__":
    main(cases)
