"""Today's commands, flags, exit codes, options, JSON keys, routes, metrics and Kafka APIs include all of the
releases'."""

import released
import surface
from report import Cases, main

cases = Cases("release-surface")


@cases.case
def command_line():
    return ", ".join(
        surface.check_superset("command_line", surface.command_line(one), [one]) for one in released.RELEASES
    )


@cases.case
def running_cluster():
    return surface.check_superset("running_cluster", surface.running_cluster(released.RELEASES[-1]))


if __name__ == "__main__":
    main(cases)
