"""The pricing service of microservices.toml, as a WSGI application. It also serves the shop's page."""

import json
from collections.abc import Callable
from pathlib import Path
from socketserver import ThreadingMixIn
from typing import Any
from wsgiref.simple_server import WSGIServer, make_server

CENTS = {"tea": 350, "cake": 420}


def application(request: dict[str, Any], start_response: Callable[..., object]) -> list[bytes]:
    if request["REQUEST_METHOD"] == "GET":
        start_response("200 OK", [("Content-Type", "text/html; charset=utf-8")])
        return [Path(__file__).with_name("shop.html").read_bytes()]
    try:
        order = json.loads(request["wsgi.input"].read(int(request["CONTENT_LENGTH"])))
        status, body = "200 OK", json.dumps({**order, "cents": CENTS[order["item"]] * int(order["count"])})
    except KeyError, TypeError, ValueError:
        status, body = "422 Unprocessable Content", "an order needs a count of tea or cake"
    start_response(status, [])
    return [body.encode()]


class Server(ThreadingMixIn, WSGIServer):
    """A browser keeps idle connections open, which would block a single thread."""

    daemon_threads = True


if __name__ == "__main__":
    make_server("127.0.0.1", 8000, application, Server).serve_forever()
