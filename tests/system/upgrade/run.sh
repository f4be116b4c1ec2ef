#!/bin/bash
# `make upgrade`: rolls three nodes from the released version to this one, back and forward again under load, then finalizes.
# TROUPE_RELEASED_BIN names the released binary; without it, that is built from git history.
set -euo pipefail
[ -z "${TROUPE_RELEASED_BIN:-}" ] || TROUPE_RELEASED_BIN=$(realpath -e "$TROUPE_RELEASED_BIN")
cd "$(dirname "$0")/../../.."
build=$(realpath -m "${TROUPE_BUILD:-build/release}")
export TROUPE_BIN="${TROUPE_BIN:-$build/troupe}" TROUPE_FAULTS_PROGRAMS="$build/tests/system/faults"
for program in "$TROUPE_BIN" "$TROUPE_FAULTS_PROGRAMS"/faults-{writer,verifier}; do
  [ -x "$program" ] || { echo "upgrade: $program is not built: run make upgrade" >&2; exit 2; }
done
if [ -z "${TROUPE_RELEASED_BIN:-}" ]; then
  tests/system/upgrade/build_release.sh
  export TROUPE_RELEASED_BIN="$PWD/build/released/build/release/troupe"
fi
export PYTHONPATH="$PWD/tests/support:$PWD/tests/system/faults"
python=$(python3 -c 'import packages; print(packages.confluent_python())')
exec "$python" tests/system/upgrade/rolling_upgrade.py
