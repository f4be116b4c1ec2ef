"""Processes under a deadline: started with their own log, found out about through /proc, and never left behind."""
import atexit
import collections
import contextlib
import os
import pathlib
import random
import shutil
import signal
import socket
import subprocess
import tempfile
import time

import sandbox

# It dies with this process. Not by preexec_fn: a whole interpreter would be forked for that, which takes 5 ms each time.
_MORTAL = ["setpriv", "--pdeathsig", "KILL", "--"]
_running = []

# Nodes follow AWS's settings. Those of the host would override a test's own, and could name a real endpoint or role.
for _name in [name for name in os.environ if name.startswith("AWS_")]:
    del os.environ[_name]
os.environ.update(AWS_CONFIG_FILE="/nonexistent/config", AWS_SHARED_CREDENTIALS_FILE="/nonexistent/credentials")
# The developer's current profile could name a real cluster.
os.environ["TROUPE_PROFILE"] = "none"


class DeadlineExceeded(AssertionError):
    """Something took longer than it may."""


def _environment(added):
    merged = {**os.environ, **added}
    if "LD_PRELOAD" in added and "LD_PRELOAD" in os.environ:
        merged["LD_PRELOAD"] += ":" + os.environ["LD_PRELOAD"]
    return merged


def launch(argv, log_path, env=None, cwd=None, stdin=subprocess.DEVNULL, errors_path=None):
    """Starts `argv` in the background; output goes to `log_path` (appended), with its errors unless they have a path of their
    own. It dies with this process."""
    with open(log_path, "ab") as log, open(errors_path or log_path, "ab") as errors:
        process = subprocess.Popen([*_MORTAL, *map(str, argv)], stdout=log, stderr=errors, stdin=stdin, cwd=cwd,
                                   env=_environment(env or {}))
    _running.append(process)
    return process


def run(argv, deadline_s=30, input=None, env=None, cwd=None):
    """Runs `argv` to its end; returns CompletedProcess with bytes. Kills it and raises at the deadline."""
    try:
        return subprocess.run([*_MORTAL, *map(str, argv)], input=input, capture_output=True, timeout=deadline_s, cwd=cwd,
                              stdin=subprocess.DEVNULL if input is None else None, env=_environment(env or {}))
    except subprocess.TimeoutExpired as late:
        out = (late.stdout or b"")[-2000:] + (late.stderr or b"")[-2000:]
        raise DeadlineExceeded(f"{' '.join(map(str, argv))}: not done after {deadline_s} s; it said: "
                               f"{out.decode(errors='replace')}") from None


def download(argv, deadline_s, **options):
    """run() for a package manager, which needs the host's network."""
    return sandbox.outside(run, argv, deadline_s, **options)


def wait_until(predicate, deadline_s, what, step_s=0.01):
    """Calls `predicate` until it is true; returns its value."""
    end = time.monotonic() + deadline_s
    while True:
        value = predicate()
        if value:
            return value
        if time.monotonic() > end:
            raise DeadlineExceeded(f"{what}: not within {deadline_s} s")
        time.sleep(step_s)


# An abstract socket for each recent port, so that a test running in parallel does not pick it before its node listens.
_port_claims = collections.deque(maxlen=64)


def free_port():
    """A port that nobody listens on, below the range that the system gives to outgoing connections."""
    low, high = map(int, os.environ.get("TROUPE_TEST_PORTS", "20000-29999").split("-"))
    for _ in range(1000):
        port = random.randint(low, high)
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind(("127.0.0.1", port))
                claim = socket.socket(socket.AF_UNIX)
                claim.bind(f"\0troupe-test-port-{port}")
                _port_claims.append(claim)
                return port
            except OSError:
                continue
    raise RuntimeError(f"no free port in {low}-{high}")


def free_ports(count):
    """The first of so many ports in a row that nobody listens on."""
    while True:
        first = free_port()
        try:
            with contextlib.ExitStack() as sockets:
                for port in range(first, first + count):
                    sockets.enter_context(socket.socket()).bind(("127.0.0.1", port))
                return first
        except OSError:
            continue


def cpu_seconds(pid):
    """User and system time that the process has used so far."""
    with open(f"/proc/{pid}/stat") as stat:
        fields = stat.read().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def rss_bytes(pid, key="VmRSS"):
    """Resident memory now (VmRSS) or at its highest (VmHWM)."""
    with open(f"/proc/{pid}/status") as status:
        for line in status:
            if line.startswith(key + ":"):
                return int(line.split()[1]) * 1024
    return 0


def open_files(pid):
    return len(os.listdir(f"/proc/{pid}/fd"))


def pause(pid):
    """SIGSTOP. Returns once every thread stands: until then the process goes on answering."""
    os.kill(pid, signal.SIGSTOP)

    def stands(thread):
        try:
            with open(f"/proc/{pid}/task/{thread}/stat") as stat:
                return stat.read().rsplit(")", 1)[1].split()[0] == "T"
        except (FileNotFoundError, ProcessLookupError):  # it has ended
            return True
    wait_until(lambda: all(stands(thread) for thread in os.listdir(f"/proc/{pid}/task")), 10, f"{pid} to stand", step_s=0.001)


def cpu_ns_by_thread(pid):
    """The keys are the threads' names. A thread that ends meanwhile is left out."""
    used = {}
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        try:
            used[(task / "comm").read_text().strip()] = int((task / "schedstat").read_text().split()[0])
        except (FileNotFoundError, ProcessLookupError):
            continue
    return used


def workdir(name):
    """A temporary folder, removed at exit unless TROUPE_KEEP is set."""
    path = tempfile.mkdtemp(prefix=f"troupe-{name}-")
    if not os.environ.get("TROUPE_KEEP"):
        atexit.register(shutil.rmtree, path, True)
    return path


@atexit.register
def _end_all():
    for process in _running:
        if process.poll() is None:
            process.kill()
            process.wait()
