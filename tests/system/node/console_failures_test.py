"""The console's routes for dead letters and stuck records: their dry runs, limits and permissions."""

from console_api import Console
from report import Cases, check_equal, expect, main
from web_client import LINES, WebNode

cases = Cases("console-failures")
RECORD = {"name": "gate", "topic": "knocks", "partition": 0, "offset": 0}


@cases.case
def a_list_is_bounded_and_a_dry_run_changes_nothing(node, console):
    listed = console.until(lambda body: body["has_more"], "letters", name="accounts")
    check_equal(len(listed["letters"]), 100, "the letters")
    for route in ("letters/skip", "letters/replay", "letters/skip"):
        check_equal(console(route, name="accounts", dry_run=True)["count"], 120, route)
    console("actors/skip", **RECORD, dry_run=True)
    check_equal(console("actor", name="gate")["lag"], 1, "the stuck record")
    no_letters = {"topic": "gate-failed", "letters": [], "has_more": False}
    check_equal(console("letters", name="gate"), no_letters, "before its topic exists")
    console.refuses(404, "none", "letters", name="none")
    console.refuses(404, "not an input", "actors/skip", **(RECORD | {"topic": "payments"}))


@cases.case
def acls_apply(node, console):
    def deny(*resource):
        node.run("acl", "add", "--principal", "User:*", "--operation", "all", *resource)
        node.run("acl", "add", "--deny", "--principal", "User:ANONYMOUS", "--operation", "read", *resource)

    deny("--group", "accounts", "--group", "gate")
    expect(lambda: console.request("letters/skip", {"name": "accounts"})[0], 403, "skipping without the group")
    check_equal(console.request("actors/skip", RECORD)[0], 403, "skipping a record without the group")
    check_equal(console("letters/replay", name="accounts", dry_run=True)["count"], 120, "the letters that wait")
    deny("--topic", "failed")
    expect(lambda: console.request("letters", {"name": "accounts"})[0], 403, "listing without the topic")


if __name__ == "__main__":
    with WebNode(authorizer_enable="true", allow_everyone_if_no_acl_found="true") as shared:
        shared.web.ok("/topics/payments?key=ada", "much\n" * 120, LINES)
        shared.web.ok("/topics/knocks?key=k", "open")
        expect(lambda: len(shared.values("failed", "--isolation", "read_committed")), 120, "dead letters")
        main(cases, shared, Console(shared.admin_port))
