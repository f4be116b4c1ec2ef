"""Follows docs/tutorial.md from an empty folder: tutorial.py FOLDER [CMAKE_OPTION...]. The options say where Troupe is."""
import pathlib
import re
import shutil
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tests/support"))
import process  # noqa: E402
from report import check_equal  # noqa: E402


def follow(folder, options):
    def run(*argv, deadline_s=60, input=None):
        done = process.run(argv, deadline_s, input, {"CCACHE_BASEDIR": str(ROOT)}, folder)
        check_equal(done.returncode, 0, f"exit code of {argv}: {(done.stdout + done.stderr).decode()[-4000:]}")
        return done.stdout.decode()

    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    for name, text in re.findall(r"`([\w.]+)`:\n\n```\w+\n(.*?)```", (ROOT / "docs/tutorial.md").read_text(), re.S):
        check_equal(text, (ROOT / "examples/tutorial" / name).read_text(), f"{name} in the tutorial")
        (folder / name).write_text(text)
    run("cmake", "-B", "build", "-G", "Ninja", "-DCMAKE_CXX_COMPILER_LAUNCHER=ccache", *options, deadline_s=300)
    run("cmake", "--build", "build", "-j", "2", deadline_s=3600)
    run("ctest", "--test-dir", "build", "--output-on-failure", "--no-tests=error", deadline_s=200)

    port = process.free_ports(6)
    (folder / "ports.toml").write_text(f"kafka_port = {port}\npeer_port = {port + 3}\nadmin_listener = 'off'\n")
    file, server = ["orders.toml", "--overlay", "ports.toml"], ["--server", f"127.0.0.1:{port}"]
    up = process.launch(["build/orders", "up", *file, "--data", process.workdir("tutorial")], folder / "up.log", cwd=folder)
    process.wait_until(lambda: "actor counter: created" in (folder / "up.log").read_text(), 60, "the actor")
    run("build/orders", "produce", "orders", "--key-separator", ":", *server, input=b"ada:tea\nbob:jam\nada:milk\n")
    counts = run("build/orders", "consume", "order-counts", "--from", "beginning", "--count", "3", "--format", r"%k %s\n",
                 "--isolation", "read_committed", *server)
    check_equal(sorted(counts.splitlines()), ["ada 1", "ada 2", "bob 1"], "counts")
    run("build/orders", "plan", *file, "--check")
    up.terminate()
    check_equal(up.wait(90), 0, "exit code of up")


if __name__ == "__main__":
    follow(pathlib.Path(sys.argv[1]).resolve() / "tutorial", sys.argv[2:])
