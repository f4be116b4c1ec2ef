"""Processes that end with this one, however it ends."""

import os
import subprocess
from collections.abc import Sequence
from pathlib import Path

PROGRAM = Path(__file__).parent / "bundle/bin/troupe"

# A subshell waits for the end of a pipe that only this process writes to, and then kills the child's process group.
# A parent-death signal would also fire when the thread that started the child ends.
_GUARDED = 'exec 3<&0 </dev/null; (read -r _ <&3; kill -KILL 0) & exec "$@" 3<&-'
_OFFLINE = {"node", "up", "config", "topology", "doctor", "profile", "recover", "bootstrap"}
_children: set[subprocess.Popen[bytes]] = set()


class TroupeError(RuntimeError):
    """A node did not start or stop, or a command failed. The message includes its output."""


def _environment() -> dict[str, str]:
    """Without the variables that configure the user's other clusters."""
    return {name: value for name, value in os.environ.items() if not name.startswith(("TROUPE_", "NOTIFY_SOCKET"))}


def launch(argv: Sequence[str], log: Path) -> subprocess.Popen[bytes]:
    with log.open("ab") as output:
        child = subprocess.Popen(
            ["/bin/sh", "-c", _GUARDED, "sh", *argv],
            stdin=subprocess.PIPE,
            stdout=output,
            stderr=output,
            bufsize=0,
            env=_environment(),
            start_new_session=True,
        )
    _children.add(child)
    return child


def kill(child: subprocess.Popen[bytes]) -> None:
    if child in _children:
        child.kill()
        child.wait()
        _disown(child)


def run(argv: Sequence[str], servers: str, admin: str, login: Path, input: str, timeout: float) -> str:
    env = {**_environment(), "TROUPE_SERVER": servers}
    if login.exists():
        env["TROUPE_COMMAND_CONFIG"] = str(login)
    words = {word.partition("=")[0] for word in argv}
    command = next((word for word in argv[1:] if word.isalpha()), "")
    if not words & {"-b", "--server", "--bootstrap", "--bootstrap-server", "--brokers", "--profile"}:
        # A file's nodes take precedence over the variable.
        if command in {"plan", "apply"} or ("--config" in words and command not in _OFFLINE):
            argv = [argv[0], f"--server={servers}", *argv[1:]]
        if command == "status" and "--admin" not in words:
            argv = [*argv, f"--admin={admin}"]
    try:
        done = subprocess.run(
            argv, input=input, capture_output=True, encoding="utf-8", errors="surrogateescape", env=env, timeout=timeout
        )
    except subprocess.TimeoutExpired:
        raise TroupeError(f"`{' '.join(argv[1:])}` did not finish within {timeout} s") from None
    if done.returncode != 0:
        raise TroupeError(f"`{' '.join(argv[1:])}` exited with status {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout


def _disown(child: subprocess.Popen[bytes]) -> None:
    _children.discard(child)
    if child.stdin:
        child.stdin.close()


def _disown_all() -> None:
    """A forked copy of this process must neither keep the children alive nor kill them."""
    for child in list(_children):
        _disown(child)


os.register_at_fork(after_in_child=_disown_all)
