"""The installed package has the release's files and CMake targets, and the release's examples build against it and run.

  package_test.py PREFIX WORK_DIRECTORY CMAKE [CMAKE_ARGUMENT ...]
"""
import pathlib
import shutil
import sys

import node
import process
import released
import surface
from report import Cases, check

PREFIX, WORK = map(pathlib.Path, sys.argv[1:3])
CMAKE, *CMAKE_ARGUMENTS = sys.argv[3:]
cases = Cases("release-package")


def run(*argv):
    done = process.run(argv, 550)
    check(done.returncode == 0, f"{' '.join(map(str, argv))}: {(done.stdout + done.stderr).decode()[-4000:]}")


@cases.case
def files_and_targets():
    return surface.check_superset("package", surface.package(PREFIX))


@cases.case
def examples_build():
    shutil.rmtree(WORK, ignore_errors=True)
    shutil.copytree(released.unpack("sources"), WORK)  # a fixed path, for the compiler cache
    run(CMAKE, *CMAKE_ARGUMENTS, "-S", pathlib.Path(__file__).parent / "examples", "-B", WORK / "build", f"-DCMAKE_PREFIX_PATH={PREFIX}",
        f"-DEXAMPLES={WORK / 'examples'}")
    run(CMAKE, "--build", WORK / "build", "--parallel", 1)  # ctest runs other tests beside this one


@cases.case
def examples_run():
    checkers = dict.fromkeys(("hello", "embedded_node", "realtime_analytics", "test_your_actor"), WORK)
    checkers["log_aggregation"] = node.ROOT  # the release's checker may rotate a file before the program has opened it
    for example, tree in checkers.items():
        run(sys.executable, tree / "examples/check.py", example, WORK / "build", PREFIX / "bin/troupe")


if __name__ == "__main__":
    sys.exit(cases.run())
