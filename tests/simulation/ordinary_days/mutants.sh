#!/usr/bin/env bash
# Judges the simulation of ordinary days by the bugs that it finds: see scripts/mutants/room.sh.
cd "$(dirname "$0")" || exit 1
judge="simulation of ordinary days"
target=test-ordinary_days
arguments=(-n -v 4 -r 3600)
export TROUPE_SEEDS=100
# shellcheck source=scripts/mutants/room.sh
source ../../../scripts/mutants/room.sh
