"""A client of the console's /v2/ routes, and the data that its tests need."""

import base64
import contextlib
import http.client
import json
import time
import urllib.parse

import cluster
import process
import wire
from report import check, check_equal

SMALL_INTERNAL_TOPICS = {"offsets_topic_num_partitions": 3, "transaction_state_log_num_partitions": 1}


class Console:
    def __init__(self, port, login=None, headers=None):
        """`login` is USER:PASSWORD."""
        self.port, self.headers = port, {"Content-Type": "application/json", **(headers or {})}
        if login:
            self.headers["Authorization"] = "Basic " + base64.b64encode(login.encode()).decode()

    def send(self, method, target, body=None):
        """(status, JSON)"""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)) as connection:
            connection.request(method, "/v2/" + target, body, self.headers)
            response = connection.getresponse()
            return response.status, json.load(response)

    def request(self, route, arguments):
        """Routes with a slash take POST. Repeats while the cluster is not ready."""

        def attempt():
            response = (
                self.send("POST", route, json.dumps(arguments))
                if "/" in route
                else self.send("GET", f"{route}?{urllib.parse.urlencode(arguments, quote_via=urllib.parse.quote)}")
            )
            return response[0] != 503 and response

        return process.wait_until(attempt, 60, route, 0.1)

    def __call__(self, route, **arguments):
        status, body = self.request(route, arguments)
        check_equal(status, 200, f"{route}: {body}")
        return body

    def until(self, accept, route, **arguments):
        def attempt():
            status, body = self.request(route, arguments)
            return status == 200 and accept(body) and body

        return process.wait_until(attempt, 60, f"{route} {arguments}", 0.1)

    def refuses(self, status, words, route, **arguments):
        got, body = self.request(route, arguments)
        check(got == status and words in body["error"], f"{route} {str(arguments)[:200]}: {got} {body}")


def three_nodes(**settings):
    """(a cluster that is not started, the port of node 1's admin listener); the other nodes have none."""
    made = cluster.Cluster(process.workdir("console"), settings={**SMALL_INTERNAL_TOPICS, **settings})
    for member in made.members:
        member.lines = [f'rack = "r{member.node_id}"']
    port = made.fresh_port()
    made.members[0].admin = f"127.0.0.1:{port}"
    made.write()
    return made, port


def produce(broker, topic, texts, partition=0, time_ms=None):
    batch = wire.batch([text.encode() for text in texts], first_time=time_ms or int(time.time() * 1000))
    with broker.connect_leader(topic, partition) as connection:
        connection.await_leadership(topic, partition)
        check_equal(connection.produce(topic, partition, batch)[0], 0, "Produce")
