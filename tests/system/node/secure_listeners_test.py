"""TLS, SASL, connection limits and network threads of real nodes."""

import base64
import contextlib
import http.client
import pathlib
import random
import re
import socket
import ssl
import struct
import time
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import admin_http
import cluster
import node
import process
import secure_node
import tls_files
import wire
from commands import troupe
from report import Cases, Skip, check, check_equal, main
from secure_node import PASSWORD, USER, SecureNode, log_in

cases = Cases("secure_listeners")
SASL_AUTHENTICATION_FAILED, TOPIC_AUTHORIZATION_FAILED = 58, 29
ACLS = {"authorizer_enable": "true", "super_users": "User:ANONYMOUS"}


def check_logged_once(one, text):
    process.wait_until(lambda: text in one.log_text(), 20, f"the log line {text}")
    check_equal(one.log_text().count(text), 1, text)


def is_served(connect, *args):
    try:
        with connect(*args) as connection:
            return connection.api_versions()[0] == 0
    except ConnectionError, ssl.SSLError:
        return False


def https_status(one, path, password=None, context=None, topic=None):
    """With `topic`, the request is a POST that names it."""
    headers = {"Authorization": b"Basic " + base64.b64encode(f"{USER}:{password}".encode())} if password else {}
    client = http.client.HTTPSConnection(
        "127.0.0.1", one.admin_port, timeout=20, context=context or one.authority.context()
    )
    with contextlib.closing(client):
        if topic:
            client.request("POST", path, f'{{"topic": "{topic}"}}', {**headers, "Content-Type": "application/json"})
        else:
            client.request("GET", path, headers=headers)
        response = client.getresponse()
        response.read()
        check_equal("WWW-Authenticate" in response.headers, response.status == 401, "a challenge")
        return response.status


@cases.case
def kcat_round_trips_over_each_protocol():
    seeded = random.Random(1)
    data = b"".join(seeded.randbytes(seeded.choice([5, 3_000, 200_000])).hex().encode() + b"\n" for _ in range(100))
    with SecureNode(num_network_threads=3) as one:
        for (protocol, port), mechanism in zip(
            one.ports.items(), ["PLAIN", "SCRAM-SHA-512", "SCRAM-SHA-256"], strict=True
        ):
            properties = secure_node.client_properties(protocol, one.authority, mechanism)
            kcat = [
                "kcat",
                "-b",
                f"127.0.0.1:{port}",
                "-t",
                one.create_topic(protocol),
                *(f"-X{k}={v}" for k, v in properties.items()),
            ]
            check_equal(process.run([*kcat, "-P"], input=data).returncode, 0, protocol)
            check(
                process.run([*kcat, "-C", "-e", "-q", "-Xfetch.wait.max.ms=20"]).stdout == data,
                f"{protocol}: the records differ",
            )
        with one.connect_to("SSL") as late_reader:  # more than the socket's buffers take
            sent = [late_reader.send(wire.FETCH, 4, wire.fetch_body("SSL", 0, 0, max_bytes=1 << 25)) for _ in range(3)]
            check(is_served(one.connect_to, "SSL"), "another client")
            check_equal(len({late_reader.answer_to(number).data[4:] for number in sent}), 1, "distinct responses")
        check_equal(one.stop(), 0, "exit code")


@cases.case
def failed_logins_close_and_log_one_line():
    with SecureNode(connection_authentication_timeout_ms=2000) as one:
        stalled = [wire.Connection(one.ports["SSL"]), one.connect_to("SASL_SSL")]
        for _ in range(3):
            with one.connect_to("SASL_SSL") as client:
                check_equal(
                    (log_in(client, "not-the-password"), client.closed()), (SASL_AUTHENTICATION_FAILED, True), "login"
                )
            check(not is_served(wire.Connection, one.ports["SSL"]), "plaintext on a TLS port")
            with one.connect_to("SASL_PLAINTEXT") as client:
                client.socket.sendall(struct.pack(">i", 524_289))
                check(client.closed(), "a large frame before login")
        check(all(client.closed() for client in stalled), "stalled logins")
        for text in [
            "as 'alice': PLAIN",
            "it does not speak TLS",
            "524289 bytes",
            "TLS handshake timed out",
            "SASL exchange timed out",
        ]:
            check_logged_once(one, text)
        check("not-the-password" not in one.log_text(), "the password is in the log")


@cases.case
def client_certificates_name_the_principal():
    with SecureNode(ssl_client_auth="required", ssl_principal_mapping_rules="RULE:^CN=app-(.*)$/$1/", **ACLS) as one:
        trusted = one.authority
        one.allow("bob", secure_node.READ, secure_node.TOPIC, one.create_topic("t"))
        bad = [
            None,
            trusted.issue("app-old", days=-1),
            tls_files.Authority().issue("app-bob"),
            trusted.issue("unmapped"),
        ]
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            contexts = [
                trusted.context(identity) for identity in [trusted.issue("app-bob"), trusted.issue("app-eve"), *bad]
            ]
            for context in contexts:
                context.minimum_version = context.maximum_version = version
            check_equal(
                [is_served(one.connect_to, "SSL", context) for context in contexts], [True] * 2 + [False] * 4, version
            )
            errors = [one.connect_to("SSL", context).metadata(["t"])[1]["t"][0] for context in contexts[:2]]
            check_equal(errors, [0, TOPIC_AUTHORIZATION_FAILED], "bob and eve")
        check_logged_once(one, "certificate has expired")
        handshake = process.run(["openssl", "s_client", "-connect", f"127.0.0.1:{one.ports['SSL']}"]).stdout.decode()
        check(re.search(rf"Acceptable client certificate CA names\n.*{trusted.folder.name}", handshake), handshake)
        check_equal(
            [https_status(one, "/v2/records/search", context=context, topic="t") for context in contexts[:3]],
            [200, 403, 401],
            "HTTPS",
        )


@cases.case
def an_issuing_authority_is_an_anchor_and_a_deny_holds_in_either_spelling():
    root = tls_files.Authority()
    issuing, sibling = tls_files.Authority(root), tls_files.Authority(root)
    with SecureNode(ssl_client_auth="required", ssl_ca_file=issuing.file, **ACLS) as one:

        def error_for(subject):
            return one.connect_to("SSL", one.authority.context(issuing.issue("client", subject=subject))).metadata(
                ["t"]
            )[1]["t"][0]

        one.allow("*", secure_node.DESCRIBE, secure_node.TOPIC, one.create_topic("t"))
        for denied in ("CN=a,2.5.4.5=#130131", "CN=a,serialNumber=2"):
            one.allow(denied, secure_node.DESCRIBE, secure_node.TOPIC, "t", secure_node.DENY)
        check_equal(
            [error_for(f"/serialNumber={n}/CN=a") for n in (1, 2, 3)], [TOPIC_AUTHORIZATION_FAILED] * 2 + [0], "errors"
        )
        check_equal(error_for("/"), 0, "an empty subject")
        for other in (root, sibling):
            check(
                not is_served(one.connect_to, "SSL", one.authority.context(other.issue("client"))),
                "another authority's client",
            )


@cases.case
def a_node_and_the_command_line_read_java_stores():
    stores = node.ROOT / "tests/fuzz/corpus/key_store"
    with SecureNode(
        ssl_certificate_file=stores / "keytool.jks",
        ssl_keystore_password="storepass",
        ssl_key_password="keypass",
        ssl_ca_file=stores / "keytool.p12",
        ssl_truststore_password="storepass",
        ssl_client_auth="required",
    ) as one:
        (one.folder / "trusted").mkdir()
        (one.folder / "trusted/ca.pem").write_bytes((stores / "ca.pem").read_bytes())
        process.run(["openssl", "rehash", one.folder / "trusted"])
        for trust in (f"ssl.truststore.location={stores}/keytool.jks", "ssl.ca.location=trusted"):
            (one.folder / "client.properties").write_text(
                f"security.protocol=SSL\nssl.keystore.location={stores}/rc2.p12\nssl.keystore.password=storepass\n{trust}\n"
            )
            troupe(
                "topic",
                "list",
                "-b",
                f"127.0.0.1:{one.ports['SSL']}",
                "--command-config",
                one.folder / "client.properties",
            )


@cases.background
def a_renewal_waits_until_it_is_valid_and_shows_in_the_metrics():
    with SecureNode(admin_listener=f"127.0.0.1:{process.free_port()}") as one:

        def days_left():
            found = re.findall(
                rb'^troupe_listener_certificate_expiry_seconds{listener="\w+"} (.*)',
                admin_http.get(one.admin_port, "/metrics")[2],
                re.M,
            )
            return [round((float(value) - time.time()) / 86_400) for value in found]

        check_equal(days_left(), [60, 60], "days")
        one.authority.postdate(one.certificate, time.time() + 10, days=90)
        check_logged_once(one, "listener SSL is not yet valid")
        check(is_served(one.connect_to, "SSL"), "the previous certificate")
        process.wait_until(lambda: days_left() == [90, 90], 25, "the renewal", 0.2)
        check(is_served(one.connect_to, "SSL"), "the renewed certificate")


@cases.case
def a_wildcard_takes_ipv6_in_a_kafka_file_and_not_in_toml():
    def accepts(host, port):
        with socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET) as client:
            return client.connect_ex((host, port)) == 0

    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        raise Skip("the loopback interface has no IPv6") from None
    authority = tls_files.Authority()
    for name, quote, takes_ipv6 in (("server.properties", "", True), ("node.toml", '"', False)):
        one = node.Node(process.workdir("wildcard"))
        settings = {
            "listeners": f"SASL_SSL://0.0.0.0:{one.port}",
            "advertised.listeners": f"SASL_SSL://localhost:{one.port}",
            "ssl.keystore.location": authority.issue("server"),
            "log.dirs": one.data,
            "admin.listener": "off",
            "journal.file.bytes": "32MiB",
        }
        (one.folder / name).write_text("".join(f"{key}={quote}{value}{quote}\n" for key, value in settings.items()))
        one.argv = [node.BINARY, "node", str(one.folder / name)].copy
        one.launch()
        try:
            process.wait_until(lambda one=one: "node: ready" in one.log_text(), 20, "the node")
            check_equal([accepts("127.0.0.1", one.port), accepts("::1", one.port)], [True, takes_ipv6], name)
        finally:
            one.kill()


@cases.case
def invalid_requests_are_logged_once():
    with SecureNode() as one:
        for attempt in range(3):
            for frame in (
                struct.pack(">i", 200_000_000 + attempt),
                secure_node.sized(struct.pack(">hhih", 3, 99, 1, -1) + b"\0"),
                b"\x16\x03\x01\x02\x00",
            ):
                with one.connect() as client:
                    client.socket.sendall(frame)
                    check(client.closed(), frame)
        for text in ("socket_request_max_bytes", "version 99", "the client uses TLS"):
            check_logged_once(one, text)
        check_equal(one.log_text().count("closing the connection from 127.0.0.1"), 3, "warnings")


@cases.case
def certificates_reload():
    with SecureNode() as one, one.connect_to("SSL") as before:
        (one.folder / "broken").write_text("half a file")
        (one.folder / "broken").replace(one.certificate)
        check_logged_once(one, "admin_listener: keeping the previous TLS certificates")
        check(is_served(one.connect_to, "SSL"), "the previous certificate")
        one.authority = tls_files.Authority()
        one.authority.issue("server").replace(one.certificate)
        process.wait_until(lambda: one.log_text().count("reloaded the TLS") == 3, 20, "three listeners")
        check(is_served(one.connect_to, "SSL") and https_status(one, "/health") == 200, "the new certificate")
        check_equal(before.api_versions()[0], 0, "the older connection")


@cases.case
def a_node_without_a_usable_certificate_does_not_start():
    for file, cause in [("missing.pem", "No such file"), (tls_files.Authority().issue("old", days=-1), "has expired")]:
        one = SecureNode(ssl_certificate_file=file).launch()
        check_equal(one.ended(), 1, "exit code")
        check(f"listener SSL from {file}" in one.log_text() and cause in one.log_text(), one.log_text())


@cases.case
def a_cluster_advertises_by_listener_name_and_reloads_peer_certificates():
    authority = tls_files.Authority()
    identity = f'"{authority.folder}/{{name}}.pem"'
    nodes = cluster.Cluster(
        process.workdir("named"),
        nodes=2,
        settings={"tls_ca_file": f'"{authority.file}"', "tls_certificate_file": identity, "tls_key_file": identity},
    )
    first, second = nodes.members
    ports, admin_port = {1: nodes.fresh_port(), 2: nodes.fresh_port()}, nodes.fresh_port()
    first.admin = f"127.0.0.1:{admin_port}"
    nodes.write()

    def issue_all(by, days):
        for member in nodes.members:
            by.issue(member.name, days, f"IP:127.0.0.1,URI:urn:troupe:node:{member.node_id}").replace(
                authority.folder / f"{member.name}.pem"
            )

    def expiry():
        return float(
            re.search(
                rb"^troupe_peer_certificate_expiry_seconds (.*)", admin_http.get(admin_port, "/metrics")[2], re.M
            )[1]
        )

    for member, step in [(first, 1), (second, -1)]:  # the order does not matter
        listeners = [f"--listen={member.address}", f"--listen=ssl://127.0.0.1:{ports[member.node_id]},name=outside"]
        member.argv = (member.argv() + listeners[::step]).copy
    issue_all(authority, 2)
    with nodes, wire.Connection(ports[1]) as client:
        client.socket = authority.context().wrap_socket(client.socket, server_hostname="127.0.0.1")
        check_equal(client.metadata([])[0], {number: ("127.0.0.1", port) for number, port in ports.items()}, "brokers")
        before, successor = expiry(), tls_files.Authority()
        second.kill()
        process.wait_until(lambda: nodes.brokers() == 1, 20, "the fencing")
        issue_all(successor, 20)
        authority.file.write_text(successor.file.read_text())
        process.wait_until(lambda: expiry() > before, 20, "the new expiry", 0.1)
        second.start()
        process.wait_until(lambda: nodes.brokers() == 2, 20, "a link under the new authority")


@cases.case
def logins_stay_off_the_network_threads():
    with SecureNode(num_network_threads=2, num_io_threads=3) as one, one.connect_to("SASL_SSL") as client:
        before = process.cpu_ns_by_thread(one.pid)
        check(
            {"network-0", "network-1", "login-0", "disk", "flusher", "raft_driver", "admin_pages", "http-0"}
            <= set(before),
            before,
        )
        check_equal(sum(name.startswith("worker-") for name in before), 3 + 4, "workers, with those on standby")
        for _ in range(30):
            check_equal((log_in(client), log_in(one.connect_to("SASL_SSL"))), (0, 0), "a re-authentication and a login")
        used = {name: ns - before.get(name, 0) for name, ns in process.cpu_ns_by_thread(one.pid).items()}
        check(used["network-0"] + used["network-1"] < used["login-0"], used)


@cases.case
def deleting_a_user_closes_its_connections():
    with SecureNode() as one, one.connect_to("SASL_SSL") as idle, one.connect_to("SASL_PLAINTEXT") as waiting:
        check_equal([log_in(idle), log_in(waiting)], [0, 0], "logins")
        waiting.send(wire.FETCH, 4, wire.fetch_body(one.create_topic("t"), 0, 0, max_wait_ms=60_000))
        one.delete_user()
        check(idle.closed() and waiting.closed(), "still open")
        check_equal(log_in(one.connect_to("SASL_SSL")), SASL_AUTHENTICATION_FAILED, "a new login")


@cases.case
def connections_are_limited_by_address():
    def connect_from(host):
        client = one.connect()
        client.socket.close()
        client.socket = socket.create_connection(("127.0.0.1", one.port), 10, (host, 0))
        return client

    with SecureNode(max_connections_per_ip=1, max_connections_per_ip_overrides="127.0.0.1:100,127.0.0.4:100") as one:
        with connect_from("127.0.0.2"):
            check_equal([is_served(connect_from, host) for host in ("127.0.0.2", "127.0.0.3")], [False, True], "served")
        process.wait_until(lambda: is_served(connect_from, "127.0.0.2"), 20, "the freed slot")
        check_logged_once(one, "1 are open from 127.0.0.2, which is max_connections_per_ip")
        secure_node.set_quota(one, "ip", "127.0.0.4", "connection_creation_rate", 1)
        burst = [connect_from("127.0.0.4") for _ in range(30)]
        served = [is_served(contextlib.nullcontext, client) for client in burst]
        check(all(served[:10]) and not all(served), served)


@cases.case
def a_failed_admin_login_is_delayed():
    with SecureNode(connection_failed_authentication_delay_ms=700) as one:
        process.wait_until(lambda: https_status(one, "/metrics", PASSWORD) == 200, 10, "a login")
        begin = time.monotonic()
        check_equal(https_status(one, "/metrics", "wrong"), 401, "status")
        check(time.monotonic() - begin >= 0.7, "the refusal came early")


@cases.case
def the_admin_listener_checks_users_and_acls():
    requests = [(path, None) for path in ("/health", "/metrics", "/", "/v1/overview", "/v2/topic?name=t")]
    requests += [("/v2/records/search", topic) for topic in ("t", "missing")]
    with SecureNode(**ACLS) as one:

        def await_statuses(password, wanted):
            def statuses():
                return [https_status(one, path, password, topic=topic) for path, topic in requests]

            process.wait_until(lambda: statuses() == wanted, 10, wanted, 0.2)

        one.create_topic("t")
        with one.connect() as connection:  # a search of an empty topic reads nothing, so it needs no Read
            check_equal(connection.produce("t", 0, wire.batch([b"x"]))[0], 0, "the write")
        await_statuses(None, [200] + [401] * 6)
        await_statuses("wrong", [200] + [401] * 6)
        await_statuses(PASSWORD, [200, 403, 200] + [403] * 4)  # the console's page holds no data
        one.allow(USER, secure_node.DESCRIBE, secure_node.CLUSTER, "kafka-cluster")
        one.allow(USER, secure_node.DESCRIBE, secure_node.TOPIC, "t")
        await_statuses(PASSWORD, [200] * 5 + [403] * 2)
        one.allow(USER, secure_node.READ, secure_node.TOPIC, "t")
        await_statuses(PASSWORD, [200] * 6 + [403])
        check(not is_served(wire.Connection, one.admin_port), "plaintext")
        check_logged_once(one, "admin_listener: failed authentication from 127.0.0.1 as 'alice'")


if __name__ == "__main__":
    main(cases)
