"""The cluster that `troupe init --secure` writes, and the logins that every client is tested with."""

import contextlib
import json
import pathlib
import re

import commands
import process
from report import check, check_equal
from secure_node import PASSWORD, TOPIC, USER, SecureNode

WRITE = 4


def audit_events(path):
    return [json.loads(line) for line in path.read_text().split("\n")[:-1]]


class SecureCluster:
    def __init__(self, program=commands.BINARY):
        self.program = program
        self.folder = pathlib.Path(process.workdir("init")) / "my cluster"
        self.file, self.properties = self.folder / "cluster.toml", self.folder / "client.properties"
        port = process.free_ports(9)
        self.address = f"127.0.0.1:{port}"
        commands.run(
            program,
            "init",
            "--secure",
            self.folder,
            "--kafka-port",
            port,
            "--peer-port",
            port + 3,
            "--admin-port",
            port + 6,
        )

    def __enter__(self):
        log = self.folder / "up.log"
        self.process = process.launch([self.program, "up", self.file], log)

        def is_ready():
            check(self.process.poll() is None, log.read_text())
            listing = process.run(["kcat", "-F", self.folder / "kcat.conf", "-L", "-m", 1])
            return b" 3 brokers" in listing.stdout

        process.wait_until(is_ready, 60, "three brokers", step_s=0.2)
        process.wait_until(lambda: "ready" in log.read_text(), 30, "the report of troupe up")
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.wait(60)

    def admin(self, *args, **options):
        return commands.run(self.program, *args, "--command-config", self.properties, deadline_s=120, **options)

    def properties_of(self, user, password):
        path = self.folder / f"{user}.properties"
        path.write_text(re.sub("username=.*", f'username="{user}" password="{password}";', self.properties.read_text()))
        return path


@contextlib.contextmanager
def login_node(provider, **settings):
    """USER may write to the topic "allowed" only."""
    broker = SecureNode(
        authorizer_enable="true",
        super_users="User:ANONYMOUS",
        ssl_client_auth="requested",
        ssl_principal_mapping_rules="RULE:CN=(.*)/$1/",
        **{**provider.node_settings(), **settings},
    )
    broker.settings["audit_log_file"] = broker.folder / "audit.log"
    with broker:
        broker.create_topic("allowed")
        broker.create_topic("forbidden")
        broker.allow(USER, WRITE, TOPIC, "allowed")
        yield broker


def login(broker, protocol, mechanism="", secret=PASSWORD, name=None, topic="allowed"):
    """The settings of one login, also as Java `properties`. One with its own `name` is expected to fail."""
    made = {
        "name": name or f"{protocol}/{mechanism}",
        "fails": bool(name),
        "server": f"127.0.0.1:{broker.ports[protocol]}",
        "protocol": protocol,
        "mechanism": mechanism,
        "user": USER,
        "secret": secret,
        "ca": str(broker.authority.file),
        "identity": "" if mechanism else str(broker.authority.issue(USER)),
        "topic": topic,
        "records": 1,
    }
    java = {
        "bootstrap.servers": made["server"],
        "security.protocol": protocol,
        "ssl.truststore.type": "PEM",
        "ssl.truststore.location": made["ca"],
    }
    package = "org.apache.kafka.common.security"
    if mechanism == "OAUTHBEARER":
        token = broker.folder / f"{name}.token"
        token.write_text(secret)
        java |= {
            "sasl.mechanism": mechanism,
            "sasl.jaas.config": f"{package}.oauthbearer.OAuthBearerLoginModule required;",
            "sasl.login.callback.handler.class": f"{package}.oauthbearer.OAuthBearerLoginCallbackHandler",
            "sasl.oauthbearer.token.endpoint.url": f"file:{token}",
        }
    elif mechanism:
        module = "plain.Plain" if mechanism == "PLAIN" else "scram.Scram"
        java |= {
            "sasl.mechanism": mechanism,
            "sasl.jaas.config": f'{package}.{module}LoginModule required username="{USER}" password="{secret}";',
        }
    else:
        java |= {"ssl.keystore.type": "PEM", "ssl.keystore.location": made["identity"]}
    return {**made, "properties": "".join(f"{key}={value}\n" for key, value in java.items())}


def all_logins(broker, provider):
    return [
        login(broker, "SSL"),
        login(broker, "SASL_PLAINTEXT", "SCRAM-SHA-256"),
        *(login(broker, "SASL_SSL", mechanism) for mechanism in ("SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN")),
        login(broker, "SASL_SSL", "OAUTHBEARER", provider.token(USER)),
        login(broker, "SASL_SSL", "OAUTHBEARER", provider.token(USER, aud="other"), name="wrong-audience"),
        login(broker, "SASL_SSL", "SCRAM-SHA-256", "incorrect-horse", name="wrong-password"),
        login(broker, "SASL_SSL", "PLAIN", name="forbidden", topic="forbidden"),
    ]


def check_logins(broker, logins, outcomes):
    """Compares what the client reported, by login name, with what was expected and with what the broker stored and
    logged."""
    with broker.connect() as connection:
        stored = b"".join(batch.raw for topic in ("allowed", "forbidden") for batch in connection.fetch_all(topic, 0))
    logs = broker.log_text() + (broker.folder / "audit.log").read_text()
    check_equal("wrong password" in logs, "wrong-password" in outcomes, "a wrong password was logged")
    for one in logins:
        name = one["name"]
        # kafkajs does not read OAUTHBEARER's error challenge, and kafka-python retries a failed first login until it times out.
        check(
            re.search("(?i)auth|Closed connection|Unable to bootstrap" if one["fails"] else "^ok$", outcomes[name]),
            f"{name}: {outcomes[name]}\n{logs[-600:]}",
        )
        check_equal(name.encode() in stored, not one["fails"], f"{name} is stored")
        check(one["secret"] not in logs + outcomes[name], f"the secret of {name} was logged")
