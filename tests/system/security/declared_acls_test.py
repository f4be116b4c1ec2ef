"""A node enforces the ACLs of its file, whether or not it can store them."""

import pathlib

import node
import process
from report import Cases, check_contains, check_equal, expect, main

cases = Cases("declared ACLs")
VIEWERS = '[[acl]]\nprincipal = "User:*"\ncluster = true\noperations = ["describe", "describe_configs"]\n'
SECRET = '[[acl]]\nprincipal = "User:owner"\ntopic = "secret"\noperations = ["all"]\n'
CHANGE = "cluster config alter --config log.retention.ms=999999999999".split()


class FileNode(node.Node):
    def __init__(self, name, text, **settings):
        super().__init__(process.workdir(name), settings=node.Node.open_authorizer | settings)
        self.file = pathlib.Path(self.folder / "node.toml")
        self.file.write_text(text)

    def argv(self):
        return [*super().argv(), "--config", str(self.file)]

    def acl_count(self):
        return len(self.command("acl", "list"))


@cases.case
def a_file_may_leave_no_administrator():
    with FileNode("viewers", VIEWERS + SECRET) as one:
        expect(one.acl_count, 3, "ACLs", deadline_s=30)
        check_contains(one.refused(*CHANGE), "AUTHORIZATION_FAILED")


@cases.case
def acls_that_are_not_stored_restrict_but_grant_nothing():
    user = '[[user]]\nname = "owner"\npassword_file = "missing"\n'
    with FileNode("unapplied", VIEWERS + SECRET + user) as one:
        check_contains(one.refused("topic", "describe", "secret"), "AUTHORIZATION_FAILED")
        expect(lambda: one.run(*CHANGE, "--dry-run", "--check-permissions", code=None).returncode, 1, "the status")
        check_contains(one.refused(*CHANGE), "AUTHORIZATION_FAILED")
        check_equal(one.acl_count(), 0, "stored ACLs")
        one.run("topic", "create", "open")
    with FileNode("closed", SECRET.replace("owner", "*"), allow_everyone_if_no_acl_found="false") as one:
        check_contains(one.refused("topic", "create", "secret"), "AUTHORIZATION_FAILED")


@cases.case
def a_removed_acl_stays_without_effect():
    with FileNode("removed", SECRET) as one:
        expect(one.acl_count, 1, "ACLs")
        one.run("acl", "remove", "--user=owner", "--all")
        one.create_topic("secret")
        one.stop()
        one.start().produce("secret", ["x"])


@cases.case
def apply_adds_all_acls_before_they_restrict_the_caller():
    for user in "ANONYMOUS", "other":
        with FileNode(user, "") as one:
            administrator = f'[[acl]]\nprincipal = "{user}"\ncluster = true\noperations = ["alter", "create"]\n'
            one.file.write_text(VIEWERS + administrator + SECRET.replace("topic", "transactional_id"))
            one.run("apply", one.file, "--dry-run")
            one.run("apply", one.file)
            check_equal(one.acl_count(), 5, "ACLs")


@cases.case
def a_node_that_cannot_log_in_names_the_missing_option():
    one = FileNode("no-login", SECRET, security_protocol="SASL_PLAINTEXT")
    try:
        one.launch()
        expect(lambda: "cannot apply the file" in one.log_text(), True, "the first attempt")
        check_contains(one.log_text(), "needs SASL_PLAINTEXT and client_properties_file is not set")
    finally:
        one.kill()


if __name__ == "__main__":
    main(cases)
