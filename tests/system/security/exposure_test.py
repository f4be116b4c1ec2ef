"""With default settings nothing is exposed: a broker without authorizer_enable, and the directories of a node."""

import os
import pathlib
import signal

import cluster
import console_api
import node
import process
from report import Cases, check, check_contains, check_equal, expect, main

cases = Cases("exposure")
ENFORCING = ["authorizer_enable = true", "allow_everyone_if_no_acl_found = true"]
DENIED = 29  # TOPIC_AUTHORIZATION_FAILED


def error_of(broker, topic):
    with broker.connect() as connection:
        return connection.metadata([topic])[1][topic][0]


def status(broker):
    return broker.run("status", "--admin", broker.admin, code=None).text


def restart(nodes, member, lines):
    member.stop()
    member.lines = [line for line in member.lines if line.startswith("roles")] + lines
    nodes.write()
    member.start()


@cases.case
def a_broker_without_the_option_follows_the_others():
    nodes = cluster.Cluster(process.workdir("following"), 2, controllers=1, admin=True)
    first, second = nodes.members
    first.lines += ENFORCING
    nodes.write()
    with nodes:
        for topic in ("salaries", "menu"):
            nodes.create_topic(topic, replicas=2)
        first.run("acl", "add", "--user=payroll", "--operation=read", "--topic=salaries")
        expect(lambda: error_of(second, "salaries"), DENIED, "a topic with an ACL")
        check_equal(error_of(second, "menu"), 0, "a topic that the first broker's rules leave open")
        restart(nodes, second, ["authorizer_enable = false"])
        check_equal(error_of(second, "salaries"), 0, "with an explicit false")
        expect(lambda: "authorizer_enable = false and permits everything" in status(first), True, "the warning")
        unaided = first.run("status", code=1)  # without an admin listener's warnings
        check_contains(unaided.text, "permits everything, while node", "set authorizer_enable = true")
        restart(nodes, first, [])
        check_equal(error_of(first, "salaries"), DENIED, "after its file has lost the option")
        restart(nodes, first, ["authorizer_enable = false"])
        expect(lambda: "permits everything" in status(first), False, "the warning when no broker enforces")
        restart(nodes, first, [])
        check_equal(error_of(first, "salaries"), 0, "stored ACLs that no broker enforces")


@cases.case
def a_node_closes_what_it_creates_and_names_what_is_open():
    os.umask(0o022)
    folder = pathlib.Path(process.workdir("directories"))
    folder.chmod(0o755)
    places = [folder / name for name in ("data", "journal", "store")]
    settings = {"journal_directory": places[1], "object_store": f"file://{places[2]}"}
    settings["admin_listener"] = f"127.0.0.1:{process.free_port()}"
    with node.Node(folder, settings=console_api.SMALL_INTERNAL_TOPICS | settings) as broker:
        broker.run("user", "create", "ada", "--generate")
        broker.create_topic("salaries")
        broker.produce("salaries", ["90000"])
        expect(places[2].exists, True, "the store")
        created = [path for place in places for path in [place, *place.rglob("*")] if not path.is_socket()]
        check_equal([path for path in created if path.stat().st_mode & 0o007], [], "open to others")
        check("every account" not in status(broker), "a warning of closed directories")
        if not all(parent.stat().st_mode & 0o001 for parent in folder.parents):
            return "the temporary folder is closed, so nothing in it can be exposed"
        for path in [broker.data, *(one for one in broker.data.iterdir() if one.is_dir())]:
            path.chmod(0o755)
        broker.process.send_signal(signal.SIGHUP)
        expect(lambda: "every account" in status(broker), True, "the warning")
        check_contains(status(broker), f"chmod o= {broker.data}")
        broker.data.chmod(0o750)
        broker.process.send_signal(signal.SIGHUP)
        expect(lambda: "every account" in status(broker), False, "the warning after chmod")
    return None


@cases.case
def an_entity_waits_for_the_acl_of_its_repartition_topic():
    settings = {"authorizer_enable": "true", "super_users": "User:ANONYMOUS", "allow_scripts": "true"}
    settings["admin_listener"] = f"127.0.0.1:{process.free_port()}"
    with node.Node(process.workdir("entity"), settings=console_api.SMALL_INTERNAL_TOPICS | settings) as broker:
        allow = ("acl", "add", "--user=bank", "--operation=all")
        broker.run(*allow, "--topic=deposits", "--topic=bank-changelog", "--group=bank", "--transactional-id=*")
        (broker.folder / "bank.toml").write_text(
            'topic = [{name = "deposits", partitions = 2}]\n[[actor]]\nname = "bank"\ntype = "lua"\n'
            'inputs = ["deposits"]\nprincipal = "User:bank"\n'
            'options.script = "function handle(_, state) state.count = (state.count or 0) + 1 end"\n'
        )
        broker.run("apply", broker.folder / "bank.toml")
        expect(lambda: "'bank-repartition'" in status(broker), True, "the problem")
        check("running" not in broker.run("actor", "list", code=None).out, "it runs without the topic")
        broker.run(*allow, "--topic=bank-repartition")
        for partition in (0, 1):
            broker.produce("deposits", ["ada:1"], "-k", ":", "-p", partition)
        expect(lambda: broker.run("actor", "get", "bank", "ada", code=None).out.strip(), '{"count":2}', "the state")


if __name__ == "__main__":
    main(cases)
