"""A cluster from `troupe init --secure`: users, ACLs and quotas by command and by topology, and the principals of
actors."""

import cluster
import node
import process
import report
import wire
from commands import troupe
from report import check, check_equal
from secure_cluster import SecureCluster

cases = report.Cases("secure cluster")

RESOURCES = """
[[topic]]
name = "app.in"
partitions = 3
[[topic]]
name = "app.out"
partitions = 3
[[user]]
name = "app"
password_env = "APP_PASSWORD"
[[acl]]
principal = "app"
topic = "app."
prefixed = true
operations = ["read", "write"]
[[quota]]
user = "app"
producer_byte_rate = "1MiB"
"""


@cases.case
def init_keeps_secrets_private_and_overwrites_nothing(made):
    for name in ("admin.password", "client.properties", "kcat.conf", "certs/ca.key", "certs/node-3.key"):
        check_equal((made.folder / name).stat().st_mode & 0o777, 0o600, name)
    check("already exists" in troupe("init", "--secure", made.folder, code=1).text, "a second init")
    check("admin" in troupe("user", "list", "--command-config", made.folder / "kcat.conf").out, "librdkafka's format")
    made.admin("cluster", "status")
    said = troupe("config", "check", made.folder / "cluster.toml").text
    check("has no effect" not in said, said)
    other = made.folder.with_name("remote")
    troupe("init", "--secure", other, "--hosts", "a.invalid,b.invalid,192.0.2.1")
    check(
        b"DNS:b.invalid" in process.run(["openssl", "x509", "-text", "-in", other / "certs/node-2.pem"]).stdout,
        "the host's name",
    )


@cases.case
def a_user_may_do_what_its_acls_allow(made):
    password = made.admin("user", "create", "bob", "--generate", "--json").rows[0]["password"]
    bob = ("--command-config", made.properties_of("bob", password))
    check("already exists" in made.admin("user", "create", "bob", "--generate", code=1).text, "a second creation")
    made.admin("topic", "create", "orders")
    check_equal(troupe("topic", "list", "--json", *bob).rows, [], "topics without ACLs")
    check(
        "CLUSTER_AUTHORIZATION_FAILED"
        in troupe("acl", "add", "--user=bob", "--cluster", "--operation=all", *bob, code=1).text,
        "self-service",
    )
    made.admin("acl", "add", "--user=bob", "--producer", "--consumer", "--topic=orders", "--group=billing")
    check_equal(len(made.admin("acl", "list", "--topic=orders", "--json").rows), 4, "ACLs of the topic")
    troupe("produce", "orders", *bob, input=b"one\n")
    check_equal(
        troupe("consume", "orders", "--group=billing", "--from=beginning", "--count=1", *bob).out, "one\n", "records"
    )
    check(
        "authoriz" in troupe("consume", "orders", "--group=other", "--count=1", *bob, code=1).text.lower(),
        "another group",
    )
    check_equal(
        made.admin("acl", "remove", "--user=bob", "--topic=orders", "--operation=Write").out,
        "removed: allow User:bob write on topic orders\n",
        "output",
    )
    error = troupe("produce", "orders", *bob, input=b"two\n", code=1).text
    check("cannot get a producer id: permission denied" in error, error)
    made.admin("acl", "remove", "--user=bob", "--all")
    made.admin("user", "alter", "bob", "--password-file=-", input=b"\xef\xbb\xbfnew password\r\n")
    check("uthentication failed" in troupe("topic", "list", *bob, code=1).text, "the old password")
    troupe("topic", "list", "--command-config", made.properties_of("bob", "new password"))
    made.admin("user", "delete", "bob")
    made.admin("topic", "delete", "orders")
    check("does not exist" in made.admin("user", "delete", "bob", code=1).text, "a second deletion")


@cases.case
def quotas_are_set_listed_and_deleted(made):
    entity = ("--user=<default>", "--client-id=batch")
    made.admin("quota", "set", *entity, "consumer_byte_rate=2MiB", "request_percentage=12.5")
    check_equal(
        made.admin("quota", "list", "--client-id=batch", "--json").rows[0],
        {"entity": {"user": None, "client-id": "batch"}, "quota": "consumer_byte_rate", "value": 2 << 20},
        "the first quota",
    )
    for bad in ("producer_byte_rate", "producer_byte_rate=-1", "speed=1", "connection_creation_rate=1"):
        check(bad.split("=")[0] in made.admin("quota", "set", *entity, bad, code=2).text, bad)
    made.admin("quota", "delete", *entity)
    check_equal(made.admin("quota", "list").out, "no quotas\n", "after the deletion")


@cases.case
def a_write_to_a_mistyped_topic_fails(made):
    made.admin("produce", "odrers", "--delivery-timeout", "3s", input=b"one\n", code=1)
    check("odrers" not in made.admin("topic", "list").out, "the topic was created")


@cases.case
def a_topology_is_applied_once_and_shows_no_secret(made):
    file = made.folder / "app.toml"
    file.write_text(RESOURCES)
    check("APP_PASSWORD" in made.admin("apply", file, code=1).text, "an unset variable")
    for password, expected in (
        ("hunter2", "allow User:app read on topic prefix app."),
        ("hunter3", "password changes"),
    ):
        env = {"APP_PASSWORD": password}
        shown = made.admin("plan", "--check", file, env=env, code=1).text + made.admin("apply", file, env=env).out
        check(expected in shown and password not in shown, shown)
        made.admin("plan", "--check", file, env=env)
        app = ("--command-config", made.properties_of("app", password))
        troupe("produce", "app.in", *app, input=b"x\n")
    check("AUTHORIZATION_FAILED" in troupe("apply", file, *app, env=env, code=1).text, "apply without permission")
    made.admin("user", "create", "stale", "--generate")
    file.write_text(made.file.read_text() + RESOURCES.replace(', "write"', ""))
    troupe("apply", file, env=env)
    check("write" in made.admin("acl", "list").out, "removed without --prune")
    troupe("apply", file, "--prune", "--yes", env=env)
    check_equal([row["user"] for row in made.admin("user", "list", "--json").rows], ["admin", "app", "stale"], "users")
    check_equal([row["operation"] for row in made.admin("acl", "list", "--json").rows], ["read"], "ACLs")
    check(not any(b"hunter" in path.read_bytes() for path in made.folder.rglob("*.log")), "a password is in a log")


@cases.case
def errors_in_entries_name_the_line(made):
    file = made.folder / "bad.toml"
    for old, new, words in (
        ('password_env = "APP_PASSWORD"', 'password = "hunter2"', "password_file"),
        ('"write"', '"fly"', "'fly' is not an operation"),
        ('topic = "app."', 'topic = "app.*"', "matches no topic"),
        ("prefixed = true", 'deny = "yes"', "true or false"),
        ('"1MiB"', '"fast"', "expected a number"),
        ('user = "app"', 'ip = "app"', "not an IP address"),
    ):
        file.write_text(RESOURCES.replace(old, new))
        error = made.admin("plan", file, code=2).text
        check(words in error and "at line" in error and "hunter2" not in error, error)


@cases.case
def an_actor_gets_one_verdict_wherever_the_leader_is(made):
    """A singleton runs on one node; each node leads one partition of its topics."""
    file = made.folder / "actor.toml"
    file.write_text(
        '[[topic]]\nname = "in"\npartitions = 3\n[[topic]]\nname = "out"\npartitions = 3\n'
        '[[acl]]\nprincipal = "copier"\ntopic = "in"\ngroup = "*"\nconsumer = true\n'
        '[[acl]]\nprincipal = "copier"\ntopic = "out"\noperations = "describe"\n'
        '[[acl]]\nprincipal = "copier"\ncluster = true\noperations = "idempotent-write"\n'
        '[[acl]]\nprincipal = "copier"\ntransactional_id = "copier-0"\noperations = "write"\n'
        '[[actor]]\nname = "copier"\ntype = "copy"\ninputs = ["in"]\noutputs = ["out"]\nplacement = "singleton"\n'
        'principal = "User:copier"\nrestart_backoff_max_ms = 500\n'
    )
    made.admin("apply", file)
    made.admin("produce", "in", "--key-separator=:", input="".join(f"{i}:{i}\n" for i in range(30)).encode())

    def copied():
        return {
            int(line)
            for line in process.run(
                ["kcat", "-F", made.folder / "kcat.conf", "-Ceq", "-Xfetch.wait.max.ms=20", "-t", "out"]
            ).stdout.split()
        }

    process.wait_until(
        lambda: "authoriz" in made.admin("actor", "describe", "copier").out.lower(), 30, "the actor's error", step_s=0.5
    )
    check_equal(copied(), set(), "records without Write")
    made.admin("acl", "add", "--user=copier", "--topic=out", "--operation=write")
    process.wait_until(lambda: copied() == set(range(30)), 30, "the copied records", step_s=0.5)


@cases.case
def a_restarted_node_first_loads_the_acls_that_it_missed(_):
    with cluster.Cluster(
        process.workdir("restart"), settings={"authorizer_enable": "true", "allow_everyone_if_no_acl_found": "true"}
    ) as nodes:
        nodes.create_topic("orders")
        late = nodes.members[2]
        late.kill()
        nodes.members[0].command("acl", "add", "--user=*", "--deny", "--operation=all", "--topic=orders")
        late.launch()

        def first_response():
            try:
                with wire.Connection(late.port) as connection:
                    return connection.metadata(["orders"])
            except OSError:
                return None

        check_equal(
            process.wait_until(first_response, 30, "a response", step_s=0.001)[1]["orders"][0], 29, "error code"
        )


@cases.case
def transactions_are_authorized_by_their_id(_):
    with (
        node.Node(process.workdir("transactions"), settings=node.Node.open_authorizer) as broker,
        broker.connect() as connection,
    ):
        broker.create_topic("orders")
        check_equal(
            connection.produce("orders", 0, wire.batch([b"x"], attributes=0x10, producer=(1, 0, 0)))[0],
            53,
            "a transactional batch without an id",
        )

        def commit(name):
            return (
                broker.kcat(
                    "-P", "-t", "orders", "-m", 20, f"-Xtransactional.id={name}", input=b"x", code=None
                ).returncode
                == 0
            )

        check(commit("open") and commit("private"), "commits without ACLs")
        broker.command("acl", "add", "--user=bob", "--producer", "--transactional-id=private")
        check(not commit("private"), "a commit with the id of another user")
        check_equal(
            [row["transactional_id"] for row in broker.command("transaction", "list")], ["open"], "listed transactions"
        )


@cases.case
def acls_need_an_authorizer(_):
    with node.Node(process.workdir("open")) as broker:
        error = broker.run("acl", "list", code=1).text
        check("SECURITY_DISABLED" in error and "authorizer_enable" in error, error)


if __name__ == "__main__":
    with SecureCluster() as shared:
        report.main(cases, shared)
