"""The previous release's examples build unchanged against the installed package, and run.

package_test.py PREFIX WORK_DIRECTORY CMAKE [CMAKE_ARGUMENT ...]
"""

import functools
import pathlib
import shutil
import sys

import released
from commands import run
from report import Cases

PREFIX, WORK = map(pathlib.Path, sys.argv[1:3])
CMAKE, *CMAKE_ARGUMENTS = sys.argv[3:]
EXAMPLES = (
    "client_actors",
    "count_orders",
    "embedded_node",
    "event_sourcing",
    "hello",
    "log_aggregation",
    "message_queue",
    "microservices",
    "realtime_analytics",
    "sensors",
    "shop",
    "test_your_actor",
    "tickets",
    "tickets_test",
    "transfers",
    "typed_records",
)
cases = Cases("release-package")


@cases.case
def examples_build():
    shutil.rmtree(WORK, ignore_errors=True)  # a fixed path, for the compiler cache
    shutil.copytree(released.unpack("sources", released.PREVIOUS), WORK)
    run(
        CMAKE,
        *CMAKE_ARGUMENTS,
        "-S",
        pathlib.Path(__file__).parent / "examples",
        "-B",
        WORK / "build",
        f"-DCMAKE_PREFIX_PATH={PREFIX}",
        f"-DEXAMPLES={WORK / 'examples'}",
        f"-DRELEASE={released.PREVIOUS.removesuffix('.0')}",
        deadline_s=550,
    )
    run(CMAKE, "--build", WORK / "build", "--parallel", 1, deadline_s=1200)  # ctest runs other tests beside this one


def example_runs(name):
    run(sys.executable, WORK / "examples/check.py", name, WORK / "build", PREFIX / "bin/troupe", deadline_s=550)


for example in EXAMPLES:
    cases.add(example, functools.partial(example_runs, example))

if __name__ == "__main__":
    sys.exit(cases.run())
