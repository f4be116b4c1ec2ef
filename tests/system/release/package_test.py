"""The installed package has the releases' files and CMake targets, and their examples build against it and run.

package_test.py PREFIX WORK_DIRECTORY CMAKE [CMAKE_ARGUMENT ...]
"""

import filecmp
import functools
import pathlib
import shutil
import sys

import node
import released
import surface
from commands import run
from report import Cases

PREFIX, WORK = map(pathlib.Path, sys.argv[1:3])
CMAKE, *CMAKE_ARGUMENTS = sys.argv[3:]
LATER_EXAMPLES = {
    released.SECOND: ("count_orders", "event_sourcing", "message_queue", "microservices"),
    released.THIRD: ("client_actors", "shop", "typed_records"),
    released.FOURTH: ("transfers",),
    released.FIFTH: ("sensors", "tickets", "tickets_test"),
}
cases = Cases("release-package")


@cases.case
def files_and_targets():
    return surface.check_superset("package", surface.package(PREFIX))


def share_unchanged(work, release):
    """An example whose code the next release has unchanged is a link to that release's program. If its topology is
    unchanged too, it runs only there."""
    (work / "build").mkdir()
    for following in released.RELEASES[released.RELEASES.index(release) + 1 :][:1]:
        later = released.unpack("sources", following) / "examples"
        for source in list(work.glob("examples/*.cpp")):
            names = {file.name for file in work.glob(f"examples/{source.stem}.*")}
            changed = names - set(filecmp.cmpfiles(source.parent, later, names, shallow=False)[0])
            if changed <= {f"{source.stem}.toml"}:
                (work / "build" / source.stem).symlink_to(WORK / following / "build" / source.stem)
                source.unlink()
            if not changed:
                source.with_suffix(".toml").unlink(missing_ok=True)


def examples_build(release):
    work = WORK / release  # a fixed path, for the compiler cache
    shutil.rmtree(work, ignore_errors=True)
    shutil.copytree(released.unpack("sources", release), work)
    share_unchanged(work, release)
    run(
        CMAKE,
        *CMAKE_ARGUMENTS,
        "-S",
        pathlib.Path(__file__).parent / "examples",
        "-B",
        work / "build",
        f"-DCMAKE_PREFIX_PATH={PREFIX}",
        f"-DEXAMPLES={work / 'examples'}",
        f"-DRELEASE={release.removesuffix('.0')}",
        deadline_s=550,
    )
    run(CMAKE, "--build", work / "build", "--parallel", 1, deadline_s=1200)  # ctest runs other tests beside this one


def examples_run(release):
    work = WORK / release
    later = [example for since, examples in LATER_EXAMPLES.items() if since <= release for example in examples]
    checkers = dict.fromkeys(("hello", "embedded_node", "realtime_analytics", "test_your_actor", *later), work)
    checkers["log_aggregation"] = (
        node.ROOT
    )  # the first release's checker may rotate a file before the program has opened it
    for example, tree in checkers.items():
        if any(work.glob(f"examples/{example}*.cpp")) or (work / f"examples/{example}.toml").exists():
            run(
                sys.executable,
                tree / "examples/check.py",
                example,
                work / "build",
                PREFIX / "bin/troupe",
                deadline_s=550,
            )


for version in reversed(released.RELEASES):
    for step in (examples_build, examples_run):
        cases.add(f"{version}/{step.__name__}", functools.partial(step, version))

if __name__ == "__main__":
    sys.exit(cases.run())
