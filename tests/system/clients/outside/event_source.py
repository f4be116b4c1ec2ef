"""As event_source.js, with httpx-sse, which leaves reconnecting to its user: event_source.py URL"""

import contextlib
import sys
import time

import httpx
from httpx_sse import connect_sse

headers = {}
with httpx.Client(timeout=60, trust_env=False) as client:
    while True:
        with (
            contextlib.suppress(httpx.TransportError),
            connect_sse(client, "GET", sys.argv[1], headers=headers) as source,
        ):
            print("open", flush=True)
            for event in source.iter_sse():
                headers = {"Last-Event-ID": event.id}
                if event.event == "message":
                    print(event.data, flush=True)
        time.sleep(1)
