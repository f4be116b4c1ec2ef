"""A cluster with everything that the alert rules and the Grafana dashboard look at."""

import re

import admin_http
import cluster
import linked
import node
import process
from commands import troupe

DEPLOY = node.ROOT / "deploy"
SETTINGS = {"metrics_group_interval_ms": 200, "offsets_topic_num_partitions": 3, "group_initial_rebalance_delay_ms": 0}
ACTOR = """
[[topic]]
name = "copies"

[[actor]]
name = "copier"
type = "copy"
inputs = ["orders"]
outputs = ["copies"]
"""


def issue_certificates(folder, ids):
    for arguments in (["authority", folder], *(["node", folder, "--node", one] for one in ids)):
        troupe("cert", *arguments)


def scrape(broker):
    return admin_http.get(broker.admin_port, "/metrics")[2].decode()


def values(brokers, name, **labels):
    """Of the matching series of all brokers."""
    return [
        float(value)
        for broker in brokers
        for written, value in re.findall(rf"^{name}(\{{.*\}})? (\S+)$", scrape(broker), re.M)
        if all(f'{key}="{text}"' in written for key, text in labels.items())
    ]


def await_sum(brokers, wanted, name, **labels):
    process.wait_until(
        lambda: (found := values(brokers, name, **labels)) and sum(found) == wanted,
        60,
        f"{name}{labels} = {wanted}",
        step_s=0.1,
    )


class MonitoredCluster(cluster.Cluster):
    """Each of the three partitions of "orders" has ten records. The group "billing" is at offsets 1, 2 and 3."""

    def __init__(self):
        super().__init__(
            process.workdir("monitored"), settings={**SETTINGS, "broker_session_timeout_ms": 10000}, admin=True
        )
        issue_certificates(self.folder / "certs", (1, 2, 3))
        self.settings["tls_directory"] = f'"{self.folder}/certs"'
        self.settings["object_store"] = f'"file://{self.folder}/store"'
        self.settings.update(
            authorizer_enable="true", super_users='"User:ANONYMOUS;User:native"'
        )  # the sampler needs no ACL
        self.write()
        self.link_source = linked.single_node("link-source")

    def __exit__(self, *_):
        super().__exit__()
        self.link_source.kill()

    def start(self):
        super().start()
        first = self.members[0]
        self.create_topic("orders", 3)
        for partition in range(3):
            first.command("produce", "orders", "-p", partition, input=b"x\n" * 10)
            self.commit("billing", "orders", partition + 1, partition=partition)
        (self.folder / "actor.toml").write_text(ACTOR)
        first.command("apply", self.folder / "actor.toml")
        await_sum(self.members, 0, "troupe_group_lag", group="copier")
        await_sum(self.members, 0, "troupe_tier_failing_partitions", topic="__consumer_offsets")
        self.link_source.start().create_topic("mirrored")
        first.command("link", "create", "old", "--source", self.link_source.address)
        await_sum(self.members, 0, "troupe_link_lag", link="old", topic="mirrored")
        return self
