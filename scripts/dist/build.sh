#!/bin/bash
# `make dist`: the archive, the wheel, the chart, the list of bundled packages and their checksums, in build/dist.
#
#   scripts/dist/build.sh      TROUPE_BIN=program for another than build/release/troupe; COMPRESSION=1 (fast) to 9
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=scripts/dist/target.sh
. scripts/dist/target.sh
troupe=$(realpath "${TROUPE_BIN:-build/release/troupe}")
level=${COMPRESSION:-9}
version=$("$troupe" --version | cut -d ' ' -f 2)
name=troupe-$version-linux-$machine
out=build/${sysroot:+arm64/}dist
folder=$out/$name
time=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2> /dev/null || stat -c %Y CHANGELOG.md)}
umask 022

# archive DIRECTORY: to standard output, the same bytes from the same files
archive() {
  tar -c --dereference --sort=name --owner=0 --group=0 --numeric-owner --mode=u+w,go-w,a+rX --mtime="@$time" \
    -C "${1%/*}" "${1##*/}" | gzip -n "-$level"
}

rm -rf "$out"
mkdir -p "$out"
scripts/dist/pack.sh "$troupe" "$folder" troupe
mkdir -p "$folder"/share/{bash-completion/completions,zsh/site-functions,man/man1}
"$troupe" completion bash > "$folder/share/bash-completion/completions/troupe"
"$troupe" completion zsh > "$folder/share/zsh/site-functions/_troupe"
"$troupe" man > "$folder/share/man/man1/troupe.1"
install -m 644 -t "$folder" LICENSE CHANGELOG.md
install -D -m 644 -t "$folder/share/topologies" config/topologies/*.toml
install -D -m 644 -t "$folder/share/monitoring" deploy/monitoring/{alerts.yaml,grafana.json}
tar -c --exclude=troupe-data -C examples use-cases | tar -x -C "$folder/share"

archive "$folder" > "$out/$name.tar.gz"
python3 -B scripts/dist/build_wheel.py "$folder" "$version" "$level" "$machine"
archive deploy/helm/troupe > "$out/troupe-$version.tgz"
cp "$folder/share/packages.tsv" "$out/$name.packages.tsv"
rm -r "$folder"
(cd "$out" && sha256sum troupe[-_]* > SHA256SUMS)
du -h "$out"/*
