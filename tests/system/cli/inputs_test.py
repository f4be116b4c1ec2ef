"""Files and variables as a Kafka operator brings them."""

import contextlib
import json
import pathlib
import re

from cli import cases
import node
import process
from commands import troupe
from report import check, check_equal, main

# The keys and values of the KRaft files in Kafka 4's distribution, with ports and the directory left open.
STOCK = """controller.quorum.bootstrap.servers=localhost:{controller} controller.listener.names=CONTROLLER
    listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL
    num.network.threads=3 num.io.threads=8 socket.send.buffer.bytes=102400 socket.receive.buffer.bytes=102400
    socket.request.max.bytes=104857600 log.dirs={data} num.partitions=1 num.recovery.threads.per.data.dir=2
    offsets.topic.replication.factor=1 share.coordinator.state.topic.replication.factor=1 share.coordinator.state.topic.min.isr=1
    transaction.state.log.replication.factor=1 transaction.state.log.min.isr=1 log.retention.hours=168
    log.segment.bytes=1073741824 log.retention.check.interval.ms=300000 """
SERVER = (
    STOCK
    + """process.roles=broker,controller node.id=1 listeners=PLAINTEXT://:{port},CONTROLLER://:{controller}
    inter.broker.listener.name=PLAINTEXT advertised.listeners=PLAINTEXT://localhost:{port},CONTROLLER://localhost:{controller}"""
)
CONTROLLER = (
    STOCK
    + "process.roles=controller node.id=1 listeners=CONTROLLER://:{controller} advertised.listeners=CONTROLLER://localhost:{controller}"
)
BROKER = (
    STOCK
    + """process.roles=broker node.id=2 listeners=PLAINTEXT://localhost:{port} inter.broker.listener.name=PLAINTEXT
    advertised.listeners=PLAINTEXT://localhost:{port}"""
)


class FromFile(node.Node):
    start_deadline_s = 60

    def __init__(self, folder, *arguments, port=None, **env):
        super().__init__(
            folder, port, env={"TROUPE_ADMIN_LISTENER": "off", "TROUPE_GROUP_INITIAL_REBALANCE_DELAY_MS": "0", **env}
        )
        self.arguments = arguments

    def argv(self):
        return [self.binary, "node", *self.arguments]


def from_properties(folder, words, controller, **env):
    made = FromFile(folder, folder / "server.properties", **env)
    made.arguments[0].write_text("\n".join(words.split()).format(port=made.port, controller=controller, data=made.data))
    return made


@contextlib.contextmanager
def running(members, brokers):
    with contextlib.ExitStack() as stack:
        for member in members:
            stack.callback(member.launch().kill)
        for member in members[:brokers]:
            member.brokers_known = (brokers,)
            process.wait_until(member.answers, 60, "all brokers", 0.05)
        yield


def round_trip(broker):
    broker.run("produce", "o", input=b"hello\n")
    check_equal(broker.run("consume", "o", "-g", "g", "--from-beginning", "-c", 1).out, "hello\n", "records")


def written(file, text):
    file.write_text(text + "\n")
    return file


@cases.case
def values_mean_what_they_say(folder):
    properties = (
        "# Kafka\nprocess.roles=broker,controller\nnode.id=1\nlisteners=PLAINTEXT://localhost:30092\n"
        "log.dirs=./kafka-logs\nnum.partitions=3\nlog.retention.hours=168"
    )
    for name, text, option, value, line in [
        ("retention-hours.toml", "log.retention.hours = 168", "log_retention_ms", 604_800_000, 1),
        ("retention-minutes.toml", "log_retention_minutes = 10", "log_retention_ms", 600_000, 1),
        ("seven-days.toml", 'log_retention_ms = "7 days"', "log_retention_ms", 604_800_000, 1),
        ("tilde.toml", 'data_directory = "~/troupe"', "data_directory", f"{folder}/troupe", 1),
        ("listen-at-top.toml", 'listen = "127.0.0.1:30092"', "listeners", "PLAINTEXT://127.0.0.1:30092", 1),
        ("level.toml", 'log_level = "INFO"', "log_level", "info", 1),
        ("server.properties", properties, "num_partitions", 3, 6),
    ]:
        file = written(folder / name, text)
        shown = troupe("config", "show", "--config", file, "--changed", "--json", env={"HOME": str(folder)}).rows
        check({"name": option, "value": value, "source": f"{file}:{line}"} in shown, shown)


@cases.case
def check_names_the_fix(folder):
    for text, code, advice in [
        ("log_retention_ms = 7d", 1, 'write log_retention_ms = "7d"'),
        ('[[node]]\nname = "n1"\n[[topic]]\nname = "a"\nreplicas = 1', 1, "did you mean 'replication_factor'"),
        ('[[node]]\nname = "n1"\nhost = "localhost:30092"', 1, "'host' takes no port"),
        ("default_replication_factor = 3", 0, "is 3 with only 1 broker"),
        ('data_directory = "/dev/null/x"', 0, "cannot write to the data directory"),
        ('security_protocol = "ssl"\nssl_certificate_file = "/nonexistent"', 0, "cannot read /nonexistent"),
    ]:
        file = written(folder / "checked.toml", text)
        said = troupe("config", "check", file, code=code).err
        check(advice in said, said)
        check_equal(troupe("config", "check", file, "--strict", "--json", code=1).json["ok"], False, text)


@cases.case
def notes_do_not_fail_a_strict_check(folder):
    file = written(folder / "noted.toml", 'remote_deletion_delay_ms = "7d"')
    said = troupe("config", "check", file, "--strict").err
    check("note: " in said and "has no effect" in said, said)


@cases.case
def an_own_type_with_a_built_in_name_must_say_so(folder):
    actor = "[[topic]]\nname = 'in'\n[[actor]]\nname = 'a'\ntype = '{}'\ninputs = ['in']\noptions.seconds = 5\n"
    for name, mistake in [("delay", "delay requires outputs"), ("lua", "options.script_file is required")]:
        text = actor.format(name)
        said = troupe("config", "check", written(folder / "own.toml", text), code=1).err
        check(mistake in said, said)
        troupe("config", "check", written(folder / "own.toml", text + "options.troupe_own_type = true"), "--strict")


@cases.case
def check_loads_credentials_as_a_node_does(folder):
    junk, deep = written(folder / "junk.pem", "junk"), written(folder / "deep.json", "[" * 1_000_000)
    oauth = "sasl_oauthbearer_expected_issuer = 'i'\nsasl_oauthbearer_expected_audience = 'a'\nsasl_oauthbearer_jwks_endpoint_url"
    peers = (
        "".join(f"tls_{part}_file = '{junk}'\n" for part in ("ca", "certificate", "key"))
        + "[[node]]\n[[node]]\n[[node]]"
    )
    for text, cause in [
        (f"security_protocol = 'ssl'\nssl_certificate_file = '{junk}'", "junk.pem"),
        ("security_protocol = 'ssl'\nssl_certificate_file = '/dev/zero'", "larger than 16 MiB"),
        ("bootstrap_user = 'a'\nbootstrap_password_file = '/dev/null'", "is empty"),
        (f"{oauth} = '{deep}'", "sasl_oauthbearer_jwks_endpoint_url"),
        (peers, "junk.pem"),
    ]:
        file = written(folder / "credentials.toml", text)
        for said in (
            troupe("config", "check", file, code=1).err,
            troupe("node", file, "--name", "n1", "--check", code=2).err,
        ):
            check(cause in said, said)


@cases.case
def data_in_a_directory_named_tilde_stays_in_use(folder):
    (folder / "~/old").mkdir(parents=True)
    done = troupe("config", "show", "--data=~/old", "--changed", "--json", cwd=folder)
    check_equal(json.loads(done.stdout)["value"], "~/old", "the directory")
    check(b"not the home directory" in done.stderr, done.stderr)


@cases.case
def a_directory_of_kafka_is_refused_untouched(folder):
    made = from_properties(folder / "foreign", SERVER, process.free_port())
    made.data.mkdir()
    written(made.data / "meta.properties", "version=1")
    for command in ("node", "up"):
        check("holds Apache Kafka's data" in troupe(command, *made.arguments, code=2, env=made.env).err, command)
    check_equal([file.name for file in made.data.iterdir()], ["meta.properties"], "files")


@cases.case
def the_stock_server_file_runs(folder):
    with from_properties(folder / "server", SERVER, process.free_port()) as server:
        round_trip(server)
        check("ignoring socket.send.buffer.bytes at line 6" in server.log_text(), server.log_text())
        said = troupe("produce", "keys", "-k:", "-b", server.address, input=b"a:1\n\nnosep\nb:2\n").err
        check("line 2" in said and "line 3" in said, said)


@cases.case
def the_stock_controller_and_broker_files_form_a_cluster(folder):
    port = process.free_port()
    broker = from_properties(folder / "broker", BROKER, port, TROUPE_PEER_LISTENER=f"localhost:{process.free_port()}")
    with running([broker, from_properties(folder / "controller", CONTROLLER, port)], 1):
        round_trip(broker)


@cases.case
def the_errors_of_a_file_for_three_hosts_are_its_remedy(folder):
    """The files are only checked, so nothing connects to these addresses."""
    servers = [f"192.0.2.{number}:9093" for number in (1, 2, 3)]
    for number, stock in ((1, SERVER), (2, CONTROLLER), (4, BROKER)):
        words = stock.replace("localhost", f"192.0.2.{number}")
        words += f" node.id={number} controller.quorum.bootstrap.servers={','.join(servers)}"
        home = folder / f"host-{number}"
        for _ in range(3):
            done = troupe("config", "check", *from_properties(home, words, 9093).arguments, code=None)
            for command in re.findall(r"`troupe (cert .*?)`", done.err):
                troupe(*command.split(), cwd=home)
            for line in re.findall(r"(?:add|with) ([a-z.]+=\S+)", done.err):
                words += " " + line.replace("ID@", "{}@").format(1, 2, 3).replace("/etc/troupe", str(home))
        check(done.returncode == 0 and "tls.directory" in words, done.err)


@cases.case
def kafka_variables_form_a_quorum(folder):
    peers = {number: f"localhost:{process.free_port()}" for number in (1, 2, 3)}
    members = [FromFile(folder / f"voter-{number}") for number in peers]
    for number, member in enumerate(members, 1):
        member.env.update(
            TROUPE_KAFKA_VARIABLES="true",
            KAFKA_NODE_ID=str(number),
            KAFKA_LOG_DIRS=str(member.data),
            KAFKA_LISTENERS=f"HOST://{member.address},CONTROLLER://{peers[number]}",
            KAFKA_HEAP_OPTS="-Xmx1G",
            KAFKA_LISTENER_SECURITY_PROTOCOL_MAP="HOST:PLAINTEXT",
            KAFKA_DEFAULT_REPLICATION_FACTOR="3",
            KAFKA_CONTROLLER_QUORUM_VOTERS=",".join(f"{n}@{address}" for n, address in peers.items()),
        )
    with running(members, 3):
        round_trip(members[0])
        check(
            "leaving 2 of 3 voters" in members[0].run("cluster", "remove-controller", 2, "--dry-run").out, "a dry run"
        )
        check_equal(len(members[0].run("cluster", "status", "--json", code=None).json["quorum"]["voters"]), 3, "voters")


@cases.case
def two_of_three_nodes_create_topics_and_groups(folder):
    ports = [process.free_port() for _ in range(3)]
    file = written(
        folder / "three-nodes.toml",
        f'data_directory = "{folder}/three"\n'
        + "".join(
            f'[[node]]\nlisten = "localhost:{port}"\npeer_listener = "localhost:{process.free_port()}"\n'
            for port in ports
        ),
    )
    first, _, third = members = [
        FromFile(folder / f"n{n}", file, "--name", f"n{n}", port=port) for n, port in enumerate(ports, 1)
    ]
    with running(members, 3):
        first.run("topic", "create", "o")
        third.stop()
        first.brokers_known = (2,)
        process.wait_until(first.answers, 60, "two brokers", 0.05)
        first.run("topic", "create", "new")
        round_trip(first)


if __name__ == "__main__":
    main(cases, pathlib.Path(process.workdir("cli-inputs")))
