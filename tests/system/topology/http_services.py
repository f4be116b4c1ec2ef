"""The http actor against gunicorn with its defaults, and the library of the Standard Webhooks specification."""

import base64

import packages
import process
import sandbox
from builtin_actors_test import actor, apply, new_node, values
from report import Cases, check_equal, expect, main

SECRETS = ["whsec_" + base64.b64encode(bytes(range(first, first + 32))).decode() for first in (0, 200)]
SERVICE = f"""
import time
from standardwebhooks import Webhook

def application(request, start_response):
    body = request["wsgi.input"].read()
    headers = {{name[5:].replace("_", "-"): value for name, value in request.items() if name.startswith("HTTP_")}}
    for secret in {SECRETS}:
        Webhook(secret).verify(body, headers)
    time.sleep(0.05)
    start_response("200 OK", [])
    return [body]
"""
cases = Cases("http services")


@cases.case
def one_gunicorn_worker_verifies_a_burst_of_signed_requests():
    python = packages.environment("webhooks", ["gunicorn==27.0.1", "standardwebhooks==1.4.2"])
    address = f"127.0.0.1:{process.free_port()}"
    with new_node(allowed_urls=f"http://{address}") as site:
        (site.folder / "service.py").write_text(SERVICE)
        (site.folder / "secrets").write_text("\r\n".join(SECRETS))
        command = [python, "-m", "gunicorn", "--bind", address, "--chdir", site.folder, "service"]
        server = process.launch(command, site.folder / "gunicorn.log")
        try:
            options = f"url = 'http://{address}', timeout = '3s', signing_secret_file = 'secrets'"
            apply(site, actor("a", "http", options))
            records = sorted(f'"café {number}"' for number in range(300))
            site.produce("in", records)
            expect(lambda: sorted(values(site, "a-out")), records, "the responses")
            check_equal(values(site, "failed"), [], "dead letters")
        finally:
            server.terminate()
            server.wait(60)


if __name__ == "__main__":
    sandbox.enter()
    main(cases)
