#!/usr/bin/env bash
# Judges the random runs and the simulations by the bugs that they find: runs the mutants.sh of every room, prints one table,
# and writes it into tests/mutants.md. Fails if a bug is missed, if a patch does not build, or if the seed that finds
# it also fails without the patch.
# Usage: all.sh [ROOM...]: only these; the rows of the others stay as they are.
set -euo pipefail
cd "$(dirname "$0")/../.."
all=()
declare -A folders
for script in $(find tests -name mutants.sh | sort); do
  all+=("$(basename "$(dirname "$script")")")
  folders[${all[-1]}]=$(dirname "$script")
done
rooms=("$@")
(($# > 0)) || rooms=("${all[@]}")
table=tests/mutants.md

failed=0
for room in "${rooms[@]}"; do
  "${folders[$room]}/mutants.sh" || failed=1
done

rows_of() {
  local room=$1 mutant listed judge seed verdict patch
  if [[ " ${rooms[*]} " != *" $room "* ]]; then
    grep "^| \[$room/" "$table" || true
    return
  fi
  while IFS=$'\t' read -r mutant listed judge seed verdict; do
    patch=${folders[$room]}/mutants/${mutant#*/}.patch
    echo "| [$mutant](../$patch) | $(head -n 1 "$patch") | $listed | $judge | $seed | $verdict |"
  done < "build/mutants/$room.tsv"
}

write_table() {
  cat << 'END'
# Mutation tests

Each patch plants one bug in the real code, to check that the randomized tests and simulations find it. `make mutants` writes this
table and fails if a bug is missed. *Listed as* marks the standard bugs that a simulation of a replicated log must find within 10,000
seeds. *First seed* is the first failing seed, counted from 1.

| Mutant | Bug | Listed as | Test | First seed | Result |
|---|---|---|---|---|---|
END
  for room in "${all[@]}"; do
    rows_of "$room"
  done
}

for room in "${rooms[@]}"; do
  [[ -s build/mutants/$room.tsv ]] || { echo "mutants: nothing is known of $room; $table stays as it is" >&2; exit 1; }
done
written=$(write_table)
printf '%s\n' "$written" > "$table"

printf '%-50s %-50s %-36s %6s  %s\n' mutant "listed as" "judged by" seed verdict
for room in "${rooms[@]}"; do
  awk -F '\t' '{ printf "%-50s %-50s %-36s %6s  %s\n", $1, $2, $3, $4, $5 }' "build/mutants/$room.tsv"
done
exit $failed
