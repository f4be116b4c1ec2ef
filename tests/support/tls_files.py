"""Certificates made by the openssl tool, so that tests do not depend on `troupe cert`."""

import pathlib
import ssl
import time

import process

NEW_KEY = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]


class Authority:
    def __init__(self, parent=None):
        self.folder = pathlib.Path(process.workdir("tls"))
        self.file = self.folder / "ca.pem"
        self._openssl(
            "req",
            "-x509",
            *NEW_KEY,
            "-subj",
            f"/CN={self.folder.name}",
            "-keyout",
            "ca.key",
            "-out",
            "ca.pem",
            "-addext",
            "keyUsage=keyCertSign",
            *(["-CA", parent.file, "-CAkey", parent.folder / "ca.key"] if parent else []),
        )

    def _openssl(self, *args):
        done = process.run(["openssl", *args], cwd=self.folder)
        if done.returncode:
            raise RuntimeError(done.stderr.decode())

    def issue(self, name, days=60, alternative_names="IP:127.0.0.1", subject=None):
        """One PEM file with the key and the certificate of CN=name, or of the subject."""
        self._openssl(
            "req",
            *NEW_KEY,
            "-subj",
            subject or f"/CN={name}",
            "-addext",
            f"subjectAltName={alternative_names}",
            "-keyout",
            "leaf.key",
            "-out",
            "leaf.csr",
        )
        self._openssl(
            "x509",
            "-req",
            "-in",
            "leaf.csr",
            "-CA",
            "ca.pem",
            "-CAkey",
            "ca.key",
            "-days",
            days,
            "-copy_extensions",
            "copy",
            "-out",
            "leaf.crt",
        )
        return self._bundle().replace(self.folder / f"{name}.pem")

    def _bundle(self):
        both = self.folder / "leaf.pem"
        both.write_text((self.folder / "leaf.key").read_text() + (self.folder / "leaf.crt").read_text())
        return both

    def postdate(self, identity, start_s, days):
        """Replaces a file of issue() with one whose certificate becomes valid at that time."""
        (self.folder / "index").write_text("")
        (self.folder / "ca.cnf").write_text(
            "[ca]\ndefault_ca=own\n[own]\ndatabase=index\nnew_certs_dir=.\nrand_serial=yes\n"
            "default_md=sha256\npolicy=names\ncopy_extensions=copy\n[names]\ncommonName=supplied\n"
        )
        self._openssl(
            "x509", "-x509toreq", "-in", identity, "-key", identity, "-copy_extensions", "copy", "-out", "leaf.csr"
        )
        self._openssl("pkey", "-in", identity, "-out", "leaf.key")
        self._openssl(
            "ca",
            "-batch",
            "-notext",
            "-config",
            "ca.cnf",
            "-cert",
            "ca.pem",
            "-keyfile",
            "ca.key",
            "-in",
            "leaf.csr",
            "-out",
            "leaf.crt",
            "-days",
            days,
            "-startdate",
            time.strftime("%y%m%d%H%M%SZ", time.gmtime(start_s)),
        )
        self._bundle().replace(identity)

    def context(self, identity=None):
        """For a client that trusts this authority."""
        context = ssl.create_default_context(cafile=self.file)
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        if identity:
            context.load_cert_chain(identity)
        return context
