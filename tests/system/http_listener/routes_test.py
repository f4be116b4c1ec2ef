"""The routes of http_listener on one node."""

import concurrent.futures
import gzip
import json
import socket
import time
import urllib.parse

import console_api
import process
import transaction_wire
from report import Cases, check, check_equal, expect, main
from web_client import LINES, TOPOLOGY, Web, WebNode, response_on

cases = Cases("http-routes")


@cases.case
def an_ask_returns_the_reply_and_a_get_the_state(node):
    web = node.web
    web.refuses(404, "no key 'ada'", "/actors/accounts/ada")
    reply = web.ok("/actors/accounts/ada", "100")
    check_equal((reply.body, reply.headers["Content-Type"]), (b'{"cents":100}', "application/json"), "the reply")
    check_equal(web.ok("/actors/accounts/ada", iter([b"2", b"0"])).json, {"cents": 120}, "a chunked body")
    check_equal(web.ok("/actors/accounts/ada").json, {"cents": 120}, "the state")
    check_equal(web.ok("/actors/accounts/ada?store=state").json, {"cents": 120}, "a named store")
    web.refuses(404, "store 'other'", "/actors/accounts/ada?store=other")
    web.refuses(400, "no instance 7", "/actors/accounts/ada?instance=7")
    for value, kind in (
        (b"<html>\r\nX-Forged: 1", "text/plain; charset=utf-8"),
        (b"\xff\0", "application/octet-stream"),
    ):
        reply = web.ok("/actors/accounts/ada?type=echo", value)
        check_equal((reply.body, reply.headers["Content-Type"]), (value, kind), "an echo")


@cases.case
def keys_are_the_same_everywhere(node):
    for key in ("Ada Lovelace", "a+b", "a/b?c#d%", "é"):
        node.web.ok("/actors/accounts/" + urllib.parse.quote(key, safe="+"), "1")
        check_equal(node.run("actor", "get", "accounts", key).json, {"cents": 1}, key)
        query = urllib.parse.urlencode({"name": "accounts", "key": key})
        check_equal(len(console_api.Console(node.admin_port).send("GET", f"entries?{query}")[1]["entries"]), 1, query)


@cases.case
def a_repeat_with_an_idempotency_key_has_no_effect(node):
    once = {"Idempotency-Key": "salary"}
    check_equal([node.web.ok("/actors/accounts/bob", "5", once).json for _ in range(2)], [{"cents": 5}] * 2, "replies")
    node.web.refuses(422, "another value", "/actors/accounts/bob", "6", once)
    node.web.refuses(400, "255 bytes", "/actors/accounts/bob", "6", {"Idempotency-Key": "x" * 256})
    for _ in range(2):
        node.web.ok("/topics/payments?key=bob", "1\n2\n", {**LINES, "Idempotency-Key": "tips"})
    check_equal(node.web.ok("/actors/accounts/bob", "0").json, {"cents": 8}, "after a repeated write to its input")


@cases.case
def a_repeated_write_with_an_idempotency_key_gives_one_record(node):
    node.create_topic("once")
    first, repeat = (node.web.ok("/topics/once", "a\nb\n", {**LINES, "Idempotency-Key": "1"}).json for _ in range(2))
    check_equal(repeat, first, "the offsets of the repeat")
    node.web.ok("/topics/once", "a\nb\n", {**LINES, "Idempotency-Key": "2"})
    node.web.ok("/topics/once", "c", {"Idempotency-Key": "1"})
    check_equal(sorted(node.values("once")), ["a", "a", "b", "b", "c"], "the records")


@cases.case
def mistakes_are_named(node):
    web = node.web
    web.refuses(422, "not a number", "/actors/accounts/eve", "much")
    web.refuses(404, "no key", "/actors/accounts/eve")
    for body in (None, "1"):
        web.refuses(404, "does not exist", "/actors/acounts/eve", body)
        web.refuses(404, "no topic", "/topics/none", body)
        web.refuses(404, "/actors/NAME/KEY", "/actors/accounts", body)
        web.refuses(400, "unknown parameter 'partition'", "/topics/payments?partition=1", body)
    for path in ("/", "/metrics", "/v2/topics", "/health/pre-stop"):
        web.refuses(404, "no such route", path)
    for timeout in ("soon", "0", "2m"):
        web.refuses(400, "timeout", f"/actors/accounts/eve?timeout={timeout}", "1")
    web.refuses(415, "Content-Encoding", "/topics/payments", "1", {"Content-Encoding": "br"})
    web.refuses(400, "__consumer_offsets", "/topics/__consumer_offsets", "1")
    response = web.send("DELETE", "/topics/payments")
    check_equal((response.status, response.headers["Allow"]), (405, "GET, HEAD, POST"), "another method")


@cases.case
def what_the_nodes_file_declares_is_404_only_once_it_is_deleted(_):
    starting = WebNode()
    file = starting.folder / "declared.toml"
    file.write_text(TOPOLOGY)
    plain_argv = starting.argv()
    starting.argv = lambda: [*plain_argv, file, "--without-topics"]
    try:
        web = starting.launch().web.await_ready()
        for body in (None, "1"):
            web.refuses(503, "declares it", "/topics/payments", body)
            web.refuses(503, "does not exist", "/actors/accounts/ada", body)
            web.refuses(404, "no topic", "/topics/other", body)
        starting.create_topic("payments")
        starting.run("topic", "delete", "payments", "--yes")
        process.wait_until(lambda: web.send("GET", "/topics/payments").status == 404, 20, "404 for a deleted topic")
    finally:
        starting.kill()


@cases.case
def a_timeout_leaves_the_outcome_unknown(node):
    node.run("actor", "pause", "accounts")
    expect(lambda: node.web.get("/actors/accounts/ada").status, 503, "reading a paused actor")
    check_equal(
        console_api.Console(node.admin_port).send("GET", "entries?name=accounts&key=ada")[0], 503, "/v2/entries"
    )
    once = {"Idempotency-Key": "late"}
    response = node.web.refuses(504, "may still take effect", "/actors/accounts/cy?timeout=1s", "3", once)
    check_equal(response.json["outcome"], "unknown", "the outcome")
    node.run("actor", "resume", "accounts")
    check_equal(node.web.ok("/actors/accounts/cy?timeout=60s", "3", once).json, {"cents": 3}, "the repeat")


@cases.case
def an_ask_of_a_stateless_actor_says_that_it_was_written(node):
    file = node.folder / "stateless.toml"
    file.write_text(
        '[[topic]]\nname = "plain"\n[[actor]]\nname = "plain"\ntype = "lua"\ninputs = ["plain"]\n'
        'options.script = "function handle(record) end"\n'
    )
    node.run("apply", file, deadline_s=90)
    response = node.web.refuses(409, "stateless", "/actors/plain/k?timeout=60s", "1")
    check_equal((response.json["outcome"], node.values("plain")), ("unknown", ["1"]), "the outcome")


@cases.case
def a_body_is_one_record_or_one_for_each_line(node):
    node.create_topic("written")
    traced = {"traceparent": "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"}
    check_equal(
        node.web.ok("/topics/written?key=a+b", b"\xff\r\n", traced).json,
        {"offsets": [{"partition": 0, "offset": 0}]},
        "one",
    )
    node.web.ok("/topics/written", "")
    lines = node.web.ok(
        "/topics/written",
        b'\xef\xbb\xbf{"n":1}\r\n\r\n{"n":2}',
        {"Content-Type": "Application/X-NDJSON; charset=utf-8"},
    )
    check_equal([one["offset"] for one in lines.json["offsets"]], [2, 3], "lines")
    check_equal(node.web.ok("/topics/written", "\n", LINES).json, {"offsets": []}, "no line")
    rows = node.consume("written", "--json").rows
    check_equal(
        [(row["key"], row.get("value_base64") or row["value"]) for row in rows],
        [("a b", "/w0K"), (None, ""), (None, '{"n":1}'), (None, '{"n":2}')],
        "the records",
    )
    check_equal(rows[0]["headers"], [{"key": "traceparent", "value": traced["traceparent"]}], "the headers")
    for name in ("ndjson", "jsonl", "jsonlines", "x-jsonlines"):
        written = node.web.ok("/topics/written", "1\n2\n", {"Content-Type": f"application/{name}"})
        check_equal(len(written.json["offsets"]), 2, f"records of application/{name}")
    asked = node.web.ok("/topics/written?split=lines", "[1]\n[2]\n", {"Content-Type": "application/json"})
    check_equal(len(asked.json["offsets"]), 2, "records of split=lines")
    node.web.refuses(415, "UTF-16", "/topics/written", "1\n2\n".encode("utf-16"), LINES)


@cases.case
def a_body_may_be_an_array_compressed_and_keyed_by_a_field(node):
    web = node.web
    node.create_topic("shipped")
    body = b'\xef\xbb\xbf[{"user": {"id": 7}, "n": 1.50},\r\n"a \\u00e9", {"user": {"id": "ada"}}]'
    headers = {"Content-Encoding": "GZIP", "X-Source": "web1", "X-Other": "1", "Idempotency-Key": "k"}
    target = "/topics/shipped?split=array&key_field=user.id&headers=X-Source"
    check_equal(web.ok(target, gzip.compress(body), headers).json["without_key"], 1, "records without the field")
    web.ok("/topics/shipped?key_field=id&key=other", '{"id":1}\n{}', LINES)
    rows = node.consume("shipped", "--json").rows
    check_equal([row["key"] for row in rows], ["7", None, "ada", "1", "other"], "the keys")
    check_equal([row["value"] for row in rows[:2]], ['{"user": {"id": 7}, "n": 1.50}', "a é"], "the values")
    wanted = [{"key": "troupe.idempotency-key", "value": "k/2"}, {"key": "X-Source", "value": "web1"}]
    check_equal(rows[1]["headers"], wanted, "the headers")
    check_equal(web.ok("/topics/shipped?split=array", "[]").json, {"offsets": []}, "no element")
    check_equal(web.ok("/actors/accounts/zip?type=echo", gzip.compress(b"hi"), headers).body, b"hi", "an ask")
    web.refuses(400, "at byte 3", "/topics/shipped?split=array", "[1 2]")
    web.refuses(400, "lines or array", "/topics/shipped?split=words", "[1]")
    web.refuses(400, "key_field", "/topics/shipped?key_field=items[0]", "{}")
    web.refuses(400, "gzip", "/topics/shipped", gzip.compress(body)[:-4], headers)
    web.refuses(400, "credentials", "/topics/shipped?headers=Cookie", "1")
    check_equal(len(node.values("shipped")), 5, "the records after the errors")


@cases.case
def an_ask_passes_the_named_headers_and_a_valid_trace(node):
    trace = {"traceparent": "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", "tracestate": "a=1"}
    target, fixed = "/actors/accounts/ada?type=headers&headers=X-Event", {"troupe.type": "headers", "X-Event": "push"}
    for sent, passed in ((trace, trace), ({**trace, "traceparent": "00-a-b-01"}, {})):
        check_equal(node.web.ok(target, "", {"x-event": "push", **sent}).json, fixed | passed, "the headers")


@cases.case
def a_webhook_passes_its_method_and_any_parameter(node):
    file = node.folder / "echo.toml"
    file.write_text(
        '[[topic]]\nname = "echo"\n[[actor]]\nname = "echo"\ntype = "lua"\ninputs = ["echo"]\n'
        'options.script = "function handle(record, state) return record.headers end"\n'
    )
    node.run("apply", file, deadline_s=90)
    node.web.ok("/actors/echo/k?timeout=60s", "")
    target = "/webhooks/echo/k?headers=X-Event,http.method&hub.challenge=a+b&type=payment&timeout=never"
    query = {"http.query.hub.challenge": "a b", "http.query.type": "payment", "http.query.timeout": "never"}
    for method, body in (("GET", None), ("POST", "1")):
        passed = node.web.ok(target, body, {"X-Event": "push", "http.method": "PUT"}).json
        check_equal(passed, {"X-Event": "push", "http.method": method, **query}, method)
    node.web.refuses(400, "UTF-8", "/webhooks/echo/k?%ff=1")
    node.web.refuses(400, "credentials", "/webhooks/echo/k?headers=Cookie")


@cases.case
def a_refusal_has_its_own_status_and_leaves_no_trace(node):
    def traces():
        return len(node.values("failed")), len(node.values("balances")), node.log_text().count("actor accounts")

    node.web.ok("/actors/accounts/dee", "5")
    before = traces()
    response = node.web.post("/actors/accounts/dee", "-7")
    check_equal((response.status, response.body), (402, b'{"missing":2}'), "the refusal")
    check_equal(response.headers["Content-Type"], "application/json", "its type")
    check_equal((node.web.ok("/actors/accounts/dee").json, traces()), ({"cents": 5}, before), "afterwards")
    node.web.ok("/topics/payments?key=dee", "-7")
    expect(lambda: len(node.values("failed")), before[0] + 1, "the dead letter of a record that is no ask")


@cases.case
def pipelined_requests_in_absolute_form_are_all_answered(node):
    node.create_topic("piped")
    request = "POST http://localhost/topics/piped HTTP/1.1\r\nHost: ignored\r\nContent-Length: 1000\r\n\r\n{:01000}"
    with socket.create_connection(("127.0.0.1", node.web.port), 60) as connection:
        connection.sendall("".join(map(request.format, range(100))).encode())
        connection.shutdown(socket.SHUT_WR)
        check_equal(connection.makefile("rb").read().count(b"HTTP/1.1 200"), 100, "the responses")
    check_equal(list(map(int, node.values("piped"))), list(range(100)), "the records")


@cases.case
def a_rejected_record_fails_only_its_own_request(node):
    node.create_topic("compacted", configs={"cleanup.policy": "compact", "max.message.bytes": "10000"})
    with concurrent.futures.ThreadPoolExecutor(20) as pool:
        statuses = pool.map(
            lambda n: node.web.post("/topics/compacted" + "?key=k" * (n % 2), str(n)).status, range(400)
        )
    check_equal(list(statuses), [422, 200] * 200, "without and with a key")
    check_equal(sorted(map(int, node.values("compacted"))), list(range(1, 400, 2)), "the records")
    response = node.web.refuses(413, "compacted", "/topics/compacted?key=k", "small\n" + "x" * 20_000, LINES)
    check_equal(response.json["offsets"][1], None, "the offset of the rejected line")


@cases.case
def a_stream_starts_where_it_is_told(node):
    node.create_topic("starts")
    console_api.produce(node, "starts", ["a", "b"], time_ms=1_000)
    node.web.ok("/topics/starts", "c\nd", LINES)
    wanted = {
        "": "e",
        "end": "e",
        "beginning": "abcde",
        "1": "bcde",
        "99": "e",
        "-1": "de",
        "-9": "abcde",
        "@-1h": "cde",
        "@2099-01-01": "e",
    }
    streams = {start: node.web.follow("/topics/starts" + (start and f"?from={start}")) for start in wanted}
    node.web.ok("/topics/starts", "e")
    for start, stream in streams.items():
        with stream:
            check_equal("".join(stream.values(len(wanted[start]))), wanted[start], f"from={start}")
    node.web.refuses(400, "not a valid position", "/topics/starts?from=start")
    check_equal(node.web.send("HEAD", "/topics/starts").headers["Content-Type"], "text/event-stream", "HEAD")


@cases.case
def an_event_is_a_record_whatever_its_text(node):
    node.create_topic("texts")
    forged = "x\n\nevent: forged\rdata: 1\n\n"
    with node.web.follow("/topics/texts") as everything, node.web.follow("/topics/texts?key=b") as of_key:
        node.web.ok("/topics/texts?key=" + urllib.parse.quote(forged), forged)
        node.web.ok("/topics/texts?key=b", '{\r\n"n": 12345678901234567890123}')
        node.web.ok("/topics/texts", b"\xff")
        text, structure, binary = everything.records(3)
        check_equal((text["key"], text["value"], binary["value_base64"]), (forged, forged, "/w=="), "the events")
        check(abs(structure.pop("timestamp") / 1000 - time.time()) < 600, "the timestamp")
        check_equal(
            structure,
            {"partition": 0, "offset": 1, "key": "b", "value": {"n": 12345678901234567890123}, "headers": []},
            "JSON",
        )
        check_equal(of_key.records(1)[0]["offset"], 1, "the first record of the key")


@cases.case
def a_stream_resumes_without_a_gap_or_a_repeat(node):
    node.create_topic("resumed", 3)
    with node.web.follow("/topics/resumed") as stream:
        last_id = stream.last_id
    for number in range(60):
        if number == 30:
            node.run("topic", "alter", "resumed", "--partitions", 5, "--yes")
        node.web.ok(f"/topics/resumed?key={number}", f"{number}a\n{number}b", LINES)
    seen = []
    while len(seen) < 120:
        with node.web.follow("/topics/resumed?from=end", last_id) as stream:
            seen += stream.values(15)
            last_id = stream.last_id
    check_equal(sorted(seen), sorted(node.values("resumed")), "the values")
    topic_id, *points = last_id.split(".")
    check(all("-" in one for one in points), f"{last_id} lacks an epoch")
    id_of_0_9 = ".".join([topic_id, *(one.partition("-")[0] for one in points)])
    with node.web.follow(f"/topics/resumed?from={id_of_0_9}") as stream:
        node.web.ok("/topics/resumed", "next")
        check_equal(stream.values(1), ["next"], "an id in the URL")
    with node.web.follow(f"/topics/resumed?from=beginning&lastEventId={last_id}") as stream:
        check_equal(stream.values(1), ["next"], "the parameter of the polyfills")
    for wrong in ("17", "beginning", last_id + ".0" * 5, last_id + ".-1"):
        node.web.refuses(400, "not the id of an event", "/topics/resumed", headers={"Last-Event-ID": wrong})
    node.web.refuses(410, "another topic", "/topics/payments", headers={"Last-Event-ID": last_id})


@cases.case
def the_position_has_data_only_for_a_client_that_asks_for_events(node):
    for accept, wanted in (("*/*", {}), ("Text/Event-Stream, */*", {"event": "position", "data": "{}"})):
        with Web(node.web.port, headers={"Accept": accept}).follow("/topics/knocks") as stream:
            check_equal(stream.first_block, {"id": stream.last_id, **wanted, "retry": "1000"}, accept)


@cases.case
def a_stream_ends_before_the_records_of_its_topics_successor(node):
    node.create_topic("reborn")
    for _ in range(3):
        with node.web.follow("/topics/reborn") as stream:
            node.run("topic", "delete", "reborn", "--yes")
            node.create_topic("reborn")
            while (status := node.web.post("/topics/reborn", "new").status) != 200:
                check_equal(status, 503, "a write to the new topic")
            check_equal(stream.event(), None, "the stream")


@cases.case
def a_stream_has_only_committed_records(node):
    producer = transaction_wire.Producer(node, node.create_topic("atomic")).run(False, None)
    with node.web.follow("/topics/atomic?from=beginning") as whole, node.web.follow("/topics/atomic") as live:
        node.web.ok("/topics/atomic", "plain")
        check_equal(producer.end(True), 0, "the commit")
        for stream in (whole, live):
            check_equal([one["offset"] for one in stream.records(2)], [2, 3], "the offsets")


@cases.case
def a_stream_reports_deleted_records_of_a_partition_that_its_id_lacks(node):
    node.create_topic("grown", 1)
    with node.web.follow("/topics/grown") as stream:
        first_id = stream.last_id
    node.run("topic", "alter", "grown", "--partitions", 2, "--yes")
    node.run("produce", "grown", "--partition", 1, input=b"a\nb\nc\n")
    node.run("topic", "delete-records", "grown", "--partition", 1, "--before", 2, "--yes")
    with node.web.follow("/topics/grown", first_id) as stream:
        check_equal(stream.event(), ("reset", {"partition": 1, "from": 0, "to": 2}), "the first event")
        check_equal(stream.values(1), ["c"], "the rest")


@cases.case
def a_stream_reports_deleted_records_and_ends_with_its_topic(node):
    node.create_topic("brief")
    with node.web.follow("/topics/brief") as stream:
        first_id = stream.last_id
    node.web.ok("/topics/brief", "a\nb\nc", LINES)
    console_api.Console(node.admin_port)("records/delete", name="brief", offset=2)
    with node.web.follow("/topics/brief", first_id) as stream:
        check_equal(stream.event(), ("reset", {"partition": 0, "from": 0, "to": 2}), "the first event")
        check_equal(stream.values(1), ["c"], "the rest")
        node.run("topic", "delete", "brief", "--yes")
        check_equal(stream.event(), None, "after the deletion")
    expect(lambda: node.metric("troupe_http_streams"), 0, "streams whose clients have gone")


@cases.case
def a_stop_answers_the_requests_in_flight(node):
    with (
        node.web.follow("/topics/knocks") as stream,
        node.web.start_request("/actors/gate/k?timeout=2s", b"knock") as ask,
    ):
        stream.records(1)
        node.process.terminate()
        check_equal(stream.event(), None, "the stream")
        response = response_on(ask)
        check_equal((response.status, response.headers["Connection"]), (504, "close"), json.dumps(response.json))
    check_equal(node.ended(), 0, "the exit code")


if __name__ == "__main__":
    with WebNode() as shared:
        main(cases, shared)
