#!/bin/bash
# The files of `make dist` for arm64, and the image's build context, in build/arm64/dist. The image needs root.
#
#   scripts/dist/emulate_arm64.sh scripts/dist/build_arm64.sh      after compile_arm64.sh troupe
set -euo pipefail
cd "$(dirname "$0")/../.."
: "${ARM64_SYSROOT:?start this with emulate_arm64.sh}"
export TROUPE_BIN=build/arm64/build/troupe
out=build/arm64/dist
scripts/dist/build.sh
[ "$(id -u)" -eq 0 ] || { echo "SKIPPED  the image: giving its files their owners needs root"; exit 0; }

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
deploy/image/assemble.sh $TROUPE_BIN "$work/root"
# Unlike COPY, ADD keeps the owners. The stage runs nothing, so an engine needs no emulator to build it.
tar -cf "$work/root.tar" --numeric-owner -C "$work/root" .
sed -n '/^FROM scratch/,$p' Containerfile | sed 's|^COPY --from=build .*|ADD root.tar /|' > "$work/Dockerfile"
archive=$(echo $out/*.tar.gz)
tar -c -C "$work" Dockerfile root.tar | gzip -n "-${COMPRESSION:-9}" > "${archive%.tar.gz}.context.tgz"
(cd $out && sha256sum troupe[-_]* > SHA256SUMS)
du -h $out/*.context.tgz
