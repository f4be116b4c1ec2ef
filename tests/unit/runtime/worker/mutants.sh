#!/usr/bin/env bash
# Judges the random runs of the step machine by the bugs that they find: see scripts/mutants/room.sh.
cd "$(dirname "$0")" || exit 1
judge="random runs of the step machine"
target=test-worker_cores
arguments=(-n -v 4 -r 3600 -s '^step_runs$')
export TROUPE_SEEDS=600
# shellcheck source=scripts/mutants/room.sh
source ../../../../scripts/mutants/room.sh
