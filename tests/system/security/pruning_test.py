"""`apply --prune` deletes only what its file has declared, and a grant ends with its actor."""

import console_api
import node
import process
import wire
from report import Cases, check_contains, check_equal, expect, main

cases = Cases("pruning")


def secured(**settings):
    own = {"admin_listener": "off", "authorizer_enable": "true", "super_users": "User:ANONYMOUS"}
    return node.Node(process.workdir("pruning"), settings=console_api.SMALL_INTERNAL_TOPICS | own | settings)


def topics(*names):
    return "".join(f'[[topic]]\nname = "{name}"\n' for name in names)


def reader(user):
    return f'[[acl]]\nprincipal = "{user}"\ntopic = "orders"\noperations = "read"\n'


def access(user):
    login = f'[[user]]\nname = "{user}"\npassword_env = "PASSWORD"\n'
    return login + reader(user) + f'[[quota]]\nuser = "{user}"\nproducer_byte_rate = 1000\n'


def copier(name="copier", more='principal = "User:app"'):
    return (
        f'[[actor]]\nname = "{name}"\ntype = "copy"\ninputs = ["orders"]\noutputs = ["copies"]\n'
        f'guarantee = "exactly-once"\ngrant_acls = true\n{more}\n'
    )


def apply(broker, name, text, *flags, **options):
    file = broker.folder / name
    file.parent.mkdir(exist_ok=True)
    file.write_text(text)
    return broker.run("apply", file, "--yes", *flags, env={"PASSWORD": "a-long-password"}, **options)


def check_access(broker, *users):
    check_equal([row["user"] for row in broker.command("user", "list")], list(users), "the users")
    check_equal(principals(broker), list(users), "the principals with ACLs")
    check_equal(len(broker.command("quota", "list")), len(users), "the quotas")


def principals(broker):
    return sorted({row["principal"].removeprefix("User:") for row in broker.command("acl", "list")})


def topic_names(broker):
    return [name for name in broker.run("topic", "list").out.split() if name in ("orders", "copies", "pay", "manual")]


@cases.case
def a_file_prunes_its_last_entries_and_nothing_else():
    with secured() as broker:
        broker.create_topic("manual")
        apply(broker, "shop.toml", topics("orders", "copies") + access("web") + copier(more='principal = "User:web"'))
        apply(broker, "hr.toml", topics("pay") + access("contractor"))
        check_contains(apply(broker, "hr.toml", topics("pay")).out, "delete user contractor  [needs --prune]")
        broker.kill()
        check_access(broker.start(), "contractor", "web")
        apply(broker, "hr.toml", "topic = []", "--revoke")
        check_access(broker, "web")
        check_equal(topic_names(broker), ["copies", "manual", "orders", "pay"], "the topics after --revoke")
        broker.run("acl", "add", "--user", "contractor", "--operation", "read", "--topic", "orders")
        apply(broker, "hr.toml", "topic = []", "--prune")
        check_equal(topic_names(broker), ["copies", "manual", "orders"], "the topics after --prune")
        check_equal(principals(broker), ["contractor", "web"], "the ACL that was added again by hand")
        check_equal(len(broker.command("actor", "list")), 1, "the other file's actor")


@cases.case
def an_entry_stays_while_another_file_declares_or_uses_it():
    with secured() as broker:
        apply(broker, "one.toml", topics("orders", "copies") + access("ada"))
        apply(broker, "two.toml", access("ada") + copier(more='principal = "User:ada"'))
        check_contains(apply(broker, "one.toml", "topic = []", "--prune").err, "two.toml also declares 3")
        check_access(broker, "ada")
        check_equal(topic_names(broker), ["copies", "orders"], "the topics that an actor uses")
        apply(broker, "two.toml", "topic = []", "--prune")
        check_access(broker)
        apply(broker, "one.toml", "topic = []", "--prune")
        check_equal(topic_names(broker), [], "the topics without their actor")


@cases.case
def a_file_in_another_folder_is_another_file_until_the_user_says_otherwise():
    with secured() as broker:
        apply(broker, "a/app.toml", topics("pay") + access("ada") + access("bob"))
        apply(broker, "b/app.toml", topics("orders") + access("web"), "--prune")
        check_access(broker, "ada", "bob", "web")
        moved, first = topics("pay") + access("ada"), broker.folder / "a/app.toml"
        check_contains(apply(broker, "c/app.toml", moved, "--prune", code=2).err, f"--renamed-from {first}")
        apply(broker, "c/app.toml", moved, "--prune", "--renamed-from", first)
        check_access(broker, "ada", "web")
        replaced = topics("pay") + access("eve")
        former = broker.folder / "c/app.toml"
        check_contains(apply(broker, "d/app.toml", replaced, "--prune", code=2).err, f"--renamed-from {former}")
        check_contains(apply(broker, "new.toml", replaced, "--renamed-from", "typo", code=1).err, str(former))
        apply(broker, "new.toml", replaced, "--prune", "--renamed-from", former)
        check_access(broker, "eve", "web")


@cases.case
def a_pipe_needs_a_name():
    with secured() as broker:
        name = 'topology_name = "hr"\n'
        check_contains(broker.refused("apply", "/dev/stdin", "--prune", input=reader("ada"), code=2), "topology_name")
        check_contains(broker.refused("plan", "/dev/stdin", input='topology_name = "a/b"', code=2), "is invalid")
        broker.run("apply", "/dev/stdin", input=name + reader("ada"))
        apply(broker, "any.toml", name + reader("bob"), "--prune")
        check_equal(principals(broker), ["bob"], "the principals")


@cases.case
def a_grant_ends_with_its_actor_and_leaves_equal_acls():
    with secured() as broker:
        broker.run("acl", "add", "--user", "app", "--operation", "write", "--topic", "copies")
        apply(broker, "acl.toml", reader("app"))
        others = broker.command("acl", "list")
        apply(broker, "app.toml", topics("orders", "copies") + copier())
        broker.run("actor", "delete", "copier", "--yes")
        check_equal(broker.command("acl", "list"), others, "the ACLs of a file and of an operator")


@cases.case
def a_grant_follows_the_principal_and_the_name():
    with secured() as broker:
        both = topics("orders", "copies")
        apply(broker, "app.toml", both + copier())
        count = len(broker.command("acl", "list"))
        for line in ('principal = "User:native"', ""):
            apply(broker, "app.toml", both + copier(more=line))
            check_equal((principals(broker), len(broker.command("acl", "list"))), (["native"], count), "the grant")
        apply(broker, "app.toml", both + copier("second", 'renamed_from = "copier"'))
        check_equal("copier" in broker.run("acl", "list").out, False, "an ACL for the first name")
        broker.run("actor", "rename", "second", "third")
        check_equal("second" in broker.run("acl", "list").out, False, "an ACL for the second name")
        broker.produce("orders", ["one"])
        expect(lambda: broker.values("copies", "--isolation", "read_committed"), ["one"], "the copy")
        broker.run("actor", "delete", "third", "--yes")
        check_equal(principals(broker), [], "the principals")


def counter(name, source="orders", more=""):
    return topics(source) + f'[[actor]]\nname = "{name}"\ntype = "aggregate"\ninputs = ["{source}"]\n{more}\n'


def actor_names(broker):
    return sorted(row["name"] for row in broker.command("actor", "list"))


@cases.case
def no_grant_is_made_on_a_foreign_topic():
    with secured() as broker:
        for topic in ("copier-replay", "second-replay"):
            broker.create_topic(topic)
            broker.produce(topic, ["mine"])
        text = topics("orders", "copies", "dead") + copier(more='principal = "User:app"\ndead_letter_topic = "dead"')
        check_contains(apply(broker, "app.toml", text).err, "leaves out the topic 'copier-replay'")
        check_equal("-replay" in broker.run("acl", "list").out, False, "an ACL on the foreign topic")
        broker.run("topic", "delete", "copier-replay", "--yes")
        apply(broker, "app.toml", text)
        check_contains(broker.run("acl", "list").out, "copier-replay")
        broker.run("actor", "rename", "copier", "second")
        check_equal("-replay" in broker.run("acl", "list").out, False, "an ACL on the foreign topic of the new name")


@cases.case
def a_grant_ends_with_the_last_actor_that_needs_it():
    with secured() as broker:
        both, plain = topics("orders", "copies"), copier("plain").replace("grant_acls = true", "")
        for delete in (
            lambda: broker.run("actor", "delete", "copier", "--yes"),
            lambda: apply(broker, "app.toml", both, "--prune"),
        ):
            apply(broker, "app.toml", both + copier())
            apply(broker, "plain.toml", plain)
            delete()
            check_contains(apply(broker, "plain.toml", plain, "--prune").out, "No changes")
            check_equal(len(broker.command("acl", "list")), 2, "the ACLs on the input and the output")
            broker.run("actor", "delete", "plain", "--yes")
            check_equal(principals(broker), [], "the principals")


@cases.case
def a_plan_names_the_file_whose_actor_or_user_it_overwrites():
    with secured() as broker:
        apply(broker, "one.toml", counter("totals") + access("ada"))
        second = broker.folder / "two.toml"
        second.write_text(counter("totals", "pay") + access("ada"))
        env = {"PASSWORD": "another-password"}
        shown = broker.run("plan", second, env=env).out
        check_contains(shown, *(f"overwrites the {kind} that {broker.folder}/one.toml" for kind in ("actor", "user")))
        check_contains(broker.refused("apply", second, env=env), "nothing was changed", "--yes")
        own = apply(broker, "one.toml", counter("totals", more="max_attempts = 5") + access("ada"))
        check_equal("overwrites" in own.out, False, "a warning for the file's own actor")


def group(name, configs):
    return f'[[group]]\nname = "{name}"\n{configs}\n'


@cases.case
def a_plan_names_the_file_whose_group_it_changes():
    with secured() as broker:
        first = counter("totals") + group("workers", "max_attempts = 10")
        apply(broker, "one.toml", first)
        second = broker.folder / "two.toml"
        for name in ("workers", "totals"):
            for configs in ("max_attempts = 2", "discard_failed = true"):
                second.write_text(group(name, configs))
                check_contains(broker.run("plan", second).out, f"overwrites the group that {broker.folder}/one.toml")
                check_contains(broker.refused("apply", second), "nothing was changed")
        own = apply(broker, "one.toml", first.replace("= 10", "= 9"))
        check_equal("overwrites" in own.out, False, "a warning for the file's own group")
        apply(broker, "one.toml", counter("totals"))
        second.write_text(group("workers", "max_attempts = 2"))
        check_contains(broker.run("apply", second).out, "9 -> 2")


@cases.case
def a_new_actor_takes_the_group_of_another_file_only_if_confirmed():
    with secured() as broker:
        apply(broker, "one.toml", group("totals", "max_attempts = 10"))
        second = broker.folder / "two.toml"
        second.write_text(counter("totals"))
        check_contains(broker.run("apply", second, code=1).out, f"overwrites the group that {broker.folder}/one.toml")


@cases.case
def a_file_overwrites_a_user_made_by_hand_only_if_confirmed():
    with secured() as broker:
        password, file = broker.folder / "password", broker.folder / "one.toml"
        password.write_text("the first password")
        broker.run("user", "create", "ada", "--password-file", password)
        file.write_text(access("ada"))
        refusal = broker.run("apply", file, env={"PASSWORD": "another-password"}, code=1).out
        check_contains(refusal, "overwrites a user that no file has declared")


@cases.case
def a_dead_letter_topic_stays_while_another_file_declares_its_group():
    with secured() as broker:
        apply(broker, "one.toml", topics("jobs", "unsent"))
        apply(broker, "two.toml", group("workers", 'dead_letter_topic = "unsent"'))
        apply(broker, "one.toml", topics("jobs"), "--prune")
        check_contains(broker.run("topic", "list").out, "unsent")
        apply(broker, "two.toml", topics("other"))
        check_contains(apply(broker, "one.toml", topics("jobs"), "--prune").out, "delete topic unsent")


@cases.case
def declaring_a_group_needs_no_permission_to_alter_the_cluster():
    with secured(super_users="User:nobody", allow_everyone_if_no_acl_found="true") as broker:
        broker.run("acl", "add", "--user", "ANONYMOUS", "--operation", "describe,describe-configs", "--cluster")
        applied = apply(broker, "one.toml", group("workers", "max_attempts = 10"))
        check_equal("cannot record" in applied.text, False, "a warning about the record")
        check_contains(apply(broker, "two.toml", group("workers", "max_attempts = 2")).out, "overwrites the group")


@cases.case
def a_new_actor_takes_over_the_state_of_a_deleted_one_only_if_confirmed():
    with secured(super_users="User:ANONYMOUS;User:native") as broker:
        apply(broker, "one.toml", counter("old"))
        broker.produce("orders", ["ada:1"], "-k", ":")
        broker.run("actor", "wait", "old")
        broker.run("actor", "delete", "old", "--yes")
        check_contains(broker.run("apply", broker.folder / "one.toml", code=1).text, "the state in old-changelog")


def write_checkout(broker, folder, origin, text):
    (broker.folder / folder / ".git").mkdir(parents=True)
    (broker.folder / folder / ".git/config").write_text(f'[remote "origin"]\n\turl = {origin}\n')
    (broker.folder / folder / "app.toml").write_text(text)
    return broker.folder / folder / "app.toml"


@cases.case
def only_a_checkout_of_the_same_repository_changes_and_prunes_unasked():
    with secured() as broker:
        first, changed = topics("pay") + counter("totals"), counter("totals", more="max_attempts = 5")
        broker.run("apply", write_checkout(broker, "laptop", "git@git.example:acme/shop.git", first))
        other = write_checkout(broker, "other", "git@git.example:acme/hr.git", changed)
        refusal = broker.run("apply", other, code=1).text
        check_contains(refusal, "overwrites the actor that git.example/acme/shop//app.toml declares", "--yes")
        job = write_checkout(broker, "job-7", "https://ci:sesame@git.example/acme/shop", changed)
        broker.run("apply", job)
        broker.run("apply", job, "--prune", "--yes")
        check_equal(topic_names(broker), ["orders"], "the topics")


@cases.case
def files_of_one_base_name_ask_before_each_change_of_what_both_declare():
    with secured() as broker:
        texts = {"a/app.toml": counter("totals"), "b/app.toml": counter("totals", more="max_attempts = 5")}
        for name, text in texts.items():
            apply(broker, name, text)
        check_contains(broker.run("apply", broker.folder / "a/app.toml", code=1).text, "overwrites the actor")
        (broker.folder / "b/app.toml").write_text(topics("orders") + "segment_ms = 3600000")
        check_contains(broker.run("apply", broker.folder / "b/app.toml", code=1).text, "overwrites the topic")
        broker.run("apply", broker.folder / "a/app.toml", "--renamed-from", broker.folder / "b/app.toml")


@cases.case
def no_grant_is_made_on_a_hidden_topic():
    with secured(super_users="User:root", allow_everyone_if_no_acl_found="true") as broker:
        for topic in ("totals-changelog", "copier-replay"):
            broker.produce(broker.create_topic(topic), ["mine"])
            broker.run("acl", "add", "--user", "neighbour", "--operation", "read", "--topic", topic)
        granted = counter("totals", more='principal = "User:app"\ngrant_acls = true')
        check_contains(apply(broker, "one.toml", granted, code=1).err, "cannot check whether topic 'totals-changelog'")
        check_equal(principals(broker), ["neighbour"], "the principals")
        visible = ["--topic", "orders", "--topic", "copies", "--topic", "dead", "--group", "copier"]
        broker.run("acl", "add", "--user", "ANONYMOUS", "--operation", "all", *visible)
        text = topics("orders", "copies", "dead") + copier(more='principal = "User:app"\ndead_letter_topic = "dead"')
        check_contains(apply(broker, "two.toml", text).err, "leaves out the topic 'copier-replay', because you may not")
        check_equal(len(broker.command("acl", "list", "--topic", "copier-replay")), 1, "the ACLs of that topic")


@cases.case
def a_former_name_can_be_used_again():
    with secured(super_users="User:ANONYMOUS;User:native") as broker:
        apply(broker, "one.toml", counter("old"))
        broker.produce("orders", ["ada:1"], "-k", ":")
        broker.run("actor", "wait", "old")
        renamed = counter("new", more='renamed_from = "old"')
        apply(broker, "one.toml", renamed)
        second = broker.folder / "two.toml"
        second.write_text(counter("old", "pay"))
        check_contains(broker.run("apply", second).text, "does not own the existing topic old-changelog")
        broker.produce("pay", ["ada:1"], "-k", ":")
        check_contains(broker.refused("actor", "wait", "old"), "does not belong to actor 'old'")
        broker.run("topic", "delete", "old-changelog", "old-repartition", "--yes")
        expect(lambda: broker.run("actor", "wait", "old", code=None).returncode, 0, "the exit code of the wait")
        check_equal(broker.run("actor", "get", "old", "ada").json["count"], 1, "the count of the new actor")
        check_contains(apply(broker, "one.toml", renamed, "--prune").text, "is ignored", "No changes")
        check_contains(apply(broker, "three.toml", counter("third", "manual", 'renamed_from = "old"')).err, "two.toml")
        check_equal(actor_names(broker), ["new", "old", "third"], "the actors")


@cases.case
def the_state_that_another_files_actor_has_left_is_not_pruned():
    with secured(super_users="User:ANONYMOUS;User:native") as broker:
        renamed = counter("new", more='renamed_from = "old"')
        apply(broker, "one.toml", counter("old") + counter("moved", "parcels"))
        broker.run("actor", "wait")
        apply(broker, "one.toml", renamed + counter("moved", "parcels"), "--prune")
        renamed += topics("parcels")
        apply(broker, "one.toml", renamed)
        apply(broker, "two.toml", counter("old", "pay") + counter("moved", "parcels"))
        broker.run("actor", "wait")
        apply(broker, "one.toml", renamed, "--prune")
        for actor in ("old", "moved"):
            broker.run("actor", "delete", actor, "--yes")
        check_contains(apply(broker, "one.toml", renamed, "--prune").text, "No changes")


@cases.case
def a_completed_rename_claims_no_later_topics_of_the_former_name():
    with secured(super_users="User:ANONYMOUS;User:native") as broker:
        renamed = counter("new", more='renamed_from = "old"')
        for file, text in ("one.toml", counter("old")), ("one.toml", renamed), ("two.toml", counter("old", "pay")):
            apply(broker, file, text, "--prune")
            broker.run("actor", "wait")
        broker.run("actor", "rename", "old", "other")
        check_contains(apply(broker, "one.toml", renamed, "--prune").text, "No changes")


@cases.case
def an_interrupted_rename_is_continued():
    with secured(super_users="User:ANONYMOUS;User:native") as broker:
        apply(broker, "one.toml", counter("old"))
        broker.produce("orders", ["ada:1"], "-k", ":")
        broker.run("actor", "wait", "old")
        broker.run("actor", "pause", "old")
        broker.run("actor", "rename", "old", "new")
        apply(broker, "one.toml", counter("old"))
        check_contains(broker.refused("actor", "rename", "old", "new"), "already exists")  # that rename has finished
        # This leaves what an interruption would: the old actor, and its paused copy.
        broker.run("actor", "delete", "new", "--yes")
        copy = {"type": "aggregate", "inputs": "orders", "paused": "true:rename::1"}
        with broker.connect() as connection:
            for name, configs in (("old", {"paused": "true:rename:new:1"}), ("new", copy)):
                check_equal(connection.set_configs(wire.ACTOR_RESOURCE, name, configs)[0], 0, name)
        check_contains(apply(broker, "one.toml", counter("new", more='renamed_from = "old"')).out, "renamed from old")
        check_equal(actor_names(broker), ["new"], "the actors")


if __name__ == "__main__":
    main(cases)
