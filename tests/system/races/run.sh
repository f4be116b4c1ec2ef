#!/bin/bash
# run.sh PRESET: the cluster of `make tsan` and `make sanitize`, with the node from build/PRESET. The load programs come
# from build/release, because librdkafka is not instrumented.
set -euo pipefail
cd "$(dirname "$0")/../../.."
export TROUPE_BIN=$PWD/build/$1/examples/event_sourcing TROUPE_FAULTS_PROGRAMS=$PWD/build/release/tests/system/faults
export TROUPE_TEST_TIMEOUTS=long PYTHONPATH=$PWD/tests/support:$PWD/tests/system/faults:$PWD/tests/system/upgrade
python=$(python3 -Bc 'import packages; print(packages.confluent_python())')
exec "$python" -B tests/system/races/cluster_races.py
