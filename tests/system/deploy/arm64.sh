#!/bin/bash
# `make arm64`: cross-compiles the storage and record tests, and runs them under qemu-user.
# Debian's arm64 packages are unpacked into build/arm64/sysroot; none is installed on this machine.
set -euo pipefail
cd "$(dirname "$0")/../../.."
work=$PWD/build/arm64
sysroot=$work/sysroot
tests=(test-record test-storage-journal test-storage-log)
# Seeded simulations that take many minutes under emulation.
slow='/(journal_crashes|compaction_crashes|node_workload|segment_damage)$'

if [ ! -e "$sysroot/complete" ]; then
  mkdir -p "$work"/apt/{lists,archives}/partial "$sysroot"
  touch "$work/apt/status"
  apt=(apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o APT::Sandbox::User="$(id -un)"
    -o Dir::State="$work/apt" -o Dir::State::status="$work/apt/status" -o Dir::Cache="$work/apt")
  mapfile -t packages < <(scripts/install-dependencies.sh --list libraries)
  "${apt[@]}" update
  "${apt[@]}" install --download-only --no-install-recommends "${packages[@]}" librdkafka-dev
  for package in "$work/apt/archives"/*.deb; do dpkg-deb -x "$package" "$sysroot"; done
  [ -e "$sysroot/lib" ] || ln -s usr/lib "$sysroot/lib"
  find "$sysroot" -lname '/*' | while read -r link; do ln -sfn "$sysroot$(readlink "$link")" "$link"; done
  rm -r "$work/apt"
  touch "$sysroot/complete"
fi

# Without optimization, which compiles faster.
PKG_CONFIG_LIBDIR=$sysroot/usr/lib/aarch64-linux-gnu/pkgconfig cmake -S . -B "$work/build" -G Ninja --log-level=WARNING \
  -DCMAKE_BUILD_TYPE=None -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=aarch64 -DCMAKE_SYSROOT="$sysroot" \
  -DCMAKE_CXX_COMPILER=aarch64-linux-gnu-g++ -DCMAKE_FIND_ROOT_PATH_MODE_PROGRAM=NEVER \
  -DCMAKE_CROSSCOMPILING_EMULATOR="qemu-aarch64;-L;$sysroot"
cmake --build "$work/build" -j "${JOBS:-2}" --target "${tests[@]}"
ctest --test-dir "$work/build" -j "${JOBS:-2}" --output-on-failure --no-tests=error \
  -E "$slow" -L "^($(IFS='|' && echo "${tests[*]}"))$"
