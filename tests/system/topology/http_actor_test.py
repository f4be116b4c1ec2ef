"""The requests of the http actor: headers, secrets, bodies and idempotency keys."""

import gzip
import json

import process
from builtin_actors_test import actor, apply, await_error, new_node, rows, values
from mock_service import Service
from report import Cases, check, check_contains, check_equal, expect, main

cases = Cases("http actor")


def mount_secret(folder, version, **files):
    """Writes the files as the kubelet does."""
    (folder / version).mkdir()
    for name, text in files.items():
        (folder / version / name).write_text(text, encoding="utf-8")
        if not (folder / name).is_symlink():
            (folder / name).symlink_to(f"..data/{name}")
    (folder / "..next").symlink_to(version)
    (folder / "..next").rename(folder / "..data")


@cases.case
def an_escaped_secret_is_hidden():
    echo = r"ab\/c\u002bd%3D"
    with Service(lambda request: (401, {}, f"<{echo}>")) as service, new_node(allowed_urls=service.url) as site:
        mount_secret(site.folder, "..1", token="ab/c+d=")
        apply(site, actor("a", "http", f"url = '{service.url}', token_file = 'token'"))
        site.produce("in", ["1"])
        await_error(site, "a", f"status 401: <{'*' * len(echo)}>")


@cases.case
def a_secret_that_the_service_has_decoded_is_hidden():
    with Service(lambda request: (401, {}, "<ab/c d+e=>")) as service, new_node(allowed_urls=service.url) as site:
        apply(site, actor("a", "http", f"url = '{service.url}/?key=ab%2Fc+d%2Be%3D'"))
        site.produce("in", ["1"])
        await_error(site, "a", "status 401: <*********>")


@cases.case
def mounted_secrets_can_change_and_are_never_shown():
    def respond(request):
        key = request.headers["X-Api-Key"]
        return 200 if key == "new" else 401, {}, f"{key} at {request.path[1:]}"

    with Service(respond) as service, new_node(allowed_urls=f"{service.url}/hook") as site:
        mount_secret(site.folder, "..1", url=f"{service.url}/hook/sesame1\n", keys="\ufeffX-Api-Key: sesame2\r\n\r\n")
        options = "method = 'put', headers = { X-Fixed = 'a, b' }, forward_headers = ['X-Trace', 'x-api-key']"
        apply(site, actor("a", "http", f"url_file = 'url', headers_file = 'keys', {options}"))
        headers = [{"key": name, "value": "a\r\nX-Other: b"} for name in ("x-trace", "x-api-key", "x-other")]
        lines = [json.dumps({"key": "ada", "value": value, "headers": headers}) for value in "12"]
        site.produce("in", lines, "--input-format", "json")
        await_error(site, "a", "status 401: ******* at hook/*******")
        first = site.run("actor", "calls", "a", "--json").rows[0]
        check_equal((first["value"], first["headers"][:3]), ("1", headers), "the open call")
        mount_secret(site.folder, "..2", url=f"{service.url}/sesame3", keys="X-Api-Key: new")
        await_error(site, "a", "outside this node's allowed_urls")
        check("sesame" not in f"{first} {site.run('actor', 'calls', 'a').text} {site.log_text()}", "a secret is shown")
        mount_secret(site.folder, "..3", url=f"{service.url}/hook/2", keys="X-Api-Key: new")
        expect(lambda: values(site, "a-out"), ["new at hook/2"] * 2, "the responses")
        check_equal({one.path[1:] for one in service.requests}, {"hook/sesame1", "hook/2"}, "the paths")
        last = service.requests[-1]
        sent = [last.headers.get_all(name) for name in ("X-Fixed", "X-Trace", "X-Api-Key", "X-Other")]
        check_equal(sent, [["a, b"], ["a%0D%0AX-Other: b"], ["new"], None], "the headers")
        check_equal((last.method, last.body), ("PUT", "2"), "the last request")


@cases.case
def a_response_that_an_output_refuses_is_a_readable_letter_and_replays_without_a_request():
    with Service(lambda request: (200, {}, "x" * 2_000)) as service, new_node(allowed_urls=service.url) as site:
        apply(site, actor("a", "http", f"url = '{service.url}'"))
        site.run("topic", "alter", "a-out", "-o", "max.message.bytes=1000", "--yes")
        record = {"key": "ada", "value": "1", "headers": [{"key": "X-Trace", "value": "7"}]}
        site.produce("in", [json.dumps(record)], "--input-format", "json")
        expect(lambda: values(site, "failed"), ["x" * 2_000], "the dead letter")
        site.run("topic", "alter", "a-out", "-o", "max.message.bytes=100000", "--yes")
        site.run("actor", "replay", "a")
        expect(lambda: values(site, "a-out"), ["x" * 2_000], "the output")
        (output,) = rows(site, "a-out")
        check_equal(output["headers"][-1]["key"], "troupe.cause", "the last header")
        check_equal(
            (output["key"], output["headers"][:-1], len(service.requests)), ("ada", record["headers"], 1), "the rest"
        )


@cases.case
def a_replay_keeps_the_key_of_a_record_that_may_have_taken_effect():
    packed = {"Content-Encoding": "gzip"}
    failures = {
        "refused": [(404, {}, "")],
        "conflict": [(409, {}, "")],
        "uncertain": [(504, {}, "x" * 900_000), (409, {}, ""), (400, {}, ""), (400, {}, "")],
        "large": [(200, packed, gzip.compress(b"x" * 900_000))],
        "locked": [(423, {}, "")],
    }

    def respond(request):
        left = failures[request.body]
        return left.pop(0) if left else (200, packed, gzip.compress(request.body.encode()))

    with Service(respond) as service, new_node(allowed_urls=service.url) as site:
        apply(site, actor("a", "http", f"url = '{service.url}', fail_on = [404, '3xx'], retry_on = 423"))
        site.produce("in", list(failures))
        for letters in 4, 5:
            expect(lambda: len(rows(site, "failed")), letters, "the dead letters")
            site.run("actor", "replay", "a")
        expect(lambda: sorted(values(site, "a-out")), sorted(failures), "the responses")
        keys = [len({r.headers["Idempotency-Key"] for r in service.requests if r.body == body}) for body in failures]
        check_equal(keys, [2, 2, 1, 1, 1], "the keys of each record")


@cases.case
def fields_in_the_url_stay_below_its_fixed_part():
    with Service(lambda request: (200, {}, "ok")) as service, new_node(allowed_urls=f"{service.url}/orders") as site:
        wide = actor("wide", "http", f"url = '{service.url}/orders{{id}}'", has_letters=False)
        apply(site, wide + actor("a", "http", f"url = '{service.url}/orders/{{id}}?by={{key}}', method = 'PUT'"))
        await_error(site, "wide", "outside this node's allowed_urls")
        site.run("actor", "delete", "wide", "--yes")
        refused = [json.dumps({"id": name}) for name in ("..", "../admin", "", None)] + ["{}"]
        site.produce("in", ['{"id":17}', *refused, '{"id":"a/b?c"}'], "--key", "a&b")
        site.run("actor", "wait", "a")
        paths = [request.path[1:] for request in service.requests]
        check_equal(paths, ["orders/17?by=a%26b", "orders/a%2Fb%3Fc?by=a%26b"], "the requests")
        check_equal(values(site, "failed"), refused, "the dead letters")
        check_contains(str(rows(site, "failed")[-1]["headers"]), "'id' is missing or null")


@cases.case
def a_2xx_is_a_success_if_nothing_needs_its_body():
    responses = {"large": (200, {}, "x" * 900_000), "mislabelled": (200, {"Content-Encoding": "gzip"}, "plain")}
    with Service(lambda request: responses[request.body]) as service, new_node(allowed_urls=service.url) as site:
        apply(site, actor("a", "http", f"url = '{service.url}'").replace("outputs = ['a-out']", ""))
        site.produce("in", list(responses))
        site.run("actor", "wait", "a")
        check_equal((len(service.requests), values(site, "failed")), (2, []), "the requests and dead letters")
        check_contains(site.refused("actor", "ask", "a", "k", "large"), "larger than 800000")


@cases.case
def binary_values_and_cancelled_calls_stop_no_instance():
    binary = "\0\0\0\x18ftypheic"
    with (
        Service(lambda request: (500 if request.body == "stuck" else 200, {}, request.body)) as service,
        new_node(allowed_urls=service.url) as site,
    ):
        raw = actor("raw", "http", f"url = '{service.url}', content_type = 'image/heic'", has_letters=False)
        apply(site, raw + actor("get", "http", f"url = '{service.url}', method = 'GET'"))
        site.produce("in", [binary, "stuck", "next"], "--key", "ada")
        await_error(site, "raw", "status 500")
        stuck = site.run("actor", "calls", "raw", "--json").rows[0]["id"]
        site.run("actor", "cancel", "raw", "--id", stuck, "--yes")
        expect(lambda: values(site, "raw-out"), [binary, "next"], "the responses")
        check_equal(values(site, "raw-failed"), ["stuck"], "the cancelled records")
        expect(lambda: (values(site, "get-out"), values(site, "failed")), (["", ""], [binary]), "the other actor")


@cases.case
def records_without_a_key_stay_in_their_instance():
    with Service(lambda _: (503, {}, "")) as service, new_node(allowed_urls=service.url) as site:
        apply(site, actor("a", "http", f"url = '{service.url}'"), 3)
        for partition in range(3):
            site.produce("in", ["1"], "-p", partition)
        process.wait_until(lambda: service.requests, 60, "a request")
        expect(
            lambda: sorted(call["instance"] for call in site.run("actor", "calls", "a", "--json").rows),
            [0, 1, 2],
            "the instances",
        )


@cases.case
def invalid_options_are_refused():
    with new_node() as site:
        for option, message in {
            "method = 'TRACE'": "must be POST",
            "url_file = 'url'": "cannot be combined",
            "headers = ['Host: other']": "reserved",
            'headers = { A = "b\\nC: d" }': "control character",
            "forward_headers = 'a b'": "a header's name",
            "rate = '5/week'": "requests per second",
            "retry_on = [200]": "from 300 to 599",
            "retry_on = 404, fail_on = [404]": "also in retry_on",
        }.items():
            path = site.folder / "invalid.toml"
            path.write_text(
                "[[topic]]\nname = 'in'\n" + actor("a", "http", f"url = 'http://127.0.0.1', {option}", False)
            )
            check_contains(site.refused("apply", path, code=2), message)


if __name__ == "__main__":
    main(cases)
