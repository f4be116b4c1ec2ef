"""kafka-features against a cluster at the lowest served metadata.version: java_features.py FOLDER_WITH_JARS BROKERS"""

import base64
import random

from checks import Checks, same
from java_tool import holds, refused, tool


def finalized(level):
    holds(
        tool("features", "describe"),
        rf"metadata\.version\s+SupportedMinVersion: 3\.3-IV3\s.*FinalizedVersionLevel: {level}\s",
    )


def before_the_upgrade():
    holds(
        tool("features", "upgrade", "--feature", "metadata.version=15", "--dry-run"),
        "metadata.version can be upgraded to 15",
    )
    refused(["Could not upgrade", "999"], "features", "upgrade", "--feature", "metadata.version=999")
    refused(["Could not upgrade", "no.such.feature"], "features", "upgrade", "--feature", "no.such.feature=1")
    finalized("3.6-IV2")


def upgrade():
    holds(tool("features", "upgrade", "--release-version", "3.7-IV0"), "metadata.version was upgraded to 15")
    refused(["Could not downgrade"], "features", "downgrade", "--feature", "metadata.version=14")
    finalized("3.7-IV0")


def large_record():
    line = base64.b64encode(random.Random(1).randbytes(7_500_000)) + b"\n"
    holds(
        tool("topics", "--create", "--topic", "large", "--config", "max.message.bytes=50000000"), "Created topic large"
    )
    tool(
        "console-producer",
        "--topic",
        "large",
        "--sync",
        "--request-timeout-ms",
        60000,
        "--command-property",
        "max.request.size=20000000",
        input=line,
    )
    got = tool(
        "console-consumer",
        "--topic",
        "large",
        "--partition",
        0,
        "--offset",
        0,
        "--max-messages",
        1,
        "--timeout-ms",
        60000,
    )
    same(got.encode(), line, "a record of 10 MB")


checks = Checks()
print("kafka-features")
for check in (before_the_upgrade, upgrade, large_record):
    checks.run(check.__name__, check)
checks.end()
