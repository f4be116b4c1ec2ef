"""No single command locks the operator out, and a missing response is not taken for a fact."""

import contextlib
import pathlib

import cluster
import node
import process
import tls_files
from commands import Listener, troupe
from report import Cases, check, check_contains, check_equal, expect, main
from secure_node import PASSWORD, USER, SecureNode

cases = Cases("guards")
SMALL = {"journal_file_bytes": '"8MiB"', "offsets_topic_num_partitions": 1}


def login(path, user=USER, password=PASSWORD, mechanism="SCRAM-SHA-256"):
    path.write_text(
        f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\nsasl.username={user}\nsasl.password={password}\n"
    )
    return "--command-config", path


@cases.case
def one_of_three_nodes_is_down(folder):
    with cluster.Cluster(folder / "down", settings=SMALL) as made:
        made.create_topic("logs", partitions=3, replicas=1)
        for partition in range(3):
            made.produce("logs", "abc", "-p", partition)
        made.run("group", "reset-offsets", "billing", "-t", "logs", "--to", 1)
        made.await_settled()
        check_equal(made.command("group", "list", "-l")[0]["lag"], 6, "the lag")
        leaders = made.leaders("logs")
        healthy, _, lost = sorted(leaders, key=leaders.get)
        made.member(3).kill()
        made.await_membership()

        check_equal(made.command("group", "list", "-l")[0]["lag"], None, "the lag in an outage")
        check_equal(made.run("group", "describe", "billing").out.count("unknown"), 1, "partitions without a lag")
        made.produce("logs", "d", "-p", healthy)
        check_contains(made.produce("logs", "d").err, "the records go to the others")
        check_contains(made.produce("logs", "d", "-p", lost, "--timeout", "1s", code=1).err, "has no leader")
        for flags in (["--dry-run"], []):
            made.run("group", "reset-offsets", "billing", "-t", "logs", "-p", healthy, "--to", 0, *flags)
            check_contains(made.refused("cluster", "remove-controller", 2, *flags), "live majority", "node 3 is")
            made.run("cluster", "remove-controller", 3, *flags)


@cases.background
def an_administrator_keeps_its_own_login(folder):
    with SecureNode(authorizer_enable="true", super_users=f"User:{USER};User:second") as one:
        server = Listener(f"127.0.0.1:{one.ports['SASL_PLAINTEXT']}")
        password = ("--password-file", one.folder / "password")
        for mechanism in ("PLAIN", "SCRAM-SHA-512", "SCRAM-SHA-256"):
            own = login(folder / "own.properties", mechanism=mechanism)
            for flags in (["--dry-run"], []):
                check_contains(server.refused("user", "delete", USER, *own, *flags), "another administrator")
        alter = ("user", "alter", USER, *password, *own, "--mechanism")
        check_contains(server.refused(*alter, "SCRAM-SHA-512"), "logged in with")
        file = folder / "user.toml"
        file.write_text(f'[[user]]\nname = "{USER}"\npassword_file = "{password[1]}"\nmechanisms = ["SCRAM-SHA-512"]\n')
        for flags in (["--dry-run"], []):
            check_contains(server.refused("apply", file, "--yes", *own, *flags), "logged in with")
        check_contains(server.run(*alter, "SCRAM-SHA-256").err, "deletes the user's SCRAM-SHA-512 credential")
        one.delete_user(as_itself=True)  # as Kafka's tools would ask
        server.run("user", "create", "second", *password, *own)
        second = login(folder / "second.properties", "second")
        with contextlib.suppress(OSError, ValueError):  # the deletion closes the connection
            one.delete_user(as_itself=True)
        expect(lambda: [row["user"] for row in server.command("user", "list", *second)], ["second"], "users")


@cases.background
def acls_leave_an_administrator(folder):
    with node.Node(folder / "acls", settings=node.Node.open_authorizer) as one:
        viewer = ("--user=viewer", "--cluster", "--operation=describe")
        admin = ("--user=ANONYMOUS", "--cluster", "--operation=alter")

        def check_refused(*words):
            for flags in (["--dry-run"], []):
                check_contains(one.refused(*words, *flags), "no user could change ACLs")

        check_refused("acl", "add", *viewer)
        file = folder / "acls.toml"
        entry = '[[acl]]\nprincipal = "{}"\ncluster = true\noperations = ["{}"]\n'
        file.write_text(entry.format("ANONYMOUS", "alter") + entry.format("viewer", "describe"))
        one.run("apply", file, "--dry-run")
        file.write_text(entry.format("viewer", "describe"))
        check_refused("apply", file)
        one.run("acl", "add", *admin)
        one.run("acl", "add", *viewer)
        check_refused("acl", "add", *admin, "--deny")
        check_refused("acl", "remove", *admin)
        one.run("acl", "remove", *viewer, "--dry-run")
        one.run("acl", "remove", *viewer)
        one.run("acl", "remove", *admin)


@cases.background
def a_dry_run_of_apply_reports_what_the_controller_refuses(folder):
    with node.Node(folder / "dry-run") as one:
        one.run("topic", "create", "old")
        file = folder / "tiered.toml"
        for name in ("new", "old"):
            file.write_text(f'[[topic]]\nname = "{name}"\nremote.storage.enable = true\n')
            check_contains(one.refused("apply", file, "--dry-run"), f"topic {name}", "object_store")
        file.write_text('[[topic]]\nname = "new"\n[[topic]]\nname = "old"\npartitions = 9\nretention.ms = -1\n')
        before = one.run("plan", file).out
        one.run("apply", file, "--dry-run")
        check_contains(one.run("plan", file).out, before, "create topic new", "update topic old")


@cases.background
def a_certificate_for_another_host_is_not_loaded(folder):
    authority = tls_files.Authority()
    with SecureNode(ssl_certificate_file=authority.issue("own")) as one:
        file = folder / "tls.toml"
        file.write_text(f'security_protocol = "SSL"\nssl_certificate_file = "{authority.folder}/own.pem"\n')
        troupe("config", "check", file, "--strict")
        authority.issue("own", alternative_names="DNS:other.invalid")
        check_contains(troupe("config", "check", file, "--strict", code=1).err, "does not name 127.0.0.1")
        expect(lambda: one.log_text().count("keeping the previous TLS"), 3, "refusals")
        one.connect_to("SSL", authority.context()).socket.close()
        authority.issue("own")
        expect(lambda: one.log_text().count("reloaded the TLS"), 3, "reloads")


@cases.background
def a_missing_listener_is_named(folder):
    def warnings(*protocols):
        text = ""
        for number, own in enumerate(protocols):
            entries = (f'{{protocol = "{name}", port = {9000 + 10 * number + i}}}' for i, name in enumerate(own))
            text += f"[[node]]\nlisteners = [{', '.join(entries)}]\n"
        (folder / "listeners.toml").write_text(text)
        return troupe("config", "check", folder / "listeners.toml", "--json").json.get("warnings", [])

    usual = ["SASL_PLAINTEXT"]
    check_equal(warnings([*usual, "PLAINTEXT"], usual, usual), [], "with a local listener on one node")
    (warning,) = warnings(["PLAINTEXT"], usual, usual)
    check_contains(warning, "node n1", "SASL_PLAINTEXT")


@cases.case
def recover_stops_at_a_quorum_that_it_cannot_see(folder):
    with cluster.Cluster(folder / "unseen", nodes=2, controllers=1, settings=SMALL) as made:
        recover = ("recover", made.file, "--name", "n1", "--yes")
        made.member(1).kill()
        made.settings["client_properties_file"] = f'"{login(folder / "refused.properties")[1]}"'
        made.write()
        check_contains(troupe(*recover, code=1).err, "is running, but cannot be asked", "may still have a quorum")
        made.member(2).kill()
        check_contains(troupe(*recover, code=1).err, "a majority of the controllers is running")
        troupe(*recover, "--assume-no-quorum", "--dry-run")
        made.member(101).kill()
        check(made.member(2).address in troupe(*recover).out, "the unreachable broker is not named")


if __name__ == "__main__":
    main(cases, pathlib.Path(process.workdir("guards")))
