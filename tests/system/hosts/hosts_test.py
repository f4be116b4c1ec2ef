"""`make hosts`: the manual's cluster on three hosts, with names, TLS and logins, on a bad network."""

import re

import machines
import process
from machines import Network
from report import Cases, check, check_contains, check_equal, main

cases = Cases("hosts")
PEER_TRAFFIC = ("tcp dport 9192", "tcp sport 9192")
NAME_RESPONSES = "udp sport 53"


def succeeded(outcome):
    check_equal(outcome[0], 0, outcome[1])
    return outcome[1]


def check_round_trip(network):
    """kcat writes to a partition on each node, and all three replicas must acknowledge."""
    succeeded(network.troupe("topic", "create", "orders", "-p", 3, "-r", 3, "-c", "min.insync.replicas=3"))
    kcat = ["kcat", "-F", network.files / "kcat.conf", "-m", 30, "-t", "orders"]
    for partition in range(3):
        succeeded(machines.outcome(process.run([*kcat, "-P", "-p", partition], 90, b"%d\n" % partition)))
    check_equal(sorted(process.run([*kcat, "-C", "-e"], 90).stdout.split()), [b"0", b"1", b"2"], "records")


def await_more(host, words, action, count=1):
    before = host.log.read_text().count(words)
    action()
    process.wait_until(lambda: host.log.read_text().count(words) >= before + count, 60, f"'{words}' in the log")


def interrupt_peers(host, *also_dropped):
    await_more(host, "it was silent", lambda: host.discard(*PEER_TRAFFIC, *also_dropped), 2)
    await_more(host, "connected with node", lambda: host.discard(*also_dropped), 2)


@cases.case
def the_first_start_works_with_debians_hosts_file():
    with Network() as network:
        first = network.hosts[0]
        check_contains(first.troupe("doctor", "/etc/troupe/troupe.toml")[1], "[::]:9192 (peers) is free")
        check_contains(network.start(), "n1.example.com:9644  live, ready")
        check_round_trip(network)
        network.launch(["kcat", "-F", network.files / "kcat.conf", "-C", "-t", "orders"], network.folder / "read")
        process.wait_until(lambda: "keepalive" in first.shell("ss -Htno sport = 9092"), 60, "TCP keepalive", 0.1)


@cases.case
def a_file_without_bind_host_stays_narrow_and_doctor_says_why():
    with Network(edit=lambda text: re.sub(r"bind_host.*", "", text)) as network:
        first = network.hosts[0]
        code, text = first.troupe("doctor", "/etc/troupe/troupe.toml")
        check_equal(code, 1, text)
        check_contains(text, "loopback address 127.0.1.1", 'bind_host = "::"')
        await_more(first, 'bind_host = "::"', first.start)
        check_contains(process.wait_until(lambda: first.shell("ss -Hltn sport = 9192"), 30, "a listener"), "127.0.1.1")


@cases.case
def ipv6_only():
    with Network(ipv6=True) as network:
        network.start()
        check_round_trip(network)


@cases.case
def behind_nat():
    with Network() as network:
        for host in network.hosts:
            host.hide_behind_nat()
        network.start()
        check_round_trip(network)


@cases.case
def running_nodes_get_new_addresses():
    with Network() as network:
        network.start()
        for host in network.hosts[1:]:
            await_more(host, "connected with node", lambda host=host: host.set_address(10 + host.number))
        network.await_health()
        check_round_trip(network)


@cases.case
def nodes_reconnect_without_the_name_server():
    with Network() as network:
        network.start()
        for host in network.hosts:
            host.discard(NAME_RESPONSES)
        for host in network.hosts:
            interrupt_peers(host, NAME_RESPONSES)
        network.await_health()
        check_round_trip(network)
        network.await_status(lambda _, text: "cannot find the host 'n2.example.com'" in text, "a warning")
        for host in network.hosts:
            host.discard()
        network.await_status(lambda code, text: code == 0 and "lookup" not in text, "the end of the warning")


@cases.case
def a_slow_network_can_be_configured():
    """Between nodes, a round trip takes 600 ms: more than the default election and handshake timeouts allow."""
    with Network(delay_s=0.15, edit=lambda text: 'broker_session_timeout_ms = "9s"\n' + text) as network:
        network.start()
        check_round_trip(network)
        check(all("it was silent" not in host.log.read_text() for host in network.hosts), "a link was lost")


@cases.case
def status_and_recover_do_not_believe_an_isolated_node():
    with Network() as network:
        network.start()
        check_round_trip(network)
        first = network.hosts[0]
        first.discard(*PEER_TRAFFIC)
        wanted = ("node 1 at n1.example.com:9092 is offline", "n1.example.com:9092 is running, but does not reach")
        text = network.await_status(lambda _, text: all(part in text for part in wanted), "the isolated node")
        check("recover" not in text, text)
        check_contains(network.troupe("status", "--server", "n1.example.com:9092")[1], *wanted)
        first.kill()
        code, text = first.troupe("recover", "/etc/troupe/troupe.toml", "--yes")
        check_equal(code, 1, text)
        check_contains(text, "the cluster has a quorum")


@cases.case
def a_command_passes_a_server_with_a_wrong_certificate():
    with Network() as network:
        network.start()
        network.publish("old.example.com", network.hosts[0].address)
        servers = ("--server", "old.example.com:9092,n2.example.com:9092")
        succeeded(network.troupe("topic", "create", "orders", *servers))
        succeeded(network.troupe("produce", "orders", *servers, stdin=b"paid\n"))
        check_contains(succeeded(network.troupe("status", *servers)), "old.example.com", "certificate")


@cases.case
def status_names_a_flapping_link():
    with Network() as network:
        check("link to" not in network.start(), "a warning about a good link")
        for _ in range(6):
            interrupt_peers(network.hosts[2])
        network.await_status(lambda _, text: "link to node 3: the connection keeps breaking" in text, "a warning")


@cases.case
def status_names_a_lossy_link():
    with Network() as network:
        network.start()
        network.hosts[2].discard(*(f"{match} numgen inc mod 10 == 0" for match in PEER_TRAFFIC))
        network.await_status(lambda _, text: "link to node 3: the connection loses" in text, "a warning")


@cases.case
def status_warns_of_certificates_until_they_are_renewed():
    with Network() as network:
        check_equal(network.start(days_ahead=345).count("chain expires within 20 days"), 3, "warnings")
        for host in network.hosts:
            check(1 <= host.log.read_text().count("chain expires") <= 3, "the log warns once for each listener at most")
            renew = ["cert", "node", network.files / "certs", "--node", host.number, "--force", "--days", 700]
            succeeded(network.troupe(*renew))
            machines.shell(f"cp {network.files}/certs/node-{host.number}.* {host.root}/etc/troupe/certs")
        network.await_status(lambda code, text: code == 0 and "certificate" not in text, "the end of the warning")


if __name__ == "__main__":
    machines.enter()
    main(cases)
