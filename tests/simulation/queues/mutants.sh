#!/usr/bin/env bash
# Checks that the simulation of queues finds each planted bug: see scripts/mutants/room.sh.
cd "$(dirname "$0")" || exit 1
export judge="simulation of queues"
export target=simulation-cluster
export arguments=(--only --queues --seconds 30 --seeds 1-100 --failures 1 --timeout 300 -j "${JOBS:-$(nproc)}")
# shellcheck source=/dev/null
source ../../../scripts/mutants/room.sh
