"""Follows docs/tutorial.md from an empty folder: tutorial.py FOLDER [CMAKE_OPTION...]. The options say where Troupe
is."""

import pathlib
import re
import shlex
import shutil
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tests/support"))
import manual  # noqa: E402
import process  # noqa: E402
from report import check, check_equal  # noqa: E402

PAGE = "docs/tutorial.md"
BUILD_SETTINGS = (
    f"export CMAKE_GENERATOR=Ninja CMAKE_CXX_COMPILER_LAUNCHER=ccache CCACHE_BASEDIR={shlex.quote(str(ROOT))}"
)


def create_files(folder):
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    for name, text in re.findall(r"`([\w.]+)`:\n\n```\w+\n(.*?)```", (ROOT / PAGE).read_text(), re.S):
        check_equal(text, (ROOT / "examples/tutorial" / name).read_text(), f"{name} in the tutorial")
        (folder / name).write_text(text)


def follow(folder, options):
    create_files(folder)
    terminal = manual.Terminal(folder, BUILD_SETTINGS)
    up = None
    for command in manual.commands(PAGE):
        words = command.line.split()
        if words[:2] == ["cmake", "-B"]:
            terminal.run(manual.Command(f"{command.line} {shlex.join(options)}"), deadline_s=300)
        elif words[0] == "cmake":
            terminal.run(command, deadline_s=3600)
        elif words[0] == "ctest":
            check("100% tests passed" in terminal.run(command, deadline_s=200), "ctest found no test")
        elif words[0] == "gdb":
            stop = r"#0 +count_orders::operator\(\) .*count_orders\.hpp:\d+"
            check(re.search(stop, terminal.run(command)), "the debugger has not stopped in the handler")
        elif words[1] == "up":
            is_first = up is None
            if not is_first:
                up.interrupt()
            up = terminal.start(command)
            up.await_output("actor counter: created" if is_first else "all nodes are ready")
        elif words[0] == "kill":
            terminal.run(
                manual.Command(command.line.replace("PID", up.await_output(r"w101: started, process (\d+)")[1]))
            )
            up.await_output("w101: killed by SIGKILL")
        elif words[1] == "apply":
            terminal.run(command)
            describe = manual.Command("build/orders actor describe counter")
            process.wait_until(
                lambda describe=describe: "STANDBY-OF" in terminal.run(describe), 60, "the standbys", step_s=0.2
            )
        else:
            terminal.run(command)
    plan = manual.Command("build/orders plan orders.toml --check && echo matches || true")
    # A restarted node is ready shortly before it is unfenced, and until then the plan lists it as missing.
    process.wait_until(
        lambda: terminal.run(plan).endswith("matches\n"), 60, "the cluster to match its file", step_s=0.2
    )
    code = up.interrupt()
    check(code == 0, f"up exited with {code}: {up.log.read_text()[-2000:]}")


if __name__ == "__main__":
    manual.claim_default_ports()
    follow(pathlib.Path(sys.argv[1]).resolve() / "tutorial", sys.argv[2:])
