"""Small tmpfs mounts in a mount namespace of the test's own."""

import contextlib
import os
import sys

import process
from report import check_equal

UNSHARE = ["unshare", *(["--map-root-user"] if os.geteuid() else []), "--mount"]


def enter_mount_namespace():
    """Runs this program again in a new namespace, or exits with 77 if there can be none."""
    if os.environ.get("TROUPE_TEST_OWN_MOUNTS"):
        return
    if process.run([*UNSHARE, "true"]).returncode != 0:
        print("skipped: a mount namespace cannot be created")
        sys.exit(77)
    os.execvpe("unshare", [*UNSHARE, sys.executable, "-B", *sys.argv], {**os.environ, "TROUPE_TEST_OWN_MOUNTS": "1"})


@contextlib.contextmanager
def small_disk(path):
    path.mkdir()
    check_equal(
        process.run(["mount", "-t", "tmpfs", "-o", "size=120m", "troupe-test", str(path)]).returncode, 0, "mount"
    )
    try:
        yield path
    finally:
        process.run(["umount", "--lazy", str(path)])
