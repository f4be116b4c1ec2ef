"""A node as a service: signals, the journal and temporary directories. `make systemd` has the real service manager."""

import os
import pathlib
import pty
import re
import signal

import cluster
import commands
import node
import process
import secure_cluster
from identity_provider import IdentityProvider
from report import Cases, Skip, check, check_contains, check_equal, main

cases = Cases("service")
SMALL = {"journal_file_bytes": "8MiB", "admin_listener": "off"}
RELOADED = "reloaded the certificates and secrets"
AS_SERVICE = "export INVOCATION_ID=1 SYSTEMD_EXEC_PID=$$"


class Wrapped(node.Node):
    """`launcher` starts a shell, which runs `setup` and then becomes the node."""

    def __init__(self, setup=":", launcher=(), **settings):
        super().__init__(process.workdir("service"), settings=SMALL | settings)
        self.setup, self.launcher = setup, launcher

    def argv(self):
        return [*self.launcher, "sh", "-ec", f'{self.setup}; exec "$@"', "sh", *super().argv()]


def await_log(broker, text):
    process.wait_until(lambda: text in broker.log_text(), 60, repr(text))


def with_private_tmp():
    """A service, and a directory that is mounted for it as PrivateTmp does."""
    launcher = ["unshare", "--map-root-user", "--mount"]
    if commands.run(*launcher, "true", code=None).returncode:
        raise Skip("no mount namespaces")
    folder = pathlib.Path(process.workdir("private"))
    source, target = folder / "systemd-private-0-a.service-0", folder / "tmp"
    source.mkdir()
    target.mkdir()
    return Wrapped(f"mount --bind {source} {target}; {AS_SERVICE}", launcher), target


def check_refused(broker, *words):
    check_contains(commands.run(*broker.argv(), code=2).err, *words)


@cases.case
def a_hangup_reloads_the_signing_keys():
    provider = IdentityProvider()
    with secure_cluster.login_node(provider, **SMALL) as broker:
        token = broker.folder / "token.properties"
        login = secure_cluster.login(broker, "SASL_SSL", "OAUTHBEARER", provider.token("alice"))
        token.write_text(login["properties"])
        provider.is_available = False
        broker.process.send_signal(signal.SIGHUP)
        await_log(broker, "cannot reload a certificate or secret: JWKS: HTTP status 503")
        commands.troupe("topic", "list", "--command-config", token)
        provider.is_available = True
        provider.rotate_key()
        broker.process.send_signal(signal.SIGHUP)
        await_log(broker, RELOADED)
        check_contains(commands.troupe("topic", "list", "--command-config", token, code=1).err, "uthentication")
        check_equal(broker.stop(), 0, "the exit code")


@cases.case
def a_closed_terminal_stops_the_node_except_under_nohup():
    for disposition in ("default", "ignore"):
        broker = Wrapped(launcher=["setsid", "--ctty", "env", f"--{disposition}-signal=HUP"])
        window, terminal = pty.openpty()
        broker.process = process.launch(broker.argv(), broker.log, stdin=terminal)
        await_log(broker, "node: ready")
        broker.process.send_signal(signal.SIGHUP)
        await_log(broker, RELOADED)
        broker.log.write_text("")
        os.close(window)
        await_log(broker, "node: stopped" if disposition == "default" else RELOADED)
        check_equal(broker.stop(), 0, "the exit code")


@cases.case
def only_the_journal_gets_priorities():
    own_stream = "$(stat -Lc %d:%i /proc/$$/fd/2)"
    for stream, log_format, info, warning in (
        (own_stream, "text", "<6>2", "<4>2"),
        (own_stream, "json", "<6>{", "<4>{"),
        ("1:1", "text", "2", "2"),
    ):
        with Wrapped(f'export JOURNAL_STREAM={stream}; set -- "$@" --no-actors', log_format=log_format) as broker:
            await_log(broker, "ready")
            for pattern in (f"^{info}.*ready", f"^{warning}.*--no-actors"):
                check(re.search(pattern, broker.log_text(), re.M), f"{pattern} in {broker.log_text()}")


@cases.case
def a_service_does_not_begin_to_store_in_a_temporary_directory():
    broker, temporary = with_private_tmp()
    (broker.folder / "link").symlink_to(temporary)
    for place in (temporary / "new", broker.folder / "link/new"):
        for setting in ({"object_store": f"file://{place}"}, {"extra_data_directories": place}):
            broker.settings = SMALL | setting
            check_refused(broker, str(place), "PrivateTmp")
    check(not broker.data.exists(), "a refused node has created its data directory")
    broker.settings, broker.data = SMALL, temporary
    check_refused(broker, f"the data directory {temporary}")
    other = Wrapped(AS_SERVICE)
    other.setup += f" RUNTIME_DIRECTORY=/run/a:{other.folder}"
    check_refused(other, "RuntimeDirectory")


@cases.case
def an_existing_setup_starts_with_a_warning():
    broker, temporary = with_private_tmp()
    broker.settings |= {
        "object_store": f"file://{temporary}/store",
        "extra_data_directories": temporary / "extra",
        "admin_listener": f"127.0.0.1:{process.free_port()}",
    }
    service, broker.setup = broker.setup, ":"
    with broker:
        broker.stop()
    broker.setup = service  # its mount hides what the node has stored
    with broker:
        await_log(broker, "PrivateTmp")
        status = broker.run("status", "--admin", broker.admin, code=None).text
        check_contains(status, f"{temporary}/store is deleted", f"{temporary}/extra is deleted")


@cases.case
def other_directories_and_the_children_of_other_services_are_left_alone():
    for name, pid in (("tmp-not", "$$"), ("tmp", "1")):
        broker, temporary = with_private_tmp()
        broker.data, broker.setup = temporary.with_name(name), broker.setup.replace("$$", pid)
        with broker:
            check_equal(broker.stop(), 0, "the exit code")


@cases.case
def only_an_unplanned_stop_is_a_warning():
    with cluster.Cluster(process.workdir("stops"), settings={"journal_file_bytes": '"8MiB"'}) as nodes:
        nodes.create_topic("orders", 3)
        for one in nodes.members:
            others = [other for other in nodes.members if other is not one]
            for other in others:
                other.log.write_text("")
            one.stop()
            for other in others:
                await_log(other, f"node {one.node_id} has disconnected for a shutdown")
            one.start()
            nodes.await_settled()
            for other in others:
                check_equal(re.findall(r"warning .*peer_gate: connection.*", other.log_text()), [], "warnings")
        nodes.members[2].kill()
        await_log(nodes.members[0], "warning  n1  peer_gate: connection with node 3")


if __name__ == "__main__":
    main(cases)
