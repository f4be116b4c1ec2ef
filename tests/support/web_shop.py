"""A node that runs the web shop of the guide to microservices. Its files differ from the examples only in their ports."""

import contextlib
import re
import sys

import manual
import node
import process
from web_client import Web


class Shop(node.Node):
    def __init__(self, env=None):
        super().__init__(process.workdir("shop"), env=env)
        self.web, self.pages = Web(process.free_port()), Web(process.free_port())
        self.file = self.folder / "microservices.toml"
        ports = {"8080": self.web.port, "8000": self.pages.port}
        for name in ("microservices.toml", "pricing.py", "shop.html"):
            text = (manual.ROOT / "examples/use-cases" / name).read_text()
            (self.folder / name).write_text(re.sub("8080|8000", lambda found: str(ports[found[0]]), text))

    def argv(self):
        place = ["--data", self.data, "--listen", self.address]
        return [self.binary, "node", self.file, *place, "--set", "admin_listener=off"]

    @contextlib.contextmanager
    def service(self, script, port):
        server = process.launch([sys.executable, script], self.folder / "service.log")
        try:
            Web(port).await_ready()
            yield
        finally:
            server.kill()
            server.wait()
