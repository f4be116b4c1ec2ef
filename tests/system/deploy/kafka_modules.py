"""The variables, command and start script that each Kafka module of Testcontainers gives a container, and what it then
waits for. Read from Java's 2.0.2, Python's 4.15.0 (with_kraft), Go's 0.40.0 and Node's 12.2.0 (with the tag 8.0.0)."""

import dataclasses

HOSTNAME = "0f3c9a71b2de"
MAPPED = ("localhost", 32768)
PUBLIC = "PLAINTEXT://{}:{}".format(*MAPPED)
CONFLUENT = "/etc/confluent/docker"
RUNNING = "Transitioning from RECOVERY to RUNNING"
COMMON = {
    "CLUSTER_ID": "4L6g3nShT-eMCtK--X86sw",
    "KAFKA_LISTENERS": "PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092,CONTROLLER://0.0.0.0:9094",
    "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
    "KAFKA_INTER_BROKER_LISTENER_NAME": "BROKER",
    "KAFKA_PROCESS_ROLES": "broker,controller",
    "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
    "KAFKA_NODE_ID": 1,
    "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@localhost:9094",
    "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": 1,
    "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": 1,
    "KAFKA_LOG_FLUSH_INTERVAL_MESSAGES": 2**63 - 1,
    "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": 0,
}
TRANSACTIONS = {"KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR": 1, "KAFKA_TRANSACTION_STATE_LOG_MIN_ISR": 1}
JAVA_LISTENERS = "PLAINTEXT://0.0.0.0:9092,BROKER://0.0.0.0:9093,CONTROLLER://0.0.0.0:9094"


@dataclasses.dataclass
class Module:
    env: dict
    lines: list  # of the script, which is copied into the running container
    awaited: str | None  # None: the health check
    script: str = "/tmp/testcontainers_start.sh"
    interpreter: str = ""
    replaces_entrypoint: bool = False
    ports: tuple = (9093, 9092)  # the mapped one, and the one for other containers

    def argv(self):
        return ["sh", "-c", f"while [ ! -f {self.script} ]; do sleep 0.1; done; {self.interpreter}{self.script}"]


def advertise(*listeners):
    return "export KAFKA_ADVERTISED_LISTENERS=" + ",".join(listeners)


def edit_configure(cluster_id):
    """These fail on the image's files, which belong to root, and the script continues."""
    format_disk = f"kafka-storage format --ignore-formatted -t {cluster_id} -c /etc/kafka/kafka.properties"
    return [
        f"sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' {CONFLUENT}/configure",
        f"echo '{format_disk}' >> {CONFLUENT}/configure",
    ]


MODULES = {
    "java": Module(
        {**TRANSACTIONS, "KAFKA_LISTENERS": JAVA_LISTENERS},
        [advertise(PUBLIC, f"BROKER://{HOSTNAME}:9093"), "/etc/kafka/docker/run "],
        RUNNING,
        ports=(9092, 9093),
    ),
    "java_with_listener": Module(
        {
            **TRANSACTIONS,
            "KAFKA_LISTENERS": f"TC-0://kafka:19092,{JAVA_LISTENERS}",
            "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": COMMON["KAFKA_LISTENER_SECURITY_PROTOCOL_MAP"] + ",TC-0:PLAINTEXT",
        },
        [advertise(PUBLIC, f"BROKER://{HOSTNAME}:9093", "TC-0://kafka:19092"), "/etc/kafka/docker/run "],
        RUNNING,
        ports=(9092, 19092),
    ),
    "python": Module(
        {"KAFKA_BROKER_ID": 1, "KAFKA_LOG_FLUSH_INTERVAL_MESSAGES": 10_000_000},
        [
            *edit_configure(COMMON["CLUSTER_ID"]),
            advertise(PUBLIC, "BROKER://$(hostname -i):9092"),
            f". {CONFLUENT}/bash-config",
            f"{CONFLUENT}/configure",
            f"{CONFLUENT}/launch",
        ],
        "Kafka Server started",
        script="/tc-start.sh",
        interpreter="sh ",
    ),
    "go": Module(
        {**TRANSACTIONS, "KAFKA_BROKER_ID": 1, "KAFKA_REST_BOOTSTRAP_SERVERS": COMMON["KAFKA_LISTENERS"]},
        [
            f"source {CONFLUENT}/bash-config",
            advertise(PUBLIC, f"BROKER://{HOSTNAME}:9092"),
            *edit_configure('"$(kafka-storage random-uuid)"'),
            f"echo '' > {CONFLUENT}/ensure",
            f"{CONFLUENT}/configure",
            f"{CONFLUENT}/launch",
        ],
        RUNNING,
        script="/usr/sbin/testcontainers_start.sh",
        interpreter="bash ",
        replaces_entrypoint=True,
    ),
    "node": Module(
        {
            "KAFKA_BROKER_ID": 1,
            "KAFKA_TRANSACTION_STATE_LOG_MIN_ISR": 1,
            "KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE": "false",
        },
        [advertise(f"BROKER://{HOSTNAME}:9092", PUBLIC), f"{CONFLUENT}/run "],
        None,
        replaces_entrypoint=True,
    ),
}
