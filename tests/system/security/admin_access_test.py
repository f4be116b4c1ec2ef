"""What the admin listener of each node role requires, for each way of securing a cluster."""

import base64
import contextlib
import functools
import json

import admin_http
import cluster
import process
import tls_files
from console_api import SMALL_INTERNAL_TOPICS, Console
from identity_provider import IdentityProvider
from report import Cases, check, check_equal, main
from secure_node import PASSWORD, USER, SecureNode

cases = Cases("admin_access")
ROLES = ("broker", "both", "controller", "worker")
LOGIN = {"Authorization": "Basic " + base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()}
SASL = "SASL_PLAINTEXT"
ACLS = {"authorizer_enable": True, "super_users": f"User:{USER}"}
OPEN_ACLS = {"authorizer_enable": True, "allow_everyone_if_no_acl_found": True}

# What an anonymous client gets for /metrics, /v1/cluster, a search and a deletion: on loopback, and if marked insecure.
# The topic does not exist, so 404 means that the request was executed.
OPEN = [200, 200, 404, 404], [200, 200, 404, 403]
NEEDS_LOGIN = [401, 401, 401, 401], [200, 401, 401, 401]
DENIED = [401, 401, 403, 403], [401, 401, 403, 403]
NEEDS_LOGIN_AND_DENIED = [401, 401, 401, 401], DENIED[1]

# The protocols that a broker's listeners name, the options of every node, the options of brokers only, and the outcome.
WAYS = {
    "no_security": ([None], {}, {}, OPEN),
    "sasl_by_listener": ([SASL], {}, {}, NEEDS_LOGIN),
    "sasl_on_every_node": ([None], {"security_protocol": "SASL_PLAINTEXT"}, {}, NEEDS_LOGIN),
    "sasl_on_brokers": ([None], {}, {"security_protocol": "SASL_SSL"}, NEEDS_LOGIN),
    "sasl_beside_plaintext": ([SASL, "PLAINTEXT"], {}, {}, OPEN),
    "client_certificates": (["SSL"], {}, {"ssl_client_auth": "required"}, NEEDS_LOGIN),
    "optional_client_certificates": (["SSL"], {}, {"ssl_client_auth": "requested"}, OPEN),
    "acls_on_brokers": ([None], {}, ACLS, DENIED),
    "sasl_and_acls_on_brokers": ([SASL], {}, ACLS, NEEDS_LOGIN_AND_DENIED),
    "sasl_and_acls_on_every_node": ([SASL], ACLS, {}, NEEDS_LOGIN_AND_DENIED),
    "sasl_and_open_acls": ([SASL], OPEN_ACLS, {}, NEEDS_LOGIN),
}


@functools.cache
def certificates():
    authority = tls_files.Authority()
    return {"ssl_certificate_file": str(authority.issue("server")), "ssl_ca_file": str(authority.file)}


def toml(options):
    return [f"{key} = {json.dumps(value)}" for key, value in options.items()]


class Nodes(cluster.Cluster):
    """One node of each role, each with an admin listener. None is started."""

    def __init__(self, roles=ROLES):
        super().__init__(process.workdir("admin-access"), len(roles), admin=True)
        (self.folder / "password").write_text(PASSWORD)
        for member, role in zip(self.members, roles, strict=True):
            member.role = role

    def configure(self, listeners, everywhere, on_brokers, flag=""):
        lines = toml(
            {
                "bootstrap_user": USER,
                "bootstrap_password_file": str(self.folder / "password"),
                "journal_file_bytes": "32MiB",
                **SMALL_INTERNAL_TOPICS,
                **certificates(),
                **everywhere,
            }
        )
        for member in self.members:
            options = {
                "name": member.name,
                "id": member.node_id,
                "roles": member.role,
                "data_directory": str(member.data),
                "peer_listener": f"127.0.0.1:{member.peer_port}",
                "admin_listener": member.admin + flag,
            }
            lines += ["[[node]]", *toml(options)]
            if member.role in ("broker", "both"):
                lines += toml(on_brokers)
                for protocol in listeners:
                    listener = {"host": "127.0.0.1", "port": self.fresh_port()} | (
                        {"protocol": protocol} if protocol else {}
                    )
                    lines += ["[[node.listeners]]", *toml(listener)]
        self.file.write_text("\n".join(lines) + "\n")
        return self

    def start(self):
        for member in self.members:
            member.launch()
        return self


def status(member, path, headers=None):
    check(member.alive(), f"{member.role} has ended: {member.log_text()[-500:]}")
    with contextlib.suppress(OSError):
        return admin_http.get(member.admin_port, path, headers=headers)[0]
    return None


def await_ready(*members):
    for member in members:
        process.wait_until(
            lambda one=member: status(one, "/health/ready") == 200, 60, f"{member.role} to be ready", 0.05
        )


def anonymous(member):
    """The statuses, once none is 503."""

    def attempt():
        console = Console(member.admin_port)
        api = [
            console.send("POST", "records/search", '{"topic": "t"}')[0],
            console.send("POST", "topics/delete", '{"name": "t"}')[0],
        ]
        seen = [
            status(member, "/metrics"),
            status(member, "/v1/cluster"),
            *api,
        ]  # the API is closed until the rules are known
        return 503 not in seen and seen

    return process.wait_until(attempt, 60, f"the rules of {member.role}", 0.05)


def every_role_agrees(listeners, everywhere, on_brokers, outcomes):
    for flag, wanted in zip(("", ",insecure"), outcomes, strict=True):
        with Nodes().configure(listeners, everywhere, on_brokers, flag) as nodes:
            await_ready(*nodes.members)
            for member in nodes.members:
                check_equal(anonymous(member), wanted, f"{member.role}{flag}")
                if wanted[1] == 401:
                    check_equal(status(member, "/health/ok-to-stop"), 401, f"ok-to-stop on {member.role}{flag}")
                process.wait_until(
                    lambda one=member: status(one, "/v1/cluster", LOGIN) == 200, 20, f"a login on {member.role}", 0.05
                )


for name, way in WAYS.items():
    cases.add(name, lambda way=way: every_role_agrees(*way))


@cases.case
def a_controller_is_closed_while_no_broker_has_reported():
    nodes = Nodes(("broker", "controller"))
    broker, controller = nodes.members
    with contextlib.ExitStack() as running:
        nodes.configure([None], {}, {})
        running.push(nodes)
        await_ready(controller.launch())
        check_equal(
            [status(controller, path) for path in ("/v1/overview", "/v2/topics")], [200, 503], "before the first broker"
        )
        await_ready(broker.launch())
        check_equal(anonymous(controller), OPEN[0], "an open cluster")
        broker.kill()
        check_equal(status(controller, "/v1/cluster"), 200, "by the broker's last report")
        controller.kill()
        await_ready(controller.launch())
        process.wait_until(
            lambda: status(controller, "/v1/cluster", LOGIN) == 200 and status(controller, "/metrics") == 503,
            20,
            "the metadata",
        )
        check_equal(
            [status(controller, path) for path in ("/v1/cluster", "/v2/topics", "/")], [503] * 3, "without a report"
        )
        await_ready(broker.launch())
        check_equal(anonymous(controller), OPEN[0], "with the broker back")
        broker.kill()
        nodes.configure([SASL], {}, {})
        await_ready(broker.launch())
        process.wait_until(lambda: anonymous(controller) == NEEDS_LOGIN[0], 20, "the broker's new rules")


@cases.case
def health_shows_paths_only_after_a_login():
    nodes = Nodes(("both",))
    with nodes.configure([SASL], {}, {"extra_data_directories": str(nodes.folder / "hidden")}):
        await_ready(*nodes.members)

        def health(headers):
            return admin_http.get(nodes.members[0].admin_port, "/health", headers=headers)[2]

        process.wait_until(lambda: b"hidden" in health(LOGIN), 20, "the path for a user", 0.05)
        check(b"online" in (page := health(None)) and b"hidden" not in page, page)


@cases.case
def an_insecure_listener_lists_problems_only_to_clients_of_the_cluster():
    def health(member, headers=None):
        return json.loads(admin_http.get(member.admin_port, "/health", headers=headers)[2])

    for protocol in (SASL, None):
        with Nodes(("controller", "broker")).configure([protocol], {}, {}, ",insecure") as nodes:
            await_ready(*nodes.members)
            controller, broker = nodes.members
            wanted = (NEEDS_LOGIN if protocol else OPEN)[1]
            process.wait_until(lambda m=controller, codes=wanted: anonymous(m) == codes, 20, "the broker's rules")
            broker.kill()
            process.wait_until(lambda m=controller: health(m, LOGIN).get("problems"), 60, "a problem", 0.1)
            page = health(controller)
            check_equal((page["problem_count"] > 0, "problems" in page), (True, protocol is None), page)


@cases.case
def a_large_bearer_token_is_accepted():
    provider = IdentityProvider()
    port = process.free_port()
    with SecureNode(admin_listener=f"127.0.0.1:{port}", **provider.node_settings()):
        for groups in (500, 3000):
            token = provider.token(USER, groups=[f"group-{i:04}" for i in range(groups)])
            session = Console(port, headers={"Authorization": f"Bearer {token}"})("session")
            check_equal(
                (session["principal"], len(token) > 9000), (f"User:{USER}", True), f"a token of {len(token)} bytes"
            )


if __name__ == "__main__":
    main(cases)
