#!/usr/bin/env bash
# Judges the random runs of a placed actor by the bugs that they find: see scripts/mutants/room.sh.
cd "$(dirname "$0")" || exit 1
judge="random runs of a placed actor"
target=test-worker
arguments=(-n -v 4 -r 3600 -s '^actor_runs$')
export TROUPE_SEEDS=40
# shellcheck source=scripts/mutants/room.sh
source ../../../../scripts/mutants/room.sh
