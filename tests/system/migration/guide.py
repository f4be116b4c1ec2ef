"""Runs the commands of docs/migrating.md."""

import dataclasses
import pathlib

import manual
import node
from linking import PATIENCE_S, Destination, check_same_records, numbered, write
from report import check, check_equal


def follow(source, secure_address, add_user):
    """`source.address` needs no login. `add_user(name)` returns the client properties of a new user; `admin` is a super
    user."""
    for topic in ("orders", "orders-eu", "unrelated"):
        write(source, source.create_topic(topic), numbered(0, 100))
    source.commit("billing", "orders", 60)
    with Destination(3) as target:
        target.login_file("client.properties", add_user("mirror"))
        target.login_file("admin.properties", add_user("admin"))
        terminal = manual.Terminal(target.folder, f"export PATH={pathlib.Path(node.BINARY).resolve().parent}:$PATH")
        for command in manual.commands("docs/migrating.md"):
            line = command.line.replace("kafka1:9092", secure_address).replace("troupe1:9092", target.address)
            terminal.run(dataclasses.replace(command, line=line), 2 * PATIENCE_S)
        for topic in ("orders", "orders-eu"):
            check_equal(check_same_records(source, target, topic), (100, 100), f"records of {topic}")
        check("unrelated" not in target.run("topic", "list").text, "other topics are not copied")
        write(target, "orders", numbered(100, 110))
        read = target.kcat("-G", "billing", "-e", "orders").out.split()
        check_equal(read, [f"v{i}" for i in range(60, 110)], "what the group reads after the move")
