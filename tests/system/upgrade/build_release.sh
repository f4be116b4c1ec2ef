#!/bin/bash
# Builds the released commit from git history, once: build/released/build/release/troupe.
set -euo pipefail
cd "$(dirname "$0")/../../.."
commit=b089012c5bba4f9ef6b507ed033d190d28a34207
source=build/released
if [ "$(cat "$source/commit" 2> /dev/null)" != "$commit" ]; then
  git cat-file -e "$commit^{commit}" 2> /dev/null ||
    { echo "the released commit $commit is not in this clone: run git fetch --unshallow" >&2; exit 2; }
  rm -rf "$source"
  mkdir -p "$source"
  git archive "$commit" | tar -x -C "$source"
  echo "$commit" > "$source/commit"
fi
make -C "$source" build
