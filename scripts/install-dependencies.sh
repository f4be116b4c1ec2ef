#!/bin/bash
# Installs what a job needs from the packages of Debian 12 or 13, and only what is missing.
#
#   scripts/install-dependencies.sh JOB...     JOB: build demo test test-slow deb dist dist-test arm64 image deploy ecosystem migration clients tiering dashboard faults fuzz sanitize compat compare profile format lint upgrade mutants hosts systemd
#   scripts/install-dependencies.sh --list JOB...  only print the packages
#
# GCC, CMake, Python, Go, Node.js, Java and Maven must be there already: Debian's are older than the README requires.
# As root, or with sudo. DEBIAN_PACKAGES=skip makes it check instead of install: it names what is missing and fails.
set -euo pipefail

# What each package is for is said in docs/design/runtime.md.
build_tools=(make binutils libc6-dev ninja-build ccache)
libraries=(libcaf-dev libboost-dev libboost-serialization-dev libspdlog-dev libisal-dev liblz4-dev libzstd-dev libsnappy-dev
  zlib1g-dev libssl-dev libtomlplusplus-dev libcli11-dev nlohmann-json3-dev
  libcurl4-openssl-dev libcpp-jwt-dev libre2-dev libpugixml-dev libprotobuf-dev libcctz-dev libsimdjson-dev libxxhash-dev
  liblua5.4-dev)
inputs=("${libraries[@]}" libjs-chart.js librocksdb-dev libpq-dev libprotoc-dev libutfcpp-dev tzdata)
build=("${build_tools[@]}" "${inputs[@]}")
# For configuring the tests and examples.
tests=("${build[@]}" pkg-config librdkafka-dev protobuf-compiler mold gdb)

packages_of() {
  case $1 in
    # The next two are only for --list.
    libraries) echo "${libraries[@]}" ;;
    sysroot) echo "${inputs[@]}" librdkafka-dev base-files libc-bin ca-certificates busybox bash ;;
    build) echo "${build[@]}" ;;
    demo) echo "${build[@]}" kcat ;;
    test) echo "${tests[@]}" curl kcat logrotate patch openssl zsh postgresql pgbouncer ;;
    test-slow) echo "$(packages_of test)" nginx-light ;;
    mutants) echo "$(packages_of test)" rsync ;;
    deb) echo "${tests[@]}" dpkg-dev patchelf lintian systemd procps util-linux ;;
    systemd) echo "$(packages_of deb)" qemu-system-x86 mmdebstrap e2fsprogs ;;
    dist) echo "${build[@]}" ca-certificates ;;
    dist-test) echo "${tests[@]}" curl iproute2 util-linux openssl debootstrap postgresql ;;
    arm64) echo "$(packages_of test)" qemu-user-static iproute2 util-linux ;;
    image) echo "${build[@]}" busybox ca-certificates ;;
    deploy) echo "$(packages_of image)" iproute2 util-linux kcat openssl ;;
    ecosystem) echo "${tests[@]}" kcat postgresql ;;
    migration) echo "${tests[@]}" kcat openssl ;;
    clients-sample) echo "${tests[@]}" kcat openssl ;;
    clients) echo "$(packages_of clients-sample)" syslog-ng-core syslog-ng-mod-http ;;
    tiering-sample) echo "${tests[@]}" kcat openssl libfaketime ;;
    tiering) echo "$(packages_of tiering-sample)" ;;
    upgrade) echo "${tests[@]}" git kcat ;;
    lint) echo "${tests[@]}" git clang-tidy-22 universal-ctags shellcheck ;;
    dashboard) echo "${tests[@]}" chromium ;;
    faults) echo "${tests[@]}" kcat iproute2 openssl e2fsprogs xfsprogs btrfs-progs ;;
    hosts) echo "${build[@]}" kcat iproute2 util-linux nftables dnsmasq-base libfaketime curl openssl rsync ;;
    fuzz) echo "${tests[@]}" clang-22 libclang-rt-22-dev ;;
    sanitize) echo "$(packages_of test) $(packages_of fuzz)" llvm-22 ;;
    compat) echo "${tests[@]}" dpkg-dev rapidjson-dev openssl ;;
    compare) echo "${tests[@]}" gnuplot-nox kcat wrk openssl xfsprogs ;;
    profile) echo "${tests[@]}" linux-perf ;;
    format) echo clang-format ;;
    *) echo "unknown job: $1 (see the head of $0)" >&2; return 2 ;;
  esac
}

is_there() {
  [ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2> /dev/null)" = installed ]
}

listing=no
if [ "${1:-}" = --list ]; then
  listing=yes
  shift
fi
if [ $# -eq 0 ]; then
  sed -n '2,8p' "$0" >&2
  exit 2
fi

missing=()
for job in "$@"; do
  wanted=$(packages_of "$job")
  for package in $wanted; do
    if [ $listing = yes ]; then
      echo "$package"
    elif ! is_there "$package" && [[ " ${missing[*]} " != *" $package "* ]]; then
      missing+=("$package")
    fi
  done
done
[ ${#missing[@]} -eq 0 ] && exit 0

if [ "${DEBIAN_PACKAGES:-install}" = skip ]; then
  echo "missing packages: ${missing[*]}" >&2
  exit 1
fi
as_root=()
if [ "$(id -u)" -ne 0 ]; then
  command -v sudo > /dev/null || { echo "needs root or sudo to install: ${missing[*]}" >&2; exit 1; }
  as_root=(sudo)
fi
echo "installing ${missing[*]}"
log=$(mktemp)
trap 'rm -f "$log"' EXIT
apt() {
  "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -q -y -o DPkg::Lock::Timeout=300 "$@" > "$log" 2>&1 < /dev/null
}
# The lists of a fresh machine are empty or old: look first, and once more after an update.
apt install --no-install-recommends "${missing[@]}" || {
  apt update && apt install --no-install-recommends "${missing[@]}"
} || {
  tail -n 30 "$log" >&2
  echo "apt-get could not install: ${missing[*]}" >&2
  exit 1
}
