"""An OAuth 2 server on loopback: its key set, and the client credentials grant for any client with the secret
SECRET."""

import base64
import http.server
import json
import pathlib
import threading
import time

import process

SECRET = "client-secret"
REDIRECTS = {"/moved": "/", "/loop": "/loop"}


def base64url(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path in REDIRECTS:
            self.send_response(302)
            self.send_header("Location", REDIRECTS[self.path])
            self.end_headers()
            return
        if not self.headers["User-Agent"]:
            self.respond(403, {})
            return
        self.respond(200 if self.server.is_available else 503, {"keys": [self.server.jwk]})

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        client, _, secret = base64.b64decode(self.headers["Authorization"].split()[1]).decode().partition(":")
        if secret == SECRET:
            self.respond(200, {"access_token": self.server.token(client), "expires_in": 600})
        else:
            self.respond(401, {"error": "invalid_client"})

    def respond(self, status, document):
        body = json.dumps(document).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class IdentityProvider(http.server.ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}/"
        self.key = pathlib.Path(process.workdir("oauth")) / "key.pem"
        self.is_available = True
        self.rotate_key()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def rotate_key(self):
        process.run(["openssl", "genrsa", "-out", self.key, "2048"])
        modulus = process.run(["openssl", "rsa", "-in", self.key, "-noout", "-modulus"]).stdout.decode().split("=")[1]
        self.jwk = {"kty": "RSA", "kid": modulus[:16], "n": base64url(bytes.fromhex(modulus)), "e": "AQAB"}

    def token(self, user, **overrides):
        now = int(time.time())
        claims = {"iss": self.url, "aud": "kafka", "sub": user, "iat": now, "exp": now + 600, **overrides}
        signed = ".".join(
            base64url(json.dumps(part).encode())
            for part in ({"alg": "RS256", "typ": "at+jwt", "kid": self.jwk["kid"]}, claims)
        )
        return (
            signed
            + "."
            + base64url(process.run(["openssl", "dgst", "-sha256", "-sign", self.key], input=signed.encode()).stdout)
        )

    def node_settings(self):
        return {
            "sasl_enabled_mechanisms": "SCRAM-SHA-256,SCRAM-SHA-512,PLAIN,OAUTHBEARER",
            "sasl_oauthbearer_jwks_endpoint_url": self.url,
            "sasl_oauthbearer_expected_issuer": self.url,
            "sasl_oauthbearer_expected_audience": "kafka",
        }
