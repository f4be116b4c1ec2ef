#!/bin/bash
# `make upgrade`: rolls three nodes from the previous release to this version, back and forward again under load, then finalizes.
#
#   run.sh [CASE...]     the metadata.version of the release's cluster, or `guides` for the topologies of its guides;
#                        by default its own level, two that were never finalized, and the guides
#
# TROUPE_RELEASED_BIN may name the release's example event_sourcing; without it, that is built from git history.
set -euo pipefail
[ -z "${TROUPE_RELEASED_BIN:-}" ] || TROUPE_RELEASED_BIN=$(realpath -e "$TROUPE_RELEASED_BIN")
cd "$(dirname "$0")/../../.."
[ $# -gt 0 ] || set -- 15 9 7 guides
build=$(realpath -m "${TROUPE_BUILD:-build/release}")
export TROUPE_BIN="${TROUPE_BIN:-$build/examples/event_sourcing}" TROUPE_FAULTS_PROGRAMS="$build/tests/system/faults"
for program in "$TROUPE_BIN" "$TROUPE_FAULTS_PROGRAMS"/faults-{writer,verifier}; do
  [ -x "$program" ] || { echo "upgrade: $program is not built: run make upgrade" >&2; exit 2; }
done
export PYTHONPATH="$PWD/tests/support:$PWD/tests/system/faults:$PWD/tests/system/release"
python=$(python3 -c 'import packages; print(packages.confluent_python())')
release=$(python3 -c 'import released; print(released.PREVIOUS)')
[ -n "${TROUPE_RELEASED_BIN:-}" ] || tests/system/upgrade/build_release.sh "$release"
old="${TROUPE_RELEASED_BIN:-$PWD/build/released/$release/program}"
for case in "$@"; do
  if [ "$case" = guides ]; then
    "$python" tests/system/upgrade/guide_topologies.py "$old"
  else
    "$python" tests/system/upgrade/rolling_upgrade.py "$old" "$case"
  fi
done
