"""`troupe user reset-password`, and the warning about an anonymous super user."""

import os

import cluster
import process
from commands import BINARY, troupe
from report import Cases, check, check_contains, check_equal, main
from secure_cluster import SecureCluster, audit_events
from secure_node import PASSWORD, USER, SecureNode, log_in

cases = Cases("password reset")
RESET = ["user", "reset-password"]
WARNING = "User:ANONYMOUS is a super user"


def accepts(broker, password):
    with broker.connect_to("SASL_PLAINTEXT") as connection:
        return log_in(connection, password) == 0


@cases.background
def a_reset_needs_no_login_and_is_audited():
    with SecureCluster() as site:
        password = troupe(*RESET, "admin", site.file, "--name", "n2", "--generate", "--json").json["password"]
        process.wait_until(lambda: site.admin("user", "list", code=None).returncode, 60, "the old password to fail")
        troupe("user", "list", "--command-config", site.properties_of("admin", password))
        [event] = [one for one in audit_events(site.folder / "audit/n2.log") if one["event"] == "password_reset"]
        caller = f"Local:uid={os.geteuid()}"
        check_equal([event[key] for key in ("principal", "user", "error")], [caller, "admin", ""], "the event")
        logs = "".join(path.read_text() for path in (site.folder / "up.log", *site.folder.glob("audit/*")))
        check(password not in logs and WARNING not in logs, logs)


@cases.background
def only_the_password_changes():
    broker = SecureNode()
    broker.data /= "longer than a socket address " * 5 + "allows"
    with broker:
        local = ["--data", broker.data, "--password-file", "-"]
        broker.run("user", "alter", USER, "--mechanism=SCRAM-SHA-512", "--iterations=5000", *local[2:], input=PASSWORD)
        users = broker.command("user", "list")
        check(troupe(*RESET, USER, *local, "--dry-run", "--json", input="new").json["dry_run"], "a dry run")
        check_contains(troupe(*RESET, "alicia", *local, input="new", code=1).err, "'alicia' does not exist")
        check_contains(troupe(*RESET, USER, *local, input="", code=2).err, "is empty")
        check_contains(troupe(*RESET, USER, *local, input="x" * 9000, code=1).err, "8 KiB")
        check(accepts(broker, PASSWORD), "the password has changed")
        troupe(*RESET, USER, *local, input='n\u00e9w "one"\r\n')
        check(accepts(broker, 'n\u00e9w "one"') and not accepts(broker, PASSWORD), "the password has not changed")
        check_equal(broker.command("user", "list"), users, "mechanisms and iterations")
        check_contains(broker.log_text(), f"password reset of user '{USER}'")
        check_equal(list(broker.data.glob("*.sock")), [], "sockets")


@cases.background
def a_request_ends_with_its_command():
    broker = SecureNode()
    reset = [*RESET, USER, "--data", broker.data, "--generate"]
    check_contains(troupe(*reset, code=1).err, "holds no node's data")
    broker.start().stop()
    check_contains(troupe(*reset, code=1).err, "start it first")
    waiting = process.launch([BINARY, *reset], broker.folder / "reset.log")
    process.wait_until(lambda: list(broker.data.glob("*.sock")), 30, "the socket")
    process.pause(waiting.pid)
    check_contains(troupe(*reset, code=1).err, "another password reset")
    waiting.kill()
    waiting.wait()
    broker.log.write_text("")
    with broker:
        troupe(*reset, "--dry-run")
        check(accepts(broker, PASSWORD), "the password has changed")


@cases.case
def a_node_with_logins_warns_of_an_anonymous_super_user_before_it_is_ready():
    with SecureNode(authorizer_enable="true", super_users="User:ANONYMOUS") as broker:
        check_contains(broker.log_text().split("node: ready")[0], WARNING)


@cases.case
def a_controller_resets_too_and_status_warns_once_there_are_logins():
    settings = {"authorizer_enable": "true", "super_users": '"User:ANONYMOUS"', "journal_file_bytes": '"8MiB"'}
    with cluster.Cluster(process.workdir("open"), 1, settings, controllers=1, admin=True) as nodes:

        def warns():
            return WARNING in nodes.run("status", "--admin", nodes.members[0].admin, code=None).out

        check(not warns(), "a warning in a cluster without logins")
        nodes.run("user", "create", USER, "--generate")
        process.wait_until(warns, 60, "the warning", 0.2)
        check_contains(troupe(*RESET, USER, nodes.file, "--name", "c1", "--generate").out, "changed the password")


if __name__ == "__main__":
    main(cases)
