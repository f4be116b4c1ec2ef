#!/bin/bash
# `make rollout`: the chart under the real controller manager of each Kubernetes version in VERSIONS.
#
#   rollout.sh [CASE...]            all tests, or these cases of rollout.py
#   rollout.sh topology [CASE...]   topology.py
set -euo pipefail
cd "$(dirname "$0")/../../.."
export PYTHONPATH=$PWD/tests/support:$PWD/tests/system/faults PYTHONDONTWRITEBYTECODE=1
# No process, mount or network outlives these namespaces, and nothing outside them is reachable.
isolated=(unshare --net --pid --mount-proc --kill-child)
command -v micromamba > /dev/null || { echo "SKIPPED  rollout: micromamba is missing; it installs Kubernetes from conda-forge"; exit 0; }
"${isolated[@]}" ip link add left type veth peer name right || { echo "SKIPPED  rollout: creating namespaces needs root"; exit 0; }
python=$(python3 -c 'import packages; print(packages.environment("rollout", ["PyYAML==6.0.5"]))')
(cd tests/system/deploy && "$python" -c 'import helm; helm.program()')
if [ $# -eq 0 ]; then
  scripts=(rollout topology)
elif [ "$1" = topology ]; then
  scripts=(topology)
  shift
else
  scripts=(rollout)
fi
for version in ${VERSIONS:-1.33.4 1.34.3}; do
  prefix=${TROUPE_CLIENTS_CACHE:-$PWD/build/clients}/kubernetes-$version
  [ -x "$prefix/bin/kube-apiserver" ] ||
    micromamba create -y -q -p "$prefix" --override-channels -c conda-forge "kubernetes-server=$version" etcd
  echo "Kubernetes $version"
  for script in "${scripts[@]}"; do
    PATH=$PATH:$prefix/bin "${isolated[@]}" "$python" "tests/system/deploy/$script.py" "$@"
  done
done
