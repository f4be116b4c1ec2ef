#!/usr/bin/env bash
# Judges the runs of the rules for actors by the bugs that they find: see scripts/mutants/room.sh.
cd "$(dirname "$0")" || exit 1
judge="runs of the rules for actors"
target=test-worker
arguments=(-n -v 4 -r 3600 -s '^rule_runs$')
export TROUPE_SEEDS=4
# shellcheck source=scripts/mutants/room.sh
source ../../../../scripts/mutants/room.sh
