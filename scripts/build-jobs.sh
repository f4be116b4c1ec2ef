#!/bin/bash
# Prints how many compilers may run at once: one for each core, as far as the memory allows.
set -euo pipefail

compiler_mib=2048
memory_mib=$(awk '/^MemAvailable:/ { print int($2 / 1024) }' /proc/meminfo)
limit=$(cat /sys/fs/cgroup/memory.max 2> /dev/null || true) # of a container
if [[ $limit =~ ^[0-9]+$ ]] && ((limit / 1048576 < memory_mib)); then
  memory_mib=$((limit / 1048576))
fi
jobs=$((memory_mib / compiler_mib))
((jobs <= $(nproc))) || jobs=$(nproc)
echo $((jobs > 0 ? jobs : 1))
