"""A minimal S3 client, independent of Troupe's, with which tests inspect and damage a bucket."""

import hashlib
import hmac
import http.client
import ssl
import time
import urllib.parse
import xml.etree.ElementTree


class S3Client:
    def __init__(self, port, bucket, region, key, secret, ca_file=None):
        self.port, self.bucket, self.region, self.key, self.secret, self.ca_file = (
            port,
            bucket,
            region,
            key,
            secret,
            ca_file,
        )

    def _signed(self, method, path, query, headers):
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        headers = dict(sorted({**headers, "host": f"127.0.0.1:{self.port}", "x-amz-date": now}.items()))
        names, scope = ";".join(headers), [now[:8], self.region, "s3", "aws4_request"]
        canonical = [
            method,
            path,
            query,
            *(f"{name}:{value}" for name, value in headers.items()),
            "",
            names,
            headers["x-amz-content-sha256"],
        ]
        text = ["AWS4-HMAC-SHA256", now, "/".join(scope), hashlib.sha256("\n".join(canonical).encode()).hexdigest()]
        signature = f"AWS4{self.secret}".encode()
        for part in [*scope, "\n".join(text)]:
            signature = hmac.digest(signature, part.encode(), "sha256")
        return {
            **headers,
            "authorization": f"AWS4-HMAC-SHA256 Credential={self.key}/{'/'.join(scope)}, "
            f"SignedHeaders={names}, Signature={signature.hex()}",
        }

    def request(self, method, key="", query=None, body=b"", headers=None):
        """Returns the status and the body. Names of headers are in lower case."""
        path = urllib.parse.quote(f"/{self.bucket}/{key}" if key else f"/{self.bucket}")
        query = urllib.parse.urlencode(sorted((query or {}).items()), quote_via=urllib.parse.quote)
        headers = {"x-amz-content-sha256": hashlib.sha256(body).hexdigest(), **(headers or {})}
        if self.ca_file:
            context = ssl.create_default_context(cafile=self.ca_file)
            connection = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=30, context=context)
        else:
            connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        try:
            connection.request(
                method, f"{path}?{query}" if query else path, body, self._signed(method, path, query, headers)
            )
            response = connection.getresponse()
            return response.status, response.read()
        finally:
            connection.close()

    def _expect(self, method, key, **arguments):
        status, body = self.request(method, key, **arguments)
        if status // 100 != 2:
            raise AssertionError(f"{method} {self.bucket}/{key}: HTTP {status} {body[:400]!r}")
        return body

    def get(self, key):
        return self._expect("GET", key)

    def put(self, key, content):
        self._expect("PUT", key, body=content)

    def delete(self, key):
        self._expect("DELETE", key)

    def list(self, prefix=""):
        """The size of each object whose key starts with the prefix."""
        sizes, query = {}, {"list-type": "2", "prefix": prefix}
        while True:
            page = xml.etree.ElementTree.fromstring(self._expect("GET", "", query=query))
            sizes |= {entry.findtext("{*}Key"): int(entry.findtext("{*}Size")) for entry in page.findall("{*}Contents")}
            if page.findtext("{*}IsTruncated") != "true":
                return sizes
            query["continuation-token"] = page.findtext("{*}NextContinuationToken")
