"""The fixtures that the released versions made (tests/system/release/make_fixtures.py), and steps that tests across
versions share."""

import collections
import contextlib
import pathlib
import re
import tarfile

import cluster
import flexible_wire
import node
import process
import wire
from commands import run
from group_wire import read_size
from report import check_equal, expect
from schema_registry import Registry

DATA = node.ROOT / "tests/system/release/data"
EXCEPTIONS = DATA.with_name("previous_exceptions.toml")
RELEASES = ("0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0")
FIRST, SECOND, THIRD, FOURTH, FIFTH, SIXTH, SEVENTH, EIGHTH, NINTH = RELEASES
PREVIOUS = RELEASES[-1]
# The metadata.version of each release's data.
LEVELS = dict(zip(RELEASES, (7, 8, 9, 10, 11, 12, 13, 14, 15), strict=True))
LOWEST_SERVED_LEVEL, NEWEST_LEVEL = 14, 16
WAITING_LINE, RAISED_LINE = "waiting for metadata.version to be raised", "metadata.version was raised from"
DATA_FIXTURES = ("single-stopped", "single-killed", "cluster-stopped", "cluster-killed")
# Data that 0.9.0 has opened, written to and stopped, but never finalized: its name -> (the first release, its fixture).
UNFINALIZED_FIXTURES = {
    "single-from-0.1.0": (FIRST, "single-killed"),
    "cluster-from-0.3.0": (THIRD, "cluster-killed"),
    "single-from-0.4.0": (FOURTH, "single-stopped"),
}
# Nothing in a fixture may expire, however old it gets, and no leader may move during a check.
SETTINGS = {
    "log_retention_ms": -1,
    "offsets_retention_minutes": 2**31 - 1,
    "producer_id_expiration_ms": 10**14,
    "offsets_topic_num_partitions": 3,
    "group_initial_rebalance_delay_ms": 0,
    "auto_leader_rebalance_enable": "false",
}
SECOND_SETTINGS = {"transaction_state_log_num_partitions": 3, "authorizer_enable": "true"}
SUPER_USERS = "User:ANONYMOUS;User:native"
# The example that a release's nodes run, and its actor. Given the value 1, that sends `output` to `topic`, with the key's total.
Counter = collections.namedtuple("Counter", "program type options topic output")
COUNTERS = {
    SECOND: Counter("count_orders", "count_orders", "", "order-counts", "{}"),
    THIRD: Counter("event_sourcing", "item", 'store = "disk"\nstandbys = 1', "stock-events", "#{} received 1"),
}
COUNTERS |= {release: COUNTERS[THIRD] for release in RELEASES if release > THIRD}


def last_writer(name, release):
    """The release that has recorded the fixture whose data `release` has created."""
    return NINTH if name in UNFINALIZED_FIXTURES else release


def unpack(name, release=FIRST):
    folder = pathlib.Path(process.workdir(name))
    with tarfile.open(DATA / last_writer(name, release) / f"{name}.tar.xz") as archive:
        archive.extractall(folder)
    return folder


def deployment(name, folder, release=FIRST):
    """The node or the cluster of a data fixture, not started."""
    is_cluster = name.startswith("cluster")
    settings = (
        SETTINGS
        if release == FIRST
        else {**SETTINGS, **SECOND_SETTINGS, "super_users": f'"{SUPER_USERS}"' if is_cluster else SUPER_USERS}
    )
    broker = (
        cluster.Cluster(folder, settings=settings)
        if is_cluster
        else node.Node(folder, settings={**settings, "admin_listener": "off"})
    )
    if release >= THIRD:
        add_third_options(broker)
        for one in nodes_of(broker):
            one.binary = program(release)
    return broker


def program(release):
    """The example under test that can continue the release's actor. TROUPE_BIN must name one of the examples."""
    return str(pathlib.Path(node.BINARY).with_name(COUNTERS.get(release, COUNTERS[SECOND]).program))


def add_third_options(broker):
    """Gives each node the object store, a second data directory and a `registry`."""
    is_cluster = isinstance(broker, cluster.Cluster)
    for one in nodes_of(broker):
        one.registry = Registry(broker.fresh_port() if is_cluster else process.free_port())
        options = {
            "object_store": f"file://{broker.folder}/store",
            "remote_upload_interval_ms": "1s",
            "extra_data_directories": f"{one.data}-2",
            "schema_registry_listener": f"127.0.0.1:{one.registry.port}",
        }
        if is_cluster:
            one.lines += [f'{key} = "{value}"' for key, value in options.items()]
        else:
            one.settings |= options
    if is_cluster:
        broker.write()


def link_source(broker):
    """The node that the broker's link copies from, not started."""
    return node.Node(broker.folder / "source", settings={**SETTINGS, "admin_listener": "off"})


def store_url(broker):
    """Of the running broker's own objects."""
    return f"file://{broker.folder}/store/{nodes_of(broker)[0].command('cluster', 'status')[0]['cluster']}"


def tier_status(one, topic):
    """Of the topic's first partition."""
    return one.command("tier", "status", topic)[0]["topics"][0]["partitions"][0]


def data_directories(one):
    return sorted(one.folder.glob("data*"))


def nodes_of(broker):
    return broker.members if isinstance(broker, cluster.Cluster) else [broker]


def force_snapshot(broker, topic):
    """Changes a config of the topic until every node has written a new metadata snapshot."""
    files = [one.data / "metadata/snapshot" for one in nodes_of(broker)]
    before = {file: file.exists() and file.read_bytes() for file in files}
    with nodes_of(broker)[0].connect(30) as c:
        for change in range(5000):
            if all(file.exists() and file.read_bytes() != before[file] for file in files):
                return
            check_equal(
                c.set_config(wire.TOPIC_RESOURCE, topic, "file.delete.delay.ms", change)[0],
                0,
                "error of a config change",
            )
    raise AssertionError("no metadata snapshot after 5000 changes")


def stored_level(one):
    """The metadata.version in the node's data directory. The first release wrote none."""
    found = re.search(r"^format 2 metadata\.version=(\d+)$", (one.data / "meta").read_text(), re.M)
    return int(found[1]) if found else LEVELS[FIRST]


def feature_levels(broker):
    """The level of each finalized feature, as the first node reports it."""
    request = flexible_wire.request({"client": str, "version": str}, {"client": "tests", "version": "1"})
    with nodes_of(broker)[0].connect(60) as c:
        reader = c.call(wire.API_VERSIONS, 3, request)
    check_equal(reader.number("h"), 0, "error of ApiVersions")
    flexible_wire.decode([{"key": "h", "min": "h", "max": "h"}], reader)
    reader.number("i")  # throttle_ms
    finalized_tag = 2
    for _ in range(reader.number("B")):
        tag, size = reader.number("B"), read_size(reader) + 1
        if tag == finalized_tag:
            features = flexible_wire.decode([{"name": str, "max": "h", "min": "h"}], reader)
            return {feature["name"]: feature["max"] for feature in features}
        reader.take(size)
    return {}


def raise_features(broker, levels):
    """Unlike `troupe cluster upgrade`, this can stop below the newest levels."""
    update_features = 57
    request = {"timeout_ms": "i", "updates": [{"feature": str, "level": "h", "type": "b"}], "validate_only": "b"}
    updates = [{"feature": feature, "level": level, "type": 1} for feature, level in levels.items()]
    with nodes_of(broker)[0].connect(60) as c:
        reader = c.call(update_features, 2, flexible_wire.request(request, {"timeout_ms": 50_000, "updates": updates}))
        response = flexible_wire.response({"error": "h", "message": str}, reader)
    check_equal(response["error"], 0, f"error of UpdateFeatures ({response['message']})")


def check_level(broker, release):
    """The release's data is served at the lowest level, or at its own if that is higher."""
    level = max(LOWEST_SERVED_LEVEL, LEVELS[release])
    for one in nodes_of(broker):
        expect(lambda one=one: stored_level(one), level, f"metadata.version in {one.data}")


def check_only_defaults_change(broker, file):
    """The plan of a file that an earlier release has applied."""
    for step in broker.command("plan", file):
        changes = [line for line in step["details"] if not line.endswith("(default)")]
        check_equal((bool(step["details"]), changes), (True, []), f"the changes of {step['kind']} {step['name']}")


def verify_files(one):
    """Checks every checksum in the data directories of a stopped node."""
    for directory in data_directories(one):
        run(one.binary, "log", "verify", directory, deadline_s=120)


@contextlib.contextmanager
def restore(name, release=FIRST):
    """Runs the binary under test on a copy of a data fixture."""
    with deployment(name, unpack(name, release), release) as broker:
        broker.await_settled()
        yield broker


def start_counter(one, counter):
    """Places one of COUNTERS, whose example the nodes must run, with exactly-once outputs."""
    file = one.folder / "counter.toml"
    file.write_text(f"""topic = [{{name = "orders", partitions = 2}}, {{name = "{counter.topic}", partitions = 2}}]
        [[actor]]
        name = "counter"
        type = "{counter.type}"
        inputs = ["orders"]
        outputs = ["{counter.topic}"]
        guarantee = "exactly-once"
        {counter.options}
        """)
    one.command("apply", file)
