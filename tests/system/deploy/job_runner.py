"""Plays the kubelet for the pods of Jobs: runs each to its end, and serves its log to the API server."""

import http.server
import ssl
import threading
import time

from containers import container_of
from control_plane import PODS, collection
from tls_files import Authority

NODE = "jobs"


class Logs(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        """The path ends with the namespace, the pod and the container."""
        self.send_response(200)
        self.end_headers()
        self.wfile.write(self.server.logs[self.path.split("/")[3]].read_bytes())

    def log_message(self, *_):
        pass


class JobRunner:
    def __init__(self, api, image, errors):
        self.api, self.image, self.errors = api, image, errors
        self.server, tls = http.server.HTTPServer(("127.0.0.1", 0), Logs), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(Authority().issue(NODE))
        self.server.socket, self.server.logs = tls.wrap_socket(self.server.socket, server_side=True), {}
        status = {
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": self.server.server_port}},
        }
        api.must("POST", "/api/v1/nodes", {"metadata": {"name": NODE}, "status": status})
        for target in (self.server.serve_forever, self.watch):
            threading.Thread(target=target, daemon=True).start()

    def watch(self):
        while True:
            time.sleep(0.5)
            try:
                for pod in self.api.must("GET", f"{PODS}?labelSelector=job-name")["items"]:
                    if "nodeName" not in pod["spec"]:
                        self.run(pod["metadata"]["name"], pod["spec"])
            except Exception as error:  # the test's thread reports it
                self.errors.append(repr(error))

    def run(self, name, spec):
        self.api.must("POST", f"{PODS}/{name}/binding", {"metadata": {"name": name}, "target": {"name": NODE}})
        maps = self.api.must("GET", collection("v1", "configmaps"))["items"]
        container = container_of(self.image, spec, {f"ConfigMap/{one['metadata']['name']}": one for one in maps}, name)
        self.server.logs[name] = container.log
        phase = "Failed" if container.start().process.wait(600) else "Succeeded"
        self.api.must("PATCH", f"{PODS}/{name}/status", {"status": {"phase": phase}})
