#!/bin/bash
# `make arm64`: builds the program and its packages for arm64, and tests them under qemu-user.
#
#   arm64.sh [STEP...]      STEP: dist packages quick storage; by default all. TROUPE_BIN names the x86-64 program.
set -euo pipefail
cd "$(dirname "$0")/../../.."
export PYTHONPATH=$PWD/tests/support PYTHONDONTWRITEBYTECODE=1
compile=scripts/dist/compile_arm64.sh
emulate=scripts/dist/emulate_arm64.sh
run_tests() { $emulate ctest --test-dir build/arm64/build -j "${JOBS:-2}" --output-on-failure --no-tests=error "$@"; }

[ $# -gt 0 ] || set -- dist packages quick storage
for step in "$@"; do
  case $step in
    dist)
      $compile troupe
      $emulate scripts/dist/build_arm64.sh
      ;;
    packages) # which must not find the sysroot's libraries
      TROUPE_TEST_TIMEOUTS=long $emulate env -u QEMU_LD_PREFIX python3 tests/support/sandbox.py python3 tests/system/deploy/arm64.py
      ;;
    quick) # the system tests of `make test`
      $compile troupe example-event_sourcing
      run_tests -L '^quick$' -R '^(clients|examples)/'
      ;;
    storage) # without the seeded simulations that take many minutes under emulation
      $compile test-record test-storage-journal test-storage-log
      run_tests -L '^test-(record|storage-journal|storage-log)$' -E '/(journal_crashes|compaction_crashes|node_workload|segment_damage)$'
      ;;
    *) echo "unknown step: $step (see the head of $0)" >&2; exit 2 ;;
  esac
done
