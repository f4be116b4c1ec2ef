#!/bin/bash
# Runs a command for which arm64 programs start under qemu-user, with the libraries that compile_arm64.sh has unpacked.
#
#   scripts/dist/emulate_arm64.sh COMMAND...
set -euo pipefail
ARM64_SYSROOT=$(realpath -e "$(dirname "$0")/../../build/arm64/sysroot")
export ARM64_SYSROOT QEMU_LD_PREFIX=$ARM64_SYSROOT
if "$ARM64_SYSROOT/bin/busybox" true 2> /dev/null; then
  exec "$@" # systemd has registered qemu-user-static
fi
[ "$(id -u)" -eq 0 ] || { echo "arm64 programs do not start here: register qemu-user-static with binfmt_misc, or run as root" >&2; exit 1; }

# Since Linux 6.7, a user namespace can have its own binfmt_misc. This one keeps all user ids.
read -r holder < <(unshare --user sh -c 'echo $$; exec sleep 60')
for map in uid_map gid_map; do echo '0 0 65536' > "/proc/$holder/$map"; done
exec 3< "/proc/$holder/ns/user"
kill "$holder"
exec nsenter --user=/dev/fd/3 unshare --mount sh -ec '
  mount -t binfmt_misc none /proc/sys/fs/binfmt_misc ||
    { echo "this kernel is older than 6.7: register qemu-user-static with binfmt_misc on the host" >&2; exit 1; }
  cat /usr/lib/binfmt.d/qemu-aarch64.conf > /proc/sys/fs/binfmt_misc/register
  exec "$@"' sh "$@"
