"""A script that checks requests against a secret from a file."""

import base64
import hmac
import pathlib

import process
from commands import troupe
from report import Cases, check, check_contains, check_equal, expect, main
from web_client import WebNode

cases = Cases("http-secrets")
SECRET = b"correct-horse-battery"
BODY = b'{ "n": 1.50 }\r\n\xff'
TARGET = "/actors/guard/k?headers=Signature,Token&timeout=60s"
TOPOLOGY = """
topic = [{name = "hooks"}]

[[actor]]
name = "guard"
type = "lua"
inputs = ["hooks"]
options.raw = true
options.secret_files.hook = "hook"
options.script = '''
function handle(record, state)
  if record.value == "unknown" then troupe.is_secret("correct-" .. "horse-battery", "") end
  if troupe.is_signed("hook", record.value, record.headers.Signature) then return "signed" end
  if troupe.is_secret("hook", record.headers.Token) then return "token" end
  pcall(troupe.refuse, 403, "forged")
  return "the refusal was caught"
end
'''
"""


def signature(secret):
    return hmac.digest(secret, BODY, "sha256")


@cases.case
def a_secret_is_checked_replaced_and_never_shown():
    folder = pathlib.Path(process.workdir("secrets"))
    (folder / "hook").write_bytes(b"\xef\xbb\xbf" + SECRET + b"\r\n")
    with WebNode(file_directories=folder) as node:

        def outcome(**headers):
            return node.web.post(TARGET, BODY, headers).body

        (node.folder / "guard.toml").write_text(TOPOLOGY)
        node.run("apply", node.folder / "guard.toml", deadline_s=90)
        right = signature(SECRET)
        for spelling in (f"sha256={right.hex()}", right.hex().upper(), base64.b64encode(right)):
            check_equal(outcome(Signature=spelling), b"signed", spelling)
        check_equal(outcome(Token=SECRET), b"token", "a token")
        for wrong in ({}, {"Signature": ""}, {"Signature": right.hex()[:-2]}, {"Token": ""}, {"Token": SECRET[:-1]}):
            check_equal(outcome(**wrong), b"forged", str(wrong))
        error = node.web.refuses(422, "secret_files", TARGET, "unknown").body
        shown = [node.run("actor", "describe", "guard").text, node.log_text(), error.decode()]
        check(SECRET.decode() not in "".join(shown), "the secret is shown")

        (folder / "hook").write_text("\n")
        with node.web.start_request(TARGET, BODY) as waiting:
            expect(lambda: "is empty" in node.run("actor", "describe", "guard").text, True, "the error")
            (folder / "hook").write_text("another")
            check_contains(waiting.recv(4_096).decode(), " 403 ")
        check_equal(
            [outcome(Signature=signature(one).hex()) for one in (SECRET, b"another")],
            [b"forged", b"signed"],
            "replaced",
        )


@cases.case
def a_trial_reads_the_secret_and_shows_a_refusal_as_a_reply():
    folder = pathlib.Path(process.workdir("secrets"))
    (folder / "hook").write_bytes(SECRET)
    (folder / "guard.toml").write_text(f'file_directories = ["{folder}"]\n{TOPOLOGY}')
    sample = '{"ask": "guard", "key": "k", "value": "unsigned"}'
    tried = troupe("try", folder / "guard.toml", "--input-format", "json", lines=[sample])
    check_contains(tried.text, "k  refused with status 403: forged", "failures (0)")


if __name__ == "__main__":
    main(cases)
