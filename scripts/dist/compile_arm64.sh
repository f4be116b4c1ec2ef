#!/bin/bash
# Cross-compiles CMake targets for arm64 in build/arm64/build.
#
#   scripts/dist/compile_arm64.sh TARGET...      BUILD_TYPE=None compiles faster, without optimization
#
# Debian's arm64 packages are unpacked into build/arm64/sysroot; none is installed on this machine.
set -euo pipefail
cd "$(dirname "$0")/../.."
work=$PWD/build/arm64
sysroot=$work/sysroot
mapfile -t packages < <(scripts/install-dependencies.sh --list sysroot)

# unpack FILE: also records the package, so that dpkg-query finds its version and files
unpack() {
  local database=$sysroot/var/lib/dpkg
  dpkg-deb --fsys-tarfile "$1" | tar -xv --keep-directory-symlink -C "$sysroot" |
    sed -E 's|^\./$|/.|; s|^\./|/|; s|/$||' > "$database/info/$(dpkg-deb --field "$1" Package).list"
  printf '%s\nStatus: install ok installed\n\n' "$(dpkg-deb --field "$1")" >> "$database/status"
}

if [ "$(cat "$sysroot/complete" 2> /dev/null)" != "${packages[*]}" ]; then
  rm -rf "$sysroot"
  mkdir -p "$work"/apt/{lists,archives}/partial "$sysroot"/{usr/lib,usr/bin,usr/sbin,var/lib/dpkg/info}
  ln -s usr/{lib,bin,sbin} "$sysroot"
  touch "$work/apt/status"
  apt=(apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o APT::Sandbox::User="$(id -un)"
    -o Dir::State="$work/apt" -o Dir::State::status="$work/apt/status" -o Dir::Cache="$work/apt")
  "${apt[@]}" update
  "${apt[@]}" install --download-only --no-install-recommends "${packages[@]}"
  for package in "$work/apt/archives"/*.deb; do unpack "$package"; done
  find "$sysroot" -lname '/*' | while read -r link; do ln -sfnr "$sysroot$(readlink "$link")" "$link"; done
  rm -r "$work/apt"
  echo "${packages[*]}" > "$sysroot/complete"
fi

PKG_CONFIG_LIBDIR=$sysroot/usr/lib/aarch64-linux-gnu/pkgconfig cmake --preset release -B "$work/build" --log-level=WARNING \
  -DCMAKE_BUILD_TYPE="${BUILD_TYPE:-Release}" -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=aarch64 \
  -DCMAKE_SYSROOT="$sysroot" -DCMAKE_CXX_COMPILER=aarch64-linux-gnu-g++ -DCMAKE_FIND_ROOT_PATH_MODE_PROGRAM=NEVER
cmake --build "$work/build" -j "${JOBS:-2}" --target "$@"
