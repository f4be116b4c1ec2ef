"""The archive in the root file system TEST_ROOT, run by a user without an account. Start it with dist.sh."""

import contextlib
import http.server
import os
import pathlib
import shutil
import socketserver
import ssl
import struct
import threading

import postgres
import process
from commands import BINARY, ROOT, run
from report import Cases, check, check_contains, check_equal, expect, main
from tls_files import Authority

cases = Cases("archive")
USER = 4711
FOLDER = "/my programs:1/troupe"
RED_HAT_ROOTS = "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"


class Resolver(socketserver.BaseRequestHandler):
    """A DNS server for which every name has the address 127.0.0.1."""

    def handle(self):
        query, server = self.request
        question = query[12 : query.index(0, 12) + 5]
        is_ipv4 = question[-4:-2] == b"\0\1"
        answer = struct.pack(">HHHIH4B", 0xC00C, 1, 1, 60, 4, 127, 0, 0, 1) * is_ipv4
        server.sendto(query[:2] + struct.pack(">5H", 0x8180, 1, is_ipv4, 0, 0) + question + answer, self.client_address)


class Refuser(http.server.BaseHTTPRequestHandler):
    """Stands in for S3, and notes who has asked."""

    def do_GET(self):
        self.server.logins.append(self.headers["Authorization"])
        self.send_error(403)

    do_PUT = do_HEAD = do_GET

    def log_message(self, *_):
        pass


def serve(server):
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server


class Machine:
    def __init__(self, root):
        self.root, self.authority = root, Authority()
        self.identity = self.authority.issue("server", alternative_names="DNS:server.test")
        for folder in (FOLDER, "/proc", "/tmp"):
            self.path(folder).mkdir(parents=True, exist_ok=True)
        os.chown(self.path("/tmp"), USER, USER)
        self.path("/etc/resolv.conf").unlink(missing_ok=True)  # the default name server is 127.0.0.1
        run("mount", "-t", "proc", "proc", self.path("/proc"))
        if not self.path("/dev/null").exists():
            self.write("/dev/null", "")
        run("mount", "--bind", "/dev/null", self.path("/dev/null"))
        (archive,) = ROOT.glob("build/dist/*.tar.gz")
        run("tar", "-xf", archive, "--strip-components=1", "-C", self.path(FOLDER), deadline_s=120)
        self.path("/link").symlink_to(f"{FOLDER}/bin/troupe")

    def path(self, path):
        return self.root / path.lstrip("/")

    def write(self, path, text):
        self.path(path).parent.mkdir(parents=True, exist_ok=True)
        self.path(path).write_text(text)
        return path

    def argv(self, *arguments, program="/link", env=()):
        confined = [shutil.which("unshare"), "--root", self.root, "--wd", "/tmp", "--setuid", USER, "--setgid", USER]
        return ["env", "-i", "TROUPE_JOURNAL_FILE_BYTES=2MiB", *env, *confined, program, *arguments]

    def troupe(self, *arguments, env=(), **options):
        return run(*self.argv(*arguments, env=env), deadline_s=90, **options)

    @contextlib.contextmanager
    def running(self, *arguments, **options):
        log = pathlib.Path(process.workdir("archive")) / "log"
        child = process.launch(self.argv(*arguments, **options), log)

        def is_ready():
            check(child.poll() is None, f"exit status {child.returncode}")
            return self.troupe("status", "--timeout", "1s", code=None).returncode == 0

        try:
            process.wait_until(is_ready, 90, "a healthy cluster", step_s=0.1)
            yield child
        except Exception:
            print(log.read_text()[-2000:])
            raise
        finally:
            child.terminate()
            child.wait(90)
            shutil.rmtree(self.path("/tmp/troupe-data"), ignore_errors=True)


@cases.case
def every_package_has_its_licence(machine):
    share = machine.path(FOLDER) / "share"
    packages = {line.split("\t")[0] for line in (share / "packages.tsv").read_text().splitlines()[1:]}
    check_contains(" ".join(packages), "libc6", "librocksdb", "libpq5", "libssl3", "libcli11-dev")
    check_equal(packages - {path.name for path in (share / "licenses").iterdir()}, set(), "without a licence")
    check_contains((share / "zsh/site-functions/_troupe").read_text(), "#compdef troupe")


@cases.case
def time_zones_come_from_the_folder(machine):
    topology = machine.write("/days.toml", (ROOT / "examples/use-cases/access-logs.toml").read_text())
    machine.troupe("config", "check", topology)
    check_contains(machine.troupe("config", "check", topology, env=["TZDIR=/tmp"], code=None).text, "tzdata")


@cases.case
def a_launcher_without_its_folder_says_so(machine):
    shutil.copy(machine.path(f"{FOLDER}/bin/troupe"), machine.path("/tmp"))
    check_contains(run(*machine.argv("--version", program="./troupe"), code=127).err, "Keep the unpacked folder whole")


@cases.case
def up_runs_a_users_program_with_state_on_disk(machine):
    example = pathlib.Path(BINARY).parent / "examples/event_sourcing"
    run(ROOT / "scripts/dist/pack.sh", example, machine.path("/tmp/shop"), "shop", deadline_s=300)
    topology = machine.write("/shop.toml", (ROOT / "examples/event_sourcing.toml").read_text())
    with machine.running("up", topology, program="/tmp/shop/bin/shop"):
        process.wait_until(lambda: list(machine.root.glob("tmp/**/actors/stock.*/CURRENT")), 90, "RocksDB", 0.1)
        check_contains(machine.troupe("actor", "ask", "stock", "apples", 10).out, "10 in stock")


@cases.case
def postgres_is_read_with_the_folders_libpq(machine):
    with postgres.Server(process.workdir("archive"), tls=True) as database:
        database.sql(
            "CREATE TABLE items (id int PRIMARY KEY); INSERT INTO items VALUES (17); GRANT SELECT ON items TO troupe;"
            "CREATE PUBLICATION troupe FOR TABLE items"
        )
        for file in database.secrets.iterdir():
            machine.write(f"/secrets/{file.name}", file.read_text())
        options = {**database.actor_options(), "publication": "troupe", "tables.items": "public.items"}
        topology = machine.write(
            "/source.toml",
            f"[[node]]\nallowed_urls = ['{database.url()}']\nfile_directories = ['/secrets']\n[[topic]]\nname = 'items'\n"
            "[[actor]]\nname = 'shop'\ntype = 'postgres_source'\noutputs = ['items']\n"
            + "".join(f"options.{key} = '{value}'\n" for key, value in options.items()),
        )
        with machine.running("up", topology):
            read = ("consume", "items", "--from", "beginning", "--until-end")
            expect(lambda: machine.troupe(*read, code=None).out, '{"id":17}\n', "the row")


@cases.case
def tls_finds_names_roots_old_ciphers_and_letter_case(machine):
    store = machine.path("/server.p12")
    run("openssl", "pkcs12", "-export", "-legacy", "-in", machine.identity, "-passout", "pass:secret", "-out", store)
    store.chmod(0o644)
    roots = machine.authority.file.read_text()
    config = f"""
        listeners = [{{port = 9092}}, {{protocol = "SSL", port = 9093, advertised_host = "server.test"}},
                     {{protocol = "SASL_SSL", port = 9094, advertised_host = "server.test"}}]
        ssl_certificate_file = "/server.p12"
        ssl_keystore_password = "secret"
        ssl_ca_file = "{machine.write("/ca.pem", roots)}"
        ssl_client_auth = "requested"
        ssl_principal_mapping_rules = ['RULE:^CN=(.*)$/$1\u00c4/L']
        authorizer_enable = true
        super_users = ["User:ANONYMOUS", "User:a\u00e4", "User:alice"]
    """
    own = machine.write("/client.pem", machine.authority.issue("A").read_text())
    logins = {
        9093: f"security.protocol=SSL\nssl.certificate.location={own}\nssl.key.location={own}",
        9094: "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-256\nsasl.username=alice\nsasl.password=secret",
    }

    def connect(port, **options):
        login = machine.write("/client.properties", logins[port])
        return machine.troupe("acl", "list", "--server", f"server.test:{port}", "--command-config", login, **options)

    with machine.running("node", machine.write("/tls.toml", config)) as node:
        machine.troupe("user", "create", "alice", "--password-env", "PASSWORD", env=["PASSWORD=secret"])
        refused = connect(9093, code=None)
        check(refused.returncode != 0 and "certificate" in refused.err, f"an unknown authority: {refused.text}")
        connect(9093, env=["SSL_CERT_FILE=/ca.pem"])
        machine.write(RED_HAT_ROOTS, roots)
        connect(9094)
        machine.path(RED_HAT_ROOTS).unlink()
        machine.write(f"{FOLDER}/share/ca-certificates.crt", roots)
        connect(9094)
        maps = pathlib.Path(f"/proc/{node.pid}/maps").read_text().splitlines()
        check_equal([line for line in maps if ".so" in line and FOLDER not in line], [], "the host's libraries")


@cases.case
def credential_process_runs_with_the_hosts_libraries(machine):
    if not machine.path("/bin/sh").exists():
        libraries = [word for word in run("ldd", "/bin/sh").out.split() if word.startswith("/")]
        run("cp", "--parents", "/bin/sh", *libraries, machine.root)
    script = """
        { export -p; while read -r line; do echo "$line"; done < /proc/self/maps; } > /tmp/seen.$$
        echo '{"Version": 1, "AccessKeyId": "FROMPROCESS", "SecretAccessKey": "secret"}'
    """
    machine.write("/profiles", f"[default]\ncredential_process = /bin/sh {machine.write('/keys.sh', script)}\n")
    machine.write(RED_HAT_ROOTS, machine.authority.file.read_text())
    store, tls = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Refuser), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(machine.identity)
    store.socket, store.logins = tls.wrap_socket(store.socket, server_side=True), []
    config = f"""
        object_store = "s3://bucket/prefix"
        object_store_endpoint = "https://server.test:{serve(store).server_port}"
        object_store_credentials = "profile"
    """
    said = machine.troupe(
        "tier", "verify", "--config", machine.write("/store.toml", config), env=["AWS_CONFIG_FILE=/profiles"], code=None
    )
    check("Credential=FROMPROCESS/" in str(store.logins), said.text)
    seen = "".join(path.read_text() for path in machine.root.glob("tmp/seen.*"))
    check("libc" in seen and FOLDER not in seen and "ORIGIN" not in seen, seen)


if __name__ == "__main__":
    check(os.getpid() == 1, "this test needs its own namespaces: use dist.sh")
    os.umask(0o022)
    serve(socketserver.UDPServer(("127.0.0.1", 53), Resolver))
    main(cases, Machine(pathlib.Path(os.environ["TEST_ROOT"])))
