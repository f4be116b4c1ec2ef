"""Requests to a node's admin listener."""

import contextlib
import http.client


def get(port, path, method="GET", headers=None, deadline_s=20):
    """(status, headers, body)"""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=deadline_s)) as connection:
        connection.request(method, path, headers=headers or {})
        response = connection.getresponse()
        return response.status, response.headers, response.read()
