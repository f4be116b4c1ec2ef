#!/usr/bin/env bash
# Judges the random runs of sagas by the bugs that they find: see scripts/mutants/room.sh.
cd "$(dirname "$0")" || exit 1
judge="random runs of sagas"
target=test-worker
arguments=(-n -v 4 -r 3600 -s '^saga_runs$')
export TROUPE_SEEDS=12
# shellcheck source=scripts/mutants/room.sh
source ../../../../scripts/mutants/room.sh
