"""Certificates made by the openssl tool, so that tests do not depend on `troupe cert`."""
import pathlib
import ssl

import process

NEW_KEY = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]


class Authority:
    def __init__(self):
        self.folder = pathlib.Path(process.workdir("tls"))
        self.file = self.folder / "ca.pem"
        self._openssl("req", "-x509", *NEW_KEY, "-subj", f"/CN={self.folder.name}", "-keyout", "ca.key", "-out", "ca.pem",
                      "-addext", "keyUsage=keyCertSign")

    def _openssl(self, *args):
        done = process.run(["openssl", *args], cwd=self.folder)
        if done.returncode:
            raise RuntimeError(done.stderr.decode())

    def issue(self, name, days=60, alternative_names="IP:127.0.0.1"):
        """One PEM file with the key and the certificate of CN=name."""
        self._openssl("req", *NEW_KEY, "-subj", f"/CN={name}", "-addext", f"subjectAltName={alternative_names}",
                      "-keyout", "leaf.key", "-out", "leaf.csr")
        self._openssl("x509", "-req", "-in", "leaf.csr", "-CA", "ca.pem", "-CAkey", "ca.key", "-days", days,
                      "-copy_extensions", "copy", "-out", "leaf.crt")
        both = self.folder / "leaf.pem"
        both.write_text((self.folder / "leaf.key").read_text() + (self.folder / "leaf.crt").read_text())
        return both.replace(self.folder / f"{name}.pem")

    def context(self, identity=None):
        """For a client that trusts this authority."""
        context = ssl.create_default_context(cafile=self.file)
        if identity:
            context.load_cert_chain(identity)
        return context
