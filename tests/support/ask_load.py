"""Asks and streams on the actor `accounts` of web_client.TOPOLOGY, which go on while nodes are killed."""

import concurrent.futures
import contextlib
import http.client
import itertools
import threading
import time

import process
from report import check, check_equal, expect

KEYS = 20
LOST = (OSError, http.client.HTTPException)


class AskLoad:
    """Each client adds 1 to an account again and again, and repeats a request until it has a reply. Each stream
    follows the balances, and resumes at the next of `fronts` when it ends."""

    def __init__(self, fronts, clients, streams=1, pause_s=0):
        self.fronts, self.clients, self.pause_s = fronts, clients, pause_s
        self.is_over = threading.Event()
        self.replies, self.repeats = [], []
        self.streams = [[] for _ in range(streams)]  # the events of each

    def __enter__(self):
        for stream in range(len(self.streams)):
            threading.Thread(target=self.follow, args=(stream,), daemon=True).start()
        self.pool = concurrent.futures.ThreadPoolExecutor(self.clients)
        self.askers = [self.pool.submit(self.ask, client) for client in range(self.clients)]
        return self

    def __exit__(self, *_):
        self.stop()

    def stop(self):
        self.is_over.set()
        self.pool.shutdown()
        for asker in self.askers:
            asker.result()

    def fronts_in_turn(self, first):
        return itertools.islice(itertools.cycle(self.fronts), first, None)

    def ask(self, client):
        fronts, key = self.fronts_in_turn(client), f"k{client % KEYS}"
        connection = next(fronts).connect()
        for number in itertools.takewhile(lambda _: not self.is_over.wait(self.pause_s), itertools.count()):
            deadline = time.monotonic() + 120
            while time.monotonic() < deadline:
                with contextlib.suppress(*LOST):
                    connection.request(
                        "POST",
                        f"/actors/accounts/{key}",
                        "1",
                        {"Idempotency-Key": f"{client}-{number}", **self.fronts[0].headers},
                    )
                    response = connection.getresponse()
                    body = response.read()
                    if response.status == 200:
                        self.replies.append((key, int(body[len('{"cents":') : -1])))
                        break
                    check(response.status in (502, 503, 504), f"{response.status}: {body}")
                self.repeats.append(client)
                connection.close()
                connection = next(fronts).connect()
                time.sleep(0.05)
            else:
                raise AssertionError(f"client {client} got no reply")
        connection.close()

    def follow(self, number):
        last_id = None
        for front in self.fronts_in_turn(number):
            with contextlib.suppress(*LOST), front.follow("/topics/balances?from=beginning", last_id) as stream:
                while event := stream.event():
                    last_id = stream.last_id
                    if event[1]["key"] == "last":
                        return
                    self.streams[number].append((event[1]["key"], event[1]["value"]["cents"]))
            time.sleep(0.05)

    def await_progress(self):
        wanted = len(self.replies) + 5 * self.clients
        process.wait_until(lambda: len(self.replies) >= wanted, 120, "more replies")

    def verify(self):
        """Once the clients have stopped: each request was applied once, and each stream has shown each balance once."""
        for key in (f"k{number}" for number in range(min(KEYS, self.clients))):
            replies = sorted(cents for of, cents in self.replies if of == key)
            check_equal(replies, list(range(1, len(replies) + 1)), f"the replies for {key}")
            for front in self.fronts:
                check_equal(front.await_ready().ok(f"/actors/accounts/{key}").json, {"cents": len(replies)}, key)
        for events in self.streams:
            expect(events.__len__, len(self.replies), "the number of events")
            check_equal(sorted(events, key=lambda one: one[0]), sorted(self.replies), "each key's events, in order")
        self.fronts[0].ok("/actors/accounts/last", "0")
        check(self.repeats, "no request was repeated")
        return f"{len(self.replies)} requests, {len(self.repeats)} repeats"
