"""Upgrades, evictions and deletions of the installed chart. The cases share one cluster. Start it with rollout.sh."""

import os
import signal
import time

import helm
import process
import wire
from black_holes import Network, host
from containers import check_records, write
from control_plane import PODS, ControlPlane, Kubelet, collection
from engine import Image
from monitored import issue_certificates
from report import Cases, check, check_contains, check_equal, main

cases = Cases("rollout")
SET = collection("apps/v1", "statefulsets") + "/troupe"
RATE = "follower.replication.throttled.rate"
HOLD_S = 12  # twice what the hook takes in a healthy cluster


class Site:
    def __init__(self):
        network, image = Network(4), Image()
        issue_certificates(image.folder / "troupe-certificates", range(4))
        self.values = {"replicas": 3, "options": {"log_retention_ms": 10**9}}
        self.api, self.stopped, self.unsafe = ControlPlane(), [], []
        self.kubelet = Kubelet(self.api, image, network, helm.objects_of(helm.render({})), self.judge_stop)
        self.pods = self.kubelet.containers
        self.api.helm("install", values=self.values)
        self.await_settled()
        write(self.pods[0], 3)
        self.pods[0].run(
            "troupe",
            "topic",
            "create",
            "bulk",
            "--replication-factor",
            3,
            "--config",
            "follower.replication.throttled.replicas=*",
        )
        self.pods[0].run("troupe", "topic", "create", "single", "--replication-factor", 1)

    def in_sync(self, ordinal):
        with wire.Connection(9092, host=host(ordinal + 1)) as connection:
            return set.intersection(
                *(set(isr) for topic in ("orders", "bulk") for _, isr in connection.in_sync(topic).values())
            )

    def judge_stop(self, ordinal):
        others = set(range(3)) - {ordinal}
        try:
            is_safe = all(map(self.kubelet.runs, others)) and others <= self.in_sync(ordinal)
        except OSError, AttributeError:
            is_safe = False
        self.stopped.append(ordinal)
        if not is_safe:
            self.unsafe.append(ordinal)

    def wait(self, condition, what):
        def holds():
            check_equal(self.kubelet.errors, [], "errors of the kubelet")
            return condition()

        process.wait_until(holds, 120, what, step_s=0.5)

    def await_settled(self):
        def is_settled():
            now, pods = self.api.must("GET", SET), self.api.pods().values()
            status = now["status"]
            return (
                status.get("observedGeneration") == now["metadata"]["generation"]
                and status.get("readyReplicas") == len(pods) == self.values["replicas"]
                and status.get("updatedReplicas") == len(pods)
                and not any("deletionTimestamp" in pod["metadata"] for pod in pods)
            )

        self.wait(is_settled, "ready pods of the newest revision")

    def verdict(self):
        """The pods that were stopped, and those that should not have been."""
        self.await_settled()
        check_records(self.pods[0])
        found, self.stopped, self.unsafe = (self.stopped, self.unsafe), [], []
        return found

    def roll(self):
        self.api.must(
            "PATCH", SET, {"spec": {"template": {"metadata": {"annotations": {"restartedAt": str(time.time())}}}}}
        )

    def upgrade(self, **values):
        self.values.update(values)
        self.api.helm("upgrade", values=self.values)

    def crash(self, ordinal):
        self.kubelet.broken.add(ordinal)
        self.pods[ordinal].stop(signal.SIGKILL)

    def evict(self, ordinal):
        body = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": f"troupe-{ordinal}"}}
        return self.api.call("POST", f"{PODS}/troupe-{ordinal}/eviction", body)[0]

    def check_held(self, ordinal, reason):
        self.wait(lambda: self.stopped or reason in self.pods[ordinal].log.read_text(), f"the log line '{reason}'")
        time.sleep(HOLD_S)
        check_equal(self.stopped, [], f"pods stopped although {reason}")


@cases.case
def a_rollout_waits_for_a_node_that_is_down_and_then_catching_up(site):
    site.crash(0)
    site.pods[1].run("troupe", "cluster", "config", "alter", "--config", f"{RATE}=1000")
    site.pods[1].run("troupe", "produce", "bulk", input=(b"x" * 100_000 + b"\n") * 40)
    site.upgrade(options={"log_retention_ms": 1234567890})
    site.check_held(2, "node 0 is down")
    check("deletionTimestamp" in site.api.pods()[2]["metadata"], "the controller has deleted a second pod")
    site.kubelet.broken.clear()
    site.check_held(2, "node 0 is catching up")
    check_equal(site.api.must("GET", SET)["status"]["readyReplicas"], 2, "ready pods, including the one that is held")
    check_equal(site.evict(1), 429, "an eviction")
    site.pods[1].run("troupe", "cluster", "config", "alter", "--reset", RATE)
    check_equal(site.verdict(), ([2, 1, 0], []), "stopped pods, and unsafe stops")
    check_contains(
        site.pods[0].run("troupe", "cluster", "config", "describe", "--broker", 0, "--json").decode(), "1234567890"
    )


@cases.case
def a_broker_is_added_and_removed_without_restarts(site):
    site.upgrade(replicas=4)
    check_equal(site.verdict(), ([], []), "stopped pods, and unsafe stops")
    for change, message in (({"replicas": 3}, "allowScaleDown"), ({"controllers": 1}, "cannot change from 3")):
        check_contains(site.api.helm("upgrade", values={**site.values, **change}, code=1).err, message)
    site.pods[0].run("troupe", "cluster", "drain", 3)
    site.upgrade(replicas=3, allowScaleDown=True)
    check_equal(site.verdict(), ([3], []), "stopped pods, and unsafe stops")
    site.pods[0].await_success("troupe", "cluster", "unregister", 3)


@cases.case
def an_eviction_and_a_rollout_take_turns(site):
    site.wait(lambda: site.evict(0) == 201, "an eviction")
    site.roll()
    stopped, unsafe = site.verdict()
    check_equal((sorted(stopped), unsafe), ([0, 1, 2], []), "stopped pods, and unsafe stops")


@cases.case
def all_pods_return_after_a_crash_or_a_deletion(site):
    for ordinal in range(3):
        site.crash(ordinal)
    site.wait(lambda: not site.api.must("GET", SET)["status"].get("readyReplicas"), "no ready pod")
    site.kubelet.broken.clear()
    site.await_settled()
    site.api.must("DELETE", PODS)
    check_equal(sorted(site.verdict()[0]), [0, 1, 2], "stopped pods")


@cases.case
def without_the_hook_a_rollout_stops_a_second_node(site):
    """Shows that these tests can fail."""
    template = site.api.must("GET", SET)["spec"]["template"]
    del template["spec"]["containers"][0]["lifecycle"]
    site.api.must("PATCH", SET, {"spec": {"template": template}})
    check_equal(site.verdict(), ([2, 1, 0], []), "the last rollout with the hook")
    site.crash(0)
    site.roll()
    site.wait(lambda: site.unsafe, "an unsafe stop")


if __name__ == "__main__":
    check(os.getpid() == 1, "this test needs its own namespaces: use rollout.sh")
    os.umask(0o022)
    main(cases, Site())
