#!/bin/bash
# `make upgrade`: rolls three nodes from each release to this version, back and forward again under load, then finalizes.
#
#   run.sh [RELEASE...]     all by default
#
# With one release, TROUPE_RELEASED_BIN may name its program; without it, that is built from git history.
set -euo pipefail
[ -z "${TROUPE_RELEASED_BIN:-}" ] || TROUPE_RELEASED_BIN=$(realpath -e "$TROUPE_RELEASED_BIN")
cd "$(dirname "$0")/../../.."
[ $# -gt 0 ] || set -- 0.1.0 0.2.0 0.3.0 0.4.0 0.5.0 0.6.0 0.7.0 0.8.0
[ -z "${TROUPE_RELEASED_BIN:-}" ] || [ $# = 1 ] || { echo "upgrade: name the release that TROUPE_RELEASED_BIN is" >&2; exit 2; }
build=$(realpath -m "${TROUPE_BUILD:-build/release}")
export TROUPE_BIN="${TROUPE_BIN:-$build/examples/count_orders}" TROUPE_FAULTS_PROGRAMS="$build/tests/system/faults"
for program in "$TROUPE_BIN" "$TROUPE_FAULTS_PROGRAMS"/faults-{writer,verifier}; do
  [ -x "$program" ] || { echo "upgrade: $program is not built: run make upgrade" >&2; exit 2; }
done
export PYTHONPATH="$PWD/tests/support:$PWD/tests/system/faults"
python=$(python3 -c 'import packages; print(packages.confluent_python())')
for release in "$@"; do
  [ -n "${TROUPE_RELEASED_BIN:-}" ] || tests/system/upgrade/build_release.sh "$release"
  "$python" tests/system/upgrade/rolling_upgrade.py "$release" "${TROUPE_RELEASED_BIN:-$PWD/build/released/$release/program}"
  [ "$release" != 0.2.0 ] || TROUPE_0_2_BIN="${TROUPE_RELEASED_BIN:-$PWD/build/released/$release/program}" \
    python3 tests/support/sandbox.py "$python" tests/system/security/admin_access_test.py release_0_2
done
