"""The chart's value `topology`, from an installation with security on. The cases share one cluster. Start it with
rollout.sh."""

import copy
import os
import signal

import helm
import process
from black_holes import Network, host
from commands import run
from containers import RECORDS, group_volume
from control_plane import ControlPlane, Kubelet, collection
from engine import Container, Image
from job_runner import JobRunner
from monitored import issue_certificates
from report import Cases, check, check_contains, check_equal, expect, main
from tls_files import Authority

cases = Cases("topology")
PASSWORDS = {"admin": 'a \\"b" $(c) ${d}; \\e', "billing": "first"}
SECURITY = {"tls": {"secretName": "server"}, "sasl": {"secretName": "admin"}}
ORDERS = {"name": "orders", "replication_factor": 3, "retention.ms": "30d"}
COPY = {"name": "twos", "type": "copy", "inputs": ["orders"], "outputs": ["found"], "options": {"filter": "two"}}
TOPOLOGY = {
    "topics": [ORDERS, {"name": "found"}],
    "users": [{"name": "billing", "secretName": "shop.users", "secretKey": "billing"}],
    "acls": [
        {"principal": "billing", "topic": "orders", "producer": True},
        {"principal": "native", "topic": ["orders", "found"], "group": "twos", "operations": "all"},
    ],
    "quotas": [{"user": "billing", "producer_byte_rate": "5MiB"}],
    "groups": [{"name": "workers", "max_attempts": 7}],
    "actors": [COPY],
}


class Site:
    def __init__(self):
        network, self.image, self.authority = Network(3), Image(), Authority()
        issue_certificates(self.image.folder / "troupe-certificates", range(3))
        self.clients = Authority()
        server = self.authority.issue("server", alternative_names=f"DNS:*.troupe-nodes.shop.svc,IP:{host(1)}")
        self.secret("server", self.key_pair(server) | {"ca.crt": self.clients.file.read_text()})
        self.certificate = self.clients.issue("operator")
        self.secret("operator", self.key_pair(self.certificate))
        self.secret("admin", {"password": PASSWORDS["admin"] + "\n"})
        self.secret("shop.users", {"billing": PASSWORDS["billing"]})
        self.values = {**SECURITY, "topology": TOPOLOGY}
        self.api, self.stopped = ControlPlane(), []
        objects = helm.objects_of(helm.render(SECURITY))
        self.kubelet = Kubelet(self.api, self.image, network, objects, self.stopped.append)
        JobRunner(self.api, self.image, self.kubelet.errors)

    @staticmethod
    def key_pair(file):
        key, mark, certificate = file.read_text().partition("-----BEGIN CERTIFICATE")
        return {"tls.key": key, "tls.crt": mark + certificate}

    def secret(self, name, files):
        group_volume(self.image.folder / name, 0, files, 0o600)

    def release(self, *flags, code=0, others=None, **topology):
        """What Helm prints. The values are kept if it succeeds."""
        values = self.values | (others or {}) | {"topology": self.values["topology"] | topology}
        said = self.api.helm("upgrade", "--install", *flags, values=values, code=code).text
        check_equal(self.kubelet.errors, [], "errors of the kubelet")
        self.values = self.values if code else values
        return said

    def client(self, user):
        login = self.image.folder / f"{user}.properties"
        login.write_text(
            f"security.protocol={'SASL_SSL' if self.values['sasl'] else 'PLAINTEXT'}\nsasl.mechanism=SCRAM-SHA-256\n"
            f"sasl.username={user}\nsasl.password={PASSWORDS[user]}\nssl.ca.location=/ca.pem\n"
            f"ssl.keystore.location=/own.pem\nbootstrap.servers={host(1)}:9092\n"
        )
        self.certificate.chmod(0o644)
        files = {"/login": login, "/ca.pem": self.authority.file, "/own.pem": self.certificate}
        mounts = {target: (source, "ro") for target, source in files.items()}
        return Container(self.image, user, mounts=mounts, env={"TROUPE_COMMAND_CONFIG": "/login"})

    def troupe(self, *arguments, user="admin", input=None):
        return self.client(user).run("troupe", *arguments, input=input).decode()

    def records(self, topic):
        return self.troupe("consume", topic, "--from", "beginning", "--until-end")

    def state(self):
        """The names of all resources, and the config that the cases change."""
        lists = [self.troupe(kind, "list").splitlines() for kind in ("topic", "user", "actor")]
        names = [sorted(line.split()[0] for line in lines if not line.startswith("_")) for lines in lists]
        retention = [line for line in self.troupe("topic", "describe", "orders").splitlines() if "retention.ms" in line]
        return names, self.troupe("acl", "list"), retention


@cases.case
def a_mistake_stops_the_installation_before_it_creates_a_node(site):
    said = site.release(code=1, topics=[{"name": "orders", "partitons": 3}])
    check_contains(said, "did you mean 'partitions'", "line 2: {name = ")
    check_equal(site.api.must("GET", collection("apps/v1", "statefulsets"))["items"], [], "StatefulSets")
    run(helm.program(), "uninstall", "troupe", *site.api.helm_flags)


@cases.case
def an_installation_creates_everything(site):
    said = site.release()
    check_contains(said, "STATUS: deployed", "REVISION: 1", "The cluster matches the file")
    site.troupe("produce", "orders", user="billing", input=RECORDS)
    expect(lambda: site.records("found"), "two\n", "the actor's output")
    refused = process.run(site.client("billing").argv(["troupe", "produce", "found"]), 120, RECORDS)
    check_contains(refused.stderr.decode().lower(), "authoriz")
    check_contains(site.troupe("group", "config", "workers"), "share.delivery.count.limit", "7")
    check_contains(site.troupe("quota", "list"), "billing")
    check(
        not any(password in helm.render(site.values) + said for password in PASSWORDS.values()), "a password is shown"
    )


@cases.case
def an_upgrade_changes_a_topic_and_a_password_without_a_restart(site):
    check_contains(site.release(), "No changes")
    PASSWORDS["billing"] = "second"
    (site.image.folder / "shop.users/billing").write_text("second")
    said = site.release(topics=[ORDERS, {"name": "found", "partitions": 2}])
    check_contains(said, "update user billing: done", "update topic found: done")
    check_contains(site.troupe("topic", "list", user="billing"), "orders")
    check_equal(site.stopped, [], "stopped pods")


@cases.case
def a_bad_topology_changes_nothing(site):
    before = site.state()
    for section, entry, message in (
        ("topics", {"name": "wide", "replication_factor": 4}, "the number of brokers is 3"),
        ("topics", {"name": "cold", "remote.storage.enable": True}, "object_store"),
        ("actors", COPY | {"name": "lost", "inputs": ["ordres"]}, "the missing topic 'ordres'"),
        ("users", {"name": "audit", "secretName": "shop.users"}, "no password for user 'audit'"),
    ):
        bad = copy.deepcopy(site.values["topology"])
        bad["topics"].append({"name": "added"})
        bad["acls"].append({"principal": "billing", "topic": "added", "producer": True})
        bad[section].append(entry)
        check_contains(site.release(code=1, **bad), message)
        check_equal(site.state(), before, f"the cluster after {entry}")


@cases.case
def removing_entries_revokes_access_and_discarding_needs_consent(site):
    (topics, _, actors), _, retention = site.state()
    said = site.release(topics=[{"name": "found"}], users=[], acls=[], actors=[], allowDataLoss=True)
    check_contains(said, "delete topic orders", "needs --prune", "delete user billing: done")
    before = site.state()
    check_equal((before[0][0], before[0][2], before[2]), (topics, actors, retention), "the topics and actors")
    check("billing" not in before[1], "the ACL of a removed user")
    shorter = [ORDERS | {"retention.ms": "2d"}]
    check_contains(site.release(code=1, topics=shorter, allowDataLoss=False), "topology.allowDataLoss=true")
    check_equal(site.state(), before, "the cluster")
    check_equal(site.records("orders"), RECORDS.decode(), "records")
    check_contains(site.release(topics=shorter, allowDataLoss=True), "update topic orders: done")


@cases.case
def removing_the_last_entries_revokes_them(site):
    kept = site.values["topology"]["topics"]
    check_contains(site.release(topics=[], quotas=[], groups=[]), "delete quota", ": done")
    check_contains(site.troupe("quota", "list"), "no quotas")
    site.release(topics=kept)


@cases.case
def a_pod_that_stays_down_is_named(site):
    site.kubelet.broken.add(1)
    site.kubelet.containers[1].stop(signal.SIGKILL)
    check_contains(site.release(code=1, waitSeconds=5), "troupe-1.troupe-nodes.shop.svc is not ready after 5 s")
    site.kubelet.broken.clear()


@cases.case
def it_follows_a_change_of_the_security_settings(site):
    mutual = {"tls": {"secretName": "server", "requireClientCertificate": True}}
    said = site.release("--wait", others=mutual, clientSecretName="operator", topics=[{"name": "mutual"}])
    check_contains(said, "create topic mutual: done")
    check_equal(sorted(site.stopped), [0, 1, 2], "stopped pods")
    # Without --wait, the hook starts during the rollout.
    said = site.release(others={"tls": {}, "sasl": {}}, clientSecretName="", topics=[{"name": "plain"}])
    check_contains(said, "create topic plain: done")
    check_equal(site.records("orders"), RECORDS.decode(), "records")


if __name__ == "__main__":
    check(os.getpid() == 1, "this test needs its own namespaces: use rollout.sh")
    os.umask(0o022)
    main(cases, Site())
