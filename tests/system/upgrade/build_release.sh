#!/bin/bash
# Builds a release from git history, once: build_release.sh RELEASE makes build/released/RELEASE/program. Since 0.2.0 that is
# an example, which has all of troupe's commands and an actor with state.
set -euo pipefail
cd "$(dirname "$0")/../../.."
case ${1:-} in
  0.1.0) commit=b089012c5bba4f9ef6b507ed033d190d28a34207 target=troupe program=troupe ;;
  0.2.0) commit=ae242ff4cb8e03a1cbd30cac79b7381fd7167b03 target=example-count_orders program=examples/count_orders ;;
  0.3.0) commit=e3acb34745084e9d955087c1432b799ab02c3e9b target=example-event_sourcing program=examples/event_sourcing ;;
  0.4.0) commit=10ef482724f3e55b4058de222f0c0fcd803f4310 target=example-event_sourcing program=examples/event_sourcing ;;
  0.5.0) commit=f9fb7d114151b3cd83ea2d30b082384ebaaa57a5 target=example-event_sourcing program=examples/event_sourcing ;;
  0.6.0) commit=b6afb64b4d3626546107d6975707d2694907ec07 target=example-event_sourcing program=examples/event_sourcing ;;
  0.7.0) commit=a0b36b7c53e6738423ca2f97f6db4c4f0a562705 target=example-event_sourcing program=examples/event_sourcing ;;
  0.8.0) commit=4a59292359f94e8c3f156492b64b7c82521b4ba3 target=example-event_sourcing program=examples/event_sourcing ;;
  0.9.0) commit=bd453b937e8f32ca7866e6fbd657f96a96d43132 target=example-event_sourcing program=examples/event_sourcing ;;
  *) echo "usage: $0 0.1.0|0.2.0|0.3.0|0.4.0|0.5.0|0.6.0|0.7.0|0.8.0|0.9.0" >&2; exit 2 ;;
esac
source=build/released/$1
if [ "$(cat "$source/commit" 2> /dev/null)" != "$commit" ]; then
  git cat-file -e "$commit^{commit}" 2> /dev/null ||
    { echo "the released commit $commit is not in this clone: run git fetch --unshallow" >&2; exit 2; }
  rm -rf "$source"
  mkdir -p "$source"
  git archive "$commit" | tar -x -C "$source"
  echo "$commit" > "$source/commit"
fi
export CXX=/usr/bin/g++ # Debian's GCC, with which these releases were made
make -C "$source" build
cmake "$source/build/release" -DTROUPE_TESTS=ON > /dev/null # since 0.4.0, `make build` leaves out the examples
cmake --build "$source/build/release" -j "$(nproc)" --target "$target"
ln -sf "build/release/$program" "$source/program"
