"""Apache Kafka's console tools against three nodes of which one is down: java_one_down.py FOLDER_WITH_JARS
LIVE_BROKERS"""

import re

from checks import Checks, same
from java_tool import holds, tool


def degraded_partitions(topic):
    """The number of partitions with a leader, three replicas, and two of them in sync."""
    return len(
        re.findall(r"Leader: \d\s+Replicas: \d,\d,\d\s+Isr: \d,\d\s", tool("topics", "--describe", "--topic", topic))
    )


def first_use():
    tool("console-producer", "--topic", "auto", input=b"one\ntwo\n")
    same(
        tool("console-consumer", "--topic", "auto", "--group", "first", "--from-beginning", "--max-messages", 2),
        "one\ntwo\n",
        "records",
    )
    same(degraded_partitions("auto"), 1, "partitions of the auto-created topic")
    same(degraded_partitions("__consumer_offsets"), 50, "partitions of the offsets topic")


def groups():
    holds(tool("consumer-groups", "--describe", "--all-groups"), r"first\s+auto\s+0\s+2\s+2\s+0")
    holds(
        tool("consumer-groups", "--reset-offsets", "--group", "first", "--all-topics", "--to-earliest", "--execute"),
        r"auto\s+0\s+0",
    )
    holds(tool("consumer-groups", "--delete", "--group", "first"), "successful")


def topics():
    holds(
        tool("topics", "--create", "--topic", "placed", "--partitions", 3, "--replication-factor", 3), "Created topic"
    )
    tool("topics", "--alter", "--topic", "placed", "--partitions", 6)
    same(degraded_partitions("placed"), 6, "partitions placed by the controller")
    holds(
        tool("topics", "--create", "--topic", "assigned", "--replica-assignment", "1:2:3,2:3:1,3:1:2"), "Created topic"
    )
    same(degraded_partitions("assigned"), 3, "partitions placed by hand")
    holds(tool("configs", "--alter", "--topic", "placed", "--add-config", "retention.ms=7200000"), "Completed updating")
    tool("topics", "--delete", "--topic", "placed")
    same(tool("topics", "--list", "--exclude-internal").split(), ["assigned", "auto"], "topics")


def cluster():
    holds(tool("metadata-quorum", "describe", "--status"), r"LeaderId:\s+[123]\b")
    holds(tool("features", "describe"), r"metadata\.version")
    same(tool("log-dirs", "--describe", "--topic-list", "auto").count('"auto-0"'), 2, "replicas in the log directories")


checks = Checks()
print("Apache Kafka's console tools")
for check in (first_use, groups, topics, cluster):
    checks.run(check.__name__, check)
checks.end()
