"""Which registry the command line and the console use, and which credentials it gets."""

import base64
import contextlib
import http.server
import json
import threading

import console_api
import process
import secure_node
from commands import troupe
from report import Cases, check, check_equal, main
from schema_registry import avro_record, framed
from schema_samples import MONEY, SchemaCommands, SchemaNode

cases = Cases("schema_access")
RESPONSES = {
    "/subjects": ["open-value", "secret-value"],
    "/schemas/ids/1": {"schema": json.dumps(MONEY)},
    "/schemas/ids/1/versions": [{"subject": "open-value", "version": 1}],
    "/schemas/ids/2": {"schema": avro_record("salary")},
    "/schemas/ids/2/versions": [{"subject": "secret-value", "version": 1}],
    "/subjects/open-value/versions": [1],
    "/subjects/open-value/versions/1/referencedby": "not a list",
    "/subjects/open-value/versions/latest": {
        "subject": "open-value",
        "version": 1,
        "id": 1,
        "schema": json.dumps(MONEY),
    },
}


@contextlib.contextmanager
def external_registry():
    """(its URL, the Authorization header of each request)"""
    logins = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            logins.append(self.headers["Authorization"])
            found = RESPONSES.get(self.path.split("?")[0])
            body = json.dumps(found or {"error_code": 40401, "message": "not found"}).encode()
            self.send_response(200 if found else 404)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}", logins
        server.shutdown()


class GuardedNode(SchemaCommands, secure_node.SecureNode):
    """alice is a super user, and bob may use the topic open."""

    def __init__(self, **settings):
        super().__init__(
            authorizer_enable="true",
            super_users="User:alice;User:ANONYMOUS",
            **console_api.SMALL_INTERNAL_TOPICS,
            **settings,
        )
        self.settings["admin_listener"] = f"127.0.0.1:{self.admin_port}"

    def start(self):
        super().start()
        self.run("user", "create", "bob", "--password-file", self.folder / "password")
        self.run("acl", "add", "--user", "bob", "--topic", "open", "--producer", "--consumer", "--group", "readers")
        self.bob = console_api.Console(self.admin_port, f"bob:{secure_node.PASSWORD}")
        return self

    def run_as(self, user, *args, lines="", **options):
        settings = {**secure_node.client_properties("SASL_SSL", self.authority), "sasl.username": user}
        file = self.file("client.properties", "".join(f"{key}={value}\n" for key, value in settings.items()) + lines)
        return troupe(*args, "--command-config", file, "--server", f"127.0.0.1:{self.ports['SASL_SSL']}", **options)


@cases.case
def the_built_in_registry_gets_the_users_login_and_applies_acls():
    with GuardedNode(schema_registry_listener=f"127.0.0.1:{process.free_port()},tls") as broker:
        broker.run_as("alice", "schema", "register", "secret-value", broker.file("secret.avsc", '"long"'))
        money = broker.file("money.avsc", MONEY)
        broker.run_as("bob", "schema", "register", "open-value", money)
        broker.run_as("bob", "schema", "register", "secret-key", money, code=1)
        check_equal(broker.run_as("bob", "schema", "list").out, "open-value\n", "bob's subjects")
        broker.run_as("bob", "produce", "open", "--schema", "open-value", input='{"cents": 5}\n')
        check_equal(
            broker.run_as("bob", "consume", "open", "--from-beginning", "-e", "-d").out, '{"cents":5}\n', "bob's record"
        )
        check_equal([one["subject"] for one in broker.bob("subjects")["subjects"]], ["open-value"], "in the console")
        broker.bob.refuses(403, "secret-value", "subject", name="secret-value")
        check(broker.bob.request("schema", {"id": 1})[0] in (403, 404), "bob sees the secret schema by its id")
        check_equal(
            broker.bob("records/search", topic="open")["records"][0]["value"]["decoded"]["json"],
            '{"cents":5}',
            "the record",
        )


@cases.case
def an_external_registry_gets_only_its_own_login():
    def basic(login):
        return "Basic " + base64.b64encode(login.encode()).decode()

    def logins_of(*args, **options):
        logins.clear()
        broker.run_as("alice", *args, **options)
        return set(logins)

    with (
        external_registry() as (url, logins),
        GuardedNode(schema_registry_url=url.replace("//", "//node:pw@")) as broker,
    ):
        check_equal(logins_of("schema", "list"), {None}, "named by the brokers")
        check_equal(logins_of("schema", "list", "--registry", url), {None}, "named by a flag")
        check_equal(
            logins_of("schema", "list", env={"TROUPE_SCHEMA_REGISTRY": url}), {None}, "named by the environment"
        )
        check_equal(
            logins_of("schema", "list", lines=f"schema.registry.url={url}\n"), {None}, "named by the properties"
        )
        check_equal(
            logins_of("schema", "list", lines="basic.auth.credentials.source=SASL_INHERIT\n", code=1),
            set(),
            "SASL_INHERIT",
        )
        own = "basic.auth.user.info=carol:pw\n"
        check_equal(
            logins_of("produce", "open", "--schema", "open-value", lines=own, input='{"cents": 5}\n'),
            {basic("carol:pw")},
            "its own login",
        )
        check_equal(
            logins_of("schema", "list", "--registry", url, lines=own + "schema.registry.url=http://127.0.0.1:1\n"),
            {None},
            "another URL's login",
        )
        logins.clear()
        check_equal([one["subject"] for one in broker.bob("subjects")["subjects"]], ["open-value"], "bob's subjects")
        check_equal(
            broker.bob("records/search", topic="open", where="cents=5")["records"][0]["value"]["decoded"]["schema_id"],
            1,
            "the record",
        )
        broker.bob.refuses(403, "Describe", "schema", id=2)
        broker.bob("records/produce", topic="open", value=framed(2).decode())
        page = str(broker.bob("records/search", topic="open"))
        check("needs Describe" in page and "salary" not in page, page)
        broker.bob.refuses(400, "url", "subjects", url=url)
        check_equal(set(logins), {basic("node:pw")}, "the console's login")


@cases.case
def an_unreachable_registry_loses_no_record():
    closed = f"http://127.0.0.1:{process.free_port()}"
    with external_registry() as (url, _), SchemaNode(schema_registry_url=closed) as broker:
        broker.produce_json("open", ["plain"])
        broker.produce_json("open", [{"cents": 5}], "--schema", "open-value", "--registry", f"{closed},{url}")
        member = ["consume", "open", "--group", "readers", "--from-beginning", "-e", "-d"]
        done = broker.run(*member, code=1)
        check(done.out == '"plain"\n' and "offset 1 of open-0" in done.err and closed in done.err, done.text)
        check_equal(broker.run(*member, "--registry", url).out, '{"cents":5}\n', "the second run")
        page = console_api.Console(broker.admin_port)("records/search", topic="open", where="cents=5")
        check("could not be decoded" in page["errors"][0], page)
        broker.produce_json(
            "keyed",
            [{"key": {"cents": 5}, "value": "x"}],
            "--input-format",
            "json",
            "--key-schema",
            "open-value",
            "--registry",
            url,
        )
        page = console_api.Console(broker.admin_port)("records/search", topic="keyed", where="key.cents=5")
        check(any("could not be decoded" in error for error in page["errors"]), page)


@cases.case
def a_dry_run_fails_if_it_cannot_read_the_references():
    with external_registry() as (url, _):
        check(
            "not a list" in troupe("schema", "delete", "open-value", "--dry-run", "--registry", url, code=1).err,
            "the cause",
        )


if __name__ == "__main__":
    main(cases)
