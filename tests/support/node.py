"""One broker as a real process: Troupe's node, or Apache Kafka to find out whether a test itself is right.

TROUPE_BIN names the program (default build/release/troupe); TROUPE_PEER=kafka runs the same tests against Kafka.
"""
import os
import pathlib
import signal
import subprocess
import time

import commands
import process
import wire
from commands import BINARY, ROOT

PEER = os.environ.get("TROUPE_PEER", "troupe")
KAFKA_POM = ROOT / "tests/bench/pom.xml"
KAFKA_REFERENCE = KAFKA_POM.read_text().split("<kafka.version>")[1].split("<")[0]
# CTest asks for these, so that a busy machine is not taken for a failed node.
TIMEOUTS = ({"broker_session_timeout_ms": 10_000, "replica_lag_time_max_ms": 30_000, "slow_disk_ms": 10_000}
            if os.environ.get("TROUPE_TEST_TIMEOUTS") == "long" else {})


class Broker(commands.Target):
    """Started and stopped by hand or by `with`; `data` outlives the process and is used again at the next start."""
    start_deadline_s = stop_deadline_s = 25 if TIMEOUTS else 10  # below shutdown_timeout_ms, which ends a hung stop
    brokers_known = (1,)

    def __init__(self, folder, port=None, data=None, settings=None, env=None):
        self.folder = pathlib.Path(folder)
        self.folder.mkdir(parents=True, exist_ok=True)
        self.port = port or process.free_port()
        self.data = pathlib.Path(data) if data else self.folder / "data"
        self.settings, self.env = dict(settings or {}), dict(env or {})
        self.log = self.folder / "broker.log"
        self.process = None

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.kill()

    @property
    def address(self):
        return f"127.0.0.1:{self.port}"

    @property
    def admin(self):
        return self.settings.get("admin_listener", "off")

    @property
    def admin_port(self):
        return int(self.admin.split(",")[0].rsplit(":", 1)[1])

    @property
    def pid(self):
        return self.process.pid

    def alive(self):
        return self.process is not None and self.process.poll() is None

    def log_text(self):
        return self.log.read_text(errors="replace") if self.log.exists() else ""

    def launch(self):
        """Starts the process without waiting for it."""
        self.process = process.launch(self.argv(), self.log, env=self.env)
        return self

    def answers(self):
        """True if the broker answers a request: not merely that its port is open."""
        if not self.alive():
            raise AssertionError(f"the broker ended with {self.process.returncode}: {self.log_text()[-1500:]}")
        try:
            with wire.Connection(self.port, deadline_s=5) as c:
                return c.api_versions()[0] == 0 and len(c.metadata([])[0]) in self.brokers_known
        except (OSError, ValueError, ConnectionError):
            return False

    def start(self):
        self.launch()
        process.wait_until(self.answers, self.start_deadline_s, f"first answer on {self.address}", step_s=0.005)
        return self

    def stop(self):
        """Asks it to end, as `kill` does; returns the exit code."""
        self.process.send_signal(signal.SIGTERM)
        return self.ended()

    def ended(self):
        """The exit code of one that was asked to end."""
        try:
            return self.process.wait(self.stop_deadline_s)
        except subprocess.TimeoutExpired:
            raise process.DeadlineExceeded(f"still there {self.stop_deadline_s} s after SIGTERM: "
                                           f"{self.log_text()[-1500:]}") from None

    def kill(self):
        """kill -9, if it still runs."""
        if self.alive():
            self.process.kill()
            self.process.wait()

    def connect(self, deadline_s=10):
        return wire.Connection(self.port, deadline_s)

    def connect_leader(self, topic, partition=0):
        """To the broker that leads the partition: the only one there is."""
        return self.connect()

    def await_settled(self, *topics):
        await_settled([self], topics or None)

    def commit(self, *args, **options):
        commit([self], *args, **options)

    def create_topic(self, name, partitions=1, configs=None):
        deadline_s = 30 + partitions / 50
        with self.connect(deadline_s) as c:
            error = c.create_topic(name, partitions, configs)
            if error:
                raise AssertionError(f"creating {name}: error {error}")
            process.wait_until(lambda: self._led(c, name, partitions), deadline_s, f"leaders of {name}")
        return name

    @staticmethod
    def _led(connection, name, partitions):
        error, found = connection.metadata([name])[1].get(name, (3, {}))
        if error or len(found) != partitions or any(p or n < 0 for p, n in found.values()):
            return False
        return all(connection.list_offset(name, p, -1)[0] == 0 for p in (0, partitions - 1))


def await_settled(brokers, topics=None):
    """Waits until all of these brokers report the same metadata: just themselves at their current ports, and for each
    partition a leader and all replicas in sync. `topics` must exist; None stands for all topics."""
    def view(one):
        with one.connect() as c:
            listed, found = c.metadata(None if topics is None else [])
            return listed, {topic: c.replicas(topic) for topic in topics or found}

    views = []

    def is_settled():
        try:
            views[:] = map(view, brokers)
        except (OSError, ValueError):
            return False
        listed, states = views[0]
        return (all(other == views[0] for other in views) and all(states.values())
                and sorted(port for _, port in listed.values()) == sorted(one.port for one in brokers)
                and all(leader in listed and set(isr) == set(replicas)
                        for state in states.values() for leader, replicas, isr in state.values()))
    try:
        process.wait_until(is_settled, 60, "the cluster to settle", step_s=0.02)
    except process.DeadlineExceeded as late:
        raise process.DeadlineExceeded(f"{late}: {str(views)[:3000]}") from None


def commit(brokers, group, topic, offset, metadata="", partition=0):
    """Commits an offset at whichever of the brokers coordinates the group."""
    def accepts(one):
        with one.connect(90) as connection:
            connection.call(wire.FIND_COORDINATOR, 0, wire.string(group))  # creates the offsets topic
            return connection.commit_offset(group, topic, partition, offset, metadata) == 0
    process.wait_until(lambda: any(map(accepts, brokers)), 90, f"a commit of {group}", step_s=0.05)


class Node(Broker):
    """Troupe."""
    binary = BINARY
    open_authorizer = {"authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true"}

    def argv(self):
        return [self.binary, "node", "--data", str(self.data), "--listen", self.address,
                *(x for k, v in (TIMEOUTS | self.settings).items() for x in ("--set", f"{k}={v}"))]

    def tool(self, *args, deadline_s=30, input=None):
        """Runs this node's program, without --server and whatever its exit code."""
        return commands.run(self.binary, *args, code=None, deadline_s=deadline_s, input=input)


def maven_jars(pom, home, *options):
    """The folder with the dependencies of a POM, which are downloaded once."""
    if not (home / "libs").is_dir():
        home.mkdir(parents=True, exist_ok=True)
        done = process.download(["mvn", "-q", "-B", "-f", pom, *options, "dependency:copy-dependencies", f"-DoutputDirectory={home / 'part'}"], 900)
        if done.returncode:
            raise RuntimeError(f"Maven could not fetch {pom}: {done.stdout[-2000:].decode()}")
        (home / "part").rename(home / "libs")
    return home / "libs"


class Kafka(Broker):
    """Apache Kafka, one node with its own controller; the jars come from Maven into KAFKA_HOME (see fetch)."""
    start_deadline_s = 90
    stop_deadline_s = 60
    cluster_id = "dHJvdXBlLXRyb3VwZS1wZQ"
    open_authorizer = {"authorizer_class_name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow_everyone_if_no_acl_found": "true",
                       "early_start_listeners": "CONTROLLER"}
    version = os.environ.get("KAFKA_VERSION") or KAFKA_REFERENCE
    home = pathlib.Path(os.environ.get("KAFKA_HOME", ROOT / f"build/kafka-{version}"))
    jvm = ["-Xms1g", "-Xmx1g", "-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20",
           "-XX:InitiatingHeapOccupancyPercent=35", "-XX:+ExplicitGCInvokesConcurrent", "-Dlog4j2.disable.jmx=true"]

    @classmethod
    def fetch(cls):
        """Downloads the jars once."""
        return next(maven_jars(KAFKA_POM, cls.home, f"-Dkafka.version={cls.version}").glob("kafka_2*.jar")).stem.split("-")[-1]

    def _java(self, *args):
        return ["java", *self.jvm, "-cp", f"{self.home}/libs/*", *map(str, args)]

    def properties(self):
        return {
            "process.roles": "broker,controller", "node.id": 1, "log.dirs": self.data,
            "controller.quorum.voters": f"1@127.0.0.1:{self.port + 1}", "controller.listener.names": "CONTROLLER",
            "listeners": f"PLAINTEXT://{self.address},CONTROLLER://127.0.0.1:{self.port + 1}",
            "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
            "advertised.listeners": f"PLAINTEXT://{self.address}", "offsets.topic.replication.factor": 1,
            "transaction.state.log.replication.factor": 1, "transaction.state.log.min.isr": 1,
            "share.coordinator.state.topic.replication.factor": 1, "share.coordinator.state.topic.min.isr": 1,
            "group.initial.rebalance.delay.ms": 0, **{k.replace("_", "."): v for k, v in self.settings.items()}}

    def argv(self):
        self.fetch()
        config = self.folder / "server.properties"
        config.write_text("".join(f"{k}={v}\n" for k, v in self.properties().items()))
        if not (self.data / "meta.properties").exists():
            done = process.run(self._java("kafka.tools.StorageTool", "format", "-t", self.cluster_id, "-c", config), 60)
            if done.returncode:
                raise RuntimeError(f"formatting Kafka's data: {done.stdout[-1000:].decode()} {done.stderr[-1000:].decode()}")
        return self._java("kafka.Kafka", config)


def connect_class_path():
    """Kafka Connect and MirrorMaker 2."""
    return f"{maven_jars(ROOT / 'tests/system/ecosystem/maven/connect.xml', Kafka.home.with_name('connect'))}/*"


def broker(folder, **kwargs):
    return (Kafka if PEER == "kafka" else Node)(folder, **kwargs)


def started_in_ms(one):
    """Starts the broker; milliseconds to its first answer."""
    began = time.monotonic()
    one.start()
    return (time.monotonic() - began) * 1000
