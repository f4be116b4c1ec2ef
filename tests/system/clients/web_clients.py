"""Libraries for server-sent events, and the log shippers of docs/webhooks.md, against http_listener."""

import contextlib
import json
import re
import shutil

import fault_proxy
import manual
import process
from libraries import HERE, npm_program
from packages import environment
from report import Skip, check_equal, expect
from web_client import WebNode

NPM_PACKAGES = [
    "eventsource2@npm:eventsource@2.0.2",
    "eventsource3@npm:eventsource@3.0.7",
    "eventsource4@npm:eventsource@4.0.0",
    "event-source-polyfill@1.0.31",
    "winston@3.19.0",
]


def javascript(*arguments):
    return npm_program("web", NPM_PACKAGES, *arguments)


FOLLOWERS = {
    "eventsource_2": lambda: javascript(HERE / "event_source.js", "eventsource2"),
    "eventsource_3": lambda: javascript(HERE / "event_source.js", "eventsource3"),
    "eventsource_4": lambda: javascript(HERE / "event_source.js", "eventsource4"),
    "polyfill": lambda: javascript(HERE / "event_source.js", "event-source-polyfill"),
    "httpx_sse": lambda: [environment("httpx-sse", ["httpx==0.29.0", "httpx-sse==0.4.3"]), HERE / "event_source.py"],
}


@contextlib.contextmanager
def running(argv, log):
    child = process.launch(argv, log, errors_path=log.with_suffix(".errors"))
    try:
        yield
    finally:
        child.kill()
        child.wait()


def follows_through_lost_connections(argv):
    """The first connection is lost before any record, so the client has only the position to resume with."""
    values = ["during", "x" * 200_000, "after"]
    with WebNode() as node, fault_proxy.Proxy(node.web.port) as proxy:
        node.create_topic("orders")
        log = node.folder / "follower.log"

        def lines():
            return log.read_text().split("\n")[:-1]

        def received():
            return [json.loads(line)["value"] for line in lines() if line != "open"]

        with running([*argv, f"http://127.0.0.1:{proxy.port}/topics/orders"], log):
            expect(lines, ["open"], "the first connection")
            for count, value in enumerate(values, 1):
                proxy.fail()
                node.web.ok("/topics/orders", value)
                proxy.heal()
                expect(received, values[:count], "the records")


def excerpt(language, node):
    page = (manual.ROOT / "docs/webhooks.md").read_text()
    return re.search(rf"^```{language}\n(.*?)^```", page, re.S | re.M)[1].replace("8080", str(node.web.port))


def logged(node):
    return sorted((row["key"], json.loads(row["value"])["message"]) for row in node.consume("logs", "--json").rows)


def web_winston(_):
    with WebNode() as node:
        node.create_topic("logs", 3)
        program = f"""const winston = require("winston");
            const logger = winston.createLogger({{ transports: [{excerpt("js", node)}] }});
            for (let i = 0; i < 30; ++i) logger.info(`line ${{i}} é`, {{ user: {{ id: i % 3 }} }});"""
        with running(javascript("-e", program), node.folder / "winston.log"):
            expect(lambda: logged(node), sorted((str(i % 3), f"line {i} é") for i in range(30)), "the records")


def web_syslog_ng(_):
    program = shutil.which("syslog-ng") or shutil.which("syslog-ng", path="/usr/sbin")
    if not program:
        raise Skip("syslog-ng is missing: apt-get install syslog-ng-core syslog-ng-mod-http")
    with WebNode() as node:
        node.create_topic("logs", 3)
        folder, messages = node.folder, [(f"web{i % 3}", f'line "{i}" é') for i in range(1_200)]
        (folder / "input").write_text("".join(f"<13>Jan  4 10:00:00 {host} shop: {text}\n" for host, text in messages))
        (folder / "syslog-ng.conf").write_text(
            f'@version: 3.38\noptions {{ keep-hostname(yes); }};\nsource lines {{ file("{folder}/input"); }};\n'
            f"{excerpt('conf', node)}log {{ source(lines); destination(troupe); flags(flow-control); }};\n"
        )
        files = [f"--{option}={folder}/syslog-ng.{option}" for option in ("persist-file", "pidfile", "control")]
        argv = [program, "--foreground", "--stderr", "--no-caps", f"--cfgfile={folder}/syslog-ng.conf", *files]
        with running(argv, folder / "syslog-ng.log"):
            expect(lambda: len(logged(node)), len(messages), "the number of records")
        check_equal(logged(node), sorted(messages), "the records")


def add_cases(cases):
    for name, follower in FOLLOWERS.items():
        cases.add(f"web_{name}", lambda _, follower=follower: follows_through_lost_connections(follower()))
    cases.case(web_winston)
    cases.case(web_syslog_ng)
