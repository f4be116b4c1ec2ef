"""kafka-acls and kafka-configs against a secure cluster: java_security.py FOLDER_WITH_JARS BROKER CLIENT_PROPERTIES"""

import pathlib
import re
import sys

from java_tool import holds, refused, tool

ADMIN = pathlib.Path(sys.argv[3])
BOB = ADMIN.with_name("bob.properties")
BOB.write_text(re.sub("username=.*", 'username="bob" password="builder";', ADMIN.read_text()))


def admin(name, words):
    return tool(name, "--command-config", ADMIN, *words.split())


admin("configs", "--alter --user bob --add-config SCRAM-SHA-256=[iterations=8192,password=builder]")
admin("configs", "--alter --user bob --add-config producer_byte_rate=1024,request_percentage=12.5")
holds(
    admin("configs", "--describe --entity-type users"),
    "'bob'.*SCRAM-SHA-256=iterations=8192",
    "producer_byte_rate=1024",
    "request_percentage=12.5",
)
admin("configs", "--alter --ip-defaults --add-config connection_creation_rate=500")
admin("acls", "--add --allow-principal User:bob --producer --topic bob- --resource-pattern-type prefixed")
holds(
    admin("acls", "--list --topic bob-1 --resource-pattern-type match"),
    "name=bob-, patternType=PREFIXED",
    "User:bob.*operation=WRITE",
)
holds(tool("topics", "--command-config", BOB, "--create", "--topic", "bob-1"), "Created topic bob-1")
admin("acls", "--remove --force --topic bob- --resource-pattern-type prefixed")
refused(["authorization"], "topics", "--command-config", BOB, "--create", "--topic", "bob-2")
admin("configs", "--alter --user bob --delete-config SCRAM-SHA-256")
refused(["Authentication failed"], "topics", "--command-config", BOB, "--list")
