"""Today's commands, flags, exit codes, options, JSON keys, routes, metrics and Kafka APIs include those of the
previous release."""

import surface
from report import Cases, main

cases = Cases("release-surface")


@cases.case
def command_line():
    return surface.check_superset("command_line", surface.command_line())


@cases.case
def running_cluster():
    return surface.check_superset("running_cluster", surface.running_cluster())


if __name__ == "__main__":
    main(cases)
