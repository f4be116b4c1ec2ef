#!/usr/bin/env bash
# Checks that the simulation of backups finds each planted bug: see scripts/mutants/room.sh.
cd "$(dirname "$0")" || exit 1
export judge="simulation of backups"
export target=simulation-cluster
export arguments=(--only --tiering --compaction --transactions --seconds 30 --seeds 1-400 --failures 1 --timeout 300 -j "${JOBS:-$(nproc)}")
# shellcheck source=/dev/null
source ../../../../scripts/mutants/room.sh
