# What every tests/ROOM/mutants.sh does once it has said who judges; it is read by them, in the folder of the room.
#   judge      who finds the bugs, in words
#   target     the program, as the build names it
#   arguments  of the program: an array
# Each patch in mutants/ puts one bug in. It counts as found only if the program then names a failing seed ("seed 17: ..."),
# and that seed passes without the patch. Prefer a patch to a source file: one to a header rebuilds much more.
# PATCHES='NAME...' repeats only those, after a run of the whole room.
# With --check: only whether every patch still applies, exactly as it is.
# A patch begins with a sentence on its bug. "Listed: NAME" marks those that any simulation of a replicated log has to find.
# "Arguments: ..." adds to the room's, so that more seeds draw a rare situation.
# The rows of the table go to build/mutants/ROOM.tsv; see all.sh.
set -euo pipefail
here=$PWD
room=$(basename "$here")
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
limit_s=3000
apply=(patch -p1 -F0 -s --no-backup-if-mismatch)

if [[ ${1:-} == --check ]]; then
  for patch in mutants/*.patch; do
    "${apply[@]}" -d "$root" --dry-run -i "$here/$patch" || { echo "mutants: $patch does not apply as it is" >&2; exit 1; }
  done
  exit 0
fi

work=$root/build/mutants
tree=$work/tree
log=$work/log
rows=$work/$room.tsv
jobs=${JOBS:-$(nproc)}

# Compares by content and gives changed files a new time, so a mutant that a stopped run has left is rebuilt.
copy_tree() {
  mkdir -p "$tree/build"
  rsync -rlp --checksum --delete --exclude=/build --exclude=/.git "$root/" "$tree"
}

# As `make build` does, so that ccache knows most of it.
configure() {
  local patched
  patched=$(find "$root/tests" -path '*/mutants/*.patch' -exec sed -n "s|^+++ b/\([^[:space:]]*\).*|$tree/\1|p" {} + | sort -u | paste -sd ';')
  (cd "$tree" && cmake --preset release -DTROUPE_TESTS=ON "-DTROUPE_UNGROUPED=$patched" -DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=gold) > "$log" 2>&1
}

build() { cmake --build "$tree/build/release" -j "$jobs" --target "$target" > "$log" 2>&1; }
built() { find "$tree/build/release/tests" -type f -name "$target"; }

# A simulation runs only that seed, and a random test all up to it. Some tests also check what their seeds cover together,
# which a few cannot satisfy, so a failure counts only if it names a seed or is no ordinary failure.
passes_unpatched() {
  local seed=$1 narrowed=("${arguments[@]}") i status=0
  for i in "${!arguments[@]}"; do
    [[ ${arguments[i]} != --seeds ]] || narrowed[i + 1]=$seed
  done
  TROUPE_SEEDS=$seed timeout "$limit_s" "$work/unpatched" "${narrowed[@]}" > "$log" 2>&1 || status=$?
  ((status == 0)) || { ((status == 1)) && ! grep -qE 'seed [0-9]+: ' "$log"; }
}

# Fails when something is wrong; `said` is what the program says of the first seed in which it is.
run() {
  said=
  local status=0
  { timeout "$limit_s" "$(built)" "${arguments[@]}" > "$log" 2>&1; } 2> /dev/null || status=$?
  ((status == 0)) || said=$(grep -oE 'seed [0-9]+: .*' "$log" | sort -k2,2n -s | head -n 1 | sed -E 's/ +\[line.*//') || true
  return $status
}

# One row: mutant, listed name, judge, first seed, verdict.
row() {
  local patch=$1 listed seed=$2 verdict=$3
  listed=$(sed -n '/^--- /q; s/^Listed: //p' "$patch")
  printf '%s\t%s\t%s\t%s\t%s\n' "$room/$(basename "$patch" .patch)" "${listed:--}" "$judge" "$seed" "$verdict" >> "$rows"
  echo "$(date +%T) $room/$(basename "$patch" .patch): $verdict${said:+: $said}" >&2
}

mkdir -p "$work"
[[ -n ${PATCHES:-} ]] || : > "$rows"
copy_tree
{ configure && build; } || { tail -n 30 "$log" >&2; echo "mutants: the tree as it is does not build" >&2; exit 1; }
cp "$(built)" "$work/unpatched"

failed=0
common=("${arguments[@]}")
for patch in mutants/*.patch; do
  name=$(basename "$patch" .patch)
  [[ " ${PATCHES:-$name} " == *" $name "* ]] || continue
  sed -i "\\|^$room/$name\t|d" "$rows"
  read -ra added <<< "$(sed -n '/^--- /q; s/^Arguments: //p' "$patch")"
  arguments=("${common[@]}" "${added[@]}")
  "${apply[@]}" -d "$tree" -i "$here/$patch"
  said=
  if ! build; then
    tail -n 30 "$log" >&2
    row "$patch" - "does not build"
    failed=1
  elif run || [[ -z $said ]]; then
    tail -n 5 "$log" >&2
    row "$patch" - MISSED
    failed=1
  else
    seed=${said#seed }
    seed=${seed%%:*}
    if passes_unpatched "$seed"; then
      row "$patch" "$seed" found
    else
      row "$patch" "$seed" "FAILS WITHOUT THE PATCH"
      failed=1
    fi
  fi
  "${apply[@]}" -d "$tree" -R -i "$here/$patch"
done
sort -o "$rows" "$rows"
exit $failed
