#!/usr/bin/env bash
# Checks that the simulation of disasters finds each planted bug: see scripts/mutants/room.sh.
cd "$(dirname "$0")" || exit 1
export judge="simulation of disasters"
export target=simulation-cluster
export arguments=(--only --disasters --tiering --registry --operator --seconds 20 --seeds 1-300 --failures 1 --timeout 300 -j "${JOBS:-$(nproc)}")
# shellcheck source=/dev/null
source ../../../scripts/mutants/room.sh
