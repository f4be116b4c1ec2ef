"""An HTTP service on loopback that records what it is posted."""

import collections
import contextlib
import http.server
import threading
import time

Request = collections.namedtuple("Request", "path headers body time method")


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"] or 0)).decode()
        request = Request(self.path, self.headers, body, time.monotonic(), self.command)
        self.server.requests.append(request)
        status, headers, text = self.server.respond(request)
        data = text if isinstance(text, bytes) else text.encode()
        self.send_response_only(status)
        for name, value in {**headers, "Content-Length": len(data)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(data)

    def do_PUT(self):
        self.do_POST()

    def do_GET(self):
        self.do_POST()


class Service(http.server.ThreadingHTTPServer):
    """respond(request) returns the status, the headers and the body."""

    request_queue_size = 1024

    def __init__(self, respond):
        super().__init__(("127.0.0.1", 0), Handler)
        self.respond, self.requests, self.url = respond, [], f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, *arguments):
        with contextlib.suppress(ConnectionError):  # the node was killed, or has timed out
            super().finish_request(*arguments)

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
