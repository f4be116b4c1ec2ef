"""What scripts and programs can observe, as lines of text. data/RELEASE/PART.txt holds the previous release's. A line
may disappear only if that release's user docs do not show it, and previous_exceptions.toml must then list it."""

import json
import re
import tomllib

import admin_http
import cluster
import node
import process
import released
import web_client
from commands import listed_commands, troupe
from report import check
from schema_registry import avro_record

ROUTES = (
    "/",
    "/index.html",
    "/health",
    "/health/live",
    "/health/ready",
    "/metrics",
    "/metrics?detail=partitions",
    "/v1/overview",
    "/v1/cluster",
    "/v1/topics",
    "/v1/topics?limit=1",
    "/v1/topics/orders",
    "/v1/topics/orders/records",
    "/v1/partitions",
    "/v1/partitions?limit=1",
    "/v1/replicas",
    "/v1/replicas?limit=1",
    "/v1/connections",
    "/v1/disk",
    "/v1/supervision",
    "/v1/events",
    "/missing",
)
# Commands run in this order, in the cluster's folder, with --json.
ONLINE = (
    "topic create orders spare -p 3 -r 3 -o retention.ms=1d",
    "topic create orders",
    "topic create orders --if-not-exists",
    "topic create trial --dry-run",
    "topic list",
    "topic describe orders --options",
    "topic describe missing",
    "topic alter spare -p 4 -o segment.bytes=2MiB --reset retention.ms",
    "topic alter spare -o no.such.config=1",
    "produce orders -k : -H trace=1",
    "produce orders -p 0 -z zstd",
    "produce orders -p 9",
    "consume orders -o beginning -e",
    "consume orders -g billing -o beginning -e",
    "consume missing -e",
    "topic offsets orders --at @0",
    "group list",
    "group describe billing",
    "group describe missing",
    "group reset-offsets billing --to beginning",
    "group delete billing",
    "group delete missing",
    "topic delete-records orders -p 0 --before 1",
    "cluster reassign spare -r 2 --dry-run",
    "cluster reassign spare -r 2",
    "topic delete spare",
    "topic delete missing",
    "topic delete missing --if-exists",
    "bench produce --seconds 0.5 --warmup 0 --rate 100",
    "bench consume",
    "bench latency --seconds 0.5 --warmup 0 --rate 100",
)
STATUS = ("status --admin ADMIN", "cluster status", "group describe live")
# These run as they are written.
MEMBERSHIP = (
    "cluster unregister 1",
    "cluster remove-controller 77",
    "cluster remove-controller 3",
    "cluster add-controller 3",
)
ON_FILES = (
    "log verify data --json",
    "log dump data --json",
    "log dump data --records --json",
    "log dump data --journal --json",
    "log verify missing",
)
OFFLINE = (
    "--version",
    "man",
    "completion bash",
    "no-such-command",
    "topic create",
    "topic list --no-such-flag",
    "config list --json",
    "config list --markdown",
    "config check wrong.toml --json",
    "config check missing.toml",
    "node wrong.toml --check",
    "node config/topologies/single.toml --check",
)
# app.toml declares APPLICATION.
APPLICATION_COMMANDS = (
    "plan app.toml",
    "apply app.toml",
    "actor list",
    "actor describe mirror",
    "actor describe missing",
    "actor pause mirror",
    "actor resume mirror",
    "actor restart mirror",
    "user create alice --generate",
    "user create alice --generate",
    "user list",
    "user delete alice",
    "quota set --user bob producer_byte_rate=10MiB",
    "quota list",
    "quota delete --user bob",
    "group config workers --config share.auto.offset.reset=earliest",
    "consume orders --queue -g workers -c 1",
    "group describe workers",
    "transaction list",
    "transaction describe missing",
    "cluster config alter --config log.retention.bytes=1GiB",
    "cluster config describe",
    "cluster upgrade --dry-run",
    "cluster elect-leaders",
)
CONSOLE_ROUTES = (
    "/v2/session",
    "/v2/cluster",
    "/v2/topology",
    "/v2/users",
    "/v2/quotas",
    "/v2/node?id=1",
    "/v2/topics",
    "/v2/topic?name=orders",
    "/v2/topic?name=missing",
    "/v2/configs?type=topic&name=orders",
    "/v2/groups",
    "/v2/group?name=live",
    "/v2/actor?name=mirror",
    "/v2/transactions",
)
# STORE is the object store's URL, and SOURCE a node with the topic "shipments".
SERVICE_COMMANDS = (
    "topic create archive -o remote.storage.enable=true -o write.caching=true",
    "topic create scratch -o remote.log.copy.disable=true",
    "produce archive",
    "tier status",
    "tier status archive",
    "tier status missing",
    "topic describe archive",
    "tier verify --from STORE --topic archive --full",
    "restore --from STORE --topic archive --as restored --dry-run",
    "restore --from STORE --topic archive --as restored --yes",
    "restore --from STORE --topic missing --as other --yes",
    "schema register orders-value order.avsc",
    "schema check orders-value order.avsc",
    "schema list",
    "schema list orders-value",
    "schema get orders-value",
    "schema get missing",
    "schema compatibility orders-value",
    "schema register spare-value order.avsc",
    "schema delete spare-value",
    "link check --source SOURCE",
    "link create old --source SOURCE",
    "link create old --source SOURCE",
    "link status old --wait",
    "link status missing",
    "link list",
    "link verify old",
    "link pause old",
    "link resume old",
    "link alter old --rate-limit 10MiB",
    "link status old --wait",
    "link failover old --dry-run",
    "actor tell mirror a b",
    "actor get mirror a",
    "cluster pin orders",
    "cluster moves",
    "cluster unpin orders",
    "cluster drain 3 --dry-run",
    "cluster undrain 3",
    "cluster ok-to-stop 3 --wait 30s",
)
SERVICE_ROUTES = (
    "/health/caught-up",
    "/health/ok-to-stop",
    "/v2/links",
    "/v2/link?name=old",
    "/v2/subjects",
    "/v2/subject?name=orders-value",
    "/v2/schema?id=1",
    "/v2/topic?name=archive",
)
# SECOND_DISK is the first node's other data directory.
UPKEEP_COMMANDS = (
    "produce orders --key one",
    "consume orders -o beginning -n 1",
    "topic delete orders --dry-run",
    "topic delete-records orders -p 0 --before 2 --dry-run",
    "tier repair --from STORE --dry-run",
    "tier clean --from STORE --dry-run",
    "tier own --config cluster.toml --topic orders --dry-run",
    "cluster drain 1 --directory SECOND_DISK",
    "cluster undrain 1 --directory SECOND_DISK",
    "actor rescale mirror --dry-run",
    "actor replay mirror",
    "actor rename mirror copier",
    "debug bundle",
)
# These run with a folder of profiles of their own.
SETUP_COMMANDS = (
    "help --json",
    "version --json",
    "init new --json",
    "topology draw new/cluster.toml --json",
    "cert authority certs --json",
    "cert node certs --node 1 --json",
    "doctor --data wrong.toml --json",
    "profile create local --server 127.0.0.1:1 --json",
    "profile use local --json",
    "profile list --json",
    "profile describe local --json",
    "profile delete local --json",
    "profile use missing",
)
LAST_COMMANDS = (
    "topic list ord* --long",
    "group list --long",
    "group reset-offsets audit --topic orders --to end",
    "group offsets audit",
    "group reset-offsets audit --shift-by -1 --dry-run",
    "group reset-offsets second --to-group audit",
    "group delete-offsets second --topic orders --dry-run",
    "group delete audit --dry-run",
    "group config audit --config share.auto.offset.reset=earliest --dry-run",
    "topic alter orders -o retention.ms=2d --dry-run",
    "user create carol --generate --dry-run",
    "quota set --user carol producer_byte_rate=1MiB --dry-run",
    "actor pause copier --dry-run",
    "cluster elect-leaders --dry-run",
    "tier attach --from STORE --dry-run",
    "quota traffic",
    "cluster reassign --dry-run",
    "actor reset copier --dry-run",
    "actor wait copier",
    "actor close-windows copier --dry-run",
    "cluster refill orders --dry-run",
    "tier copy --dry-run",
    "actor delete copier --dry-run",
)
# web.toml declares WEB_APPLICATION, and each request to http_listener is (method, target, body).
ENTITY_ROUTES = ("/v2/entries?name=totals&key=ada", "/v2/letters?name=totals")
WEB_APPLICATION = """topic = [{name = "payments"}, {name = "refused"}]
[[actor]]
name = "totals"
type = "aggregate"
inputs = ["payments"]
dead_letter_topic = "refused"
options.sum = "cents"
"""
WEB_REQUESTS = (
    ("GET", "/health/ready", None),
    ("POST", "/topics/payments?key=ada", '{"cents": 1}'),
    ("POST", "/actors/totals/ada?timeout=60s", '{"cents": 2}'),
    ("POST", "/actors/totals/ada?timeout=60s", "no JSON"),
    ("GET", "/actors/totals/ada", None),
    ("GET", "/actors/totals/missing", None),
    ("POST", "/topics/payments?split=array&key_field=user", '[{"user": "bob", "cents": 3}]'),
    ("POST", "/topics/missing", "1"),
    ("GET", "/topics/payments?from=nowhere", None),
    ("DELETE", "/topics/payments", None),
)
ON_SET_ASIDE_FILES = ("log set-aside data-2 --json", "log set-aside data-2 --free --dry-run --json")
REGISTRY_ROUTES = (
    "/subjects",
    "/subjects/orders-value/versions",
    "/subjects/orders-value/versions/latest",
    "/subjects/missing/versions",
    "/schemas",
    "/schemas/ids/1",
    "/schemas/ids/1/versions",
    "/schemas/types",
    "/config",
    "/mode",
    "/contexts",
)
APPLICATION = """topic = [{name = "copies", partitions = 3}, {name = "failed"}]
actor = [{name = "mirror", type = "copy", inputs = ["orders"], outputs = ["copies"], dead_letter_topic = "failed"}]
"""
# 0.9.0 ran these without --yes in a script. They discard records, so they now need it, as the upgrade steps say.
NEEDING_CONFIRMATION = ("cluster config alter --config log.retention.bytes=1GiB",)
JSON_TYPES = {dict: "object", list: "array", str: "string", bool: "boolean", int: "number", float: "number"}


def check_superset(part, lines):
    recorded = (released.DATA / released.PREVIOUS / f"{part}.txt").read_text().splitlines()
    removed = tuple(tomllib.loads(released.EXCEPTIONS.read_text())["removed"].get(part, {}))
    gone = set(recorded) - set(lines)
    missing = sorted(line for line in gone if not line.startswith(removed))
    check(
        recorded and not missing, f"{len(missing)} of {len(recorded)} released lines are gone:\n" + "\n".join(missing)
    )
    for start in removed:
        check(any(line.startswith(start) for line in gone), f"{start!r} is listed as removed, but no such line is gone")
    return f"{len(recorded)} lines, of which {len(gone)} are listed as removed"


def json_keys(value, path):
    """Every key, with its type. A null has no type to keep."""
    if value is not None:
        yield f"{path} {JSON_TYPES[type(value)]}"
    if isinstance(value, dict):
        for key, child in value.items():
            yield f"{path}.{key}"
            yield from json_keys(child, f"{path}.{key}")
    elif isinstance(value, list):
        for child in value:
            yield from json_keys(child, f"{path}[]")


def outcome(label, line, folder, env=None):
    records = "".join(f"key {i}:value\n" for i in range(30)).encode() + b"\xff:\xff\n"
    done = troupe(*line.split(), code=None, input=records, env=env, cwd=folder, deadline_s=60)
    yield f"troupe {label}: exit {done.returncode}"
    if "--json" in line:
        for row in done.stdout.splitlines():
            yield from json_keys(json.loads(row), f"troupe {label}: $")


def flags(*command):
    text = troupe(*command, "--help").out
    name = " ".join(["troupe", *command])
    for names, value in re.findall(r"^  (-\S+)( (?!Excludes|Needs)\S)?", text, re.M):
        yield from (f"{name} {flag}{' VALUE' if value else ''}" for flag in names.split(","))
    yield from (f"{name} reads ${variable}" for variable in re.findall(r"\(Env:(\w+)\)", text))
    yield from (f"{name} {flag}" for flag in re.findall(r"^  (-\S+) \[DURATION\]", text, re.M))  # an optional value
    for subcommand in listed_commands(text):
        yield from flags(*command, subcommand)


def command_line():
    """Commands, flags and options, and the commands that need no node."""
    yield from flags()
    for row in troupe("config", "list", "--json").rows:
        yield "option of a {of}: {name} ({unit})".format(**row)
    folder = released.unpack("sources", released.PREVIOUS)
    (folder / "wrong.toml").write_text("no_such_option = 1\n")
    for line in (
        *OFFLINE,
        *(f"config check {file.relative_to(folder)}" for file in folder.glob("config/topologies/*.toml")),
    ):
        yield from outcome(line, line, folder)
    for line in SETUP_COMMANDS:
        yield from outcome(line, line, folder, {"XDG_CONFIG_HOME": str(folder), "TROUPE_PROFILE": ""})
    for line in ON_SET_ASIDE_FILES:
        yield from outcome(line, line, released.unpack("open-work", released.PREVIOUS))
    folder = released.unpack("single-killed", released.PREVIOUS)
    for line in ON_FILES:
        yield from outcome(line, line, folder)
    segment = max(folder.glob("data/topics/*/*/*.log"), key=lambda file: file.stat().st_size)
    segment.write_bytes(segment.read_bytes().replace(b"0000", b"1111", 1))
    yield from outcome(f"{ON_FILES[0]} (corrupt)", ON_FILES[0], folder)


def metrics(text):
    yield from (f"metric {name} is a {kind}" for name, kind in re.findall(r"^# TYPE (\S+) (\S+)", text, re.M))
    for name, labels in re.findall(r"^(\w+)\{(.*)\}", text, re.M):
        yield from (f"metric {name} has the label {label}" for label in re.findall(r'(\w+)="', labels))


def routes(member, targets=ROUTES):
    for route in targets:
        status, headers, body = admin_http.get(member.admin_port, route)
        yield f"GET {route}: {status} {headers.get_content_type()}"
        if headers.get_content_type() == "application/json":
            yield from json_keys(json.loads(body), f"GET {route.partition('?')[0]}: $")
        elif route.startswith("/metrics"):
            yield from metrics(body.decode())


def has_caught_up(member):
    (actor,) = member.command("actor", "describe", "mirror")
    return actor["state"] == "running" and actor["lag"] == 0


def services(brokers, commands):
    """Tiered storage, schemas and links."""
    first = brokers.members[0]
    (brokers.folder / "order.avsc").write_text(avro_record("a"))
    for line in SERVICE_COMMANDS:
        yield from commands([line])
        if line.startswith("produce"):
            process.wait_until(
                lambda: (
                    any(brokers.folder.glob("store/*/cluster/*"))
                    and released.tier_status(first, "archive")["tiered_end"] > 0
                ),
                60,
                "the upload",
                step_s=0.2,
            )
            (topic,) = first.command("topic", "describe", "archive")
            (objects,) = brokers.folder.glob(f"store/*/{topic['id']}/0")
            (objects / f"{99:020}-0-1.data").write_text("an unreferenced object that no sweep removes")
    yield from routes(first, SERVICE_ROUTES)
    for route in REGISTRY_ROUTES:
        status, answer = first.registry.call("GET", route)
        yield from (f"registry GET {route}: {status}", *json_keys(answer, f"registry GET {route}: $"))
    yield from commands(("link promote old", "link delete old"))


def web_routes(member, web):
    (member.folder / "web.toml").write_text(WEB_APPLICATION)
    member.run("apply", member.folder / "web.toml", deadline_s=90)
    member.run("actor", "wait", "totals", deadline_s=90)
    for method, target, body in WEB_REQUESTS:
        label, response = f"http_listener {method} {target} {body or ''}".strip(), web.send(method, target, body)
        yield f"{label}: {response.status} {response.headers.get_content_type()}"
        if response.headers.get_content_type() == "application/json":
            yield from json_keys(response.json, f"{label}: $")
    with web.follow("/topics/payments?from=beginning") as stream:
        yield from json_keys(stream.records(1)[0], "http_listener event: $")
    member.run("actor", "wait", "totals", deadline_s=90)
    yield from routes(member, ENTITY_ROUTES)


def late_metrics(brokers):
    """The groups' metrics need a first sample, and the balancer's need a first round after each election."""
    seen = set()

    def has_all():
        seen.update(line for one in brokers.members for line in routes(one, ["/metrics"]))
        return {"metric troupe_group_info has the label group", "metric troupe_balancer_state is a gauge"} <= seen

    process.wait_until(has_all, 60, "the metrics of the groups and the balancer", step_s=0.5)
    return seen


def running_cluster():
    """Exit codes, JSON keys, routes, metrics and Kafka APIs of three nodes: healthy, with one down, and stopped."""
    folder = process.workdir("surface")
    brokers = cluster.Cluster(
        folder, settings={**released.SETTINGS, "tls_directory": f'"{folder}/certs"', "log_format": '"json"'}, admin=True
    )
    first, second, third = brokers.members
    source = released.link_source(brokers)
    released.add_third_options(brokers)
    web = web_client.Web(brokers.fresh_port())
    first.lines.append(f'http_listener = "127.0.0.1:{web.port}"')
    brokers.write()

    def commands(lines, state="", flag=" --json"):
        for line in lines:
            words = line.replace("ADMIN", first.admin).replace("SOURCE", source.address)
            words = words.replace("SECOND_DISK", f"{first.data}-2")
            if line in NEEDING_CONFIRMATION:
                words += " --yes"
            if "STORE" in line:
                words = words.replace("STORE", released.store_url(brokers))
            yield from outcome(line + state, words + flag, folder, {"TROUPE_SERVER": first.address})

    for line in ("cert authority certs", *(f"cert node certs --node {m.node_id}" for m in brokers.members)):
        yield from outcome(line, line, folder)
    with brokers, first.connect() as c:
        for key, (low, high) in c.api_versions()[1].items():
            yield from (f"Kafka API {key} version {version}" for version in range(low, high + 1))
        yield from commands(ONLINE)
        log = brokers.folder / "member.log"
        consumer = process.launch(
            [node.BINARY, "consume", "orders", "-g", "live", "-o", "beginning", "-b", first.address], log
        )
        process.wait_until(lambda: b"value" in log.read_bytes(), 30, "the group member's first record")
        brokers.await_settled()
        yield from commands(STATUS)
        (brokers.folder / "app.toml").write_text(APPLICATION)
        for line in APPLICATION_COMMANDS:
            yield from commands([line])
            if line.startswith(("apply", "actor resume", "actor restart")):
                process.wait_until(lambda: has_caught_up(first), 60, "the actor to catch up", step_s=0.2)
        brokers.await_settled()
        yield from routes(first, CONSOLE_ROUTES)
        with source:
            source.command("produce", source.create_topic("shipments"), input=b"one\n")
            yield from services(brokers, commands)
        yield from late_metrics(brokers)
        yield from commands(UPKEEP_COMMANDS)
        brokers.await_settled()
        yield from commands(LAST_COMMANDS)
        consumer.kill()
        yield from commands(MEMBERSHIP, flag="")
        for member in brokers.members:
            yield from routes(member)
        third.kill()
        brokers.await_membership()
        yield from commands(STATUS[:2], " (one node down)")
        listed = "GET /health: $.problems[] string"  # the node checks the cluster only from time to time
        process.wait_until(lambda: listed in set(routes(first, ["/health"])), 90, "the problem", step_s=0.5)
        for member in (first, second):
            yield from routes(member)
        yield from web_routes(first, web)  # last, because its dead letter is a warning in every later status
    yield from commands(["topic list"], " (stopped)")
    yield from json_keys(
        json.loads(next(row for row in first.log_text().splitlines() if row.startswith("{"))), "log line: $"
    )
