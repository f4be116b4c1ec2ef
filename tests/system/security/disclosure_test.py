"""Plants markers in records and secrets, and searches every command, page, log and bundle for them."""

import base64
import concurrent.futures
import json
import pathlib
import re
import tarfile

import admin_http
import commands
import node
import process
import secure_node
import wire
from console_api import SMALL_INTERNAL_TOPICS
from mock_service import Service
from report import Cases, check, check_contains, check_equal, expect, main

cases = Cases("disclosure")
PASSWORD = "a-long-password"
RECORD, SECRET = "card4111", "sesame42"
ACTORS = ("totals", "script", "timers", "notify", "parser", "teller", "looker", "refused")

FILE = """
topic = [{name = "cards"}, {name = "failed"}, {name = "out"}]
[[actor]]
name = "totals"
type = "aggregate"
inputs = ["cards"]
options.sum = "cents"
[[actor]]
name = "script"
type = "lua"
inputs = ["cards"]
options.script = "function handle(record) error(record.key .. record.headers.card) end"
options.settings.database = "postgres://ada:SECRET@db/shop"
[[actor]]
name = "timers"
type = "lua"
inputs = ["cards"]
dead_letter_topic = "failed"
options.script = "function handle(_, state) troupe.schedule('t', 1) end function expired(timer) error(timer.key) end"
[[actor]]
name = "parser"
type = "copy"
inputs = ["cards"]
outputs = ["out"]
dead_letter_topic = "failed"
options.parse = '^(?P<number>[0-9]+)$'
[[actor]]
name = "teller"
type = "lua"
inputs = ["cards"]
options.script = "function handle(record) troupe.tell(record.key, 'key', 'value') end"
[[actor]]
name = "looker"
type = "lua"
inputs = ["cards"]
options.script = "function handle(record) troupe.lookup(record.key, 'key') end"
[[actor]]
name = "refused"
type = "http"
inputs = ["cards"]
options.url = "URL/refuse"
[[actor]]
name = "notify"
type = "http"
inputs = ["cards"]
options.url = "URL/hook?token=SECRET-url"
options.headers = ["Authorization: Basic SECRET-one", "X-Plain: SECRET-two"]
"""


class Site:
    """A node with ACLs. `admin` may do anything, `monitor` may describe everything, and `reader` also reads `cards`."""

    def __init__(self, service):
        self.folder = pathlib.Path(process.workdir("disclosure"))
        self.file, self.audit, password = (self.folder / name for name in ("actors.toml", "audit.log", "password"))
        password.write_text(PASSWORD)
        self.service = service
        settings = {
            "security_protocol": "SASL_PLAINTEXT",
            "authorizer_enable": "true",
            "super_users": "User:admin,User:native",
            "bootstrap_user": "admin",
            "bootstrap_password_file": password,
            "admin_listener": f"127.0.0.1:{process.free_port()}",
            "audit_log_file": self.audit,
            "allowed_urls": service.url,
            "allow_scripts": "true",
            "log_level": "debug",
            "group_initial_rebalance_delay_ms": 0,
            **SMALL_INTERNAL_TOPICS,
        }
        self.node = node.Node(self.folder, settings=settings)

    def __enter__(self):
        self.node.launch()
        process.wait_until(lambda: "node: ready" in self.node.log_text(), 60, "the node")
        for user in ("monitor", "reader"):
            self.run("admin", "user", "create", user, "--password-file", self.folder / "password")
            for resource in (["--cluster"], ["--topic", "*"], ["--group", "*"]):
                self.allow(user, *resource, "--operation", "describe", "--operation", "describe-configs")
        self.allow("reader", "--topic", "cards", "--operation", "read")
        self.write(SECRET)
        self.applied = self.run("admin", "apply", self.file, "--yes").text
        return self

    def __exit__(self, *_):
        self.node.stop()

    def allow(self, user, *what):
        self.run("admin", "acl", "add", "--user", user, *what)

    def write(self, secret):
        self.file.write_text(FILE.replace("URL", self.service.url).replace("SECRET", secret))

    def run(self, user, *args, **options):
        login = self.folder / f"{user}.properties"
        login.touch(0o600)
        login.write_text(
            f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n"
            f"sasl.username={user}\nsasl.password={PASSWORD}\n"
        )
        return self.node.run(*args, "--command-config", login, deadline_s=120, **options)

    def page(self, user, path):
        login = base64.b64encode(f"{user}:{PASSWORD}".encode()).decode()
        return admin_http.get(self.node.admin_port, path, headers={"Authorization": f"Basic {login}"})[2].decode()

    def send_record(self):
        self.run(
            "admin",
            "produce",
            "cards",
            "--key",
            RECORD,
            "-H",
            f"card={RECORD}",
            "-H",
            f"reply-to={RECORD}",
            lines=[json.dumps({"card": RECORD})],
        )

    def outputs(self, user):
        """What the user can see, by the command or path."""
        lines = ["status", "actor list", "group list", "topic describe", "cluster status", f"plan {self.file}"]
        lines += [f"actor describe {name}" for name in ACTORS]
        seen = {
            line + form: self.run(user, *(line + form).split(), code=None).text
            for line in lines
            for form in ("", " --json")
        }
        return seen | {path: self.page(user, path) for path in admin_paths()}

    def shared_outputs(self):
        """What is stored or passed on without a check of who reads it."""
        bundle = self.folder / "bundle.tar.gz"
        self.run("admin", "debug", "bundle", "--admin", self.node.admin, "--log", self.node.log, "-o", bundle)
        with tarfile.open(bundle) as archive:
            seen = {one.name: archive.extractfile(one).read().decode() for one in archive if one.isfile()}
        check(any("notify" in text for name, text in seen.items() if "actor-list" in name), f"no actors: {list(seen)}")
        seen |= {path: self.page("admin", path) for path in admin_paths() if not path.startswith("/v2/")}
        seen["status"] = self.run("admin", "status", code=None).text
        return seen | {"log": self.node.log_text(), "audit log": self.audit.read_text()}


def admin_paths():
    """Every route of the admin listener that reads, as its sources name them."""
    folder = commands.ROOT / "actors/admin"
    paths = ["/health", "/metrics", *re.findall(r'\{"(/v1/\w+)"', (folder / "v1_pages.cpp").read_text())]
    sources = "".join(file.read_text() for file in (folder / "console").glob("*_api.cpp"))
    routes = re.findall(r'\{"([\w/]+)",\s+route_kind::(?:cluster_)?read', sources)
    check({"actor", "problems", "node"} <= set(routes), f"the routes were not found: {routes}")
    paths += [f"/v2/{route}" for route in routes] + ["/v2/node?id=1", "/v2/topic?name=cards"]
    return paths + [f"/v2/{route}?name={name}" for route in ("actor", "group", "letters") for name in ACTORS]


def check_absent(outputs, *markers):
    shown = {name: marker for name, text in outputs.items() for marker in markers if marker in text}
    check_equal(shown, {}, "the outputs with a marker")


def echo(request):
    if request.path == "/refuse":
        return 400, {}, request.body
    return 503, {}, f"{request.body} {request.path} {request.headers['Authorization']} {request.headers['X-Plain']}"


@cases.case
def only_readers_see_record_text_and_no_user_sees_secrets():
    with Service(echo) as service, Site(service) as site:
        site.send_record()
        for name in ACTORS:
            expect(lambda name=name: RECORD in site.run("reader", "actor", "describe", name).text, True, name, 30)
            check_contains(site.page("reader", f"/v2/actor?name={name}"), RECORD)
        check_contains(
            site.run("admin", "consume", "failed", "--from", "beginning", "--until-end", "--json").text,
            f'cannot decode \'{{\\"card\\": \\"{RECORD}',
        )

        watched = site.outputs("monitor")
        check_absent(watched, RECORD, SECRET)
        for text in (watched["actor describe totals"], watched["/v2/actor?name=totals"], site.node.log_text()):
            check_contains(text, "cards-0 offset 0: cannot decode it as a record with the field 'cents'")
        check_contains(watched["actor describe notify"], "/hook?(hidden)", "X-Plain: (hidden)")
        check_absent(site.outputs("admin") | {"apply": site.applied}, SECRET)
        check_absent(site.shared_outputs(), RECORD, SECRET)


MERGER = """
topic = [{name = "cards"}, {name = "open"}, {name = "out"}]
[[actor]]
name = "merger"
type = "lua"
inputs = ["open", "cards"]
outputs = ["out"]
options.script = "function handle(record) error(record.key) end"
"""


@cases.case
def an_error_about_a_removed_input_stays_hidden():
    with Service(echo) as service, Site(service) as site:
        site.allow("monitor", "--topic", "open", "--operation", "read")
        site.file.write_text(MERGER)
        site.run("admin", "apply", site.file, "--yes")
        site.send_record()
        expect(lambda: RECORD in site.page("admin", "/v2/actor?name=merger"), True, "the error", 30)
        site.file.write_text(MERGER.replace('["open", "cards"]', '["open"]'))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            applied = pool.submit(site.run, "admin", "apply", site.file, "--yes")
            while not applied.done() or RECORD in site.page("admin", "/v2/actor?name=merger"):
                check_absent({"page": site.page("monitor", "/v2/actor?name=merger")}, RECORD)
            applied.result()


@cases.case
def a_user_who_may_not_check_a_risk_is_asked():
    with Service(echo) as service, Site(service) as site:
        site.file.write_text(MERGER + 'dead_letter_topic = "failed"\nmax_attempts = 1')
        site.run("admin", "apply", site.file, "--yes")
        site.send_record()
        expect(lambda: "merger" in site.run("admin", "actor", "replay", "merger", "--dry-run").out, True, "the letter")
        site.allow("reader", "--topic", "*", "--group", "*", "--transactional-id", "*", "--operation", "all")
        site.allow("reader", "--topic", "out", "--operation", "describe-configs", "--deny")
        check_contains(site.run("reader", "actor", "replay", "merger", code=1).err, "if topic 'out' is compacted")
        site.file.write_text(site.file.read_text().replace('["open", "cards"]', '["open"]'))
        check_contains(site.run("monitor", "plan", site.file).text, "[DISCARDS DATA]", "cannot be checked")


@cases.case
def only_readers_of_the_letters_get_the_selection_of_a_replay():
    def commits(user):
        """The response to OffsetFetch, version 2, for all topics."""
        with wire.Connection(site.node.port) as connection:
            check_equal(secure_node.log_in(connection, PASSWORD, user), 0, "the login")
            return connection.call(9, 2, wire.string("merger") + b"\xff" * 4).data

    with Service(echo) as service, Site(service) as site:
        site.file.write_text(MERGER + 'dead_letter_topic = "failed"\nmax_attempts = 1')
        site.run("admin", "apply", site.file, "--yes")
        site.run("admin", "produce", "cards", "--key", "other", lines=["{}"])
        site.send_record()
        site.run("admin", "actor", "wait", "merger")
        site.run("admin", "actor", "replay", "merger", "--key", RECORD)
        site.allow("reader", "--topic", "failed", "--operation", "read")
        selection = base64.b64encode(RECORD.encode()).rstrip(b"=")
        check(selection in commits("reader"), "a reader gets the selection")
        check(b"sent=" in commits("monitor") and selection not in commits("monitor"), "a monitor does not")


@cases.case
def a_grant_gives_no_access_to_a_topic_that_somebody_else_creates_later():
    with Service(echo) as service, Site(service) as site:
        site.file.write_text(MERGER + 'principal = "User:monitor"\ngrant_acls = true')
        site.run("admin", "apply", site.file, "--yes")
        site.run("admin", "topic", "create", "merger-replay")
        site.run("admin", "produce", "merger-replay", lines=[RECORD])
        reading = "consume", "merger-replay", "--from", "beginning", "--until-end"
        for command in (reading, ("topic", "delete", "merger-replay", "--yes")):
            check_contains(site.run("monitor", *command, code=1).text, "TOPIC_AUTHORIZATION_FAILED")
        site.allow("monitor", "--topic", "merger-", "--prefixed", "--operation", "read")
        check_contains(site.run("monitor", *reading).out, RECORD)


@cases.case
def what_a_script_logs_stays_in_the_log():
    with Service(echo) as service, Site(service) as site:
        logs = "troupe.log(record.key) print('a\\\\n2027-01-01T00:00:00.000Z info ' .. record.key)"
        site.file.write_text(site.file.read_text().replace("error(record.key .. record.headers.card)", logs))
        site.run("admin", "apply", site.file, "--yes")
        site.send_record()
        expect(lambda: site.node.log_text().count(RECORD) >= 2, True, "the script's lines", 30)
        shared = site.shared_outputs()
        del shared["log"]
        check_absent(shared | site.outputs("monitor"), RECORD)


@cases.case
def masked_secrets_are_compared_and_kept():
    def hooks():
        return [request for request in service.requests if request.path.startswith("/hook")]

    def last_secrets():
        count = len(hooks())
        site.send_record()
        process.wait_until(lambda: len(hooks()) > count, 60, "a request")
        request = hooks()[-1]
        return request.path, request.headers["X-Plain"]

    with Service(lambda _: (200, {}, "")) as service, Site(service) as site:
        for user in ("admin", "monitor"):
            check_contains(site.run(user, "plan", site.file).text, "No changes")
        site.write("changed7")
        planned = site.run("monitor", "plan", site.file, code=None).text
        check_contains(
            planned, *(f"options.{key}: a hidden value changes" for key in ("url", "headers", "settings.database"))
        )
        applied = site.run("admin", "apply", site.file, "--yes").text
        check_absent({"plan": planned, "apply": applied}, SECRET, "changed7")

        site.write("(hidden)")
        check_contains(site.run("admin", "apply", site.file, "--yes", code=1).text, "write the real value")

        site.run("admin", "actor", "rename", "notify", "hook")
        check_equal(last_secrets(), ("/hook?token=changed7-url", "changed7-two"), "the secrets after a rename")


if __name__ == "__main__":
    main(cases)
