"""`grant_acls` in a topology: what it stands for, who may apply it, and a whole secured application in one file."""

import re
import ssl

import console_api
import mock_service
import node
import process
from commands import ROOT, troupe
from report import Cases, check_contains, check_equal, expect, main
from secure_cluster import SecureCluster
from web_client import Web

cases = Cases("grants")
TOPICS = 'topic = [{name = "orders"}, {name = "copies"}, {name = "others"}]\n'


def copier(name="copier", output="copies", more='principal = "User:app"\ngrant_acls = true'):
    return f'[[actor]]\nname = "{name}"\ntype = "copy"\ninputs = ["orders"]\noutputs = ["{output}"]\n{more}\n'


def secured(**settings):
    own = {"admin_listener": "off", "authorizer_enable": "true", "super_users": "User:ANONYMOUS"}
    return node.Node(process.workdir("grants"), settings=console_api.SMALL_INTERNAL_TOPICS | own | settings)


def write(broker, *actors):
    (broker.folder / "app.toml").write_text(TOPICS + "".join(actors))
    return broker.folder / "app.toml"


def acl_steps(broker, file):
    return sorted((one["action"], one["name"]) for one in broker.command("plan", file) if one["kind"] == "acl")


@cases.case
def a_grant_follows_the_definition_and_spares_other_acls():
    with secured() as broker:
        broker.run("acl", "add", "--user", "billing", "--operation", "read", "--topic", "orders")
        broker.run("acl", "add", "--user", "app", "--deny", "--operation", "read", "--topic", "secrets")
        granted = ["read on group copier", "read on topic orders", "write on topic copies"]
        granted.append("write on transactional-id prefix copier-")
        granted += ["create on topic copier-failed", "write on topic copier-failed"]
        granted = sorted([*granted, "read on topic copier-replay", "delete on topic copier-replay"])
        file = write(broker, copier())
        check_equal(acl_steps(broker, file), [("create", f"allow User:app {one}") for one in granted], "the plan")
        check_contains(broker.run("apply", file).out, "granted to actor copier")
        broker.produce("orders", ["one"])
        expect(lambda: broker.values("copies"), ["one"], "the copy")
        check_equal(broker.run("plan", file, "--check").err, "", "the notes")
        file = write(broker, copier(output="others"))
        changes = [
            ("create", "allow User:app write on topic others"),
            ("delete", "allow User:app write on topic copies"),
        ]
        check_equal(acl_steps(broker, file), changes, "the plan for another output")
        broker.run("apply", file, "--prune", "--yes")
        check_equal(len(broker.command("acl", "list")), 10, "the ACLs")
        broker.run("acl", "add", "--user", "app", "--deny", "--operation", "write", "--topic", "others")
        check_contains(broker.run("plan", file).err, "write on topic others", "a DENY overrides its grant")


@cases.case
def an_actor_keeps_its_acls_until_it_has_changed():
    def steps(*actors):
        return [(one["action"], one["kind"]) for one in broker.command("plan", write(broker, *actors), "--prune")]

    with secured() as broker:
        broker.run("apply", write(broker, copier(), copier("second", "others")))
        check_equal(steps(copier()), [("delete", "actor")] + [("delete", "acl")] * 7, "a deletion")
        changed = copier(output="others"), copier("second", "others")
        check_equal(steps(*changed), [("update", "actor"), ("delete", "acl")], "a change")


@cases.case
def only_the_acls_of_a_changed_actor_wait_and_a_failed_apply_names_them():
    reader = '[[acl]]\nprincipal = "{}"\ntopic = "orders"\noperations = "read"\n'.format
    with secured() as broker:
        broker.run("apply", write(broker, copier(), reader("stays"), reader("leaves")))
        file = write(broker, copier(output="others"), reader("stays"))
        tiered = '{name = "big", "remote.storage.enable" = true}'  # the cluster has no object store
        file.write_text(file.read_text().replace("topic = [", f"topic = [{tiered}, "))
        refused = broker.refused("apply", file, "--prune", "--yes")
        check_equal("User:leaves" in broker.run("acl", "list").out, False, "the ACL of another user")
        check_contains(refused, "cannot create topic big", "`allow User:app write on topic copies` is not deleted yet")


@cases.case
def a_grant_that_closes_an_open_topic_gets_a_note():
    with secured(allow_everyone_if_no_acl_found="true") as broker:
        broker.create_topic("orders")
        file = write(broker, copier())
        check_contains(broker.run("apply", file).err, "first ACL on the topics orders: that closes them")
        check_equal(broker.run("plan", file, "--prune").err, "", "the notes afterwards")
        declared = '[[acl]]\nprincipal = "shop"\ntopic = "ord"\nprefixed = true\noperations = "write"\n'
        for is_open in (True, False):
            top = f"authorizer_enable = true\nallow_everyone_if_no_acl_found = {str(is_open).lower()}\n"
            file.write_text(top + TOPICS + copier() + declared)
            check_equal(
                "on the topics copier-failed, copier-replay, copies:" in troupe("config", "check", file).err,
                is_open,
                "the note",
            )


@cases.case
def a_grant_that_a_link_has_copied_ends_with_its_actor_after_a_failover():
    with secured() as primary, secured() as standby:
        primary.run("apply", write(primary, copier()))
        primary.run("acl", "add", "--user", "app", "--operation", "read", "--topic", "others")
        standby.run("link", "create", "dr", "--source", primary.address, "--acls", "User:app")
        expect(lambda: len(standby.command("acl", "list")), 9, "the copied ACLs")
        standby.run("link", "status", "dr", "--wait")
        standby.run("link", "failover", "dr", "--yes")
        standby.run("apply", write(standby, copier()), "--yes")
        standby.run("actor", "delete", "copier", "--yes")
        check_equal([row["name"] for row in standby.command("acl", "list")], ["others"], "the remaining ACLs")


@cases.case
def after_a_failback_a_link_revokes_what_an_earlier_one_has_copied_unless_it_was_added_by_hand():
    def principals():
        return sorted(row["principal"] for row in standby.command("acl", "list"))

    def reading(user):
        return "--user", user, "--operation", "read", "--topic", "orders"

    def link(target, source, *more):
        target.run("link", "create", "dr", "--source", source.address, *more)

    def take_over(target):
        target.run("link", "status", "dr", "--wait")
        target.run("link", "failover", "dr", "--yes")
        target.run("link", "delete", "dr", "--yes")

    with secured() as primary, secured() as standby:
        primary.create_topic("orders")
        primary.produce("orders", ["one"])
        for user in ("added", "kept", "revoked"):
            primary.run("acl", "add", *reading(user))
        link(standby, primary, "--acls", "User:.*")
        copied = ["User:added", "User:kept", "User:revoked"]
        expect(principals, copied, "the copied ACLs")
        take_over(standby)
        standby.run("acl", "add", *reading("added"))
        link(primary, standby)
        primary.run("link", "failback", "dr", "--yes")
        take_over(primary)
        for user in ("added", "revoked"):
            primary.run("acl", "remove", *reading(user))
        primary.run("acl", "add", *reading("new"))
        link(standby, primary, "--acls", "User:.*")
        expect(principals, sorted([*copied, "User:new"]), "the ACLs before the failback")
        standby.run("link", "failback", "dr", "--yes")
        expect(principals, ["User:added", "User:kept", "User:new"], "the ACLs after the failback")


@cases.case
def a_link_that_is_created_again_revokes_only_the_copied_rights_that_no_own_topic_needs():
    reading = "--user", "revoked", "--operation", "read", "--topic", "orders"
    with secured() as primary, secured() as standby:
        primary.create_topic("orders")
        standby.create_topic("own")
        of_own_topic = "--user", "local", "--operation", "read", "--prefixed", "--topic", "ow"
        denial = "--deny", "--user", "denied", "--operation", "read", "--topic", "orders"
        for acl in (reading, of_own_topic, denial):
            primary.run("acl", "add", *acl)
        link = "link", "create", "dr", "--source", primary.address, "--acls", "User:.*"
        standby.run(*link)
        expect(lambda: len(standby.command("acl", "list")), 3, "the copied ACLs")
        standby.run("link", "delete", "dr", "--delete-mirrors", "--yes")
        for acl in (reading, of_own_topic, denial):
            primary.run("acl", "remove", *acl)
        standby.run(*link)
        expect(
            lambda: sorted(row["principal"] for row in standby.command("acl", "list")),
            ["User:denied", "User:local"],
            "the ACLs under the second link",
        )


@cases.case
def a_link_keeps_the_acls_of_a_topic_that_is_promoted():
    def names():
        return sorted(row["name"] for row in target.command("acl", "list"))

    acls = [("--user", "app", "--operation", "read", "--topic", topic) for topic in ("logs", "pay")]
    acls.append(("--deny", "--user", "eve", "--operation", "read", "--prefixed", "--topic", "pa"))
    with secured() as source, secured() as target:
        for topic in ("logs", "pay"):
            source.create_topic(topic)
        for acl in acls:
            source.run("acl", "add", *acl)
        target.run("link", "create", "old", "--source", source.address, "--acls", "User:.*")
        expect(names, ["logs", "pa", "pay"], "the copied ACLs")
        target.run("link", "status", "old", "--wait")
        target.run("link", "promote", "old", "--topics", "pay")
        for acl in reversed(acls):
            source.run("acl", "remove", *acl)
        expect(names, ["pa", "pay"], "the ACLs once the source has deleted them all")


@cases.case
def a_link_names_the_rights_on_its_mirrors_that_the_source_lacks():
    with secured() as source, secured() as target:
        source.create_topic("orders")
        for broker, user in ((source, "both"), (target, "both"), (target, "fired")):
            broker.run("acl", "add", "--user", user, "--operation", "read", "--topic", "orders")
        target.run("link", "create", "back", "--source", source.address, "--acls", "User:.*")
        expect(
            lambda: re.findall(r"source lacks: allow (\S+)", target.run("link", "status", "back").out),
            ["User:fired"],
            "the rights that the status names",
        )


@cases.case
def a_rename_carries_the_denials_of_the_actors_topics():
    counter = '[[actor]]\nname = "old"\ntype = "aggregate"\ninputs = ["orders"]\noutputs = ["copies"]\n'
    with secured(super_users="User:ANONYMOUS;User:native") as broker:
        broker.run("apply", write(broker, counter))
        broker.produce("orders", ["k:{}"], "--key-separator", ":")
        broker.run("actor", "wait", "old")
        denial = "acl", "add", "--deny", "--operation", "read", "--user"
        broker.run(*denial, "named", "--topic", "old-changelog")
        broker.run(*denial, "prefixed", "--prefixed", "--topic", "old-c")
        broker.run(*denial, "everywhere", "--topic", "*")
        broker.run(*denial, "early", "--topic", "old-failed")
        broker.create_topic("old-replay")
        broker.produce("old-replay", ["a neighbour's record"])
        broker.run(*denial, "neighbour", "--topic", "old-replay")
        broker.run("actor", "rename", "old", "new")
        acls = [(row["name"], row["principal"]) for row in broker.command("acl", "list") if "new" in row["name"]]
        wanted = [("new-changelog", "User:named"), ("new-changelog", "User:prefixed"), ("new-failed", "User:early")]
        check_equal(sorted(acls), wanted, "the denials")


@cases.case
def an_acl_that_is_added_by_hand_after_an_equal_grant_stays():
    with secured() as broker:
        file = write(broker, copier())
        broker.run("apply", file)
        broker.run("acl", "add", "--user", "app", "--operation", "read", "--topic", "orders")
        broker.run("apply", file)
        broker.run("actor", "delete", "copier", "--yes")
        check_equal([row["name"] for row in broker.command("acl", "list")], ["orders"], "the remaining ACLs")


@cases.case
def a_rename_keeps_a_right_of_the_grant_that_was_also_added_by_hand():
    with secured() as broker:
        broker.run("apply", write(broker, copier()))
        broker.run("acl", "add", "--user", "app", "--operation", "read", "--group", "copier")
        broker.run("actor", "wait", "copier")
        broker.run("actor", "rename", "copier", "cloner")
        broker.produce("orders", ["one"])
        expect(lambda: broker.values("copies"), ["one"], "the copy")


@cases.case
def an_actor_that_has_dropped_an_input_keeps_its_letters_through_a_promotion_and_a_failback():
    def take_over(target):
        for step in (("status", "dr", "--wait"), ("promote", "dr"), ("delete", "dr", "--yes")):
            target.run("link", *step)
        check_contains(target.run("actor", "delete", "copier", "--delete-state", "--dry-run").out, "copier-failed")

    with secured() as primary, secured() as standby:
        primary.run("apply", write(primary, copier().replace('["orders"]', '["orders", "others"]')))
        primary.create_topic("copier-failed")
        primary.run("actor", "adopt", "copier", "copier-failed", "--yes")
        primary.run("apply", write(primary, copier()))
        primary.run("actor", "pause", "copier")
        (standby.folder / "early.toml").write_text(
            'link = [{name = "dr", source = "' + primary.address + '"}]\n' + copier(more="")
        )
        standby.run("apply", standby.folder / "early.toml", "--yes")
        take_over(standby)
        primary.run("link", "create", "dr", "--source", standby.address)
        primary.run("link", "failback", "dr", "--yes")
        take_over(primary)


@cases.case
def a_file_without_the_line_grants_nothing():
    with secured() as broker:
        for more in ("", "grant_acls = false"):
            file = write(broker, copier(more=more))
            check_equal(acl_steps(broker, file), [], "the plan")
            check_equal(broker.run("plan", file).err.count("lacks the ACL `allow User:native"), 4, "the notes")
        check_contains(
            broker.refused("plan", write(broker, copier(more='grant_acls = "all"')), code=2), "true or false"
        )
        everyone = write(broker, copier(more='principal = "User:*"\ngrant_acls = true'))
        check_contains(broker.refused("plan", everyone, code=2), "would go to every user")
        everyone.write_text('native_principal = "User:*"\n' + TOPICS + copier(more="grant_acls = true"))
        check_contains(broker.refused("plan", everyone, code=2), "would go to every user")
    with secured(super_users="User:ANONYMOUS;User:native") as broker:
        file = write(broker, copier(more=""))
        check_contains(broker.run("apply", file).err, "unless it is a super user")
        expect(lambda: broker.run("plan", file).err, "", "the notes once the actor runs")
    with secured(authorizer_enable="false") as broker:
        file = write(broker, copier(more=""))
        check_equal("note" in broker.run("plan", file).err + troupe("config", "check", file).err, False, "any note")


@cases.case
def a_grant_needs_the_rights_that_its_acls_need():
    with secured(super_users="User:root", allow_everyone_if_no_acl_found="true") as broker:
        broker.run("acl", "add", "--user", "ANONYMOUS", "--cluster", "--operation", "describe,describe-configs,create")
        file = write(broker, copier())
        for flags in ((), ("--dry-run", "--check-permissions")):
            check_contains(broker.refused("apply", file, *flags), "cannot create acl", "Alter on the cluster")
        check_equal(len(broker.command("acl", "list")), 3, "the ACLs")


@cases.case
def a_grant_does_not_reach_the_transactions_of_another_actor():
    granted = "grant_acls = true"
    with secured() as broker:
        file = write(
            broker, copier("pay", more=granted), copier("pay-eu", "others", granted + '\nprincipal = "User:eu"')
        )
        prefixes = [
            re.search(r"pay-\w*", name)[0] for _, name in acl_steps(broker, file) if "native write on trans" in name
        ]
        check_equal(prefixes, [f"pay-{digit}" for digit in range(10)], "the prefixes of the first actor")
        broker.run("apply", file)
        broker.produce("orders", ["one"])
        expect(lambda: broker.values("copies", "--isolation", "read_committed"), ["one"], "the copy")


@cases.case
def the_web_shop_runs_with_tls_logins_and_acls_from_one_file():
    cluster, port = SecureCluster(), process.free_ports(3)
    with mock_service.Service(lambda request: (200, {}, '{"cents": 700}')) as pricing:
        shop = (
            (ROOT / "examples/use-cases/microservices.toml").read_text().replace("http://127.0.0.1:8000", pricing.url)
        )
        shop = re.sub(r'\[\[actor\]\]\nname = "(\w+)"\n', r'\g<0>principal = "User:\1"\ngrant_acls = true\n', shop)
        (cluster.folder / "web.password").write_text("password of web")
        cluster.file.write_text(
            f'allow_scripts = true\nallowed_urls = ["{pricing.url}"]\nhttp_listener = "127.0.0.1:{port},tls"\n'
            + cluster.file.read_text()
            + shop[shop.index("[[topic]]") :]
            + """
            [[user]]
            name = "web"
            password_file = "web.password"
            [[acl]]
            principal = "web"
            topic = "new-orders"
            operations = "write"
            [[acl]]
            principal = "web"
            topic = ["progress", "orders-changelog"]
            operations = "read"
            """
        )
        check_equal("lacks" in troupe("config", "check", cluster.file).err, False, "a note on an ACL")
        with cluster:
            expect(lambda: cluster.admin("plan", cluster.file, "--check", code=None).returncode, 0, "the plan")
            tls = ssl.create_default_context(cafile=cluster.folder / "certs/ca.pem")
            web = Web(port, ("web", "password of web"), tls).await_ready()
            with web.follow("/topics/progress?key=first") as stream:
                web.ok("/actors/orders/first?timeout=60s", '{"item": "tea", "count": 2}')
                check_equal([one["status"] for one in stream.values(3)], ["placed", "priced", "shipped"], "the steps")
            check_equal(web.ok("/actors/orders/first").json["cents"], 700, "the price")
            web.refuses(422, "at least one", "/actors/orders/second", '{"item": "tea", "count": 0}')
            web.refuses(403, "Read", "/topics/refused-orders")
            check_equal(Web(port, tls=tls).get("/actors/orders/first").status, 401, "a request without a login")
            check_equal(cluster.admin("actor", "wait").returncode, 0, "the wait")


if __name__ == "__main__":
    main(cases)
