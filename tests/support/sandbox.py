"""Separates a test from the host's network and from the fill level of its disk: sandbox.py COMMAND..., or enter()."""

import ctypes
import fcntl
import multiprocessing
import os
import pathlib
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading

HERE = pathlib.Path(__file__).resolve().parent
CLONE_NEWUSER, CLONE_NEWNET = 0x10000000, 0x40000000
SIOCSIFFLAGS, SIOCSIFADDR, IFF_UP = 0x8914, 0x8916, 1
_helper, _helper_lock = None, threading.Lock()


def start_loopback():
    with socket.socket() as control:
        fcntl.ioctl(control, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))
        # With AI_ADDRCONFIG, which librdkafka sets, glibc resolves IPv4 only if there is a second address.
        fcntl.ioctl(control, SIOCSIFADDR, struct.pack("16sH2x4B16x", b"lo:1", socket.AF_INET, 127, 0, 0, 2))


def has_own_network():
    """Only then may a test name an outside address. sandbox.hpp has the same for C++."""
    return "TROUPE_TEST_OWN_NETWORK" in os.environ


def _unshare_network():
    user, group = os.geteuid(), os.getegid()
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET | (CLONE_NEWUSER if user else 0)):
        raise OSError(ctypes.get_errno(), "cannot create a network namespace")
    if user:
        for name, text in (("setgroups", "deny"), ("uid_map", f"{user} {user} 1"), ("gid_map", f"{group} {group} 1")):
            pathlib.Path("/proc/self", name).write_text(text)
    start_loopback()
    os.environ["TROUPE_TEST_OWN_NETWORK"] = "1"


def _fork(function):
    """Returns the id of a child that exits with 1 if the function raises."""
    if child := os.fork():
        return child
    try:
        function()
        os._exit(0)
    finally:
        os._exit(1)


def _hide_full_disk():
    disk = shutil.disk_usage(tempfile.gettempdir())
    if disk.free < disk.total / 4:
        library = HERE.parents[1] / "build/free_space.so"
        library.parent.mkdir(exist_ok=True)
        part = library.with_suffix(f".{os.getpid()}")
        subprocess.run(["c++", "-shared", "-fPIC", "-o", part, HERE / "free_space.cpp"], check=True)
        os.environ.update(LD_PRELOAD=str(part.replace(library)), FREE_SPACE_FOLDER=tempfile.gettempdir())


def _isolate():
    _hide_full_disk()
    # A child tries first: some kernels create the namespace, but refuse to configure it.
    if os.waitpid(_fork(_unshare_network), 0)[1] == 0:
        _unshare_network()
    else:
        print("sandbox: cannot create a network namespace; using the host's loopback", file=sys.stderr)


def enter():
    """For a script that installs packages through outside(). Call it before any thread starts."""
    global _helper
    _helper, requests = multiprocessing.Pipe()

    def serve():  # until recv() fails, when the script has ended
        _helper.close()
        while True:
            function, args, options = requests.recv()
            try:
                requests.send(function(*args, **options))
            except Exception as error:
                requests.send(error)

    _fork(serve)
    requests.close()
    _isolate()


def outside(function, *args, **options):
    """Calls a module's function in the network that the script had before enter(). Only for package managers."""
    if not _helper:
        return function(*args, **options)
    with _helper_lock:
        _helper.send((function, args, options))
        result = _helper.recv()
    if isinstance(result, Exception):
        raise result
    return result


if __name__ == "__main__":
    _isolate()
    for ignored_by_python in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(ignored_by_python, signal.SIG_DFL)
    os.execvp(sys.argv[1], sys.argv[1:])
