"""The service of microservices.toml. It needs no client library."""

import json
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

CENTS = {"tea": 350, "cake": 420}


class Pricing(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        try:
            order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            status, body = 200, json.dumps({**order, "cents": CENTS[order["item"]] * int(order["count"])})
        except (KeyError, TypeError, ValueError):
            status, body = 422, "an order needs a count of tea or cake"
        self.send_response(status)
        self.end_headers()
        self.wfile.write(body.encode())


ThreadingHTTPServer(("127.0.0.1", 8080), Pricing).serve_forever()
