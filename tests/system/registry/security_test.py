"""TLS, logins, ACLs and the audit log of the schema registry."""

import process
from report import Cases, check, check_equal, main
from schema_registry import Registry, avro_record
from secure_cluster import WRITE, audit_events
from secure_node import DENY, DESCRIBE, PASSWORD, TOPIC, USER, SecureNode

cases = Cases("registry-security")


@cases.case
def logins_and_acls_are_those_of_the_cluster():
    port = process.free_port()
    broker = SecureNode(
        schema_registry_listener=f"127.0.0.1:{port},tls",
        authorizer_enable="true",
        ssl_client_auth="requested",
        super_users="User:ANONYMOUS;User:CN=root",
    )
    audit = broker.settings["audit_log_file"] = broker.folder / "audit.log"
    with broker:
        tls = broker.authority.context()
        alice = Registry(port, (USER, PASSWORD), tls)
        root = Registry(port, tls=broker.authority.context(broker.authority.issue("root")))
        check_equal(Registry(port, tls=tls).error("GET", "/subjects"), 40101, "without a login")
        secret = root.register("secret-value", avro_record("s"))
        order = {"schema": avro_record("a")}
        check_equal(alice.error("POST", "/subjects/orders-value/versions", order), 40301, "registering without an ACL")
        check_equal(
            Registry(port, (USER, "incorrect-horse"), tls).error("GET", "/subjects"),
            40101,
            "a wrong password after the right one",
        )
        broker.allow(USER, WRITE, TOPIC, "orders")
        process.wait_until(
            lambda: alice.error("POST", "/subjects/orders-value/versions", order) == 0, 10, "the ACL to apply"
        )
        check_equal(alice.ok("GET", "/subjects"), ["orders-value"], "visible subjects")
        for _ in range(3):  # fills the cache
            root.ok("GET", f"/schemas/ids/{secret}")
            alice.ok("GET", f"/schemas/ids/{secret + 1}")
        for method, path in (
            ("GET", f"/schemas/ids/{secret}"),
            ("DELETE", "/subjects/orders-value"),
            ("DELETE", "/config"),
        ):
            check_equal(alice.error(method, path), 40301, f"{method} {path}")
        broker.allow(USER, DESCRIBE, TOPIC, "orders", DENY)
        process.wait_until(
            lambda: alice.error("GET", f"/schemas/ids/{secret + 1}") == 40301,
            10,
            "a DENY to reach the cache",
            step_s=0.1,
        )
        broker.delete_user()
        process.wait_until(lambda: alice.error("GET", "/subjects") == 40101, 10, "the deleted user to be refused")
        check_equal(broker.stop(), 0, "exit code")
    events = audit_events(audit)
    for kind, detail in (
        ("schema_change", "POST /subjects/orders-value/versions"),
        ("denied", "DELETE /subjects/orders-value"),
        ("login", "schema_registry"),
        ("login_failed", "schema_registry"),
    ):
        check(
            any({kind, detail, f"User:{USER}"} <= set(map(str, event.values())) for event in events),
            f"no audit event {kind}",
        )
    check(PASSWORD not in audit.read_text() + broker.log_text(), "the password was logged")


if __name__ == "__main__":
    main(cases)
