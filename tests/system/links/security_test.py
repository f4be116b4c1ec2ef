"""A link that logs in to its source with TLS and SCRAM, between nodes that enforce ACLs."""

import pathlib

import console_api
import process
import secure_node
from commands import Listener
from linked import Link, values
from report import Cases, check, check_contains, check_equal, main

cases = Cases("link security")
SECURED = {**console_api.SMALL_INTERNAL_TOPICS, "authorizer_enable": "true", "super_users": "User:ANONYMOUS"}


def write_login(path, broker, more="", password=secure_node.PASSWORD):
    properties = {**secure_node.client_properties("SASL_SSL", broker.authority), "sasl.password": password}
    path.write_text("".join(f"{key}={value}\n" for key, value in properties.items()) + more)
    return path


def secured(broker):
    return Listener(f"127.0.0.1:{broker.ports['SASL_SSL']}")


def allow(broker, user, *args):
    broker.run("acl", "add", "--user", user, *args)


@cases.case
def a_wrong_login_or_file_fails_at_create(source, target, directory):
    def refusal(name):
        return Link(target, "wrong")("create", "--source", secured(source).address, "--source-config", name, code=1)

    write_login(directory / "wrong.properties", source, password="not-the-password")
    text = refusal("wrong.properties")
    check_contains(text.lower(), "authentication")
    check("not-the-password" not in text + target.log_text(), "the password is shown")
    check_contains(refusal(write_login(directory / "other-ca.properties", target).name), "certificate")
    check_contains(refusal("missing.properties"), "missing.properties", "No such file")
    outside = write_login(directory.parent / "outside.properties", source)
    for name in (outside, "../outside.properties"):
        check_contains(refusal(name), "outside link_config_directory")
    check_contains(
        refusal(write_login(directory / "pinned.properties", source, f"bootstrap.servers={source.address}\n").name),
        "not among the bootstrap.servers",
    )
    check_equal(target.run("link", "list").text, "", "the links")


@cases.case
def the_documented_permissions_are_enough(source, target, directory):
    source.create_topic("orders")
    source.produce("orders", ["a", "b"])
    source.commit("billing", "orders", 1)
    allow(source, "bob", "--topic", "orders", "--operation", "read")
    allow(source, "alice", "--topic", "*", "--operation", "read")
    link = Link(target, "old").create(
        secured(source), "orders", "--source-config", write_login(directory / "old.properties", source).name
    )
    link.until(lambda status: any("needs DescribeConfigs" in problem["message"] for problem in status["problems"]))
    check_contains(link("status"), "lacks Describe on the source cluster")
    allow(source, "alice", "--topic", "*", "--operation", "describe_configs")
    allow(source, "alice", "--cluster", "--operation", "describe")
    login = ("--source", secured(source).address, "--source-config", directory / "old.properties")
    check_contains(target.run("link", "check", *login, code=1).text, "billing: the link's user may not read")
    link.catch_up()
    for how in (["--dry-run"], []):
        check_contains(link("promote", *how, code=1), "group 'billing'", "needs Describe", "nothing was promoted")
    allow(source, "alice", "--group", "*", "--operation", "describe")
    link("alter", "--acls", "User:bob")
    link.catch_up().catch_up("--group", "billing")
    check_equal((values(target, "orders"), link.status()["notes"]), (["a", "b"], []), "the records and notes")
    process.wait_until(lambda: "User:bob" in target.run("acl", "list").text, 30, "the copied ACL", step_s=0.05)
    check("User:alice" not in target.run("acl", "list").text, "an ACL that was not selected")
    audit = directory.parent / "audit.log"
    process.wait_until(lambda: '"acl_principal":"User:bob"' in audit.read_text(), 30, "the audit of the copied ACL")
    file = directory.parent / "acls.toml"
    file.write_text('[[acl]]\nprincipal = "carol"\ntopic = "orders"\noperations = ["read"]\n')
    check("delete" not in target.run("plan", file, "--prune").out, "the plan deletes what the link has copied")
    file.write_text(file.read_text().replace("carol", "bob"))
    target.run("apply", file)
    file.write_text("acl = []")
    target.run("apply", file, "--prune")
    check("User:bob" in target.run("acl", "list").text, "a file has pruned an ACL that the link also copies")


@cases.case
def reading_needs_describe_and_changing_needs_alter(source, target, directory):
    login = ("--command-config", write_login(directory.parent / "client.properties", target))
    link = Link(secured(target), "guarded")
    create = ("create", "--source", source.address, "--topics", "none", *login)
    check_contains(secured(target).run("link", "list", *login, code=1).text, "needs Describe on the cluster")
    allow(target, "alice", "--cluster", "--operation", "describe")
    check_contains(link(*create, code=1), "needs Alter on the cluster")
    Link(target, "guarded").create(source, "none")
    link("status", *login)
    for action in (
        ["pause"],
        ["alter", "--no-groups"],
        ["promote"],
        ["promote", "--dry-run"],
        ["failover", "--dry-run"],
        ["failover", "--yes"],
        ["delete"],
    ):
        check_contains(link(*action, *login, code=1), "needs Alter on the cluster")
    allow(target, "alice", "--cluster", "--operation", "alter")
    link("delete", *login)


if __name__ == "__main__":
    folder = pathlib.Path(process.workdir("link-configs"), "links")
    folder.mkdir()
    with (
        secure_node.SecureNode(**SECURED) as first,
        secure_node.SecureNode(
            **SECURED, link_config_directory=folder, audit_log_file=folder.parent / "audit.log"
        ) as second,
    ):
        main(cases, first, second, folder)
