# shellcheck shell=bash disable=SC2034
# Sourced by the scripts that pack a program: whose libraries and tools to use. These are this machine's, unless
# emulate_arm64.sh has set ARM64_SYSROOT.
sysroot=${ARM64_SYSROOT:-}
if [ -n "$sysroot" ]; then
  machine=aarch64
  compiler=(aarch64-linux-gnu-g++ --sysroot="$sysroot")
  strip=aarch64-linux-gnu-strip
  export DPKG_ADMINDIR=$sysroot/var/lib/dpkg
  ldd() {
    local file
    for file in "$@"; do
      "$sysroot/lib/ld-linux-aarch64.so.1" --library-path "$sysroot/usr/lib/$multiarch" --list "$file" |
        grep -v ld-linux || return
    done
  }
else
  machine=$(uname -m)
  compiler=(c++)
  strip='strip'
fi
multiarch=$("${compiler[@]}" -print-multiarch)
# Newer than Debian's, so every package has a copy.
gcc_runtime=("$("${compiler[@]}" -print-file-name=libstdc++.so.6)" "$("${compiler[@]}" -print-file-name=libgcc_s.so.1)")
