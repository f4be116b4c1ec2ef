#!/usr/bin/env bash
# Checks that the simulation of lasting faults finds planted bugs: see scripts/mutants/room.sh.
cd "$(dirname "$0")" || exit 1
export judge="simulation of lasting faults"
export target=simulation-cluster
export arguments=(--only --healing --seeds 1-150 --seconds 30 --failures 1 --timeout 300 -j "${JOBS:-$(nproc)}")
# shellcheck source=/dev/null
source ../../../../scripts/mutants/room.sh
