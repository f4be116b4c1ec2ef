"""The image in place of Kafka's, with the variables, volumes and health checks of public compose files and CI jobs.
kafka_setups.json names their sources. Start it with run.sh."""

import contextlib
import functools
import json
import os
import pathlib
import shlex
import urllib.error
import urllib.request

import process
from black_holes import Network, host
from engine import Container, Image
from report import Cases, check, check_contains, check_equal, main
from tls_files import Authority

cases = Cases("Kafka's setups")
SETUPS = json.loads(pathlib.Path(__file__).with_suffix(".json").read_text())
SMALL = {"TROUPE_JOURNAL_FILE_BYTES": "8MiB"}
LOGIN = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username={}\nsasl.password=secret\n"
SECRETS = "/etc/kafka/secrets"


def put(image, path, text):
    file = image.root / path[1:]
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)


def make_key_stores(image):
    """Returns the client's settings."""
    authority = Authority()
    both = authority.issue("broker", alternative_names="DNS:localhost")
    put(image, f"{SECRETS}/kafka.truststore.jks", (authority.folder / "ca.pem").read_text())
    for name in "keystore", "ssl_key", "truststore":
        put(image, f"{SECRETS}/kafka_{name}_creds", "abcdefgh\r\n")
    store = image.root / SECRETS[1:] / "kafka01.keystore.jks"
    process.run(["openssl", "pkcs12", "-export", "-in", both, "-out", store, "-passout", "pass:abcdefgh"])
    store.chmod(0o644)
    return (
        f"security.protocol=SSL\nssl.truststore.location={SECRETS}/kafka.truststore.jks\n"
        f"ssl.keystore.location={SECRETS}/{store.name}\nssl.keystore.password=abcdefgh\n"
    )


def tool(container, line, text=None, code=0):
    done = process.run(container.argv(shlex.split(line)), 120, text and text.encode())
    check_equal(done.returncode, code, f"the exit status of {line}: {done.stderr.decode()}")
    return (done.stdout + (done.stderr if code else b"")).decode()


def anonymous_volume(image):
    name = os.urandom(32).hex()
    (image.folder / name).mkdir()
    return {"/var/lib/troupe": (image.volume(f"{name}/_data", "/var/lib/troupe"), "rw")}


def brokers_of(setup, image, network):
    env = {**SMALL, **setup["variables"]}
    count = env.get("KAFKA_CONTROLLER_QUORUM_VOTERS", "").count(",") + 1
    names = [setup["service"].replace("-1", f"-{number}") for number in range(1, count + 1)]
    image.set_hosts({name: host(number) for number, name in enumerate(names, 1)})
    kept = setup.get("volume", env.get("KAFKA_LOG_DIRS", "/var/lib/troupe"))
    for number, name in enumerate(names, 1):
        own = dict(env)
        if count > 1:
            own |= {"KAFKA_NODE_ID": number, "TROUPE_ALLOW_INSECURE_PEERS": "true"}
            own["KAFKA_ADVERTISED_LISTENERS"] = env["KAFKA_ADVERTISED_LISTENERS"].replace(names[0], name)
        mounts = {**anonymous_volume(image), kept: (image.volume(f"{setup['name']}-{number}", kept), "rw")}
        yield Container(image, name, network.holders[number], mounts, own)


def serves_and_keeps_its_records(setup, image, network):
    for path, text in setup.get("files", {}).items():
        put(image, path, text)
    user, _, address = setup["connect"][-1].rpartition("@")
    has_tls = "KAFKA_SSL_KEYSTORE_FILENAME" in setup["variables"]
    put(image, "/client", make_key_stores(image) if has_tls else LOGIN.format(user) if user else "client.id=test\n")
    client = Container(image, "client", network.holders[4 if address.startswith(setup["service"]) else 1])
    server = f"--bootstrap-server {address} --command-config /client"
    for is_first in True, False:
        with contextlib.ExitStack() as running:
            brokers = [running.enter_context(one) for one in brokers_of(setup, image, network)]
            for broker in brokers:
                broker.await_health()
            tool(brokers[0], setup.get("healthcheck", "true"))
            tool(client, f"cub kafka-ready -b {address} -c /client {len(brokers)} 60")
            if is_first:
                tool(client, f"kafka-topics {server} --create --topic orders --replication-factor {len(brokers)}")
                tool(client, f"kafka-console-producer.sh {server} --topic orders", "paid\n")
            read = tool(client, f"kafka-console-consumer {server} --topic orders --from-beginning --max-messages 1")
            check_equal(read, "paid\n", "the records")
    tool(brokers[0], setup.get("healthcheck", "false"), code=1)


for one in SETUPS:
    cases.add(one["name"].replace("-", "_"), functools.partial(serves_and_keeps_its_records, one))


@cases.case
def the_tools_answer_as_kafkas_do(image, network):
    command = ["--set", "num_partitions=2"]
    with Container(image, "tools", network.holders[1], anonymous_volume(image), SMALL, command=command) as broker:

        def kafka(name, words, **more):
            return tool(broker, f"/opt/kafka/bin/kafka-{name}.sh --bootstrap-server=localhost:9092 {words}", **more)

        check_equal(kafka("topics", "--create --topic a --config retention.ms=9000000"), "Created topic a.\n", "create")
        check_equal(kafka("topics", "--create --if-not-exists --topic a"), "", "a repeat")
        check_contains(kafka("topics", "--create --topic a", code=1), "Topic 'a' already exists.")
        check_contains(kafka("topics", "--describe"), "PartitionCount: 2", "retention.ms=9000000", "\tIsr: 1\t")
        check_contains(kafka("topics", "--describe --topic b", code=1), "does not exist as expected")
        kafka("console-producer", "--topic a --property parse.key=true --property key.separator=:", text="k:v\n")
        shown = kafka("console-consumer", "--topic a --from-beginning --timeout-ms 3000 --property print.key=true")
        check_equal(shown, "k\tv\n", "the records")
        kafka("topics", "--alter --topic a --partitions 3")
        kafka("topics", "--delete --topic a")
        check_equal(kafka("topics", "--list --exclude-internal"), "\n", "the topics")
        check_contains(kafka("cluster", "cluster-id"), "Cluster ID: ")
        check_contains(kafka("broker-api-versions", ""), "localhost:9092 (id: 1 rack: null", "\tProduce(0): 0 to ")
        check_contains(kafka("topics", "--list --zookeeper z", code=1), "--zookeeper is not", "`troupe topic`")
        check_contains(kafka("consumer-groups", "--list", code=1), "`troupe group`")
        check_contains(tool(broker, "cub kafka-ready -b localhost:9092 2 1", code=1), "found only 1")
        check_contains(tool(broker, "troupe config show"), "/var/lib/troupe/data")
        check_contains(broker.log.read_text(), "is on no named volume")


@cases.case
def bitnamis_scripts_and_key_stores_serve_a_password(image, network):
    trust = make_key_stores(image).splitlines()[1]
    certs = image.volume("certs", SECRETS)
    (certs / "kafka01.keystore.jks").rename(certs / "kafka.keystore.jks")
    put(image, "/client", LOGIN.format("user").replace("PLAINTEXT", "SSL") + trust)
    put(image, "/anonymous", f"security.protocol=SSL\n{trust}")
    env = {**SMALL, "KAFKA_CLIENT_PASSWORDS": "secret", "KAFKA_CERTIFICATE_PASSWORD": "abcdefgh"}
    env["KAFKA_CFG_LISTENERS"] = "SASL_SSL://localhost:9092,SSL://localhost:9094"
    mounts, start = {"/opt/bitnami/kafka/config/certs": (certs, "ro")}, ["/entrypoint.sh", "/run.sh"]
    with Container(image, "bitnami", network.holders[1], mounts, env, command=start) as broker:
        broker.await_health()
        tool(broker, "bash -c 'exec 3<>/dev/tcp/localhost/9092'")
        tool(broker, "troupe topic list -b localhost:9092 --command-config /client")
        check_contains(tool(broker, "troupe status -b localhost:9094 --config /anonymous", code=1), "certificate")


@cases.case
def existing_data_wins_and_kafkas_files_stay(image, network):
    kafkas = image.volume("kafkas", "/var/lib/kafka/data")
    (kafkas / "meta.properties").write_text("version=1\n")
    own = anonymous_volume(image)
    both = {**own, "/var/lib/kafka/data": (kafkas, "rw")}
    with Container(image, "refused", network.holders[1], both, SMALL) as broker:
        check_equal(broker.process.wait(60), 2, "exit status")
        check_contains(broker.log.read_text(), "holds Apache Kafka's data", "migrating.md")
    for mounts in own, both:
        with Container(image, "earlier", network.holders[1], mounts, SMALL) as broker:
            broker.await_health()
    check_contains(broker.log.read_text(), "the volume at /var/lib/kafka/data is not used")
    check_equal(os.listdir(kafkas), ["meta.properties"], "Kafka's volume")


@cases.case
def refusals_name_their_remedy(image, _):
    three = next(one for one in SETUPS if one["name"] == "apache-three")["variables"]
    secured = {"TROUPE_AUTHORIZER_ENABLE": "true"}
    roots = image.volume("roots", "/etc/troupe")
    for env, mounts, text in (
        (three, {}, "TROUPE_ALLOW_INSECURE_PEERS=true"),
        ({**three, **secured, "TROUPE_ALLOW_INSECURE_PEERS": "true"}, {}, "bypass the logins and ACLs"),
        ({**secured, "TROUPE_ALLOW_INSECURE_CONSOLE": "true"}, {}, "bypass the logins and ACLs"),
        ({"KAFKA_ZOOKEEPER_CONNECT": "z:2181", "KAFKA_BROKER_ID": 2}, {}, "KAFKA_BROKER_ID suggests several brokers"),
        ({}, {"/var/lib/troupe": (roots, "rw")}, "chown -R 10001:10001"),
    ):
        with Container(image, "refused", mounts=mounts, env=env) as broker:
            check(broker.process.wait(60) in {1, 2}, "a refusal")
            check_contains(broker.log.read_text(), text)


@cases.case
def the_console_writes_only_after_its_opt_in(image, network):
    request = urllib.request.Request(
        f"http://{host(1)}:9644/v2/topics/create", b'{"name": "a"}', {"Content-Type": "application/json"}
    )
    for value, topics in ("false", "\n"), ("true", "a\n"):
        env = {**SMALL, "TROUPE_ALLOW_INSECURE_CONSOLE": value}
        with Container(image, "console", network.holders[1], env=env) as broker:
            broker.await_health()
            try:
                urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30).close()
            except urllib.error.HTTPError as refusal:
                check_contains(refusal.read().decode(), "TROUPE_ALLOW_INSECURE_CONSOLE=true")
            check_equal(tool(broker, "kafka-topics --bootstrap-server localhost:9092 --list"), topics, "the topics")


if __name__ == "__main__":
    check(os.getpid() == 1, "this test needs its own namespaces: use run.sh")
    os.umask(0o022)
    main(cases, Image(), Network(4))
