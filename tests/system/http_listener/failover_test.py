"""http_listener on three nodes while they are killed: directly, and behind the nginx configuration of the manual."""

import contextlib
import pathlib
import re
import shutil
import signal

import console_api
import manual
import process
import tls_files
from ask_load import AskLoad
from report import Cases, Skip, check, check_equal, expect, main
from web_client import LINES, LOGIN, Web, WebCluster

cases = Cases("http-failover")


@contextlib.contextmanager
def nginx(members, authority):
    program = shutil.which("nginx") or shutil.which("nginx", path="/usr/sbin")
    if not program:
        raise Skip("nginx is missing: apt-get install nginx-light")
    folder, front = pathlib.Path(process.workdir("nginx")), Web(process.free_port(), LOGIN, authority.context())
    site = re.search(r"^```nginx\n(.*?)^```", (manual.ROOT / "docs/http-listener.md").read_text(), re.S | re.M)[1]
    ports = (member.web.port for member in members)
    site = re.sub(r"10\.0\.0\.\d:8080", lambda _: f"127.0.0.1:{next(ports)}", site)
    site = site.replace("listen 443", f"listen 127.0.0.1:{front.port}")
    site = re.sub(r"/etc/nginx/shop\.\w+", str(authority.issue("shop")), site)
    site = site.replace("/etc/troupe/certs/ca.pem", str(authority.file))
    paths = "".join(
        f"{kind}_temp_path {folder}/{kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
    )
    (folder / "nginx.conf").write_text(
        f"daemon off; master_process off; pid {folder}/pid; events {{}} http {{ access_log off; {paths} {site} }}"
    )
    server = process.launch([program, "-e", "stderr", "-c", folder / "nginx.conf"], folder / "nginx.log")
    try:
        yield front.await_ready()
    finally:
        server.kill()
        server.wait()


def kill_each_node(brokers, fronts):
    with AskLoad(fronts, clients=100) as load:
        for member in brokers.members:
            load.await_progress()
            member.kill()
            load.await_progress()
            member.start()
            brokers.await_settled("payments", "balances", "accounts-changelog")
        load.await_progress()
    return load.verify()


@cases.case
def each_request_is_applied_once_directly():
    with WebCluster() as brokers:
        return kill_each_node(brokers, [member.web for member in brokers.members])


@cases.case
def each_request_is_applied_once_behind_nginx():
    authority = tls_files.Authority()
    with WebCluster(authority) as brokers, nginx(brokers.members, authority) as front:
        Web(front.port, tls=front.tls).refuses(401, "Authentication required", "/topics/failed", "1")
        front.ok("/topics/failed", ("x" * 999 + "\n") * 4_000, LINES)
        return kill_each_node(brokers, [front])


@cases.case
def a_stream_resumes_at_a_leader_that_wakes_up_deposed():
    with WebCluster() as brokers:
        brokers.create_topic("orders")
        old = brokers.member(brokers.leaders("orders")[0])
        other = next(member.web for member in brokers.members if member is not old)
        other.ok("/topics/orders", "old\n" * 100, LINES)
        old.process.send_signal(signal.SIGSTOP)
        expect(lambda: other.post("/topics/orders", "new").status, 200, "a write to the new leader")
        with other.follow("/topics/orders") as stream:
            last_id = stream.last_id
        with old.web.start_request(f"/topics/orders?from={last_id}") as resumed:
            old.process.send_signal(signal.SIGCONT)
            brokers.await_settled("orders")
            other.ok("/topics/orders", "last")
            text = b""
            while b'"last"' not in text and b" 503 " not in text and (more := resumed.recv(65_536)):
                text += more
        check(b'"old"' not in text and b"reset" not in text, f"the stream has moved backwards: {text[:600]}")


@cases.case
def an_offline_partition_holds_up_no_other_request():
    with WebCluster() as brokers, contextlib.ExitStack() as crowd:
        file = brokers.folder / "fragile.toml"
        file.write_text(
            '[[topic]]\nname = "fragile"\nreplication_factor = 1\n[[actor]]\nname = "fragile"\ntype = "lua"\n'
            'inputs = ["fragile"]\noptions.script = "function handle(record, state) end"\n'
        )
        brokers.run("apply", file, deadline_s=90)
        brokers.member(brokers.leaders("fragile")[0]).kill()
        web = brokers.alive()[0].web
        web.ok("/actors/accounts/ada?timeout=60s", "1")
        stream = crowd.enter_context(web.start_request("/topics/fragile"))
        for _ in range(300):
            for target in ("/actors/fragile/k", "/topics/fragile"):
                crowd.enter_context(web.start_request(target, b"1"))
            web.ok("/actors/accounts/ada", "1")
            web.ok("/topics/failed", "1")
        check_equal(web.post("/topics/fragile", "1").status, 503, "a write")
        check(stream.recv(12) == b"HTTP/1.1 503", "a stream")
        console = console_api.Console(int(brokers.alive()[0].admin.rpartition(":")[2]))
        console.until(lambda body: "fragile/0 waits for a replica" in str(body.get("waiting")), "problems")


if __name__ == "__main__":
    main(cases)
