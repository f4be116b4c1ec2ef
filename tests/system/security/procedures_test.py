"""Two tasks of docs/runbooks.md on loopback: securing a running cluster, and replacing a lost password."""

import json

import process
import report
import tls_files
from cluster import Cluster
from commands import troupe
from report import check, check_equal
from secure_node import client_properties

cases = report.Cases("procedures")


class MigratingCluster(Cluster):
    def __init__(self):
        super().__init__(process.workdir("procedures"))
        self.authority = tls_files.Authority()
        self.certificate = self.authority.issue("server")
        self.secure = {member: self.fresh_port() for member in self.members}

    def restart(self, members, anonymous):
        """One at a time, with SASL_SSL and ACLs. `anonymous` adds the PLAINTEXT listener and makes its clients super
        users."""
        for member in members:
            check_equal(member.stop(), 0, "exit code")
            users = ["User:admin", *(["User:ANONYMOUS"] if anonymous else [])]
            member.lines = [
                "authorizer_enable = true",
                f"super_users = {json.dumps(users)}",
                f'ssl_certificate_file = "{self.certificate}"',
            ]
            self.write()
            ports = {**({"PLAINTEXT": member.port} if anonymous else {}), "SASL_SSL": self.secure[member]}
            listeners = ", ".join(
                f'{{protocol = "{protocol}", host = "127.0.0.1", port = {port}}}' for protocol, port in ports.items()
            )
            self.file.write_text(
                self.file.read_text().replace(f'listen = "{member.address}"', f"listeners = [{listeners}]")
            )
            member.log.unlink()
            member.launch()
            process.wait_until(
                lambda m=member: "node: ready" in m.log_text() or not m.alive(), 60, f"the restart of {member.name}"
            )
            check(member.alive(), member.log_text())

    def set_password(self, verb, user, password, member):
        (self.folder / "password").write_text(password)
        member.run("user", verb, user, "--password-file", self.folder / "password")

    def login(self, user, password):
        path = self.folder / f"{password}.properties"
        settings = {
            **client_properties("SASL_SSL", self.authority),
            "sasl.username": user,
            "sasl.password": password,
            "bootstrap.servers": ",".join(f"127.0.0.1:{port}" for port in self.secure.values()),
        }
        path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        return "--command-config", path


@cases.case
def a_running_cluster_is_secured_and_a_lost_password_replaced():
    with MigratingCluster() as cluster:
        alice, admin = cluster.login("alice", "alice-secret"), cluster.login("admin", "admin-secret")
        cluster.create_topic("orders")
        cluster.run("produce", "orders", input=b"open\n")

        cluster.restart(cluster.members, anonymous=True)
        for user in ("admin", "alice"):
            cluster.set_password("create", user, f"{user}-secret", cluster.members[0])
        cluster.run("acl", "add", "--user", "alice", "--producer", "--topic", "orders")
        cluster.run("produce", "orders", input=b"old-listener\n")
        troupe("produce", "orders", *alice, input=b"new-listener\n")

        cluster.restart(cluster.members, anonymous=False)
        check(not any(member.answers() for member in cluster.members), "a PLAINTEXT listener is still open")
        troupe("produce", "orders", *alice, input=b"secured\n")
        check("authoriz" in troupe("user", "list", *alice, code=1).text.lower(), "alice is no administrator")
        check_equal(
            troupe("consume", "orders", "--from", "beginning", "--until-end", *admin).out.split(),
            ["open", "old-listener", "new-listener", "secured"],
            "records",
        )

        cluster.restart(cluster.members[-1:], anonymous=True)
        cluster.set_password("alter", "admin", "new-secret", cluster.members[-1])
        cluster.restart(cluster.members[-1:], anonymous=False)
        check("alice" in troupe("user", "list", *cluster.login("admin", "new-secret")).out, "the new password")
        check("uthentication failed" in troupe("user", "list", *admin, code=1).text, "the lost password")


if __name__ == "__main__":
    report.main(cases)
