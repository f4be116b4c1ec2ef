"""An S3 server that costs next to no CPU time, and so stands for one on another machine. It checks no signature or
checksum.

  memory_store.py PORT LATENCY_MS keep|discard crc32c|md5

"discard" drops the content of data objects. The last argument is the checksum that it makes a broker choose.
"""

import http.server
import os
import re
import resource
import socket
import sys
import tempfile
import time
import urllib.parse
from typing import ClassVar

CHUNK_BYTES = 1 << 20


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    objects: ClassVar[dict] = {}  # key -> a file in memory, which is closed with its last reference
    latency_s, discards, knows_crc = 0.0, False, False

    def log_message(self, *_):
        pass

    def begin(self):
        time.sleep(self.latency_s)
        self.url = urllib.parse.urlsplit(self.path)
        return "".join(self.url.path.split("/", 2)[2:])

    def respond(self, status, size_bytes=0, **headers):
        self.send_response(status)
        for name, value in {"content_length": size_bytes, **headers}.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()

    def respond_with(self, status, text):
        self.respond(status, len(text))
        self.wfile.write(text.encode())

    def do_PUT(self):
        key, size_bytes = self.begin(), int(self.headers["content-length"])
        if (
            "content-md5" in self.headers and "x-amz-checksum-crc32c" in self.headers and self.knows_crc
        ):  # the broker's probe
            self.rfile.read(size_bytes)
            self.respond_with(400, "<Error><Code>BadDigest</Code></Error>")
            return
        content = tempfile.TemporaryFile(dir="/dev/shm", buffering=0)
        left = size_bytes - content.write(self.rfile.read1(min(size_bytes, 1 << 16)))
        flags, chunk = (
            socket.MSG_TRUNC if self.discards and key.endswith(".data") else 0,
            memoryview(bytearray(min(left, CHUNK_BYTES))),
        )
        while left and (count := self.connection.recv_into(chunk, min(left, len(chunk)), flags | socket.MSG_WAITALL)):
            left -= count if flags else content.write(chunk[:count])
        if not left:
            content.truncate(size_bytes)
            self.objects[key] = content
            self.respond(200)

    def do_GET(self):
        key = self.begin()
        if not key:
            return self.list_objects(urllib.parse.parse_qs(self.url.query).get("prefix", [""])[0])
        if not (content := self.objects.get(key)):
            return self.respond_with(404, "<Error><Code>NoSuchKey</Code></Error>")
        size_bytes = os.fstat(content.fileno()).st_size
        first, last = map(int, re.findall(r"\d+", self.headers.get("range", f"0-{size_bytes - 1}")))
        self.respond(
            206 if "range" in self.headers else 200,
            last + 1 - first,
            content_range=f"bytes {first}-{last}/{size_bytes}",
        )
        while first <= last:
            first += os.sendfile(self.connection.fileno(), content.fileno(), first, last + 1 - first)
        return None

    def list_objects(self, prefix):
        rows = [
            f"<Contents><Key>{key}</Key><Size>{os.fstat(content.fileno()).st_size}</Size></Contents>"
            for key, content in self.objects.copy().items()
            if key.startswith(prefix)
        ]
        self.respond_with(200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{''.join(rows)}</ListBucketResult>")

    def do_DELETE(self):
        self.objects.pop(self.begin(), None)
        self.respond(204)

    def do_POST(self):
        self.begin()
        for key in re.findall("<Key>(.*?)</Key>", self.rfile.read(int(self.headers["content-length"])).decode()):
            self.objects.pop(key, None)
        self.respond_with(200, "<DeleteResult></DeleteResult>")


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 256


if __name__ == "__main__":
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    Handler.latency_s, Handler.discards = int(sys.argv[2]) / 1000, sys.argv[3] == "discard"
    Handler.knows_crc = sys.argv[4] == "crc32c"
    Server(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
