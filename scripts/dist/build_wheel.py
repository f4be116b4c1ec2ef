"""build_wheel.py FOLDER VERSION COMPRESSION MACHINE: writes the wheel of deploy/python and a packed folder beside it."""

import base64
import hashlib
import stat
import sys
import zipfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# The folder has its own C library, so it fits both families.
FAMILIES = ("manylinux2014", "manylinux_2_17", "musllinux_1_1")
METADATA = """\
Metadata-Version: 2.1
Name: troupe-broker
Version: {version}
Summary: A Kafka-compatible broker, with pytest fixtures
License: Apache-2.0; for the bundled libraries, see troupe/bundle/share/licenses
Classifier: Framework :: Pytest
Classifier: Operating System :: POSIX :: Linux
Classifier: Typing :: Typed
Requires-Python: >=3.15
"""
ENTRY_POINTS = """\
[console_scripts]
troupe = troupe.__main__:main

[pytest11]
troupe = troupe.pytest_plugin
"""


def build(folder: Path, version: str, compression: int, machine: str) -> None:
    platforms = [f"{family}_{machine}" for family in FAMILIES]
    stem = f"troupe_broker-{version}"  # an unrelated project has the name troupe on PyPI
    info = f"{stem}.dist-info"
    files = {f"troupe/{path.name}": path for path in (ROOT / "deploy/python/troupe").glob("*.py")}
    files |= {f"troupe/bundle/{path.relative_to(folder)}": path for path in folder.rglob("*") if path.is_file()}
    tags = "".join(f"Tag: py3-none-{one}\n" for one in platforms)
    record = [f"{info}/RECORD,,\n"]
    with zipfile.ZipFile(folder.with_name(f"{stem}-py3-none-{'.'.join(platforms)}.whl"), "w") as wheel:

        def add(name: str, content: bytes, is_program: bool = False) -> None:
            entry = zipfile.ZipInfo(name)
            entry.external_attr = (stat.S_IFREG | (0o755 if is_program else 0o644)) << 16
            wheel.writestr(entry, content, zipfile.ZIP_DEFLATED, compression)
            digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
            record.append(f"{name},sha256={digest},{len(content)}\n")

        for name, path in sorted(files.items()):
            add(name, path.read_bytes(), bool(path.stat().st_mode & stat.S_IXUSR))
        add("troupe/py.typed", b"")
        add(f"{info}/LICENSE", (ROOT / "LICENSE").read_bytes())
        add(f"{info}/METADATA", METADATA.format(version=version).encode())
        add(f"{info}/WHEEL", f"Wheel-Version: 1.0\nGenerator: troupe\nRoot-Is-Purelib: false\n{tags}".encode())
        add(f"{info}/entry_points.txt", ENTRY_POINTS.encode())
        add(f"{info}/RECORD", "".join(record).encode())


if __name__ == "__main__":
    build(Path(sys.argv[1]), sys.argv[2], int(sys.argv[3]), sys.argv[4])
