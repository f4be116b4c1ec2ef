#!/bin/bash
# Packs troupe, or a program that links it, into a folder that runs on any Linux of this architecture.
#
#   scripts/dist/pack.sh PROGRAM NEW_DIRECTORY [NAME]      on the Debian that built it; gives NEW_DIRECTORY/bin/NAME
set -euo pipefail
[[ $# -eq 2 || $# -eq 3 ]] || { sed -n '2,4p' "$0" >&2; exit 2; }
source=$(dirname "$0")/../..
program=$(realpath -e "$1")
root=$2
name=${3:-$(basename "$1")}
export LC_ALL=C
umask 022
# shellcheck source=scripts/dist/target.sh
. "$source/scripts/dist/target.sh"
fail() { echo "pack: $*" >&2; exit 1; }

loader=$(readelf -l "$program" 2> /dev/null | grep -oP 'interpreter: \K[^]]+') || fail "$1 is not a dynamically linked program"
system=$sysroot/usr/lib/$multiarch
# Loaded at run time: state on disk, PostgreSQL's client, the ciphers of older PKCS #12 stores, the letter case of principals,
# TLS roots, time zones.
on_demand=("$system/librocksdb.so" "$system/libpq.so")
legacy=$system/ossl-modules/legacy.so
locale=$sysroot/usr/lib/locale/C.utf8/LC_CTYPE
roots=$sysroot/usr/share/ca-certificates/mozilla
zones=$sysroot/usr/share/zoneinfo
for file in "${on_demand[@]}" "$legacy" "$locale" "$roots" "$zones"; do
  [ -e "$file" ] || fail "$file is missing: run scripts/install-dependencies.sh dist"
done
needed=$(ldd "$program" "${on_demand[@]}" "$legacy")
if grep 'not found' <<< "$needed" >&2; then fail "$1 needs libraries that are not installed"; fi
mapfile -t libraries < <(grep -vF "$(printf '%s\n' "${gcc_runtime[@]##*/}")" <<< "$needed" | grep -oP '=> \K/.+(?= \(0x)' | sort -u)
for file in "${on_demand[@]}"; do
  libraries+=("$system/$(readelf -d "$file" | grep -oP 'soname: \[\K[^]]+')")
done

mkdir "$root"
mkdir "$root"/{bin,lib,libexec,share}
"${compiler[@]}" -std=c++23 -Os -static -s -o "$root/bin/$name" "$source/scripts/dist/launcher.cpp"
install -s --strip-program="$strip" "$program" "$root/libexec/$name"
install "$sysroot$loader" "$root/lib/$name" # top and pgrep show the loader's file name
install -m 644 -t "$root/lib" "${libraries[@]}"
install -m 644 -s --strip-program="$strip" -t "$root/lib" "${gcc_runtime[@]}"
install -D -m 644 -t "$root/lib/ossl-modules" "$legacy"
install -D -m 644 -t "$root/lib/locale/C.utf8" "$locale"
awk 1 "$roots"/*.crt > "$root/share/ca-certificates.crt" # without the authorities that were added to this machine
mkdir "$root/share/zoneinfo"
cp -rL "$zones"/[A-Z]* "$root/share/zoneinfo" # a wheel cannot hold links

# dpkg knows a library with or without /usr.
mapfile -t patterns < <(realpath "${libraries[@]}" | while read -r path; do echo "${path#"$sysroot"}"; done | sed -E 's|^(/usr)?|*|')
owners=$(dpkg-query -S "${patterns[@]}") || echo "pack: add the licences of those libraries to $root/share/licenses" >&2
mapfile -t packages < <({
  grep -v diversion <<< "$owners" | sed 's/: .*//'
  "$source/scripts/install-dependencies.sh" --list libraries # their headers are compiled in
  printf '%s\n' libjs-chart.js libutfcpp-dev libc-bin ca-certificates tzdata
  dpkg-query -S /usr/include/boost/version.hpp | sed 's/: .*//'
} | sort -u)
{
  printf 'package\tversion\tsource\tsource_version\n'
  dpkg-query -W -f '${Package}\t${Version}\t${source:Package}\t${source:Version}\n' "${packages[@]}" | sort -u
} > "$root/share/packages.tsv"
install -D -m 644 "$source/scripts/deb/copyright" "$root/share/licenses/troupe"
for package in "${packages[@]%:*}"; do
  install -m 644 "$sysroot/usr/share/doc/$package/copyright" "$root/share/licenses/$package"
done
install -m 644 "$sysroot/usr/share/doc/libstdc++6/copyright" "$root/share/licenses/gcc"
cp -rL "$sysroot/usr/share/common-licenses" "$root/share/licenses"
