"""A real etcd, API server and controller manager on loopback, and a kubelet that runs the image in namespaces."""

import json
import pathlib
import secrets
import signal
import ssl
import threading
import time
import urllib.error
import urllib.request

import helm
import process
from black_holes import host
from containers import pod_container
from report import check

NAMESPACE = "shop"


def collection(version, plural):
    return f"/{'api' if version == 'v1' else 'apis'}/{version}/namespaces/{NAMESPACE}/{plural}"


PODS = collection("v1", "pods")


class ControlPlane:
    def __init__(self):
        self.folder, self.token = pathlib.Path(process.workdir("kubernetes")), secrets.token_hex()
        self.url, certificate = "https://127.0.0.1:6443", self.folder / "apiserver.crt"
        self.helm_flags = ["--kubeconfig", self.folder / "kubeconfig", "--namespace", NAMESPACE]
        (self.folder / "tokens").write_text(f"{self.token},test,1,system:masters\n")
        (self.folder / "kubeconfig").write_text(
            json.dumps(
                {
                    "apiVersion": "v1",
                    "kind": "Config",
                    "current-context": "test",
                    "users": [{"name": "test", "user": {"token": self.token}}],
                    "clusters": [
                        {"name": "test", "cluster": {"server": self.url, "certificate-authority": str(certificate)}}
                    ],
                    "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
                }
            )
        )
        process.run(["openssl", "genrsa", "-out", self.folder / "accounts.key", 2048]).check_returncode()
        self.launch("etcd")
        self.launch(
            "kube-apiserver",
            "--etcd-servers=http://127.0.0.1:2379",
            "--bind-address=127.0.0.1",
            "--advertise-address=10.77.0.254",
            "--cert-dir=.",
            "--token-auth-file=tokens",
            "--service-account-key-file=accounts.key",
            "--service-account-issuer=test",
            "--service-account-signing-key-file=accounts.key",
            "--service-cluster-ip-range=10.78.0.0/24",
            "--disable-admission-plugins=ServiceAccount",
            "--endpoint-reconciler-type=none",
        )

        def is_ready():
            try:
                self.tls = ssl.create_default_context(cafile=certificate)
                return self.call("GET", "/api/v1/namespaces/default")[0] == 200
            except OSError:
                return False

        process.wait_until(is_ready, 300, "the API server", step_s=0.5)
        self.launch(
            "kube-controller-manager",
            "--kubeconfig=kubeconfig",
            "--leader-elect=false",
            "--secure-port=0",
            "--controllers=statefulset,job,disruption,garbagecollector",
        )
        self.must("POST", "/api/v1/namespaces", {"metadata": {"name": NAMESPACE}})

    def launch(self, *argv):
        process.launch(argv, self.folder / f"{argv[0]}.log", cwd=self.folder)

    def call(self, method, path, body=None):
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        request = urllib.request.Request(
            self.url + path,
            body and json.dumps(body).encode(),
            method=method,
            headers={"Authorization": f"Bearer {self.token}", "Content-Type": kind},
        )
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=self.tls)
        )
        try:
            with opener.open(request, timeout=60) as response:
                return response.status, json.load(response)
        except urllib.error.HTTPError as refusal:
            return refusal.code, refusal.read().decode()

    def must(self, method, path, body=None):
        status, answer = self.call(method, path, body)
        check(status < 300, f"{method} {path}: {status} {answer}")
        return answer

    def helm(self, *arguments, values, code=0):
        return helm.run(*arguments, "troupe", helm.CHART, *self.helm_flags, values=values, code=code)

    def pods(self):
        brokers = self.must("GET", f"{PODS}?labelSelector=app.kubernetes.io/name%3Dtroupe")["items"]
        return {int(pod["metadata"]["name"].rsplit("-", 1)[1]): pod for pod in brokers}


class Kubelet:
    """One thread for each ordinal. `before_stop(ordinal)` is called right before SIGTERM; containers in `broken` do not
    start."""

    def __init__(self, api, image, network, objects, before_stop):
        self.api, self.before_stop, self.broken, self.errors = api, before_stop, set(), []
        ordinals = range(len(network.holders))
        self.containers = [pod_container(image, objects, f"troupe-{i}", network.holders[i + 1]) for i in ordinals]
        image.set_hosts({f"troupe-{i}.troupe-nodes.{NAMESPACE}.svc": host(i + 1) for i in ordinals})
        for ordinal in ordinals:
            threading.Thread(target=self.run, args=(ordinal,), daemon=True).start()

    def runs(self, ordinal):
        return self.containers[ordinal].process is not None and self.containers[ordinal].process.poll() is None

    def run(self, ordinal):
        path, hook = f"{PODS}/troupe-{ordinal}", None
        while True:
            time.sleep(0.5)
            try:
                status, pod = self.api.call("GET", path)
                if status != 200:
                    continue
                if "nodeName" not in pod["spec"]:
                    self.api.call(
                        "POST",
                        f"{path}/binding",
                        {"metadata": {"name": f"troupe-{ordinal}"}, "target": {"name": f"host-{ordinal}"}},
                    )
                elif "deletionTimestamp" in pod["metadata"]:
                    hook = self.terminate(ordinal, path, pod, hook)
                else:
                    self.keep_running(ordinal, path, pod)
            except Exception as error:  # the test's thread reports it
                self.errors.append(repr(error))

    def keep_running(self, ordinal, path, pod):
        if not self.runs(ordinal) and ordinal not in self.broken:
            volume, _ = self.containers[ordinal].mounts["/etc/troupe/config"]
            for name, text in self.api.must("GET", collection("v1", "configmaps") + "/troupe")["data"].items():
                (volume / name).write_text(text)
            self.containers[ordinal].start()
        (container,) = pod["spec"]["containers"]
        probe, ports = (
            container["readinessProbe"]["httpGet"],
            {port["name"]: port["containerPort"] for port in container["ports"]},
        )
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                f"http://{host(ordinal + 1)}:{ports[probe['port']]}{probe['path']}", timeout=5
            ):
                ready = "True"
        except OSError:
            ready = "False"
        if [one["status"] for one in pod["status"].get("conditions", []) if one["type"] == "Ready"] != [ready]:
            condition = {
                "type": "Ready",
                "status": ready,
                "lastTransitionTime": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()),
            }
            self.api.call("PATCH", f"{path}/status", {"status": {"phase": "Running", "conditions": [condition]}})

    def terminate(self, ordinal, path, pod, hook):
        """Returns the preStop hook while it runs."""
        container = self.containers[ordinal]
        command = pod["spec"]["containers"][0].get("lifecycle", {}).get("preStop", {}).get("exec", {}).get("command")
        if self.runs(ordinal) and command:
            hook = hook or process.launch(container.argv(command), container.log.with_suffix(".hook"))
            if hook.poll() is None:
                return hook
        if self.runs(ordinal):
            self.before_stop(ordinal)
            container.stop(signal.SIGTERM)
        if hook:
            hook.wait(60)
        self.api.call("DELETE", path, {"gracePeriodSeconds": 0, "preconditions": {"uid": pod["metadata"]["uid"]}})
        return None
