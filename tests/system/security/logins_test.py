"""The command line, and so the C++ client, with each mechanism; client.properties; OAuth keys; the audit log."""

import base64
import hashlib
import json
import pathlib

import node
import process
import report
from commands import troupe
from identity_provider import SECRET, IdentityProvider
from report import check, check_equal
from secure_cluster import all_logins, audit_events, check_logins, login, login_node
from secure_node import USER

cases = report.Cases("logins")


def produce(broker, one, properties=None):
    path = broker.folder / "client.properties"
    path.write_bytes((properties or one["properties"]).encode())
    done = troupe("produce", one["topic"], "--command-config", path, lines=[one["name"]], code=None)
    return done.err if done.returncode else "ok"


def with_token(broker, token):
    return produce(broker, login(broker, "SASL_SSL", "OAUTHBEARER", token))


@cases.case
def every_mechanism(provider):
    with login_node(provider) as broker:
        logins = all_logins(broker, provider)
        check_logins(broker, logins, {one["name"]: produce(broker, one) for one in logins})


@cases.case
def properties_files_in_other_forms(provider):
    with login_node(provider) as broker:
        one = login(broker, "SASL_SSL", "SCRAM-SHA-512")
        text = one["properties"]
        for variant in (
            "\ufeff" + text.replace("\n", " \r\n"),
            text.replace("=SASL_SSL", " : sasl_ssl").replace(" required ", " required \\\n   ").rstrip(),
            text + f"sasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url={provider.url}\n"
            f"sasl.oauthbearer.client.id={USER}\nsasl.oauthbearer.client.secret={SECRET}",
        ):
            check_equal(produce(broker, one, variant), "ok", variant)
        for line in (
            "security.protocol=TLS",
            "sasl.mechanism=GSSAPI",
            "ssl.truststore.location=missing",
            'sasl.jaas.config=password="hunter2',
        ):
            error = produce(broker, one, text + line)
            check(f"client.properties:7: {line.split('=')[0]}" in error and "hunter2" not in error, error)
        one = login(broker, "SSL")
        process.run(
            [
                "openssl",
                "pkcs12",
                "-export",
                "-in",
                one["identity"],
                "-out",
                broker.folder / "id.p12",
                "-passout",
                "pass:store",
            ]
        )
        text = one["properties"] + "ssl.keystore.location=id.p12\nssl.keystore.password="
        check_equal(produce(broker, one, text + "store"), "ok", "PKCS #12")
        check("check its password" in produce(broker, one, text + "wrong"), "a wrong store password")


@cases.background
def oauth_fails_closed_and_follows_key_rotation(_):
    provider = IdentityProvider()
    provider.is_available = False
    with login_node(provider) as broker:
        token = provider.token(USER)
        check("uthentication failed" in with_token(broker, token), "a token was accepted without keys")
        provider.is_available = True
        process.wait_until(lambda: with_token(broker, token) == "ok", 30, "the keys to load", step_s=1)
        check("uthentication failed" in with_token(broker, provider.token(USER, exp=1)), "an expired token")
        provider.rotate_key()
        process.wait_until(lambda: with_token(broker, provider.token(USER)) == "ok", 30, "the new key", step_s=1)
        check("uthentication failed" in with_token(broker, token), "a token of the withdrawn key")
        check_equal(broker.log_text().count("cannot load the JWKS"), 1, "log lines")


@cases.case
def oauth_keys_can_come_from_a_file(provider):
    keys = provider.key.with_name("jwks.json")
    keys.write_text(json.dumps({"keys": [provider.jwk]}))
    with login_node(provider, sasl_oauthbearer_jwks_endpoint_url=f"file://{keys}") as broker:
        check_equal(with_token(broker, provider.token(USER)), "ok", "keys from a file")


@cases.case
def oauth_follows_redirects_and_takes_large_tokens(provider):
    with login_node(provider, sasl_oauthbearer_jwks_endpoint_url=provider.url + "moved") as broker:
        check_equal(with_token(broker, provider.token(USER, groups=["a-group"] * 5_000)), "ok", "a token of 70 kB")
    with login_node(provider, sasl_oauthbearer_jwks_endpoint_url=provider.url + "loop") as broker:
        check("too many redirects" in broker.log_text(), broker.log_text())


@cases.case
def a_node_with_incomplete_security_does_not_start(provider):
    for settings, words in (
        ({"sasl_enabled_mechanisms": "GSSAPI"}, "not supported"),
        ({"sasl_enabled_mechanisms": "OAUTHBEARER"}, "jwks_endpoint_url"),
        ({**provider.node_settings(), "sasl_oauthbearer_expected_issuer": ""}, "expected_issuer"),
        ({**provider.node_settings(), "sasl_oauthbearer_jwks_endpoint_url": provider.key}, "not a JSON object"),
        ({"super_users": "admin"}, "User:NAME"),
        ({"bootstrap_user": "a", "bootstrap_password_file": "/dev/null"}, "is empty"),
        ({"audit_log_file": provider.key / "x"}, "audit_log_file"),
    ):
        done = process.run(node.Node(process.workdir("refused"), settings={"admin_listener": "off", **settings}).argv())
        check(done.returncode and words in (done.stdout + done.stderr).decode(), f"{settings}: {done}")


@cases.case
def the_first_password_is_needed_only_at_the_first_start(provider):
    folder = pathlib.Path(process.workdir("first-password"))
    password = folder / "password"
    settings = {"admin_listener": "off", "bootstrap_user": "a", "bootstrap_password_file": password}
    broker = node.Node(folder, settings=settings)
    check(process.run(broker.argv()).returncode, "a new node starts without the file")
    password.touch(0o600)
    password.write_text("a-long-password\n")
    with broker:
        broker.stop()
        password.unlink()
        check("the cluster has no user" not in broker.start().log_text(), broker.log_text())


@cases.case
def certificates_of_the_cert_command_work(provider):
    folder = process.workdir("certs")
    troupe("cert", "authority", folder)
    options = [
        line.split(" = ") for line in troupe("cert", "server", folder, "--host", "127.0.0.1").out.splitlines()[1:]
    ]
    with login_node(provider, **{key: json.loads(value) for key, value in options}) as broker:
        one = login(broker, "SSL")
        for user, expected in ((USER, "ok"), ("bob", "AUTHORIZATION_FAILED")):
            outcome = produce(
                broker, one, troupe("cert", "client", folder, "--user", user).out + f"bootstrap.servers={one['server']}"
            )
            check(expected in outcome, outcome)


@cases.case
def the_audit_log_is_one_chain_across_rotations_and_restarts(provider):
    with login_node(provider, audit_log_file_bytes="4KiB") as broker:
        for _ in range(2):
            for one in all_logins(broker, provider)[-2:]:
                produce(broker, one)
            with broker.connect() as connection:
                connection.set_config(4, "1", "ssl.key.password", "hunter2")
            check_equal(broker.stop(), 0, "exit code")
            broker.log.unlink()
            broker.start()
        files = [*sorted(broker.folder.glob("audit.*.log"), reverse=True), broker.folder / "audit.log"]
    check(len(files) > 1, "the log was not rotated")
    previous = b""
    for line in b"".join(path.read_bytes() for path in files).splitlines():
        check_equal(
            base64.b64decode(json.loads(line)["previous"]),
            hashlib.sha256(previous).digest(),
            "hash of the previous line",
        )
        check(b"hunter2" not in line, line)
        previous = line
    events = [event for path in files for event in audit_events(path)]
    for wanted in (
        {"event": "login", "principal": "User:alice", "method": "PLAIN"},
        {"event": "login_failed", "host": "127.0.0.1"},
        {"event": "denied", "name": "forbidden"},
        {"event": "change", "api": "CreateAcls"},
        {"errors": ["INVALID_CONFIG"]},
    ):
        check(any(wanted.items() <= event.items() for event in events), f"no {wanted} in {events}")


@cases.case
def denials_cannot_flood_the_audit_log(provider):
    with login_node(provider) as broker:
        alice = broker.folder / "client.properties"
        alice.write_text(login(broker, "SASL_SSL", "SCRAM-SHA-256")["properties"])
        names = [f"forbidden-{i}" for i in range(5_000)]
        troupe("topic", "delete", *names, "--command-config", alice, code=1)
        check_equal(broker.stop(), 0, "exit code")
        events = audit_events(broker.folder / "audit.log")
    denied = sum(event["event"] == "denied" for event in events)
    check(1_000 <= denied < 2_000, f"{denied} denials")
    check(denied + sum(event.get("count", 0) for event in events) >= len(names), "the others are counted")
    check(
        not any(event["event"] == "change" and event["api"] == "DeleteTopics" for event in events),
        "a denied request is no change",
    )


@cases.case
def sigterm_shuts_down_in_order_beside_the_audit_thread(provider):
    for _ in range(10):
        with login_node(provider) as broker:
            check_equal((broker.stop(), "node: stopped" in broker.log_text()), (0, True), "the shutdown")


if __name__ == "__main__":
    report.main(cases, IdentityProvider())
