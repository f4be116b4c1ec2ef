"""Checks docs/commands.md, docs/compatibility.md and docs/metrics.md against the code and a running cluster. With --write,
rewrites their tables."""

import dataclasses
import difflib
import re
import sys
from collections.abc import Iterable

import admin_http
import node
import process
from commands import all_commands
from monitored import MonitoredCluster
from report import Cases, check, check_equal
from secure_node import SecureNode

cases = Cases("reference")
WRITE = "--write" in sys.argv
GENERATED = re.compile(r"(?<=<!-- generated: written by `make reference` -->\n).*(?=<!-- end of generated -->)", re.S)
# A metric belongs to the first section with a matching prefix, which follows "troupe_".
SECTIONS = {
    "Node": "node_ ready actor_ actors_ process_",
    "Cluster and quorum": "cluster_ quorum_ controller_ metadata_",
    "Balancing": "balancer_",
    "Clients": "kafka_ listener_",
    "Topics": "topic_",
    "Partitions": "partition_",
    "Replication": "isr_ leader_ led_ under_",
    "Groups": "group committed_ coordinator_",
    "Queues": "share_",
    "Transactions": "transaction open_transactions oldest_open_",
    "Placed actors": "placed_actor_",
    "Schema registry": "schema_registry_",
    "HTTP listener": "http_",
    "Storage": "disk_ journal_ flush segment_ removed_ checkpoint compact recovery_ data_directory_",
    "Object store": "tier_",
    "Cluster links": "link_",
    "Corruption": "corrupt scan_",
    "Memory": "memory_ cache_ producer_",
    "Peers": "peer_",
    "Other": "",
}
# The labels of metrics that have no sample in a healthy cluster.
UNSAMPLED = {
    "troupe_actor_restarts_total": ["supervisor", "actor"],
    "troupe_producer_recent_states": ["user"],
    "troupe_placed_actor_gauge": ["actor", "name"],
}


@dataclasses.dataclass
class Metric:
    kind: str
    meaning: str
    labels: list[str]
    is_sampled: bool = False


def table(header: list[str], rows: Iterable[list[str]]) -> str:
    lines = ["| " + " | ".join(cell.replace("|", "\\|") for cell in row) + " |\n" for row in [header, *rows]]
    return "".join([lines[0], "|---" * len(header) + "|\n", *lines[1:]])


def check_page(name: str, generated: str) -> None:
    page = node.ROOT / name
    old = page.read_text()
    new, places = GENERATED.subn(lambda _: generated, old)
    check_equal(places, 1, f"generated parts in {name}")
    if WRITE:
        page.write_text(new)
    elif new != old:
        sys.stderr.writelines(difflib.unified_diff(old.splitlines(True), new.splitlines(True), name, "the code", n=0))
        raise AssertionError(f"{name} is stale: run `make reference`")


def flags_of(options: list[dict]) -> list[str]:
    """The first long name of each flag."""
    return [next(name for name in option["names"] if name.startswith("--")) for option in options]


def own_flags(command: dict) -> list[str]:
    """Without those that the top of the page gives for all commands. `user list` has only those."""
    common = [option["description"] for option in all_commands()["user", "list"]["options"]]
    own = [option for option in command["options"] if option["description"] not in common]
    return [flag for flag in flags_of(own) if flag != "--json"]


@cases.case
def commands(_: MonitoredCluster) -> None:
    rows = []
    for path, command in sorted(all_commands().items()):
        usage = [one["name"] if one["required"] else f"[{one['name']}]" for one in command["arguments"]]
        purpose = re.split(r"\.\s", command["description"])[0].rstrip(".").replace("\n", " ")
        if not command["commands"]:
            flags = " ".join(f"`{flag}`" for flag in own_flags(command))
            rows.append([f"`{' '.join([*path, *usage])}`", purpose, flags])
    check_page("docs/commands.md", table(["Command", "Purpose", "Flags"], rows))


@cases.case
def every_flag_is_on_a_page(_: MonitoredCluster) -> str:
    """It is in its command's row, or in the text outside the table."""
    page = (node.ROOT / "docs/commands.md").read_text()
    rows = dict(re.findall(r"^\| `([a-z -]*[a-z])[^`]*`(.*)", page, re.M))
    text = GENERATED.sub("", page)
    flags = [(" ".join(path), flag) for path, one in all_commands().items() for flag in flags_of(one["options"])]
    missing = [f"{name} {flag}" for name, flag in flags if f"`{flag}`" not in rows.get(name, "") + text]
    check_equal(missing, [], "flags that docs/commands.md lacks")
    return f"{len({flag for _, flag in flags})} flags"


@cases.case
def kafka_apis(brokers: MonitoredCluster) -> None:
    def source(path: str) -> str:
        return (node.ROOT / path).read_text()

    keys = {name: int(key) for name, key in re.findall(r"^  (\w+) = (\d+),", source("runtime/wire/catalog.hpp"), re.M)}
    refused = re.findall(r"\{api_key::(\w+),[^{}]*\brefuse_\w+\}", source("actors/kafka/server/dispatch_table.cpp"))
    catalog = re.findall(r'api_info\{api_key::(\w+),\s*"(\w+)",\s*(\d+),\s*(\d+),', source("runtime/wire/catalog.cpp"))
    with brokers.members[0].connect() as connection:
        advertised = connection.api_versions()[1]
    check_equal(
        {keys[api]: int(high) for api, _, _, high in catalog},
        {key: high for key, (_, high) in advertised.items()},
        "the APIs and highest versions in catalog.cpp",
    )
    rows = []
    for api, name, low, high in sorted(catalog, key=lambda row: keys[row[0]]):
        first = advertised[keys[api]][0]
        note = "Always refused" if api in refused else f"Advertised from {first}" if first != int(low) else ""
        rows.append([str(keys[api]), name, low if low == high else f"{low}–{high}", note])
    check_page("docs/compatibility.md", table(["Key", "API", "Versions", "Note"], rows))


def add_metrics(text: str, found: dict[str, Metric]) -> None:
    for name, meaning, kind, samples in re.findall(
        r"^# HELP (\w+) (.*)\n# TYPE \w+ (\w+)\n((?:[^#].*\n)*)", text, re.M
    ):
        metric = found.setdefault(name, Metric(kind, meaning, list(UNSAMPLED.get(name, []))))
        metric.is_sampled |= bool(samples) or name in UNSAMPLED
        for label in re.findall(r'[{,](\w+)="', samples):
            if label != "le" and label not in metric.labels:
                metric.labels.append(label)


def metrics_in_sources() -> set[str]:
    sources = [path for folder in ("actors", "runtime") for path in (node.ROOT / folder).rglob("*.[ch]pp")]
    names = {name for path in sources for name in re.findall(r'"(troupe_\w*[a-z])"', path.read_text())}
    return names - {"troupe_own_type", "troupe_positions"}  # an option of actors, and a table of postgres_sink


def section_of(name: str) -> str:
    return next(
        title
        for title, prefixes in SECTIONS.items()
        if name.removeprefix("troupe_").startswith(tuple(prefixes.split(" ")))
    )


@cases.case
def metrics(brokers: MonitoredCluster) -> None:
    found: dict[str, Metric] = {}
    declared = metrics_in_sources()

    def missing() -> list[str]:
        return sorted(name for name in declared | set(found) if name not in found or not found[name].is_sampled)

    def scrape(port: int) -> None:
        add_metrics(admin_http.get(port, "/metrics?detail=partitions")[2].decode(), found)

    def is_complete() -> bool:
        for member in brokers.members:
            scrape(member.admin_port)
        return not missing()

    admin = f"127.0.0.1:{process.free_port()}"
    with SecureNode(
        admin_listener=admin,
        schema_registry_listener=f"127.0.0.1:{process.free_port()}",
        http_listener=f"127.0.0.1:{process.free_port()}",
        journal_directory=process.workdir("journal"),
    ) as one:  # what the cluster lacks
        scrape(one.admin_port)
    try:
        process.wait_until(is_complete, 30, "a sample of every metric", step_s=0.2)
    except process.DeadlineExceeded:
        check(
            not missing(),
            f"no node reports {missing()}: make this test's cluster use them, or list their labels in UNSAMPLED",
        )
    sections = []
    for title in SECTIONS:
        if rows := [
            [f"`{name}`", metric.kind, ", ".join(f"`{label}`" for label in metric.labels), metric.meaning]
            for name, metric in sorted(found.items())
            if section_of(name) == title
        ]:
            sections.append(f"## {title}\n\n" + table(["Metric", "Type", "Labels", "Meaning"], rows))
    check_page("docs/metrics.md", "\n".join(sections))


if __name__ == "__main__":
    with MonitoredCluster() as running:
        sys.exit(cases.run(running))
