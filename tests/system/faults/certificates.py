"""By what nodes know each other, as it goes wrong: certificates of others, none, or no longer good. See run.sh."""
import pathlib
import socket
import ssl
import time

import cluster
import process
import sandbox
from commands import run, troupe
from failover import whole
from report import Cases, check

cases = Cases("cluster")
VICTIM = 3


def made(where):
    """An authority, and a certificate for each of three nodes."""
    troupe("cert", "authority", where)
    for number in (1, 2, VICTIM):
        troupe("cert", "node", where, "--node", number)
    return where


def expired(authority, folder):
    """What was good for the node until yesterday."""
    folder.mkdir()
    key, request, certificate = authority / f"node-{VICTIM}.key", folder / "request.csr", folder / f"node-{VICTIM}.pem"
    run("openssl", "req", "-new", "-key", key, "-subj", "/CN=expired", "-addext", f"subjectAltName=URI:urn:troupe:node:{VICTIM}", "-out", request)
    run("openssl", "x509", "-req", "-in", request, "-CA", authority / "ca.pem", "-CAkey", authority / "ca.key", "-days", -1,
        "-copy_extensions", "copyall", "-out", certificate)
    return certificate


def shown_in_the_file(authority, certificate, key):
    return [f'tls_ca_file = "{authority}/ca.pem"', f'tls_certificate_file = "{certificate}"', f'tls_key_file = "{key}"']


def go_on_without(cluster_of_three, what):
    others = cluster_of_three.members[:2]
    process.wait_until(lambda: all(len(isr) == 2 and leader in (1, 2) for leader, isr in
                                   cluster_of_three.ask(lambda c: c.in_sync("t"), of=others).values()), 20, f"two to go on without {what}")


@cases.case
def certificates(_):
    """Mutual TLS: with another authority's certificate, or that of another node, nobody comes in."""
    folder = pathlib.Path(process.workdir("certificates"))
    right, wrong = made(folder / "right"), made(folder / "wrong")
    with cluster.Cluster(folder / "cluster", settings={"tls_directory": f'"{right}"'}) as three:
        three.create_topic("t", 3)
        whole(three, ("t",))
        victim, said = three.members[2], {}
        for what, (where, number) in {"another authority's": (wrong, VICTIM), "another node's": (right, 2)}.items():
            victim.stop()
            victim.lines = shown_in_the_file(where, where / f"node-{number}.pem", where / f"node-{number}.key")
            three.write()
            victim.launch()
            time.sleep(4)
            go_on_without(three, what)
            said[what] = [line for m in three.members[:2] for line in m.log_text().splitlines() if "refused" in line or "certificate" in line]
            check(said[what], f"nobody is told of {what} certificate")
            victim.kill()
        victim.lines = []
        three.write()
        victim.launch()
        whole(three, ("t",))
    return f"refused, and back with the right one: {said['another authority' + chr(39) + 's'][-1][-160:]}"


def refused_to_start(victim, *words):
    """A node that its file asks for what cannot be: it ends, with the reason and a way out on its last line."""
    victim.log.unlink()
    victim.launch()
    code = victim.process.wait(20)
    last = victim.log_text().strip().splitlines()[-1]
    check(code in (1, 2) and all(word in last for word in words), f"exit {code}, lacks one of {words}: {last}")
    return last


def told_by(member, greet, words):
    """What a node's log says of somebody who came to its port for nodes."""
    before = len(member.log_text())
    with socket.create_connection(("127.0.0.1", member.peer_port), timeout=10) as stranger:
        try:
            greet(stranger)
        except OSError:
            pass  # it was cut off
    process.wait_until(lambda: words in member.log_text()[before:], 20, f"'{words}' in the log: {member.log_text()[before:]}")


def tls_greeting(authority, shown):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.load_verify_locations(authority / "ca.pem")
    if shown:
        context.load_cert_chain(shown, authority / f"node-{VICTIM}.key")

    def greet(stranger):
        with context.wrap_socket(stranger) as secured:
            secured.recv(1)
    return greet


@cases.case
def certificates_expired_or_absent(_):
    """A node whose certificate has expired, is absent, or was never asked for does not start, and says what to do; whoever
    shows such a one, or none, is refused. The others go on, and the node is back with a good one."""
    folder = pathlib.Path(process.workdir("expired"))
    right = made(folder / "right")
    late, key = expired(right, folder / "late"), right / f"node-{VICTIM}.key"
    with cluster.Cluster(folder / "cluster", settings={"tls_directory": f'"{right}"'}) as three:
        three.create_topic("t", 3)
        whole(three, ("t",))
        victim, other = three.members[2], three.members[0]
        victim.stop()

        def give(*lines):
            victim.lines = lines
            three.write()
        give(*shown_in_the_file(right, late, key))
        said = refused_to_start(victim, str(late), "certificate has expired", "`troupe cert node")
        absent = folder / "nowhere.pem"
        give(*shown_in_the_file(right, absent, key))
        refused_to_start(victim, str(absent), "No such file", "`troupe cert`")
        give(*shown_in_the_file(right, late, key)[:2])
        refused_to_start(victim, "'tls_key_file' is missing", "line")
        told_by(other, tls_greeting(right, late), "certificate has expired")
        told_by(other, tls_greeting(right, None), "it shows no certificate")
        told_by(other, lambda stranger: (stranger.sendall(b"\0" * 64), stranger.recv(1)), "it does not speak TLS")
        go_on_without(three, "it")
        directory = three.settings.pop("tls_directory")
        give()
        here = f'peer_listener = "127.0.0.1:{victim.peer_port}'
        if sandbox.has_own_network():
            three.file.write_text(three.file.read_text().replace(here, here.replace("127.0.0.1", "10.1.2.3")))
            refused_to_start(victim, "10.1.2.3", "without TLS", "`troupe cert`")
        three.settings["tls_directory"] = directory
        give()
        victim.launch()
        whole(three, ("t",))
    return f"refused, and back with a good one: {said[-220:]}"
