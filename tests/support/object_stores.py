"""Real S3 servers on loopback: MinIO, SeaweedFS and Garage. They are installed from conda-forge on first use, below
build/clients or TROUPE_CLIENTS_CACHE. Without micromamba, creating one raises report.Skip.

    with object_stores.Minio(folder) as server, object_stores.Proxy(server.port) as proxy:
        options = server.node_options("cluster-a", proxy)
        proxy.latency_s = 0.03
        for key in server.objects.list("cluster-a/"):
            server.objects.put(key, b"damaged")
"""

import base64
import contextlib
import fcntl
import http.client
import json
import pathlib
import secrets
import shutil

import packages
import process
import report
import tls_files
from fault_proxy import Proxy
from s3_client import S3Client

__all__ = ["SERVERS", "Garage", "Minio", "Proxy", "SeaweedFs"]


def installed(package, version, program):
    prefix = packages.CACHE / f"{package}-{version}"
    prefix.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{prefix}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (prefix / "installed").exists():
            if not shutil.which("micromamba"):
                raise report.Skip(f"micromamba is missing; it installs {package} from conda-forge")
            shutil.rmtree(prefix, ignore_errors=True)
            done = process.download(
                [
                    "micromamba",
                    "create",
                    "-y",
                    "-q",
                    "-p",
                    prefix,
                    "--override-channels",
                    "-c",
                    "conda-forge",
                    f"{package}={version}",
                ],
                600,
            )
            report.check(done.returncode == 0, f"cannot install {package}: {done.stderr.decode()[-600:]}")
            (prefix / "installed").touch()
    return prefix / "bin" / program


class Server:
    """Started by start() or `with`. The objects survive stop() and start()."""

    bucket = "troupe"
    region = "test-region-1"
    ca_file = None

    def __init__(self, folder):
        self.program = installed(*self.package)
        self.folder = pathlib.Path(folder).resolve() / self.package[0]
        (self.folder / "data").mkdir(parents=True, exist_ok=True)
        self.port, self.process = process.free_port(), None
        self.key, self.secret = "GK" + secrets.token_hex(12), secrets.token_hex(32)  # the form that Garage demands
        self.log = self.folder / "server.log"
        self.credentials_file = self.folder / "credentials"
        self.credentials_file.write_text(
            f"[default]\naws_access_key_id = {self.key}\naws_secret_access_key = {self.secret}\n"
        )

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.stop()

    @property
    def endpoint(self):
        return self._endpoint_at(self.port)

    def _endpoint_at(self, port):
        return f"{'https' if self.ca_file else 'http'}://127.0.0.1:{port}"

    @property
    def objects(self):
        """list(prefix), get(key), put(key, content) and delete(key). Keys include the node's prefix."""
        return S3Client(self.port, self.bucket, self.region, self.key, self.secret, self.ca_file)

    def node_options(self, prefix="cluster", proxy=None):
        return {
            "object_store": f"s3://{self.bucket}/{prefix}",
            "object_store_endpoint": self._endpoint_at((proxy or self).port),
            "object_store_region": self.region,
            "object_store_credentials": "file",
            "object_store_credentials_file": str(self.credentials_file),
            **({"object_store_ca_file": str(self.ca_file)} if self.ca_file else {}),
        }

    def start(self):
        argv, env = self._command()
        self.process = process.launch(argv, self.log, env=env, cwd=self.folder)
        try:
            process.wait_until(
                self._is_writable, 60, f"{self.package[0]} to store an object; see {self.log}", step_s=0.1
            )
        except BaseException:
            self.stop()
            raise
        return self

    def stop(self):
        self.process.kill()
        self.process.wait()

    def _is_writable(self):
        report.check(
            self.process.poll() is None, f"{self.package[0]} has exited: {self.log.read_text(errors='replace')[-1500:]}"
        )
        with contextlib.suppress(OSError, http.client.HTTPException):
            # SeaweedFS accepts one put at once, and holds the next until it has run for 15 s.
            if all(self.objects.request("PUT", "ready", body=b"ready")[0] == 200 for _ in range(5)):
                self.objects.delete("ready")
                return True
            self._create_bucket()
        return False

    def _create_bucket(self):
        self.objects.request("PUT")


class Minio(Server):
    package = ("minio-server", "2025.01.20.14.49.07", "minio")

    def __init__(self, folder, tls=False):
        super().__init__(folder)
        self.certificates = self.folder / "certificates"
        self.certificates.mkdir(exist_ok=True)
        if tls:
            authority = tls_files.Authority()
            key, marker, certificate = authority.issue("minio").read_text().partition("-----BEGIN CERTIFICATE-----")
            (self.certificates / "private.key").write_text(key)
            (self.certificates / "public.crt").write_text(marker + certificate)
            self.ca_file = authority.file

    def _command(self):
        return (
            [
                self.program,
                "server",
                "--quiet",
                "--address",
                f"127.0.0.1:{self.port}",
                "--certs-dir",
                self.certificates,
                "data",
            ],
            {
                "HOME": str(self.folder),
                "MINIO_ROOT_USER": self.key,
                "MINIO_ROOT_PASSWORD": self.secret,
                "MINIO_SITE_REGION": self.region,
                "MINIO_KMS_SECRET_KEY": "troupe:" + base64.b64encode(bytes.fromhex(self.secret)).decode(),
                "MINIO_UPDATE": "off",
                "MINIO_CALLHOME_ENABLE": "off",
                "MINIO_BROWSER": "off",
            },
        )


class SeaweedFs(Server):
    package = ("seaweedfs", "4.18", "weed")

    def __init__(self, folder):
        super().__init__(folder)
        self.admin = S3Client(self.port, self.bucket, self.region, "admin", secrets.token_hex(32))
        self.ports = {
            name: process.free_port()
            for name in [
                "master.port",
                "master.port.grpc",
                "volume.port",
                "volume.port.grpc",
                "filer.port",
                "filer.port.grpc",
                "s3.port.grpc",
            ]
        }

    def _command(self):
        # An administrator's put would create a missing bucket.
        users = [(self.admin, ["Admin"]), (self, ["Read", "Write", "List"])]
        (self.folder / "s3.json").write_text(
            json.dumps(
                {
                    "identities": [
                        {
                            "name": user.key,
                            "credentials": [{"accessKey": user.key, "secretKey": user.secret}],
                            "actions": actions,
                        }
                        for user, actions in users
                    ]
                }
            )
        )
        return (
            [
                self.program,
                "server",
                "-dir=data",
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
                "-master.peers=none",
                "-master.volumeSizeLimitMB=1024",
                "-volume.max=100",
                "-filer.localSocket=filer.sock",
                "-s3",
                f"-s3.port={self.port}",
                "-s3.port.iceberg=0",
                "-s3.config=s3.json",
                "-s3.localSocket=s3.sock",
                *(f"-{name}={port}" for name, port in self.ports.items()),
            ],
            {"HOME": str(self.folder)},
        )

    def stop(self):
        super().stop()
        for name, port in self.ports.items():
            if name.endswith(".grpc"):  # no option moves these sockets
                pathlib.Path(f"/tmp/seaweedfs-{name.partition('.')[0]}-grpc-{port}.sock").unlink(missing_ok=True)

    def _create_bucket(self):
        self.admin.request("PUT")


class Garage(Server):
    package = ("garage", "2.2.0", "garage")

    def __init__(self, folder):
        super().__init__(folder)
        rpc = f"127.0.0.1:{process.free_port()}"
        (self.folder / "garage.toml").write_text(
            f'metadata_dir = "metadata"\ndata_dir = "data"\nreplication_factor = 1\ncompression_level = "none"\n'
            f'rpc_bind_addr = "{rpc}"\nrpc_public_addr = "{rpc}"\nrpc_secret = "{secrets.token_hex(32)}"\n'
            f'[s3_api]\ns3_region = "{self.region}"\napi_bind_addr = "127.0.0.1:{self.port}"\n'
        )

    def _command(self):
        return [self.program, "-c", "garage.toml", "server"], {"RUST_LOG": "warn"}

    def _create_bucket(self):
        def garage(*arguments):
            return process.run([self.program, "-c", "garage.toml", *arguments], cwd=self.folder).stdout.decode()

        garage("layout", "assign", "-z", "test", "-c", "100G", garage("node", "id", "-q").partition("@")[0])
        garage("layout", "apply", "--version", "1")
        garage("key", "import", "--yes", self.key, self.secret)
        garage("bucket", "create", self.bucket)
        garage("bucket", "allow", "--read", "--write", self.bucket, "--key", self.key)


SERVERS = {"minio": Minio, "seaweedfs": SeaweedFs, "garage": Garage}
