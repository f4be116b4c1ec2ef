#!/bin/bash
# The cluster of `make tsan`. The load programs come from build/release, because librdkafka is not instrumented.
set -euo pipefail
cd "$(dirname "$0")/../../.."
export TROUPE_BIN=$PWD/build/tsan/examples/count_orders TROUPE_FAULTS_PROGRAMS=$PWD/build/release/tests/system/faults
export TROUPE_TEST_TIMEOUTS=long PYTHONPATH=$PWD/tests/support:$PWD/tests/system/faults:$PWD/tests/system/upgrade
python=$(python3 -Bc 'import packages; print(packages.confluent_python())')
exec "$python" -B tests/system/races/cluster_races.py
