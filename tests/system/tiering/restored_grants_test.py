"""A restore brings back which file declares a resource, and which actor an ACL is granted to."""

from backups import StoreCluster, new_store
from report import Cases, check_contains, check_equal, main

cases = Cases("restored grants")
SECURED = {"authorizer_enable": "true", "super_users": '"User:ANONYMOUS"'}
KEPT = """
topology_name = "shop"
topic = [{name = "orders", "remote.storage.enable" = true}, {name = "copies", "remote.storage.enable" = true}]
actor = [{name = "copier", type = "copy", inputs = ["orders"], outputs = ["copies"], grant_acls = true}]
"""
DROPPED = 'acl = [{principal = "contractor", topic = "orders", operations = "read"}]\n'


def principals(cluster):
    return sorted({row["principal"] for row in cluster.command("acl", "list")})


@cases.case
def a_restored_file_prunes_and_a_restored_grant_ends():
    store = new_store()
    with StoreCluster(store, **SECURED) as source:
        file = source.folder / "shop.toml"
        file.write_text(KEPT + DROPPED)
        source.members[0].run("apply", file)
        source.run("acl", "add", "--user", "auditor", "--operation", "read", "--topic", "orders")
        source.await_backup("orders", "copies")
    with StoreCluster(store, **SECURED) as target:
        target.restore()
        check_equal(principals(target), ["User:auditor", "User:contractor", "User:native"], "the restored ACLs")
        target.run("actor", "delete", "copier", "--yes")
        check_equal(principals(target), ["User:auditor", "User:contractor"], "the ACLs without the actor")
        file.write_text(KEPT[: KEPT.index("actor =")])
        target.members[0].run("apply", file, "--prune")
        check_equal(principals(target), ["User:auditor"], "the ACLs after --prune")


@cases.case
def a_restore_gives_no_owner_to_a_single_topic_or_to_an_acl_made_by_hand():
    store = new_store()
    with StoreCluster(store, **SECURED) as source:
        file = source.folder / "shop.toml"
        file.write_text(KEPT + DROPPED)
        source.members[0].run("apply", file)
        source.await_backup("orders", "copies")
    with StoreCluster(store, **SECURED) as target:
        target.run("acl", "add", "--user", "contractor", "--operation", "read", "--topic", "orders")
        target.restore("--topic", "copies")
        file.write_text('topology_name = "shop"\ntopic = [{name = "own"}]')
        target.members[0].run("apply", file, "--prune", "--yes")
        check_contains(target.run("topic", "list").out, "copies")
        target.restore()
        target.members[0].run("apply", file, "--prune", "--yes")
        left = sorted((row["principal"], row["name"]) for row in target.command("acl", "list"))
        check_equal(left, [("User:contractor", "orders"), ("User:native", "copies")], "the ACLs without an owner")


@cases.case
def a_deleted_topic_under_a_new_name_gets_no_right_that_was_revoked_since():
    def reading(user):
        return "--user", user, "--operation", "read", "--topic", "orders"

    with StoreCluster(new_store(), remote_deletion_delay_ms='"1h"', **SECURED) as brokers:
        brokers.produce_numbers(brokers.add_topic("orders"), [7])
        for user in ("denied", "kept", "revoked"):
            brokers.run("acl", "add", *reading(user))
        brokers.await_backup("orders")
        brokers.run("topic", "delete", "orders")
        brokers.await_backup()
        brokers.run("acl", "remove", *reading("revoked"))
        brokers.run("acl", "add", "--deny", "--user", "denied", "--operation", "read", "--prefixed", "--topic", "ord")
        earlier_denial = "--deny", "--user", "denied", "--operation", "read", "--topic", "old"
        for verb in ("add", "remove"):
            brokers.run("acl", verb, *earlier_denial)
        brokers.restore("--topic", "orders", "--deleted", "--as", "old")
        acls = sorted(
            (row["principal"], row["permission"]) for row in brokers.command("acl", "list") if row["name"] == "old"
        )
        check_equal(acls, [("User:denied", "allow"), ("User:denied", "deny"), ("User:kept", "allow")], "its ACLs")


@cases.case
def the_rights_on_a_copy_under_a_new_name_end_with_their_actor_and_file():
    with StoreCluster(new_store(), **SECURED) as brokers:
        file = brokers.folder / "shop.toml"
        file.write_text(KEPT + DROPPED)
        brokers.members[0].run("apply", file)
        brokers.await_backup("orders", "copies")
        brokers.restore(f"--cluster={brokers.cluster_id()}", "--topic", "orders", "--as", "snapshot")
        check_equal([row["name"] for row in brokers.command("acl", "list")].count("snapshot"), 2, "the copied ACLs")
        file.write_text(KEPT[: KEPT.index("actor =")])
        brokers.members[0].run("apply", file, "--prune", "--yes")
        check_equal(principals(brokers), [], "the ACLs after --prune")


@cases.case
def a_restore_under_a_new_name_replaces_no_topic_and_names_new_readers():
    with StoreCluster(new_store(), **SECURED) as brokers:
        brokers.produce_numbers(brokers.add_topic("orders"), [7])
        brokers.add_topic("inbox")
        for user, prefix in (("eve", "in"), ("auditor", "in"), ("auditor", "ord")):
            brokers.run("acl", "add", "--user", user, "--operation", "read", "--prefixed", "--topic", prefix)
        brokers.await_backup("orders")
        copy = f"--cluster={brokers.cluster_id()}", "--topic", "orders", "--as"
        check_contains(str(brokers.restore(*copy, "inbox", code=1)), "topic 'inbox' already exists")
        check_contains(str(brokers.restore(*copy, "invoices")), "had no ACL to read them: User:eve (invoices)")


@cases.case
def a_restore_gives_no_owner_to_a_user_or_quota_made_by_hand():
    store = new_store()
    with StoreCluster(store, **SECURED) as source:
        file, password = source.folder / "shop.toml", source.folder / "password"
        password.write_text("a long password")
        file.write_text(
            f'{KEPT}user = [{{name = "ada", password_file = "{password}"}}]\n'
            'quota = [{user = "ada", producer_byte_rate = 1000}]\n'
        )
        source.members[0].run("apply", file)
        source.await_backup("orders", "copies")
    with StoreCluster(store, **SECURED) as target:
        target.run("user", "create", "ada", "--password-file", password)
        target.run("quota", "set", "--user", "ada", "producer_byte_rate=2000")
        target.restore()
        file.write_text(KEPT)
        target.members[0].run("apply", file, "--prune", "--yes")
        check_equal([len(target.command(kind, "list")) for kind in ("user", "quota")], [1, 1], "the user and the quota")


@cases.case
def a_namesake_with_other_inputs_gets_no_restored_letters():
    def define(brokers, source, second="shared"):
        file = brokers.folder / "import.toml"
        file.write_text(
            f'topic = [{{name = "{source}"}}, {{name = "{source}-out"}}, {{name = "{second}"}}]\n'
            f'actor = [{{name = "import", type = "copy", inputs = ["{source}", "{second}"], outputs = ["{source}-out"]}}]\n'
        )
        brokers.members[0].run("apply", file)

    store = new_store()
    with StoreCluster(store) as source:
        define(source, "staff")
        for role in ("replay", "failed"):
            source.produce_numbers(source.add_topic(f"import-{role}"), [7])
            source.run("actor", "adopt", "import", f"import-{role}", "--yes")
        source.await_backup("import-replay", "import-failed")
        cluster = source.cluster_id()
    for second, kept in ("own", ["import-failed", "import-replay"]), ("shared", ["import-replay"]):
        with StoreCluster(store) as target:
            define(target, "public", second)
            target.restore(f"--cluster={cluster}")
            target.run("actor", "delete", "import", "--delete-state", "--yes")
            left = [name for name in target.run("topic", "list").out.split() if name.startswith("import-")]
            check_equal(sorted(left), kept, f"the backup's topics beside a namesake that reads {second}")


if __name__ == "__main__":
    main(cases)
