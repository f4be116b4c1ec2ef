#!/bin/bash
# `make deploy-test`: the files in deploy/ and the systemd unit, without a container engine.
set -euo pipefail
cd "$(dirname "$0")/../../.."
export PYTHONPATH=$PWD/tests/support:$PWD/tests/system/faults PYTHONDONTWRITEBYTECODE=1
python=$(python3 -c 'import packages
print(packages.environment("deploy", ["PyYAML==6.0.5", "kubernetes-validate==1.37.0", "check-jsonschema==0.40.0"]))')
"$python" tests/system/deploy/manifests.py
if command -v micromamba > /dev/null; then
  "$python" tests/system/deploy/chart.py # installs Helm, which the next test cannot download
else
  echo "SKIPPED  chart: micromamba is missing; it installs Helm from conda-forge"
fi

# No process, mount or network outlives these namespaces, and nothing outside them is reachable.
isolated=(unshare --net --pid --mount-proc --kill-child)
if "${isolated[@]}" ip link add left type veth peer name right; then
  "${isolated[@]}" "$python" tests/system/deploy/containers.py
  "${isolated[@]}" "$python" tests/system/deploy/kafka_setups.py
else
  echo "SKIPPED  containers: creating namespaces needs root"
fi
