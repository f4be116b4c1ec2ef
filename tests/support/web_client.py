"""A client of http_listener, and nodes that have one."""

import base64
import contextlib
import dataclasses
import http.client
import json
import resource
import socket
import time

import cluster
import console_api
import node
import process
from report import check, check_equal

# `accounts` adds each number to a balance. `gate` holds its replies until it gets the message "open".
TOPOLOGY = """
[[topic]]
name = "payments"
partitions = 3

[[topic]]
name = "balances"
partitions = 3

[[topic]]
name = "failed"

[[topic]]
name = "knocks"

[[actor]]
name = "accounts"
type = "lua"
inputs = ["payments"]
outputs = ["balances"]
dead_letter_topic = "failed"
options.script = '''
function handle(record, state)
  if record.type == "echo" then return record.value end
  if record.type == "headers" then return record.headers end
  state.cents = (state.cents or 0) + (tonumber(record.value) or error("not a number"))
  troupe.send("balances", record.key, state)
  if state.cents < 0 then troupe.refuse(402, {missing = -state.cents}) end
  return state
end
'''

[[actor]]
name = "gate"
type = "lua"
inputs = ["knocks"]
options.script = '''
function handle(record, state)
  if record.value == "open" then
    troupe.reply(state.waiting, "opened")
  else
    state.waiting = troupe.reply_later()
  end
end
'''
"""
SETTINGS = {"allow_scripts": "true", "group_initial_rebalance_delay_ms": 0, **console_api.SMALL_INTERNAL_TOPICS}
LOGIN = ("alice", "a-long-password-1")
LINES = {"Content-Type": "application/x-ndjson"}


@dataclasses.dataclass
class Response:
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    @property
    def json(self):
        return json.loads(self.body)


class Stream:
    """Server-sent events. `last_id` is what a browser would resume with."""

    def __init__(self, connection, response):
        self.connection, self.response, self.last_id = connection, response, None
        self.first_block = self.read_block()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.response.close()
        self.connection.close()

    def read_block(self):
        """The fields up to the next empty line; None at the end of the stream."""
        fields = {}
        while (line := self.response.readline()) != b"\n":
            if not line.endswith(b"\n"):
                return None
            name, _, value = line[:-1].decode().partition(": ")
            fields[name] = value
        self.last_id = fields["id"]
        return fields

    def event(self):
        """(type, data); None at the end of the stream."""
        deadline = time.monotonic() + 120  # heartbeats keep the socket from timing out
        while fields := self.read_block():
            check(time.monotonic() < deadline, "the stream has neither an event nor an end")
            if "data" in fields:
                return fields.get("event", "message"), json.loads(fields["data"])
        return None

    def records(self, count):
        events = [self.event() for _ in range(count)]
        check_equal([one for one in events if not one or one[0] != "message"], [], "events that are no records")
        return [data for _, data in events]

    def values(self, count):
        return [record["value"] for record in self.records(count)]


class Web:
    def __init__(self, port, login=None, tls=None, headers=None, source=None):
        """`login` is (user, password), `tls` an SSL context, and `source` the loopback address to connect from."""
        self.port, self.tls, self.headers, self.source = port, tls, dict(headers or {}), source and (source, 0)
        if login:
            self.headers["Authorization"] = "Basic " + base64.b64encode(":".join(login).encode()).decode()

    def connect(self):
        if self.tls:
            return http.client.HTTPSConnection("127.0.0.1", self.port, timeout=60, context=self.tls)
        return http.client.HTTPConnection("127.0.0.1", self.port, timeout=60, source_address=self.source)

    def send(self, method, target, body=None, headers=None):
        with contextlib.closing(self.connect()) as connection:
            connection.request(method, target, body, self.headers | (headers or {}))
            response = connection.getresponse()
            return Response(response.status, response.headers, response.read())

    def get(self, target, headers=None):
        return self.send("GET", target, None, headers)

    def post(self, target, body="", headers=None):
        return self.send("POST", target, body, headers)

    def ok(self, target, body=None, headers=None):
        """A POST if there is a body."""
        response = self.get(target, headers) if body is None else self.post(target, body, headers)
        check_equal(response.status, 200, f"{target}: {response.body[:300]}")
        return response

    def refuses(self, status, words, target, body=None, headers=None):
        response = self.get(target, headers) if body is None else self.post(target, body, headers)
        check_equal((response.status, words in response.json["error"]), (status, True), f"{target}: {response.body}")
        return response

    def follow(self, target, last_id=None):
        connection = self.connect()
        connection.request("GET", target, headers=self.headers | ({"Last-Event-ID": last_id} if last_id else {}))
        response = connection.getresponse()
        if response.status != 200:
            raise ConnectionError(f"{target}: {response.status} {response.read()}")
        return Stream(connection, response)

    def start_request(self, target, body=None, announced=None, lines=""):
        """A socket on which the request has been sent, and whose response has not been read. `lines` are headers."""
        connection = socket.create_connection(("127.0.0.1", self.port), 60, self.source)
        method = "GET" if body is None else "POST"
        length = announced or len(body or b"")
        head = f"{method} {target} HTTP/1.1\r\nHost: localhost\r\n{lines}Content-Length: {length}\r\n\r\n"
        connection.sendall(head.encode() + (body or b""))
        return connection

    def await_ready(self):
        def is_ready():
            with contextlib.suppress(OSError):
                return self.get("/health/ready").status == 200

        process.wait_until(is_ready, 60, "http_listener")
        return self


def response_on(connection):
    response = http.client.HTTPResponse(connection)
    response.begin()
    return Response(response.status, response.headers, response.read())


def allow_many_sockets():
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)


def start_actors(broker, web):
    file = broker.folder / "actors.toml"
    file.write_text(TOPOLOGY)
    broker.run("apply", file, deadline_s=90)
    web.await_ready().ok("/actors/accounts/first?type=echo&timeout=60s", "1")


class WebNode(node.Node):
    """Runs TOPOLOGY."""

    def __init__(self, **settings):
        self.web = Web(process.free_port())
        listeners = {
            "http_listener": f"127.0.0.1:{self.web.port}",
            "admin_listener": f"127.0.0.1:{process.free_port()}",
        }
        super().__init__(process.workdir("web"), settings={**SETTINGS, **listeners, **settings})

    def __enter__(self):
        start_actors(self.start(), self.web)
        return self

    def metric(self, name):
        lines = Web(self.admin_port).ok("/metrics").body.decode().splitlines()
        return next(float(line.split()[-1]) for line in lines if line.startswith(name + " "))


class WebCluster(cluster.Cluster):
    """Three nodes that run TOPOLOGY. Each member has a client, `web`."""

    def __init__(self, authority=None):
        """With an `authority`, the listeners use TLS and need the login LOGIN."""
        super().__init__(process.workdir("web"), settings=SETTINGS, admin=True)
        if authority:
            (self.folder / "password").write_text(LOGIN[1])
            certificate = authority.issue("node", alternative_names="IP:127.0.0.1,DNS:troupe.example.com")
            self.settings |= {
                "ssl_certificate_file": f'"{certificate}"',
                "bootstrap_user": f'"{LOGIN[0]}"',
                "bootstrap_password_file": f'"{self.folder}/password"',
            }
        for member in self.members:
            member.web = Web(self.fresh_port(), authority and LOGIN, authority and authority.context())
            member.lines = [f'http_listener = "127.0.0.1:{member.web.port}{",tls" if authority else ""}"']
        self.write()

    def __enter__(self):
        start_actors(self.start(), self.members[0].web)
        self.await_settled()
        return self
