"""The PEP 517 backend: builds the wheel with `make dist`, and installs no system package."""

import os
import shutil
import subprocess
from pathlib import Path


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: object = None) -> str:
    del config_settings, metadata_directory
    if not shutil.which("dpkg-query"):
        raise SystemExit("Building Troupe needs Debian 12 or 13. The wheel that is built there runs on any Linux.")
    environment = {**os.environ, "DEBIAN_PACKAGES": "skip", "COMPRESSION": "1"}
    if subprocess.run(["scripts/install-dependencies.sh", "dist"], env=environment, check=False).returncode != 0:
        raise SystemExit("Install these packages with apt-get, and try again.")
    subprocess.run(["make", "dist"], env=environment, check=True)
    (wheel,) = Path("build/dist").glob("*.whl")
    shutil.copy(wheel, wheel_directory)
    return wheel.name


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    del sdist_directory, config_settings
    raise SystemExit("Troupe has no source distribution: install it from a clone or a git URL.")
