"""`make hosts`: the manual's cluster on three hosts, with names, TLS and logins, on a bad network."""

import base64
import http.client
import json
import pathlib
import re
import ssl
import subprocess
import time

import machines
import node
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
        succeeded(network.troupe("topic", "create", "refunds", "-r", 2))
        succeeded(network.troupe("produce", "refunds", stdin=b"refunded\n"))
        check_contains(network.troupe("consume", "refunds", "--from", "beginning", "--until-end")[1], "refunded")
        check_contains(succeeded(network.troupe("topic", "list")), "refunds")
        first.kill()
        code, text = first.troupe("recover", "/etc/troupe/troupe.toml", "--yes")
        check_equal(code, 1, text)
        check_contains(text, "the cluster has a quorum")


@cases.case
def the_streams_of_an_isolated_node_end():
    with Network(edit=lambda text: 'http_listener = "0.0.0.0:8080,tls"\n' + text) as network:
        network.start()
        check_round_trip(network)
        first = network.hosts[0]
        login = base64.b64encode(b"admin:" + (network.files / "admin.password").read_bytes().strip()).decode()
        trust = ssl.create_default_context(cafile=network.files / "certs/ca.pem")

        def follow():
            connection = http.client.HTTPSConnection(first.name, 8080, timeout=30, context=trust)
            connection.request("GET", "/topics/orders", headers={"Authorization": f"Basic {login}"})
            return connection.getresponse()

        stream = follow()
        check_equal(stream.status, 200, "a stream")
        first.discard(*PEER_TRAFFIC)
        process.wait_until(lambda: not stream.readline(), 60, "the end of the stream")
        check_equal(follow().status, 503, "a new stream")


@cases.case
def status_explains_the_loss_of_two_hosts():
    with Network() as network:
        network.start()
        check_round_trip(network)
        first, *others = network.hosts
        await_more(first, "is isolated", lambda: [host.discard("meta l4proto tcp") for host in others])
        check_contains(network.await_status(lambda _, text: "recover" in text, "advice"), "isolated")
        check_contains(succeeded(network.troupe("topic", "list")), "orders")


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


def create_led_by_first(network, topic):
    succeeded(network.troupe("topic", "create", topic, "-p", 3, "-r", 3))
    listed = json.loads(process.run(["kcat", "-F", network.files / "kcat.conf", "-LJ", "-t", topic], 60).stdout)
    return next(one["partition"] for one in listed["topics"][0]["partitions"] if one["leader"] == 1)


@cases.case
def full_narrow_links_stay_up_and_fail_over():
    """Each host sends 20 Mbit/s through a queue of 200 ms, and producers offer far more."""
    with Network() as network:
        network.start()
        partition = create_led_by_first(network, "orders")
        succeeded(network.troupe("topic", "create", "bench", "-p", 6, "-r", 3))
        login = ["--command-config", network.files / "client.properties"]
        network.launch([machines.TROUPE, "bench", "produce", "--seconds", 300, *login], network.folder / "flood")

        def sent_mb(host):
            return json.loads(host.shell("tc -s -j qdisc show dev eth0"))[0]["bytes"] / 1e6

        for host in network.hosts:
            host.shell("tc qdisc add dev eth0 root tbf rate 20mbit burst 128k latency 200ms")
        process.wait_until(lambda: min(map(sent_mb, network.hosts)) > 40, 120, "traffic on every link", 0.5)
        check(all("it was silent" not in host.log.read_text() for host in network.hosts), "a link was lost")
        network.hosts[0].kill()
        began = time.monotonic()
        succeeded(network.troupe("produce", "orders", "--partition", partition, stdin=b"after\n"))
        print(f"a new client logged in and wrote to the new leader in {time.monotonic() - began:.1f} s")


def check_clients_move(network, partition, writers, reader):
    """Each client has default settings, and knows only the first host when it is isolated."""
    read, first = network.folder / "read", network.hosts[0]
    inputs = [network.launch(one, network.folder / "writers", stdin=subprocess.PIPE).stdin for one in writers]
    network.launch(reader, read)

    def all_arrive(word):
        for number, pipe in enumerate(inputs):
            pipe.write(f"{word}{number} {'.' * 4096}\n".encode())  # kcat reads whole blocks
            pipe.flush()
        return all(f"{word}{number}" in read.read_text() for number in range(len(inputs)))

    process.wait_until(lambda: all_arrive("before"), 90, f"records of partition {partition}", 0.1)
    first.discard(*PEER_TRAFFIC)
    began = time.monotonic()
    process.wait_until(lambda: all_arrive("after"), 25, "records through the new leader", 0.1)
    print(f"the clients moved in {time.monotonic() - began:.1f} s")
    check_equal(first.readiness(), 503, "the isolated node")
    await_more(first, "no longer isolated", first.discard)
    network.await_health()


@cases.case
def librdkafka_leaves_an_isolated_node():
    with Network() as network:
        network.start()
        partition = create_led_by_first(network, "orders")
        kcat = [
            "kcat",
            "-F",
            network.files / "kcat.conf",
            "-b",
            "n1.example.com:9092",
            "-E",
            "-t",
            "orders",
            "-p",
            partition,
        ]
        writers = [[*kcat, "-P", "-X", setting] for setting in ("acks=1", "enable.idempotence=true")]
        check_clients_move(network, partition, writers, [*kcat, "-C", "-u"])


def java(network, *arguments):
    source = pathlib.Path(__file__).with_name("HostsClient.java")
    return ["java", "-cp", f"{node.Kafka.home}/libs/*", source, network.files / "client.properties", *arguments]


@cases.case
def java_clients_leave_a_cut_off_leader():
    with Network() as network:
        network.start()
        partition = create_led_by_first(network, "orders")
        writers = [java(network, "write", partition, acks) for acks in ("1", "all")]
        check_clients_move(network, partition, writers, java(network, "read"))


@cases.case
def a_broker_that_misses_only_the_active_controller_ends_up_current_or_not_ready():
    with Network() as network:
        network.start()
        check_round_trip(network)
        first, second, _ = network.hosts
        first.discard(*(f"ip saddr {second.address} {match}" for match in PEER_TRAFFIC))
        network.await_status(lambda code, _: code != 0, "the broken link")
        succeeded(network.troupe("topic", "create", "refunds", "-r", 1))
        for host in network.hosts:
            ask = ["kcat", "-F", network.files / "kcat.conf", "-b", f"{host.name}:9092", "-L"]
            process.wait_until(
                lambda host=host, ask=ask: host.readiness() == 503 or b"refunds" in process.run(ask).stdout,
                30,
                host.name,
                0.5,
            )


@cases.case
def one_wrong_clock_deletes_nothing():
    checks = 'log_retention_check_interval_ms = "200ms"\noffsets_retention_check_interval_ms = "200ms"\n'
    with Network(edit=lambda text: checks + text) as network:
        network.start(days_ahead=0)
        check_round_trip(network)
        consume = ("consume", "orders", "--from", "beginning", "--until-end")
        groups = [f"group{number}" for number in range(4)]
        for group in groups:
            succeeded(network.troupe(*consume, "--group", group))
        first = network.hosts[0]
        first.set_clock(40)
        network.await_status(lambda _, text: "the clock is wrong: 40 days ahead" in text, "the jump")
        first.kill()
        first.start(50)
        network.await_status(lambda _, text: "the clock is wrong: 50 days ahead" in text, "the start")
        succeeded(network.troupe("produce", "orders", stdin=b"3\n"))  # needs all three replicas
        check_equal(sorted(re.findall(r"(?m)^\d$", succeeded(network.troupe(*consume)))), list("0123"), "records")
        check_contains(network.troupe("group", "list")[1], *groups)
        first.set_clock(0)
        network.await_health()


@cases.case
def java_transactions_and_a_saga_stay_exact():
    actors = (node.ROOT / "examples/transfers.toml").read_text().split("\n\n", 1)[1]
    program = pathlib.Path(machines.TROUPE).with_name("examples") / "transfers"
    with Network(edit=lambda text: f'native_principal = "User:admin"\n{text}\n{actors}', program=program) as network:

        def ask(actor, key, kind, **fields):
            words = ("actor", "ask", actor, key, "--type", kind, "--idempotency-key", key, json.dumps(fields))
            return process.wait_until(lambda: (done := network.troupe(*words))[0] == 0 and done[1], 150, key, 0.5)

        network.start(days_ahead=0)
        succeeded(network.troupe("topic", "create", "orders", "-p", 3, "-r", 3))
        for account in ("alice", "bob"):
            ask("accounts", account, "deposit", amount=100)
        log = network.folder / "transactions"
        transactor = network.launch(java(network, "transact"), log, stdin=subprocess.PIPE)
        lossy = [f"{match} numgen inc mod 20 == 0" for match in PEER_TRAFFIC]
        faults = [(host, PEER_TRAFFIC, 0) for host in network.hosts]
        faults += zip(network.hosts, ([NAME_RESPONSES], lossy, []), (0, 0, 40), strict=True)
        for number, (host, dropped, days_ahead) in enumerate(faults):
            host.discard(*dropped)
            host.set_clock(days_ahead)
            goal = log.read_text().count("committed") + 20
            check(
                "timed out" not in ask("transfers", f"t{number}", "start", to="bob", amount=1, **{"from": "alice"}),
                "saga",
            )
            process.wait_until(lambda goal=goal: log.read_text().count("committed") >= goal, 120, "commits", 0.1)
            host.discard()
            host.set_clock(0)
            network.await_status(lambda _, text: ", 0 under-replicated" in text and "sick" not in text, "recovery")
        transactor.communicate(b"stop", 120)
        check_equal(transactor.returncode, 0, log.read_text()[-2000:])
        read = process.run(["kcat", "-F", network.files / "kcat.conf", "-Ce", "-t", "orders"], 90).stdout.decode()
        check_equal(sorted(read.split()), sorted(3 * re.findall(r"committed (\d+)", log.read_text())), "transactions")
        for account, balance in (("alice", 100 - len(faults)), ("bob", 100 + len(faults))):
            check_contains(network.troupe("actor", "get", "accounts", account)[1], f'"balance":{balance}')


if __name__ == "__main__":
    machines.enter()
    main(cases)
