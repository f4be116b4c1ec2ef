"""The topology of docs/webhooks.md, and the other senders of that page, against a node."""

import base64
import hashlib
import hmac
import json
import re
import time

import manual
import process
from report import Cases, check_contains, check_equal, expect, main
from web_client import WebNode

cases = Cases("http-webhooks")
KEY = bytes(range(100, 124))
SECRET = "whsec_" + base64.b64encode(KEY).decode()
SENDERS = """
topic = [{name = "signed"}, {name = "accepted"}]

[[actor]]
name = "any"
type = "lua"
inputs = ["signed"]
outputs = ["accepted"]
options.secret_files.hook = "github.txt"
options.script = '''
function handle(record, state)
  if record.key == "own" then return tostring(troupe.is_signed("hook", "text", record.value)) end
  local is_genuine, why = troupe.check_webhook("hook", record.key)
  if not is_genuine then troupe.refuse(403, {error = why}) end
  troupe.send("accepted", nil, record.key)
end
'''
"""


def sign(key, text):
    return hmac.digest(key, text.encode(), "sha256")


def headers_by_sender(body, now_s):
    text = SECRET.encode()
    return {
        "github": {"X-Hub-Signature-256": "sha256=" + sign(text, body).hex()},
        "shopify": {"X-Shopify-Hmac-SHA256": base64.b64encode(sign(text, body))},
        "slack": {
            "X-Slack-Request-Timestamp": now_s,
            "X-Slack-Signature": "v0=" + sign(text, f"v0:{now_s}:{body}").hex(),
        },
        "stripe": {"Stripe-Signature": f"t={now_s},v1={sign(text, f'{now_s}.{body}').hex()}"},
        "standard": {
            "webhook-id": "msg_1",
            "webhook-timestamp": now_s,
            "webhook-signature": b"v1," + base64.b64encode(sign(KEY, f"msg_1.{now_s}.{body}")),
        },
    }


def apply(node, topology):
    (node.folder / "hooks.toml").write_text(topology)
    node.run("apply", node.folder / "hooks.toml", deadline_s=90)
    node.run("actor", "wait", deadline_s=90)


@cases.case
def each_sender_is_checked_with_the_secret_as_it_was_issued(node):
    apply(node, SENDERS)
    body, now_s = '{ "n": 1.50 }\r\n', int(time.time())
    late = headers_by_sender(body, now_s - 3_600)
    for sender, headers in headers_by_sender(body, now_s).items():
        target = f"/webhooks/any/{sender}?headers={','.join(headers)}"
        node.web.ok(target, body, headers)
        node.web.refuses(403, "the signature is wrong", target, body.strip(), headers)
        node.web.refuses(403, "?headers=", f"/webhooks/any/{sender}", body, headers)
        if sender not in ("github", "shopify"):
            node.web.refuses(403, "timestamp", target, body, late[sender])
    check_equal(sorted(node.values("accepted")), sorted(late), "the accepted deliveries")
    node.web.refuses(422, "github, shopify", "/webhooks/any/other", body)
    for key, wanted in ((KEY, b"true"), (SECRET.encode(), b"true"), (b"", b"false")):
        check_equal(node.web.ok("/webhooks/any/own", sign(key, "text").hex()).body, wanted, "is_signed")


@cases.case
def a_delivery_that_has_waited_in_the_input_is_genuine(node):
    apply(node, SENDERS)
    before, then_s = len(node.values("accepted")), int(time.time()) - 3_600
    headers = [{"key": key, "value": value} for key, value in headers_by_sender("{}", then_s)["stripe"].items()]
    record = {"key": "stripe", "value": "{}", "headers": headers, "timestamp": then_s * 1_000}
    node.produce("signed", [json.dumps(record)], "--input-format", "json")
    expect(lambda: len(node.values("accepted")), before + 1, "the accepted deliveries", 30)


@cases.case
def the_keys_of_the_guide_tell_events_from_repeats(node):
    def deliver(sender, body, event):
        now_s = int(time.time())
        headers = headers_by_sender(body, now_s)[sender] | {"X-Shopify-Topic": event}
        if sender == "standard":
            signature = base64.b64encode(sign(KEY, f"{event}.{now_s}.{body}"))
            headers |= {"webhook-id": event, "webhook-signature": b"v1," + signature}
        node.web.ok(f"/webhooks/keyed/{sender}?headers={','.join(headers)}", body, headers)
        return node.values("keys")[-1]

    rows = re.findall(
        r'^\| `"(\w+)"`.*? \| `((?:troupe|record)\..*?)` \|', manual.section("docs/webhooks.md", "Other senders"), re.M
    )
    choices = "\n".join(f'if record.key == "{sender}" then key = {key} end' for sender, key in rows)
    apply(
        node,
        f"""topic = [{{name = "unkeyed"}}, {{name = "keys", partitions = 1}}]
[[actor]]
name = "keyed"
type = "lua"
inputs = ["unkeyed"]
outputs = ["keys"]
options.raw = true
options.script = '''
function handle(record, state)
  local key
  {choices}
  troupe.send("keys", nil, key)
end
'''
""",
    )
    for sender in ("standard", "shopify"):
        first, second, repeat = (deliver(sender, "{}", event) for event in ("one", "two", "one"))
        check_equal((first == second, first == repeat), (False, True), f"equal keys from {sender}")
    keys = [deliver("stripe", json.dumps({"id": "evt_1", "pending_webhooks": n}), "") for n in (2, 1)]
    check_equal(keys, ["evt_1"] * 2, "the keys from Stripe")


@cases.case
def the_guide_takes_the_largest_delivery_of_github(node):
    text = re.search(r"```toml\n(.*?)```", manual.section("docs/webhooks.md", "A signed webhook"), re.S)[1]
    check_contains(text, 'memory_bytes = "2GiB"')
    apply(node, text[text.index("topic = ") :])
    body = json.dumps({"commits": "x" * ((25 << 20) - 15)})
    target = "/actors/github/shop?headers=X-Hub-Signature-256&timeout=60s"
    node.web.ok(target, body, headers_by_sender(body, 0)["github"])
    expect(lambda: node.consume("events", "-f", "%k").text, hashlib.sha256(body.encode()).hexdigest(), "the event")


if __name__ == "__main__":
    folder = process.workdir("secrets")
    with open(f"{folder}/github.txt", "w") as file:
        file.write(SECRET + "\n")
    with WebNode(file_directories=folder, memory_bytes="2GiB") as shared:
        main(cases, shared)
