"""`troupe link check` and `troupe link verify` between two Troupe nodes."""

import shutil

import node
import process
import transaction_wire
from linking import SMALL, Destination, findings, numbered, report_of, write
from report import Cases, check, check_contains, check_equal, expect, main

cases = Cases("migration")


def source_node(**settings):
    return node.Node(process.workdir("source"), settings={**SMALL, "admin_listener": "off", **settings})


@cases.case
def check_reports_what_will_not_carry_over():
    with source_node(**node.Node.open_authorizer, super_users="User:ANONYMOUS") as source, Destination() as target:
        for topic in ("plain", "taken", "look.alike", "open"):
            source.create_topic(topic)
        source.create_topic("tuned", 2, {"flush.ms": "5", "max.message.bytes": "200000000"})
        write(source, "plain", numbered(0, 100))
        code, report = report_of(target, "link", "check", "--source", source.address, "--topics", "plain")
        check_equal(
            (code, report["is_ready"], report["topics"], report["findings"]), (0, True, ["plain"], []), "a clean source"
        )
        check(report["bytes"] > 0, f"the size: {report}")

        for topic in ("taken", "look_alike"):
            target.create_topic(topic, replicas=1)
        transaction_wire.Producer(source, "open").run(True, None)
        source.commit("billing", "plain", 5)
        target.members[0].commit("billing", "taken", 0)
        source.run("user", "create", "alice", "--generate")
        source.run("quota", "set", "--user", "alice", "producer_byte_rate=1000000")
        source.run("acl", "add", "--user", "alice", "--operation", "read", "--topic", "plain")
        check_equal(
            sorted(findings(target, "--source", source.address, "--topics", ".*,orders*")),
            [
                ("error", "conflict", "taken"),
                ("error", "mirror", "look.alike"),
                ("warning", "acl", ""),
                ("warning", "acl", "User:alice"),
                ("warning", "config", "tuned"),
                ("warning", "group", "billing"),
                ("warning", "message_size", "tuned"),
                ("warning", "open_transaction", "open"),
                ("warning", "quota", "user=alice"),
                ("warning", "selection", ""),
                ("warning", "user", "alice"),
            ],
            "findings",
        )
        found = findings(target, "--source", source.address, "--topics", "plain", "--replicas", 3, "--acls", "User:a.*")
        check(("error", "brokers", "plain") in found and ("warning", "acl", "User:alice") not in found, str(found))
        check_contains(
            target.run("link", "check", "--source", source.address, code=1).text,
            "error: taken: this cluster has a topic of that name already",
        )
        check_contains(target.run("link", "check", "--source", target.address, code=1).text, "same cluster")
        check_contains(
            target.run("link", "check", "--source", f"127.0.0.1:{process.free_port()}", code=1).text, "at the source"
        )
        check_contains(
            target.run(
                "link", "check", "--source", source.address, "--source-config", "missing.properties", code=2
            ).text,
            "missing.properties",
        )
        check_equal(
            sorted(name for name in target.ask(lambda c: c.metadata())[1] if name[0] != "_"),
            ["look_alike", "taken"],
            "nothing was created",
        )


@cases.case
def verify_names_the_first_difference():
    def differences(*options):
        return [(one["kind"], one["topic"], one["offset"]) for one in link.differences(*options)]

    with source_node() as source, Destination() as target:
        write(source, source.create_topic("orders"), numbered(0, 10_000), "-z", "zstd")
        transaction_wire.Producer(source, source.create_topic("payments")).run(True, False, True)
        source.commit("billing", "orders", 5)
        source.stop()
        shutil.copytree(source.data, source.folder / "backup")
        write(source.start(), "orders", numbered(10_000, 10_010))
        link = target.link(source, ".*")
        code, report = report_of(target, "link", "verify", "old")
        check_equal(
            (
                code,
                report["is_equal"],
                report["groups"],
                [(topic["name"], topic["records"]) for topic in report["topics"]],
            ),
            (0, True, 1, [("orders", 10_010), ("payments", 3)]),
            "equal clusters",
        )
        check(
            "No difference in 1 topic and 1 group, in a sample" in link("verify", "--sample", "--topics", "orders"),
            "a sample",
        )

        link("pause")
        source.kill()
        shutil.rmtree(source.data)
        (source.folder / "backup").rename(source.data)
        write(source.start(), "orders", numbered(10_000, 10_020, "other"))
        source.run("topic", "alter", "payments", "--partitions", 2)
        source.create_topic("later")
        for options in ((), ("--sample",)):
            check_equal(
                differences(*options),
                [("partitions", "payments", None), ("topic", "later", None), ("record", "orders", 10_000)],
                "differences",
            )
        check_contains(target.run("link", "verify", "old", code=1).text, "orders-0, offset 10000: the values differ")
        check_contains(target.run("link", "verify", "other", code=1).text, "no cluster link")
        check_contains(target.run("link", "verify", "old", "--source", target.address, code=1).text, "leads to cluster")


@cases.case
def verify_finds_configs_and_offsets_that_are_not_copied():
    with source_node() as source, Destination() as target:
        write(source, source.create_topic("orders"), numbered(0, 10))
        source.commit("billing", "orders", 5)
        link = target.link(source, "orders")
        expect(lambda: target.committed("billing", "orders"), 5, "the group's offset")
        # From here on the link reads an idle copy of the source, and the command reads the original.
        source.stop()
        with node.Node(
            process.workdir("copy"),
            port=source.port,
            settings=source.settings,
            data=shutil.copytree(source.data, source.folder / "copy"),
        ):
            source.port = process.free_port()
            source.start().run("topic", "alter", "orders", "-o", "retention.ms=5000000", "--yes")
            source.commit("billing", "orders", 8)
            check_equal(
                [one["message"] for one in link.differences("--source", source.address)],
                [
                    "retention.ms is 5000000 at the source, but 604800000 at the mirror",
                    "the offset is 8 at the source, but 5 at the mirror",
                ],
                "differences",
            )


main(cases)
