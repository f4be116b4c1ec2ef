"""Many clients that log in to a SecureNode at once, with TLS and SCRAM, on one thread."""

import base64
import functools
import hashlib
import hmac
import selectors
import socket
import ssl
import time

import wire
from report import check, check_equal
from secure_node import PASSWORD, SASL_AUTHENTICATE, SASL_HANDSHAKE, USER, sized

salted_password = functools.cache(functools.partial(hashlib.pbkdf2_hmac, "sha256", PASSWORD.encode()))


def _when_readable(call, *args):
    while True:
        try:
            return call(*args)
        except ssl.SSLWantReadError:
            yield


def _request(client, api, version, body):
    client.send(sized(wire.header(api, version) + body))
    response = yield from _when_readable(client.recv, 4096)
    check_equal(response[8:10], b"\0\0", "the error code of a login")
    return response


def _log_in(client):
    """Yields whenever it waits for the node."""
    yield from _when_readable(client.do_handshake)
    yield from _request(client, SASL_HANDSHAKE, 1, wire.string("SCRAM-SHA-256"))
    first = f"n={USER},r=client{client.fileno()}".encode()
    challenge = (yield from _request(client, SASL_AUTHENTICATE, 0, sized(b"n,," + first)))[16:]
    nonce, salt, iterations = challenge.split(b",")
    key = hmac.digest(salted_password(base64.b64decode(salt[2:]), int(iterations[2:])), b"Client Key", "sha256")
    last = b"c=biws," + nonce
    signature = hmac.digest(hashlib.sha256(key).digest(), b",".join([first, challenge, last]), "sha256")
    proof = bytes(a ^ b for a, b in zip(key, signature, strict=True))
    yield from _request(client, SASL_AUTHENTICATE, 0, sized(last + b",p=" + base64.b64encode(proof)))


def log_in_all(broker, count, stack, deadline_s=60):
    """Fails if a client is refused, or none gets in for `deadline_s`. They stay until the ExitStack closes."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE  # so that they cost less than the node
    end = time.monotonic() + deadline_s
    with selectors.DefaultSelector() as waiting:
        while count or waiting.get_map():
            check(time.monotonic() < end, f"{count + len(waiting.get_map())} clients have not logged in")
            for _ in range(min(count, 100)):  # a long round would make the started clients miss their timeout
                plain = socket.create_connection(("127.0.0.1", broker.ports["SASL_SSL"]), deadline_s)
                plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                plain.setblocking(False)
                client = stack.enter_context(context.wrap_socket(plain, do_handshake_on_connect=False))
                if not next(login := _log_in(client), True):
                    waiting.register(client, selectors.EVENT_READ, login)
                count -= 1
            for ready, _ in waiting.select(0 if count else 1):
                if next(ready.data, True):
                    waiting.unregister(ready.fileobj)
                    end = time.monotonic() + deadline_s
