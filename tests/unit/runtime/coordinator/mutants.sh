#!/usr/bin/env bash
# Judges the random runs of groups by the bugs that they find: see scripts/mutants/room.sh.
cd "$(dirname "$0")" || exit 1
judge="random runs of groups"
target=test-coordinator
arguments=(-n -v 4 -r 3600 -s 'coordinator_ownership_runs|coordinator_random_runs|coordinator_streams_runs')
export TROUPE_SEEDS=200
source ../../../../scripts/mutants/room.sh
