#!/bin/bash
# `make dist-test`: the files in build/dist. DEBIANS names releases to run the archive in, besides an empty root.
set -euo pipefail
cd "$(dirname "$0")/../../.."
export PYTHONPATH=$PWD/tests/support PYTHONDONTWRITEBYTECODE=1
(cd build/dist && sha256sum --quiet --check SHA256SUMS)

# No process or mount outlives these namespaces, and they have only a loopback interface.
isolated=(unshare --net --pid --mount-proc --kill-child sh -ec 'ip link set lo up; exec "$@"' sh)
"${isolated[@]}" true || { echo "SKIPPED  dist: creating namespaces needs root"; exit 0; }
work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT

python3 -m venv "$work/venv"
"$work/venv/bin/pip" -q --disable-pip-version-check install --no-compile build/dist/*.whl \
  pytest==9.2.0 pytest-xdist==3.9.0 confluent-kafka
cp tests/system/deploy/wheel_cases.py "$work/test_wheel.py"
"${isolated[@]}" env -i -C "$work" TMPDIR="$work" timeout 600 venv/bin/pytest -q -n 2 -W error test_wheel.py

TROUPE_ARCHIVE=$(echo build/dist/*.tar.gz) "${isolated[@]}" python3 tests/system/manual/use_cases_test.py

mkdir -m 755 "$work/empty"
TEST_ROOT=$work/empty "${isolated[@]}" python3 tests/system/deploy/archive.py
for release in ${DEBIANS:-}; do
  echo "Debian $release"
  unshare --mount debootstrap --variant=minbase "$release" "$work/$release" > "$work/log" || { tail "$work/log"; exit 1; }
  TEST_ROOT=$work/$release "${isolated[@]}" python3 tests/system/deploy/archive.py
done
