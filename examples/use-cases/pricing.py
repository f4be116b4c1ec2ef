"""The service of microservices.toml, as a WSGI application. It needs no client library."""

import json
from collections.abc import Callable
from typing import Any
from wsgiref.simple_server import make_server

CENTS = {"tea": 350, "cake": 420}


def application(request: dict[str, Any], start_response: Callable[..., object]) -> list[bytes]:
    try:
        order = json.loads(request["wsgi.input"].read(int(request["CONTENT_LENGTH"])))
        status, body = "200 OK", json.dumps({**order, "cents": CENTS[order["item"]] * int(order["count"])})
    except (KeyError, TypeError, ValueError):
        status, body = "422 Unprocessable Content", "an order needs a count of tea or cake"
    start_response(status, [])
    return [body.encode()]


if __name__ == "__main__":
    make_server("127.0.0.1", 8080, application).serve_forever()
