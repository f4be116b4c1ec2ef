"""What the manifest and the systemd unit assume of the machine that runs them."""

import re
import shutil
import textwrap

import node
import process
from commands import run
from mock_service import Service
from report import Cases, Skip, check_equal, main

cases = Cases("machines")
UNIT = node.ROOT / "scripts/deb/troupe.service"
# No node uses adjtimex. The C library implements the others without the system call of the same name.
UNUSED_CALLS = {"adjtimex", "gethostname", "getpagesize", "setrlimit", "syscall"}


@cases.case
def the_hook_asks_its_node_although_the_pod_has_a_proxy():
    if not (busybox := shutil.which("busybox")):
        raise Skip("needs busybox")
    for file in (node.ROOT / "deploy/kubernetes/troupe.yaml", node.ROOT / "deploy/helm/troupe/templates/nodes.yaml"):
        hook = textwrap.dedent(re.search(r"preStop:.*?- \|\n(.*?\n +done\n)", file.read_text(), re.S)[1])
        with Service(lambda _: (200, {}, "")) as admin, Service(lambda _: (403, {}, "")) as proxy:
            script = hook.replace("http://127.0.0.1:9644", admin.url).replace("wget", f"{busybox} wget")
            run("env", f"http_proxy={proxy.url}", "no_proxy=127.0.0.1", busybox, "sh", "-c", script)
            check_equal((len(admin.requests), len(proxy.requests)), (1, 0), "requests of the node and the proxy")


@cases.case
def the_unit_allows_the_system_calls_that_the_program_imports():
    if not shutil.which("systemd-analyze"):
        raise Skip("needs systemd")
    groups = {}
    for line in process.run(["systemd-analyze", "syscall-filter"]).stdout.decode().splitlines():
        if line.startswith("@"):
            members = groups[line.strip()] = []
        elif groups and re.fullmatch(r"\s+[\w@-]+", line):
            members.append(line.strip())

    def calls_of(name):
        return {call for member in groups[name] for call in calls_of(member)} if name.startswith("@") else {name}

    allowed = calls_of("@default")
    for denies, names in re.findall(r"^SystemCallFilter=(~?)(.*)", UNIT.read_text(), re.M):
        named = {call for name in names.split() for call in calls_of(name)}
        allowed = allowed - named if denies else allowed | named
    imported = set(re.findall(r" U (\w+)", run("nm", "--dynamic", node.BINARY).text))
    check_equal(imported & calls_of("@known") - allowed - UNUSED_CALLS, set(), "the calls that the unit denies")


if __name__ == "__main__":
    main(cases)
